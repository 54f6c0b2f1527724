/* The keys of health checks: what a load balancer accepts, and the health of ports with their own. */
#include "rules/keys/check.h"
#include "rules/records/load_balancer.h"
#include "rules/traffic/health.h"
#include "test/lib/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#define CERTIFICATE                                                                                \
    "-----BEGIN CERTIFICATE-----\n"                                                                \
    "MIIBLDCB36ADAgECAhQO2oqYHpa+KY+LRCM8oxTnXpUviTAFBgMrZXAwDDEKMAgG\n"                           \
    "A1UEAwwBYTAeFw0yNjEyMjYyMTIyNTRaFw0yNjEyMjcyMTIyNTRaMAwxCjAIBgNV\n"                           \
    "BAMMAWEwKjAFBgMrZXADIQB0O5lvbdSUIxXeE//LPNEjkFSoZePh3ONYPrB9Fos9\n"                           \
    "zaNTMFEwHQYDVR0OBBYEFE/PO3OohjIeSSyi0IhjmJfZV59/MB8GA1UdIwQYMBaA\n"                           \
    "FE/PO3OohjIeSSyi0IhjmJfZV59/MA8GA1UdEwEB/wQFMAMBAf8wBQYDK2VwA0EA\n"                           \
    "KFJs54VlpL+U4Xy1GwqgCRtJgRZeWm/goCGtF4QnOGZ8AWtyNxJdAtVhGB5qPiRi\n"                           \
    "IA4HfGZh1ajD0qdpoceCCw==\n"                                                                   \
    "-----END CERTIFICATE-----\n"

static struct arena arena;
static struct network_load_balancer lb;
static struct network_load_balancer_backend backend = {
    .name = "b", .target_address = "10.0.0.1", .target_port = "5432"};
static struct network_load_balancer_port ports[CHECK_PORTS_MAX + 2];
static const char *backend_names[] = {"b"};

static void add_port(const char *protocol, const char *listen_port)
{
    ports[lb.n_ports++] =
        (struct network_load_balancer_port){.protocol = protocol,
                                            .listen_port = arena_strdup(&arena, listen_port),
                                            .target_backend = backend_names,
                                            .n_target_backend = 1};
}

static int set_up(void **state)
{
    (void)state;
    lb = (struct network_load_balancer){.frontend.listen_address = "192.0.2.80",
                                        .backends = &backend,
                                        .n_backends = 1,
                                        .ports = ports};
    add_port("tcp", "80,440-449");
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    arena_close(&arena);
    return 0;
}

static void set(const char *key, const char *value)
{
    assert_true(string_map_set(&lb.frontend.config, &arena, arena_strdup(&arena, key), value));
}

/* KEY is NULL if the load balancer is valid. Otherwise the message names it, and has WORDS. */
static void expect(const char *key, const char *words)
{
    const struct network lan = {.name = "lan", .type = NETWORK_LAN};
    struct error error = ERROR_INIT;
    char text[128];
    struct ip listen;
    int rv;

    assert_true(ip_parse(lb.frontend.listen_address, &listen));
    assert_int_equal(load_balancer_normalise(NULL, &lb, &arena, &error), ERROR_NONE);
    rv = load_balancer_validate(NULL, &lb, &listen, &lan, &error);
    if (key == NULL) {
        assert_string_equal(error.message, "");
        assert_int_equal(rv, ERROR_NONE);
        return;
    }
    snprintf(text, sizeof text, "\"%s\"", key);
    if (strstr(error.message, text) == NULL || strstr(error.message, words) == NULL) {
        fail_msg("%s: expected \"%s\" in \"%s\"", key, words, error.message);
    }
    snprintf(text, sizeof text, "config.%s", key);
    assert_string_equal(error.field, text);
    assert_int_equal(rv, ERROR_INVALID);
}

/* Tries the general key, and a port form. WORDS is NULL for a valid value. */
static void try_value(const char *name, const char *value, const char *words)
{
    for (size_t i = 0; i < 2; i++) {
        char key[64];

        snprintf(key, sizeof key, "%shealthcheck.%s", i == 0 ? "" : "tcp.443.", name);
        set(key, value);
        expect(words == NULL ? NULL : key, words);
        set(key, "");
        expect(NULL, NULL);
        assert_int_equal(lb.frontend.config.n_pairs, 0);
    }
}

