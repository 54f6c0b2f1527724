#include "tunnel/server_certificate.h"

#include "tunnel/certificate_tls.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <string.h>
#include <time.h>

#define RSA_BITS_MIN 2048
#define RSA_BITS_MAX 4096 /* Each handshake signs, and a larger key would need some 50 ms. */

static bool is_memory_error(void)
{
    return ERR_GET_REASON(ERR_peek_last_error()) == ERR_R_MALLOC_FAILURE;
}

static int refuse(const char *reason, struct error *error)
{
    const bool lacks_memory = is_memory_error();

    ERR_clear_error();
    return lacks_memory ? error_no_memory(error) : error_set(error, ERROR_INVALID, "%s", reason);
}

/* Returns the certificates in TEXT; NULL: there is none, or a damaged one. */
static STACK_OF(X509) * read_chain(const char *text)
{
    BIO *bio = BIO_new_mem_buf(text, -1);
    STACK_OF(X509) *chain = sk_X509_new_null();
    bool is_complete = bio != NULL && chain != NULL;
    X509 *x509;

    while (is_complete &&
           (x509 = PEM_read_bio_X509(bio, NULL, certificate_no_password, NULL)) != NULL) {
        is_complete = sk_X509_push(chain, x509) > 0;
        if (!is_complete) {
            X509_free(x509);
        }
    }
    BIO_free(bio);
    if (!is_complete || sk_X509_num(chain) == 0 ||
        ERR_GET_REASON(ERR_peek_last_error()) != PEM_R_NO_START_LINE) {
        sk_X509_pop_free(chain, X509_free);
        return NULL;
    }
    ERR_clear_error();
    return chain;
}

static EVP_PKEY *read_key(const char *text)
{
    BIO *bio = BIO_new_mem_buf(text, -1);
    EVP_PKEY *key =
        bio == NULL ? NULL : PEM_read_bio_PrivateKey(bio, NULL, certificate_no_password, NULL);

    BIO_free(bio);
    return key;
}

int server_certificate_read_end(const char *text, int64_t *ret_end_s, struct error *error)
{
    STACK_OF(X509) * chain;
    struct tm end;
    bool ok;

    ERR_clear_error();
    chain = read_chain(text);
    ok = chain != NULL && ASN1_TIME_to_tm(X509_get0_notAfter(sk_X509_value(chain, 0)), &end) == 1;
    sk_X509_pop_free(chain, X509_free);
    if (!ok) {
        return refuse("The certificate has no end date", error);
    }
    *ret_end_s = timegm(&end);
    return ERROR_NONE;
}

int server_certificate_decode(const struct server_pem *pem, struct certificate **ret_certificate,
                              struct error *error)
{
    STACK_OF(X509) * chain;
    EVP_PKEY *key;
    int rv;

    ERR_clear_error();
    chain = read_chain(pem->certificate);
    if (chain == NULL) {
        return refuse("The certificate isn't in the format PEM", error);
    }
    key = read_key(pem->key);
    if (key == NULL) {
        sk_X509_pop_free(chain, X509_free);
        return refuse("The key isn't a private key in the format PEM, or it is encrypted", error);
    }
    rv = certificate_wrap(key, sk_X509_shift(chain), ret_certificate, error);
    if (rv != ERROR_NONE) {
        sk_X509_pop_free(chain, X509_free);
        return rv;
    }
    (*ret_certificate)->issuers = chain;
    return ERROR_NONE;
}

/* Moves the text of BIO to ARENA. NULL: out of memory. */
static const char *take_text(BIO *bio, struct arena *arena)
{
    char *data;
    const long size = BIO_get_mem_data(bio, &data);
    const char *text = arena_memdup(arena, data, (size_t)size);

    (void)BIO_reset(bio); /* Also overwrites the text. */
    return text;
}

static int encode(const struct certificate *certificate, struct arena *arena,
                  struct server_pem *ret_pem, struct error *error)
{
    char fingerprint[PIN_TEXT_SIZE];
    BIO *bio = BIO_new(BIO_s_mem());
    struct server_pem pem = {0};
    bool done = bio != NULL && PEM_write_bio_X509(bio, certificate->x509) == 1;

    for (int i = 0; done && i < sk_X509_num(certificate->issuers); i++) {
        done = PEM_write_bio_X509(bio, sk_X509_value(certificate->issuers, i)) == 1;
    }
    done = done && (pem.certificate = take_text(bio, arena)) != NULL &&
           PEM_write_bio_PrivateKey(bio, certificate->key, NULL, NULL, 0, NULL, NULL) == 1 &&
           (pem.key = take_text(bio, arena)) != NULL &&
           certificate_x509_fingerprint(certificate->x509, fingerprint) &&
           (pem.fingerprint = arena_strdup(arena, fingerprint)) != NULL;
    BIO_free(bio);
    ERR_clear_error();
    if (!done) {
        return error_no_memory(error);
    }
    *ret_pem = pem;
    return ERROR_NONE;
}

static bool add_extension(X509 *x509, int nid, const char *value)
{
    X509_EXTENSION *extension = X509V3_EXT_nconf_nid(NULL, NULL, nid, value);
    const bool done = extension != NULL && X509_add_ext(x509, extension, -1) == 1;

    X509_EXTENSION_free(extension);
    return done;
}

