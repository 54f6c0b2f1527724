/* create.h - the verbs `create`: make a record from standard input and the command line. */
#ifndef LBSTATE_CTL_CREATE_H
#define LBSTATE_CTL_CREATE_H

#include "ctl/commands/record.h"
#include "ctl/files/kinds.h"

/* Makes a record from standard input, unless that is a terminal, and then from its name,
 * --description, --config and the key=value pairs after the name. COMPLETE, which may be NULL, adds
 * the options of the kind. POSTs the record to PATH, which is in /1.0; or to the same path in /2.0 if
 * a backend has a field that /1.0 lacks. */
int create_record(struct ctl *ctl, const char *path, const struct file_kind *kind,
                  record_change complete, struct lbstate_error *error);

#endif