static void values_are_validated(void **state)
{
    static const struct {
        const char *name;
        const char *valid[5];
        const char *invalid[12];
        const char *words;
    } keys[] = {
        {"type", {"tcp", "http", "https", "udp", "dns"}, {"TCP", "tls", "tcp http"}, "not one of"},
        {"initial", {"online", "offline"}, {"true"}, "not one of"},
        {"port", {"1", "65535"}, {"0", "65536", "-1", "080", "80-81", "http"}, "1 to 65535"},
        {"http_host",
         {"a", "api.example.:8443", "192.0.2.1", "[2001:db8::1]", "[::1]:1"},
         {"a b", "a\r\nX: y", ".a", "a..", ".", "a:", "a:0", "::1", "[::1", "[a]", "[1.2.3.4]",
          "https://a"},
         "a host name"},
        {"http_status",
         {"200", "599", "200,301-302", "200 - 299, 404"},
         {"199", "600", "2000", "20", "200,", ",200", "302-301", "200-", "2xx", "200 301"},
         "200 to 599"},
        {"send",
         {"PING\\r\\n", "\\x00\\xfF\\\\", "a\nb"},
         {"\\", "\\t", "\\x0", "\\xg0"},
         "escapes"},
        {"expect", {"+PONG"}, {"\\0"}, "escapes"},
        {"dns_name", {".", "a", "_sip._udp.example."}, {"a..b", ".a", "a b", ".."}, "a DNS name"},
        {"tls_ca", {CERTIFICATE, "# Two\n" CERTIFICATE CERTIFICATE}, {"/etc/ca.pem"}, "PEM text"},
        {"tls_ca",
         {NULL},
         {CERTIFICATE "-----BEGIN PRIVATE KEY-----\nAAAA\n-----END PRIVATE KEY-----\n",
          "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n",
          CERTIFICATE "-----BEGIN CERTIFICATE-----\n"},
         "isn't a certificate"},
    };

    (void)state;
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++) {
        for (size_t k = 0; k < 5 && keys[i].valid[k] != NULL; k++) {
            try_value(keys[i].name, keys[i].valid[k], NULL);
        }
        for (size_t k = 0; k < 12 && keys[i].invalid[k] != NULL; k++) {
            try_value(keys[i].name, keys[i].invalid[k], keys[i].words);
        }
    }
    set("tcp.80.healthcheck.interval", "1s");
    expect("tcp.80.healthcheck.interval", "uint32");
    set("tcp.80.healthcheck.interval", "");
    set("tcp.80.healthcheck", "maybe");
    expect("tcp.80.healthcheck", "boolean");
}

/* Returns START, and then UNIT again and again, with SIZE bytes in all. */
static const char *fill(const char *start, const char *unit, size_t size)
{
    char *text = arena_calloc(&arena, size + 1, 1);
    size_t start_size = strlen(start);

    assert_non_null(text);
    memcpy(text, start, start_size + 1);
    for (size_t i = start_size; i < size; i++) {
        text[i] = unit[(i - start_size) % strlen(unit)];
    }
    return text;
}

static void sizes_have_limits(void **state)
{
    static const struct {
        const char *name;
        const char *start;
        const char *unit;
        size_t most;
        size_t step;
    } keys[] = {
        {"send", "", "a", 1024, 1},
        {"expect", "", "\\x00", 4096, 4},
        {"http_status", "200", " ", 64, 1},
        {"http_host", "", "aaaaaaaaa.", 253, 1},
        {"dns_name", "", "aaaaaaaaa.", 253, 1},
        {"dns_name", "", "a", 63, 1},
        {"tls_ca", CERTIFICATE, "\n", 16384, 1},
    };

    (void)state;
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++) {
        try_value(keys[i].name, fill(keys[i].start, keys[i].unit, keys[i].most), NULL);
        try_value(keys[i].name, fill(keys[i].start, keys[i].unit, keys[i].most + keys[i].step),
                  " bytes");
    }
    set("tcp.80.healthcheck.http_path", fill("/", "a", 1024));
    expect(NULL, NULL);
    set("tcp.80.healthcheck.http_path", fill("/", "a", 1025));
    expect("tcp.80.healthcheck.http_path", "1024 bytes");
}

