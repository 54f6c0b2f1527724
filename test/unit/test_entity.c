/* The mappers of src/entity, on a real engine. */
#include "db/tx.h"
#include "entity/external_address.mapper.h"
#include "entity/external_address.queries.h"
#include "entity/network.mapper.h"
#include "entity/network_frontend.mapper.h"
#include "entity/project.mapper.h"
#include "entity/server_config.mapper.h"
#include "test/lib/cmocka_all.h"
#include "test/unit/mapper_fixture.h"

#include <stdio.h>
#include <string.h>

static void a_network_comes_back_as_it_went(void **state)
{
    struct network network = {
        .project_id = DEFAULT_PROJECT,
        .name = "uplink",
        .description = "d\xc3\xa4\"\\\n",
        .state = NETWORK_ERRORED,
        .type = NETWORK_PHYSICAL,
        .revision = INT64_MAX,
    };
    struct network got = {0};
    int64_t id;

    (void)state;
    set(&network.config, "ipv4.gateway", "192.0.2.1/24");
    set(&network.config, "user.\"odd\"\n\xc3\xa4", "'\\ \xe2\x80\xa8 </x>");
    set(&network.config, "user.empty", "");
    succeed(network_create(&tx, &network, &id, &last_error));
    succeed(network_get_one(&tx, DEFAULT_PROJECT, "uplink", &arena, &got, &last_error));
    assert_int_equal(got.id, id);
    assert_int_equal(got.project_id, DEFAULT_PROJECT);
    assert_string_equal(got.name, "uplink");
    assert_string_equal(got.description, network.description);
    assert_int_equal(got.state, NETWORK_ERRORED);
    assert_int_equal(got.type, NETWORK_PHYSICAL);
    assert_false(got.uplink_id.set);
    assert_int_equal(got.revision, INT64_MAX);
    assert_string_equal(got.project_name, "default");
    assert_true(string_map_equal(&got.config, &network.config));

    network.uplink_id = some_i64(id);
    network.name = "behind";
    succeed(network_create(&tx, &network, &id, &last_error));
    succeed(network_get_one(&tx, DEFAULT_PROJECT, "behind", &arena, &got, &last_error));
    assert_true(got.uplink_id.set);
    assert_int_equal(got.uplink_id.value, network.uplink_id.value);
}

static void a_load_balancer_comes_back_as_it_went(void **state)
{
    const char *targets[] = {"b1", "b\"2\"\n\xf0\x9f\x98\x80"};
    struct network_load_balancer_backend backends[] = {
        {.name = "b1", .description = "<&>", .target_port = "80,90-99", .target_address = "::1"},
        {.name = "b\"2\"\n\xf0\x9f\x98\x80", .target_address = "192.0.2.7"},
    };
    struct network_load_balancer_port ports[] = {
        {.protocol = "tcp", .listen_port = "80", .target_backend = targets, .n_target_backend = 2},
        {.protocol = "udp", .listen_port = "53", .description = "none"},
    };
    struct network_load_balancer balancer = {
        .frontend.listen_address = "203.0.113.7",
        .frontend.description = "web",
        .backends = backends,
        .n_backends = 2,
        .ports = ports,
        .n_ports = 2,
        .revision = 7,
        .frontend.location = "is not stored",
    };
    struct network_load_balancer got = {0};
    int64_t id;

    (void)state;
    balancer.frontend.network_id = create_network("n", (struct opt_i64){0});
    set(&balancer.frontend.config, "user.a", "1");
    succeed(network_load_balancer_create(&tx, &balancer, &id, &last_error));
    succeed(network_load_balancer_get_one(&tx, balancer.frontend.network_id, "203.0.113.7", &arena,
                                          &got, &last_error));
    assert_int_equal(got.frontend.id, id);
    assert_int_equal(got.revision, 7);
    assert_null(got.frontend.location);
    assert_true(string_map_equal(&got.frontend.config, &balancer.frontend.config));
    assert_int_equal(got.n_backends, 2);
    for (size_t i = 0; i < 2; i++) {
        assert_string_equal(got.backends[i].name, backends[i].name);
        assert_string_equal(got.backends[i].target_address, backends[i].target_address);
    }
    assert_string_equal(got.backends[0].description, "<&>");
    assert_string_equal(got.backends[0].target_port, "80,90-99");
    /* Text that was NULL is empty. */
    assert_string_equal(got.backends[1].description, "");
    assert_string_equal(got.backends[1].target_port, "");
    assert_int_equal(got.n_ports, 2);
    assert_int_equal(got.ports[0].n_target_backend, 2);
    assert_string_equal(got.ports[0].target_backend[1], targets[1]);
    assert_int_equal(got.ports[1].n_target_backend, 0);
    assert_string_equal(got.ports[1].protocol, "udp");

    id = create_balancer(balancer.frontend.network_id, "203.0.113.8");
    succeed(network_load_balancer_get_one(&tx, balancer.frontend.network_id, "203.0.113.8", &arena,
                                          &got, &last_error));
    assert_int_equal(got.frontend.id, id);
    assert_int_equal(got.n_backends, 0);
    assert_int_equal(got.n_ports, 0);
    assert_int_equal(got.frontend.config.n_pairs, 0);
    assert_int_equal(integer("SELECT count(*) FROM networks_load_balancers WHERE backends = '[]' "
                             "AND ports = '[]'"),
                     1);
}

