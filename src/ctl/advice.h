/* advice.h - warnings about records that are valid, but probably don't do what their user wants. */
#ifndef LBSTATE_CTL_ADVICE_H
#define LBSTATE_CTL_ADVICE_H

#include "ctl/ctl.h"

#include <jansson.h>

enum advice_source {
    ADVICE_OF_COMMAND, /* It changes a part, so what the record had already gets no warning. */
    ADVICE_OF_INPUT,   /* `create` and `edit` give the whole record. */
    ADVICE_OF_FILE     /* So does `apply`. The next step is a change of the file. */
};

/* Compares RECORD with BEFORE, the record that it replaces; NULL if there is none or if it is unknown.
 * Returns an array of warnings, for json_decref(). There is at most one of each sort,
 * however large the record is, and they are escaped for a terminal. RECORD may be of any kind, and
 * needn't be valid. A pure function. */
json_t *advice_new(const json_t *before, const json_t *record, enum advice_source source);

/* True: one of WARNINGS holds only on a lan network. A record doesn't tell the type of its network. */
bool advice_assumes_lan(const json_t *warnings);
void advice_drop_lan(json_t *warnings);

/* Asks the daemon. PROJECT is NULL for that of the command line. Without an answer it returns true,
 * because the warning names its condition. */
bool advice_may_be_lan(struct ctl *ctl, const char *project, const char *network);

/* Its parts in advice_ports.c and advice_times.c. */
void advice_add_ports(json_t *warnings, const json_t *before, const json_t *record,
                      enum advice_source source);
void advice_add_times(json_t *warnings, const json_t *before, const json_t *record);

/* False with --quiet, which keeps a script silent. The next two functions then print nothing. */
bool advice_is_wanted(const struct ctl *ctl);

/* Prints WARNINGS, an array of advice_new(), to ctl->err. First it drops what doesn't hold on the
 * network that the first word names. */
void advice_print(struct ctl *ctl, json_t *warnings);

/* Warns if CONFIG lacks KEY, but has a similar key. The keys user.* are often alike on purpose. */
void advice_warn_of_absent_key(const struct ctl *ctl, json_t *config, const char *key);

#endif
