/* latency.h - measures the network and the disk, and chooses Raft's timeouts from them.
 *
 * The engine has one parameter, the network's latency L. An idle leader sends a heartbeat every 4
 * L. A voter that hears nothing for 16.5 L starts an election (engine/extensions/failover.h). A
 * small L replaces a silent leader sooner, but each heartbeat wakes all members, and a delayed one
 * must not start an election. Heartbeats are delayed by:
 *
 *   the network  Half a round trip for each heartbeat. A leader steps down if no majority answers
 *                within 15 L. An answer takes a round trip and a write to the follower's disk.
 *   the disk     A voter flushes twice (term, vote) before it answers a request for its vote. The
 *                engine does nothing else meanwhile.
 *   the machine  On a busy one the engine's thread may wait some 10 ms, rarely 50 or 100.
 *
 * L is chosen so that 15 L = 10 * (round trip + 2 flushes): the shortest timeout allows ten usual
 * rounds. L is at least 30: an idle member then uses less than half a percent of a processor, a
 * silent leader is replaced after 500 ms, and a heartbeat may be 375 ms late. L is at most
 * 200, a timeout of 3.3 s: a disk or network that needs more is broken.
 *
 * Each member has its own L, from its own disk and its own round trips. The leader's heartbeats
 * follow the smallest L of all members. While the node runs, L is adapted to the network, and raised
 * if elections keep failing (cluster/timing.c). */
#ifndef LBSTATE_CLUSTER_LATENCY_H
#define LBSTATE_CLUSTER_LATENCY_H

#include "base/error.h"
#include "node/state_dir.h"
#include "tunnel/directory.h"
#include "tunnel/tunnel.h"

#include <stdint.h>

#define LATENCY_MIN_MS 30
#define LATENCY_MAX_MS 200

#define LATENCY_PROBES     20     /* Timed flushes; fewer on a slow disk, and on a fast one. */
#define LATENCY_PROBE_US   200000 /* No probe begins later than this after the first one. */
#define LATENCY_PROBE_SIZE 4096   /* Bytes: a page, the smallest write of the engine. */

/* Measures how long a small write to disk takes: appends to a temporary file in DIR and returns
 * the 90th percentile. Blocks. ERROR_IO, ERROR_NO_SPACE. */
MUST_CHECK int latency_measure_disk(const struct state_dir *dir, uint64_t *ret_us,
                                    struct error *error);

/* The longest wait for a member. A longer round trip means a broken network. */
#define LATENCY_NETWORK_US 1000000

/* Returns the longest round trip, in microseconds, to the members in the directory except OWN_ID;
 * 0: none can be reached. The kernel measures it on new links. Blocks until all members have
 * answered, or for LATENCY_NETWORK_US if one is silent. */
uint64_t latency_measure_network(struct tunnel *tunnel, struct directory_holder *holder,
                                 uint64_t own_id);

/* Returns the 90th percentile of N > 0 times. Sorts TIMES_US. */
uint64_t latency_percentile_90(uint64_t *times_us, unsigned n);

/* Returns L for node_options.latency_ms. DISK_US is the result of latency_measure_disk(). RTT_US is
 * the longest round trip to another member; 0: unknown, or there is no other member. */
unsigned latency_choose(uint64_t disk_us, uint64_t rtt_us);

/* Like latency_choose(), but without the lower limit LATENCY_MIN_MS, which only saves work. With a
 * smaller L than this, members would hold elections without need. */
unsigned latency_needed(uint64_t disk_us, uint64_t rtt_us);

/* The leader assumes this L for a member that hasn't sent its own. Versions that don't send L
 * choose at least this value. */
#define LATENCY_UNSENT_MS 10

#endif
