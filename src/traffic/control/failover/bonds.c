#include "traffic/control/failover/bonds.h"

/* Returns the index of the interface below the VLAN with INDEX, or INDEX if that is no VLAN. */
static int find_base(const struct link *link, int index)
{
    const struct interface *interface;

    while ((interface = link_get_interface(link, index)) != NULL && interface->vlan_base != 0) {
        index = interface->vlan_base;
    }
    return index;
}

static bool rests_on(const struct link *link, int index, const struct interface *bond)
{
    const struct interface *port = NULL;
    int base = find_base(link, index);

    while ((port = link_next_interface(link, port)) != NULL) {
        if (port->master == base && find_base(link, port->index) == bond->index) {
            return true;
        }
    }
    return base == bond->index;
}

void bonds_check(struct findings *findings, const struct link *link,
                 const struct entrances *parents)
{
    const struct interface *port = NULL;

    while ((port = link_next_interface(link, port)) != NULL) {
        const struct interface *bond =
            port->has_carrier ? NULL : link_get_interface(link, port->master);

        for (size_t i = 0; bond != NULL && bond->is_bond && i < parents->n; i++) {
            if (rests_on(link, parents->all[i].index, bond)) {
                findings_set(findings, OWNER_BONDS,
                             port->is_up ? CODE_BOND_LINK_NO_CARRIER : CODE_BOND_LINK_DOWN,
                             FIELDS(.interface = port->name, .bond = bond->name));
                return;
            }
        }
    }
    findings_clear(findings, OWNER_BONDS);
}
