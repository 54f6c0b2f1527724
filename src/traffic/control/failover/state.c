/* The only function that changes the state of an address. A part of vip_failover.h. */
#include "traffic/control/failover/vip_failover.h"

#include "base/clock.h"
#include "base/log.h"
#include "traffic/control/floating/floats.h"
#include "traffic/control/sources/source_pools.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>

#define LOGGED_MAX    200 /* The most warnings in a period; further ones get the level debug. */
#define LOG_PERIOD_US UINT64_C(10000000)

#define TO(STATE) (1U << VIP_##STATE)
#define TO_WAIT   (TO(FAULT) | TO(STAGED) | TO(PROBING))
#define TO_ANSWER (TO(UNVERIFIED) | TO(HOLDER) | TO(STAND_IN))

/* A change in the store can lead from any state to VIP_IDLE or VIP_BACKUP. */
#define BY_STORE (TO(IDLE) | TO(BACKUP))

static const struct {
    const char *name;
    unsigned next; /* A bit for each state that may follow. */
} states[VIP_STATES] = {
    [VIP_IDLE] = {"idle", BY_STORE | TO(PROBING)},
    [VIP_BACKUP] = {"backup", BY_STORE | TO(PROBING)},
    [VIP_YIELDED] = {"yielded", BY_STORE | TO(PROBING)},
    [VIP_FAULT] = {"fault", BY_STORE | TO(YIELDED) | TO_WAIT},
    [VIP_STAGED] = {"staged", BY_STORE | TO(YIELDED) | TO_WAIT},
    [VIP_PROBING] = {"probing", BY_STORE | TO(YIELDED) | TO_WAIT | TO_ANSWER},
    /* Metrics and logs keep the released name "in_doubt". */
    [VIP_UNVERIFIED] = {"in_doubt", BY_STORE | TO(YIELDED) | TO_WAIT | TO_ANSWER},
    [VIP_HOLDER] = {"holder", BY_STORE | TO(YIELDED) | TO_WAIT | TO_ANSWER},
    [VIP_STAND_IN] = {"stand_in", BY_STORE | TO_WAIT | TO_ANSWER},
};

/* Limits the rate of warnings, because one fault can move thousands of addresses. */
static enum log_level choose_level(struct vip_failovers *all)
{
    uint64_t now_us = clock_monotonic_us();

    if (all->n_logged == 0 || now_us - all->log_period_us >= LOG_PERIOD_US) {
        all->log_period_us = now_us;
        all->n_logged = 0;
    }
    return ++all->n_logged <= LOGGED_MAX ? LOG_LEVEL_WARNING : LOG_LEVEL_DEBUG;
}

#define PEER_TEXT_SIZE 32

static const char *name_peer(const struct catalog *catalog, uint64_t id, char out[PEER_TEXT_SIZE])
{
    const char *name = catalog_find_member(catalog, id);
    struct mac mac;

    if (liveness_is_member(id)) {
        snprintf(out, PEER_TEXT_SIZE, "member %" PRIu64, id);
        return name != NULL ? name : out;
    }
    for (size_t i = 0; i < MAC_SIZE; i++) {
        mac.bytes[i] = (uint8_t)(id >> 8 * (MAC_SIZE - 1 - i));
    }
    mac_format(&mac, out);
    return out;
}

static void log_change(const struct vip *vip, enum vip_state state, const struct vip_cause *cause)
{
    bool is_move = cause->warning != NULL;
    enum log_level level = is_move ? choose_level(vip->vips->failovers) : LOG_LEVEL_DEBUG;
    char peer[PEER_TEXT_SIZE];

    log_event(level, "traffic", is_move ? cause->warning : "An address has another state",
              LOG_TEXT("address", IP_TEXT(&vip->address)),
              LOG_TEXT("before", states[vip->state].name), LOG_TEXT("state", states[state].name),
              LOG_TEXT("reason", cause->reason),
              LOG_TEXT(cause->peer_key,
                       is_move ? name_peer(&vip->vips->catalog, cause->peer_id, peer) : NULL));
}

void vip_enter(struct vip *vip, enum vip_state state, struct vip_cause cause)
{
    struct vips *vips = vip->vips;
    bool was_answered = vip_is_answered(vip);

    if (state == vip->state) {
        return;
    }
    assert((states[vip->state].next & 1U << state) != 0);
    log_change(vip, state, &cause);
    vips->n_in_state[vip->state] -= vip->state != VIP_IDLE;
    vips->n_in_state[state] += state != VIP_IDLE;
    vip->state = state;
    queue_keep(&vips->failovers->yielded, &vip->failover->in_yielded, state == VIP_YIELDED);
    if (was_answered && !vip_is_answered(vip)) {
        link_release(vips->link, &vip->address);
        floats_release(vip);
        source_pools_release(vip);
    }
    if (state >= VIP_HOLDER) {
        floats_on_gained(vip);
    }
    if (state != VIP_UNVERIFIED && vips->options.on_has != NULL) {
        vips->options.on_has(vips->options.data, &vip->address, state >= VIP_HOLDER);
    }
}
