/* probe_attempt.h - one attempt to reach a target, with its timeouts.
 *
 * A target may fail only from the listen address, because it has no way back to it. A *control* from
 * the node's own address shows that. It follows a failure, and accompanies a UDP probe that meets
 * silence, as does a ping of the host.
 *
 * With direct return the listen address is the probe's destination instead (streams.h), and the control
 * goes to the target's own address.
 *
 * At a container's published port on this node, clients reach a proxy such as Docker's, and through it
 * the container. A probe that needs no response shows only the proxy. So a second one follows it, which
 * takes the detour (detours.h) to the container. */
#ifndef LBSTATE_TRAFFIC_PROBE_ATTEMPT_H
#define LBSTATE_TRAFFIC_PROBE_ATTEMPT_H

#include "traffic/probes/probe_tools.h"
#include "traffic/probes/quick_probe.h"

/* What is probed, and how. It has no padding, so it can be the key of a table. */
struct probe_key {
    struct probe_target target;
    struct ip listen;   /* The source. All zeros: the node's own address is. */
    uint16_t is_direct; /* 1: LISTEN is the destination instead. */
    uint16_t protocol;
    const struct check_settings *settings; /* In the tools' settings. */
};

/* Makes the key for a target with PROTOCOL. LISTEN may be NULL. The caller releases the key's settings,
 * or passes the key to a subject. False: out of memory. */
bool probe_key_init(struct probe_key *key, struct probe_tools *tools,
                    const struct probe_target *target, uint8_t protocol, const struct ip *listen,
                    bool is_direct, const struct check_settings *settings);

/* What the attempts at one target share. Embedded in its owner. */
struct probe_subject {
    /* Set by the owner. DONE may close the subject, or start the next attempt. */
    struct probe_key key;
    void (*done)(struct probe_subject *subject, const struct probe_result *result);
    bool expects_answer; /* For UDP: the target or its host must answer. Its answers set it, too. */

    /* Read-only. */
    struct connect_time connect_time;
    uint8_t n_skipped_lookups; /* Private, and here for a smaller struct: see is_published(). */
    struct probe_tools *tools;
    struct probe_attempt *attempt; /* NULL: none runs. */

    /* Private. */
    struct probe_sender *sender;
    struct probe_datagrams *datagrams;
    struct tls_ticket ticket;
};

/* The other members of SUBJECT are zero. It takes over the settings of the key, also if it fails.
 * False: out of memory; it needn't be closed then. */
bool probe_subject_init(struct probe_subject *subject, struct probe_tools *tools);
void probe_subject_close(struct probe_subject *subject);

/* Returns for how long subjects have had this one's listen address as their source. */
uint64_t probe_subject_source_age_ms(const struct probe_subject *subject);

/* DONE follows, but not before this returns. Unless EXPLAINS, no control follows a failure. False:
 * out of memory. */
bool probe_attempt_start(struct probe_subject *subject, bool explains);

/* True: each attempt takes a descriptor. */
bool probe_subject_connects(const struct probe_subject *subject);

/* These are for a running attempt of such a subject. */

/* Reads what has arrived. True: DONE follows at once. */
bool probe_attempt_has_ended(struct probe_subject *subject);

/* Returns the time that its present connection has waited for this node, and not for the target. */
uint64_t probe_attempt_own_ms(const struct probe_subject *subject);

/* Ends the attempt, if one runs, without DONE. */
void probe_attempt_stop(struct probe_subject *subject);

#endif
