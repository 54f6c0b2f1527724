/* lbtrafficd reads records without keys as the declarations of the keys say. */
#include "entity/traffic_body.h"
#include "rules/keys/config_key.h"
#include "rules/keys/keys.h"
#include "test/lib/cmocka_all.h"
#include "traffic/model/catalog/catalog.h"

#include <stdlib.h>

#define ADDRESS "192.0.2.80"

static void ignore_change(void *data, const struct ip *address)
{
    (void)data;
    (void)address;
}

static void add(struct catalog *catalog, struct lbstate_change change)
{
    change.type = LBSTATE_CHANGE_CREATE;
    change.project = "default";
    catalog_apply(catalog,
                  &(struct lbstate_watch_event){.type = LBSTATE_WATCH_CHANGES,
                                                .history = "h",
                                                .changes = &(struct lbstate_change *){&change},
                                                .n_changes = 1});
}

/* KEY is the only one of the network. */
static void add_network(struct catalog *catalog, const char *name, enum lbstate_network_type type,
                        struct lbstate_pair key)
{
    struct lbstate_network network = {.name = name, .type = type, .config = &key, .n_config = 1};

    add(catalog, (struct lbstate_change){.kind = LBSTATE_KIND_NETWORK,
                                         .network = name,
                                         .name = name,
                                         .record.network = &network});
}

/* Returns NULL if the load balancer isn't served. */
static const struct catalog_record *add_load_balancer(struct catalog *catalog, const char *network)
{
    struct lbstate_load_balancer lb = {.listen_address = ADDRESS};
    const struct route *route;
    struct ip address;

    add(catalog, (struct lbstate_change){.kind = LBSTATE_KIND_LOAD_BALANCER,
                                         .network = network,
                                         .name = ADDRESS,
                                         .record.load_balancer = &lb});
    assert_true(ip_parse(ADDRESS, &address));
    return catalog_find(catalog, &address, &route);
}

static const char *default_of(enum key_owner owner, const char *key)
{
    return keys_find(owner, key)->fallback;
}

static void a_lan_has_the_declared_defaults(void **state)
{
    struct catalog catalog = {.on_changed = ignore_change};
    const struct catalog_record *record;
    const struct service *service;

    (void)state;
    add_network(&catalog, "lan", LBSTATE_NETWORK_TYPE_LAN,
                (struct lbstate_pair){"ipv4.routes", ADDRESS "/28"});
    record = add_load_balancer(&catalog, "lan");
    assert_non_null(record);
    service = record->service;

    assert_string_equal(record->is_bgp ? "bgp" : "arp", default_of(OF_LAN, "traffic.announce"));
    assert_int_equal(record->failover_ms,
                     strtol(default_of(OF_LAN, "traffic.failover_ms"), NULL, 10));
    assert_int_equal(service->source, source_read(default_of(OF_LAN, "traffic.source"), "").source);
    assert_int_equal(record->reacts, config_is_true(default_of(OF_LAN, "traffic.react")));
    assert_int_equal(record->withdraws, config_is_true(default_of(OF_LAN, "traffic.withdraw")));
    assert_int_equal(record->has_self_test,
                     config_is_true(default_of(OF_LAN, "traffic.self_test")));

    assert_string_equal(service->is_direct ? "direct" : "nat",
                        default_of(OF_LOAD_BALANCER, "traffic.mode"));
    assert_int_equal(service->has_affinity,
                     config_is_true(default_of(OF_LOAD_BALANCER, "traffic.affinity")));
    assert_int_equal(service->closes_offline,
                     config_is_true(default_of(OF_LOAD_BALANCER, "traffic.close_offline")));
    assert_int_equal(service->keeps_connections,
                     config_is_true(default_of(OF_LOAD_BALANCER, "traffic.keep_connections")));
    assert_int_equal(!service->keeps_ports,
                     config_is_true(default_of(OF_LOAD_BALANCER, "traffic.port_reuse")));
    catalog_close(&catalog);
}

/* A leader of the previous release names its own level. */
static void released_behaviours_stay_on_during_an_upgrade(void **state)
{
    struct catalog catalog = {.on_changed = ignore_change};
    const struct catalog_record *record;

    (void)state;
    catalog_set_level(&catalog, LEASE_LEVEL_MIN);
    add_network(&catalog, "lan", LBSTATE_NETWORK_TYPE_LAN,
                (struct lbstate_pair){"ipv4.routes", ADDRESS "/28"});
    record = add_load_balancer(&catalog, "lan");
    assert_true(record->service->keeps_connections);
    assert_true(record->reacts);
    catalog_close(&catalog);
}

