/* A project, an uplink or a network changes only so that what depends on it stays valid, and each
 * change fills in what a create fills in. */
#include "test/integration/world.h"
#include "test/lib/cmocka_all.h"
#include "test/lib/daemon.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define OVN0     "/1.0/networks/ovn0"
#define UPLINK   "/1.0/networks/UPLINK"
#define LBS      OVN0 "/load-balancers"
#define FORWARDS OVN0 "/forwards"

static const char *const sock = world_daemon.socket;

/* What is refused has a message. */
struct change {
    const char *method;
    const char *path;
    const char *body;
    const char *message; /* "": it is made. */
};

static void post(const char *path, const char *body)
{
    assert_int_equal(world_status(sock, "POST", path, body), 201);
}

/* Makes the changes one after the other; those that are refused change nothing. */
static void make_changes(const struct change *changes, size_t n_changes)
{
    for (size_t i = 0; i < n_changes; i++) {
        const struct change *c = &changes[i];
        json_t *before = world_get(sock, c->path);
        json_t *after;
        char *error;

        if (*c->message == '\0') {
            int status = world_status(sock, c->method, c->path, c->body);

            if (status != 200) {
                print_error("%s %s: %d\n", c->path, c->body, status);
            }
            assert_int_equal(status, 200);
        } else {
            error = world_error(sock, c->method, c->path, c->body, 400);
            assert_string_equal(error, c->message);
            free(error);
            after = world_get(sock, c->path);
            assert_true(json_equal(before, after));
            json_decref(after);
        }
        json_decref(before);
    }
}

#define MAKE_CHANGES(CHANGES) make_changes(CHANGES, sizeof(CHANGES) / sizeof *(CHANGES))

/* What config KEY of the record at PATH is now; "" if it isn't set. */
static void read_config(const char *path, const char *key, char out[64])
{
    json_t *record = world_get(sock, path);
    json_t *value = json_object_get(json_object_get(record, "config"), key);

    snprintf(out, 64, "%s", value == NULL ? "" : json_string_value(value));
    json_decref(record);
}

static void assert_config(const char *path, const char *key, const char *expected)
{
    char value[64];

    read_config(path, key, value);
    assert_string_equal(value, expected);
}

#define BACKEND(ADDRESS)                                                                           \
    "{\"backends\": [{\"name\": \"b\", \"target_address\": \"" ADDRESS "\", \"target_port\": "     \
    "\"80\"}]}"

static void network_keeps_the_targets_of_its_frontends(void **state)
{
    static const struct change changes[] = {
        {"PATCH", OVN0, "{\"config\": {\"ipv4.address\": \"10.99.0.1/24\"}}",
         "Network forward for \"198.18.0.2\" has a port target address \"10.10.10.21\" that is not "
         "within the network subnet; "
         "Network load balancer for \"198.18.0.1\" has a backend target address \"10.10.10.11\" "
         "that is not within the network subnet"},
        {"PATCH", OVN0, "{\"config\": {\"ipv4.address\": \"none\"}}",
         "Network forward for \"198.18.0.2\" has a port target address \"10.10.10.21\" that is not "
         "within the network subnet; "
         "Network load balancer for \"198.18.0.1\" has a backend target address \"10.10.10.11\" "
         "that is not within the network subnet"},
        {"PATCH", OVN0, "{\"config\": {\"ipv6.address\": \"none\"}}",
         "Network forward for \"2001:db8:5::2\" has a default target address \"fd42:1:2:3::9\" "
         "that is not within the network subnet"},
        /* It would be the broadcast address. */
        {"PATCH", OVN0, "{\"config\": {\"ipv4.address\": \"10.10.10.9/30\"}}",
         "Network forward for \"198.18.0.2\" has a port target address \"10.10.10.21\" that is not "
         "within the network subnet; "
         "Network load balancer for \"198.18.0.1\" has a backend target address \"10.10.10.11\" "
         "that is not within the network subnet"},
        {"PATCH", OVN0, "{\"config\": {\"network\": \"none\"}}",
         "The uplink can't be changed, its addresses are used by forward \"198.18.0.2\"; forward "
         "\"2001:db8:5::2\"; load balancer \"198.18.0.1\""},
        {"PATCH", OVN0, "{\"config\": {\"ipv4.address\": \"10.10.10.2/27\"}}", ""},
        {"PATCH", OVN0, "{\"config\": {\"ipv4.address\": \"10.10.0.1/16\"}}", ""},
        {"PATCH", OVN0, "{\"description\": \"other\"}", ""},
        {"PATCH", LBS "/198.18.0.1", "{\"description\": \"other\"}", ""},
    };

    (void)state;
    world_make(sock);
    post(LBS, "{\"listen_address\": \"198.18.0.1\", \"backends\": [{\"name\": \"b\", "
              "\"target_address\": \"10.10.10.11\", \"target_port\": \"80\"}]}");
    post(FORWARDS, "{\"listen_address\": \"198.18.0.2\", \"ports\": [{\"protocol\": \"tcp\", "
                   "\"listen_port\": \"80\", \"target_address\": \"10.10.10.21\"}]}");
    post(FORWARDS, "{\"listen_address\": \"2001:db8:5::2\", \"config\": {\"target_address\": "
                   "\"fd42:1:2:3::9\"}}");
    MAKE_CHANGES(changes);
}

