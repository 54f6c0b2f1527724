/* connection_row.h - one connection of a listen address, as lbtrafficd sends it to lbstated in the
 * answer to the RPC `listing`. A row is a JSON array, so that the longest list fits in an answer. */
#ifndef LBSTATE_RULES_CONNECTION_ROW_H
#define LBSTATE_RULES_CONNECTION_ROW_H

#include "base/json_writer.h"
#include "rules/ip.h"

#include <jansson.h>

/* An address with the family 0 is unknown. The texts are borrowed. */
struct connection_row {
    struct ip client;
    uint32_t client_hash; /* Tells unknown clients apart; 0 if CLIENT is known. */
    uint16_t client_port;
    uint16_t listen_port;
    struct ip target;
    struct ip source; /* The source that the target sees. */
    uint16_t target_port;
    uint16_t source_port;
    uint8_t protocol;    /* IPPROTO_TCP or IPPROTO_UDP. */
    const char *backend; /* "": the record is a forward, or no longer has the target. */
    const char *state;
    /* Several nodes may list a connection. The one with the lowest number serves it. */
    uint32_t silence_s;
    bool has_age;
    uint32_t age_s;
};

/* For qsort(): A and B are, or begin with, rows. Orders them by the client, and returns 0 for two
 * rows of the same connection. */
int connection_row_compare(const void *a, const void *b);

void connection_row_write(const struct connection_row *row, struct json_writer *w);

/* RET_ROW borrows its texts from ARRAY. A later release may append items. False: malformed. */
bool connection_row_read(const json_t *array, struct connection_row *ret_row);

/* Writes the members that the API has for ROW into the open object of W. */
void connection_row_write_members(const struct connection_row *row, struct json_writer *w);

/* Parses the filter `client`, which is an address or a subnet. */
bool connection_row_parse_clients(const char *text, struct ip_subnet *ret_subnet);

#endif
