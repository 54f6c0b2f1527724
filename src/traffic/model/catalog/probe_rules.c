#include "traffic/model/catalog/probe_rules.h"

#include "base/fnv.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#define DETOUR_ADVICE                                                                              \
    "; the holder would have to translate it a second time: name the host behind this address as " \
    "the backend"

_Static_assert(sizeof "Port 65535: " + PROBE_TEXT_SIZE + sizeof DETOUR_ADVICE - 2 <=
                   PROBE_REASON_SIZE,
               "No advice is truncated");

static const struct {
    const char *name;
    const char *advice;
} causes[N_CAUSES] = {
    [CAUSE_NONE] = {"", ""},
    [CAUSE_OTHER] = {"other", ""},
    [CAUSE_REFUSED] = {"refused", ""},
    [CAUSE_TIMEOUT] = {"timeout", ""},
    [CAUSE_UNREACHABLE] = {"unreachable", ""},
    [CAUSE_NO_ROUTE] = {"no_route", ""},
    [CAUSE_DEAD_HOST] = {"dead_host", ""},
    [CAUSE_CLOSED] = {"closed", ""},
    [CAUSE_TLS] = {"tls", ""},
    [CAUSE_PROTOCOL] = {"protocol", ""},
    [CAUSE_ANSWER] = {"answer", ""},
    [CAUSE_ERROR] = {"error", ""},
    [CAUSE_SLOW] = {"slow", ""},
    [CAUSE_DETOUR] = {"detour", DETOUR_ADVICE},
    [CAUSE_LINK] = {"no_link", "; direct return passes no router: move the backend, or set "
                               "traffic.mode=nat"},
    [CAUSE_SOURCE] = {"source", ", but only from the listen address: set traffic.source=node; "
                                "for a ban or rate limit, raise healthcheck.interval"},
    [CAUSE_ADDRESS] = {"no_address", "; the backend lacks the listen address, or its firewall "
                                     "drops it: see `lbctl lb setup`"},
    [CAUSE_SERVER] = {"not_listening", ", but only at the listen address: let the server listen "
                                       "there, or on all addresses"},
    [CAUSE_ARP] = {"arp", "; it needs arp_ignore, arp_announce and the address only on lo: see "
                          "`lbctl lb setup`"},
};

#define GOLDEN_RATIO_32 UINT32_C(2654435769) /* 2^32 divided by the golden ratio. */
#define TURN_GRAIN_MS   10 /* Probes are due at multiples of this, to save wake-ups. */

struct probe_result probe_result_of_errno(int errno_value)
{
    struct probe_result result = {.decision = PROBE_FAILED, .errno_value = errno_value};

    switch (errno_value) {
    case EADDRINUSE:
    case EADDRNOTAVAIL:
    case EAFNOSUPPORT:
    case EAGAIN:
    case EMFILE:
    case ENFILE:
    case ENOBUFS:
    case ENOMEM:
    case EPERM: /* The node's own firewall. */
        result.decision = PROBE_VOID;
        break;
    default:
        break;
    }
    return result;
}

void probe_result_format(const struct probe_result *result, char *out, size_t size)
{
    const char *advice = causes[result->cause].advice;
    char buffer[64];
    const char *cause = result->errno_value != 0
                            ? strerror_r(result->errno_value, buffer, sizeof buffer)
                            : result->text;

    if (result->port != 0 && *cause != '\0') {
        snprintf(out, size, "Port %u: %s%s", result->port, cause, advice);
    } else {
        snprintf(out, size, "%s%s", cause, advice);
    }
}

enum probe_outcome probe_result_outcome(const struct probe_result *result)
{
    if (result->decision == PROBE_PASSED) {
        return result->is_silent ? PROBE_SILENT : PROBE_ANSWERED;
    }
    if (result->decision == PROBE_FAILED) {
        return probe_cause_blames_listen(result->cause) ? PROBE_NO_WAY_BACK : PROBE_DOWN;
    }
    return PROBE_UNKNOWN;
}

