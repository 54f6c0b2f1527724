/* Records of /2.0: strict bodies, weights and states in each form, and the fields of errors. */
#include "entity/network_frontend.mapper.h"
#include "entity/traffic.mapper.h"
#include "mapper/json_plain.h"
#include "records/kind.h"
#include "rules/records/body.h"
#include "rules/records/etag.h"
#include "rules/records/forward.h"
#include "rules/records/load_balancer.h"
#include "rules/records/network.h"
#include "rules/records/project.h"
#include "rules/records/record_size.h"
#include "test/lib/cmocka_all.h"

#include <jansson.h>
#include <string.h>

static struct arena arena;
static struct buffer buffer;
static struct error error;

union body {
    struct project_body project;
    struct network_body network;
    struct frontend_body frontend;
};

static int clean(void **state)
{
    (void)state;
    arena_close(&arena);
    buffer_close(&buffer);
    error_clear(&error);
    return 0;
}

/* Returns TEXT with " for each '. */
static const char *quoted(const char *text)
{
    char *copy = arena_strdup(&arena, text);

    assert_non_null(copy);
    for (char *c = strchr(copy, '\''); c != NULL; c = strchr(c, '\'')) {
        *c = '"';
    }
    return copy;
}

static int read_v2(enum record_kind kind, const char *text, union body *ret_body)
{
    json_t *json;
    int rv = body_v2_parse(quoted(text), strlen(text), &json, &error);

    if (rv == ERROR_NONE) {
        rv = body_v2(record_entity(kind), json, &arena, ret_body, &error);
        json_decref(json);
    }
    return rv;
}

static union body v2(enum record_kind kind, const char *text)
{
    union body body;

    if (read_v2(kind, text, &body) != ERROR_NONE) {
        fail_msg("%s: %s", text, error.message);
    }
    return body;
}

static void expect_json(const struct json_type *type, const void *object, const char *expected)
{
    struct json_writer w;

    buffer_reset(&buffer);
    json_writer_init(&w, &buffer, false);
    json_type_write(&w, type, object);
    assert_string_equal(buffer_string(&buffer), quoted(expected));
}

/* -- Bodies ---------------------------------------------------------------- */

static void records_have_the_documented_form(void **state)
{
    const struct project project = {.id = 1, .name = "p1", .revision = 3};
    const struct network network = {
        .name = "ovn0", .type = NETWORK_OVN, .project_name = "p1", .revision = 4};
    union body body =
        v2(RECORD_LOAD_BALANCER, "{'listen_address':'a','backends':[{'name':'b'}],'ports':[{}]}");

    (void)state;
    expect_json(record_entity(RECORD_PROJECT)->v2, &project,
                "{'name':'p1','description':'','config':{},'revision':3}");
    expect_json(record_entity(RECORD_NETWORK)->v2, &network,
                "{'name':'ovn0','type':'ovn','description':'','config':{},'project':'p1',"
                "'revision':4}");
    expect_json(record_entity(RECORD_LOAD_BALANCER)->v2, &body,
                "{'listen_address':'a','description':'','config':{},'backends':[{'name':'b',"
                "'description':'','target_port':'','target_address':'','weight':1,"
                "'state':'active'}],'ports':[{'description':'','protocol':'','listen_port':'',"
                "'target_backend':[]}],'revision':0}");
    body = v2(RECORD_FORWARD, "{'ports':[{'snat':true}]}");
    expect_json(record_entity(RECORD_FORWARD)->v2, &body,
                "{'listen_address':'','description':'','config':{},'ports':[{'description':'',"
                "'protocol':'','listen_port':'','target_port':'','target_address':'',"
                "'snat':true}],'revision':0}");
}

