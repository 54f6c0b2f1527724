/* optional_rules.h - loads the rules, and leaves out those optional ones that the kernel refuses.
 * The functions block, and run in the thread that uses the loader. */
#ifndef LBSTATE_TRAFFIC_OPTIONAL_RULES_H
#define LBSTATE_TRAFFIC_OPTIONAL_RULES_H

#include "traffic/host/bridges.h"
#include "traffic/kernel/ruleset.h"
#include "traffic/kernel/transactions.h"

struct mnl_socket;

/* Why rules were left out. ERROR_NONE: they are loaded, or weren't asked for. */
struct optional_rules_errors {
    struct error bridges;
    struct error timeouts; /* See timeouts.h. */
    struct error arp;      /* The table of that family. */
};

/* All pointers are borrowed for one call. */
struct optional_rules {
    struct mnl_socket *socket;
    struct ruleset *ruleset;
    struct transactions *transactions;
    struct ruleset_extras extras;
    struct optional_rules_errors *errors; /* Each call sets those of its rules. */
};

/* Loads the table inet, and replaces one that doesn't fit the rules. The errors are those of
 * ruleset_load() and nfnetlink.h. */
MUST_CHECK int optional_rules_load(const struct optional_rules *rules,
                                   const struct bridges *bridges, struct error *error);

/* Loads the table arp if the extras ask for it. Floating addresses work without it. */
void optional_rules_load_arp(const struct optional_rules *rules);

#endif