/* Adds N ports from 1001 on, each with a key of its own. */
static void add_ports(size_t n, const char *name, const char *value)
{
    for (; n > 0; n--) {
        char port[24];
        char key[64];

        snprintf(port, sizeof port, "%zu", 1000 + lb.n_ports);
        snprintf(key, sizeof key, "udp.%s.%s", port, name);
        add_port("udp", port);
        set(key, value);
    }
}

static void ports_with_keys_have_a_limit(void **state)
{
    (void)state;
    add_ports(CHECK_PORTS_MAX, "healthcheck", "true");
    expect(NULL, NULL);
    add_ports(1, "healthcheck", "true");
    expect("udp.1065.healthcheck", "At most 64 ports");
}

static void all_certificates_have_a_limit(void **state)
{
    (void)state;
    add_ports(4, "healthcheck.tls_ca", fill(CERTIFICATE, "\n", CHECK_CA_MAX));
    expect(NULL, NULL);
    set("healthcheck.tls_ca", CERTIFICATE);
    expect("udp.1004.healthcheck.tls_ca", "more than 65536 bytes");
}

static void a_key_names_one_port_entry(void **state)
{
    static const char *const cases[][2] = {
        {"udp.80.healthcheck", "no listen port udp/80"},
        {"tcp.81.healthcheck", "no listen port tcp/81"},
        {"tcp.80.healthcheck", "The listen ports 449 and 80 are in one"},
        {"tcp.449.healthcheck.path", "Did you mean \"healthcheck.http_path\"?"},
        {"tcp.449.healthcheck.tipe", "Did you mean \"healthcheck.type\"?"},
        {"tcp.080.healthcheck", ""},
        {"tcp.0.healthcheck", ""},
        {"tcp.65616.healthcheck", ""},
        {"tcp.440-449.healthcheck", ""},
        {"tcp.449.traffic.affinity", ""},
        {"sctp.80.healthcheck", ""},
    };

    (void)state;
    set("tcp.449.healthcheck", "true");
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        set(cases[i][0], "true");
        expect(cases[i][0], cases[i][1]);
        string_map_remove(&lb.frontend.config, cases[i][0]);
    }
    expect(NULL, NULL);
}

static void each_check_of_a_port_has_its_health(void **state)
{
    struct traffic_target targets[] = {
        {"10.0.0.1", "tcp", 5432, 5432, HEALTH_ONLINE, "", 0, 0, false, "", NULL, 0, false},
        {"10.0.0.1", "tcp", 5432, 5432, HEALTH_OFFLINE, "", 0, 5001, true, "answer", NULL, 0,
         false},
    };
    const struct traffic_health health = {.targets = targets, .n_targets = 2};
    struct error error = ERROR_INIT;
    struct buffer text = {0};
    struct json_writer w;

    (void)state;
    add_port("tcp", "5001");
    add_port("udp", "53");
    set("healthcheck", "true");
    set("tcp.5001.healthcheck.port", "8008");
    set("udp.53.healthcheck", "false");
    json_writer_init(&w, &text, false);
    assert_int_equal(load_balancer_health_to_json(&w, &lb, &health, &error), ERROR_NONE);
    assert_string_equal(
        buffer_string(&text),
        "{\"backend_health\":{\"b\":{\"address\":\"10.0.0.1\",\"ports\":["
        "{\"protocol\":\"tcp\",\"port\":5432,\"status\":\"online\"},"
        "{\"protocol\":\"tcp\",\"port\":5432,\"status\":\"offline\",\"other_role\":true,"
        "\"listen_port\":5001}]}}}");
    buffer_close(&text);
}

static bool is_on(void)
{
    struct check_config config;

    check_config_of_map(&config, &lb.frontend.config);
    return check_config_is_on(&config, NULL);
}

static void only_direct_return_is_checked_by_default(void **state)
{
    (void)state;
    assert_false(is_on());
    set("traffic.mode", "nat");
    assert_false(is_on());
    set("traffic.mode", "direct");
    assert_true(is_on());
    set("healthcheck", "false");
    assert_false(is_on());
}

#define TEST(NAME) cmocka_unit_test_setup_teardown(NAME, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(values_are_validated),
        TEST(sizes_have_limits),
        TEST(ports_with_keys_have_a_limit),
        TEST(all_certificates_have_a_limit),
        TEST(a_key_names_one_port_entry),
        TEST(each_check_of_a_port_has_its_health),
        TEST(only_direct_return_is_checked_by_default),
    };

    return cmocka_run_group_tests_name("rules check", tests, NULL, NULL);
}
