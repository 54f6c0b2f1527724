#include "rules/records/certificate.h"

#include "base/buffer.h"
#include "base/json_read.h"
#include "base/random.h"
#include "rules/records/rights.h"
#include "rules/text.h"

#include <jansson.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/sha.h>
#include <openssl/x509.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#define PEM_BEGIN     "-----BEGIN CERTIFICATE-----"
#define PEM_END       "-----END CERTIFICATE-----"
#define PEM_LINE_SIZE 48 /* Bytes of DER in a line of 64 characters. */
#define BLANKS        " \t\r\n"

/* Of RSA with 2,048 bits, which Incus demands, too. */
#define SECURITY_BITS_MIN 112

static void format_hex(const unsigned char bytes[SHA256_DIGEST_LENGTH],
                       char out[CERTIFICATE_FINGERPRINT_SIZE])
{
    for (size_t i = 0; i < SHA256_DIGEST_LENGTH; i++) {
        snprintf(out + 2 * i, 3, "%02x", bytes[i]);
    }
}

static int hash(const void *bytes, size_t size, char out[CERTIFICATE_FINGERPRINT_SIZE],
                struct error *error)
{
    unsigned char digest[SHA256_DIGEST_LENGTH];

    if (SHA256(bytes, size, digest) == NULL) {
        ERR_clear_error();
        return error_set(error, ERROR_INTERNAL, "libcrypto can't compute a SHA-256");
    }
    format_hex(digest, out);
    return ERROR_NONE;
}

/* Appends the bytes of the SIZE characters at TEXT to OUT. False: they aren't base64. Unlike
 * libcrypto's decoders, this one stops at no character, so nothing can follow unnoticed. */
