#include "traffic/dataplane/direct/entrances.h"

#include <stdio.h>
#include <string.h>

void entrances_add(struct entrances *entrances, const struct interface *interface)
{
    struct entrance *all = entrances->all;
    size_t at = 0;

    if (interface == NULL || entrances->n == ENTRANCES_MAX ||
        strpbrk(interface->name, "\"\\*") != NULL) {
        return;
    }
    while (at < entrances->n && all[at].index < interface->index) {
        at++;
    }
    if (at < entrances->n && all[at].index == interface->index) {
        return;
    }
    memmove(&all[at + 1], &all[at], (entrances->n - at) * sizeof *all);
    all[at] = (struct entrance){.index = interface->index, .is_bridge = interface->is_bridge};
    snprintf(all[at].name, sizeof all[at].name, "%s", interface->name);
    entrances->n++;
}

bool entrances_may_be_uplink(const struct interface *interface)
{
    return interface->is_ethernet && !interface->is_bridge && !interface->is_port &&
           (interface->ipv4.family != 0 || interface->has_ipv6);
}
