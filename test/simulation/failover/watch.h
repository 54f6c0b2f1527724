/* watch.h - the watches of an lbtrafficd. It takes the place of traffic/control/session/follower.c, and writes the
 * lines that the real client/collector.c reads. */
#ifndef LBSTATE_TEST_FAILOVER_WATCH_H
#define LBSTATE_TEST_FAILOVER_WATCH_H

#include "base/buffer.h"
#include "test/simulation/failover/store.h"

/* Has the connected watches deliver the newest revision soon. */
void watch_note_commit(void);

/* The lbstated of NODE has ended. */
void watch_note_end(struct node *node);

/* Returns the newest revision that the running lbtrafficd of NODE has got. 0: it has no records. */
int64_t watch_revision(const struct node *node);

/* Returns the record by which NODE serves ADDRESS. It is the newest one if its lbtrafficd has none. */
const struct record *watch_record(const struct node *node, const struct address *address);

/* Appends RECORD as /2.0 has it. */
void watch_write_record(struct buffer *out, const struct address *address,
                        const struct record *record);

#endif