/* It couldn't be created there again. */
static void frontend_without_targets_keeps_its_subnet(void **state)
{
    static const struct change changes[] = {
        {"PATCH", OVN0, "{\"config\": {\"ipv4.address\": \"none\"}}",
         "Network forward for \"198.18.0.2\" needs a subnet for its targets; "
         "Network load balancer for \"198.18.0.1\" needs a subnet for its backends"},
        {"PATCH", OVN0, "{\"config\": {\"ipv4.address\": \"10.99.0.1/24\"}}", ""},
        {"PATCH", OVN0, "{\"config\": {\"ipv6.address\": \"none\"}}", ""},
    };

    (void)state;
    world_make(sock);
    post(LBS, "{\"listen_address\": \"198.18.0.1\"}");
    post(FORWARDS, "{\"listen_address\": \"198.18.0.2\"}");
    MAKE_CHANGES(changes);
}

/* Without a subnet a network has any target; the first subnet has to have them all. */
static void first_subnet_has_the_targets(void **state)
{
    static const struct change changes[] = {
        {"PUT", OVN0, "{\"config\": {\"network\": \"UPLINK\", \"ipv4.nat\": \"true\"}}", ""},
        {"PATCH", LBS "/198.18.0.1", BACKEND("10.10.10.11"), ""},
        {"PATCH", OVN0,
         "{\"config\": {\"ipv6.address\": \"fd42:9::1/64\", \"ipv6.nat\": \"true\"}}", ""},
        {"PATCH", OVN0, "{\"config\": {\"ipv4.address\": \"10.99.0.1/24\"}}",
         "Network load balancer for \"198.18.0.1\" has a backend target address \"10.10.10.11\" "
         "that is not within the network subnet"},
        {"PATCH", OVN0, "{\"config\": {\"ipv4.address\": \"10.10.10.1/24\"}}", ""},
    };

    (void)state;
    world_make(sock);
    post(LBS, "{\"listen_address\": \"198.18.0.1\"}");
    MAKE_CHANGES(changes);
}

static void refusal_names_the_first_few(void **state)
{
    char body[64];
    char *error;

    (void)state;
    world_make(sock);
    for (int i = 1; i <= 5; i++) {
        snprintf(body, sizeof body, "{\"listen_address\": \"198.18.0.%d\"}", i);
        post(LBS, body);
    }
    error = world_error(sock, "PATCH", OVN0, "{\"config\": {\"network\": \"none\"}}", 400);
    assert_string_equal(error, "The uplink can't be changed, its addresses are used by load "
                               "balancer \"198.18.0.1\"; load balancer \"198.18.0.2\"; load "
                               "balancer \"198.18.0.3\"; and 2 more");
    free(error);
}

