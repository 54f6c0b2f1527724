/* port_history.h - what a node remembers of one port for judge.h: the clients that it has served,
 * its recent outcomes, and how many of the older ones had failed. No I/O. Times are from
 * clock_monotonic_us(). Without memory the process ends (base/xalloc.h). */
#ifndef LBSTATE_TRAFFIC_PORT_HISTORY_H
#define LBSTATE_TRAFFIC_PORT_HISTORY_H

#include "traffic/model/judge/outcome.h"

#include <stddef.h>

#define HISTORY_CLIENTS_MAX  16
#define HISTORY_OUTCOMES_MAX 384

/* A port is expected to answer for this long after its last answer. UDP needs no answer, so a UDP
 * port is expected to for a shorter time. */
#define HISTORY_US     UINT64_C(3600000000)
#define HISTORY_UDP_US UINT64_C(300000000)

struct outcome_count {
    unsigned n_served;
    unsigned n_failed;
};

struct served_address {
    struct ip address;
    bool is_routed;
    uint64_t new_until_us;    /* A minute after the client was first served. */
    uint64_t recent_until_us; /* HISTORY_US after the client was last served. */
};

/* The latest new clients, the newest first. */
struct served_addresses {
    struct served_address all[HISTORY_CLIENTS_MAX];
    unsigned n;
};

struct noted_outcome {
    struct outcome outcome; /* Its IS_KNOWN includes what the history knew. */
    uint64_t noted_us;
    /* The client is known, or the port is public: it has been serving one new client after the
     * other, so that strangers are its ordinary clients. */
    bool is_ordinary;
    /* The port has served the client. A stranger that loses a large reply only counts as known. */
    bool was_served;

    /* judge.c sets these. */
    bool is_reported; /* A verdict has included the failure, which thus never becomes usual. */
    bool is_blamed;   /* The failure is that of a backend which fails while others serve. */
    bool was_blamed;  /* That verdict was on its backend. */
    /* Chance doesn't explain the present failures of its backend, however briefly they have lasted. */
    bool is_unusual;
    uint8_t backend; /* A number for the backend, from 1; 0 without one. */
};

/* Only judge.c and port_history.c may change the members. */
struct phase_history {
    struct served_addresses clients;
    struct noted_outcome *outcomes; /* In the order in which their connections began. */
    size_t n_outcomes;
    struct outcome_count usual; /* The outcomes that have left OUTCOMES. */
    struct outcome_count usual_routed;
    uint64_t repaired_us; /* Failures of connections that began earlier are ignored. */
    uint64_t fault_us;    /* When the reported failures began, or 0 without any. */
};

/* Starts zeroed, except for IS_UDP. */
struct port_history {
    /* Set by the owner. */
    bool is_udp;
    bool were_most_silent; /* Most backends have ignored probes within JUDGE_LOSS_WINDOW_US. */

    /* Only judge.c and port_history.c may change the rest. */
    bool is_server_first;
    uint64_t expected_until_us; /* Until then the port is expected to answer. */
    uint64_t waits_until_us;    /* Until then a long wait for an answer is usual. */
    uint64_t served_until_us;   /* HISTORY_US after the last success of either phase. */
    uint64_t routed_until_us;   /* The same for routed clients. */
    uint64_t failed_us;         /* When the last failure was added. */
    struct phase_history phases[PHASES];
};

void port_history_close(struct port_history *history);

/* Adds OUTCOME, which mustn't be OUTCOME_OPEN. Outcomes may come in any order. One replaces an
 * earlier one of the same connection and phase. */
void port_history_add(struct port_history *history, const struct outcome *outcome, uint64_t now_us);

/* Forgets the failures of PHASE, and ignores those of the connections that began before NOW_US. */
void port_history_forgive(struct port_history *history, enum phase phase, uint64_t now_us);

/* Forgets the failures at BACKEND, as when it gets no more clients. */
void port_history_forgive_backend(struct port_history *history, const struct ip *backend);

/* For judge.c: forgets the failures with IS_REPORTED, because their fault has ended. */
void port_history_end_fault(struct phase_history *phase, uint64_t now_us);

/* For judge.c: returns what NOTED says about the share of connections that usually fail. */
static inline struct outcome_count port_history_weigh_as_usual(const struct noted_outcome *noted)
{
    const enum outcome_kind kind = noted->outcome.kind;

    return (struct outcome_count){.n_served = outcome_is_success(kind),
                                  .n_failed = !outcome_is_success(kind) && !outcome_is_wait(kind) &&
                                              noted->is_ordinary && !noted->is_reported &&
                                              !noted->is_blamed};
}

/* Returns the entry of ADDRESS in CLIENTS, or NULL. */
const struct served_address *port_history_find_client(const struct served_addresses *clients,
                                                      const struct ip *address);

/* True if the port has served a client within HISTORY_US; with ONLY_ROUTED, a routed one. */
bool port_history_has_served(const struct port_history *history, bool only_routed, uint64_t now_us);

/* True if the port has had no success for FOR_US, at most HISTORY_US, and no failure lately. */
bool port_history_is_idle(const struct port_history *history, uint64_t for_us, uint64_t now_us);

/* What the nodes exchange about a port's answers, so that a new holder knows what is normal. */
struct port_summary {
    uint64_t expected_until_us;
    uint64_t waits_until_us;
    struct outcome_count usual;
    bool is_server_first;
    struct served_addresses clients;
};

struct port_summary port_history_summarize(const struct port_history *history);

/* Copies SUMMARY, another node's or from before a restart, into HISTORY, whose failures stay.
 * Returns false if SUMMARY isn't newer. */
bool port_history_adopt(struct port_history *history, const struct port_summary *summary);

#endif
