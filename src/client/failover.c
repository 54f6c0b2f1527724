#include "client/failover.h"

#include "base/clock.h"
#include "client/fail.h"
#include "client/remote.h"

#include <inttypes.h>
#include <openssl/rand.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

/* The cluster remembers a key for ten minutes. No write is repeated after half of that. */
#define REPEAT_US_MAX (UINT64_C(300) * 1000 * 1000)

#define DOUBLINGS_MAX 4U

/* Each round through the members doubles TIME_MS, so that a slow cluster gets to answer. */
static unsigned allow_ms(const struct remote *remote, unsigned time_ms, unsigned n_failures)
{
    const unsigned n_rounds = n_failures / (unsigned)remote->n_addresses;

    return MIN(time_ms << MIN(n_rounds, DOUBLINGS_MAX), (unsigned)LBSTATE_TIMEOUT_MAX_MS);
}

static bool add_key(struct transfer *transfer)
{
    uint64_t random[2];
    char key[2 * sizeof random + 1];

    if (RAND_bytes((unsigned char *)random, sizeof random) != 1) {
        return false;
    }
    snprintf(key, sizeof key, "%016" PRIx64 "%016" PRIx64, random[0], random[1]);
    return transfer_set_key(transfer, key);
}

bool failover_aim(const struct failover *failover, struct transfer *transfer)
{
    const struct remote *remote = transfer->settings->remote;

    /* A probe can't judge a handshake: behind a proxy, it may reach another member. */
    transfer_limit_connect(transfer, allow_ms(remote, remote->patience_ms, transfer->attempts.n));
    if (transfer->attempts.n > 0) {
        return transfer_aim(transfer, (transfer->member + 1) % remote->n_addresses);
    }
    if (transfer->writes && transfer->takes_key && !transfer->has_key && !add_key(transfer)) {
        return false;
    }
    transfer->attempts.first_us = clock_monotonic_us();
    return transfer_aim(transfer, failover->member);
}

/* Whether another attempt can do no harm. */
static bool may_repeat(const struct transfer *transfer)
{
    if (transfer->has_streamed) {
        return false;
    }
    return !transfer->writes || (!transfer->is_sent && !transfer->was_lost) ||
           (transfer->has_key &&
            clock_monotonic_us() - transfer->attempts.first_us < REPEAT_US_MAX);
}

static long status_of(const struct transfer *transfer)
{
    long status = 0;

    curl_easy_getinfo(transfer->easy, CURLINFO_RESPONSE_CODE, &status);
    return status;
}

static bool is_silence(CURLcode result)
{
    return result == FAILOVER_SILENT || result == CURLE_OPERATION_TIMEDOUT;
}

/* Returns why another member may do better; NULL if it won't. */
static const char *find_fault(struct transfer *transfer, CURLcode result)
{
    if (result == CURLE_OUT_OF_MEMORY || result == CURLE_WRITE_ERROR) {
        return NULL; /* The client didn't take the answer. */
    }
    if (result != CURLE_OK) {
        return is_silence(result) ? "no answer" : transfer_reason(transfer, result);
    }
    if (transfer_is_unknown(transfer)) {
        return "it has lost the leader";
    }
    return status_of(transfer) == 503 ? "status 503" : NULL;
}

