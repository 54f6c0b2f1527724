/* probe_attempt.h - one attempt to reach a target, with its timeouts.
 *
 * A target without a route back to the listen address fails only the probes from that address. A
 * *control* shows that: a second probe, from the node's own address. It follows a failure. A UDP
 * probe that gets no answer is accompanied by a control and by a ping of the host.
 *
 * With direct return the listen address is the probe's destination instead (streams.h), and the control
 * goes to the target's own address.
 *
 * At a container's published port on this node, clients reach a proxy such as Docker's, and through it
 * the container. A probe that needs no response tests only the proxy. So a second probe follows, which
 * takes the detour (detours.h) to the container. */
#ifndef LBSTATE_TRAFFIC_PROBE_ATTEMPT_H
#define LBSTATE_TRAFFIC_PROBE_ATTEMPT_H

#include "traffic/probes/probe_tools.h"
#include "traffic/probes/quick_probe.h"

/* What is probed, and how. The struct has no padding, so it can be the key of a hash table. */
struct probe_key {
    struct probe_target target;
    struct ip listen;   /* The probes' source. All zeros: the node's own address. */
    uint16_t is_direct; /* 1: direct return, so the probes go to LISTEN instead of from it. */
    uint16_t protocol;
    const struct check_settings *settings; /* A shared copy, from probe_settings_take(). */
};

/* Makes the key for probes of TARGET with PROTOCOL. LISTEN may be NULL. The caller releases the
 * key's settings, unless probe_subject_init() takes them over. */
void probe_key_init(struct probe_key *key, struct probe_tools *tools,
                    const struct probe_target *target, uint8_t protocol, const struct ip *listen,
                    bool is_direct, const struct check_settings *settings);

/* A *subject*: a probed target, with what its attempts share. Embedded in its owner. */
struct probe_subject {
    /* Set by the owner. DONE gets an attempt's result, and may close the subject or start anew. */
    struct probe_key key;
    void (*done)(struct probe_subject *subject, const struct probe_result *result);
    /* True: a UDP probe without an answer fails unless the host answers a ping. The owner may set
     * this flag at the start; it also becomes true when the target first answers. */
    bool expects_answer;

    /* Read-only. */
    struct connect_time connect_time;
    uint8_t n_skipped_lookups; /* Private: probes since the last lookup of the target's route. */
    struct probe_tools *tools;
    struct probe_attempt *attempt; /* NULL: no attempt runs. */

    /* Private. */
    struct probe_sender *sender;
    struct probe_datagrams *datagrams;
    struct tls_ticket ticket;
};

/* Prepares SUBJECT, whose owner has set KEY, DONE and EXPECTS_ANSWER and zeroed the rest. Takes
 * over the key's settings. */
void probe_subject_init(struct probe_subject *subject, struct probe_tools *tools);
void probe_subject_close(struct probe_subject *subject);

/* Returns for how long this subject's listen address has been the source of any probes. */
uint64_t probe_subject_source_age_ms(const struct probe_subject *subject);

/* Starts an attempt. The subject's DONE follows, but not before this returns. A control follows a
 * failure only if EXPLAINS is true. */
void probe_attempt_start(struct probe_subject *subject, bool explains);

/* True: each attempt of SUBJECT takes a file descriptor. */
bool probe_subject_connects(const struct probe_subject *subject);

/* The next two functions need a running attempt, and probe_subject_connects() must be true. */

/* Reads what has arrived. True: the attempt has its result, and DONE follows at once. */
bool probe_attempt_has_ended(struct probe_subject *subject);

/* Returns how long the attempt's connection has waited for this node's TLS thread. */
uint64_t probe_attempt_own_ms(const struct probe_subject *subject);

/* Ends the attempt, if one runs, without calling DONE. */
void probe_attempt_stop(struct probe_subject *subject);

#endif
