/* A new kind is its header (kind/gadget.h), its schema (kind/gadget.sql), its rules and one
 * descriptor. No other code knows the two kinds of this test: the rest is the product's source, built
 * with the lists of kinds that the generator makes from all headers. */
#include "api/url.h"
#include "base/clock.h"
#include "records/backup/export.h"
#include "records/backup/restore.h"
#include "records/frontends/frontend_index.h"
#include "records/frontends/frontends.h"
#include "records/holdings.h"
#include "records/owners.h"
#include "records/pages.h"
#include "records/projects/project_clear.h"
#include "records/record_scan.h"
#include "records/traffic/traffic_assign.h"
#include "records/users.h"
#include "store/schema.h"
#include "test/lib/api_cluster.h"
#include "test/lib/cmocka_all.h"
#include "test/lib/store_fixture.h"
#include "test/unit/kind/descriptors.h"
#include "test/unit/kind/gadget.mapper.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

/* -- All that the kinds need ----------------------------------------------- */

static int normalise(const void *current, void *record, struct arena *arena, struct error *error)
{
    (void)current;
    return frontend_normalise(record, arena) ? ERROR_NONE : error_no_memory(error);
}

static int validate(const void *current, const void *record, const struct ip *listen,
                    const struct network *network, struct error *error)
{
    (void)current;
    (void)listen;
    (void)network;
    return ((const struct gadget *)record)->size > 9 ? error_set(error, ERROR_INVALID, "Too large")
                                                     : ERROR_NONE;
}

static bool knows_key(const char *key)
{
    return strcmp(key, "colour") == 0;
}

static const struct frontend_rules rules = {
    .normalise = normalise, .validate = validate, .knows_key = knows_key};
struct record_descriptor test_gadget = {.entity = &gadget_kind, .frontend = &rules};
const struct record_descriptor badge = {.entity = &badge_kind};

/* -- Requests -------------------------------------------------------------- */

static enum record_kind kind_named(const char *name)
{
    enum record_kind kind = RECORD_PROJECT;

    assert_true(record_kind_parse(name, strlen(name), &kind));
    return kind;
}

#define GADGET kind_named("test-gadget")
#define BADGE  kind_named("badge")

static const char contents[] =
    "INSERT INTO projects (id, name, description, revision) VALUES (2, 'p', '', 0);"
    "INSERT INTO projects_config (project_id, key, value) VALUES (2, 'features.networks', 'true');"
    "INSERT INTO networks (id, project_id, name, description, state, type, revision)"
    " VALUES (10, 2, 'lan', '', 1, 100, 0), (11, 1, 'ovn', '', 1, 3, 0);"
    "INSERT INTO networks_config (network_id, key, value)"
    " VALUES (10, 'ipv4.routes', '192.0.2.8/29');"
    "INSERT INTO badges VALUES (1, 'silver', 0), (2, 'gold', 0);";

static struct store_fixture *fixture;
static struct buffer out; /* What the last request found, or its error. */

/* Returns the SQL for the tables and contents, which the caller closes. */
static struct buffer read_sql(void)
{
    FILE *file = fopen(GADGET_SQL, "r");
    struct buffer sql = {0};

    assert_non_null(file);
    for (int c; (c = fgetc(file)) != EOF;) {
        buffer_append_char(&sql, (char)c);
    }
    fclose(file);
    buffer_append_string(&sql, contents);
    return sql;
}

static int set_up(void **state)
{
    struct buffer sql = read_sql();

    assert_int_equal(store_fixture_set_up(state), 0);
    fixture = *state;
    store_fixture_create(fixture, schema_of_program.version, schema_of_program.sql,
                         buffer_string(&sql));
    store_fixture_open(fixture);
    buffer_close(&sql);
    return 0;
}

static int tear_down(void **state)
{
    int rv = store_fixture_tear_down(state);

    buffer_close(&out);
    test_gadget.schema = 0;
    return rv;
}

static void on_done(struct store_request *request)
{
    *(bool *)request->data = true;
}

