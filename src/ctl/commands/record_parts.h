/* record_parts.h - changes the parts of a record: backends and ports. */
#ifndef LBSTATE_CTL_RECORD_PARTS_H
#define LBSTATE_CTL_RECORD_PARTS_H

#include "ctl/commands/record.h"

/* Returns the list in RECORD, borrowed. Creates it if it is absent or null. */
json_t *record_part_list(json_t *record, const char *member);

/* Returns --description, or "". */
const char *record_part_description(const struct ctl *ctl);

/* A record_change that removes the ports that match the words [PROTOCOL [LISTEN_PORT]] from the
 * third on. Removes several ports only with --force. */
int record_ports_remove(struct ctl *ctl, json_t *record, struct lbstate_error *error);

/* Finds the backend of LB that has the third word as its name, or else all that have it as their
 * address. RET_BACKENDS is an array of LB's own objects, for json_decref(). LBSTATE_REFUSED: there
 * is none. */
int record_part_find_backends(struct ctl *ctl, const json_t *lb, json_t **ret_backends,
                              struct lbstate_error *error);

#endif
