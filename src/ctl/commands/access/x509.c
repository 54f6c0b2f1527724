#include "ctl/commands/access/x509.h"

#include "client/fail.h"
#include "client/saved.h"
#include "ctl/folder.h"

#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/x509v3.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#define VALID_DAYS 3650 /* As in Incus. */

static bool add_extension(X509 *certificate, int id, const char *value)
{
    X509_EXTENSION *extension = X509V3_EXT_conf_nid(NULL, NULL, id, value);
    const bool ok = extension != NULL && X509_add_ext(certificate, extension, -1) == 1;

    X509_EXTENSION_free(extension);
    return ok;
}

/* The certificate is valid since yesterday, because the server's clock may be behind. */
static bool fill(X509 *certificate, EVP_PKEY *key)
{
    X509_NAME *name = X509_get_subject_name(certificate);
    uint64_t serial;

    return X509_set_version(certificate, X509_VERSION_3) == 1 &&
           RAND_bytes((unsigned char *)&serial, sizeof serial) == 1 &&
           ASN1_INTEGER_set_uint64(X509_get_serialNumber(certificate), serial | 1) == 1 &&
           X509_NAME_add_entry_by_txt(name, "CN", MBSTRING_ASC, (const unsigned char *)"lbctl", -1,
                                      -1, 0) == 1 &&
           X509_set_issuer_name(certificate, name) == 1 &&
           X509_time_adj_ex(X509_getm_notBefore(certificate), -1, 0, NULL) != NULL &&
           X509_time_adj_ex(X509_getm_notAfter(certificate), VALID_DAYS, 0, NULL) != NULL &&
           X509_set_pubkey(certificate, key) == 1 &&
           add_extension(certificate, NID_basic_constraints, "critical,CA:FALSE") &&
           add_extension(certificate, NID_ext_key_usage, "clientAuth") &&
           X509_sign(certificate, key, EVP_sha256()) > 0;
}

/* PEM is a BIO in memory, whose text ends with a line feed. */
static int save(const char *name, BIO *pem, struct lbstate_error *error)
{
    char *text;
    long size = BIO_get_mem_data(pem, &text);

    text[size - 1] = '\0';
    return folder_write(name, text, error);
}

static int make(struct lbstate_error *error)
{
    EVP_PKEY *key = EVP_EC_gen("P-256");
    X509 *certificate = X509_new();
    BIO *key_pem = BIO_new(BIO_s_secmem());
    BIO *certificate_pem = BIO_new(BIO_s_mem());
    struct lbstate_error ignored;
    int rv;

    if (key == NULL || certificate == NULL || key_pem == NULL || certificate_pem == NULL ||
        !fill(certificate, key) || PEM_write_bio_X509(certificate_pem, certificate) != 1 ||
        PEM_write_bio_PrivateKey(key_pem, key, NULL, NULL, 0, NULL, NULL) != 1) {
        rv = client_fail(error, LBSTATE_NO_MEMORY, "OpenSSL can't create a certificate");
    } else {
        rv = save(SAVED_KEY, key_pem, error);
    }
    if (rv == LBSTATE_OK) {
        rv = save(SAVED_CERTIFICATE, certificate_pem, error);
    }
    if (rv != LBSTATE_OK) {
        (void)folder_remove(SAVED_KEY, &ignored); /* The first error is the cause. */
    }
    BIO_free(certificate_pem);
    BIO_free(key_pem);
    X509_free(certificate);
    EVP_PKEY_free(key);
    return rv;
}

static X509 *parse(const char *pem)
{
    char no_password[] = "";
    BIO *text = BIO_new_mem_buf(pem, -1);
    X509 *certificate = text != NULL ? PEM_read_bio_X509(text, NULL, NULL, no_password) : NULL;

    BIO_free(text);
    return certificate;
}

static bool has_expired(const char *pem)
{
    X509 *certificate = pem != NULL ? parse(pem) : NULL;
    const bool has =
        certificate != NULL && X509_cmp_current_time(X509_get0_notAfter(certificate)) < 0;

    X509_free(certificate);
    return has;
}

bool x509_own_has_expired(void)
{
    struct lbstate_error ignored;
    char *pem = NULL;
    const bool has =
        saved_read_file(NULL, SAVED_CERTIFICATE, &pem, &ignored) == LBSTATE_OK && has_expired(pem);

    free(pem);
    return has;
}

bool x509_format_key(const char *pem, char out[REMOTE_FINGERPRINT_SIZE])
{
    X509 *certificate = parse(pem);
    const bool ok = certificate != NULL && remote_format_key(certificate, out);

    X509_free(certificate);
    return ok;
}

/* A server can't tell the user that, because it only sees a client that it doesn't trust. */
static int check_own(struct lbstate_error *error)
{
    char *pem = NULL;
    int rv = saved_read_file(NULL, SAVED_CERTIFICATE, &pem, error);
    const char *fault = NULL;

    if (pem == NULL || !folder_has(SAVED_KEY)) {
        fault = "lacks one of its two files";
    } else if (has_expired(pem)) {
        fault = "has expired";
    }
    free(pem);
    return rv == LBSTATE_OK && fault != NULL
               ? client_fail(error, LBSTATE_INVALID,
                             "lbctl's certificate %s. " FOLDER_HINT_TO_RENEW, fault)
               : rv;
}

int x509_make_own(bool *ret_is_new, struct lbstate_error *error)
{
    int lock = -1;
    /* Two commands at once could leave the key of one and the certificate of the other. */
    int rv = folder_lock(&lock, error);

    if (rv != LBSTATE_OK) {
        return rv;
    }
    *ret_is_new = !folder_has(SAVED_KEY) && !folder_has(SAVED_CERTIFICATE);
    rv = *ret_is_new ? make(error) : check_own(error);
    close(lock);
    return rv;
}

bool x509_append_certificate(struct buffer *out, const char *pem)
{
    X509 *certificate = parse(pem);
    BIO *copy = BIO_new(BIO_s_mem());
    const bool ok =
        certificate != NULL && copy != NULL && PEM_write_bio_X509(copy, certificate) == 1;

    if (ok) {
        char *text;
        long size = BIO_get_mem_data(copy, &text);

        buffer_append(out, text, (size_t)size);
    }
    BIO_free(copy);
    X509_free(certificate);
    return ok;
}

void x509_append_expiry(struct buffer *out, const char *pem)
{
    X509 *certificate = parse(pem);
    char text[32];
    struct tm end;

    if (certificate != NULL && ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &end) == 1) {
        buffer_append(out, text, strftime(text, sizeof text, "%Y/%m/%d %H:%M UTC", &end));
    }
    X509_free(certificate);
}
