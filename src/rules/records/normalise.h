/* normalise.h - converts fields to their canonical form.
 *
 * Each function sets *TEXT to the new text, in ARENA if it differs from the old one; NULL becomes
 * "". Returns false if there is no memory. */
#ifndef LBSTATE_RULES_NORMALISE_H
#define LBSTATE_RULES_NORMALISE_H

#include "base/arena.h"
#include "base/string_map.h"

#include <stdbool.h>

/* Trims white space. */
bool normalise_text(const char **text, struct arena *arena);

/* Trims white space, and makes addresses canonical. */
bool normalise_address(const char **text, struct arena *arena);

/* Removes white space around the elements of a list of ports and ranges, plus signs and leading
 * zeros: " +80, 0443" becomes "80,443". A list that is a key of STORED stays as it is. */
bool normalise_ports(const char **text, const struct string_map *stored, struct arena *arena);

/* Adds the port list TEXT of a stored record to STORED, unless it is canonical. The first release
 * stored lists as clients spelled them, and a change of another field must not respell them. */
bool normalise_note_stored_ports(struct string_map *stored, const char *text, struct arena *arena);

/* Replaces NULL by "". */
void normalise_or_empty(const char **text);

#endif