static void uplink_keeps_what_others_have_on_it(void **state)
{
    static const struct change changes[] = {
        {"PATCH", UPLINK, "{\"config\": {\"ipv4.routes\": \"203.0.113.0/24\"}}",
         "Used by load balancer \"198.18.0.1\" of network \"ovn0\" in project \"default\": Uplink "
         "network doesn't contain \"198.18.0.1/32\" in its routes; network \"n1\" in project "
         "\"p1\": Uplink network doesn't contain \"198.18.4.0/24\" in its routes; project \"p1\": "
         "restricted.networks.subnets has \"UPLINK:198.18.4.0/22\""},
        /* All that is left out of a PUT is taken away. */
        {"PUT", UPLINK,
         "{\"config\": {\"parent\": \"br-ext\", \"ipv4.routes\": \"198.18.0.0/15\"}}",
         "Used by forward \"192.0.2.50\" of network \"ovn0\" in project \"default\": Uplink "
         "network doesn't contain \"192.0.2.50/32\" in its routes"},
        {"PATCH", UPLINK, "{\"config\": {\"ipv4.gateway\": \"192.0.2.50/24\"}}",
         "Used by forward \"192.0.2.50\" of network \"ovn0\" in project \"default\": Requested "
         "subnet \"192.0.2.50/32\" would mask the uplink gateway"},
        {"PATCH", UPLINK, "{\"config\": {\"ipv4.routes\": \"198.18.0.0/24,198.18.4.0/22\"}}", ""},
        {"PATCH", UPLINK, "{\"config\": {\"ipv6.routes\": \"\"}}", ""},
        {"PATCH", "/1.0/networks/ovn0/load-balancers/198.18.0.1", "{\"description\": \"x\"}", ""},
    };
    char *error;

    (void)state;
    world_make(sock);
    post(LBS, "{\"listen_address\": \"198.18.0.1\"}");
    post(FORWARDS, "{\"listen_address\": \"192.0.2.50\"}");
    post("/1.0/projects", "{\"name\": \"p1\", \"config\": {\"features.networks\": \"true\", "
                          "\"restricted\": \"true\", \"restricted.networks.uplinks\": \"UPLINK\", "
                          "\"restricted.networks.subnets\": \"UPLINK:198.18.4.0/22\"}}");
    post("/1.0/networks?project=p1",
         "{\"name\": \"n1\", \"type\": \"ovn\", \"config\": {\"ipv4.address\": \"198.18.4.1/24\", "
         "\"ipv4.nat\": \"false\", \"ipv6.address\": \"none\"}}");
    MAKE_CHANGES(changes);

    /* A project that names the uplink can't be restored without it. */
    post("/1.0/networks", "{\"name\": \"UP2\", \"type\": \"physical\", \"config\": {\"parent\": "
                          "\"eth2\", \"ipv4.routes\": \"203.0.113.0/24\"}}");
    post("/1.0/projects", "{\"name\": \"p2\", \"config\": {\"restricted.networks.subnets\": "
                          "\"UP2:203.0.113.0/25\"}}");
    error = world_error(sock, "DELETE", "/1.0/networks/UP2", NULL, 400);
    assert_string_equal(error, "Used by project \"p2\": restricted.networks.subnets has "
                               "\"UP2:203.0.113.0/25\"");
    free(error);
    error = world_error(sock, "POST", "/1.0/networks/UP2", "{\"name\": \"UP3\"}", 400);
    assert_string_equal(error, "Used by project \"p2\": restricted.networks.subnets has "
                               "\"UP2:203.0.113.0/25\"");
    free(error);
    assert_int_equal(world_status(sock, "DELETE", "/1.0/projects/p2", NULL), 200);
    assert_int_equal(world_status(sock, "DELETE", "/1.0/networks/UP2", NULL), 200);
}

#define P1 "/1.0/projects/p1"

static void project_keeps_what_its_networks_need(void **state)
{
    static const struct change changes[] = {
        {"PATCH", P1, "{\"config\": {\"restricted\": \"true\"}}",
         "Used by network \"n1\": restricted.networks.uplinks doesn't have its uplink \"UPLINK\"; "
         "network \"n2\": restricted.networks.uplinks doesn't have its uplink \"UPLINK\""},
        {"PATCH", P1,
         "{\"config\": {\"restricted\": \"true\", \"restricted.networks.uplinks\": \"UPLINK\", "
         "\"restricted.networks.subnets\": \"UPLINK:198.18.4.0/24\"}}",
         "Used by load balancer \"198.18.0.1\" of network \"n1\" in project \"p1\": Project "
         "doesn't contain \"198.18.0.1/32\" in its restricted uplink subnets"},
        {"PATCH", P1, "{\"config\": {\"limits.networks\": \"1\"}}",
         "\"limits.networks\" is too low: there currently are 2 networks in project \"p1\""},
        {"PATCH", P1, "{\"config\": {\"limits.networks\": \"2\"}}", ""},
        {"PATCH", P1,
         "{\"config\": {\"restricted\": \"true\", \"restricted.networks.uplinks\": \"UPLINK\", "
         "\"restricted.networks.subnets\": \"UPLINK:198.18.0.0/24\"}}",
         ""},
        {"PATCH", P1, "{\"config\": {\"restricted.devices.nic\": \"block\"}}", ""},
        {"PATCH", P1, "{\"config\": {\"restricted.devices.nic\": \"allow\"}}", ""},
        {"PATCH", "/1.0/projects/default", "{\"config\": {\"restricted\": \"true\"}}",
         "Used by network \"ovn0\": restricted.networks.uplinks doesn't have its uplink "
         "\"UPLINK\"; network \"ovn1\": restricted.networks.uplinks doesn't have its uplink "
         "\"UPLINK\""},
        {"PATCH", "/1.0/networks/n1?project=p1", "{\"description\": \"x\"}", ""},
    };

    (void)state;
    world_make(sock);
    post("/1.0/projects", "{\"name\": \"p1\", \"config\": {\"features.networks\": \"true\"}}");
    post("/1.0/networks?project=p1", "{\"name\": \"n1\", \"type\": \"ovn\"}");
    post("/1.0/networks?project=p1", "{\"name\": \"n2\", \"type\": \"ovn\"}");
    post("/1.0/networks/n1/load-balancers?project=p1", "{\"listen_address\": \"198.18.0.1\"}");
    MAKE_CHANGES(changes);
}