static void add_change(const struct change *change)
{
    struct json_writer w;

    buffer_printf(&out, "%c %s %s/%s/%s ", change->type, record_kind_name(change->kind),
                  change->project, change->network, change->name);
    if (change->object != NULL) {
        json_writer_init(&w, &out, false);
        record_v2_write(&w, change->kind, change->object);
    } else {
        buffer_append_string(&out, change->record);
    }
}

static store_run wrapped;

/* The named queries have the gadget from the version after the released ones. While the descriptor's
 * schema is missing, a transaction sees that of the previous release. */
static int run_with_version(struct store_request *request, struct store_tx *tx, struct error *error)
{
    const int64_t version = tx->db->schema;
    int rv;

    tx->db->schema = test_gadget.schema > version ? SCHEMA_OF_PREVIOUS_RELEASE : version + 1;
    rv = wrapped(request, tx, error);
    tx->db->schema = version;
    return rv;
}

/* Returns what RUN adds to OUT, followed by its changes or its error, with ' for each ". */
static const char *perform(struct store_request *request, enum store_kind kind, store_run run)
{
    struct change change;
    bool done = false;

    buffer_reset(&out);
    store_request_init(request);
    request->kind = kind;
    request->name = "test";
    request->run = run_with_version;
    wrapped = run;
    request->done = on_done;
    request->data = &done;
    request->deadline_us = clock_monotonic_us() + UINT64_C(120000000);
    store_submit(fixture->store, request);
    store_fixture_run_until(fixture, &done);
    if (request->error.code != ERROR_NONE) {
        buffer_append_string(&out, request->error.message);
    }
    while (change_next(&request->changes, &change)) {
        add_change(&change);
    }
    arena_close(&request->arena);
    assert_non_null(buffer_string(&out));
    for (char *quote = out.data; out.size > 0 && (quote = strchr(quote, '"')) != NULL;) {
        *quote = '\'';
    }
    return buffer_string(&out);
}

static const char *read_with(store_run run)
{
    struct store_request request;

    return perform(&request, STORE_READ, run);
}

/* Runs a transaction for frontends with R and a body of /2.0. */
static const char *write_with(store_run run, struct store_frontend_request r, const char *text)
{
    json_t *json = json_loads(text, 0, NULL);
    struct address_cache addresses = {0};
    struct frontend_body body;
    struct arena arena = {0};
    struct error error;
    const char *result;

    assert_int_equal(body_v2(record_entity(r.kind), json, &arena, &body, &error), ERROR_NONE);
    json_decref(json);
    r.project = "p";
    r.network = r.network != NULL ? r.network : "lan";
    r.body = &body;
    r.addresses = &addresses;
    result = perform(&r.base, STORE_WRITE, run);
    address_cache_close(&addresses);
    arena_close(&arena);
    return result;
}

#define REQUEST(KIND, ...) ((struct store_frontend_request){.kind = KIND, __VA_ARGS__})

static const char *create(enum record_kind kind, const char *address)
{
    char text[64];

    snprintf(text, sizeof text, "{\"listen_address\":\"%s\"}", address);
    return write_with(store_frontend_create, REQUEST(kind, .owner = "set"), text);
}

static int restore(struct store_request *request, struct store_tx *tx, struct error *error)
{
    return store_frontend_restore(request, tx, NULL, error);
}

static void assert_has(const char *text, const char *part)
{
    if (strstr(text, part) == NULL) {
        fail_msg("%s lacks %s", text, part);
    }
}

/* -- Tests ----------------------------------------------------------------- */

#define FIRST "192.0.2.9"
#define RECORD(SIZE, REST)                                                                         \
    "test-gadget p/lan/" FIRST " {'listen_address':'" FIRST                                        \
    "','description':'','config':{},'size':" SIZE ",'revision':" REST "}"

