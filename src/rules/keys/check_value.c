#include "rules/keys/check_value.h"

#include "rules/ip.h"
#include "rules/text.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <stdlib.h>
#include <string.h>

#define ALPHANUMERIC "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789"
#define LABEL_MAX    63

#define PEM_BEGIN "-----BEGIN "

bool check_bytes_decode(const char *text, char out[CHECK_BYTES_MAX], size_t *ret_size)
{
    size_t size = 0;

    for (; *text != '\0' && size < CHECK_BYTES_MAX; size++) {
        if (text[0] != '\\') {
            out[size] = *text++;
        } else if (text[1] == 'r' || text[1] == 'n' || text[1] == '\\') {
            out[size] = (char)(text[1] == 'r' ? '\r' : text[1] == 'n' ? '\n' : '\\');
            text += 2;
        } else if (text[1] == 'x' && strspn(text + 2, "0123456789abcdefABCDEF") >= 2) {
            out[size] = (char)strtoul((const char[]){text[2], text[3], '\0'}, NULL, 16);
            text += 4;
        } else {
            return false;
        }
    }
    *ret_size = size;
    return *text == '\0';
}

/* Reads a final status and the blanks around it, and advances *TEXT. 0: there is none. */
static unsigned read_status(const char **text)
{
    const char *digits = *text + strspn(*text, " ");

    if (strspn(digits, "0123456789") != 3 || digits[0] < '2' || digits[0] > '5') {
        return 0;
    }
    *text = digits + 3 + strspn(digits + 3, " ");
    return (unsigned)strtoul(digits, NULL, 10);
}

/* False: LIST is invalid. */
static bool search_statuses(const char *list, unsigned status, bool *ret_is_found)
{
    *ret_is_found = false;
    do {
        unsigned first = read_status(&list);
        unsigned last = first;

        if (*list == '-') {
            list++;
            last = read_status(&list);
        }
        if (first == 0 || last < first) {
            return false;
        }
        *ret_is_found |= first <= status && status <= last;
    } while (*list++ == ',');
    return list[-1] == '\0';
}

bool check_statuses_have(const char *list, unsigned status)
{
    bool is_found;

    return search_statuses(list, status, &is_found) && is_found;
}

size_t check_dns_name_encode(const char *name, uint8_t out[CHECK_DNS_NAME_SIZE])
{
    size_t size = 0;

    for (name += strcmp(name, ".") == 0; *name != '\0'; name += *name == '.') {
        size_t label_size = strspn(name, ALPHANUMERIC "-_");

        if (label_size == 0 || label_size > LABEL_MAX ||
            size + 1 + label_size >= CHECK_DNS_NAME_SIZE) {
            return 0;
        }
        out[size] = (uint8_t)label_size;
        memcpy(out + size + 1, name, label_size);
        size += 1 + label_size;
        name += label_size;
    }
    out[size] = 0;
    return size + 1;
}

static bool is_port(const char *text)
{
    uint64_t port;

    return text[0] != '0' && config_parse_uint(text, UINT16_MAX, &port);
}

bool check_host_name(const char *host, char out[CHECK_NAME_MAX + 1])
{
    bool has_brackets = host[0] == '[';
    const char *name = host + has_brackets;
    size_t size = strcspn(name, has_brackets ? "]" : ":");
    uint8_t encoded[CHECK_DNS_NAME_SIZE];
    const char *rest;
    struct ip ip;

    if (size == 0 || (has_brackets && name[size] != ']')) {
        return false;
    }
    rest = name + size + has_brackets;
    size -= !has_brackets && name[size - 1] == '.';
    if (size == 0 || size > CHECK_NAME_MAX || name[size - 1] == '.' ||
        (*rest != '\0' && (*rest != ':' || !is_port(rest + 1)))) {
        return false;
    }
    memcpy(out, name, size);
    out[size] = '\0';
    return has_brackets ? strchr(out, ':') != NULL && ip_parse(out, &ip)
                        : check_dns_name_encode(out, encoded) > 0;
}

/* The path goes into a request line as it is, so it has only the characters of a URL's path and
 * query (RFC 3986). */
