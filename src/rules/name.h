/* name.h - the rules for names of API objects. */
#ifndef LBSTATE_RULES_NAME_H
#define LBSTATE_RULES_NAME_H

#include "base/error.h"

#define NAME_SIZE_MAX 64

/* Checks a name. ERROR_INVALID in Incus' words. The caller adds a prefix with the kind of
 * object. */
MUST_CHECK int name_validate(const char *name, struct error *error);

/* Checks the name of a set of records: 1 to NAME_SIZE_MAX ASCII letters, digits, '.', '_' and '-',
 * of which the first is a letter or a digit. ERROR_INVALID, with the field "owner". */
MUST_CHECK int name_validate_owner(const char *name, struct error *error);

#endif