static void zones_can_be_switched_on_but_not_off(void **state)
{
    static const struct change changes[] = {
        {"PATCH", P1, "{\"config\": {\"features.networks.zones\": \"true\"}}", ""},
        {"PATCH", P1, "{\"config\": {\"features.networks.zones\": \"false\"}}",
         "Project feature \"features.networks.zones\" cannot be disabled on non-empty projects"},
    };

    (void)state;
    post("/1.0/projects", "{\"name\": \"p1\", \"config\": {\"features.networks\": \"true\", "
                          "\"features.networks.zones\": \"false\"}}");
    post("/1.0/networks?project=p1",
         "{\"name\": \"n1\", \"type\": \"ovn\", \"config\": {\"network\": \"none\"}}");
    MAKE_CHANGES(changes);
}

#define C "/1.0/networks/c"

/* Its own addresses and subnets don't get in a network's way. */
static void network_listens_within_its_own_subnet(void **state)
{
    static const struct change changes[] = {
        {"PATCH", C, "{\"config\": {\"ipv4.address\": \"198.18.1.1/25\"}}", ""},
        {"PATCH", C, "{\"config\": {\"ipv4.address\": \"198.18.1.1/24\"}}", ""},
    };

    (void)state;
    world_make(sock);
    post("/1.0/networks", "{\"name\": \"c\", \"type\": \"ovn\", \"config\": {\"ipv4.address\": "
                          "\"198.18.1.1/24\", \"ipv4.nat\": \"false\", \"ipv6.address\": "
                          "\"none\"}}");
    post(C "/load-balancers", "{\"listen_address\": \"198.18.1.9\"}");
    MAKE_CHANGES(changes);
}

static void put_takes_the_description_away(void **state)
{
    static const char *const paths[] = {P1, "/1.0/networks/n1?project=p1"};

    (void)state;
    post("/1.0/projects", "{\"name\": \"p1\", \"description\": \"old\", \"config\": "
                          "{\"features.networks\": \"true\"}}");
    post("/1.0/networks?project=p1", "{\"name\": \"n1\", \"description\": \"old\", \"config\": "
                                     "{\"network\": \"none\"}}");
    for (size_t i = 0; i < 2; i++) {
        json_t *record = world_get(sock, paths[i]);
        json_t *body = json_pack("{s:O}", "config", json_object_get(record, "config"));
        char *text = json_dumps(body, 0);

        assert_string_equal(json_string_value(json_object_get(record, "description")), "old");
        assert_int_equal(world_status(sock, "PUT", paths[i], text), 200);
        json_decref(record);
        record = world_get(sock, paths[i]);
        assert_string_equal(json_string_value(json_object_get(record, "description")), "");
        json_decref(record);
        json_decref(body);
        free(text);
    }
}

static void assert_n_networks(const char *path, size_t expected)
{
    json_t *list = world_get(sock, path);

    assert_int_equal(json_array_size(list), expected);
    json_decref(list);
}

