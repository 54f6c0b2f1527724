/* state.h - the state of one listen address on this node, and the only function that changes it.
 * doc/development/traffic-protocol.md has the diagram. A part of sites.h. */
#ifndef LBSTATE_TRAFFIC_STATE_H
#define LBSTATE_TRAFFIC_STATE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct ip;
struct site;

/* The order matters for site_is_wanted() and site_is_answered(). */
enum site_state {
    SITE_IDLE,    /* It has no holder on a link: no record, none yet, or it is behind BGP. */
    SITE_BACKUP,  /* The store names another node. This one listens for its silence. */
    SITE_YIELDED, /* The store names this node, but another machine has the address. */

    /* The node should have the address, as its holder or as a stand-in. */
    SITE_FAULT,   /* It is the holder, and can't serve it. */
    SITE_PROBING, /* It waits for the detection of conflicts, the kernel, or a first check. */

    /* The link answers pings for the address. */
    SITE_IN_DOUBT, /* It answers no neighbour while another node may meet its challenges. */
    SITE_HOLDER,
    SITE_STAND_IN,
};

#define SITE_STATES (SITE_STAND_IN + 1)

/* Why a state changes. The texts are for the log. */
struct site_cause {
    const char *reason;

    /* NULL: the change is routine, and has the level debug. Otherwise the address moves between this
     * node and the machine with PEER_ID (witness_id_of()), which is logged under PEER_KEY. */
    const char *warning;
    const char *peer_key;
    uint64_t peer_id;
};

/* Embedded in the sites, and zeroed at first. */
struct site_states {
    size_t counts[SITE_STATES]; /* Read-only. The idle ones aren't counted. */

    /* May be set. It is told whether the node has ADDRESS, at least after each change. A passage through
     * SITE_IN_DOUBT changes nothing. */
    void (*on_has)(void *data, const struct ip *address, bool has);
    void *data;

    /* Private. */
    uint64_t log_period_us; /* The start of the time in which */
    unsigned n_logged;      /* so many warnings were logged. */
};

const char *site_state_name(enum site_state state);

/* Asserts that the diagram has the change, and logs it. If the node stops answering for SITE, the link
 * and the interface give the address up. Does nothing if SITE has STATE already. */
void site_enter(struct site *site, enum site_state state, struct site_cause cause);

#endif
