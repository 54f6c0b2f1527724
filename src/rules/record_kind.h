/* record_kind.h - the numbers of the kinds of records. records/kind.h describes each kind. */
#ifndef LBSTATE_RULES_RECORD_KIND_H
#define LBSTATE_RULES_RECORD_KIND_H

#include "entity/kinds.mapper.h"

#include <stdbool.h>

#define RECORD_NUMBER(NAME, name) RECORD_##NAME,

/* A number is kind= of the `client` directive in src/entity, less 1. Parents come before their
 * children. The change log stores these numbers, each as one digit. */
enum record_kind {
    KINDS(RECORD_NUMBER, RECORD_NUMBER) /* RECORD_PROJECT, RECORD_LOAD_BALANCER and so on. */
    RECORD_N_USED,
    RECORD_N_KINDS = 10, /* The change log and the watch have only the numbers below this. */
    RECORD_CLUSTER_GROUP = RECORD_N_KINDS, /* struct cluster_group_body */
    RECORD_SERVER,                         /* struct config_body */
    RECORD_CERTIFICATE,                    /* struct certificate_record */
    RECORD_N_NUMBERS
};

static inline bool record_kind_is_watched(enum record_kind kind)
{
    return kind < RECORD_N_KINDS;
}

#endif
