/* sql_config.h - makes an administrator's writes to the views of configs behave as on tables.
 *
 * networks_load_balancers_config and networks_forwards_config are tables in Incus and in schema 1.
 * Here they are views of a JSON column. On a view SQLite counts no changed rows and has no
 * constraints, so OR REPLACE, OR IGNORE and ON CONFLICT don't work. Therefore such a write is
 * redirected to a real table that exists only within the script's transaction. Triggers load the
 * rows that the statement touches into that table, and copy each change back to the JSON column. */
#ifndef LBSTATE_RULES_SQL_CONFIG_H
#define LBSTATE_RULES_SQL_CONFIG_H

#include "rules/sql/sql_guard.h"

/* Replaces the text of each statement of SCRIPT that writes to one of the views. The new text is in
 * ARENA and has several statements; after them, changes() is the number of changed rows. SCRIPT is
 * a result of sql_guard(), and must run in one transaction. ERROR_NO_MEMORY: SCRIPT must not run. */
MUST_CHECK int sql_config_redirect(struct sql_script *script, struct arena *arena,
                                   struct error *error);

#endif
