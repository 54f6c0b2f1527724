/* advice.h - warnings about records that are valid, but probably don't do what their user wants. */
#ifndef LBSTATE_CTL_ADVICE_H
#define LBSTATE_CTL_ADVICE_H

#include "ctl/ctl.h"

#include <jansson.h>

/* Decides which next step a warning names. */
enum advice_source { ADVICE_OF_COMMAND, ADVICE_OF_FILE };

/* Returns an array of warnings about RECORD, for json_decref(); NULL: no memory. There are at most
 * five, however large the record is, and they are escaped for a terminal. RECORD may be of any kind, and needn't
 * be valid. BEFORE is the record that it replaces; NULL if there is none or if it is unknown. What
 * BEFORE had already gets no warning. */
json_t *advice_new(const json_t *before, const json_t *record, enum advice_source source);

/* False with --quiet, which keeps a script silent. The next two functions then print nothing. */
bool advice_is_wanted(const struct ctl *ctl);

/* Prints WARNINGS, an array of advice_new(), to ctl->err. */
void advice_print(const struct ctl *ctl, const json_t *warnings);

/* Warns if CONFIG lacks KEY, but has a similar key. The keys user.* are often alike on purpose. */
void advice_warn_of_absent_key(const struct ctl *ctl, json_t *config, const char *key);

#endif
