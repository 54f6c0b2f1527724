/* probe_rules.h - when a target is probed, and what its results mean. Pure functions. */
#ifndef LBSTATE_TRAFFIC_PROBE_RULES_H
#define LBSTATE_TRAFFIC_PROBE_RULES_H

#include "traffic/net/service.h"

/* Parts of reasons. A new holder recognises them in the stored health. */
#define PROBE_DEAD_HOST     "The host doesn't answer"
#define PROBE_SOURCE_ADVICE ", but only from the listen address: set traffic.source=node"

#define PROBE_NO_LINK     "In no subnet of the node"
#define PROBE_INVALID_KEY "A key of the check has an invalid value"

#define PROBE_TEXT_SIZE   136
#define PROBE_REASON_SIZE 257 /* What the store takes, and the NUL. */

enum probe_decision {
    PROBE_PENDING,
    PROBE_PASSED,
    PROBE_FAILED,
    PROBE_VOID, /* This node has failed, so the probe says nothing about the target. */
};

/* What a probe says of its target. */
enum probe_outcome {
    PROBE_UNKNOWN, /* Nothing, as after PROBE_VOID. */
    PROBE_ANSWERED,
    PROBE_SILENT,      /* UDP got neither an answer nor an error, which passes. */
    PROBE_DOWN,        /* It has failed. */
    PROBE_NO_WAY_BACK, /* It has failed only because of the listen address: see the advice. */
};

/* What else is known of a failure. Each ends the reason with its own words. */
enum probe_advice {
    ADVICE_NONE,
    ADVICE_DETOUR, /* The target has one (detours.h). */
    ADVICE_LINK,   /* Direct return can't reach it from this node. */

    /* From here on the target works, but not with the listen address. Another holder wouldn't help. */
    ADVICE_SOURCE,  /* It passes from the node's address. */
    ADVICE_ADDRESS, /* Direct return: the host answers only at its own address, */
    ADVICE_SERVER,  /* or its server listens only there, */
    ADVICE_ARP,     /* or it takes the listen address on the link. No probe finds that. */
    N_ADVICES
};

struct probe_result {
    enum probe_decision decision;
    enum probe_advice advice;
    bool is_silent; /* It has passed without an answer. */
    uint16_t port;  /* That of healthcheck.port, or 0. */
    /* The cause, unless it has passed or is pending. The first that is set counts. */
    int errno_value;
    char text[PROBE_TEXT_SIZE]; /* Printable ASCII. */
};

struct probe_count {
    enum check_status status;
    uint32_t n_against; /* Results in a row that contradict the status. */
};

/* Returns the result of a probe whose socket has reported ERRNO_VALUE. */
struct probe_result probe_result_of_errno(int errno_value);

void probe_result_format(const struct probe_result *result, char *out, size_t size);
enum probe_outcome probe_result_outcome(const struct probe_result *result);

/* Returns the advice at the end of a REASON that probe_result_format() has written. */
enum probe_advice probe_advice_of(const char *reason);

static inline bool probe_advice_blames_listen(enum probe_advice advice)
{
    return advice >= ADVICE_SOURCE;
}

/* Returns the time that a probe has to connect. */
uint32_t probe_connect_ms(const struct check_settings *settings);

/* Counts a result. True: the status has changed. */
bool probe_count(struct probe_count *count, bool has_passed, const struct check_settings *settings);

/* Returns the first time from EARLIEST_MS on at which it is the turn of target number SERIAL. Its
 * turns are INTERVAL_MS apart. Those of consecutive numbers are spread evenly. */
uint64_t probe_turn_ms(uint32_t serial, uint32_t interval_ms, uint64_t earliest_ms);

/* Returns when the probe after one from STARTED_MS is due: half an interval to a whole one later. A
 * probe out of turn is back in turn after two more. While COUNT has results against its status, the
 * gap is a whole interval, so that a change takes as long as the settings say. */
uint64_t probe_next_ms(uint32_t serial, uint32_t interval_ms, uint64_t started_ms,
                       const struct probe_count *count);

#endif