static void the_watch_of_clients_follows_the_self_test_unless_its_key_is_set(void **state)
{
    static const struct {
        const char *network[2]; /* traffic.self_test and traffic.watch_clients. */
        const char *record[2];
        bool has_self_test;
        bool watches_clients;
    } cases[] = {
        {{"", ""}, {"", ""}, true, true},           {{"false", ""}, {"", ""}, false, false},
        {{"", ""}, {"false", ""}, false, false},    {{"false", ""}, {"true", ""}, true, true},
        {{"", ""}, {"false", "true"}, false, true}, {{"", "true"}, {"false", ""}, false, true},
        {{"", "false"}, {"true", ""}, true, false}, {{"", "false"}, {"", "true"}, true, true},
        {{"", "true"}, {"", "false"}, true, false},
    };
    struct catalog catalog = {.on_changed = ignore_change};
    struct ip address;

    (void)state;
    assert_true(ip_parse(ADDRESS, &address));
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct lbstate_pair of_network[] = {{"ipv4.routes", ADDRESS "/28"},
                                            {"traffic.self_test", cases[i].network[0]},
                                            {"traffic.watch_clients", cases[i].network[1]}};
        struct lbstate_pair of_record[] = {{"traffic.self_test", cases[i].record[0]},
                                           {"traffic.watch_clients", cases[i].record[1]}};
        struct lbstate_network network = {
            .name = "lan", .type = LBSTATE_NETWORK_TYPE_LAN, .config = of_network, .n_config = 3};
        struct lbstate_load_balancer lb = {
            .listen_address = ADDRESS, .config = of_record, .n_config = 2};
        const struct catalog_record *record;

        add(&catalog, (struct lbstate_change){.kind = LBSTATE_KIND_LOAD_BALANCER,
                                              .network = "lan",
                                              .name = ADDRESS,
                                              .record.load_balancer = &lb});
        add(&catalog, (struct lbstate_change){.kind = LBSTATE_KIND_NETWORK,
                                              .network = "lan",
                                              .name = "lan",
                                              .record.network = &network});
        record = catalog_find(&catalog, &address, NULL);
        assert_int_equal(record->has_self_test, cases[i].has_self_test);
        assert_int_equal(record->watches_clients, cases[i].watches_clients);
    }
    catalog_close(&catalog);
}

static void an_ovn_network_has_the_declared_default(void **state)
{
    struct catalog catalog = {.on_changed = ignore_change};

    (void)state;
    add_network(&catalog, "up", LBSTATE_NETWORK_TYPE_PHYSICAL,
                (struct lbstate_pair){"ipv4.routes", ADDRESS "/28"});
    add_network(&catalog, "web", LBSTATE_NETWORK_TYPE_OVN, (struct lbstate_pair){"network", "up"});
    assert_int_equal(add_load_balancer(&catalog, "web") != NULL,
                     config_is_true(default_of(OF_OVN, "traffic.serve")));
    catalog_close(&catalog);
}

static void set_restricted(struct catalog *catalog, const char *value)
{
    struct lbstate_pair key = {"restricted", value};
    struct lbstate_project project = {.name = "default", .config = &key, .n_config = 1};

    add(catalog, (struct lbstate_change){.kind = LBSTATE_KIND_PROJECT,
                                         .network = "",
                                         .name = "default",
                                         .record.project = &project});
}

static void only_a_restricted_project_has_shares(void **state)
{
    struct catalog catalog = {.on_changed = ignore_change};
    const struct catalog_record *record;

    (void)state;
    add_network(&catalog, "other", LBSTATE_NETWORK_TYPE_LAN,
                (struct lbstate_pair){"ipv4.routes", "198.51.100.0/24"});
    add_network(&catalog, "lan", LBSTATE_NETWORK_TYPE_LAN,
                (struct lbstate_pair){"traffic.targets", "10.0.0.0/8"});
    record = add_load_balancer(&catalog, "lan");
    assert_true(record->has_bounded_targets);
    assert_int_equal(record->service->tenant, 0);
    assert_int_equal(catalog.n_tenants, 0);

    set_restricted(&catalog, "true");
    assert_int_not_equal(record->service->tenant, 0);
    assert_int_equal(catalog.n_tenants, 1);

    set_restricted(&catalog, "false");
    assert_int_equal(record->service->tenant, 0);
    assert_int_equal(catalog.n_tenants, 0);
    catalog_close(&catalog);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_lan_has_the_declared_defaults),
        cmocka_unit_test(released_behaviours_stay_on_during_an_upgrade),
        cmocka_unit_test(the_watch_of_clients_follows_the_self_test_unless_its_key_is_set),
        cmocka_unit_test(an_ovn_network_has_the_declared_default),
        cmocka_unit_test(only_a_restricted_project_has_shares),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
