/* A tunnel for clients of HTTPS, and the addresses that they connect to. */
#include "test/lib/cmocka_all.h"
#include "test/unit/tunnel_fixture.h"

#include "tunnel/certificate_tls.h"
#include "tunnel/client_address.h"
#include "tunnel/server_certificate.h"

#include <errno.h>
#include <fcntl.h>
#include <openssl/pem.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define NEVER_MS (3600 * 1000)

struct world {
    struct tunnel *tunnel;
    char address[MEMBER_ADDRESS_MAX + 1];
    int arrivals[2]; /* A pipe of struct arrival. */
    SSL_CTX *context;
    struct certificate *alice;
    struct certificate *bob;
};

struct arrival {
    int fd;
    char fingerprint[PIN_TEXT_SIZE];
    char digest[PIN_TEXT_SIZE]; /* Of the certificate's bytes; "": there are none. */
};

struct client {
    SSL *ssl;
    struct arrival served;
};

static void on_accept(int fd, const struct tunnel_peer *peer, void *data)
{
    const struct world *w = data;
    struct arrival arrival = {.fd = fd};
    uint8_t digest[PIN_SIZE];

    memcpy(arrival.fingerprint, peer->fingerprint, sizeof arrival.fingerprint);
    if (peer->certificate != NULL && EVP_Digest(peer->certificate, peer->certificate_size, digest,
                                                NULL, EVP_sha256(), NULL) == 1) {
        pin_format(digest, arrival.digest);
    }
    if (!peer->is_client || write(w->arrivals[1], &arrival, sizeof arrival) != sizeof arrival) {
        abort();
    }
}

static void start(struct world *w, unsigned handshake_timeout_ms)
{
    struct tunnel_options options = {
        .on_accept = on_accept, .data = w, .handshake_timeout_ms = handshake_timeout_ms};
    struct arena arena = {0};
    struct server_pem pem;
    struct error error;

    assert_int_equal(server_certificate_make(&arena, &pem, &error), ERROR_NONE);
    assert_int_equal(server_certificate_decode(&pem, &options.certificate, &error), ERROR_NONE);
    assert_int_equal(tunnel_start(&options, &w->tunnel, &error), ERROR_NONE);
    assert_int_equal(tunnel_listen(w->tunnel, "127.0.0.1:0", w->address, &error), ERROR_NONE);
    certificate_free(options.certificate);
    arena_close(&arena);
}

static int set_up(void **state)
{
    static struct world w;
    struct error error;

    w = (struct world){.context = SSL_CTX_new(TLS_client_method())};
    assert_non_null(w.context);
    assert_int_equal(socketpair(AF_UNIX, SOCK_SEQPACKET, 0, w.arrivals), 0);
    fixture_set_timeouts(w.arrivals[0]);
    assert_int_equal(certificate_new("alice", &w.alice, &error), ERROR_NONE);
    assert_int_equal(certificate_new("bob", &w.bob, &error), ERROR_NONE);
    *state = &w;
    return 0;
}

static int tear_down(void **state)
{
    struct world *w = *state;

    tunnel_stop(w->tunnel);
    close(w->arrivals[0]);
    close(w->arrivals[1]);
    SSL_CTX_free(w->context);
    certificate_free(w->alice);
    certificate_free(w->bob);
    return 0;
}

/* True: a call that RETURNED must be repeated, because libuv's io_uring has interrupted it. */
static bool is_interrupted(const SSL *ssl, int returned)
{
    return returned <= 0 && errno == EINTR && SSL_get_error(ssl, returned) == SSL_ERROR_WANT_READ;
}

/* OWN and APPENDED may be NULL. */
static struct client connect_as(struct world *w, const struct certificate *own,
                                const struct certificate *appended)
{
    struct client client = {.ssl = SSL_new(w->context)};
    int returned;

    assert_non_null(client.ssl);
    assert_int_equal(SSL_set_fd(client.ssl, fixture_tcp(w->address)), 1);
    assert_true(own == NULL || certificate_use(own, client.ssl));
    assert_true(appended == NULL || SSL_add1_chain_cert(client.ssl, appended->x509) == 1);
    do {
        returned = SSL_connect(client.ssl);
    } while (is_interrupted(client.ssl, returned));
    assert_int_equal(returned, 1);
    assert_int_equal(fixture_receive(w->arrivals[0], &client.served, sizeof client.served),
                     sizeof client.served);
    assert_int_equal(fcntl(client.served.fd, F_SETFL, 0), 0);
    fixture_set_timeouts(client.served.fd);
    return client;
}

