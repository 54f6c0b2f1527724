/* source.h - which address the backends of a record see as the source of connections. The keys are
 * traffic.source of the record and of its network, and the record's traffic.preserve_source. Pure
 * functions. */
#ifndef LBSTATE_RULES_SOURCE_H
#define LBSTATE_RULES_SOURCE_H

#include "base/error.h"
#include "base/string_map.h"

#define SOURCE_KEY          "traffic.source"
#define SOURCE_PRESERVE_KEY "traffic.preserve_source"
#define SOURCE_WORDS        "listen node client"

enum service_source {
    SOURCE_LISTEN,
    SOURCE_NODE, /* The holder's own address towards the backend. */
    SOURCE_CLIENT,
};

/* What the keys of one record or network say. A zeroed one says nothing. */
struct source_keys {
    bool is_set;
    enum service_source source; /* SOURCE_LISTEN unless IS_SET. */
    bool hides_client;          /* traffic.preserve_source is false. */
};

/* Takes the values of the two keys. "" and an invalid value count as a missing key. */
struct source_keys source_read(const char *source, const char *preserve_source);

/* Returns the source of a record whose network has the source OF_NETWORK. */
enum service_source source_resolve(struct source_keys of_record, enum service_source of_network);

/* ERROR_INVALID: the two keys in a record's CONFIG contradict each other. */
MUST_CHECK int source_check_keys(const struct string_map *config, struct error *error);

#endif
