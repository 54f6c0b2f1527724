/* etag.h - ETags as Incus computes them: the SHA-256 of a JSON array of the fields that a client
 * may change, in Go's encoding (HTML escapes, sorted config, a line feed at the end). */
#ifndef LBSTATE_RULES_ETAG_H
#define LBSTATE_RULES_ETAG_H

#include "base/buffer.h"
#include "base/error.h"
#include "entity/network.h"
#include "entity/project.h"
#include "mapper/json_type.h"

#include <stdbool.h>

#define ETAG_SIZE 65 /* 64 hexadecimal digits and a NUL; without quotes. */

/* TYPE is the table of /1.0 for RECORD. A load balancer has [listen_address, description, config,
 * backends, ports], and a forward the same without backends. Empty lists are []. */
MUST_CHECK int etag_record(const struct json_type *type, const void *record, char out[ETAG_SIZE],
                           struct error *error);
/* [name, managed (true), type, description, config]. */
MUST_CHECK int etag_network(const struct network *network, char out[ETAG_SIZE],
                            struct error *error);
/* [description, config]. */
MUST_CHECK int etag_project(const struct project *project, char out[ETAG_SIZE],
                            struct error *error);
/* The config of the server, without an array. */
MUST_CHECK int etag_config(const struct string_map *config, char out[ETAG_SIZE],
                           struct error *error);

/* Computes the ETag of any JSON in BUFFER, which must be written with escape_html. Appends a line
 * feed to BUFFER. */
MUST_CHECK int etag_text(struct buffer *buffer, char out[ETAG_SIZE], struct error *error);

/* Compares ETAG with IF_MATCH, the header's value; its quotes are ignored. NULL: no check.
 * ERROR_PRECONDITION: `ETag doesn't match: <ours> vs <theirs>`. */
MUST_CHECK int etag_check(const char *etag, const char *if_match, struct error *error);

#endif
