/* additions.h - the keys and fields that release 0.2.0 doesn't know. Each is one row in
 * additions.c, with these effects:
 *
 * - A request that has it gets 503 until the cluster has SCHEMA_WITH_ADDITIONS.
 * - The message about an invalid value of a frontend's key names the key.
 * - An lbtrafficd of the level 0 doesn't hold an address whose record it would misread.
 *
 * Pure functions. */
#ifndef LBSTATE_RULES_ADDITIONS_H
#define LBSTATE_RULES_ADDITIONS_H

#include "entity/network_frontend.h"
#include "rules/record_kind.h"

bool additions_have_key(const char *key);

/* True: CONFIG, of a network or a frontend, has such a key, even if its value is "". */
bool additions_in_config(const struct string_map *config);

/* True: such a field of RECORD, a frontend of KIND, hasn't its default. */
bool additions_in_fields(enum record_kind kind, const struct network_frontend *record);

/* Returns what an lbtrafficd of the level 0 would misread in RECORD, a frontend of KIND, or in the
 * config of its network. It is a string literal, such as "traffic.allow". NULL: nothing. */
const char *additions_find_misread(enum record_kind kind, const struct network_frontend *record,
                                   const struct string_map *network_config);

#endif
