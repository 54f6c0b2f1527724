/* move_outcome.h - whether the open connections of a record go on when its address moves to another
 * member (doc/reference/connections.md). It judges by the record alone. Pure functions. */
#ifndef LBSTATE_RULES_MOVE_OUTCOME_H
#define LBSTATE_RULES_MOVE_OUTCOME_H

#include "base/string_map.h"
#include "rules/record_kind.h"

/* Programs read SURVIVE and CODE, so a release keeps their values. */
struct move_outcome {
    const char *survive; /* "yes", "no", "partly" or "conditionally". */
    const char *code;
    const char *text; /* For people, after "Open connections: ". */
};

/* CONFIG is that of a frontend of KIND. TARGETS_MEMBER: one of its backends has a member's address.
 * The result is static. */
const struct move_outcome *move_outcome_find(enum record_kind kind, const struct string_map *config,
                                             const struct string_map *network_config,
                                             bool targets_member);

#endif