static void a_forward_comes_back_as_it_went(void **state)
{
    struct network_forward_port ports[] = {
        {.description = "<&>",
         .protocol = "tcp",
         .listen_port = "80,90-99",
         .target_port = "8080",
         .target_address = "10.0.0.2",
         .snat = true},
        {.protocol = "udp", .listen_port = "53", .target_address = "10.0.0.3"},
    };
    struct network_forward forward = {
        .frontend.listen_address = "203.0.113.7",
        .frontend.description = "web",
        .ports = ports,
        .n_ports = 2,
        .revision = 7,
        .frontend.location = "is not stored",
    };
    struct network_forward got = {0};
    int64_t id;

    (void)state;
    forward.frontend.network_id = create_network("n", (struct opt_i64){0});
    set(&forward.frontend.config, "target_address", "10.0.0.9");
    succeed(network_forward_create(&tx, &forward, &id, &last_error));
    succeed(network_forward_get_one(&tx, forward.frontend.network_id, "203.0.113.7", &arena, &got,
                                    &last_error));
    assert_int_equal(got.frontend.id, id);
    assert_int_equal(got.revision, 7);
    assert_string_equal(got.frontend.description, "web");
    assert_null(got.frontend.location);
    assert_true(string_map_equal(&got.frontend.config, &forward.frontend.config));
    assert_int_equal(got.n_ports, 2);
    assert_string_equal(got.ports[0].description, "<&>");
    assert_string_equal(got.ports[0].protocol, "tcp");
    assert_string_equal(got.ports[0].listen_port, "80,90-99");
    assert_string_equal(got.ports[0].target_port, "8080");
    assert_string_equal(got.ports[0].target_address, "10.0.0.2");
    assert_true(got.ports[0].snat);
    assert_string_equal(got.ports[1].target_port, "");
    assert_string_equal(got.ports[1].target_address, "10.0.0.3");
    assert_false(got.ports[1].snat);

    assert_fails(network_forward_create(&tx, &forward, &id, &last_error), ERROR_CONFLICT,
                 "This \"Network forward\" entry already exists");
    forward.n_ports = 0;
    forward.frontend.config.n_pairs = 0;
    succeed(network_forward_update(&tx, forward.frontend.network_id, "203.0.113.7", &forward,
                                   &last_error));
    assert_int_equal(integer("SELECT count(*) FROM networks_forwards WHERE ports = '[]'"), 1);
    assert_int_equal(integer("SELECT count(*) FROM networks_forwards_config"), 0);
    /* A network can't go while it has forwards. */
    assert_int_equal(network_delete_by_id(&tx, forward.frontend.network_id, &last_error),
                     ERROR_INVALID);
    succeed(network_forward_delete_by_network_id_and_listen_address(
        &tx, forward.frontend.network_id, "203.0.113.7", &last_error));
    assert_fails(network_forward_get_one(&tx, forward.frontend.network_id, "203.0.113.7", &arena,
                                         &got, &last_error),
                 ERROR_NOT_FOUND, "Network forward not found");
    succeed(network_delete_by_id(&tx, forward.frontend.network_id, &last_error));
}