static void blocked_project_sees_no_shared_network(void **state)
{
    (void)state;
    world_make(sock);
    post("/1.0/projects", "{\"name\": \"p1\", \"config\": {\"features.networks\": \"true\", "
                          "\"restricted\": \"true\", \"restricted.networks.access\": \"ovn0\"}}");
    assert_n_networks("/1.0/networks?project=p1", 1);
    assert_int_equal(
        world_status(sock, "PATCH", P1, "{\"config\": {\"restricted.devices.nic\": \"block\"}}"),
        200);
    assert_n_networks("/1.0/networks?project=p1", 0);
}

static void project_limits_number_and_names_of_networks(void **state)
{
    static const char n1[] = "/1.0/networks/n1?project=p1";

    (void)state;
    world_make(sock);
    post("/1.0/projects",
         "{\"name\": \"p1\", \"config\": {\"features.networks\": \"true\", "
         "\"limits.networks\": \"1\", \"restricted\": \"true\", \"restricted.networks.access\": "
         "\"ovn0\"}}");
    post("/1.0/networks?project=p1", "{\"name\": \"n1\", \"config\": {\"network\": \"none\"}}");
    assert_int_equal(world_status(sock, "POST", "/1.0/networks?project=p1",
                                  "{\"name\": \"n2\", \"config\": {\"network\": \"none\"}}"),
                     400);
    assert_int_equal(world_status(sock, "POST", n1, "{\"name\": \"ovn0\"}"), 400);
    assert_int_equal(world_status(sock, "POST", n1, "{\"name\": \"a/b\"}"), 400);
    assert_int_equal(world_status(sock, "POST", n1, "{\"name\": \"n3\"}"), 201);
}

#define V4_KEY "volatile.network.ipv4.address"

static void change_fills_in_what_a_create_does(void **state)
{
    char address[64];
    char first[64];
    char body[256];

    (void)state;
    world_make(sock);

    /* What a file leaves out stays the network's. */
    read_config(OVN0, V4_KEY, first);
    assert_string_equal(first, "192.0.2.100");
    assert_int_equal(world_status(sock, "PUT", OVN0,
                                  "{\"config\": {\"network\": \"UPLINK\", \"ipv4.address\": "
                                  "\"10.10.10.1/24\", \"ipv4.nat\": \"true\"}}"),
                     200);
    assert_config(OVN0, V4_KEY, first);
    assert_config(OVN0, "bridge.mtu", "1500");
    post("/1.0/networks", "{\"name\": \"ovn2\", \"type\": \"ovn\"}");
    assert_config("/1.0/networks/ovn2", V4_KEY, "192.0.2.102");

    /* "auto" is a drawn address. */
    assert_int_equal(world_status(sock, "PATCH", OVN0,
                                  "{\"config\": {\"ipv4.address\": \"auto\", \"ipv4.nat\": \"\", "
                                  "\"ipv6.address\": \"auto\"}}"),
                     200);
    read_config(OVN0, "ipv4.address", address);
    assert_memory_equal(address, "10.", 3);
    assert_non_null(strstr(address, ".1/24"));
    assert_config(OVN0, "ipv4.nat", "true");
    read_config(OVN0, "ipv6.address", address);
    assert_memory_equal(address, "fd42:", 5);
    assert_config(OVN0, "ipv6.nat", "true");

    /* The first address of a family comes with one on the uplink. */
    post("/1.0/networks", "{\"name\": \"late\", \"type\": \"ovn\", \"config\": {\"ipv4.address\": "
                          "\"none\", \"ipv6.address\": \"none\"}}");
    assert_config("/1.0/networks/late", V4_KEY, "");
    assert_int_equal(world_status(sock, "PATCH", "/1.0/networks/late",
                                  "{\"config\": {\"ipv4.address\": \"auto\"}}"),
                     200);
    assert_config("/1.0/networks/late", V4_KEY, "192.0.2.103");
    assert_int_equal(world_status(sock, "PUT", "/1.0/networks/late",
                                  "{\"config\": {\"network\": \"UPLINK\", \"ipv4.address\": "
                                  "\"none\", \"ipv6.address\": \"none\"}}"),
                     200);
    assert_config("/1.0/networks/late", V4_KEY, "");

    /* Another uplink gives another address, and the old one is free. */
    post("/1.0/networks", "{\"name\": \"UP2\", \"type\": \"physical\", \"config\": {\"parent\": "
                          "\"eth2\", \"ipv4.gateway\": \"203.0.113.1/24\", \"ipv4.ovn.ranges\": "
                          "\"203.0.113.7-203.0.113.9\"}}");
    assert_int_equal(world_status(sock, "PATCH", OVN0, "{\"config\": {\"network\": \"UP2\"}}"),
                     200);
    assert_config(OVN0, V4_KEY, "203.0.113.7");
    assert_config(OVN0, "volatile.network.ipv6.address", "");
    snprintf(body, sizeof body, "{\"listen_address\": \"%s\"}", first);
    post("/1.0/networks/ovn1/load-balancers", body);
    assert_int_equal(world_status(sock, "PATCH", OVN0, "{\"config\": {\"network\": \"none\"}}"),
                     200);
    assert_config(OVN0, V4_KEY, "");
}

