/* tenant.h - the bounds of clients that are restricted to projects, within their projects, and the
 * key traffic.targets of a network. Pure functions. RIGHTS may be NULL (rights.h). */
#ifndef LBSTATE_RULES_TENANT_H
#define LBSTATE_RULES_TENANT_H

#include "entity/network.h"
#include "entity/network_frontend.h"
#include "rules/ip.h"
#include "rules/keys/config_address.h"
#include "rules/record_kind.h"
#include "rules/records/rights.h"

#define TENANT_TARGETS_KEY "traffic.targets"

/* The subnets that the targets of a network's frontends may be in. */
struct tenant_targets {
    struct ip_subnet subnets[CONFIG_TARGETS_MAX];
    size_t n_subnets;
    /* Borrowed; ascending. They lead to a node, so only a subnet of that one address admits them. */
    const struct ip *floating;
    size_t n_floating;
};

/* Reads the key of NETWORK. An element that isn't a subnet admits nothing. RET_TARGETS has no
 * floating addresses. ERROR_NO_MEMORY. */
MUST_CHECK int tenant_read_targets(const struct network *network,
                                   struct tenant_targets *ret_targets, struct error *error);

/* True: the subnets of TARGETS admit IP. FLOATS: it is, or would be, a floating address. */
bool tenant_targets_admit(const struct tenant_targets *targets, const struct ip *ip, bool floats);

/* Sets ERROR_INVALID for the target ADDRESS, which isn't admitted, and returns it. */
int tenant_refuse_target(const char *address, bool floats, struct error *error);

/* Checks that TARGETS have all targets of RECORD, the struct of KIND. Checks of health go only to
 * targets. ERROR_INVALID, with the field. */
MUST_CHECK int tenant_check_targets(const struct tenant_targets *targets, enum record_kind kind,
                                    const struct network_frontend *record, struct error *error);

/* Checks that a client with RIGHTS may store RECORD on NETWORK. CURRENT is the stored record, or NULL.
 * ERROR_INVALID: a target is outside traffic.targets. ERROR_FORBIDDEN: the network is served and
 * lacks that key, or RECORD changes a key that is for administrators. ERROR_NO_MEMORY. */
MUST_CHECK int tenant_check_frontend(const struct rights *rights, enum record_kind kind,
                                     const struct network_frontend *current,
                                     const struct network_frontend *record,
                                     const struct network *network, struct error *error);

/* Checks that a client with RIGHTS may create, change or delete a network that is like NETWORK before
 * or afterwards. A tenant may only if lbtrafficd has nothing to do with it. ERROR_FORBIDDEN. */
MUST_CHECK int tenant_check_network(const struct rights *rights, const struct network *network,
                                    struct error *error);

#endif
