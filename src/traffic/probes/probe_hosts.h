/* probe_hosts.h - tells a dead host from one whose UDP port is only silent.
 *
 * The host gets an echo request from the node's address. Many hosts ignore those. So a missing reply
 * counts only if the host has replied before, if its TCP ports have fallen silent, too, or if it
 * doesn't answer ARP or neighbour discovery either. */
#ifndef LBSTATE_TRAFFIC_PROBE_HOSTS_H
#define LBSTATE_TRAFFIC_PROBE_HOSTS_H

#include "traffic/net/probe_target.h"

#include <uv.h>

struct probe_hosts;
struct probe_host;

/* Returns an empty table of probed hosts. */
struct probe_hosts *probe_hosts_new(uv_loop_t *loop);

/* All hosts must be released. The loop frees the memory. */
void probe_hosts_free(struct probe_hosts *hosts);

/* Returns a counted reference to the host with ADDRESS, which is added if new. */
struct probe_host *probe_hosts_take(struct probe_hosts *hosts, const struct ip *address);
void probe_host_release(struct probe_host *host);

/* Stores for probe_host_is_dead() whether a TCP probe of TARGET has got any answer. Does nothing
 * unless someone has a reference to TARGET's host from probe_hosts_take(). */
void probe_hosts_note_tcp(struct probe_hosts *hosts, const struct probe_target *target,
                          bool has_answered);

/* Pings HOST, unless it was pinged after SINCE_MS, by the loop's clock. The first ping of a host
 * never heard from also makes the kernel look up its MAC address. Returns 0 or an errno value. */
int probe_host_ping(struct probe_host *host, uint64_t since_ms);

/* True: HOST doesn't answer ARP, or it is expected to answer pings but has answered neither a ping
 * nor TCP after SINCE_MS. IS_EXPECTED: expect a reply even if HOST has never answered a ping. */
bool probe_host_is_dead(struct probe_host *host, uint64_t since_ms, bool is_expected);

#endif
