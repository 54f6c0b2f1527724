/* methods.h - the balancing methods, which are the values of traffic.balance. Each is a row of pure
 * functions. Only balance/ names a method; other folders ask the row or the plan. */
#ifndef LBSTATE_TRAFFIC_METHODS_H
#define LBSTATE_TRAFFIC_METHODS_H

#include "traffic/plan/plan.h"

struct port_shares;

struct method {
    /* Sets the targets of PORT that are in use. PLANNED already has the port's choice. */
    void (*choose_targets)(const struct service_port *port, const uint8_t *conditions,
                           struct plan_port *planned);

    /* Returns why no node can serve SERVICE, which has this method, or NULL. The API refuses such
     * records, but SQL can store them. The function may be NULL. */
    const char *(*find_refusal)(const struct service *service);

    /* These two are NULL unless the method adapts the weights to the open connections. OBSERVE takes
     * a reading at TIME_MS, with the counts already in SHARES. CORRECT then changes the targets' shares,
     * and returns false if the port has needed no correction yet. */
    void (*observe)(struct port_shares *shares, uint64_t time_ms, uint64_t period_ms);
    bool (*correct)(struct port_shares *shares);

    /* All clients go to the one target of the port's choice (single_target_sync.h). So slow start
     * and affinity don't apply. */
    bool is_exclusive;
};

const struct method *method_of(const struct service_port *port);

/* Returns the first result of find_refusal() among the methods of SERVICE, or NULL. */
const char *methods_find_refusal(const struct service *service);

/* True: a port of SERVICE has a method with observe(). */
bool methods_need_readings(const struct service *service);

#endif
