#include "traffic/model/plan/methods.h"

#include "traffic/model/plan/least_connections.h"
#include "traffic/model/plan/single_port.h"

#include <assert.h>

/* Puts the port's backups in use if it has some and no other target is usable; else the others. */
static void choose_by_backups(const struct service_port *port, const uint8_t *conditions,
                              struct plan_port *planned)
{
    bool has_usable = false;
    uint32_t n = 0;

    for (; n < port->n_targets && !port->targets[n].is_backup; n++) {
        has_usable |= target_is_usable(conditions, &port->targets[n]);
    }
    planned->first_in_use = has_usable || n == port->n_targets ? 0 : n;
    planned->n_in_use = has_usable ? n : (uint32_t)port->n_targets - planned->first_in_use;
}

static const struct method methods[] = {
    [BALANCE_RANDOM] = {.choose_targets = choose_by_backups},
    [BALANCE_SINGLE] = {.choose_targets = single_port_choose_targets,
                        .find_refusal = single_port_find_refusal,
                        .is_exclusive = true},
    [BALANCE_LEAST_CONNECTIONS] = {.choose_targets = choose_by_backups,
                                   .observe = least_connections_observe,
                                   .correct = least_connections_correct},
};

const struct method *method_of(const struct service_port *port)
{
    static_assert(sizeof methods / sizeof *methods == N_BALANCE_METHODS, "each method has a row");
    return &methods[port->balance];
}

const char *methods_find_refusal(const struct service *service)
{
    bool is_asked[N_BALANCE_METHODS] = {false};
    const char *refusal = NULL;

    for (size_t i = 0; refusal == NULL && i < service->n_ports; i++) {
        const struct service_port *port = &service->ports[i];

        if (!is_asked[port->balance] && method_of(port)->find_refusal != NULL) {
            refusal = method_of(port)->find_refusal(service);
        }
        is_asked[port->balance] = true;
    }
    return refusal;
}

bool methods_need_readings(const struct service *service)
{
    for (size_t i = 0; i < service->n_ports; i++) {
        if (method_of(&service->ports[i])->observe != NULL) {
            return true;
        }
    }
    return false;
}
