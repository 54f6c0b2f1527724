/* pings.h - asks other holders' daemons and kernels for one of their addresses, and measures their
 * silence. The module has no socket and no clock.
 *
 * Silence is counted in pings, so time in which this process didn't run adds no silence. */
#ifndef LBSTATE_TRAFFIC_PINGS_H
#define LBSTATE_TRAFFIC_PINGS_H

#include "rules/traffic/failover.h"
#include "traffic/link/segments.h"

struct pings {
    const struct segments *segments; /* SEGMENTS and OWN are borrowed. */
    const struct speaker *own;

    struct queue all; /* Private. */
};

/* The state of the pings to one member on one link. */
struct pinged;

struct ping_order {
    uint64_t member_id; /* The expected holder. Above INT64_MAX: unknown, so any may answer. */
    struct ip address;
    const char *parent; /* The name of the interface. "": chosen by subnet. */
    bool is_quick;      /* Ping every PINGS_QUICK_MS, if at most one node would stand in earlier. */
    bool is_taken;      /* This node stands in for some of the member's addresses. */
    bool restarts;      /* Reset the measured silence: the member has just claimed the address. */
    bool is_next;       /* The member has just answered for the last address, so keep its MAC. */
    bool is_floating;   /* The address is floating, so the kernel answers ARP without a daemon. */
};

struct silence {
    uint64_t daemon_ms; /* How long the daemon hasn't answered for the address. */
    uint64_t voice_ms;  /* How long the daemon has sent no private frame at all. */

    /* KERNEL_MS is valid: the holder's kernel has answered echo requests reliably before. */
    bool asks_kernel;
    uint64_t kernel_ms; /* With ASKS_KERNEL: how long the kernel hasn't answered. */
    bool lacks_kernel;  /* The daemon answers pings, but its kernel keeps missing echoes. */

    bool is_private;        /* The daemon's last answer was a private frame, so SPEAKER is valid. */
    struct speaker speaker; /* With IS_PRIVATE: what the last answer said of the holder. */
    struct line line;

    bool has_mac;
    struct mac mac; /* With HAS_MAC: the sender of the daemon's last answer. */
};

/* Initializes PINGS. The caller has set the public members. */
void pings_init(struct pings *pings);
void pings_close(struct pings *pings);

/* These implement link_observe(), link_get_silence() and link_get_heard_us().
 * pings_get_silence() returns false if the address has no working interface. */
void pings_set(struct pings *pings, const struct interfaces *interfaces, struct pinged **pinged,
               const struct ping_order *order);
bool pings_get_silence(const struct pings *pings, const struct pinged *pinged,
                       struct silence *ret_silence);
uint64_t pings_get_heard_us(const struct pings *pings, uint64_t member_id);

/* Stops the pings, and frees PINGED, which may be NULL. */
void pings_remove(struct pinged *pinged);

/* Finds the interface of each address again. Call it after the interfaces have changed. */
void pings_locate(struct pings *pings, const struct interfaces *interfaces);

void pings_hear(struct pings *pings, const struct received_frame *received, uint64_t now_us);

/* With IS_TURN, pings all holders; else only those ordered with IS_QUICK. Calls are at least
 * PINGS_QUICK_MS apart, and turns PINGS_INTERVAL_MS. HAS_HEARD_ALL: for each socket, whether no
 * frame was lost since the last turn. False: no call is needed before the next turn. */
bool pings_tick(struct pings *pings, bool is_turn, const bool has_heard_all[N_FRAME_SOCKETS],
                const struct outlet *outlet);

#endif
