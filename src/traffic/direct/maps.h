/* maps.h - reads and changes the kernel's maps of direct connections. The functions block, and have the
 * errors of nfnetlink.h. Lists are of struct note, of which the maps have the key, the target and SEEN_S. */
#ifndef LBSTATE_TRAFFIC_MAPS_H
#define LBSTATE_TRAFFIC_MAPS_H

#include "traffic/direct/note.h"
#include "traffic/kernel/loader.h"
#include "traffic/kernel/nfnetlink.h"

/* Each load of the rules fills this set, because the maps may lack connections then (netdev.nft). */
#define MAPS_RESTORING_SET "restoring"

enum map {
    MAP_FLOWS,   /* The rules add the connections that MAP_KEPT lacks. */
    MAP_KEPT,    /* Only lbtrafficd adds to it. Each packet renews its element. */
    MAP_ENDED,   /* The rules have moved these out of MAP_KEPT. */
    MAP_CLOSING, /* Any connection whose client has just closed it. */
};

struct maps {
    struct loader *loader;
    struct mnl_socket *socket;
    int64_t now_s; /* Monotonic. */
};

/* Gets a number that differs for each table that has had the maps. */
MUST_CHECK int maps_identify(const struct maps *maps, uint64_t *ret_table, struct error *error);

/* Tells the rules that the maps have all connections (MAPS_RESTORING_SET). */
MUST_CHECK int maps_end_restoring(const struct maps *maps, struct error *error);

struct map_reading {
    size_t
        n_strays; /* Elements of MAP_FLOWS that a single stray packet has made. They are left out. */
    bool has_more;
};

/* Appends the elements of MAP to OUT, which is empty, each once. One may be missed while the map
 * changes. The kernel's time grows with the square of their number. So it ends after about 8,000 of each
 * family, unless it is of MAP_KEPT. It may replace the socket, which is NULL if that fails. */
MUST_CHECK int maps_read(struct maps *maps, enum map map, struct buffer *out,
                         struct map_reading *ret_reading, struct error *error);

/* Appends the elements of MAP that have a key of WANTED to OUT, in that order. */
MUST_CHECK int maps_look_up(const struct maps *maps, enum map map, const struct buffer *wanted,
                            struct buffer *out, struct error *error);

/* Adds NOTES to MAP_KEPT, which must not have their keys with other targets. With RENEWS, those that it
 * has get their SEEN_S, and no packet misses them meanwhile. */
MUST_CHECK int maps_keep(const struct maps *maps, const struct buffer *notes, bool renews,
                         struct error *error);

/* MAP needn't have NOTES. No key may be among them twice. ERROR_CONFLICT: packets have added an
 * element of MAP_KEPT again and again. */
MUST_CHECK int maps_delete(const struct maps *maps, enum map map, const struct buffer *notes,
                           struct error *error);

#endif
