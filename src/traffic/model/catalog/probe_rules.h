/* probe_rules.h - when a target is probed, and what its results mean. Pure functions. */
#ifndef LBSTATE_TRAFFIC_PROBE_RULES_H
#define LBSTATE_TRAFFIC_PROBE_RULES_H

#include "traffic/model/catalog/service.h"

#define PROBE_NO_LINK     "In no subnet of the node"
#define PROBE_INVALID_KEY "A key of the check has an invalid value"

#define PROBE_TEXT_SIZE   136
#define PROBE_REASON_SIZE 257 /* The longest reason that the store takes, and the NUL. */

enum probe_decision {
    PROBE_PENDING,
    PROBE_PASSED,
    PROBE_FAILED,
    PROBE_VOID, /* This node has failed, so the probe says nothing about the target. */
};

/* What a probe says of its target. */
enum probe_outcome {
    PROBE_UNKNOWN, /* There is no result yet, or the probe was void. */
    PROBE_ANSWERED,
    PROBE_SILENT, /* A UDP probe got neither an answer nor an error, and passes. */
    PROBE_DOWN,
    PROBE_NO_WAY_BACK, /* The probe has failed, but its control has reached the target. */
};

/* Why a target is offline. doc/reference/watch.md lists the names that users see. */
enum probe_cause {
    CAUSE_NONE,  /* The target isn't offline, or this release doesn't know the stored cause. */
    CAUSE_OTHER, /* Only the reason's text tells why. */
    CAUSE_REFUSED,
    CAUSE_TIMEOUT,
    CAUSE_UNREACHABLE,
    CAUSE_NO_ROUTE,
    CAUSE_DEAD_HOST, /* Neither a UDP target nor its host answers. */
    CAUSE_CLOSED,    /* The connection has ended before an answer. */
    CAUSE_TLS,
    CAUSE_PROTOCOL, /* The response isn't in the check's protocol. */
    CAUSE_ANSWER,   /* The target answers, but not as expected. */
    CAUSE_ERROR,    /* The target answers with an error (error_reply.h). */
    CAUSE_SLOW,     /* The target answers after the default timeout, so it is diverted. */

    /* The reasons of the following causes end with advice. */
    CAUSE_DETOUR, /* The target's address needs a NAT rule of this node, which clients bypass. */
    CAUSE_LINK,   /* Direct return can't reach the target from this node. */

    /* With the causes below, the target works, but not with the listen address. Moving the VIP to
     * another node wouldn't help. */
    CAUSE_SOURCE,  /* The target passes a probe from the node's own address. */
    CAUSE_ADDRESS, /* Direct return: the host answers only at its own address. */
    CAUSE_SERVER,  /* Direct return: the server listens only at the host's own address. */
    CAUSE_ARP,     /* Direct return: the backend wrongly answers ARP for the VIP. */
    N_CAUSES
};

struct probe_result {
    enum probe_decision decision;
    enum probe_cause cause; /* Of a failure. Read it with probe_result_cause(). */
    bool is_silent;         /* A UDP probe has passed because no ICMP error came. */
    /* healthcheck.port, or 0 if unset. If set, probe_result_format() begins with "Port N: ". */
    uint16_t port;
    /* Why the probe has failed or is void. If ERRNO_VALUE is 0, TEXT has the reason instead. */
    int errno_value;
    char text[PROBE_TEXT_SIZE]; /* Printable ASCII. */

    /* The next two members stay 0 for a UDP probe that needs no answer. */
    bool is_timeout;
    uint32_t waited_ms; /* How long the probe waited for the target, less this node's TLS work. */
};

struct probe_count {
    enum check_status status;
    uint32_t n_against; /* Failures in a row while online, or passes in a row while offline. */
};

/* Counts how often an offline target has failed in the same way, for probe_reason_yields(). */
struct probe_streak {
    uint32_t text_hash;
    uint16_t n_same_text;   /* Failures in a row whose text has the hash TEXT_HASH. */
    uint16_t n_other_cause; /* Failures in a row whose cause differs from the reported one. */
};

struct probe_reason {
    enum probe_cause cause;
    const char *text;
};

/* Returns the result of a probe whose socket has reported ERRNO_VALUE. */
struct probe_result probe_result_of_errno(int errno_value);

void probe_result_format(const struct probe_result *result, char *out, size_t size);
enum probe_outcome probe_result_outcome(const struct probe_result *result);

/* Returns CAUSE_NONE unless the probe has failed. */
enum probe_cause probe_result_cause(const struct probe_result *result);

/* Returns the cause's code in the record `health`, a string literal. That of CAUSE_NONE is "". */
const char *probe_cause_name(enum probe_cause cause);
enum probe_cause probe_cause_parse(const char *name);

/* Derives the cause from the text REASON, for health stored by release 0.3.0, which has no code. It
 * knows only the causes on which a new holder acts, and else returns CAUSE_NONE. */
enum probe_cause probe_cause_of_old_reason(const char *reason);

static inline bool probe_cause_has_advice(enum probe_cause cause)
{
    return cause >= CAUSE_DETOUR;
}

static inline bool probe_cause_blames_listen(enum probe_cause cause)
{
    return cause >= CAUSE_SOURCE;
}

/* True: CAUSE only says that the target has another role, such as a database's replica. */
static inline bool probe_cause_is_role(enum probe_cause cause,
                                       const struct check_settings *settings)
{
    return cause == CAUSE_ANSWER && settings->asks_role;
}

/* Counts a failure of an offline target. True: report its reason LATEST in place of HELD. To save
 * writes to the store, the new text or a different cause must first occur n_failures times in a
 * row, and at least twice. A change to or from a cause >= CAUSE_LINK needs no repetition. If
 * probe_cause_is_role() is true for HELD, only a repeated different cause replaces HELD. */
bool probe_reason_yields(struct probe_streak *streak, struct probe_reason held,
                         struct probe_reason latest, const struct check_settings *settings);

/* Returns the time that a probe has to connect. */
uint32_t probe_connect_ms(const struct check_settings *settings);

/* Counts a probe's result towards the target's status. True: the status has changed. */
bool probe_count(struct probe_count *count, bool has_passed, const struct check_settings *settings);

/* Returns the first scheduled probe time at or after EARLIEST_MS. These times are INTERVAL_MS
 * apart. SERIAL, the target's number, shifts them, so that targets aren't probed all at once. */
uint64_t probe_turn_ms(uint32_t serial, uint32_t interval_ms, uint64_t earliest_ms);

/* Returns when the next probe is due after one that began at STARTED_MS. The wait is shortened, at
 * most by half, to get back to the times of probe_turn_ms(). It isn't shortened while COUNT is
 * counting towards a change of status, because the status would then change too early. */
uint64_t probe_next_ms(uint32_t serial, uint32_t interval_ms, uint64_t started_ms,
                       const struct probe_count *count);

#endif