static void bodies_say_what_they_have(void **state)
{
    union body body = v2(RECORD_NETWORK, "{'name':'n','type':'physical','project':'x',"
                                         "'revision':9,'config':{'a':null}}");

    (void)state;
    assert_string_equal(body.network.name, "n");
    assert_string_equal(body.network.type, "physical");
    assert_string_equal(string_map_get(&body.network.config, "a"), "");
    assert_true(body.network.has_config && !body.network.has_description);
    body = v2(RECORD_NETWORK, "{}");
    assert_null(body.network.name);
    assert_null(body.network.type);
    body = v2(RECORD_PROJECT, "{'description':''}");
    assert_null(body.project.name);
    assert_true(body.project.has_description && !body.project.has_config);
    body = v2(RECORD_LOAD_BALANCER, "{'backends':[{'weight':1000,'state':'off'}]}");
    assert_true(json_type_has(&network_load_balancer_v2_0_json, body.frontend.given, "backends"));
    assert_false(json_type_has(&network_load_balancer_v2_0_json, body.frontend.given, "ports"));
    assert_int_equal(body.frontend.lb.backends[0].weight, 1000);
    assert_int_equal(body.frontend.lb.backends[0].state, BACKEND_OFF);
}

static void wrong_members_are_refused_and_named(void **state)
{
    static const struct {
        enum record_kind kind;
        const char *text;
        const char *field;
        const char *reason;
    } cases[] = {
        {RECORD_PROJECT, "{'used_by':[]}", "used_by", "unknown field"},
        {RECORD_PROJECT, "{'Name':'a'}", "Name", "unknown field"},
        {RECORD_PROJECT, "{'id':1}", "id", "unknown field"},
        {RECORD_PROJECT, "{'description':null}", "description", "expected a string, found null"},
        {RECORD_PROJECT, "{'revision':'1'}", "revision", "expected an integer, found a string"},
        {RECORD_PROJECT, "{'config':[]}", "config", "expected an object, found an array"},
        {RECORD_PROJECT, "{'config':{'a':1}}", "config.a", "expected a string, found a number"},
        {RECORD_NETWORK, "{'type':'macvlan'}", "type",
         "expected 'bridge', 'ovn', 'physical' or 'lan'"},
        {RECORD_NETWORK, "{'type':3}", "type", "expected a string, found a number"},
        {RECORD_FORWARD, "{'location':''}", "location", "unknown field"},
        {RECORD_FORWARD, "{'backends':[]}", "backends", "unknown field"},
        {RECORD_FORWARD, "{'ports':[null]}", "ports[0]", "expected an object, found null"},
        {RECORD_LOAD_BALANCER, "{'backends':[{},{'wieght':2}]}", "backends[1].wieght",
         "unknown field"},
        {RECORD_LOAD_BALANCER, "{'backends':[{'weight':0}]}", "backends[0].weight",
         "expected 1 to 1000, found 0"},
        {RECORD_LOAD_BALANCER, "{'backends':[{'weight':1001}]}", "backends[0].weight",
         "expected 1 to 1000, found 1001"},
        {RECORD_LOAD_BALANCER, "{'backends':[{'weight':1.5}]}", "backends[0].weight",
         "expected an integer, found a number with a fraction"},
        {RECORD_LOAD_BALANCER, "{'backends':[{'state':''}]}", "backends[0].state",
         "expected 'active', 'drain' or 'off'"},
        {RECORD_LOAD_BALANCER, "{'ports':[{'target_backend':[null]}]}",
         "ports[0].target_backend[0]", "expected a string, found null"},
    };
    union body body;

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        assert_int_equal(read_v2(cases[i].kind, cases[i].text, &body), ERROR_INVALID);
        assert_string_equal(error.field, cases[i].field);
        assert_string_equal(
            error.message, arena_printf(&arena, "%s: %s", cases[i].field, quoted(cases[i].reason)));
    }
    assert_int_equal(read_v2(RECORD_PROJECT, "[]", &body), ERROR_INVALID);
    assert_string_equal(error.message, "body: expected an object, found an array");
    assert_string_equal(error.field, "");
}

