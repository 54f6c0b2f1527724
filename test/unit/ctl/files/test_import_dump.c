/* Dumps of Incus' database: what is read of them, what is in doubt, and that a
 * dump can do nothing but be one. */
#include "ctl/args.h"
#include "ctl/files/import_survey.h"
#include "ctl/files/import_report.h"
#include "test/lib/cmocka_all.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SCHEMA                                                                                     \
    "PRAGMA foreign_keys=OFF;\nBEGIN TRANSACTION;\n"                                               \
    "CREATE TABLE projects (id INTEGER PRIMARY KEY AUTOINCREMENT NOT NULL, name TEXT,"             \
    " description TEXT, UNIQUE (name));\n"                                                         \
    "CREATE TABLE IF NOT EXISTS \"projects_config\" (id INTEGER PRIMARY KEY, project_id INTEGER,"  \
    " key TEXT, value TEXT);\n"                                                                    \
    "CREATE TABLE networks (id INTEGER PRIMARY KEY, project_id INTEGER, name TEXT,"                \
    " description TEXT, state INTEGER, type INTEGER);\n"                                           \
    "CREATE TABLE networks_config (id INTEGER PRIMARY KEY, network_id INTEGER, node_id INTEGER,"   \
    " key TEXT, value TEXT);\n"                                                                    \
    "CREATE TABLE networks_load_balancers (id INTEGER PRIMARY KEY, network_id INTEGER,"            \
    " node_id INTEGER, listen_address TEXT, description TEXT, backends TEXT, ports TEXT);\n"       \
    "CREATE TABLE networks_load_balancers_config (id INTEGER PRIMARY KEY,"                         \
    " network_load_balancer_id INTEGER, key TEXT, value TEXT);\n"                                  \
    "CREATE TABLE networks_forwards (id INTEGER PRIMARY KEY, network_id INTEGER, node_id INTEGER," \
    " listen_address TEXT, description TEXT, ports TEXT);\n"                                       \
    "CREATE TABLE networks_forwards_config (id INTEGER PRIMARY KEY, network_forward_id INTEGER,"   \
    " key TEXT, value TEXT);\n"
#define ROWS                                                                                       \
    "INSERT INTO projects VALUES(1,'default','it''s');\n"                                          \
    "INSERT INTO projects_config VALUES(1,1,'features.networks','true');\n"                        \
    "INSERT INTO networks VALUES(1,1,'UPLINK','',1,4);\n"                                          \
    "INSERT INTO networks VALUES(2,1,'ovn0','',1,3);\n"                                            \
    "INSERT INTO networks_config VALUES(1,1,NULL,'ipv4.gateway','192.0.2.1/24');\n"                \
    "INSERT INTO networks_config VALUES(2,1,1,'parent','br-ext');\n"                               \
    "INSERT INTO networks_load_balancers VALUES(7,2,NULL,'192.0.2.9','x',"                         \
    "'[{\"name\":\"\\u003cb\\u003e\"}]','null');\n"                                                \
    "INSERT INTO networks_forwards VALUES(5,2,NULL,'192.0.2.8','y',"                               \
    "'[{\"listen_port\":\"80\",\"snat\":false}]');\n"                                              \
    "INSERT INTO networks_forwards_config VALUES(1,5,'target_address','10.0.0.1');\n"
#define END                                                                                        \
    "DELETE FROM sqlite_sequence;\nINSERT INTO sqlite_sequence VALUES('projects',1);\nCOMMIT;\n"

/* What the first walk over a dump finds. */
struct dump_data {
    struct import_record records[8];
    size_t n_records;
    json_t *inexact;
    size_t records_max; /* Not 0: a survey with this limit walks instead, and keeps no records. */
};

static void dump_data_close(struct dump_data *data)
{
    for (size_t i = 0; i < data->n_records; i++) {
        import_record_close(&data->records[i]);
    }
    json_decref(data->inexact);
    *data = (struct dump_data){.n_records = 0};
}

