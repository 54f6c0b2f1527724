#include "traffic/decisions/state.h"

#include "base/clock.h"
#include "base/log.h"
#include "traffic/decisions/sites.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>

#define LOGGED_MAX    200 /* Warnings in the next time. Further ones have the level debug. */
#define LOG_PERIOD_US UINT64_C(10000000)

#define TO(STATE) (1U << SITE_##STATE)
#define TO_ANSWER (TO(IN_DOUBT) | TO(HOLDER) | TO(STAND_IN))

/* The store can lead from any state to the first two. */
#define BY_STORE (TO(IDLE) | TO(BACKUP))

static const struct {
    const char *name;
    unsigned next; /* A bit for each state that may follow. */
} states[SITE_STATES] = {
    [SITE_IDLE] = {"idle", BY_STORE | TO(PROBING)},
    [SITE_BACKUP] = {"backup", BY_STORE | TO(PROBING)},
    [SITE_YIELDED] = {"yielded", BY_STORE | TO(PROBING)},
    [SITE_FAULT] = {"fault", BY_STORE | TO(YIELDED) | TO(PROBING)},
    [SITE_PROBING] = {"probing", BY_STORE | TO(YIELDED) | TO(FAULT) | TO_ANSWER},
    [SITE_IN_DOUBT] = {"in_doubt", BY_STORE | TO(YIELDED) | TO(FAULT) | TO(PROBING) | TO_ANSWER},
    [SITE_HOLDER] = {"holder", BY_STORE | TO(YIELDED) | TO(FAULT) | TO(PROBING) | TO_ANSWER},
    [SITE_STAND_IN] = {"stand_in", BY_STORE | TO(FAULT) | TO(PROBING) | TO_ANSWER},
};

const char *site_state_name(enum site_state state)
{
    return states[state].name;
}

/* One fault can move thousands of addresses. */
static enum log_level choose_level(struct site_states *all)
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

    if (witness_is_member(id)) {
        snprintf(out, PEER_TEXT_SIZE, "member %" PRIu64, id);
        return name != NULL ? name : out;
    }
    for (size_t i = 0; i < MAC_SIZE; i++) {
        mac.bytes[i] = (uint8_t)(id >> 8 * (MAC_SIZE - 1 - i));
    }
    mac_format(&mac, out);
    return out;
}

static void log_change(const struct site *site, enum site_state state,
                       const struct site_cause *cause)
{
    bool is_move = cause->warning != NULL;
    enum log_level level = is_move ? choose_level(&site->sites->states) : LOG_LEVEL_DEBUG;
    char address[IP_TEXT_SIZE];
    char peer[PEER_TEXT_SIZE];

    if (!log_enabled(level)) {
        return;
    }
    ip_format(&site->address, address);
    log_event(level, "traffic", is_move ? cause->warning : "An address has another state",
              LOG_TEXT("address", address), LOG_TEXT("before", states[site->state].name),
              LOG_TEXT("state", states[state].name), LOG_TEXT("reason", cause->reason),
              LOG_TEXT(cause->peer_key,
                       is_move ? name_peer(&site->sites->catalog, cause->peer_id, peer) : NULL));
}

void site_enter(struct site *site, enum site_state state, struct site_cause cause)
{
    struct sites *sites = site->sites;
    bool was_answered = site_is_answered(site);

    if (state == site->state) {
        return;
    }
    assert((states[site->state].next & 1U << state) != 0);
    log_change(site, state, &cause);
    sites->states.counts[site->state] -= site->state != SITE_IDLE;
    sites->states.counts[state] += state != SITE_IDLE;
    site->state = state;
    queue_remove(&site->in_yielded);
    if (state == SITE_YIELDED) {
        queue_push(&sites->yielded, &site->in_yielded);
    }
    if (was_answered && !site_is_answered(site)) {
        link_release(sites->link, &site->address);
        floats_release(site);
    }
    if (state >= SITE_HOLDER) {
        floats_on_gained(site);
    }
    if (state != SITE_IN_DOUBT && sites->states.on_has != NULL) {
        sites->states.on_has(sites->states.data, &site->address, state >= SITE_HOLDER);
    }
}
