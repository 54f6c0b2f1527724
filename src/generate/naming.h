/* naming.h - converts names between Incus' directives, C and SQL.
 *
 * The generator keeps the locale "C". Results are in ARENA. */
#ifndef LBSTATE_GENERATE_NAMING_H
#define LBSTATE_GENERATE_NAMING_H

#include "base/arena.h"

#include <stdbool.h>
#include <stddef.h>

/* "NetworkID" -> "network_id", "HTTPServer" -> "http_server". NULL: TEXT doesn't start with a
 * capital, or has characters other than letters and digits. */
const char *naming_snake(struct arena *arena, const char *text, size_t size);

/* "network_id" -> "NetworkID"; the inverse of naming_snake() for most names. */
const char *naming_pascal(struct arena *arena, const char *name);

/* "network_acl" -> "networks_acls": puts each part in the plural, as Incus does, except those that
 * end in ty, ly or config. */
const char *naming_plural(struct arena *arena, const char *name);

/* "networks_acls" -> "networks_acl": puts the last part in the singular, as Incus does. */
const char *naming_singular(struct arena *arena, const char *name);

/* "network_load_balancer" -> "Network load balancer". */
const char *naming_title(struct arena *arena, const char *name);

/* "network.mapper.h" -> "NETWORK_MAPPER_H". */
const char *naming_macro(struct arena *arena, const char *text);

/* Replaces each character FROM in TEXT by TO. */
const char *naming_replace(struct arena *arena, const char *text, char from, const char *to);

/* True: NAME matches [a-z][a-z0-9_]*. */
bool naming_is_snake(const char *name);

/* Returns the number that TEXT has as one to three digits; 0: it has none. */
unsigned naming_number(const char *text);

#endif
