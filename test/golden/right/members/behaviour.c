#include "test/golden/behaviour.h"
#include "test/golden/right/members/expect.mapper.h"

#include "base/buffer.h"
#include "base/json_writer.h"
#include "test/unit/parse_json.h"

static int read_room(const struct json_type *type, const char *text, struct room *ret_room,
                     uint64_t *ret_given)
{
    struct json_t *json = parse_json(text);
    int rv = json_type_read(type, json, JSON_MODE_STRICT, &golden.arena, ret_room, ret_given,
                            &golden.error);

    release_json(json);
    return rv;
}

static void expect(const struct json_type *type, const struct room *room, const char *text)
{
    struct buffer buffer = {0};
    struct json_writer w;

    json_writer_init(&w, &buffer, false);
    json_type_write(&w, type, room);
    assert_string_equal(buffer_string(&buffer), text);
    buffer_close(&buffer);
}

void golden_members(void **state)
{
    struct room room;
    struct room body;
    struct json_change change = {.type = &room_v1_0_json, .object = &body};

    (void)state;
    golden_succeed(read_room(&room_v2_0_json,
                             "{\"name\":\"r\",\"floor\":\"f\",\"is_lit\":true,\"fans\":[{},"
                             "{\"name\":\"b\",\"speed\":0,\"mode\":\"off\",\"timer\":0}]}",
                             &room, NULL));
    assert_int_equal(room.fans[0].mode, FAN_AUTO);
    assert_int_equal(room.fans[1].mode, FAN_OFF);
    expect(&room_v1_0_json, &room,
           "{\"fans\":[{\"name\":\"\"},{\"name\":\"b\"}],\"name\":\"r\",\"floor\":\"f\"}");
    expect(
        &room_v2_0_json, &room,
        "{\"name\":\"r\",\"fans\":[{\"name\":\"\",\"speed\":-1,\"mode\":\"auto\",\"timer\":null},"
        "{\"name\":\"b\",\"speed\":0,\"mode\":\"off\",\"timer\":0}],\"floor\":\"f\","
        "\"is_lit\":true}");
    golden_fails(read_room(&room_v2_0_json, "{\"fans\":[{\"speed\":-4}]}", &body, NULL),
                 ERROR_INVALID, "fans[0].speed: expected -3 to 3, found -4");
    golden_fails(read_room(&room_v2_0_json, "{\"secret\":1}", &body, NULL), ERROR_INVALID,
                 "secret: unknown field");

    /* A replacement through 1.0 leaves the key, and what is read-only or only in 2.0. */
    golden_succeed(read_room(&room_v1_0_json, "{\"fans\":[{\"name\":\"b\"},{\"name\":\"c\"}]}",
                             &body, &change.given));
    golden_succeed(json_type_merge(&room_json, &change, &golden.arena, &room, &golden.error));
    expect(&room_json, &room,
           "{\"fans\":[{\"name\":\"b\",\"speed\":0,\"mode\":\"off\",\"timer\":0},{\"name\":\"c\"}],"
           "\"name\":\"r\",\"floor\":\"f\",\"is_lit\":true}");

    body = room;
    body.floor_name = "other";
    body.secret = 1;
    assert_true(json_type_equal(&room_json, &room, &body));
    body.is_lit = false;
    assert_false(json_type_equal(&room_json, &room, &body));
}