static void it_is_written_by_the_shared_transactions(void **state)
{
    const struct store_frontend_request first = REQUEST(GADGET, .listen_address = FIRST);
    const struct store_frontend_request applied =
        REQUEST(GADGET, .listen_address = FIRST, .is_from_file = true);

    (void)state;
    assert_string_equal(create(GADGET, FIRST), "c " RECORD("0", "1,'owner':'set'"));
    assert_string_equal(
        create(GADGET, FIRST),
        "Failed creating test gadget: A test gadget for that listen address already exists");
    assert_string_equal(write_with(store_frontend_update, first, "{\"size\":10}"),
                        "Failed updating test gadget: Too large");
    assert_string_equal(write_with(store_frontend_update, applied, "{\"size\":2}"),
                        "u " RECORD("2", "2,'owner':'set'"));
    assert_string_equal(write_with(store_frontend_update, applied, "{\"size\":2}"), "");
    assert_string_equal(write_with(restore, first, "{\"size\":3}"), "u " RECORD("3", "3"));
    assert_string_equal(write_with(restore, first, "{\"config\":{\"colour\":\"\",\"x\":\"\"}}"),
                        "u " RECORD("0", "4"));
    assert_string_equal(write_with(store_frontend_delete, first, "{}"),
                        "d test-gadget p/lan/" FIRST " ");
    assert_string_equal(write_with(store_frontend_delete, first, "{}"),
                        "Failed deleting test gadget: Gadget not found");
    assert_string_equal(write_with(restore, first, "{}"), "c " RECORD("0", "6"));
}

static void it_shares_addresses_with_the_other_kinds(void **state)
{
    struct store_frontend_request on_ovn = {.kind = GADGET, .project = "default", .network = "ovn"};

    (void)state;
    assert_has(create(GADGET, "0.0.0.0"), "c test-gadget p/lan/192.0.2.8 ");
    assert_has(create(RECORD_FORWARD, "192.0.2.8"), "is a listen address of network 'lan'");
    assert_has(create(RECORD_FORWARD, "0.0.0.0"), "c forward p/lan/192.0.2.9 ");
    assert_has(create(GADGET, "192.0.2.9"), "is a listen address of network 'lan'");
    assert_string_equal(perform(&on_ovn.base, STORE_READ, store_frontend_list),
                        "Network driver 'ovn' does not support test gadgets");
}

static bool take_change(const struct change *change, void *data)
{
    (void)data;
    add_change(change);
    return true;
}

static int scan(struct store_request *request, struct store_tx *tx, struct error *error)
{
    const struct record_filter filter = {.kinds = 1U << GADGET | 1U << BADGE};

    (void)request;
    return record_scan(tx, &filter, &(struct record_cursor){0}, take_change, NULL, error);
}

static int find_page(struct store_request *request, struct store_tx *tx, struct error *error)
{
    const struct store_page_request *r = (const struct store_page_request *)request;
    int rv = store_page_find(request, tx, error);

    for (size_t i = 0; rv == ERROR_NONE && i < r->n_keys; i++) {
        buffer_printf(&out, "%s%s", r->keys[i].name, r->has_more ? "..." : "");
    }
    return rv;
}

static const char *page_after(enum record_kind kind, const char *name)
{
    struct store_page_request r = {
        .kind = kind, .project = "p", .network = "lan", .after = {.name = name}, .limit = 1};

    return perform(&r.base, STORE_READ, find_page);
}

static int find_owned(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct store_owned_request r = {.owner = "set", .after_id = INT64_MIN, .limit = 9};
    int rv = store_owned_find(&r.base, tx, error);

    (void)request;
    for (size_t i = 0; rv == ERROR_NONE && i < r.n_records; i++) {
        url_append_record(&out, "/2.0", r.records[i].kind, r.records[i].project,
                          r.records[i].network, r.records[i].name);
    }
    return rv;
}

static int take_piece(void *data, const struct db_context *context, const char *json, size_t size,
                      struct error *error)
{
    (void)data;
    (void)context;
    (void)error;
    buffer_append(&out, json, size);
    return ERROR_NONE;
}

static const char *export_of(const char *project)
{
    struct store_export_request *r = calloc(1, sizeof *r + strlen(project) + 1);
    const char *text;

    assert_non_null(r);
    memcpy(r->project, project, strlen(project) + 1);
    r->document.take = take_piece;
    text = perform(&r->document.base, STORE_READ, store_export);
    free(r);
    return text;
}