static int keep(void *argument, struct import_record *record, struct lbstate_error *error)
{
    struct dump_data *data = argument;

    (void)error;
    assert_true(data->n_records < sizeof data->records / sizeof data->records[0]);
    data->records[data->n_records++] = *record;
    *record = (struct import_record){0};
    return LBSTATE_OK;
}

/* Reads a dump from memory. */
static int read_dump_n(struct dump_data *data, const char *text, size_t size,
                       struct lbstate_error *error)
{
    const struct arguments arguments = {.values[OPTION_INCUS_DUMP] = "", .format = FORMAT_JSON};
    struct ctl ctl = {
        .in = fmemopen((char *)text, size, "r"), .err = stderr, .arguments = &arguments};
    struct import_file file = {.path = "-", .name = "standard input"};
    struct import_survey survey = {.records_max = data->records_max};
    struct import_report report;
    struct import_walk walk = {
        .ctl = &ctl, .project = "default", .visit = keep, .data = data, .report = &report};
    int rv;

    assert_non_null(ctl.in);
    import_report_init(&report, &ctl);
    rv = data->records_max != 0 ? import_survey(&survey, walk, &file, 1, error)
                                : import_walk(&walk, &file, 1, error);
    data->inexact = json_incref(report.notes[NOTE_INEXACT]);
    import_survey_close(&survey);
    import_report_close(&report);
    import_file_close(&file);
    fclose(ctl.in);
    return rv;
}

static int read_dump(struct dump_data *data, const char *text, struct lbstate_error *error)
{
    return read_dump_n(data, text, strlen(text), error);
}

static void assert_read(struct dump_data *data, const char *text)
{
    struct lbstate_error error = {.message = ""};

    if (read_dump(data, text, &error) != LBSTATE_OK) {
        fail_msg("%s", error.message);
    }
}

/* RECORD is EXPECTED, a JSON text. */
static void assert_record(const struct import_record *record, const char *expected)
{
    json_t *value = json_loads(expected, 0, NULL);

    assert_non_null(value);
    if (!json_equal(record->step.input.json, value)) {
        char *received = json_dumps(record->step.input.json, 0);

        fail_msg("expected %s, got %s", expected, received);
    }
    json_decref(value);
}

static void rows_become_records(void **state)
{
    struct dump_data data = {.n_records = 0};

    (void)state;
    assert_read(&data, SCHEMA ROWS END);
    assert_int_equal(data.n_records, 5);
    assert_int_equal(json_array_size(data.inexact), 0);

    assert_int_equal(data.records[0].label.row, FILE_KIND_PROJECT);
    assert_string_equal(data.records[0].step.name, "default");
    assert_string_equal(data.records[0].label.place, "standard input: projects, id 1");
    assert_record(&data.records[0], "{\"name\":\"default\",\"description\":\"it's\",\"config\":{"
                                    "\"features.networks\":\"true\"}}");

    assert_int_equal(data.records[1].label.row, IMPORT_UPLINKS);
    assert_string_equal(data.records[1].step.project, "default");
    assert_record(&data.records[1],
                  "{\"name\":\"UPLINK\",\"description\":\"\",\"type\":\"physical\",\"config\":{"
                  "\"ipv4.gateway\":\"192.0.2.1/24\",\"parent\":\"br-ext\"}}");
    assert_int_equal(data.records[2].label.row, FILE_KIND_NETWORK);

    assert_int_equal(data.records[3].label.row, FILE_KIND_LOAD_BALANCER);
    assert_string_equal(data.records[3].step.name, "192.0.2.9");
    assert_string_equal(data.records[3].step.network, "ovn0");
    assert_string_equal(data.records[3].step.project, "default");
    assert_string_equal(data.records[3].label.place,
                        "standard input: networks_load_balancers, id 7");
    assert_record(&data.records[3],
                  "{\"listen_address\":\"192.0.2.9\",\"description\":\"x\",\"config\":{},"
                  "\"backends\":[{\"name\":\"<b>\"}]}");

    assert_int_equal(data.records[4].label.row, FILE_KIND_FORWARD);
    assert_string_equal(data.records[4].step.name, "192.0.2.8");
    assert_string_equal(data.records[4].step.network, "ovn0");
    assert_string_equal(data.records[4].step.project, "default");
    assert_string_equal(data.records[4].label.place, "standard input: networks_forwards, id 5");
    assert_record(&data.records[4],
                  "{\"listen_address\":\"192.0.2.8\",\"description\":\"y\",\"config\":{"
                  "\"target_address\":\"10.0.0.1\"},\"ports\":[{\"listen_port\":\"80\",\"snat\":"
                  "false}]}");
    dump_data_close(&data);
}

