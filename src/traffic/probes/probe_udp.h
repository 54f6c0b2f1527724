/* probe_udp.h - probes UDP ports by datagrams that need no answer. An ICMP error fails a probe; an answer or
 * silence passes it.
 *
 * Waiting for an error takes long, so all probes of a family and source share one socket. A host sends
 * about one ICMP error a second, and drops the others. So a second after each error, the datagrams
 * whose errors the host may have dropped are sent again. */
#ifndef LBSTATE_TRAFFIC_PROBE_UDP_H
#define LBSTATE_TRAFFIC_PROBE_UDP_H

#include "traffic/probes/probe_source.h"

#include <uv.h>

struct udp_prober;
struct udp_probe;

/* Returns a prober whose datagrams come from SOURCE, or from the node's own address if SOURCE's
 * address has the family 0. SOURCE's translator is borrowed. */
struct udp_prober *udp_prober_new(uv_loop_t *loop, struct probe_source source);

/* All probes must have been freed. The memory is freed later, by the loop. */
void udp_prober_free(struct udp_prober *prober);

/* Call it when TARGET has sent an ICMP error to a client with PROBER's source address. For a few
 * seconds, unanswered probes of TARGET then fail, as its host may rate-limit further errors. */
void udp_prober_note_refusal(struct udp_prober *prober, const struct probe_target *target);

/* Returns an idle probe of TARGET that waits SILENCE_MS for a reply. PAYLOAD (healthcheck.send, or
 * NULL) is borrowed. ON_RESULT must not stop or free a probe. */
struct udp_probe *udp_probe_new(struct udp_prober *prober, const struct probe_target *target,
                                const char *payload, uint32_t silence_ms,
                                void (*on_result)(void *data, const struct probe_result *result),
                                void *data);

/* Both functions cancel a running PROBE without calling ON_RESULT. PROBE may be NULL. */
void udp_probe_stop(struct udp_probe *probe);
void udp_probe_free(struct udp_probe *probe);

/* Returns and consumes the errno value of an ICMP error that came after PROBE had stopped waiting,
 * as the error for a dead host does. 0: there is none. PROBE may be NULL. */
int udp_probe_take_late_error(struct udp_probe *probe);

/* Sends the datagram. ON_RESULT follows, but not before this returns. Then PROBE can start again. */
void udp_probe_start(struct udp_probe *probe);

#endif