static void it_is_in_watches_pages_sets_and_exports(void **state)
{
    (void)state;
    create(GADGET, FIRST);
    assert_string_equal(read_with(scan),
                        "c " RECORD("0", "1,'owner':'set'") "c badge //silver "
                                                            "{'name':'silver','revision':0}"
                                                            "c badge //gold "
                                                            "{'name':'gold','revision':0}");
    assert_string_equal(page_after(GADGET, ""), FIRST);
    assert_string_equal(page_after(BADGE, ""), "gold...");
    assert_string_equal(page_after(BADGE, "gold"), "silver");
    assert_string_equal(read_with(find_owned),
                        "/2.0/networks/lan/test-gadgets/" FIRST "?project=p");
    assert_has(export_of(""), "'p/lan':[{'listen_address':'" FIRST "','description':'','config':{},"
                              "'size':0,'location':'','owner':'set'}\n]},"
                              "'badges':[{'name':'gold'}\n,{'name':'silver'}\n]}");
    assert_has(export_of("p"), "'test_gadgets':{'p/lan':[{");
    assert_null(strstr(export_of("p"), "badges"));
}

static int clear_project(struct store_request *request, struct store_tx *tx, struct error *error)
{
    (void)request;
    return store_project_clear(tx, "p", error);
}

static void it_is_deleted_with_its_project(void **state)
{
    struct store_request request;

    (void)state;
    create(GADGET, FIRST);
    assert_string_equal(perform(&request, STORE_WRITE, clear_project),
                        "d test-gadget p/lan/" FIRST " d network p/lan/lan ");
    assert_int_equal(store_fixture_integer(fixture, "SELECT count(*) FROM gadgets_owners"), 0);
}

static int count(struct store_request *request, struct store_tx *tx, struct error *error)
{
    size_t n = 0;
    int rv = frontend_index_count(tx, 10, 9, &n, error);

    (void)request;
    buffer_printf(&out, "%zu", n);
    return rv;
}

static int count_for_join(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct store_holdings_request r;
    int rv = store_holdings(&r.base, tx, error);

    (void)request;
    buffer_append_string(&out, rv == ERROR_NONE ? r.text : "");
    return rv;
}

static int summarize(struct store_request *request, struct store_tx *tx, struct error *error)
{
    static struct store_summary_request r = {.own_id = 1};
    int rv = store_traffic_summarize(&r.base, tx, error);

    (void)request;
    buffer_printf(&out, "%d", (int)r.summary.n_addresses);
    for (size_t i = 0; i < r.summary.n_listed_addresses; i++) {
        buffer_printf(&out, " %s=%s", r.summary.addresses[i].place.address,
                      r.summary.addresses[i].member);
    }
    return rv;
}

/* Sweeps all addresses, while the only member serves. */
static const char *assign(void)
{
    static const struct traffic_members known;
    static const struct traffic_cursor start;
    static const struct ties ties;
    struct ip_subnet route;
    const struct lease lease = {.body = {.level = LEASE_LEVEL, .n_routes = 1}, .routes = &route};
    const struct assignment_member member = {
        .id = 1, .standing = STANDING_SERVING, .lease = &lease};
    struct store_assign_request r = {.own_id = 1,
                                     .standings = &member,
                                     .n_standings = 1,
                                     .cursor = &start,
                                     .known = &known,
                                     .known_ties = &ties};

    assert_true(ip_subnet_parse("192.0.2.0/24", &route));
    return perform(&r.base, STORE_WRITE, store_traffic_assign);
}

static void it_is_counted_and_has_a_holder(void **state)
{
    (void)state;
    create(GADGET, FIRST);
    assert_string_equal(read_with(count_for_join), "1 project, 2 networks, 1 test gadget");
    assert_string_equal(read_with(summarize), "1 " FIRST "=");
    assert_has(assign(), "c holder p/lan/" FIRST " ");
    assert_string_equal(assign(), "");
    assert_string_equal(read_with(summarize), "1 " FIRST "=none");
    create(GADGET, "0.0.0.0");
    assert_string_equal(read_with(count_for_join), "1 project, 2 networks, 2 test gadgets");
}

