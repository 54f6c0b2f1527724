#include "traffic/diagnosis/selftest/router_way.h"

#include <sys/param.h>

#define DOUBLINGS_MAX 8

struct router_way router_way_advance(struct router_way way, enum router_event event)
{
    if (event == ROUTER_TRIAL_PASSED) {
        return (struct router_way){.state = ROUTER_PASSES};
    }
    if (event == ROUTER_REPORTED) {
        return way.state == ROUTER_UNPROVEN ? (struct router_way){.state = ROUTER_PASSES} : way;
    }
    if (way.state < ROUTER_PASSES) {
        way.n_refuted = (uint8_t)MIN(way.n_refuted + (event == ROUTER_TRIAL_FAILED), DOUBLINGS_MAX);
        return way;
    }
    if (event == ROUTER_TRIAL_FAILED) {
        way.state = way.state == ROUTER_PASSES ? ROUTER_SUSPECT : ROUTER_FAILS;
    } else if (event == ROUTER_CLIENT_SERVED && way.state != ROUTER_PASSES) {
        way.state = ROUTER_EXCUSED;
    } else {
        way.state = ROUTER_PASSES;
    }
    return way;
}

bool router_way_is_due(struct router_way way, bool is_holder, unsigned round)
{
    return way.state < ROUTER_PASSES ? round % (1U << way.n_refuted) == 0 : is_holder;
}
