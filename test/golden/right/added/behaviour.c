#include "base/json_writer.h"
#include "test/golden/behaviour.h"
#include "test/golden/right/added/expect.mapper.h"

#include <stdio.h>

#define TX    &golden.tx
#define ARENA &golden.arena
#define ERROR &golden.error

static void run(const char *sql)
{
    struct db_exec_result result;

    golden_succeed(db_conn_exec_sql(golden.tx.conn, golden.tx.context, sql, &result, ERROR));
}

static void drop(const char *column)
{
    char sql[64];

    snprintf(sql, sizeof sql, "ALTER TABLE kettles DROP COLUMN %s", column);
    run(sql);
}

static void expect(const char *name, const struct json_type *type, const char *json)
{
    struct buffer text = {0};
    struct kettle kettle;
    struct json_writer w;

    golden_succeed(kettle_get_one(TX, name, ARENA, &kettle, ERROR));
    json_writer_init(&w, &text, false);
    json_type_write(&w, type, &kettle);
    assert_string_equal(buffer_string(&text), json);
    buffer_close(&text);
}

static struct kettle plain(const char *name)
{
    struct kettle kettle = {.name = name, .maker = "m"};

    json_type_init_added(&kettle_json, NULL, &kettle);
    return kettle;
}

static void use_version_3(void)
{
    struct kettle kettle = plain("a");
    int64_t id;

    assert_null(json_type_find_newer(&kettle_json, &kettle, 1));
    kettle.litres = 5;
    assert_null(json_type_find_newer(&kettle_json, &kettle, 2));
    kettle.finish = KETTLE_MATT;
    kettle.note = some_str("");
    assert_string_equal(json_type_find_newer(&kettle_json, &kettle, 2)->name, "finish");
    golden_succeed(kettle_create(TX, &kettle, &id, ERROR));
    expect("a", &kettle_v2_0_json,
           "{\"name\":\"a\",\"litres\":5,\"maker\":\"m\",\"finish\":\"matt\",\"note\":\"\"}");
    expect("a", &kettle_v1_0_json, "{\"name\":\"a\",\"maker\":\"m\"}");

    /* The schema's defaults are those of the struct. */
    run("INSERT INTO kettles (name, maker) VALUES ('old', 'm')");
    expect("old", &kettle_v2_0_json, "{\"name\":\"old\",\"maker\":\"m\"}");
}

static void use_version_2(void)
{
    struct kettle kettle = plain("b");
    int64_t id;

    expect("a", &kettle_v2_0_json, "{\"name\":\"a\",\"litres\":5,\"maker\":\"m\"}");
    kettle.litres = 7;
    golden_succeed(kettle_create(TX, &kettle, &id, ERROR));
    kettle.maker = "n";
    golden_succeed(kettle_update(TX, "b", &kettle, ERROR));

    kettle.maker = "o";
    kettle.price = 9.5;
    golden_fails(kettle_update(TX, "b", &kettle, ERROR), ERROR_UNAVAILABLE,
                 "Kettle: price needs version 3 of the schema, but the database has 2");
    assert_int_equal(kettle_create_or_replace(TX, &kettle, ERROR), ERROR_UNAVAILABLE);
    expect("b", &kettle_v2_0_json, "{\"name\":\"b\",\"litres\":7,\"maker\":\"n\"}");

    golden.tx.is_trial = true;
    golden_succeed(kettle_update(TX, "b", &kettle, ERROR));
    golden.tx.is_trial = false;
    expect("b", &kettle_v2_0_json, "{\"name\":\"b\",\"litres\":7,\"maker\":\"o\"}");
}

static void use_version_1(void)
{
    struct kettle kettle = plain("b");
    int64_t id;

    golden_succeed(kettle_create_or_replace(TX, &kettle, ERROR));
    expect("b", &kettle_v2_0_json, "{\"name\":\"b\",\"maker\":\"m\"}");
    kettle.name = "c";
    kettle.litres = 0;
    golden_fails(kettle_create(TX, &kettle, &id, ERROR), ERROR_UNAVAILABLE,
                 "Kettle: litres needs version 2 of the schema, but the database has 1");
}

void golden_added(void **state)
{
    (void)state;
    use_version_3();
    drop("finish");
    drop("note");
    drop("price");
    drop("labels");
    golden.tx.schema = 2;
    use_version_2();
    drop("litres");
    golden.tx.schema = 1;
    use_version_1();
}
