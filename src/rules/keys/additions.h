/* additions.h - the keys, values and kinds that the previous release doesn't know. Each is one row in
 * additions_table.c. A new field has the tag schema= instead. Both have these effects:
 *
 * - It is stored only with SCHEMA_WITH_ADDITIONS. An administrator's write has the schema updated for
 *   it, and other writes get 503 (api/relay/relay_schema.c).
 * - An lbtrafficd below LEASE_LEVEL doesn't hold an address whose record it would misread.
 * - A behaviour that the key switches off begins with that schema (traffic/model/catalog/switches.h).
 *
 * Pure functions. */
#ifndef LBSTATE_RULES_ADDITIONS_H
#define LBSTATE_RULES_ADDITIONS_H

#include "entity/network_frontend.h"
#include "rules/record_kind.h"

/* A key that is set, in the config of a frontend or in that of its network. */
struct addition_setting {
    const char *value;
    const struct string_map *config;
    const struct string_map *network_config;
};

struct addition {
    const char *name; /* A general key also stands for its port forms. NULL ends the table. */
    /* For a key of which the previous release knows some values. NULL: the whole key is new. */
    bool (*is_new_value)(const char *value);
    /* For a key. True: an older lbtrafficd would serve the record wrongly. NULL: it never would. */
    bool (*misleads)(const struct addition_setting *setting);
    /* For a new key of networks or frontends whose default is a new behaviour of lbtrafficd: the
     * value that switches it off. Else NULL. */
    const char *off;
    /* For a kind, or a new meaning of a field. It always misleads. True: RECORD uses it. */
    bool (*is_used)(enum record_kind kind, const struct network_frontend *record);
};

extern const struct addition additions[];

/* True: CONFIG, of the server, a network or a frontend, has a new value, or a new key with any
 * value, even "". */
bool additions_in_config(const struct string_map *config);

/* True: a new field of RECORD, a frontend of KIND, hasn't its default. */
bool additions_in_fields(enum record_kind kind, const struct network_frontend *record);

/* Returns the number of rows with OFF. */
size_t additions_count_switches(void);

/* Returns what the lbtrafficd of the previous release would misread in RECORD, a frontend of KIND, or in
 * the config of its network. It is the name of a row. NULL: nothing. */
const char *additions_find_misread(enum record_kind kind, const struct network_frontend *record,
                                   const struct string_map *network_config);

#endif
