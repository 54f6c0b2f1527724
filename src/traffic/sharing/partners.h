/* partners.h - asks the lbtrafficd of each other member for the changes of its direct connections, and
 * gives them to the keeper. The questions are inquiries, so they pass the members' TLS and need no leader.
 * The answers also have the open ports of passage_shares_ports(). It asks only while the keeper is active,
 * or that is true. All functions run on the loop. */
#ifndef LBSTATE_TRAFFIC_PARTNERS_H
#define LBSTATE_TRAFFIC_PARTNERS_H

#include "traffic/net/caller.h"
#include "traffic/sharing/keeper.h"

/* Private. */
struct partners {
    struct vips *vips; /* NULL: it is closed. */
    struct keeper *keeper;
    const char *socket;
    uv_timer_t timer;
    struct caller lister; /* Asks for the members. */
    uint64_t list_due_us;
    bool asks_flows;    /* The keeper was active at the last partners_advance(). */
    bool has_list;      /* The last such question was answered. */
    bool has_lost_list; /* It has failed, and the doubt waits no longer for it. */
    struct queue all;   /* Of struct partner. */
    size_t n_asked;     /* Questions for flows that are open. */
    uint64_t doubt_us;  /* Since then the node lacks flows. */
    unsigned n_doubts;  /* That of the VIPs. */
};

/* All arguments are borrowed. VIPS lacks flows from now on, until partners_advance() ends that.
 * PARTNERS must be closed after an error, too. ERROR_IO, ERROR_NO_MEMORY. */
MUST_CHECK int partners_open(struct partners *partners, uv_loop_t *loop, const char *socket,
                             struct vips *vips, struct keeper *keeper, struct error *error);

/* To be called before the VIPs are settled; cheap. */
void partners_advance(struct partners *partners);

/* Comes before keeper_close(). PARTNERS may be zeroed. It must live until the loop has ended, and then
 * needs partners_free(). */
void partners_close(struct partners *partners);
void partners_free(struct partners *partners);

#endif
