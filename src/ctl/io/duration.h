/* duration.h - times with a unit, such as 2s, for the config keys that store a plain number. */
#ifndef LBSTATE_CTL_DURATION_H
#define LBSTATE_CTL_DURATION_H

#include "lbstate/lbstate.h"

/* What duration_convert() reads, as a regular expression. */
#define DURATION_PATTERN "[0-9]{1,9}(ms|s|m|min|h|d)"

#define DURATION_SIZE 24

/* If KEY is a time and VALUE a number with a unit, writes the number that KEY stores to RET_NUMBER.
 * Otherwise RET_NUMBER is "", and the daemon judges VALUE. LBSTATE_REFUSED: the unit is unknown, the
 * number has over nine digits, or the time is no whole number of the key's unit. */
int duration_convert(const char *key, const char *value, char ret_number[DURATION_SIZE],
                     struct lbstate_error *error);

#endif