/* The uplink got its gateway later, and has no addresses to draw from. */
static void network_without_an_address_can_be_changed(void **state)
{
    (void)state;
    post("/1.0/networks",
         "{\"name\": \"UP2\", \"type\": \"physical\", \"config\": {\"parent\": \"eth2\"}}");
    post("/1.0/networks", "{\"name\": \"ovn0\", \"type\": \"ovn\", \"config\": {\"network\": "
                          "\"UP2\"}}");
    assert_int_equal(world_status(sock, "PATCH", "/1.0/networks/UP2",
                                  "{\"config\": {\"ipv4.gateway\": \"203.0.113.1/24\"}}"),
                     200);
    assert_int_equal(world_status(sock, "PATCH", OVN0, "{\"description\": \"d\"}"), 200);
    assert_config(OVN0, V4_KEY, "");
}

static void name_suits_the_type(void **state)
{
    static const char *const paths[] = {"/1.0/networks/br0", "/1.0/networks/ovn0"};
    char *error;

    (void)state;
    world_make(sock);
    post("/1.0/networks", "{\"name\": \"br0\", \"type\": \"bridge\"}");
    error = world_error(sock, "POST", paths[0], "{\"name\": \"a-name-too-long-for-it\"}", 400);
    assert_string_equal(error, "Invalid network name: Network interface is too long (maximum 15 "
                               "characters)");
    free(error);
    post(paths[1], "{\"name\": \"a-name-too-long-for-it\"}");
}

static void member_has_no_config_of_its_own(void **state)
{
    static const char network[] =
        "{\"name\": \"UP2\", \"type\": \"physical\", \"config\": {\"parent\": \"eth2\"}}";
    char body[128];
    char *error;

    (void)state;
    /* An address of the loopback network for this run of the test. */
    snprintf(body, sizeof body,
             "{\"server_name\": \"n1\", \"enabled\": true, \"server_address\": "
             "\"127.%d.%d.1:18443\"}",
             64 + getpid() / 256 % 128, getpid() % 256);
    assert_int_equal(world_status(sock, "PUT", "/1.0/cluster", body), 202);
    error = world_error(sock, "POST", "/1.0/networks?target=n2", network, 404);
    assert_string_equal(error, "Cluster member not found");
    free(error);
    error = world_error(sock, "POST", "/1.0/networks?target=n1", network, 400);
    assert_string_equal(error,
                        "A network has the same config on all members: create it without a target");
    free(error);
    post("/1.0/networks", network);
}

/* Writes what an older lbstated let through. */
static void execute(const char *sql)
{
    char body[1024];

    snprintf(body, sizeof body, "{\"database\": \"global\", \"query\": \"%s\"}", sql);
    assert_int_equal(world_status(sock, "POST", "/internal/sql", body), 200);
}

#define SET_NETWORK(NAME, KEY, VALUE)                                                              \
    "UPDATE networks_config SET value = '" VALUE "' WHERE key = '" KEY                             \
    "' AND network_id = (SELECT id FROM networks WHERE name = '" NAME "')"

