/* split.h - compares whom the members reach on a link, to find one whose link is dead although it has
 * a carrier (doc/development/traffic-protocol.md). Pure functions. */
#ifndef LBSTATE_RULES_SPLIT_H
#define LBSTATE_RULES_SPLIT_H

#include "rules/traffic/assignment.h"

/* The limits of struct lease_body and struct lease_link. */
#define LEASE_LINKS_MAX      256
#define LEASE_HEARD_MAX      64
#define LEASE_LINK_NAME_SIZE 128

enum split_status {
    SPLIT_NONE,    /* The member reaches all others that are on the link. */
    SPLIT_ASK,     /* It doesn't, so it has to ask its neighbours. */
    SPLIT_TIED,    /* One that it doesn't reach is connected as well or badly as itself. */
    SPLIT_CUT_OFF, /* The best connected member is one that it doesn't reach. */
};

/* LINK is one of those in a fresh lease of TABLE. */
enum split_status split_judge(const struct lease_table *table, const struct lease_link *link,
                              uint64_t now_us);

/* Returns the hint of a member that LINK is apart from; "" if there is none. The members take turns. */
const char *split_find_hint(const struct lease_table *table, const struct lease_link *link,
                            uint64_t now_us);

const char *split_status_name(enum split_status verdict);

/* NAME may be NULL. An unknown one is SPLIT_NONE. */
enum split_status split_status_parse(const char *name);

#endif
