/* reconnect_watch.h - deletes the flows that reconnects.nft has put into RECONNECTS_SET.
 *
 * Each flow is deleted by its tuple, so the cost doesn't grow with the node's other flows.
 * Runs on the loop. */
#ifndef LBSTATE_TRAFFIC_RECONNECT_WATCH_H
#define LBSTATE_TRAFFIC_RECONNECT_WATCH_H

#include "traffic/dataplane/flows/flow_reader.h"

/* All members are private. */
struct reconnect_watch {
    struct flow_reader *reader;
    struct flow_poller poller;
    struct flow_reader_request request;
};

/* Polls RECONNECTS_SET until READER has closed. WATCH must last as long. */
void reconnect_watch_start(struct reconnect_watch *watch, struct flow_reader *reader);

#endif