static void only_strict_json_is_parsed(void **state)
{
    static const char *const wrong[] = {
        "",
        " ",
        "null",
        "{} {}",
        "{'a':1,'a':1}",
        "{'a':'\xff'}",
        "{'a':'\\u0000'}",
        "{'a':'\\ud83d'}",
        "{'a':'\\",
    };
    json_t *json;

    (void)state;
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++) {
        assert_int_equal(body_v2_parse(quoted(wrong[i]), strlen(wrong[i]), &json, &error),
                         ERROR_INVALID);
    }
    for (unsigned depth = BODY_DEPTH_MAX; depth <= BODY_DEPTH_MAX + 1; depth++) {
        buffer_reset(&buffer);
        buffer_append_string(&buffer, "[\"\\\"[[[\","); /* Brackets in a string don't count. */
        for (unsigned i = 1; i < 2 * depth; i++) {
            buffer_append_char(&buffer, i < depth ? '[' : ']');
        }
        json = NULL;
        assert_int_equal(body_v2_parse(buffer.data, buffer.size, &json, &error),
                         depth == BODY_DEPTH_MAX ? ERROR_NONE : ERROR_INVALID);
        json_decref(json);
    }
    assert_non_null(strstr(error.message, "nested more than 64 deep"));
}

static void items_and_keys_are_limited(void **state)
{
    union body body;

    (void)state;
    for (size_t n = JSON_ITEMS_MAX; n <= JSON_ITEMS_MAX + 1; n++) {
        const int expected = n == JSON_ITEMS_MAX ? ERROR_NONE : ERROR_INVALID;

        buffer_reset(&buffer);
        for (size_t i = 0; i < n; i++) {
            buffer_printf(&buffer, "%s'%05zu':''", i == 0 ? "{'config':{" : ",", i);
        }
        buffer_append_string(&buffer, "}}");
        assert_int_equal(read_v2(RECORD_PROJECT, buffer_string(&buffer), &body), expected);
        buffer_reset(&buffer);
        for (size_t i = 0; i < n; i++) {
            buffer_append_string(&buffer, i == 0 ? "{'ports':[{}" : ",{}");
        }
        buffer_append_string(&buffer, "]}");
        assert_int_equal(read_v2(RECORD_FORWARD, buffer_string(&buffer), &body), expected);
    }
    assert_string_equal(error.message, "ports: too many items: 4097, at most 4096");
}

/* /1.0 refuses a type later, and only for a new network. */
static void version_1_takes_any_text_as_type(void **state)
{
    static const char unknown[] = "{\"type\":\"macvlan\",\"project\":5,\"revision\":\"x\"}";
    static const char empty[] = "{\"type\":\"ovn\",\"TYPE\":\"\"}";
    struct network_body body;
    enum network_type type;

    (void)state;
    assert_int_equal(body_network(unknown, strlen(unknown), &arena, &body, &error), ERROR_NONE);
    assert_false(network_type_parse(body.type, &type));
    assert_string_not_equal(body.type, "");
    assert_int_equal(body_network(empty, strlen(empty), &arena, &body, &error), ERROR_NONE);
    assert_null(body.type);
}

/* -- Weights and states ---------------------------------------------------- */

static void apply(enum body_version version, bool patch, const char *text,
                  struct network_load_balancer *lb)
{
    struct frontend_body body;

    if (version == BODY_V2) {
        body = v2(RECORD_LOAD_BALANCER, text).frontend;
    } else {
        assert_int_equal(
            body_v1(&network_load_balancer_kind, quoted(text), strlen(text), &arena, &body, &error),
            ERROR_NONE);
    }
    assert_int_equal(
        body_apply(record_entity(RECORD_LOAD_BALANCER), &body, patch, &arena, lb, &error),
        ERROR_NONE);
}

static struct network_load_balancer weighted(void)
{
    struct network_load_balancer lb = {.frontend.listen_address = "192.0.2.1", .revision = 7};

    apply(BODY_V2, false,
          "{'description':'d','config':{'healthcheck.interval':'5','user.a':'1'},'backends':["
          "{'name':'a','weight':5},{'name':'b','state':'drain'},{'name':'c'}]}",
          &lb);
    return lb;
}

static void expect_backends(const struct network_load_balancer *lb, const char *expected)
{
    buffer_reset(&buffer);
    for (size_t i = 0; i < lb->n_backends; i++) {
        buffer_printf(&buffer, "%s%s:%d:%d", i == 0 ? "" : " ", lb->backends[i].name,
                      (int)lb->backends[i].weight, (int)lb->backends[i].state);
    }
    assert_string_equal(buffer_string(&buffer), expected);
}

