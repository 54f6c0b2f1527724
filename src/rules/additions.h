/* additions.h - the keys, values and fields that release 0.3.0 doesn't know. Each is one row in
 * additions.c, with these effects:
 *
 * - A request that has it gets 503 until the cluster has SCHEMA_WITH_ADDITIONS.
 * - An lbtrafficd below LEASE_LEVEL doesn't hold an address whose record it would misread.
 *
 * Pure functions. */
#ifndef LBSTATE_RULES_ADDITIONS_H
#define LBSTATE_RULES_ADDITIONS_H

#include "entity/network_frontend.h"
#include "entity/traffic.h"
#include "rules/record_kind.h"

/* True: CONFIG, of the server, a network or a frontend, has a new value, or a new key with any
 * value, even "". */
bool additions_in_config(const struct string_map *config);

/* True: a new field of RECORD, a frontend of KIND, hasn't its default. */
bool additions_in_fields(enum record_kind kind, const struct network_frontend *record);

/* True: a target of HEALTH has a new field. */
bool additions_in_health(const struct traffic_health *health);

/* Returns what the lbtrafficd of release 0.3.0 would misread in RECORD, a frontend of KIND, or in
 * the config of its network. It is a string literal, such as "traffic.failover_ms". NULL: nothing. */
const char *additions_find_misread(enum record_kind kind, const struct network_frontend *record,
                                   const struct string_map *network_config);

#endif