int server_certificate_make(struct arena *arena, struct server_pem *ret_pem, struct error *error)
{
    struct certificate *made;
    int rv = certificate_new(SERVER_CERTIFICATE_NAME, &made, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    if (add_extension(made->x509, NID_subject_alt_name, "DNS:" SERVER_CERTIFICATE_NAME) &&
        add_extension(made->x509, NID_ext_key_usage, "serverAuth") &&
        add_extension(made->x509, NID_basic_constraints, "critical,CA:FALSE") &&
        X509_sign(made->x509, made->key, EVP_sha256()) > 0) {
        rv = encode(made, arena, ret_pem, error);
    } else {
        ERR_clear_error();
        rv = error_no_memory(error);
    }
    certificate_free(made);
    return rv;
}

/* True: OpenSSL and Go can use KEY in TLS 1.3. */
static bool is_usual(const EVP_PKEY *key)
{
    char curve[32];

    if (EVP_PKEY_is_a(key, "RSA")) {
        return EVP_PKEY_get_bits(key) >= RSA_BITS_MIN && EVP_PKEY_get_bits(key) <= RSA_BITS_MAX;
    }
    if (EVP_PKEY_is_a(key, "EC")) {
        return EVP_PKEY_get_group_name(key, curve, sizeof curve, NULL) == 1 &&
               (strcmp(curve, "prime256v1") == 0 || strcmp(curve, "secp384r1") == 0 ||
                strcmp(curve, "secp521r1") == 0);
    }
    return EVP_PKEY_is_a(key, "ED25519");
}

/* X509_check_private_key() compares only the public keys, and EVP_PKEY_pairwise_check() tests the
 * primes of RSA for too long. */
static bool can_sign(const struct certificate *certificate)
{
    static const unsigned char text[] = "lbstate";
    unsigned char signature[RSA_BITS_MAX / 8];
    size_t size = sizeof signature;
    EVP_MD_CTX *signer = EVP_MD_CTX_new();
    EVP_MD_CTX *verifier = EVP_MD_CTX_new();
    const bool can = signer != NULL && verifier != NULL &&
                     X509_check_private_key(certificate->x509, certificate->key) == 1 &&
                     EVP_DigestSignInit(signer, NULL, NULL, NULL, certificate->key) == 1 &&
                     EVP_DigestSign(signer, signature, &size, text, sizeof text) == 1 &&
                     EVP_DigestVerifyInit(verifier, NULL, NULL, NULL,
                                          X509_get0_pubkey(certificate->x509)) == 1 &&
                     EVP_DigestVerify(verifier, signature, size, text, sizeof text) == 1;

    EVP_MD_CTX_free(signer);
    EVP_MD_CTX_free(verifier);
    return can;
}

/* OpenSSL refuses to show a certificate with a weak signature, or such an issuer. */
static bool can_be_shown(const struct certificate *certificate)
{
    SSL_CTX *context = SSL_CTX_new(TLS_server_method());
    SSL *ssl = context == NULL ? NULL : SSL_new(context);
    const bool can = ssl != NULL && certificate_use(certificate, ssl);

    SSL_free(ssl);
    SSL_CTX_free(context);
    return can;
}

/* Returns why clients would fail with CERTIFICATE, or NULL. */
static const char *find_fault(const struct certificate *certificate, time_t now)
{
    X509 *x509 = certificate->x509;

    if (!is_usual(certificate->key)) {
        return "The key must be ECDSA with P-256, P-384 or P-521, Ed25519, or RSA with 2048 to "
               "4096 "
               "bits";
    }
    if (!can_sign(certificate)) {
        return "The key doesn't belong to the first certificate";
    }
    if (X509_cmp_time(X509_get0_notBefore(x509), &now) != -1) {
        return "The certificate isn't valid yet";
    }
    if (X509_cmp_time(X509_get0_notAfter(x509), &now) != 1) {
        return "The certificate has expired";
    }
    if (X509_get_ext_by_NID(x509, NID_subject_alt_name, -1) < 0) {
        return "The certificate has no subjectAltName, which clients verify";
    }
    if ((X509_get_extended_key_usage(x509) & XKU_SSL_SERVER) == 0 ||
        (X509_get_key_usage(x509) & KU_DIGITAL_SIGNATURE) == 0) {
        return "The certificate's key usage doesn't allow a TLS server";
    }
    return can_be_shown(certificate) ? NULL : "A signature or a key in the chain is too weak";
}

int server_certificate_check(const char *certificate, const char *key, int64_t now_s,
                             struct arena *arena, struct server_pem *ret_pem, struct error *error)
{
    const struct server_pem given = {.certificate = certificate, .key = key};
    struct certificate *decoded;
    const char *fault;
    int rv;

    if (strlen(certificate) > SERVER_CERTIFICATE_SIZE_MAX ||
        strlen(key) > SERVER_CERTIFICATE_SIZE_MAX) {
        return error_set(error, ERROR_INVALID,
                         "The certificate and the key may have at most %d bytes each",
                         SERVER_CERTIFICATE_SIZE_MAX);
    }
    rv = server_certificate_decode(&given, &decoded, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    fault = find_fault(decoded, (time_t)now_s);
    rv = fault != NULL ? refuse(fault, error) : encode(decoded, arena, ret_pem, error);
    certificate_free(decoded);
    return rv;
}