/* A change that makes nothing worse is made, whatever is wrong already. */
static void invalid_records_can_be_mended(void **state)
{
    static const struct change changes[] = {
        /* The targets aren't in the network. */
        {"PATCH", LBS "/198.18.0.1", "{\"description\": \"x\"}", ""},
        {"PATCH", LBS "/198.18.0.1", BACKEND("10.10.10.12"), ""},
        {"PATCH", LBS "/198.18.0.1", BACKEND("10.10.10.13"),
         "Failed updating load balancer: Target address is not within the network subnet for "
         "backend \"b\""},
        {"PATCH", LBS "/198.18.0.1", BACKEND("10.77.0.13"), ""},
        {"PATCH", FORWARDS "/198.18.0.2", "{\"description\": \"x\"}", ""},
        {"PATCH", FORWARDS "/198.18.0.2", "{\"config\": {\"target_address\": \"10.10.10.22\"}}",
         "Failed updating forward: Default target address is not within the network subnet"},
        {"PATCH", OVN0, "{\"config\": {\"ipv4.address\": \"10.78.0.1/24\"}}",
         "Network load balancer for \"198.18.0.1\" has a backend target address \"10.77.0.13\" "
         "that is not within the network subnet"},
        /* The uplink doesn't route the network's subnet, and the project doesn't allow it. */
        {"PATCH", "/1.0/networks/n1?project=p1", "{\"description\": \"x\"}", ""},
        {"PATCH", "/1.0/networks/n1?project=p1",
         "{\"config\": {\"ipv4.nat.address\": \"198.18.9.9\"}}",
         "Project doesn't contain \"198.18.9.9/32\" in its restricted uplink subnets"},
        {"PATCH", UPLINK, "{\"description\": \"x\"}", ""},
        {"PATCH", UPLINK, "{\"config\": {\"user.a\": \"b\"}}", ""},
        {"PATCH", P1, "{\"description\": \"x\"}", ""},
        {"PATCH", P1, "{\"config\": {\"user.a\": \"b\"}}", ""},
        {"PATCH", UPLINK, "{\"config\": {\"ipv4.routes\": \"198.18.0.0/15\"}}", ""},
    };

    (void)state;
    world_make(sock);
    post(LBS, "{\"listen_address\": \"198.18.0.1\", \"backends\": [{\"name\": \"a\", "
              "\"target_address\": \"10.10.10.11\", \"target_port\": \"80\"}, {\"name\": \"b\", "
              "\"target_address\": \"10.10.10.12\", \"target_port\": \"80\"}]}");
    post(FORWARDS, "{\"listen_address\": \"198.18.0.2\", \"config\": {\"target_address\": "
                   "\"10.10.10.21\"}}");
    post("/1.0/projects", "{\"name\": \"p1\", \"config\": {\"features.networks\": \"true\", "
                          "\"restricted\": \"true\", \"restricted.networks.uplinks\": \"UPLINK\", "
                          "\"restricted.networks.subnets\": \"UPLINK:198.18.4.0/22\"}}");
    post("/1.0/networks?project=p1",
         "{\"name\": \"n1\", \"type\": \"ovn\", \"config\": {\"ipv4.address\": \"198.18.4.1/24\", "
         "\"ipv4.nat\": \"false\", \"ipv6.address\": \"none\"}}");
    execute(SET_NETWORK("ovn0", "ipv4.address", "10.77.0.1/24"));
    execute(SET_NETWORK("UPLINK", "ipv4.routes", "198.18.0.0/24"));
    execute("UPDATE projects_config SET value = 'OTHER' WHERE key = 'restricted.networks.uplinks'");
    MAKE_CHANGES(changes);

    /* A network without a subnet, and the word that was stored as it came. */
    execute(SET_NETWORK("ovn0", "ipv4.address", "auto"));
    assert_int_equal(world_status(sock, "PATCH", LBS "/198.18.0.1", "{\"description\": \"y\"}"),
                     200);
    assert_int_equal(world_status(sock, "PATCH", FORWARDS "/198.18.0.2", "{\"config\": {}}"), 200);
}

#define TEST(FUNCTION) cmocka_unit_test_setup_teardown(FUNCTION, world_set_up, world_tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(network_keeps_the_targets_of_its_frontends),
        TEST(frontend_without_targets_keeps_its_subnet),
        TEST(first_subnet_has_the_targets),
        TEST(refusal_names_the_first_few),
        TEST(uplink_keeps_what_others_have_on_it),
        TEST(project_keeps_what_its_networks_need),
        TEST(zones_can_be_switched_on_but_not_off),
        TEST(network_listens_within_its_own_subnet),
        TEST(put_takes_the_description_away),
        TEST(blocked_project_sees_no_shared_network),
        TEST(project_limits_number_and_names_of_networks),
        TEST(change_fills_in_what_a_create_does),
        TEST(network_without_an_address_can_be_changed),
        TEST(name_suits_the_type),
        TEST(member_has_no_config_of_its_own),
        TEST(invalid_records_can_be_mended),
    };

    return cmocka_run_group_tests_name("dependents", tests, NULL, NULL);
}