static void only_what_is_ambiguous_is_in_doubt(void **state)
{
    static const struct {
        const char *value;    /* As it stands in a dump. */
        const char *expected; /* What it is read as. */
        bool inexact;
    } cases[] = {
        {"'plain'", "plain", false},
        {"''", "", false},
        {"NULL", "", false},
        /* No line end, hence no replace(): the two characters are what they are. */
        {"'a\\nb\\nc\\r'", "a\\nb\\nc\\r", false},
        /* A raw line end is one, however many there are. */
        {"'a\nb\nc'", "a\nb\nc", false},
        /* replace() is there because of one line end. */
        {"replace('a\\nb','\\n',char(10))", "a\nb", false},
        {"replace('a\\rb','\\r',char(13))", "a\rb", false},
        {"replace('\\\\n','\\n',char(10))", "\\\n", false},
        {"replace('a\\r\\\\nb','\\n',char(10))", "a\\r\\\nb", false},
        {"replace(replace('a\\r\\nb','\\r',char(13)),'\\n',char(10))", "a\r\nb", false},
        /* Which of the two is one? */
        {"replace('a\\nb\\nc','\\n',char(10))", "a\nb\nc", true},
        {"replace('\\r\\r','\\r',char(13))", "\r\r", true},
        {"replace(replace('\\r\\r\\n','\\r',char(13)),'\\n',char(10))", "\r\r\n", true},
        {"replace(replace('\\r\\n\\n','\\r',char(13)),'\\n',char(10))", "\r\n\n", true},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct dump_data data = {.n_records = 0};
        char text[4096];
        const json_t *record;
        const char *read;

        snprintf(text, sizeof text,
                 SCHEMA "INSERT INTO projects VALUES(3,'p',%s);\n"
                        "INSERT INTO projects_config VALUES(1,3,'user.a',%s);\n" END,
                 cases[i].value, cases[i].value);
        assert_read(&data, text);
        record = data.records[0].step.input.json;
        read = json_string_value(json_object_get(record, "description"));
        assert_string_equal(read, cases[i].expected);
        read = json_string_value(json_object_get(json_object_get(record, "config"), "user.a"));
        assert_string_equal(read, cases[i].expected);
        if (json_array_size(data.inexact) != (cases[i].inexact ? 2 : 0)) {
            fail_msg("%s: %zu notes", cases[i].value, json_array_size(data.inexact));
        }
        if (cases[i].inexact) {
            const json_t *note = json_array_get(data.inexact, 1);

            assert_string_equal(json_string_value(json_object_get(note, "place")),
                                "standard input: projects, id 3");
            assert_string_equal(json_string_value(json_object_get(note, "name")), "p");
            assert_non_null(
                strstr(json_string_value(json_object_get(note, "problem")), "user.a may not"));
        }
        dump_data_close(&data);
    }
}

