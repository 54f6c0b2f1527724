#include "daemon/notice.h"

#include <assert.h>

bool notice_receive(struct notice *notice, bool in_place, uint64_t now_us)
{
    enum notice_state waiting = notice->met && !in_place ? NOTICE_DOUBTED : NOTICE_SUSPENDED;

    notice->last_us = now_us;
    if (notice->state == NOTICE_REFUTED) {
        notice->state = NOTICE_NONE;
        return true;
    }
    if (notice->state == NOTICE_NONE || (notice->state == NOTICE_DOUBTED && in_place)) {
        notice->state = waiting;
        notice->first_us = now_us;
    }
    return false;
}

bool notice_needs_probe(const struct notice *notice)
{
    return notice->state == NOTICE_NONE ? !notice->met : notice->state != NOTICE_CONFIRMED;
}

static enum notice_state next_state(const struct notice *notice, enum notice_probe result,
                                    uint64_t now_us)
{
    uint64_t waited_us = now_us - notice->first_us;

    if (result == NOTICE_PROBE_REFUSED) {
        return NOTICE_CONFIRMED;
    }
    if (result == NOTICE_PROBE_SILENT && notice->state == NOTICE_SUSPENDED) {
        return waited_us >= NOTICE_SUSPENDED_US ? NOTICE_CONFIRMED : NOTICE_SUSPENDED;
    }
    assert(notice->met);
    if (now_us - notice->last_us >= NOTICE_EXPIRY_US) {
        return NOTICE_NONE;
    }
    if (result == NOTICE_PROBE_ANSWERED) {
        return NOTICE_REFUTED;
    }
    return waited_us >= NOTICE_SERVING_US ? NOTICE_CONFIRMED : NOTICE_DOUBTED;
}

void notice_probed(struct notice *notice, enum notice_probe result, uint64_t now_us)
{
    if (result == NOTICE_PROBE_ANSWERED) {
        notice->met = true;
        notice->first_us = now_us;
    }
    /* Without a notice a refusal means nothing: the member's directory may be outdated. */
    if (notice->state != NOTICE_NONE && notice->state != NOTICE_CONFIRMED) {
        notice->state = next_state(notice, result, now_us);
    }
}