enum failover_step failover_judge(struct failover *failover, struct transfer *transfer,
                                  CURLcode result)
{
    const size_t n_members = transfer->settings->remote->n_addresses;
    const char *fault = find_fault(transfer, result);
    struct transfer_attempts *attempts = &transfer->attempts;
    const bool is_lost = transfer->writes && transfer->is_sent &&
                         (result != CURLE_OK || transfer_is_unknown(transfer));
    bool ends_round;

    if (fault == NULL) {
        *failover = (struct failover){.member = transfer->member, .has_answered = true};
        return FAILOVER_END;
    }
    /* The member has answered 503, so it has changed nothing. */
    if (result == CURLE_OK && !is_lost) {
        transfer->is_sent = false;
    }
    /* The request's own time may be too short to tell anything about the member. */
    if (clock_monotonic_us() + 1000 >= transfer->deadline_us) {
        return FAILOVER_END;
    }
    if (failover->member == transfer->member) {
        failover->member = (transfer->member + 1) % n_members;
    }
    ends_round = (attempts->n + 1) % n_members == 0;
    /* A silent member may only be slow. One that has closed a connection may take the next one, as
     * after a change of the client's rights. */
    attempts->earns_round |=
        is_silence(result) || (result != CURLE_OK && transfer->is_sent && attempts->n < n_members);
    /* The outcome of a lost write is worth waiting for in any case. */
    if (!may_repeat(transfer) ||
        (ends_round && !attempts->earns_round && !is_lost && !transfer->was_lost)) {
        return FAILOVER_END;
    }
    attempts->n++;
    transfer->was_lost |= is_lost;
    if (ends_round) {
        attempts->earns_round = false;
        buffer_reset(&attempts->faults);
        return FAILOVER_NEXT_ROUND;
    }
    buffer_printf(&attempts->faults, "%s%s (%s)", attempts->faults.size > 0 ? ", " : "",
                  transfer->place, fault);
    return FAILOVER_NEXT;
}

int failover_outcome(struct transfer *transfer, CURLcode result,
                     struct lbstate_response *ret_response, struct lbstate_error *error)
{
    struct lbstate_response response = {0};
    struct lbstate_error last = {0};
    int rv = transfer_outcome(
        transfer, result == FAILOVER_SILENT ? CURLE_OPERATION_TIMEDOUT : result, &response, &last);

    if (rv == LBSTATE_OK && (!transfer->was_lost || response.http_status < 300)) {
        *ret_response = response;
        return LBSTATE_OK;
    }
    if (rv == LBSTATE_OK) {
        client_fail(&last, LBSTATE_REFUSED, "HTTP status %d", response.http_status);
        lbstate_response_close(&response);
    }
    /* The cluster doesn't remember a refusal, so it could still apply the attempt that was lost. */
    if (transfer->was_lost && rv != LBSTATE_UNKNOWN_OUTCOME) {
        return client_fail(error, LBSTATE_UNKNOWN_OUTCOME,
                           "Whether the change was made is unknown: a member didn't answer, and "
                           "the last try failed: %s",
                           last.message);
    }
    if ((rv == LBSTATE_UNREACHABLE || rv == LBSTATE_TIMEOUT) &&
        transfer->attempts.faults.size > 0 && buffer_string(&transfer->attempts.faults) != NULL) {
        return client_fail(error, last.code, "%s. Also tried: %s", last.message,
                           transfer->attempts.faults.data);
    }
    *error = last;
    return rv;
}

/* A third of the patience passes before the probe, and the probe has the rest. */
bool failover_is_stuck(const struct transfer *transfer)
{
    const uint64_t silence_us = transfer->settings->remote->patience_ms * UINT64_C(1000) / 3;

    return clock_monotonic_us() - transfer->heard_us >= silence_us && may_repeat(transfer);
}

struct transfer *failover_new_probe(const struct failover *failover,
                                    const struct transfer_settings *settings,
                                    const struct transfer *stuck)
{
    const struct remote *remote = settings->remote;
    const struct lbstate_request request = {
        .method = "GET",
        .path = "/2.0/projects?limit=1",
        .timeout_ms =
            allow_ms(remote, remote->patience_ms - remote->patience_ms / 3, failover->n_probes)};
    struct lbstate_error no_memory;
    struct transfer *probe;

    if (transfer_new(settings, &request, &probe, &no_memory) != LBSTATE_OK) {
        return NULL;
    }
    if (!transfer_aim(probe, stuck->member)) {
        transfer_free(probe);
        return NULL;
    }
    transfer_begin(probe);
    return probe;
}

bool failover_judge_probe(struct failover *failover, struct transfer *probe, CURLcode result)
{
    const bool is_of_use = find_fault(probe, result) == NULL;

    failover->n_probes = is_of_use ? 0 : failover->n_probes + 1;
    return is_of_use;
}