/* The table is there, so that a statement on it would show in the result. */
static void it_is_not_read_before_its_schema(void **state)
{
    (void)state;
    create(GADGET, FIRST);
    assert_string_equal(read_with(count), "1");
    test_gadget.schema = schema_of_program.version + 1;
    assert_string_equal(read_with(count), "0");
    assert_string_equal(read_with(find_owned), "");
    assert_null(strstr(read_with(scan), "gadget"));
    assert_null(strstr(export_of(""), "gadget"));
    assert_string_equal(read_with(count_for_join), "1 project, 2 networks");
    assert_string_equal(read_with(summarize), "0");
    assert_string_equal(assign(), "");
}

/* -- Through the API. Member 2 relays to the leader. ------------------------- */

#define LIST "/networks/lan/test-gadgets"
#define ONE  LIST "/" FIRST "?project=p"
#define OPERATION(OP, REST)                                                                        \
    "{'operations':[{'op':'" OP "','kind':'test-gadget','project':'p','network':'lan',"            \
    "'record':{'listen_address':'" FIRST "'" REST "}}]}"

static struct api_cluster *cluster;

static int set_up_api(void **state)
{
    struct buffer sql = read_sql();

    assert_int_equal(api_cluster_set_up(state), 0);
    cluster = *state;
    api_cluster_execute(cluster, buffer_string(&sql));
    buffer_close(&sql);
    return 0;
}

static int tear_down_api(void **state)
{
    int rv = api_cluster_tear_down(state);

    buffer_close(&out);
    test_gadget.schema = 0;
    return rv;
}

static char *replace(char *text, char from, char to)
{
    for (char *c = text; (c = strchr(c, from)) != NULL;) {
        *c = to;
    }
    return text;
}

/* Returns the body of the answer, which must have STATUS. Both bodies have ' for each ". */
static const char *ask(const char *method, const char *target, const char *body, unsigned status)
{
    struct client_call call;
    char text[256];

    snprintf(text, sizeof text, "%s", body != NULL ? body : "");
    client_call_init(&call, cluster, 2, method, target,
                     body != NULL ? replace(text, '\'', '"') : NULL);
    client_call_perform(&call, status);
    buffer_reset(&out);
    buffer_append_string(&out, call.request.response_body);
    client_call_close(&call);
    assert_non_null(buffer_string(&out));
    return replace(out.data, '"', '\'');
}

/* Returns what a watch with QUERY has sent when it has sent LAST. */
static const char *watch_until(const char *query, const char *last)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);

    assert_true(fd >= 0);
    snprintf(address.sun_path, sizeof address.sun_path, "%s", cluster->members[2].path);
    assert_int_equal(connect(fd, (struct sockaddr *)&address, sizeof address), 0);
    assert_true(dprintf(fd, "GET /2.0/watch?%s HTTP/1.1\r\nHost: x\r\n\r\n", query) > 0);
    buffer_reset(&out);
    while (buffer_string(&out) != NULL && strstr(replace(out.data, '"', '\''), last) == NULL) {
        char piece[4096];
        ssize_t n = recv(fd, piece, sizeof piece, MSG_DONTWAIT);

        assert_int_not_equal(n, 0);
        if (n > 0) {
            buffer_append(&out, piece, (size_t)n);
        } else {
            api_cluster_turn(cluster);
        }
    }
    close(fd);
    return buffer_string(&out);
}

