/* moves.h - logs the addresses that the leader has moved, each with its reason. On the loop. */
#ifndef LBSTATE_API_TRAFFIC_MOVES_H
#define LBSTATE_API_TRAFFIC_MOVES_H

#include "records/traffic/traffic_assign.h"

/* Lines of one sweep. Further ones get the level debug. */
#define MOVES_LOGGED_MAX 200

/* Valid when zeroed. */
struct moves {
    size_t n_moved;
    size_t n_stranded;
};

/* Logs the moves of DONE, which is committed, and counts them. */
void moves_log(struct moves *moves, const struct store_assign_request *done);

/* Logs the counts at the end of a sweep, and zeroes them. */
void moves_sum_up(struct moves *moves);

#endif
