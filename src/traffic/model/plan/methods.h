/* methods.h - the balancing methods, which are the values of traffic.balance. A method is a struct
 * of pure functions. Only methods.c names a method; other files use that struct or the plan. */
#ifndef LBSTATE_TRAFFIC_METHODS_H
#define LBSTATE_TRAFFIC_METHODS_H

#include "traffic/model/plan/plan.h"

struct port_shares;

struct method {
    /* Sets in PLANNED which targets of PORT are in use. The caller has set PLANNED's CHOICE. */
    void (*choose_targets)(const struct service_port *port, const uint8_t *conditions,
                           struct plan_port *planned);

    /* Optional. Returns why no node can serve SERVICE with this method, or NULL. The API refuses
     * such records, but direct SQL can store them. */
    const char *(*find_refusal)(const struct service *service);

    /* Both are NULL unless the method adapts the weights to the open connections. OBSERVE learns
     * from the connections counted at TIME_MS, which are in SHARES. CORRECT then changes the
     * targets' shares, and returns false if the port has needed no correction yet. */
    void (*observe)(struct port_shares *shares, uint64_t time_ms, uint64_t period_ms);
    bool (*correct)(struct port_shares *shares);

    /* All clients of a port go to one chosen target (single_target_sync.h). So slow start and
     * affinity don't apply. */
    bool is_exclusive;
};

const struct method *method_of(const struct service_port *port);

/* Returns the first reason that find_refusal() gives for a method of SERVICE, or NULL. */
const char *methods_find_refusal(const struct service *service);

bool methods_need_readings(const struct service *service);

#endif