static void it_has_the_routes_of_both_versions(void **state)
{
    (void)state;
    assert_has(
        ask("POST", "/2.0" LIST "?project=p", "{'listen_address':'" FIRST "','size':1}", 201),
        "'size':1");
    ask("POST", "/1.0" LIST "?project=p", "{'listen_address':'192.0.2.8'}", 201);
    assert_has(ask("PATCH", "/2.0" ONE, "{'size':10}", 400), "Too large");
    assert_has(ask("PATCH", "/2.0" ONE, "{'size':2}", 200), "'size':2");
    assert_has(ask("GET", "/1.0" ONE, NULL, 200), "'size':2");
    assert_has(ask("GET", "/1.0" LIST "?project=p", NULL, 200), "/1.0" LIST "/" FIRST);
    assert_has(ask("GET", "/2.0" LIST "?project=p", NULL, 200), "'listen_address':'" FIRST "'");
    assert_has(ask("GET", "/2.0" LIST "?project=p&limit=1", NULL, 200), "'192.0.2.8'");
    assert_null(strstr(out.data, "'listen_address':'" FIRST "'"));
    assert_null(strstr(out.data, "'next':''"));
    ask("DELETE", "/1.0" ONE, NULL, 200);
    ask("GET", "/2.0" ONE, NULL, 404);
}

static void it_is_applied_restored_watched_and_exported(void **state)
{
    (void)state;
    assert_has(ask("POST", "/2.0/transactions", OPERATION("apply", ",'size':1"), 200),
               "'changed':true");
    assert_has(ask("POST", "/2.0/transactions", OPERATION("apply", ",'size':1"), 200),
               "'changed':false");
    assert_has(ask("POST", "/2.0/transactions", OPERATION("restore", ",'size':3"), 200),
               "'changed':true");
    assert_has(watch_until("project=p&kind=test-gadget&since=0", "'size':3"),
               "'kind':'test-gadget'");
    assert_has(watch_until("project=p&kind=test-gadget&since=1", "'size':3"), "'type':'update'");
    assert_has(ask("GET", "/internal/export", NULL, 200),
               "'test_gadgets':{'default/ovn':[],'p/lan':[{'listen_address':'" FIRST
               "','description':'','config':{},'size':3,");
}

/* The table is there, so that a write would succeed. */
static void it_gets_503_before_its_schema(void **state)
{
    static const char *const requests[][3] = {
        {"POST", "/1.0" LIST "?project=p", "{'listen_address':'" FIRST "'}"},
        {"POST", "/2.0" LIST "?project=p", "{'listen_address':'" FIRST "'}"},
        {"GET", "/1.0" LIST "?project=p", NULL},
        {"GET", "/2.0" LIST "?project=p", NULL},
        {"GET", "/2.0" ONE, NULL},
        {"PUT", "/2.0" ONE, "{}"},
        {"DELETE", "/2.0" ONE, NULL},
        {"POST", "/2.0/transactions", OPERATION("apply", "")},
        {"POST", "/2.0/transactions", OPERATION("restore", "")},
    };

    (void)state;
    for (size_t i = 0; i < sizeof requests / sizeof requests[0]; i++) {
        assert_has(ask(requests[i][0], requests[i][1], requests[i][2], 503),
                   "needs a newer schema");
    }
    assert_int_equal(api_cluster_integer(cluster, "SELECT count(*) FROM gadgets"), 0);
    ask("POST", "/2.0/networks/lan/forwards?project=p", "{'listen_address':'" FIRST "'}", 201);
    assert_null(strstr(ask("GET", "/internal/export", NULL, 200), "gadget"));
}

/* The descriptor changes before the threads start. */
static int set_up_api_before_schema(void **state)
{
    test_gadget.schema = schema_of_program.version + 1;
    return set_up_api(state);
}

int main(void)
{
#define TEST(NAME)             cmocka_unit_test_setup_teardown(NAME, set_up, tear_down)
#define API_TEST(NAME, SET_UP) cmocka_unit_test_setup_teardown(NAME, SET_UP, tear_down_api)
    const struct CMUnitTest tests[] = {
        TEST(it_is_written_by_the_shared_transactions),
        TEST(it_shares_addresses_with_the_other_kinds),
        TEST(it_is_in_watches_pages_sets_and_exports),
        TEST(it_is_deleted_with_its_project),
        TEST(it_is_counted_and_has_a_holder),
        TEST(it_is_not_read_before_its_schema),
        API_TEST(it_has_the_routes_of_both_versions, set_up_api),
        API_TEST(it_is_applied_restored_watched_and_exported, set_up_api),
        API_TEST(it_gets_503_before_its_schema, set_up_api_before_schema),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
