/* tables.h - expands the .nft files to the text of a table, with this node's values. Pure. */
#ifndef LBSTATE_TRAFFIC_TABLES_H
#define LBSTATE_TRAFFIC_TABLES_H

#include "traffic/kernel/ruleset.h"

enum table { TABLE_INET, TABLE_NETDEV, TABLE_ARP, TABLE_FEATURES /* See features.nft. */ };

/* Everything that the rules' text depends on. The pointers are borrowed, and may be NULL. */
struct table_variant {
    struct ruleset_extras extras;
    const struct bridges *bridges;
    const struct entrances *entrances;
    bool has_log;      /* The kernel accepts the statements `log group` and `limit`. */
    bool has_labels;   /* The kernel has conntrack labels. */
    bool has_mangling; /* Rules may set an address. Newer kernels forbid that in user namespaces. */
    bool has_option_reset; /* Rules may remove a TCP option, as from Linux 5.18 on. */
    bool has_plain_key; /* The test set of features.nft gets a key that any libnftables accepts. */
};

/* Appends the body of TABLE to OUT. The errors are those of rule_text_expand(). */
MUST_CHECK int tables_write(enum table table, const struct table_variant *variant,
                            struct buffer *out, struct error *error);

#endif
