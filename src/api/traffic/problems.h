/* problems.h - what keeps clients from being served, and what may do so later. The status and the
 * metrics get all their verdicts from here (doc/development/traffic-protocol.md). */
#ifndef LBSTATE_API_TRAFFIC_PROBLEMS_H
#define LBSTATE_API_TRAFFIC_PROBLEMS_H

#include "api/traffic/problem_list.h"
#include "api/traffic/roster.h"

struct problems_request {
    struct store_summary_request summary; /* First, for store_traffic_summarize(). */

    /* Inputs. */
    struct roster roster;
    struct store_size size;
    bool is_own_view;   /* No leader has answered. */
    bool omits_cluster; /* No warnings about lbstated, its copies and the database are wanted. */

    struct traffic_problems problems; /* Output; in the request's arena, and in the roster. */
    /* Output: an enum offer_rank for each listed address and each member of the summary. */
    uint8_t listed_ranks[TRAFFIC_LISTED_MAX][MEMBERS_MAX];
    /* Output, for each member of the summary: the name of the one member that answers for all
     * addresses that this one doesn't serve, or NULL. */
    const char *stand_ins[MEMBERS_MAX];
    /* Outputs, in the same order. */
    bool is_idle[MEMBERS_MAX];      /* Stand-ins have all its addresses on links. */
    bool lacks_health[MEMBERS_MAX]; /* It is unknown what its checks find now. */
};

/* For store_request.run of a read. It also fills the summary. Errors are those of the store. */
MUST_CHECK int problems_find(struct store_request *request, struct store_tx *tx,
                             struct error *error);

#endif