static void version_1_keeps_them_by_name(void **state)
{
    (void)state;
    for (int patch = 0; patch < 2; patch++) {
        const struct network_load_balancer before = weighted();
        struct network_load_balancer lb = before;

        apply(BODY_V1, patch,
              "{'backends':[{'name':'new','weight':9},null,{'name':'b','state':5},"
              "{'name':'a','weight':'x'}],'location':5}",
              &lb);
        expect_backends(&lb, "new:1:0 :1:0 b:1:1 a:5:0");
        expect_backends(&before, "a:5:0 b:1:1 c:1:0");
        assert_string_equal(lb.frontend.description, patch ? "d" : "");
    }
}

static void version_2_replaces_them(void **state)
{
    struct network_load_balancer lb = weighted();

    (void)state;
    apply(BODY_V2, true,
          "{'listen_address':'other','revision':1,'config':{'healthcheck.interval':null}}", &lb);
    expect_backends(&lb, "a:5:0 b:1:1 c:1:0");
    assert_string_equal(lb.frontend.listen_address, "192.0.2.1");
    assert_int_equal(lb.revision, 7);
    assert_int_equal(lb.frontend.config.n_pairs, 1);
    assert_string_equal(string_map_get(&lb.frontend.config, "user.a"), "1");
    apply(BODY_V2, true, "{'backends':[{'name':'a'},{'name':'b','weight':2}]}", &lb);
    expect_backends(&lb, "a:1:0 b:2:0");
}

static void version_1_does_not_show_them(void **state)
{
    struct network_load_balancer lb = weighted();
    struct network_load_balancer plain = lb;
    char etags[2][ETAG_SIZE];

    (void)state;
    apply(BODY_V2, true, "{'backends':[{'name':'a'},{'name':'b'},{'name':'c'}]}", &plain);
    assert_int_equal(etag_record(&network_load_balancer_v1_0_json, &lb, etags[0], &error),
                     ERROR_NONE);
    assert_int_equal(etag_record(&network_load_balancer_v1_0_json, &plain, etags[1], &error),
                     ERROR_NONE);
    assert_string_equal(etags[0], etags[1]);
    assert_false(json_type_equal(&network_load_balancer_json, &lb, &plain));
    expect_json(&network_load_balancer_backend_v1_0_json, &lb.backends[0],
                "{'name':'a','description':'','target_port':'','target_address':''}");
}

#define STORED(NAME, REST)                                                                         \
    "{'name':'" NAME "','description':'','target_port':'','target_address':''" REST "}"
#define STORED_BACKENDS                                                                            \
    "[" STORED("a", ",'weight':5") "," STORED("b", ",'state':'drain'") "," STORED("c", "") "]"

/* An older release refuses a column with a member that it doesn't know. */
static void columns_and_exports_omit_defaults(void **state)
{
    const struct field *column = json_type_find(&network_load_balancer_json, "backends");
    struct network_load_balancer lb = weighted();
    const char *text = json_field_print(column, &lb, &arena);
    struct network_load_balancer got = {0};

    (void)state;
    assert_string_equal(text, quoted(STORED_BACKENDS));
    expect_json(&network_load_balancer_json, &lb,
                "{'description':'d','config':{'healthcheck.interval':'5','user.a':'1'},"
                "'backends':" STORED_BACKENDS
                ",'ports':[],'listen_address':'192.0.2.1','location':''}");
    assert_true(json_plain_read(column, text, strlen(text), &arena, &got));
    expect_backends(&got, "a:5:0 b:1:1 c:1:0");

    /* As an administrator may write it. */
    text = quoted("[{'state':'off', 'name':'x'}, {}]");
    assert_int_equal(json_field_parse(column, text, strlen(text), &arena, &got, &error),
                     ERROR_NONE);
    expect_backends(&got, "x:1:2 :1:0");
}

static void an_omitted_member_needs_no_tree(void **state)
{
    struct traffic_target target = {.address = "192.0.2.4", .protocol = "tcp", .reason = ""};
    const struct traffic_health health = {.targets = &target, .n_targets = 1};
    const struct field *column = json_type_find(&traffic_health_json, "targets");
    const char *text = json_field_print(column, &health, &arena);
    struct traffic_health got = {0};

    (void)state;
    assert_null(strstr(text, "listen_port"));
    assert_true(json_plain_read(column, text, strlen(text), &arena, &got));
    assert_int_equal(got.n_targets, 1);
    assert_string_equal(got.targets[0].address, "192.0.2.4");
    assert_int_equal(got.targets[0].listen_port, 0);
}