enum probe_cause probe_result_cause(const struct probe_result *result)
{
    if (result->decision != PROBE_FAILED) {
        return CAUSE_NONE;
    }
    if (result->cause != CAUSE_NONE) {
        return result->cause;
    }
    switch (result->errno_value) {
    case ECONNREFUSED:
        return CAUSE_REFUSED;
    case ETIMEDOUT:
        return CAUSE_TIMEOUT;
    case EHOSTUNREACH:
        return CAUSE_UNREACHABLE;
    case ENETUNREACH:
        return CAUSE_NO_ROUTE;
    case ECONNRESET:
    case EPIPE:
        return CAUSE_CLOSED;
    default:
        return CAUSE_OTHER;
    }
}

const char *probe_cause_name(enum probe_cause cause)
{
    assert(cause < N_CAUSES);
    return causes[cause].name;
}

enum probe_cause probe_cause_parse(const char *name)
{
    for (enum probe_cause cause = CAUSE_NONE; cause < N_CAUSES; cause++) {
        if (strcmp(name, causes[cause].name) == 0) {
            return cause;
        }
    }
    return CAUSE_NONE;
}

enum probe_cause probe_cause_of_old_reason(const char *reason)
{
    if (strstr(reason, "The host doesn't answer") != NULL) {
        return CAUSE_DEAD_HOST;
    }
    return strstr(reason, "only from the listen address") != NULL ? CAUSE_SOURCE : CAUSE_NONE;
}

/* Returns CAUSE if it blames the listen address or the node's link, and else CAUSE_NONE. */
static enum probe_cause get_blame(enum probe_cause cause)
{
    return cause >= CAUSE_LINK ? cause : CAUSE_NONE;
}

static uint16_t add_one(uint16_t n)
{
    return n == UINT16_MAX ? n : (uint16_t)(n + 1);
}

bool probe_reason_yields(struct probe_streak *streak, struct probe_reason held,
                         struct probe_reason latest, const struct check_settings *settings)
{
    uint32_t n_needed = MIN(MAX(settings->n_failures, 2), UINT16_MAX);
    uint32_t hash = fnv_fold(fnv_add_text(FNV_START, latest.text));
    bool is_role = probe_cause_is_role(held.cause, settings);
    bool yields;

    streak->n_same_text = hash == streak->text_hash ? add_one(streak->n_same_text) : 1;
    streak->n_other_cause = latest.cause != held.cause ? add_one(streak->n_other_cause) : 0;
    streak->text_hash = hash;
    yields = streak->n_other_cause >= n_needed ||
             (!is_role && get_blame(latest.cause) != get_blame(held.cause)) ||
             (!is_role && streak->n_same_text >= n_needed && strcmp(latest.text, held.text) != 0);
    if (yields) {
        *streak = (struct probe_streak){0};
    }
    return yields;
}

uint32_t probe_connect_ms(const struct check_settings *settings)
{
    return settings->connect_ms > 0 && settings->connect_ms < settings->timeout_ms
               ? settings->connect_ms
               : settings->timeout_ms;
}

bool probe_count(struct probe_count *count, bool has_passed, const struct check_settings *settings)
{
    enum check_status suggested = has_passed ? CHECK_ONLINE : CHECK_OFFLINE;
    uint32_t n_needed = has_passed ? settings->n_successes : settings->n_failures;

    if (count->status == suggested) {
        count->n_against = 0;
        return false;
    }
    if (count->status != CHECK_UNKNOWN && ++count->n_against < n_needed) {
        return false;
    }
    *count = (struct probe_count){.status = suggested};
    return true;
}

uint64_t probe_turn_ms(uint32_t serial, uint32_t interval_ms, uint64_t earliest_ms)
{
    uint32_t fraction = serial * GOLDEN_RATIO_32;
    uint64_t phase_ms = ((uint64_t)fraction * interval_ms >> 32) / TURN_GRAIN_MS * TURN_GRAIN_MS;

    assert(interval_ms > 0);
    return earliest_ms + (phase_ms + interval_ms - earliest_ms % interval_ms) % interval_ms;
}

uint64_t probe_next_ms(uint32_t serial, uint32_t interval_ms, uint64_t started_ms,
                       const struct probe_count *count)
{
    uint64_t earliest_ms = started_ms + (interval_ms + UINT64_C(1)) / 2;
    uint64_t gap_ms = probe_turn_ms(serial, interval_ms, earliest_ms) - started_ms;

    if (count->n_against > 0) {
        return started_ms + interval_ms;
    }
    return started_ms + (gap_ms > interval_ms ? gap_ms / 2 : gap_ms);
}
