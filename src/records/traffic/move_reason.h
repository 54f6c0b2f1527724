/* move_reason.h - why an address has left its holder, for the log and the history. A pure function. */
#ifndef LBSTATE_RECORDS_TRAFFIC_MOVE_REASON_H
#define LBSTATE_RECORDS_TRAFFIC_MOVE_REASON_H

#include "records/traffic/traffic_assign.h"

/* Returns a sentence about the former holder of MOVE, without its period. REQUEST has made MOVE, and the
 * result may be borrowed from its inputs. */
const char *move_reason_find(const struct traffic_move *move,
                             const struct store_assign_request *request);

#endif
