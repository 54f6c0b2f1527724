/* direct_rules.h - the text of the table for direct return (doc/development/direct-return.md). Pure
 * functions. */
#ifndef LBSTATE_TRAFFIC_DIRECT_RULES_H
#define LBSTATE_TRAFFIC_DIRECT_RULES_H

#include "base/buffer.h"
#include "traffic/direct/entrances.h"

/* The priorities of the packets that this table leaves to the other one: for a backend on the node
 * itself, and for a reset. Debian's kernels can't reject in this table's family. */
#define DIRECT_RULES_LOCAL        "fffb:0"
#define DIRECT_RULES_LOCAL_NUMBER 0xfffb0000U
#define DIRECT_RULES_REFUSED      "fffb:1"

/* Each load of the rules puts TCP into this set, because the maps may lack connections then. Meanwhile
 * the rules drop the segments that they don't know, which another backend would reset. The connection
 * sync empties the set. If it fails, the element expires. */
#define DIRECT_RULES_RESTORING_SET "restoring"

/* Appends the body of the table, with a hook on each of ENTRANCES. */
void direct_rules_write(const struct entrances *entrances, struct buffer *text);

#endif