static void broken_columns_are_refused(void **state)
{
    static const char *const wrong[] = {
        "[" STORED("a", ",'weight':05") "]",
        "[" STORED("a", ",'weight':1.5") "]",
        "[" STORED("a", ",'weight':") "]",
        "[" STORED("a", ",'weight':99999999999999999999") "]",
        "[" STORED("a", ",'weight':2,'weight':2") "]",
        "[" STORED("a", ",'state':'on'") "]",
        "[" STORED("a", ",") "]",
    };
    const struct field *column = json_type_find(&network_load_balancer_json, "backends");
    struct network_load_balancer got;

    (void)state;
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++) {
        assert_int_equal(
            json_field_parse(column, quoted(wrong[i]), strlen(wrong[i]), &arena, &got, &error),
            ERROR_INVALID);
        assert_string_equal(error.field, "");
    }
}

static void defaults_do_not_count_towards_the_size(void **state)
{
    /* The array that 0.1.0 measured, without the description; it added 100 bytes for names. */
    const size_t size = RECORD_SIZE_MAX - 100 - strlen("['','',{},[" STORED("a", "") "],[]]");
    struct network_load_balancer lb = {0};
    char *description = arena_calloc(&arena, size + 2, 1);

    (void)state;
    apply(BODY_V1, false, "{'backends':[{'name':'a'}]}", &lb);
    lb.frontend.description = memset(description, 'x', size);
    assert_int_equal(record_check_size(&network_load_balancer_json, NULL, &lb, &error), ERROR_NONE);
    description[size] = 'x';
    assert_int_equal(record_check_size(&network_load_balancer_json, NULL, &lb, &error),
                     ERROR_TOO_LARGE);
}

/* -- The fields of errors -------------------------------------------------- */

