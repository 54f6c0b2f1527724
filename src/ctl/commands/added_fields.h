/* added_fields.h - the fields of records that a version of the schema has added. Only /2.0 has them, and
 * only while they haven't their default. Most verbs use /1.0, as Incus' client does. */
#ifndef LBSTATE_CTL_ADDED_FIELDS_H
#define LBSTATE_CTL_ADDED_FIELDS_H

#include "ctl/commands/record.h"
#include "ctl/files/kinds.h"

/* True: the records of some kind have the added field NAME. */
bool added_fields_have(const char *name);

/* Gives RECORD, and the items of its lists, the added fields of FIELDS that they lack from OTHER, which
 * may be NULL. Items belong together by their key. */
void added_fields_copy(json_t *record, const json_t *other, const struct field *fields);

/* As record_get_to_print(), with the added fields of KIND. */
int added_fields_get(struct ctl *ctl, record_path make_path, const struct file_kind *kind,
                     json_t **ret_record, struct lbstate_error *error);

/* As record_show(), with the added fields of KIND. */
int added_fields_show(struct ctl *ctl, record_path make_path, const struct file_kind *kind,
                      struct lbstate_error *error);

#endif
