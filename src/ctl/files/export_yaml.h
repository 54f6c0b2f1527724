/* export_yaml.h - turns an export into the documents that lbctl apply reads. */
#ifndef LBSTATE_CTL_EXPORT_YAML_H
#define LBSTATE_CTL_EXPORT_YAML_H

#include "ctl/ctl.h"

/* Reads the export in the file EXPORT from its position on, one record at a time. With --format yaml it
 * omits drains, owners, backends with a lease, and all that a new server has anyway or fills in with
 * the same value. Otherwise the documents are a backup, too, which `lbctl import` restores exactly.
 * The caller checks OUT for errors. Returns an enum lbstate_code. */
int export_yaml_write(const struct ctl *ctl, FILE *export, FILE *out, struct lbstate_error *error);

#endif
