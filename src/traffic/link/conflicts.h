/* conflicts.h - finds foreign machines that have an address which is assigned to this node (RFC 5227,
 * RFC 4862; doc/development/traffic-protocol.md). It has no socket and no clock. */
#ifndef LBSTATE_TRAFFIC_CONFLICTS_H
#define LBSTATE_TRAFFIC_CONFLICTS_H

#include "base/hash_table.h"
#include "base/queue.h"
#include "traffic/link/arp_backends.h"
#include "traffic/link/segments.h"

/* What is done next for an ACD entry. */
enum acd_step {
    ACD_PROBE, /* The first three are for a new address. */
    ACD_PROBE_AGAIN,
    ACD_DECIDE,
    ACD_RECHECK, /* It has a conflicting host, or waits until a neighbour answers. */
    ACD_REST,
    ACD_STEPS
};

/* A machine that seems to have the address. */
struct conflict {
    struct mac mac;
    bool is_named; /* It is reported. */

    /* Private. */
    bool is_daemon;      /* It runs lbtrafficd, so it may just be giving the address up. */
    bool is_owner;       /* It is no proxy. */
    bool is_arp_backend; /* It has turned out to be one. */
    unsigned decoys;     /* A bit for each that it has answered for. */
    bool was_heard;      /* Since the last probe, */
    bool has_answered;   /* and by an answer. */
    unsigned n_answered; /* Probes. */
    unsigned n_missed;   /* Probes in a row. */
};

/* An address that is assigned to this node. Read-only. */
struct acd {
    struct place place;
    bool is_free; /* The node may use it. It then stays so. */
    bool has_conflict;
    struct conflict conflict;
    struct mac proxy;      /* Its answers are ignored. All zeros: none is known. */
    uint64_t arp_backends; /* The set of those that take this address. */

    /* Private. */
    struct hash_entry entry;
    struct queue link; /* In the queue of its step, while it has an interface. */
    enum acd_step step;
    uint64_t due_us;
    uint64_t moved_until_us; /* Until then its former holder may still announce it. */
};

struct conflicts {
    struct outlet outlet;
    const struct segments *segments; /* Borrowed. */
    /* IS_FREE, the named conflicting host or the ARP backends have changed, or a neighbour may have
     * learnt one of those. It gets the data of OUTLET, and may remove no ACD entry. */
    void (*on_changed)(void *data, const struct acd *acd);
    /* As in struct link_options, with the data of OUTLET. It may be NULL. */
    bool (*is_backend)(void *data, const struct ip *address, const struct mac *mac);
    uint64_t confirmed_until_us; /* See link_confirm(). */

    struct arp_backends arp_backends; /* Read-only. */

    /* Private. */
    unsigned n_questions; /* To IS_BACKEND for frames, in this turn. */
    struct hash_table acds;
    struct queue steps[ACD_STEPS]; /* Each is ordered by the time that its ACD entries are due. */
    uint64_t next_round_us;        /* The earliest time of a probe of a resting ACD entry. */
};

/* The caller has set the public members of CONFLICTS, and zeroed the others. */
void conflicts_init(struct conflicts *conflicts);
void conflicts_close(struct conflicts *conflicts);

/* See link_start_acd(). False: out of memory. */
MUST_CHECK bool conflicts_add(struct conflicts *conflicts, const struct interfaces *interfaces,
                              const struct ip *address, const char *parent, bool is_new,
                              uint64_t now_us);
void conflicts_remove(struct conflicts *conflicts, const struct ip *address);

/* NULL: ADDRESS isn't under ACD. */
const struct acd *conflicts_find(const struct conflicts *conflicts, const struct ip *address);

/* The interfaces have changed. */
void conflicts_locate(struct conflicts *conflicts, const struct interfaces *interfaces,
                      uint64_t now_us);

/* RECEIVED is from another machine. IS_DAEMON: that runs lbtrafficd. */
void conflicts_hear(struct conflicts *conflicts, const struct received_frame *received,
                    bool is_daemon, uint64_t now_us);

/* Takes at most BURST steps of new addresses. Frames that are waiting should be read before. */
void conflicts_run(struct conflicts *conflicts, unsigned burst, uint64_t now_us);

/* Returns when conflicts_run() has work; CLOCK_NEVER_US if it has none. */
uint64_t conflicts_due_us(const struct conflicts *conflicts);

/* Probes the other addresses, as far as the pace allows. Call it several times a second. */
void conflicts_turn(struct conflicts *conflicts, uint64_t now_us);

/* Call it as often. */
void conflicts_watch_arp_backends(struct conflicts *conflicts, const struct interfaces *interfaces,
                                  uint64_t now_us);

/* ADDRESS is the next resting one that is probed. It must be under ACD. */
void conflicts_hurry(struct conflicts *conflicts, const struct ip *address);

#endif