static void disconnect(struct client *client)
{
    close(SSL_get_fd(client->ssl));
    close(client->served.fd);
    SSL_free(client->ssl);
}

/* TEXT is "" for the end of the stream. */
static void expect(const struct client *client, const char *text)
{
    char found[32] = "";
    int returned;

    do {
        returned = SSL_read(client->ssl, found, sizeof found - 1);
    } while (is_interrupted(client->ssl, returned));
    assert_string_equal(found, text);
    assert_int_equal(SSL_get_error(client->ssl, returned),
                     text[0] == '\0' ? SSL_ERROR_ZERO_RETURN : SSL_ERROR_NONE);
}

static void expect_open(const struct client *client)
{
    assert_int_equal(SSL_write(client->ssl, "ping", 4), 4);
    fixture_expect(client->served.fd, "ping");
    fixture_write(client->served.fd, "pong");
    expect(client, "pong");
}

static void only_the_first_certificate_counts(void **state)
{
    struct world *w = *state;
    char fingerprint[PIN_TEXT_SIZE];
    struct client client;

    start(w, NEVER_MS);
    client = connect_as(w, w->bob, w->alice);
    assert_true(certificate_x509_fingerprint(w->bob->x509, fingerprint));
    assert_string_equal(client.served.fingerprint, fingerprint);
    assert_string_equal(client.served.digest, fingerprint);
    expect_open(&client);
    disconnect(&client);

    client = connect_as(w, NULL, NULL);
    assert_string_equal(client.served.fingerprint, "");
    assert_string_equal(client.served.digest, "");
    expect_open(&client);
    disconnect(&client);
}

static void the_links_of_a_certificate_are_closed(void **state)
{
    struct world *w = *state;
    struct client clients[4];

    start(w, NEVER_MS);
    clients[0] = connect_as(w, w->alice, NULL);
    clients[1] = connect_as(w, w->alice, NULL);
    clients[2] = connect_as(w, w->bob, w->alice);
    clients[3] = connect_as(w, NULL, NULL);
    fixture_write(clients[0].served.fd, "answer");
    tunnel_close_clients(w->tunnel, clients[0].served.fingerprint, 0);
    expect(&clients[0], "answer");
    expect(&clients[0], "");
    expect(&clients[1], "");
    expect_open(&clients[2]);
    expect_open(&clients[3]);
    tunnel_close_clients(w->tunnel, NULL, 0);
    for (size_t i = 0; i < 4; i++) {
        expect(&clients[i], "");
        fixture_expect_eof(clients[i].served.fd);
        disconnect(&clients[i]);
    }
}

static void a_closing_link_only_sends(void **state)
{
    struct world *w = *state;
    struct client patient;
    struct client other;

    start(w, NEVER_MS);
    patient = connect_as(w, w->alice, NULL);
    other = connect_as(w, w->bob, NULL);
    tunnel_close_clients(w->tunnel, patient.served.fingerprint, NEVER_MS);
    fixture_expect_eof(patient.served.fd);
    fixture_write(patient.served.fd, "answer");
    expect(&patient, "answer");
    tunnel_close_clients(w->tunnel, other.served.fingerprint, 50);
    expect(&other, "");
    disconnect(&patient);
    disconnect(&other);
}

static void a_handshake_has_a_time_limit(void **state)
{
    struct world *w = *state;
    int fd;

    start(w, 50);
    fd = fixture_tcp(w->address);
    fixture_expect_eof(fd);
    close(fd);
}

static void a_further_handshake_ends_the_oldest(void **state)
{
    struct world *w = *state;
    int silent[TUNNEL_CLIENT_HANDSHAKES_MAX];
    struct tunnel_metrics metrics;
    struct client first;
    struct client last;

    start(w, NEVER_MS);
    first = connect_as(w, w->alice, NULL);
    for (size_t i = 0; i < TUNNEL_CLIENT_HANDSHAKES_MAX; i++) {
        silent[i] = fixture_tcp(w->address);
    }
    last = connect_as(w, w->alice, NULL);
    fixture_expect_eof(silent[0]);
    expect_open(&first);
    expect_open(&last);
    tunnel_get_metrics(w->tunnel, &metrics);
    assert_int_equal(metrics.refused, 1);
    for (size_t i = 0; i < TUNNEL_CLIENT_HANDSHAKES_MAX; i++) {
        close(silent[i]);
    }
    disconnect(&first);
    disconnect(&last);
}

