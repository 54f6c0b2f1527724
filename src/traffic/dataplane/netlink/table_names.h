/* table_names.h - the names and priorities in lbstate's tables that C code needs, too. */
#ifndef LBSTATE_TRAFFIC_TABLE_NAMES_H
#define LBSTATE_TRAFFIC_TABLE_NAMES_H

/* The name of three tables: the main table of the family inet, the netdev table for direct return,
 * and the arp table of mute.h. */
#define RULESET_TABLE "lbstate"

/* The priority of the chain trace_tracked, the first after conntrack. */
#define RULESET_TRACKED_PRIORITY (-199)

/* The priority of the chain translate_prerouting. The first chain that translates a flow wins. */
#define RULESET_TRANSLATION_PRIORITY (-110)

/* Clients on this node are translated only while this set has their protocol family. The elements
 * expire unless the daemon renews them, so after its death those clients reach the new holder. The
 * table for direct return has a set of the same name, with IP protocols. */
#define RULESET_ALIVE_SET "alive"
#define RULESET_ALIVE_S   15

/* The set to which the rules add the test packets of detours.h, for the daemon to read. */
#define RULESET_DETOURS_SET "detours"

#endif
