/* ruleset.h - loads the chains and rules of the .nft files (tables.h), through libnftables.
 *
 * They are the same for all records, which are only elements (element.h). Only the values of idle timeouts
 * come from records (timeouts.h). The functions block.
 * Errors: ERROR_IO with nft's message, ERROR_NO_MEMORY. */
#ifndef LBSTATE_TRAFFIC_RULESET_H
#define LBSTATE_TRAFFIC_RULESET_H

#include "base/error.h"
#include "traffic/direct/entrances.h"
#include "traffic/flows/timeouts.h"
#include "traffic/host/bridges.h"
#include "traffic/net/socket_marks.h"

/* Its family is inet. The table for direct return has the same name, and the family netdev. So has the one
 * for mute.h, with the family arp. */
#define RULESET_TABLE "lbstate"

/* That of the chain translate_prerouting. The first chain that translates a flow decides. */
#define RULESET_TRANSLATION_PRIORITY (-110)

/* The node's own clients are translated only while this set has their protocol family. Elements
 * expire, so a node whose daemon is dead sends its clients to the new holder. The table for direct return
 * has such a set of protocols. */
#define RULESET_ALIVE_SET "alive"
#define RULESET_ALIVE_S   15

/* The questions of detours.h that the rules have noted; see RULESET_QUESTION. */
#define RULESET_DETOURS_SET "detours"

struct own_forwarding;

/* The rules that cost packets some time, and so are left out on a node that doesn't need them. */
struct ruleset_extras {
    bool has_own_targets;  /* Those that look into SET_VISITORS. */
    bool has_floating;     /* Those that look into SET_FLOATING. */
    bool has_bgp;          /* The one that shields offered addresses, and those of too_big.h. */
    bool has_mute;         /* Those of mute.h. */
    bool has_barriers;     /* Those of barriers.h. */
    bool has_source_pools; /* Those of source_slots.h. */
    bool has_affinity;     /* Those of affinity.nft. */
    bool has_connection_events; /* Those of connection_events.h. */

    const struct own_forwarding *own_forwarding; /* Borrowed for a load. May be NULL. */

    const struct timeouts *timeouts; /* Borrowed for a load. NULL: flows get those of the host. */
    const char *timeout_objects;     /* The same. The existing ones, for timeouts_define(). */
};

struct mnl_socket;
struct ruleset;

/* Call it while the process has few descriptors: libnftables passes its socket to select(), which
 * aborts for one above 1,023. The same holds for ruleset_check().
 * ERROR_CONFLICT, also from ruleset_check(): libnftables is too old. ERROR_IO, ERROR_NO_MEMORY. */
MUST_CHECK int ruleset_open(struct ruleset **ret_ruleset, struct error *error);

/* RULESET may be NULL. */
void ruleset_close(struct ruleset *ruleset);

/* Creates the table, or replaces its rules in one transaction. The sets and chains that the new rules don't
 * declare are deleted. The elements of the others stay. BRIDGES may be NULL. */
MUST_CHECK int ruleset_load(struct ruleset *ruleset, const struct bridges *bridges,
                            struct ruleset_extras extras, struct error *error);

/* Replaces the whole table by one without elements. */
MUST_CHECK int ruleset_replace(struct ruleset *ruleset, const struct bridges *bridges,
                               struct ruleset_extras extras, struct error *error);

/* As those two, for the table for direct return. The maps of flows stay, unless it REPLACES. */
MUST_CHECK int ruleset_load_direct(struct ruleset *ruleset, const struct entrances *entrances,
                                   bool replaces, struct error *error);

/* Creates the table of the family arp, or replaces its rules. The elements stay. */
MUST_CHECK int ruleset_load_arp(struct ruleset *ruleset, struct error *error);

/* Asks the kernel whether it would accept the rules of one table. */
MUST_CHECK int ruleset_check(bool is_direct, struct error *error);

/* The same for the table inet with the rules of timeouts.h, which the other check leaves out. */
MUST_CHECK int ruleset_check_timeouts(struct error *error);

/* These delete all tables, or that for direct return. They succeed also if there is none, and have the
 * errors of nfnetlink.h. */
MUST_CHECK int ruleset_delete(struct mnl_socket *socket, struct error *error);
MUST_CHECK int ruleset_delete_direct(struct mnl_socket *socket, struct error *error);

#endif
