/* What a remote of liblbstate may be made of. test/library/failover.py has real members. */
#include "client/remote.h"
#include "client/saved.h"
#include "ctl/commands/access/x509.h"
#include "lbstate/watch.h"
#include "test/lib/cmocka_all.h"
#include "test/lib/temp_dir.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define FINGERPRINT "00112233445566778899aabbccddeeff00112233445566778899AABBCCDDEEFF"

struct identity {
    char *certificate;
    char *key;
};

static struct lbstate_error error;

static struct identity make_identity(void)
{
    char *folder = temp_dir_new();
    struct identity made;
    bool is_new;

    assert_int_equal(setenv("LBSTATE_CONF", folder, 1), 0);
    assert_int_equal(x509_make_own(&is_new, &error), LBSTATE_OK);
    assert_int_equal(saved_read_file(folder, SAVED_CERTIFICATE, &made.certificate, &error), 0);
    assert_int_equal(saved_read_file(folder, SAVED_KEY, &made.key, &error), 0);
    temp_dir_remove(folder);
    return made;
}

static void addresses_get_their_port(void **state)
{
    static const char *const cases[][2] = {
        {"n1", "n1:8443"},
        {"192.0.2.1:1", "192.0.2.1:1"},
        {"https://n1.example.net:65535/", "n1.example.net:65535"},
        {"[2001:db8::1]", "[2001:db8::1]:8443"},
        {"[::1]:00080", "[::1]:80"},
    };
    char address[REMOTE_ADDRESS_SIZE];

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        assert_int_equal(remote_parse_address(cases[i][0], address, &error), LBSTATE_OK);
        assert_string_equal(address, cases[i][1]);
    }
}

static void an_address_is_nothing_but_host_and_port(void **state)
{
    static const char *const wrong[] = {
        "",     ":1",   "n1:",    "n1:0", "n1:65536", "n1:+1",     "::1",    "[::1",
        "[n1]", "a@n1", "n1/1.0", "n1?a", "n1 x",     "http://n1", "[::1]x", "[::1%1]"};
    char address[REMOTE_ADDRESS_SIZE];
    char name[255] = "";

    (void)state;
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        assert_int_equal(remote_parse_address(wrong[i], address, &error), LBSTATE_INVALID);
    }
    memset(name, 'a', 253);
    assert_int_equal(remote_parse_address(name, address, &error), LBSTATE_OK);
    assert_string_equal(address + 253, ":8443");
    name[253] = 'a';
    assert_int_equal(remote_parse_address(name, address, &error), LBSTATE_INVALID);
}

#define assert_refused(REMOTE, FIELD, VALUE, WORDS)                                                \
    do {                                                                                           \
        struct lbstate_remote changed = (REMOTE);                                                  \
        struct lbstate_client *none = NULL;                                                        \
                                                                                                   \
        changed.FIELD = (VALUE);                                                                   \
        assert_int_equal(lbstate_open_remote(&changed, NULL, &none, &error), LBSTATE_INVALID);     \
        assert_non_null(strstr(error.message, (WORDS)));                                           \
        assert_null(none);                                                                         \
    } while (0)

static void each_field_is_checked(void **state)
{
    const struct identity own = make_identity();
    const struct identity other = make_identity();
    const char *addresses[LBSTATE_REMOTE_ADDRESSES_MAX + 1];
    const struct lbstate_remote remote = {.addresses = addresses,
                                          .n_addresses = LBSTATE_REMOTE_ADDRESSES_MAX,
                                          .fingerprint = FINGERPRINT,
                                          .certificate = own.certificate,
                                          .key = own.key,
                                          .patience_ms = LBSTATE_TIMEOUT_MAX_MS};
    const struct lbstate_watch_options with_socket = {.sockets = addresses, .n_sockets = 1};
    char long_key[64 * 1024 + 2];
    struct lbstate_problem problem;
    struct lbstate_client *client;
    struct lbstate_watch *watch;

    (void)state;
    for (size_t i = 0; i < sizeof addresses / sizeof addresses[0]; i++) {
        addresses[i] = "127.0.0.1";
    }
    assert_int_equal(lbstate_open_remote(&remote, NULL, &client, &error), LBSTATE_OK);
    assert_string_equal(lbstate_socket(client), "127.0.0.1:8443");
    assert_int_equal(lbstate_watch_open(client, &with_socket, &watch, &problem), LBSTATE_INVALID);
    assert_int_equal(lbstate_watch_open(client, NULL, &watch, &problem), LBSTATE_OK);
    lbstate_close(client);
    lbstate_watch_close(watch);

    snprintf(long_key, sizeof long_key, "%-*s", (int)sizeof long_key - 1, own.key);
    assert_refused(remote, n_addresses, 0, "1 to 64 addresses");
    assert_refused(remote, n_addresses, LBSTATE_REMOTE_ADDRESSES_MAX + 1, "1 to 64 addresses");
    assert_refused(remote, fingerprint, NULL, "fingerprint");
    assert_refused(remote, fingerprint, FINGERPRINT "0", "fingerprint");
    assert_refused(remote, certificate, NULL, "certificate isn't PEM");
    assert_refused(remote, certificate, own.key, "certificate isn't PEM");
    assert_refused(remote, key, own.certificate, "key isn't PEM");
    assert_refused(remote, key, long_key, "key isn't PEM");
    assert_refused(remote, key, other.key, "doesn't belong");
    assert_refused(remote, patience_ms, LBSTATE_TIMEOUT_MAX_MS + 1, "patience");
    free(own.certificate);
    free(own.key);
    free(other.certificate);
    free(other.key);
}

static void a_file_has_a_limit(void **state)
{
    char *folder = temp_dir_new();
    char path[300];
    char *text;

    (void)state;
    snprintf(path, sizeof path, "%s/file", folder);
    for (size_t size = SAVED_FILE_SIZE_MAX; size <= SAVED_FILE_SIZE_MAX + 1; size++) {
        FILE *file = fopen(path, "w");

        assert_non_null(file);
        fprintf(file, "%*s", (int)size, "");
        fclose(file);
        text = NULL;
        assert_int_equal(saved_read_file(folder, "file", &text, &error),
                         size == SAVED_FILE_SIZE_MAX ? LBSTATE_OK : LBSTATE_INVALID);
        free(text);
    }
    temp_dir_remove(folder);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(addresses_get_their_port),
        cmocka_unit_test(an_address_is_nothing_but_host_and_port),
        cmocka_unit_test(each_field_is_checked),
        cmocka_unit_test(a_file_has_a_limit),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
