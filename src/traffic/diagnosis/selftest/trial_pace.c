#include "traffic/diagnosis/selftest/trial_pace.h"

#include "rules/keys/check.h"

#include <assert.h>
#include <sys/param.h>

/* On a link, two nodes test an address, and its holder sends the trials through the router. */
#define LINK_SENDERS_MAX 3

/* For a port without a health check. A fault should still show within 30 s. */
#define UNCHECKED_PAUSE_MS 15000

#define RETRY_MIN_MS  1000
#define DOUBLINGS_MAX 6 /* So many take RETRY_MIN_MS beyond TRIAL_PACE_RETRY_MAX_MS. */

/* With an interval above any default, the operator spares the backends. A full series alone would
 * then exceed a limit such as that of ufw, six connections in 30 s. Two trials can show a fault. */
#define SPARING_SERIES 2

uint64_t trial_pace_pause_ms(struct trial_pace pace)
{
    assert(pace.n_nodes > 0);
    if (pace.interval_ms == 0) {
        return UNCHECKED_PAUSE_MS;
    }
    return (uint64_t)pace.interval_ms *
           (pace.is_bgp ? MAX(pace.n_nodes - 1, 1) : MIN(pace.n_nodes, LINK_SENDERS_MAX));
}

uint64_t trial_pace_retry_ms(struct trial_pace pace, unsigned n_earlier)
{
    const uint64_t first_ms = MAX(pace.interval_ms / 2, RETRY_MIN_MS);
    const uint64_t longest_ms = MIN(trial_pace_pause_ms(pace), TRIAL_PACE_RETRY_MAX_MS);

    return MIN(first_ms << MIN(n_earlier, DOUBLINGS_MAX), longest_ms);
}

unsigned trial_pace_limit_series(struct trial_pace pace, unsigned n_wanted)
{
    return pace.interval_ms > CHECK_OVN_INTERVAL_MS ? MIN(n_wanted, SPARING_SERIES) : n_wanted;
}

bool trial_pace_is_due(struct trial_pace pace, uint64_t asked_ms, uint64_t now_ms)
{
    const uint64_t pause_ms = trial_pace_pause_ms(pace);

    return asked_ms == 0 || asked_ms / pause_ms != now_ms / pause_ms;
}
