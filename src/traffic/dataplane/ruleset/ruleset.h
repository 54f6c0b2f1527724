/* ruleset.h - loads the chains and rules of the .nft files (tables.h) through libnftables.
 *
 * All records share the rules, and only add set elements (element.h) and idle timeouts
 * (timeouts.h). The functions block. Errors: ERROR_IO with nft's message. */
#ifndef LBSTATE_TRAFFIC_RULESET_H
#define LBSTATE_TRAFFIC_RULESET_H

#include "traffic/dataplane/netlink/table_names.h"
#include "traffic/dataplane/ruleset/tables.h"
#include "traffic/net/socket_marks.h"

struct mnl_socket;
struct ruleset;

/* Call it, and ruleset_check(), while the process has few descriptors: libnftables passes its
 * socket to select(), which aborts above 1,023. ERROR_CONFLICT, also from ruleset_check():
 * libnftables is too old. ERROR_IO: no netlink socket can be opened. */
MUST_CHECK int ruleset_open(struct ruleset **ret_ruleset, struct error *error);

/* RULESET may be NULL. */
void ruleset_close(struct ruleset *ruleset);

/* What the kernel lacked at ruleset_open(). The rules do without it. */
struct kernel_gaps {
    bool lacks_log; /* The statements `log` and `limit`. */
    bool lacks_labels;
};

struct kernel_gaps ruleset_get_gaps(const struct ruleset *ruleset);

/* Creates the inet table, or replaces its rules in one transaction. Sets and chains that the new
 * rules don't declare are deleted; the other sets keep their elements. With REPLACES, the
 * whole table is new, and has no elements. BRIDGES may be NULL. */
MUST_CHECK int ruleset_load(struct ruleset *ruleset, const struct bridges *bridges,
                            struct ruleset_extras extras, bool replaces, struct error *error);

/* Loads the table for direct return. Its maps of flows keep their elements, unless REPLACES. It has
 * both families, and only the flags of EXTRAS matter. */
MUST_CHECK int ruleset_load_direct(struct ruleset *ruleset, const struct entrances *entrances,
                                   struct ruleset_extras extras, bool replaces,
                                   struct error *error);

/* Creates the table of the family arp, or replaces its rules. The elements stay. */
MUST_CHECK int ruleset_load_arp(struct ruleset *ruleset, struct error *error);

/* Asks the kernel whether it would accept the inet table, or with IS_DIRECT the netdev table. */
MUST_CHECK int ruleset_check(bool is_direct, struct error *error);

/* As ruleset_check() for the inet table, but including the rules of timeouts.h. */
MUST_CHECK int ruleset_check_timeouts(struct error *error);

/* Delete all of lbstate's tables, or only the table for direct return. A missing table is no error.
 * The errors are those of nfnetlink.h. */
MUST_CHECK int ruleset_delete(struct mnl_socket *socket, struct error *error);
MUST_CHECK int ruleset_delete_direct(struct mnl_socket *socket, struct error *error);

#endif