static void keys_that_differ_between_members_are_told(void **state)
{
    static const char rows[] =
        SCHEMA ROWS "INSERT INTO networks_config VALUES(8,1,2,'parent','br-ext');\n"
                    "INSERT INTO networks_config VALUES(9,1,3,'parent','br-other');\n" END;
    struct dump_data data = {.n_records = 0};
    const json_t *config;

    (void)state;
    assert_read(&data, rows);
    config = json_object_get(data.records[1].step.input.json, "config");
    assert_string_equal(json_string_value(json_object_get(config, "parent")), "br-ext");
    assert_int_equal(json_array_size(data.inexact), 1);
    dump_data_close(&data);
}

/* Triggers, views and indexes of a dump are passed over. */
static void nothing_of_a_dump_runs_but_its_inserts(void **state)
{
    static const char text[] =
        SCHEMA "CREATE TRIGGER t AFTER INSERT ON projects BEGIN DELETE FROM projects; END;\n"
               "CREATE VIEW v (a) AS SELECT load_extension('x');\n"
               "CREATE UNIQUE INDEX i ON networks (abs(id));\n" ROWS END;
    struct dump_data data = {.n_records = 0};

    (void)state;
    assert_read(&data, text);
    assert_int_equal(data.n_records, 5);
    dump_data_close(&data);
}

/* They have their configs in a column, and views in the place of Incus' tables. */
static void dump_of_lbstate_has_configs(void **state)
{
    static const char text[] =
        "BEGIN TRANSACTION;\n"
        "CREATE TABLE projects (id INTEGER PRIMARY KEY, name TEXT, description TEXT);\n"
        "CREATE TABLE projects_config (project_id INTEGER, key TEXT, value TEXT);\n"
        "CREATE TABLE networks (id INTEGER PRIMARY KEY, project_id INTEGER, name TEXT,"
        " description TEXT, type INTEGER);\n"
        "CREATE TABLE networks_config (network_id INTEGER, key TEXT, value TEXT);\n"
        "CREATE TABLE networks_load_balancers (id INTEGER PRIMARY KEY, network_id INTEGER,"
        " listen_address TEXT, description TEXT, config TEXT, backends TEXT, ports TEXT);\n"
        "CREATE TABLE networks_forwards (id INTEGER PRIMARY KEY, network_id INTEGER,"
        " listen_address TEXT, description TEXT, config TEXT, ports TEXT);\n"
        "INSERT INTO projects VALUES(1,'default','');\n"
        "INSERT INTO networks VALUES(2,1,'ovn0','',3);\n"
        "INSERT INTO networks_load_balancers "
        "VALUES(7,2,'192.0.2.9','','{\"user.\\\"a\":\"b\"}','[]',"
        "'[]');\n"
        "INSERT INTO networks_forwards "
        "VALUES(5,2,'192.0.2.8','','{\"target_address\":\"10.0.0.1\"}',"
        "'[]');\n"
        "CREATE VIEW networks_forwards_config (key) AS SELECT load_extension('x');\n"
        "CREATE TRIGGER t INSTEAD OF INSERT ON networks_forwards_config BEGIN"
        " DELETE FROM networks; END;\n"
        "COMMIT;\n";
    struct dump_data data = {.n_records = 0};
    const json_t *config;

    (void)state;
    assert_read(&data, text);
    assert_int_equal(data.n_records, 4);
    config = json_object_get(data.records[2].step.input.json, "config");
    assert_string_equal(json_string_value(json_object_get(config, "user.\"a")), "b");
    config = json_object_get(data.records[3].step.input.json, "config");
    assert_string_equal(json_string_value(json_object_get(config, "target_address")), "10.0.0.1");
    dump_data_close(&data);
}

static void assert_refused_n(const char *text, size_t size, const char *words)
{
    struct dump_data data = {.n_records = 0};
    struct lbstate_error error = {.message = ""};

    assert_int_equal(read_dump_n(&data, text, size, &error), LBSTATE_REFUSED);
    if (strstr(error.message, words) == NULL) {
        fail_msg("%.2000s: expected %s, got: %s", text, words, error.message);
    }
    dump_data_close(&data);
}

