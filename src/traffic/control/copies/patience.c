#include "traffic/control/copies/patience.h"

#include "base/log.h"

#define RENEWAL_US (COPIES_PATIENCE_MS * UINT64_C(1000) / 4)

/* A reset that is provoked meanwhile would be dropped, too. */
#define HELD_RESETS_MS (COPIES_PATIENCE_MS + 50)

void patience_tell(struct copies *copies, const struct ip *address, uint32_t priority)
{
    struct error error;
    const bool has_failed = socket_marks_send(address, priority, &error) != ERROR_NONE;

    if (has_failed && !copies->has_patience_failed) {
        log_event(LOG_LEVEL_WARNING, "sharing",
                  "Can't make clients wait for their carried connections",
                  LOG_TEXT("error", error.message));
    }
    copies->has_patience_failed = has_failed;
}

static void renew(struct copies *copies, uint32_t priority, uint64_t *due_us, uint64_t now_us)
{
    static const struct ip loopback = {4, {127, 0, 0, 1}};

    if (now_us >= *due_us) {
        /* The first commit replaces the rules, and the new ones haven't been told. */
        *due_us = copies->vips->rules->has_committed ? now_us + RENEWAL_US : 0;
        lasting_flows_hold_resets(copies->lasting, HELD_RESETS_MS);
        patience_tell(copies, &loopback, priority);
    }
}

void patience_renew(struct copies *copies, uint64_t now_us)
{
    renew(copies, RULESET_PATIENCE, &copies->patient_us, now_us);
}

void patience_renew_for_gateway(struct copies *copies, uint64_t now_us)
{
    renew(copies, RULESET_GATEWAY_PATIENCE, &copies->gateway_patient_us, now_us);
}
