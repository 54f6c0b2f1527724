#include "client/remote.h"

#include "client/fail.h"
#include "client/sigpipe.h"

#include <arpa/inet.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SCHEME        "https://"
#define DIGITS        "0123456789"
#define HOST_SIZE_MAX 253
#define PEM_SIZE_MAX  ((size_t)64 * 1024)

/* An older connection isn't used again. A write to one that the server has closed counts as lost. */
#define IDLE_S 10L

/* Finds out within a minute that the machine of a member has forgotten a connection. */
#define KEEPALIVE_S 5L

_Static_assert(sizeof(struct lbstate_remote) == LBSTATE_SLOTS * sizeof(uint64_t),
               "The size is part of the ABI");

/* Returns the size of the host at the start of TEXT, with its brackets; 0 if there is none. */
static size_t measure_host(const char *text)
{
    char ip[INET6_ADDRSTRLEN];
    struct in6_addr ignored;
    size_t size;

    if (text[0] != '[') {
        size = strspn(text, DIGITS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ.-_");
        return size <= HOST_SIZE_MAX ? size : 0;
    }
    size = strcspn(text + 1, "]");
    if (size >= sizeof ip || text[1 + size] != ']') {
        return 0;
    }
    memcpy(ip, text + 1, size);
    ip[size] = '\0';
    return inet_pton(AF_INET6, ip, &ignored) == 1 ? size + 2 : 0;
}

int remote_parse_address(const char *text, char ret_address[REMOTE_ADDRESS_SIZE],
                         struct lbstate_error *error)
{
    const char *host = strncmp(text, SCHEME, strlen(SCHEME)) == 0 ? text + strlen(SCHEME) : text;
    const size_t host_size = measure_host(host);
    const char *rest = host + host_size;
    unsigned long port = LBSTATE_REMOTE_PORT_DEFAULT;

    if (*rest == ':') {
        size_t n_digits = strspn(++rest, DIGITS);

        port = n_digits > 0 && n_digits <= 5 ? strtoul(rest, NULL, 10) : 0;
        rest += n_digits;
    }
    rest += *rest == '/';
    if (host_size == 0 || port == 0 || port > UINT16_MAX || *rest != '\0') {
        return client_fail(error, LBSTATE_INVALID,
                           "An address must be HOST, HOST:PORT or [IPV6]:PORT, not \"%.300s\"",
                           text);
    }
    snprintf(ret_address, REMOTE_ADDRESS_SIZE, "%.*s:%lu", (int)host_size, host, port);
    return LBSTATE_OK;
}

int remote_check_fingerprint(const char *text, struct lbstate_error *error)
{
    const size_t size = (size_t)2 * REMOTE_DIGEST_SIZE;

    if (text == NULL || strspn(text, DIGITS "abcdefABCDEF") != size || text[size] != '\0') {
        return client_fail(error, LBSTATE_INVALID,
                           "The server's fingerprint must have %zu hexadecimal digits", size);
    }
    return LBSTATE_OK;
}

static int check(const struct lbstate_remote *given, struct lbstate_error *error)
{
    const char *tls = curl_version_info(CURLVERSION_NOW)->ssl_version;
    char own[32];

    /* With another library or major version, curl would give prepare_tls() another kind of object. */
    snprintf(own, sizeof own, "OpenSSL/%d.", OPENSSL_VERSION_MAJOR);
    if (tls == NULL || strncmp(tls, own, strlen(own)) != 0) {
        return client_fail(error, LBSTATE_INVALID,
                           "Remotes need a libcurl that uses OpenSSL %d, but this one uses %s",
                           OPENSSL_VERSION_MAJOR, tls != NULL ? tls : "no TLS");
    }
    if (given->addresses == NULL || given->n_addresses == 0 ||
        given->n_addresses > LBSTATE_REMOTE_ADDRESSES_MAX) {
        return client_fail(error, LBSTATE_INVALID, "A remote must have 1 to %d addresses",
                           LBSTATE_REMOTE_ADDRESSES_MAX);
    }
    if (given->patience_ms > LBSTATE_TIMEOUT_MAX_MS) {
        return client_fail(error, LBSTATE_INVALID, "The patience is longer than a day");
    }
    return remote_check_fingerprint(given->fingerprint, error);
}

/* Returns NULL for no text, too long a text, or lack of memory. */
static BIO *open_pem(const char *text)
{
    return text != NULL && strlen(text) <= PEM_SIZE_MAX ? BIO_new_mem_buf(text, -1) : NULL;
}

static int read_identity(struct remote *remote, const struct lbstate_remote *given,
                         struct lbstate_error *error)
{
    char no_password[] = ""; /* Without it, OpenSSL would ask at the terminal. */
    BIO *certificate = open_pem(given->certificate);
    BIO *key = open_pem(given->key);
    const char *fault = NULL;

    ERR_set_mark();
    if (certificate != NULL && key != NULL) {
        remote->certificate = PEM_read_bio_X509(certificate, NULL, NULL, no_password);
        remote->key = PEM_read_bio_PrivateKey(key, NULL, NULL, no_password);
    }
    if (certificate == NULL || (key != NULL && remote->certificate == NULL)) {
        fault = "The client's certificate isn't PEM of up to 64 KiB";
    } else if (remote->key == NULL) {
        fault = "The client's key isn't PEM of up to 64 KiB without a password";
    } else if (X509_check_private_key(remote->certificate, remote->key) != 1) {
        fault = "The client's key doesn't belong to its certificate";
    }
    ERR_pop_to_mark();
    BIO_free(certificate);
    BIO_free(key);
    return fault == NULL ? LBSTATE_OK : client_fail(error, LBSTATE_INVALID, "%s", fault);
}

int remote_new(const struct lbstate_remote *given, struct remote **ret_remote,
               struct lbstate_error *error)
{
    struct remote *remote;
    int rv = check(given, error);

    if (rv != LBSTATE_OK) {
        return rv;
    }
    remote = calloc(1, sizeof *remote);
    if (remote == NULL) {
        return client_no_memory(error);
    }
    remote->n_addresses = given->n_addresses;
    remote->patience_ms =
        given->patience_ms != 0 ? given->patience_ms : LBSTATE_REMOTE_PATIENCE_DEFAULT_MS;
    for (size_t i = 0; i < REMOTE_DIGEST_SIZE; i++) {
        const char pair[] = {given->fingerprint[2 * i], given->fingerprint[2 * i + 1], '\0'};

        remote->digest[i] = (unsigned char)strtoul(pair, NULL, 16);
    }
    for (size_t i = 0; i < given->n_addresses && rv == LBSTATE_OK; i++) {
        rv = remote_parse_address(given->addresses[i] != NULL ? given->addresses[i] : "",
                                  remote->addresses[i], error);
    }
    if (rv == LBSTATE_OK) {
        rv = read_identity(remote, given, error);
    }
    if (rv != LBSTATE_OK) {
        remote_free(remote);
        return rv;
    }
    *ret_remote = remote;
    return LBSTATE_OK;
}

struct remote *remote_copy(const struct remote *remote)
{
    struct remote *copy = malloc(sizeof *copy);

    if (copy != NULL) {
        *copy = *remote;
        /* Atomic counters can't fail. */
        X509_up_ref(copy->certificate);
        EVP_PKEY_up_ref(copy->key);
    }
    return copy;
}

void remote_free(struct remote *remote)
{
    if (remote != NULL) {
        X509_free(remote->certificate);
        EVP_PKEY_free(remote->key);
        free(remote);
    }
}

static bool digest_key(const X509 *certificate, unsigned char out[EVP_MAX_MD_SIZE])
{
    unsigned char *der = NULL;
    const int size = i2d_X509_PUBKEY(X509_get_X509_PUBKEY(certificate), &der);
    const bool ok = size > 0 && EVP_Digest(der, (size_t)size, out, NULL, EVP_sha256(), NULL) == 1;

    OPENSSL_free(der);
    return ok;
}

static void format_digest(const unsigned char *digest, char out[REMOTE_FINGERPRINT_SIZE])
{
    for (size_t i = 0; i < REMOTE_DIGEST_SIZE; i++) {
        snprintf(out + 2 * i, sizeof "ff", "%02x", digest[i]);
    }
}

bool remote_format_key(const X509 *certificate, char out[REMOTE_FINGERPRINT_SIZE])
{
    unsigned char digest[EVP_MAX_MD_SIZE];
    const bool ok = digest_key(certificate, digest);

    if (ok) {
        format_digest(digest, out);
    }
    return ok;
}

bool remote_format_pinned_key(const struct remote *remote, char out[REMOTE_FINGERPRINT_SIZE])
{
    if (remote->pins_key) {
        format_digest(remote->digest, out);
    }
    return remote->pins_key;
}

/* Takes the place of the check of a chain. Only the first certificate counts: the handshake proves
 * that the server has its key. The pinned certificate vouches for that key, which a renewal keeps. */
static int check_pin(X509_STORE_CTX *store, void *data)
{
    const X509 *certificate = X509_STORE_CTX_get0_cert(store);
    struct remote *remote = data;
    unsigned char whole[EVP_MAX_MD_SIZE];
    unsigned char key[EVP_MAX_MD_SIZE];

    if (X509_digest(certificate, EVP_sha256(), whole, NULL) == 1 && digest_key(certificate, key) &&
        (memcmp(whole, remote->digest, sizeof remote->digest) == 0 ||
         memcmp(key, remote->digest, sizeof remote->digest) == 0)) {
        memcpy(remote->digest, key, sizeof remote->digest);
        remote->pins_key = true;
        return 1;
    }
    X509_STORE_CTX_set_error(store, X509_V_ERR_CERT_REJECTED);
    return 0;
}

static CURLcode prepare_tls(CURL *easy, void *context, void *data)
{
    struct remote *remote = data;

    (void)easy;
    sigpipe_prevent(context);
    SSL_CTX_set_verify(context, SSL_VERIFY_PEER, NULL);
    SSL_CTX_set_cert_verify_callback(context, check_pin, remote);
    return SSL_CTX_use_cert_and_key(context, remote->certificate, remote->key, NULL, 1) == 1
               ? CURLE_OK
               : CURLE_SSL_CERTPROBLEM;
}

bool remote_set_options(struct remote *remote, size_t member, CURL *easy)
{
    /* curl's own checks of the server are off, because check_pin() replaces them. */
    static const struct {
        CURLoption option;
        long value;
    } numbers[] = {
        {CURLOPT_SSLVERSION, CURL_SSLVERSION_TLSv1_3},
        {CURLOPT_SSL_VERIFYPEER, 0},
        {CURLOPT_SSL_VERIFYHOST, 0},
        {CURLOPT_SSL_SESSIONID_CACHE, 0},
        {CURLOPT_SSL_ENABLE_ALPN, 0},
        {CURLOPT_MAXAGE_CONN, IDLE_S},
        {CURLOPT_TCP_KEEPALIVE, 1},
        {CURLOPT_TCP_KEEPIDLE, KEEPALIVE_S},
        {CURLOPT_TCP_KEEPINTVL, KEEPALIVE_S},
    };
    char url[sizeof SCHEME + REMOTE_ADDRESS_SIZE];
    bool ok = true;

    snprintf(url, sizeof url, SCHEME "%s", remote->addresses[member]);
    for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++) {
        ok = ok && curl_easy_setopt(easy, numbers[i].option, numbers[i].value) == CURLE_OK;
    }
    ok = ok && curl_easy_setopt(easy, CURLOPT_CAINFO, NULL) == CURLE_OK;
    ok = ok && curl_easy_setopt(easy, CURLOPT_CAPATH, NULL) == CURLE_OK;
    ok = ok && curl_easy_setopt(easy, CURLOPT_SSL_CTX_FUNCTION, prepare_tls) == CURLE_OK;
    ok = ok && curl_easy_setopt(easy, CURLOPT_SSL_CTX_DATA, remote) == CURLE_OK;
    return ok && curl_easy_setopt(easy, CURLOPT_URL, url) == CURLE_OK;
}