static void what_is_no_dump_is_refused(void **state)
{
    static const struct {
        const char *text;
        const char *words;
    } cases[] = {
        {"{}", "line 1: "},
        {"SELECT 1;", "line 1: not authorized"},
        {"CREATE TABLE a (b);", "no such table: projects"},
        {SCHEMA ROWS, "is incomplete"},
        {SCHEMA "INSERT INTO projects VALUES(1,'de", "line 11: unrecognized token"},
        {SCHEMA "INSERT INTO projects VALUES(1,'x','x','x');\n" END, "line 11: "},
        {SCHEMA "ATTACH '/tmp/x' AS x;" END, "line 11: not authorized"},
        {SCHEMA "DETACH main;" END, "not authorized"},
        {"VACUUM INTO '/tmp/x';", "authorization denied"},
        {"PRAGMA writable_schema=ON;", "not authorized"},
        {"PRAGMA mmap_size=1;", "not authorized"},
        {SCHEMA "UPDATE projects SET name = 'x';" END, "not authorized"},
        {SCHEMA "UPDATE sqlite_master SET sql = 'x';" END, "may not be modified"},
        {SCHEMA "DELETE FROM projects;" END, "not authorized"},
        {SCHEMA "DROP TABLE projects;" END, "not authorized"},
        {SCHEMA "ALTER TABLE projects RENAME TO x;" END, "not authorized"},
        {SCHEMA "CREATE TEMP TABLE x (a);" END, "not authorized"},
        {SCHEMA "CREATE VIRTUAL TABLE x USING fts5(a);" END, "not authorized"},
        {SCHEMA "CREATE TABLE x AS SELECT 1;" END, "not authorized"},
        {SCHEMA "INSERT INTO projects SELECT 1, 'a', 'b';" END, "not authorized"},
        {SCHEMA "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i FROM n)"
                " INSERT INTO projects SELECT i, i, i FROM n;" END,
         "not authorized"},
        {SCHEMA "INSERT INTO projects VALUES(1,'x',(SELECT 1));" END, "not authorized"},
        {SCHEMA "INSERT INTO projects VALUES(1,'x',load_extension('x'));" END, "not authorized"},
        {SCHEMA "INSERT INTO projects VALUES(1,'x',zeroblob(1000000000));" END, "not authorized"},
        {SCHEMA "INSERT INTO projects VALUES(1,'x',randomblob(9));" END, "not authorized"},
        {SCHEMA "INSERT INTO projects VALUES(1,'x',replace('a','a','bb'));" END, "replace()"},
        {SCHEMA "INSERT INTO projects VALUES(1,'x',replace('a','','b'));" END, "replace()"},
        {SCHEMA "INSERT INTO projects VALUES(1,'x',1+(1+(1+(1+(1+(1+(1+(1+(1+(1+1))))))))));" END,
         "maximum depth"},
        {SCHEMA "INSERT INTO projects VALUES(1,NULL,'');" END, "projects, id 1: a project must"},
        {SCHEMA "INSERT INTO projects VALUES(1,'x',CAST(X'FF' AS TEXT));" END, "isn't UTF-8"},
        {SCHEMA ROWS "INSERT INTO networks VALUES(9,1,'x','',1,5);" END,
         "networks, id 9: the type of the network is unknown"},
        {SCHEMA ROWS "INSERT INTO networks VALUES(9,8,'x','',1,3);" END, "project isn't"},
        {SCHEMA ROWS "INSERT INTO networks_load_balancers VALUES(9,9,NULL,'x','','[]','[]');" END,
         "networks_load_balancers, id 9: its network isn't in the dump"},
        {SCHEMA ROWS "INSERT INTO networks_load_balancers VALUES(9,2,NULL,'x','','[','[]');" END,
         "backends or ports"},
        {SCHEMA ROWS "INSERT INTO networks_load_balancers VALUES(9,2,NULL,'x','','[]','{}');" END,
         "backends or ports"},
        {SCHEMA ROWS "INSERT INTO networks_forwards VALUES(9,9,NULL,'x','','[]');" END,
         "networks_forwards, id 9: its network isn't in the dump"},
        {SCHEMA ROWS "INSERT INTO networks_forwards VALUES(9,2,NULL,'','','[]');" END,
         "networks_forwards, id 9: it must have a listen address"},
        {SCHEMA ROWS "INSERT INTO networks_forwards VALUES(9,2,NULL,'x','','{}');" END,
         "backends or ports"},
        {SCHEMA ROWS "INSERT INTO projects_config VALUES(9,1,'','x');" END, "config key"},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        assert_refused_n(cases[i].text, strlen(cases[i].text), cases[i].words);
    }
    assert_refused_n(SCHEMA "\0" END, sizeof SCHEMA + sizeof END - 1, "NUL");
}

