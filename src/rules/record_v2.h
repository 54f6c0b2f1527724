/* record_v2.h - the kinds of records that /2.0 serves, and their JSON. */
#ifndef LBSTATE_RULES_RECORD_V2_H
#define LBSTATE_RULES_RECORD_V2_H

#include "base/json_writer.h"
#include "mapper/json_type.h"

#include <stdbool.h>
#include <stddef.h>

/* Parents come before their children. The change log stores these numbers. */
enum record_kind {
    RECORD_PROJECT = 0,       /* struct project */
    RECORD_NETWORK = 1,       /* struct network */
    RECORD_LOAD_BALANCER = 2, /* struct network_load_balancer */
    RECORD_FORWARD = 3,       /* struct network_forward */
    RECORD_HOLDER = 4,        /* struct traffic_holder; only in the watch, as is the next */
    RECORD_HEALTH = 5,        /* struct traffic_health */
    RECORD_N_KINDS,           /* The change log and the watch have only the kinds above. */
    RECORD_CLUSTER_GROUP = RECORD_N_KINDS, /* struct cluster_group_body */
    RECORD_SERVER,                         /* struct config_body */
};

static inline bool record_kind_is_watched(enum record_kind kind)
{
    return kind < RECORD_N_KINDS;
}

/* "load-balancer". */
const char *record_kind_name(enum record_kind kind);

/* Returns false for an unknown kind. NAME need not end in a NUL. */
bool record_kind_parse(const char *name, size_t size, enum record_kind *ret_kind);

/* The generated table of the members that KIND has in /2.0. */
const struct json_type *record_v2_type(enum record_kind kind);

/* Writes OBJECT, the struct of KIND, as one JSON object without line breaks. Its revision must be
 * set, and of a network also project_name. */
void record_v2_write(struct json_writer *w, enum record_kind kind, const void *object);

#endif