int check_value_path(const struct config_rule *rule, const char *value, struct error *error)
{
    (void)rule;
    if (strlen(value) > CHECK_PATH_MAX) {
        return error_set(error, ERROR_INVALID, "The HTTP path is longer than %d bytes",
                         CHECK_PATH_MAX);
    }
    if (value[0] != '/' || value[strspn(value, ALPHANUMERIC "-._~!$&'()*+,;=:@/?%")] != '\0') {
        return error_set(error, ERROR_INVALID,
                         "Invalid HTTP path %s: it must begin with \"/\", and have other "
                         "characters than those of a URL percent-encoded",
                         TEXT_QUOTED(value));
    }
    return ERROR_NONE;
}

/* The value comes last, because a long one is truncated. */
static int require(bool is_valid, const char *expected, const char *value, struct error *error)
{
    return is_valid ? ERROR_NONE
                    : error_set(error, ERROR_INVALID, "Expected %s, not %s", expected,
                                TEXT_QUOTED(value));
}

int check_value_port(const struct config_rule *rule, const char *value, struct error *error)
{
    (void)rule;
    return require(is_port(value), "a port from 1 to 65535", value, error);
}

int check_value_host(const struct config_rule *rule, const char *value, struct error *error)
{
    char name[CHECK_NAME_MAX + 1];

    (void)rule;
    return require(
        check_host_name(value, name),
        "a host name of at most 253 bytes or an address, with or without a port, such as "
        "example.org or [2001:db8::1]:8443",
        value, error);
}

int check_value_statuses(const struct config_rule *rule, const char *value, struct error *error)
{
    bool is_found;

    (void)rule;
    return require(strlen(value) <= CHECK_STATUSES_MAX && search_statuses(value, 0, &is_found),
                   "statuses from 200 to 599 in at most 64 bytes, such as 200,301-302", value,
                   error);
}

int check_value_bytes(const struct config_rule *rule, const char *value, struct error *error)
{
    char bytes[CHECK_BYTES_MAX];
    size_t size;

    (void)rule;
    return require(check_bytes_decode(value, bytes, &size),
                   "at most 1024 bytes, with no other escapes than \\r, \\n, \\\\ and \\xHH", value,
                   error);
}

int check_value_dns_name(const struct config_rule *rule, const char *value, struct error *error)
{
    uint8_t encoded[CHECK_DNS_NAME_SIZE];

    (void)rule;
    return require(check_dns_name_encode(value, encoded) > 0,
                   "a DNS name of at most 253 bytes, with at most 63 between two dots", value,
                   error);
}

/* Each block must be a certificate: everybody who may read the record would get a private key. For
 * the same reason no message quotes the value. */
int check_value_ca(const struct config_rule *rule, const char *value, struct error *error)
{
    size_t n_blocks = 0;
    size_t n_certificates = 0;
    X509 *certificate;
    BIO *text;

    (void)rule;
    if (strlen(value) > CHECK_CA_MAX) {
        return error_set(error, ERROR_INVALID, "The certificates have more than %d bytes",
                         CHECK_CA_MAX);
    }
    for (const char *at = strstr(value, PEM_BEGIN); at != NULL; at = strstr(at + 1, PEM_BEGIN)) {
        n_blocks++;
    }
    text = BIO_new_mem_buf(value, -1);
    if (text == NULL) {
        return error_no_memory(error);
    }
    /* With the empty password, an encrypted block causes no prompt. */
    while ((certificate = PEM_read_bio_X509(text, NULL, NULL, (char[]){""})) != NULL) {
        X509_free(certificate);
        n_certificates++;
    }
    BIO_free(text);
    ERR_clear_error();
    if (n_blocks == 0) {
        return error_set(error, ERROR_INVALID,
                         "Expected certificates as PEM text, not the name of a file");
    }
    if (n_certificates != n_blocks) {
        return error_set(error, ERROR_INVALID,
                         "A PEM block is damaged or isn't a certificate. Leave out private keys");
    }
    return ERROR_NONE;
}
