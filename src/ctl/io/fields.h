/* fields.h - the members of each kind of record, and parsing of records in YAML. */
#ifndef LBSTATE_CTL_FIELDS_H
#define LBSTATE_CTL_FIELDS_H

#include "ctl/ctl.h"
#include "ctl/io/reader.h"

#include <jansson.h>

enum field_type {
    FIELD_IGNORED,  /* `show` prints it, but a PUT can't change it. */
    FIELD_TEXT,     /* "" if it is absent. */
    FIELD_FLAG,     /* true or false; omitted if it is absent. */
    FIELD_TEXT_MAP, /* {} if it is absent. */
    FIELD_TEXT_LIST,
    FIELD_RECORD_LIST
};

struct field {
    const char *name; /* NULL ends a list. */
    enum field_type type;
    const struct field *fields; /* Of the records of a FIELD_RECORD_LIST. */
};

/* Parses a record in YAML for a PUT or POST: returns all FIELDS but the ignored ones, in their
 * order. LBSTATE_INVALID, with the path: a member isn't in FIELDS, or has another type; also if the
 * text is empty, or null. RET_RECORD is for json_decref(). */
int fields_read(const char *text, size_t size, const struct field *fields, json_t **ret_record,
                struct lbstate_error *error);

/* Gives the members of INPUT, a mapping, the types of FIELDS in place, and removes the ignored and
 * the null ones. It adds none. LBSTATE_INVALID, as input_fail() words it: a member has another
 * type, or isn't in FIELDS; the message suggests the nearest known name. If WARNINGS, an array,
 * isn't NULL, an unknown member is removed instead, and that message is appended. */
int fields_check(struct input *input, const struct field *fields, json_t *warnings,
                 struct lbstate_error *error);

/* Removes the members from RECORD that aren't in FIELDS. */
void fields_keep(json_t *record, const struct field *fields);

#endif
