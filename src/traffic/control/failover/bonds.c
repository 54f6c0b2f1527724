#include "traffic/control/failover/bonds.h"

/* Returns the index of the interface below the VLAN with INDEX, or INDEX if that is no VLAN. */
static int find_base(const struct interfaces *interfaces, int index)
{
    const struct interface *interface;

    while ((interface = interfaces_get(interfaces, index)) != NULL && interface->vlan_base != 0) {
        index = interface->vlan_base;
    }
    return index;
}

static bool rests_on(const struct interfaces *interfaces, int index, const struct interface *bond)
{
    const struct interface *port = NULL;
    int base = find_base(interfaces, index);

    while ((port = interfaces_next(interfaces, port)) != NULL) {
        if (port->master == base && find_base(interfaces, port->index) == bond->index) {
            return true;
        }
    }
    return base == bond->index;
}

void bonds_check(struct findings *findings, const struct link *link,
                 const struct entrances *parents)
{
    const struct interfaces *interfaces = link_get_interfaces(link);
    const struct interface *port = NULL;

    while ((port = interfaces_next(interfaces, port)) != NULL) {
        const struct interface *bond =
            port->has_carrier ? NULL : interfaces_get(interfaces, port->master);

        for (size_t i = 0; bond != NULL && bond->is_bond && i < parents->n; i++) {
            if (rests_on(interfaces, parents->all[i].index, bond)) {
                findings_set(findings, OWNER_BONDS,
                             port->is_up ? CODE_BOND_LINK_NO_CARRIER : CODE_BOND_LINK_DOWN,
                             FIELDS(.interface = port->name, .bond = bond->name));
                return;
            }
        }
    }
    findings_clear(findings, OWNER_BONDS);
}
