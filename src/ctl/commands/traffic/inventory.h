/* inventory.h - the load balancers and forwards of a command's networks, with their holders and their
 * health. A watch brings them, so they are of one moment, and can follow later changes. */
#ifndef LBSTATE_CTL_INVENTORY_H
#define LBSTATE_CTL_INVENTORY_H

#include "base/buffer.h"
#include "ctl/commands/traffic/traffic_read.h"
#include "ctl/ctl.h"
#include "lbstate/watch.h"

#include <jansson.h>
#include <netinet/in.h>

struct inventory_network {
    char *project;
    char *name;
    bool is_served;
    bool is_bgp;
};

/* A listen address. Each record may be NULL, and all are after a delete. */
struct inventory_entry {
    const struct inventory_network *network;
    char *address;
    struct lbstate_load_balancer *lb;
    struct lbstate_forward *forward;
    struct lbstate_holder *holder;
    struct lbstate_health *health;
    char *line;              /* Of the watch, with LB; only if the inventory keeps lines. */
    int64_t states_revision; /* The backends of LB have had their targets and states since then. */

    /* Set by own_view_apply(). */
    bool is_outdated;     /* The targets in HEALTH may be, so OFFLINE counts instead. */
    bool is_unheard;      /* The lbtrafficd of the holder, or of its stand-in, is. */
    bool has_all_offline; /* OFFLINE is complete. */
    const struct lbstate_health *offline; /* Only offline targets, in OWN_STATUS; may be NULL. */
    const char *stand_in;                 /* NULL: none. */
};

/* Begins zeroed, apart from the first three members. */
struct inventory {
    struct ctl *ctl;
    bool keeps_lines;
    /* Borrowed; as endpoint_parse_address() has it. Only the records that have or have had this target
     * get an entry. NULL: all do. */
    const struct in6_addr *host;

    /* Read-only. An entry keeps its index, but an event may move the array and free its records. */
    struct inventory_entry *entries;
    size_t n_entries;
    int64_t revision;
    struct lbstate_error disconnection; /* Its code is LBSTATE_OK while the watch is connected. */
    struct status_reading own_status;   /* Set by own_view_apply(); may be none. */

    /* Private. */
    struct buffer entry_memory;
    struct inventory_network *networks;
    size_t n_networks;
    json_t *indexes; /* Of networks and entries. */
    struct lbstate_watch_options options;
    struct lbstate_watch *watch;
};

/* Reads the networks of the project, or with --all-projects of all. NETWORK, unless it is NULL,
 * selects one of them, and is borrowed. With --local it needs no leader. The errors are those of lbstate_call() and
 * lbstate_watch_next(). INVENTORY must be closed after an error, too. */
int inventory_open(struct inventory *inventory, const char *network, struct lbstate_error *error);

void inventory_close(struct inventory *inventory);

/* Applies changes until the next pause in them, which comes at least once a second, or until
 * DEADLINE_US. A lost connection is no error. The errors are those of lbstate_watch_next(), except
 * LBSTATE_TIMEOUT. */
int inventory_follow(struct inventory *inventory, uint64_t deadline_us,
                     struct lbstate_error *error);

/* PROJECT counts only with --all-projects. NULL: there is no such entry. */
const struct inventory_entry *inventory_find(const struct inventory *inventory, const char *project,
                                             const char *network, const char *address);

/* Appends "lan 192.0.2.80", escaped, after the project unless that is the default. */
void inventory_append_place(struct buffer *out, const struct inventory_entry *entry);

/* Returns the value of KEY in a record's config; "" if it isn't there. */
const char *inventory_config(const struct lbstate_pair *config, size_t n_config, const char *key);

#endif
