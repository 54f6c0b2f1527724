/* check_value.h - the syntax of the texts of a health check. lbstated refuses what lbtrafficd can't
 * read, because both use these functions. */
#ifndef LBSTATE_RULES_CHECK_VALUE_H
#define LBSTATE_RULES_CHECK_VALUE_H

#include "rules/keys/config_key.h"

/* All in bytes. */
#define CHECK_PATH_MAX     1024
#define CHECK_STATUSES_MAX 64
#define CHECK_BYTES_MAX    1024 /* Of healthcheck.send and .expect, where an escape is one byte. */
#define CHECK_NAME_MAX     253  /* Of a DNS name, without a final dot. */
#define CHECK_CA_MAX       16384

#define CHECK_PATH_DEFAULT     "/"
#define CHECK_STATUSES_DEFAULT "200-399"

#define CHECK_DNS_NAME_SIZE (CHECK_NAME_MAX + 2) /* In a DNS message. */

/* Replaces the escapes \r, \n, \\ and \xHH. False: TEXT has another one, or is too long. */
bool check_bytes_decode(const char *text, char out[CHECK_BYTES_MAX], size_t *ret_size);

/* LIST is like "200,301-302". An invalid one has no status. */
bool check_statuses_have(const char *list, unsigned status);

/* Writes the name or address of a Host header, without port, brackets and final dot. False: HOST is
 * invalid. */
bool check_host_name(const char *host, char out[CHECK_NAME_MAX + 1]);

/* Writes NAME as a DNS message has it, and returns its size. 0: it is invalid. */
size_t check_dns_name_encode(const char *name, uint8_t out[CHECK_DNS_NAME_SIZE]);

/* For tables of keys. ERROR_INVALID; ERROR_NO_MEMORY. */
MUST_CHECK int check_value_path(const struct config_rule *rule, const char *value,
                                struct error *error);
MUST_CHECK int check_value_port(const struct config_rule *rule, const char *value,
                                struct error *error);
MUST_CHECK int check_value_host(const struct config_rule *rule, const char *value,
                                struct error *error);
MUST_CHECK int check_value_statuses(const struct config_rule *rule, const char *value,
                                    struct error *error);
MUST_CHECK int check_value_ca(const struct config_rule *rule, const char *value,
                              struct error *error);
MUST_CHECK int check_value_bytes(const struct config_rule *rule, const char *value,
                                 struct error *error);
MUST_CHECK int check_value_dns_name(const struct config_rule *rule, const char *value,
                                    struct error *error);

#endif
