/* judge.h - decides whether the outcomes in a port's history are a fault.
 *
 * No outcome is wrong in itself: a syslog server never answers, and a scanner deserves no answer. A
 * fault is a change. For some seconds, a much larger share of the connections has failed than used
 * to, and a large share of the known clients is among them. The judge asks that of several groups
 * of connections, so that working ones don't hide failing ones: each backend, all, the routed ones,
 * and those with large replies.
 *
 * One fault needs no earlier success: a port or a backend that accepts nobody. The traces show that
 * for all connections, also without a sample (struct streaks). No I/O. Times are from
 * clock_monotonic_us(). */
#ifndef LBSTATE_TRAFFIC_JUDGE_H
#define LBSTATE_TRAFFIC_JUDGE_H

#include "traffic/model/judge/port_history.h"

/* The failed connections of a fault have begun over at least this time. A failover takes less. One
 * backend gets more, for its restart. */
#define JUDGE_SPAN_US         UINT64_C(4000000)
#define JUDGE_BACKEND_SPAN_US UINT64_C(8000000)

/* A fault ends this long after its last failure. */
#define JUDGE_MEMORY_US UINT64_C(30000000)

/* A backend of a quiet port rarely gets a client. While it serves nobody, its failures may be this
 * far apart, and its fault may last this long after the last one. */
#define JUDGE_QUIET_MEMORY_US UINT64_C(600000000)

/* A node that loses packets on the way to its backends finds them silent by turns. The second try
 * then saves so many handshakes that neither phase may fail often enough. So a tenth of the
 * handshakes suffices if most backends have also been silent within this time. */
#define JUDGE_LOSS_WINDOW_US UINT64_C(15000000)

enum verdict_level {
    VERDICT_NONE,
    VERDICT_DOUBT, /* Connections keep failing or waiting, but a healthy service may cause that. */
    VERDICT_FAULT,
};

/* With VERDICT_NONE, all members are zero. */
struct verdict {
    enum verdict_level level;
    enum outcome_kind kind; /* The most frequent failure. */
    struct ip client;       /* One of the failing clients. */
    struct ip backend;      /* Its family is 0 unless this backend fails while others serve. */
    bool is_routed;         /* Only routed clients fail. */
    /* The failures are at several backends or reach none, and no backend stands out. */
    bool is_alike;
    /* Its family is 0 unless all failures are at this backend, and no other has served meanwhile.
     * Nothing then shows whether the backend or the node is at fault. */
    struct ip only_backend;
    unsigned n_known;           /* How many clients fail that were once served; a lower bound. */
    struct outcome_count tally; /* The judged group's connections while it has failed. */
    uint64_t since_us;          /* When the first failed connection began. */
    uint64_t last_us;           /* When the last failed connection began. */
};

/* Returns the worst verdict on PHASE, and among equal ones that on a backend. Call it about once a
 * second. It notes in HISTORY which failures it has reported, and forgets them when they end. */
struct verdict judge_port(struct port_history *history, enum phase phase, uint64_t now_us);

/* A *streak* is a series of readings of trace.h in which no connection was accepted. It is a fault
 * from this length on, and ends JUDGE_MEMORY_US after its last reading. */
#define STREAK_READINGS 3

#define STREAK_BACKENDS_MAX 8

/* The streaks of one port. Starts zeroed. All members are private. */
struct streaks {
    struct streak {
        struct ip backend;
        uint8_t n_failed; /* 0: the entry is free. */
        uint8_t n_quiet;  /* The UDP readings without an ICMP error since LAST_US. */
        bool has_refused;
        uint64_t last_us;
    } of_port, of_backends[STREAK_BACKENDS_MAX];
};

/* True if a reading with KIND, from trace_get_outcome(), begins or prolongs a streak. */
static inline bool streaks_count(enum outcome_kind kind)
{
    return kind == OUTCOME_NOT_ACCEPTED || kind == OUTCOME_REFUSED;
}

/* Adds a reading of BACKEND, or of the whole port if BACKEND's family is 0. KIND is from
 * trace_get_outcome(); OUTCOME_UNCLEAR ends the streak. A further backend that finds no room is
 * ignored. Returns true if the streak goes on. */
bool streaks_add(struct streaks *streaks, const struct ip *backend, enum outcome_kind kind,
                 uint64_t now_us);

bool streaks_have_ended(const struct streaks *streaks, uint64_t now_us);

/* Returns the verdict on the whole port, or with OF_BACKEND on one of its backends. It has only a
 * LEVEL, which is no doubt, a BACKEND, and the KIND OUTCOME_NOT_ACCEPTED or OUTCOME_REFUSED.
 *
 * A reading doesn't say whose connections have failed, and backends that see the clients' addresses
 * may have banned them. If health checks would notice a failure for everybody, pass the port's
 * HISTORY, and otherwise NULL. Once that has served clients, only judge_port() gives verdicts. */
struct verdict judge_streaks(const struct streaks *streaks, bool of_backend,
                             const struct port_history *history, uint64_t now_us);

#endif