static bool decode_base64(const char *text, size_t size, struct buffer *out)
{
    static const char digits[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
    unsigned bits = 0;
    unsigned n_bits = 0;
    bool is_padded = false;

    for (size_t i = 0; i < size; i++) {
        const char *digit = memchr(digits, text[i], sizeof digits - 1);

        if (digit != NULL && !is_padded) {
            bits = (bits << 6 | (unsigned)(digit - digits)) & 0x3fff;
            n_bits += 6;
        } else if (text[i] == '=') {
            is_padded = true;
        } else if (memchr(BLANKS, text[i], strlen(BLANKS)) == NULL) {
            return false;
        }
        if (n_bits >= 8) {
            n_bits -= 8;
            buffer_append_char(out, (char)(bits >> n_bits & 0xff));
        }
    }
    return n_bits < 6;
}

/* -- Certificates ---------------------------------------------------------- */

static int refuse(const char *field, const char *reason, struct error *error)
{
    error_set(error, ERROR_INVALID, "%s: %s", field, reason);
    return error_in_field(error, "%s", field);
}

/* NULL: out of memory. */
static const char *format_pem(const unsigned char *der, size_t size, struct arena *arena)
{
    struct buffer pem = {0};
    const char *text;

    buffer_append_string(&pem, PEM_BEGIN "\n");
    for (size_t i = 0; i < size; i += PEM_LINE_SIZE) {
        unsigned char line[PEM_LINE_SIZE / 3 * 4 + 1];

        EVP_EncodeBlock(line, der + i, (int)(size - i < PEM_LINE_SIZE ? size - i : PEM_LINE_SIZE));
        buffer_printf(&pem, "%s\n", (const char *)line);
    }
    buffer_append_string(&pem, PEM_END "\n");
    text = buffer_failed(&pem) ? NULL : arena_memdup(arena, pem.data, pem.size);
    buffer_close(&pem);
    return text;
}

/* True: clients can sign a handshake of TLS 1.3 with KEY. */
static bool is_usable(const EVP_PKEY *key)
{
    char curve[32];

    if (EVP_PKEY_is_a(key, "EC")) {
        return EVP_PKEY_get_group_name(key, curve, sizeof curve, NULL) == 1 &&
               text_in_words(curve, "prime256v1 secp384r1 secp521r1");
    }
    return EVP_PKEY_is_a(key, "RSA") || EVP_PKEY_is_a(key, "RSA-PSS") ||
           EVP_PKEY_is_a(key, "ED25519");
}

static int inspect(const unsigned char *der, size_t size, int64_t *ret_expires_at,
                   struct error *error)
{
    const unsigned char *end = der;
    X509 *x509 = size == 0 ? NULL : d2i_X509(NULL, &end, (long)size);
    const EVP_PKEY *key = x509 == NULL ? NULL : X509_get0_pubkey(x509);
    struct tm date = {0};
    int rv = ERROR_NONE;

    if (key == NULL || end != der + size || ASN1_TIME_to_tm(X509_get0_notAfter(x509), &date) != 1) {
        rv = refuse("certificate", "expected one X.509 certificate", error);
    } else if (EVP_PKEY_get_security_bits(key) < SECURITY_BITS_MIN) {
        rv = refuse("certificate", "the key is too weak; RSA needs at least 2048 bits", error);
    } else if (!is_usable(key)) {
        rv = refuse("certificate", "expected a key of RSA, Ed25519, P-256, P-384 or P-521", error);
    } else {
        const time_t expires_at = timegm(&date);

        *ret_expires_at = expires_at > 0 ? (int64_t)expires_at : 1;
    }
    X509_free(x509);
    ERR_clear_error();
    return rv;
}

static int refuse_size(const char *field, int max, struct error *error)
{
    error_set(error, ERROR_INVALID, "%s: expected at most %d bytes", field, max);
    return error_in_field(error, "%s", field);
}

int certificate_read_der(const unsigned char *der, size_t size, struct arena *arena,
                         struct certificate *ret_certificate, struct error *error)
{
    struct certificate certificate = {.pem = NULL};
    int rv = size > CERTIFICATE_DER_SIZE_MAX
                 ? refuse_size("certificate", CERTIFICATE_DER_SIZE_MAX, error)
                 : inspect(der, size, &certificate.expires_at, error);

    if (rv == ERROR_NONE) {
        rv = hash(der, size, certificate.fingerprint, error);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    certificate.pem = format_pem(der, size, arena);
    if (certificate.pem == NULL) {
        return error_no_memory(error);
    }
    *ret_certificate = certificate;
    return ERROR_NONE;
}

int certificate_read_text(const char *text, struct arena *arena,
                          struct certificate *ret_certificate, struct error *error)
{
    size_t size;
    const char *start = text_trim(text, &size);
    struct buffer der = {0};
    int rv;

    if (size >= strlen(PEM_BEGIN PEM_END) && memcmp(start, PEM_BEGIN, strlen(PEM_BEGIN)) == 0 &&
        memcmp(start + size - strlen(PEM_END), PEM_END, strlen(PEM_END)) == 0) {
        start += strlen(PEM_BEGIN);
        size -= strlen(PEM_BEGIN PEM_END);
    }
    if (!decode_base64(start, size, &der)) {
        rv = refuse("certificate", "expected one certificate, as PEM or as base64 of DER", error);
    } else if (buffer_failed(&der)) {
        rv = error_no_memory(error);
    } else {
        rv = certificate_read_der((const unsigned char *)der.data, der.size, arena, ret_certificate,
                                  error);
    }
    buffer_close(&der);
    return rv;
}

bool certificate_is_fingerprint(const char *text)
{
    const size_t size = strspn(text, "0123456789abcdef");

    return size == CERTIFICATE_FINGERPRINT_SIZE - 1 && text[size] == '\0';
}

/* -- Tokens ---------------------------------------------------------------- */

int certificate_make_secret(char ret_secret[CERTIFICATE_SECRET_SIZE],
                            char ret_hash[CERTIFICATE_FINGERPRINT_SIZE], struct error *error)
{
    unsigned char bytes[SHA256_DIGEST_LENGTH];
    int rv = random_bytes(bytes, sizeof bytes, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    format_hex(bytes, ret_secret);
    OPENSSL_cleanse(bytes, sizeof bytes);
    return hash(ret_secret, strlen(ret_secret), ret_hash, error);
}

int certificate_read_token(const char *token, char ret_hash[CERTIFICATE_FINGERPRINT_SIZE],
                           struct error *error)
{
    const size_t size = strnlen(token, CERTIFICATE_TOKEN_SIZE_MAX + 1);
    struct buffer text = {0};
    json_t *json = NULL;
    const char *secret;
    int rv;

    if (size <= CERTIFICATE_TOKEN_SIZE_MAX && decode_base64(token, size, &text) && text.size > 0 &&
        !buffer_failed(&text)) {
        json = json_read(text.data, text.size, 0, NULL);
    }
    secret = json_string_value(json_object_get(json, "secret"));
    if (buffer_failed(&text)) {
        rv = error_no_memory(error);
    } else if (secret == NULL || !certificate_is_fingerprint(secret)) {
        rv = error_set(error, ERROR_FORBIDDEN, "The trust token is damaged or incomplete");
    } else {
        rv = hash(secret, strlen(secret), ret_hash, error);
    }
    json_decref(json);
    buffer_close(&text);
    return rv;
}

/* -- Records --------------------------------------------------------------- */

static bool has_control_character(const char *text)
{
    for (; *text != '\0'; text++) {
        if ((unsigned char)*text < ' ' || *text == 0x7f) {
            return true;
        }
    }
    return false;
}

bool certificate_has_additions(const struct certificate_record *record)
{
    return rights_type_parse(record->type) == RIGHTS_REGISTRATION;
}

int certificate_validate(const struct certificate_record *record, struct error *error)
{
    const enum rights_type type = rights_type_parse(record->type);

    if (strlen(record->name) > CERTIFICATE_NAME_SIZE_MAX) {
        return refuse_size("name", CERTIFICATE_NAME_SIZE_MAX, error);
    }
    if (has_control_character(record->name)) {
        return refuse("name", "expected no control characters", error);
    }
    if (strlen(record->description) > CERTIFICATE_DESCRIPTION_SIZE_MAX) {
        return refuse_size("description", CERTIFICATE_DESCRIPTION_SIZE_MAX, error);
    }
    if (type == RIGHTS_NONE) {
        return refuse("type", "expected client, read-only, registration or metrics", error);
    }
    if (type == RIGHTS_METRICS && record->restricted) {
        return refuse("restricted", "the metrics are about all projects", error);
    }
    if (type == RIGHTS_REGISTRATION && !record->restricted) {
        return refuse("restricted", "a certificate for registration is limited to its projects",
                      error);
    }
    if (record->n_projects > 0 && !record->restricted) {
        return refuse("projects",
                      "only a restricted certificate has projects; without \"restricted\" it would "
                      "reach all of them",
                      error);
    }
    if (record->n_projects > CERTIFICATE_PROJECTS_MAX) {
        error_set(error, ERROR_INVALID, "projects: expected at most %d, found %zu",
                  CERTIFICATE_PROJECTS_MAX, record->n_projects);
        return error_in_field(error, "projects");
    }
    return ERROR_NONE;
}
