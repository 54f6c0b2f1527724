/* traffic_watch.h - the VIPs of the member 1 in traffic_world.h, and the lines of their watch. In
 * JSON, an apostrophe stands for a quotation mark. */
#ifndef LBSTATE_TEST_TRAFFIC_WATCH_H
#define LBSTATE_TEST_TRAFFIC_WATCH_H

#include "test/unit/traffic/traffic_world.h"
#include "traffic/control/bgp/advertisement.h"
#include "traffic/control/failover/vip_failover.h"
#include "traffic/control/vip/vips.h"

#define VIP    "192.0.2.80"
#define MINE   "'member_id':1"
#define THEIRS "'member_id':2"

extern struct vips vips;

/* *STATE is the adopted address, or NULL. */
int set_up(void **state);
int tear_down(void **state);

/* Adds a line to the next revision. FIELDS are the record's; NULL deletes it. */
void line(const char *kind, const char *network, const char *name, const char *fields);
void network(const char *name, const char *fields);
void put(const char *kind, const char *fields); /* For VIP in the network lan. */
void mark(const char *type);

/* Collects the lines up to a mark, without applying them. The type 0: there is no event. */
struct lbstate_watch_event next_event(void);

/* Settles the VIPs, and compares what they have done. NULL: anything. */
void expect(const char *transcript);

/* Each of these causes an event, and then calls expect(). */
void deliver(const char *transcript);
void finish_commit(const char *failure, const char *transcript);
void yield_to(uint64_t member_id, const char *transcript);
void tick(struct silence silence, const char *transcript);

/* Returns a private claim of VIP. */
struct frame frame_from(uint64_t member_id, enum claim_priority priority);

/* Returns the silence of a whole machine. */
struct silence gone_for(uint64_t ms);

/* It closes BODY. */
void assert_has(struct buffer *body, const char *part);
void assert_lease_has(const char *part);

#endif