static void the_dates_of_a_certificate_are_checked(void **state)
{
    static const struct {
        int64_t now_s;
        const char *message;
    } cases[] = {{999, "The certificate isn't valid yet"},
                 {1500, ""},
                 {2001, "The certificate has expired"}};
    struct error error = ERROR_INIT;
    BIO *bio = BIO_new(BIO_s_mem());
    struct certificate *made;
    struct arena arena = {0};
    struct server_pem pem;
    char text[2048] = "";

    (void)state;
    assert_int_equal(server_certificate_make(&arena, &pem, &error), ERROR_NONE);
    assert_int_equal(server_certificate_decode(&pem, &made, &error), ERROR_NONE);
    assert_non_null(ASN1_TIME_set(X509_getm_notBefore(made->x509), 1000));
    assert_non_null(ASN1_TIME_set(X509_getm_notAfter(made->x509), 2000));
    assert_true(X509_sign(made->x509, made->key, EVP_sha256()) > 0);
    assert_int_equal(PEM_write_bio_X509(bio, made->x509), 1);
    assert_true(BIO_read(bio, text, sizeof text - 1) > 0);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct server_pem checked;

        error_clear(&error);
        assert_int_equal(
            server_certificate_check(text, pem.key, cases[i].now_s, &arena, &checked, &error),
            cases[i].message[0] == '\0' ? ERROR_NONE : ERROR_INVALID);
        assert_string_equal(error.message, cases[i].message);
    }
    BIO_free(bio);
    certificate_free(made);
    arena_close(&arena);
}

static void settings_become_addresses(void **state)
{
    static const char *const cases[][4] = {
        /* The setting, the member's address, what it listens on, what clients get ("": nothing). */
        {"192.0.2.1:8444", "192.0.2.1:8443", "192.0.2.1:8444", "192.0.2.1:8444"},
        {"192.0.2.1", "192.0.2.2:8443", "192.0.2.1:8443", "192.0.2.1:8443"},
        {"192.0.2.1", "192.0.2.1:8443", "192.0.2.1:8443", ""},
        {"N1.example", "n1.example:8443", "N1.example:8443", ""},
        {"2001:DB8:0::1", "[2001:db8::1]:8443", "[2001:db8::1]:8443", ""},
        {"[2001:db8::1]", "", "[2001:db8::1]:8443", "[2001:db8::1]:8443"},
        {":8444", "n1.example:8443", "[::]:8444", "n1.example:8444"},
        {"[::]:8444", "[2001:db8::1]:8443", "[::]:8444", "[2001:db8::1]:8444"},
        {"::", "192.0.2.1:8443", "[::]:8443", ""},
        {"0.0.0.0", "192.0.2.1:9", "0.0.0.0:8443", "192.0.2.1:8443"},
        {"0.0.0.0", "[2001:db8::1]:9", "0.0.0.0:8443", ""},
    };
    char address[CLIENT_ADDRESS_SIZE];
    struct client_addresses found;

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        assert_true(client_address_complete(cases[i][0], address));
        assert_string_equal(address, cases[i][2]);
        client_address_expand(address, cases[i][1], &found);
        assert_in_range(found.n_items, 0, 1);
        assert_string_equal(found.n_items == 0 || client_address_overlaps(address, cases[i][1])
                                ? ""
                                : found.items[0],
                            cases[i][3]);
    }
    assert_false(client_address_complete("", address));
    assert_false(client_address_complete("n1:65536", address));

    client_address_expand("0.0.0.0:8444", "", &found);
    assert_in_range(found.n_items, 1, ADDRESS_LIST_MAX);
    for (size_t i = 0; i < found.n_items; i++) {
        assert_false(address_has_name(found.items[i]));
        assert_string_equal(strchr(found.items[i], ':'), ":8444");
        assert_true(found.n_items == 1 || !address_is_loopback(found.items[i]));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(only_the_first_certificate_counts, set_up, tear_down),
        cmocka_unit_test_setup_teardown(the_links_of_a_certificate_are_closed, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_closing_link_only_sends, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_handshake_has_a_time_limit, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_further_handshake_ends_the_oldest, set_up, tear_down),
        cmocka_unit_test(the_dates_of_a_certificate_are_checked),
        cmocka_unit_test(settings_become_addresses),
    };

    signal(SIGPIPE, SIG_IGN);
    return cmocka_run_group_tests_name("tunnel_clients", tests, NULL, NULL);
}