static void an_address_has_one_frontend(void **state)
{
    struct external_address address = {.address = "203.0.113.9"};
    struct external_address got;
    struct network_forward forward = {.frontend.listen_address = "203.0.113.9"};
    int64_t uplink = create_network("up", (struct opt_i64){0});
    int64_t network = create_network("n", some_i64(uplink));
    int64_t forward_id;

    (void)state;
    forward.frontend.network_id = network;
    succeed(network_forward_create(&tx, &forward, &forward_id, &last_error));
    address.uplink_id = uplink;
    address.network_id = network;
    address.network_forward_id = some_i64(forward_id);
    address.network_load_balancer_id = some_i64(create_balancer(network, "203.0.113.9"));
    assert_int_equal(external_address_create(&tx, &address, &last_error), ERROR_INVALID);
    address.network_load_balancer_id = (struct opt_i64){0};
    succeed(external_address_create(&tx, &address, &last_error));
    succeed(external_address_get_one(&tx, uplink, "203.0.113.9", &arena, &got, &last_error));
    assert_true(got.network_forward_id.set);
    assert_int_equal(got.network_forward_id.value, forward_id);
    assert_false(got.network_load_balancer_id.set);
    /* The load balancer on the same address comes too late. */
    address.network_load_balancer_id = some_i64(1);
    address.network_forward_id = (struct opt_i64){0};
    assert_int_equal(external_address_create(&tx, &address, &last_error), ERROR_CONFLICT);
    /* It is free again once the forward is gone. */
    succeed(network_forward_delete_by_network_id_and_listen_address(&tx, network, "203.0.113.9",
                                                                    &last_error));
    assert_int_equal(integer("SELECT count(*) FROM networks_external_addresses"), 0);
}

static void an_own_address_goes_with_its_network(void **state)
{
    struct external_address address = {.address = "203.0.113.9"};
    int64_t uplink = create_network("up", (struct opt_i64){0});

    (void)state;
    address.uplink_id = uplink;
    address.network_id = create_network("n", some_i64(uplink));
    succeed(external_address_create(&tx, &address, &last_error));
    assert_int_equal(network_delete_by_id(&tx, uplink, &last_error), ERROR_INVALID);
    succeed(network_delete_by_id(&tx, address.network_id, &last_error));
    assert_int_equal(integer("SELECT count(*) FROM networks_external_addresses"), 0);
}

/* By the names and the columns that Incus' tables have. */
static void configs_can_be_read_and_written_as_tables(void **state)
{
    struct network_load_balancer got;
    int64_t network = create_network("n", (struct opt_i64){0});
    int64_t id = create_balancer(network, "203.0.113.9");
    char sql[256];

    (void)state;
    snprintf(sql, sizeof sql,
             "INSERT INTO networks_load_balancers_config (network_load_balancer_id, key, value)"
             " VALUES (%lld, 'user.\"a', 5), (%lld, 'user.b', ''), (%lld, 'user.c', 'c')",
             (long long)id, (long long)id, (long long)id);
    run(sql);
    run("UPDATE networks_load_balancers_config SET value = 'x' || value, key = 'user.d'"
        " WHERE key = 'user.c'");
    run("DELETE FROM networks_load_balancers_config WHERE key = 'user.b'");
    succeed(network_load_balancer_get_one(&tx, network, "203.0.113.9", &arena, &got, &last_error));
    assert_string_equal(string_map_get(&got.frontend.config, "user.\"a"), "5");
    assert_null(string_map_get(&got.frontend.config, "user.b"));
    assert_null(string_map_get(&got.frontend.config, "user.c"));
    assert_string_equal(string_map_get(&got.frontend.config, "user.d"), "xc");
    assert_int_equal(
        integer("SELECT count(*) FROM networks_load_balancers_config AS c"
                " JOIN networks_load_balancers AS l ON c.network_load_balancer_id = l.id"
                " WHERE c.key = 'user.d' AND c.value = 'xc'"),
        1);
    assert_int_equal(integer("SELECT count(DISTINCT id) = count(*)"
                             " FROM networks_load_balancers_config"),
                     1);
    /* Each key once, and only of what is there. */
    assert_int_not_equal(
        db_conn_exec_sql(
            conn, &context,
            "INSERT INTO networks_load_balancers_config (network_load_balancer_id, key,"
            " value) SELECT id, 'user.d', '' FROM networks_load_balancers",
            NULL, &last_error),
        ERROR_NONE);
    error_clear(&last_error);
    assert_int_not_equal(
        db_conn_exec_sql(
            conn, &context,
            "INSERT INTO networks_load_balancers_config (network_load_balancer_id, key,"
            " value) VALUES (4711, 'user.d', '')",
            NULL, &last_error),
        ERROR_NONE);
}

