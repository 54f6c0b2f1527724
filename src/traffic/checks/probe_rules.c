#include "traffic/checks/probe_rules.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>

#define DETOUR_ADVICE                                                                              \
    "; the holder would have to translate it a second time: name the host behind this address as " \
    "the backend"

_Static_assert(sizeof "Port 65535: " + PROBE_TEXT_SIZE + sizeof DETOUR_ADVICE - 2 <=
                   PROBE_REASON_SIZE,
               "No advice is truncated");

static const char *const advices[N_ADVICES] = {
    [ADVICE_NONE] = "",
    [ADVICE_DETOUR] = DETOUR_ADVICE,
    [ADVICE_LINK] = "; direct return passes no router: move the backend, or set traffic.mode=nat",
    [ADVICE_SOURCE] = PROBE_SOURCE_ADVICE,
    [ADVICE_ADDRESS] = "; the backend lacks the listen address, or its firewall drops it: see "
                       "`lbctl lb setup`",
    [ADVICE_SERVER] = ", but only at the listen address: let the server listen there, or on all "
                      "addresses",
    [ADVICE_ARP] = "; it needs arp_ignore, arp_announce and the address only on lo: see "
                   "`lbctl lb setup`",
};

#define GOLDEN_RATIO_32 UINT32_C(2654435769) /* 2^32 divided by it. */
#define TURN_GRAIN_MS   10                   /* Turns that coincide wake the process once. */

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
    const char *advice = advices[result->advice];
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
        return probe_advice_blames_listen(result->advice) ? PROBE_NO_WAY_BACK : PROBE_DOWN;
    }
    return PROBE_UNKNOWN;
}

/* What a target has sent is in quotes, so it is never the end. */
enum probe_advice probe_advice_of(const char *reason)
{
    size_t size = strlen(reason);

    for (enum probe_advice advice = ADVICE_NONE + 1; advice < N_ADVICES; advice++) {
        size_t advice_size = strlen(advices[advice]);

        if (size >= advice_size && strcmp(reason + size - advice_size, advices[advice]) == 0) {
            return advice;
        }
    }
    return ADVICE_NONE;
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
