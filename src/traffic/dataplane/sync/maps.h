/* maps.h - reads and changes the nftables maps of DSR connections. The functions block, and fail as
 * in nfnetlink.h. Each buffer is a list of struct note; the maps store key, target and SEEN_S. */
#ifndef LBSTATE_TRAFFIC_MAPS_H
#define LBSTATE_TRAFFIC_MAPS_H

#include "traffic/dataplane/direct/note.h"
#include "traffic/dataplane/netlink/nfnetlink.h"
#include "traffic/dataplane/ruleset/loader.h"

/* While this set has an element, the rules drop TCP segments of connections that no map has. */
#define MAPS_RESTORING_SET "restoring"

enum map {
    MAP_FLOWS,   /* New connections, which the rules add if MAP_KEPT lacks them. */
    MAP_KEPT,    /* Connections from the sync table. Each packet restarts the element's timeout. */
    MAP_ENDED,   /* Ended connections, which the rules have moved here from MAP_KEPT. */
    MAP_CLOSING, /* Connections whose client has just sent a FIN or a reset. */
};

struct maps {
    struct loader *loader;
    struct mnl_socket *socket;
    int64_t now_s;
};

/* Gets the handle of the nftables table, which changes when the table is created anew. */
MUST_CHECK int maps_identify(const struct maps *maps, uint64_t *ret_table, struct error *error);

/* Empties MAPS_RESTORING_SET, which tells the rules that the maps have all connections. */
MUST_CHECK int maps_end_restoring(const struct maps *maps, struct error *error);

struct map_reading {
    size_t n_strays; /* Elements of MAP_FLOWS that were skipped, as they saw only one packet. */
    bool has_more;
};

/* Fills the empty OUT with the elements of MAP, without duplicates. May miss some while the map
 * changes. A dump takes quadratic time, so it stops after about 8,000 elements of each family,
 * except for MAP_KEPT. May replace MAPS->socket, which is NULL if reopening fails. */
MUST_CHECK int maps_read(struct maps *maps, enum map map, struct buffer *out,
                         struct map_reading *ret_reading, struct error *error);

/* Looks up each key of WANTED in MAP, and appends the elements found to OUT, in the same order. */
MUST_CHECK int maps_look_up(const struct maps *maps, enum map map, const struct buffer *wanted,
                            struct buffer *out, struct error *error);

/* Adds NOTES to MAP_KEPT, which must not have their keys with other targets. With RENEWS, existing
 * elements are replaced atomically, so that they get the SEEN_S of NOTES. */
MUST_CHECK int maps_keep(const struct maps *maps, const struct buffer *notes, bool renews,
                         struct error *error);

/* Deletes NOTES from MAP, and ignores missing ones. NOTES must have no duplicate key.
 * ERROR_CONFLICT: packets keep adding an element to MAP_KEPT again. */
MUST_CHECK int maps_delete(const struct maps *maps, enum map map, const struct buffer *notes,
                           struct error *error);

#endif