static int validate(enum record_kind kind, const union body *body)
{
    struct network network = {.name = "n", .type = NETWORK_OVN};
    struct ip listen;
    int rv;

    if (kind == RECORD_PROJECT) {
        const struct project project = {.name = body->project.name, .config = body->project.config};

        rv = project_validate_name(project.name, &error);
        return rv != ERROR_NONE ? rv : project_validate(&project, &error);
    }
    if (kind == RECORD_NETWORK) {
        network = (struct network){.name = body->network.name, .config = body->network.config};
        assert_true(network_type_parse(body->network.type, &network.type));
        rv = network_validate_name(network.name, &error);
        return rv != ERROR_NONE ? rv : network_validate(&network, &error);
    }
    assert_true(string_map_set(&network.config, &arena, "ipv4.address", "10.0.0.1/24"));
    rv = frontend_parse_listen_address("forward", body->frontend.frontend.listen_address, &listen,
                                       &error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    rv = kind == RECORD_FORWARD
             ? forward_validate(NULL, &body->frontend.forward, &listen, &network, &error)
             : load_balancer_validate(NULL, &body->frontend.lb, &listen, &network, &error);
    return rv != ERROR_NONE ? rv : frontend_check_uplink(&listen, &network, &error);
}

#define LB(REST)       RECORD_LOAD_BALANCER, "{'listen_address':'192.0.2.1'," REST "}"
#define FORWARD(REST)  RECORD_FORWARD, "{'listen_address':'192.0.2.1'," REST "}"
#define OVN(CONFIG)    RECORD_NETWORK, "{'name':'n','type':'ovn','config':{" CONFIG "}}"
#define BRIDGE(CONFIG) RECORD_NETWORK, "{'name':'br','type':'bridge','config':{" CONFIG "}}"
#define TARGET         "'target_address':'10.0.0.2'"
#define PORT_80        "'protocol':'tcp','listen_port':'80'"

static void rules_name_the_field(void **state)
{
    static const struct {
        enum record_kind kind;
        const char *text;
        const char *field;
    } cases[] = {
        {RECORD_LOAD_BALANCER, "{'listen_address':'x'}", "listen_address"},
        {LB("'description':'not in the routes'"), "listen_address"},
        {LB("'config':{'healthcheck':'maybe'}"), "config.healthcheck"},
        {LB("'config':{'x':'1'}"), "config.x"},
        {LB("'backends':[{'name':'a b'}]"), "backends[0].name"},
        {LB("'backends':[{" TARGET "},{" TARGET "}]"), "backends[1].name"},
        {LB("'backends':[{'target_address':'10.1.0.2'}]"), "backends[0].target_address"},
        {LB("'backends':[{" TARGET ",'target_port':'x'}]"), "backends[0].target_port"},
        {LB("'ports':[{}]"), "ports[0].protocol"},
        {LB("'ports':[{'protocol':'udp'}]"), "ports[0].listen_port"},
        {LB("'ports':[{" PORT_80 "},{" PORT_80 "}]"), "ports[1].listen_port"},
        {LB("'backends':[{" TARGET "}],'ports':[{" PORT_80 ",'target_backend':['','x']}]"),
         "ports[0].target_backend[1]"},
        {LB("'backends':[{" TARGET ",'target_port':'1,2'}],"
            "'ports':[{" PORT_80 ",'target_backend':['']}]"),
         "ports[0].target_backend[0]"},
        {RECORD_FORWARD, "{'listen_address':'0.0.0.0'}", "listen_address"},
        {FORWARD("'config':{'target_address':'x'}"), "config.target_address"},
        {FORWARD("'ports':[{" PORT_80 "}]"), "ports[0].target_address"},
        {FORWARD("'ports':[{" PORT_80 "," TARGET ",'snat':true}]"), "ports[0].snat"},
        {FORWARD("'ports':[{" PORT_80 "," TARGET ",'target_port':'1-2'}]"), "ports[0].target_port"},
        {RECORD_PROJECT, "{'name':'a/b'}", "name"},
        {RECORD_PROJECT, "{'name':'a_b'}", "name"},
        {RECORD_PROJECT, "{'name':'p','config':{'x':'1'}}", "config.x"},
        {RECORD_PROJECT, "{'name':'p','config':{'limits.cpu':'x'}}", "config.limits.cpu"},
        {RECORD_PROJECT, "{'name':'p','config':{'restricted':'1','features.profiles':'0'}}",
         "config.restricted"},
        {RECORD_NETWORK, "{'name':'','type':'ovn'}", "name"},
        {RECORD_NETWORK, "{'name':'a:b','type':'ovn'}", "name"},
        {RECORD_NETWORK, "{'name':'too-long-for-a-bridge','type':'bridge'}", "name"},
        {OVN(""), "config.network"},
        {OVN("'network':'u','x':'1'"), "config.x"},
        {OVN("'network':'u','bridge.mtu':'x'"), "config.bridge.mtu"},
        {OVN("'network':'u','ipv6.address':'fd00::1/80'"), "config.ipv6.address"},
        {BRIDGE("'tunnel.a':'1'"), "config.tunnel.a"},
        {BRIDGE("'ipv4.address':'10.0.0.1/24','ipv4.ovn.ranges':'10.0.0.5-10.0.0.9'"),
         "config.ipv4.ovn.ranges"},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        const union body body = v2(cases[i].kind, cases[i].text);

        assert_int_equal(validate(cases[i].kind, &body), ERROR_INVALID);
        assert_string_equal(error.field, cases[i].field);
    }
}

int main(void)
{
#define TEST(FUNCTION) cmocka_unit_test_teardown(FUNCTION, clean)
    const struct CMUnitTest tests[] = {
        TEST(records_have_the_documented_form),
        TEST(bodies_say_what_they_have),
        TEST(wrong_members_are_refused_and_named),
        TEST(only_strict_json_is_parsed),
        TEST(items_and_keys_are_limited),
        TEST(version_1_takes_any_text_as_type),
        TEST(version_1_keeps_them_by_name),
        TEST(version_2_replaces_them),
        TEST(version_1_does_not_show_them),
        TEST(columns_and_exports_omit_defaults),
        TEST(an_omitted_member_needs_no_tree),
        TEST(broken_columns_are_refused),
        TEST(defaults_do_not_count_towards_the_size),
        TEST(rules_name_the_field),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
