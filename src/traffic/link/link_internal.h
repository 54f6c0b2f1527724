/* link_internal.h - the state of link.h, which link.c and link_receive.c share. */
#ifndef LBSTATE_TRAFFIC_LINK_INTERNAL_H
#define LBSTATE_TRAFFIC_LINK_INTERNAL_H

#include "base/log.h"
#include "traffic/link/conflicts.h"
#include "traffic/link/holdings.h"
#include "traffic/link/link.h"

#define WARNING_GAP_US UINT64_C(10000000)

struct link {
    struct link_options options;
    struct interfaces *interfaces;
    int fds[N_FRAME_SOCKETS];
    /* The rate limit of all ARP requests, except those of claims.c, which has its own. */
    struct pace pace;

    struct holdings holdings;
    struct conflicts conflicts;
    struct pings pings;
    struct segments segments;
    struct queue lookups;
    struct speaker speaker;
    bool excuses_forwarding[2]; /* Whether IP forwarding may be off, for IPv4 and IPv6. */

    /* The time until the next turn. The timer may also tick in between, to send faster pings. */
    unsigned turn_left_ms;
    bool has_missed[N_FRAME_SOCKETS]; /* Frames were lost or left unread in this turn. */

    uint64_t last_awake_us;
    uint64_t next_burst_us; /* The earliest time for on_burst_due() to send more frames. */
    uint64_t next_warning_us;

    uv_poll_t polls[N_PACKET_SOCKETS]; /* The echo sockets are read only by the timers. */
    uv_poll_t notifications;
    uv_timer_t reload_timer;
    uv_timer_t burst_timer;
    uv_timer_t turn_timer;
    unsigned n_handles;

    bool is_closing;
};

/* Limits the rate of warnings, because any host or a broken interface could cause one per frame. */
static inline void link_warn(struct link *link, const char *message, struct log_field field)
{
    uint64_t now_us = clock_monotonic_us();

    if (now_us >= link->next_warning_us) {
        link->next_warning_us = now_us + WARNING_GAP_US;
        log_event(LOG_LEVEL_WARNING, "link", message, field);
    }
}

/* Returns the monotonic time. If the process was frozen, first makes its claims unverified, because
 * another node may have taken the addresses meanwhile. */
uint64_t link_wake_up(struct link *link);

/* Reads and handles up to N_BATCHES batches of frames from FD. True: the socket is empty. */
bool link_receive(struct link *link, int fd, unsigned n_batches);

#endif