/* Pending networks, and types that lbstate lacks. */
static void some_networks_are_left_out(void **state)
{
    struct dump_data data = {.n_records = 0};

    (void)state;
    assert_read(&data, SCHEMA "INSERT INTO projects VALUES(1,'default','');\n"
                              "INSERT INTO networks VALUES(1,1,'pending','',0,0);\n"
                              "INSERT INTO networks VALUES(2,1,'macvlan','',1,1);\n"
                              "INSERT INTO networks VALUES(3,1,'lan','',1,100);\n" END);
    assert_int_equal(data.n_records, 4);
    assert_true(data.records[1].is_left_out);
    assert_true(data.records[2].is_left_out);
    assert_false(data.records[3].is_left_out);
    dump_data_close(&data);
}

/* The loader looks for the end of a statement at semicolons. */
static void a_text_may_have_many_semicolons(void **state)
{
    struct dump_data data = {.n_records = 0};
    struct buffer text = {0};

    (void)state;
    buffer_append_string(&text, SCHEMA "INSERT INTO projects VALUES(2,'p','");
    for (size_t i = 0; i < 200000; i++) {
        buffer_append_string(&text, ");\n");
    }
    buffer_append_string(&text, "');\n" ROWS END);
    assert_non_null(buffer_string(&text));
    assert_read(&data, text.data);
    assert_int_equal(data.n_records, 6);
    assert_int_equal(
        json_string_length(json_object_get(data.records[1].step.input.json, "description")),
        600000);
    dump_data_close(&data);
    buffer_close(&text);
}

static void sizes_have_limits(void **state)
{
    static const char before[] = SCHEMA "INSERT INTO projects VALUES(1,'x','";
    static const char after[] = "');\n" END;
    const size_t size = 16 * 1024 * 1024;
    struct dump_data data = {.records_max = 5};
    struct lbstate_error error = {.message = ""};
    char *text = malloc(sizeof before + size + sizeof after);

    (void)state;
    assert_read(&data, SCHEMA ROWS END);
    dump_data_close(&data);
    data.records_max = 4;
    assert_int_equal(read_dump(&data, SCHEMA ROWS END, &error), LBSTATE_TOO_LARGE);
    dump_data_close(&data);

    assert_non_null(text);
    memcpy(text, before, sizeof before - 1);
    memset(text + sizeof before - 1, 'x', size);
    memcpy(text + sizeof before - 1 + size, after, sizeof after);
    assert_refused_n(text, strlen(text), "too big");
    free(text);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(rows_become_records),
        cmocka_unit_test(only_what_is_ambiguous_is_in_doubt),
        cmocka_unit_test(keys_that_differ_between_members_are_told),
        cmocka_unit_test(nothing_of_a_dump_runs_but_its_inserts),
        cmocka_unit_test(dump_of_lbstate_has_configs),
        cmocka_unit_test(what_is_no_dump_is_refused),
        cmocka_unit_test(some_networks_are_left_out),
        cmocka_unit_test(a_text_may_have_many_semicolons),
        cmocka_unit_test(sizes_have_limits),
    };

    return cmocka_run_group_tests_name("lbctl import --incus-dump", tests, NULL, NULL);
}
