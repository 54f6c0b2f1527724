#include "test/golden/right/message/expect.mapper.h"
#include "base/buffer.h"
#include "base/json_writer.h"
#include "test/golden/behaviour.h"
#include "test/unit/parse_json.h"

static int read_parcel(const char *text, struct parcel *ret_parcel)
{
    struct json_t *json = parse_json(text);
    int rv = json_type_read(&parcel_json, json, JSON_MODE_MESSAGE, &golden.arena, ret_parcel, NULL,
                            &golden.error);

    release_json(json);
    return rv;
}

static struct parcel assert_rewritten(const char *text, const char *expected)
{
    struct buffer buffer = {0};
    struct json_writer w;
    struct parcel parcel;

    golden_succeed(read_parcel(text, &parcel));
    json_writer_init(&w, &buffer, false);
    parcel_to_json(&w, &parcel);
    assert_string_equal(buffer_string(&buffer), expected);
    buffer_close(&buffer);
    return parcel;
}

void golden_message(void **state)
{
    static const char empty[] = "{\"label\":null,\"stops\":[]}";
    static const char full[] =
        "{\"label\":{\"text\":\"beyond the limit\"},\"stamp\":{\"text\":\"\"}}";
    struct parcel parcel;

    (void)state;
    parcel = assert_rewritten("{}", "{}");
    assert_false(parcel.has_label || parcel.has_stops);
    parcel = assert_rewritten(empty, empty);
    assert_true(parcel.has_label && parcel.label == NULL && parcel.has_stops);
    parcel = assert_rewritten(full, full);
    assert_string_equal(parcel.label->text, "beyond the limit");
    assert_rewritten("{\"new\":1,\"stamp\":{\"new\":[],\"text\":null}}",
                     "{\"stamp\":{\"text\":\"\"}}");
    golden_fails(read_parcel("{\"label\":{\"text\":1}}", &parcel), ERROR_INVALID,
                 "label.text: expected a string, found a number");
}
