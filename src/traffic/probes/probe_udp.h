/* probe_udp.h - probes UDP ports by datagrams that need no answer. An ICMP error fails a probe; an answer or
 * silence passes it.
 *
 * Silence takes long, so all probes of a family and source share one socket. A host sends about one ICMP error
 * a second, and drops the others. So after each of its errors the datagrams that may have met that
 * limit are sent again, a second later. */
#ifndef LBSTATE_TRAFFIC_PROBE_UDP_H
#define LBSTATE_TRAFFIC_PROBE_UDP_H

#include "traffic/probes/probe_source.h"

#include <uv.h>

struct udp_prober;
struct udp_probe;

/* The address of SOURCE may have the family 0 for the node's own. Its translator is borrowed. Returns
 * NULL without memory. */
struct udp_prober *udp_prober_new(uv_loop_t *loop, struct probe_source source);

/* There must be no probe. The loop frees the memory. */
void udp_prober_free(struct udp_prober *prober);

/* TARGET has lately sent an error to somebody with the source of PROBER. For a few seconds silence
 * then fails its probes, because the host may have no error left for them. */
void udp_prober_note_refusal(struct udp_prober *prober, const struct probe_target *target);

/* PAYLOAD is borrowed: the text of healthcheck.send, or NULL. ON_RESULT must not stop or free a probe. NULL: out of memory. */
struct udp_probe *udp_probe_new(struct udp_prober *prober, const struct probe_target *target,
                                const char *payload, uint32_t silence_ms,
                                void (*on_result)(void *data, const struct probe_result *result),
                                void *data);

/* After these no result follows. PROBE may be NULL. */
void udp_probe_stop(struct udp_probe *probe);
void udp_probe_free(struct udp_probe *probe);

/* Takes one of the errors that have come after a datagram of PROBE was given up, as that for a dead
 * host does. 0: there is none. PROBE may be NULL. */
int udp_probe_take_late_error(struct udp_probe *probe);

/* The result follows, but not before this returns. Then the probe can be started again. */
void udp_probe_start(struct udp_probe *probe);

#endif