static void other_entities_come_back_too(void **state)
{
    struct project project = {.name = "p", .description = "x"};
    struct server_config setting = {.key = "cluster.https_address", .value = "[::1]:8443"};
    struct external_address address = {.address = "203.0.113.9"};
    struct address_in_use_list addresses;
    struct server_config_list settings;
    struct project got;
    bool exists = false;
    int64_t id;

    (void)state;
    set(&project.config, "features.networks", "true");
    succeed(project_create(&tx, &project, &id, &last_error));
    succeed(project_get_one(&tx, "p", &arena, &got, &last_error));
    assert_int_equal(got.id, id);
    assert_true(string_map_equal(&got.config, &project.config));
    succeed(project_exists(&tx, "p", &exists, &last_error));
    assert_true(exists);
    succeed(project_id(&tx, "p", &id, &last_error));
    assert_int_equal(got.id, id);
    succeed(project_delete_by_name(&tx, "p", &last_error));
    assert_fails(project_delete_by_name(&tx, "p", &last_error), ERROR_NOT_FOUND,
                 "Project not found");

    succeed(server_config_create(&tx, &setting, &id, &last_error));
    assert_fails(server_config_create(&tx, &setting, &id, &last_error), ERROR_CONFLICT,
                 "This \"Server config\" entry already exists");
    setting.value = "[::1]:8444";
    succeed(server_config_update(&tx, setting.key, &setting, &last_error));
    succeed(server_config_get_many(&tx, NULL, 0, &arena, &settings, &last_error));
    assert_int_equal(settings.n_objects, 1);
    assert_string_equal(settings.objects[0].value, "[::1]:8444");
    succeed(server_config_delete_by_key(&tx, setting.key, &last_error));

    address.network_id = create_network("n", (struct opt_i64){0});
    address.uplink_id = address.network_id;
    succeed(external_address_create(&tx, &address, &last_error));
    succeed(query_networks_external_addresses_get_by_prefix(&tx, address.uplink_id, "203.", &arena,
                                                            &addresses, &last_error));
    assert_int_equal(addresses.n_objects, 1);
    assert_int_equal(addresses.objects[0].network_id, address.network_id);
    assert_string_equal(addresses.objects[0].address, "203.0.113.9");
    succeed(query_networks_external_addresses_get_own(&tx, address.network_id, &arena, &addresses,
                                                      &last_error));
    assert_int_equal(addresses.n_objects, 1);
}

static void foreign_keys_hold(void **state)
{
    const struct network_load_balancer balancer = {.frontend.network_id = 4711,
                                                   .frontend.listen_address = "a"};
    int64_t id;

    (void)state;
    assert_int_equal(network_load_balancer_create(&tx, &balancer, &id, &last_error), ERROR_INVALID);
    id = create_network("n", (struct opt_i64){0});
    create_balancer(id, "a");
    assert_int_equal(network_delete_by_id(&tx, id, &last_error), ERROR_INVALID);
}

int main(void)
{
#define TEST(FUNCTION) cmocka_unit_test_setup_teardown(FUNCTION, begin, undo)
    const struct CMUnitTest tests[] = {
        TEST(a_network_comes_back_as_it_went),      TEST(a_load_balancer_comes_back_as_it_went),
        TEST(a_forward_comes_back_as_it_went),      TEST(an_address_has_one_frontend),
        TEST(an_own_address_goes_with_its_network), TEST(configs_can_be_read_and_written_as_tables),
        TEST(other_entities_come_back_too),         TEST(foreign_keys_hold),
    };

    return cmocka_run_group_tests(tests, start, stop);
}
