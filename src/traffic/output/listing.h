/* listing.h - answers the RPC `listing`: the connections of one listen address that this node
 * serves. The RPC `ending` also ends the translated ones. The functions and the callback run on
 * the loop.
 *
 * The answer is a struct rpc_listing with the array "connections" (rules/traffic/connection_row.h).
 *
 * A listing waits for the next round of the connection sync, and up to the question's "wait_ms" for
 * the flow reader's budget. So clients that ask in a loop share the passes, and add none. */
#ifndef LBSTATE_TRAFFIC_LISTING_H
#define LBSTATE_TRAFFIC_LISTING_H

#include "entity/rpc_body.h"
#include "traffic/control/direct/conn_sync.h"
#include "traffic/control/vip/vips.h"

struct listing;

struct listing_options {
    const struct vips *vips;
    struct conn_sync *conn_sync;
    struct json_writer *writer; /* Gets the members of the answer. */
    void *data;
    void (*done)(void *data); /* The answer is complete, and the listing is gone. */
};

/* Begins to answer QUESTION, which isn't used later. NULL: the answer is complete already, and DONE
 * isn't called. Otherwise DONE is called after this function has returned. */
struct listing *listing_start(const struct listing_options *options,
                              const struct rpc_question *question);

/* Makes LISTING end without using its options again. The loop frees it. */
void listing_cancel(struct listing *listing);

#endif
