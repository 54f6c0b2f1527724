#include "traffic/dataplane/host/bridges.h"

#include <stdio.h>
#include <string.h>

void bridges_add(struct bridges *bridges, const struct interface *interface)
{
    size_t at = 0;

    if (interface == NULL || !interface->is_bridge || bridges->n == BRIDGES_MAX ||
        !interface_has_plain_name(interface)) {
        return;
    }
    while (at < bridges->n && bridges->all[at].index < interface->index) {
        at++;
    }
    if (at < bridges->n && bridges->all[at].index == interface->index) {
        return;
    }
    memmove(&bridges->all[at + 1], &bridges->all[at], (bridges->n - at) * sizeof *bridges->all);
    bridges->all[at] = (struct bridge){.index = interface->index};
    snprintf(bridges->all[at].name, INTERFACE_NAME_SIZE, "%s", interface->name);
    bridges->n++;
}

bool bridges_have(const struct bridges *bridges, int index)
{
    for (size_t i = 0; i < bridges->n; i++) {
        if (bridges->all[i].index == index) {
            return true;
        }
    }
    return false;
}

bool bridges_have_crossing(const struct bridges *bridges, int index)
{
    for (size_t i = 0; i < bridges->n_crossings; i++) {
        if (bridges->crossings[i].index == index) {
            return true;
        }
    }
    return false;
}

void bridges_add_crossing(struct bridges *bridges, const struct interface *bridge)
{
    struct crossing *all = bridges->crossings;
    size_t at = bridges->n_crossings;

    if (at == BRIDGES_MAX || !interface_has_plain_name(bridge) ||
        bridges_have(bridges, bridge->index) || bridges_have_crossing(bridges, bridge->index)) {
        return;
    }
    for (; at > 0 && all[at - 1].index > bridge->index; at--) {
        all[at] = all[at - 1];
    }
    all[at] = (struct crossing){.index = bridge->index};
    snprintf(all[at].name, INTERFACE_NAME_SIZE, "%s", bridge->name);
    mac_format(&bridge->mac, all[at].mac);
    bridges->n_crossings++;
}
