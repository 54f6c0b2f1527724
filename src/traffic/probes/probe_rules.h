/* probe_rules.h - when a target is probed, and what its results mean. Pure functions. */
#ifndef LBSTATE_TRAFFIC_PROBE_RULES_H
#define LBSTATE_TRAFFIC_PROBE_RULES_H

#include "traffic/catalog/service.h"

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
    PROBE_NO_WAY_BACK, /* It has failed only because of the listen address: see the cause. */
};

/* Why a target is offline. doc/reference/watch.md has the codes. */
enum probe_cause {
    CAUSE_NONE,  /* It isn't, or the stored health has no code that this release knows. */
    CAUSE_OTHER, /* Only the text tells it. */
    CAUSE_REFUSED,
    CAUSE_TIMEOUT,
    CAUSE_UNREACHABLE,
    CAUSE_NO_ROUTE,
    CAUSE_DEAD_HOST, /* Neither a UDP target nor its host answers. */
    CAUSE_CLOSED,    /* The connection has ended before an answer. */
    CAUSE_TLS,
    CAUSE_PROTOCOL, /* What it sends isn't of the check's type. */
    CAUSE_ANSWER,   /* It answers, but not as expected. */
    CAUSE_ERROR,    /* It answers with an error (error_reply.h). */
    CAUSE_SLOW,     /* It is taken out for missing the default timeout. */

    /* From here on, each ends the reason with advice. */
    CAUSE_DETOUR, /* The target has one (detours.h). */
    CAUSE_LINK,   /* Direct return can't reach it from this node. */

    /* From here on the target works, but not with the listen address. Another holder wouldn't help. */
    CAUSE_SOURCE,  /* It passes from the node's address. */
    CAUSE_ADDRESS, /* Direct return: the host answers only at its own address, */
    CAUSE_SERVER,  /* or its server listens only there, */
    CAUSE_ARP,     /* or it takes the listen address on the link. No probe finds that. */
    N_CAUSES
};

struct probe_result {
    enum probe_decision decision;
    enum probe_cause cause; /* Of a failure. Read it with probe_result_cause(). */
    bool is_silent;         /* It has passed without an answer. */
    uint16_t port;          /* That of healthcheck.port, or 0. */
    /* The reason, unless it has passed or is pending. The first that is set counts. */
    int errno_value;
    char text[PROBE_TEXT_SIZE]; /* Printable ASCII. */

    /* Only of a probe that connects, or that needs an answer. */
    bool is_timeout;
    uint32_t waited_ms; /* For the target; without a control, and without this node's own time. */
};

struct probe_count {
    enum check_status status;
    uint32_t n_against; /* Results in a row that contradict the status. */
};

/* The last failures of an offline target. Valid when zeroed. */
struct probe_streak {
    uint32_t text_hash;     /* Of the last reason. */
    uint16_t n_same_text;   /* Failures in a row with that reason. */
    uint16_t n_other_cause; /* Those in a row whose cause isn't the one that the target has. */
};

struct probe_reason {
    enum probe_cause cause;
    const char *text;
};

/* Returns the result of a probe whose socket has reported ERRNO_VALUE. */
struct probe_result probe_result_of_errno(int errno_value);

void probe_result_format(const struct probe_result *result, char *out, size_t size);
enum probe_outcome probe_result_outcome(const struct probe_result *result);

/* CAUSE_NONE unless the probe has failed. */
enum probe_cause probe_result_cause(const struct probe_result *result);

/* The code in the record `health`, a string literal. That of CAUSE_NONE is "". */
const char *probe_cause_name(enum probe_cause cause);
enum probe_cause probe_cause_parse(const char *name);

/* Release 0.3.0 stores no code. Returns the cause that its REASON shows, of those that a new holder acts
 * on, and else CAUSE_NONE. */
enum probe_cause probe_cause_of_old_reason(const char *reason);

static inline bool probe_cause_has_advice(enum probe_cause cause)
{
    return cause >= CAUSE_DETOUR;
}

static inline bool probe_cause_blames_listen(enum probe_cause cause)
{
    return cause >= CAUSE_SOURCE;
}

/* True: a target that fails for CAUSE has another role. */
static inline bool probe_cause_is_role(enum probe_cause cause,
                                       const struct check_settings *settings)
{
    return cause == CAUSE_ANSWER && settings->asks_role;
}

/* Counts a further failure of a target that is offline for the reason HELD. True: LATEST takes its
 * place. Each such change is a write to the store, so a reason must last: for as many failures in a
 * row as take a target offline, and at least two. Only another part of the listen address in the
 * fault counts at once. Another role keeps its first text. */
bool probe_reason_yields(struct probe_streak *streak, struct probe_reason held,
                         struct probe_reason latest, const struct check_settings *settings);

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
