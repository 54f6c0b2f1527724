/* fields.h - tables of the fields of records, and the check of an input against them. */
#ifndef LBSTATE_CTL_FIELDS_H
#define LBSTATE_CTL_FIELDS_H

#include "ctl/ctl.h"
#include "ctl/io/reader.h"

#include <jansson.h>

#define FIELD_WARNINGS_MAX 20

enum field_type {
    FIELD_IGNORED, /* The daemon or Incus prints it, but no record stores it. */
    FIELD_TEXT,
    FIELD_FLAG,
    FIELD_INTEGER,
    FIELD_TEXT_MAP,
    FIELD_TEXT_LIST,
    FIELD_RECORD_LIST
};

/* What `create` and `edit` do with a field of their input. */
enum field_use {
    FIELD_EDITED,
    FIELD_FIXED, /* They don't send it: the command line or the daemon sets it. */
    FIELD_API_2  /* /1.0 lacks it, so an input that has it is written through /2.0. */
};

struct field {
    const char *name; /* NULL ends a list. */
    enum field_type type;
    const struct field *fields; /* Of the records of a FIELD_RECORD_LIST. */
    enum field_use use;
    bool is_key;   /* It identifies an item of a list, alone or with others. */
    bool is_added; /* A version of the schema has added it (ctl/commands/added_fields.h). */
    /* Of an added field that has a column; else NULL. The SQL gives its JSON, or NULL for the default. */
    const char *column;
    const char *column_sql;
};

/* Gives the members of INPUT, a mapping, the types of FIELDS in place, and removes the ignored and
 * the null ones. It adds none. A time loses its unit (duration.h).
 * LBSTATE_INVALID, as input_fail() words it: a member has another
 * type, or isn't in FIELDS; the message suggests the nearest known name. If WARNINGS, an array,
 * isn't NULL, an unknown member is removed instead, and that message is appended; one last warning
 * stands for all after the first FIELD_WARNINGS_MAX. Null within a map or list of texts is "", unless
 * its key looks like a part of another key or value. */
int fields_check(struct input *input, const struct field *fields, json_t *warnings,
                 struct lbstate_error *error);

/* True: the daemon's REASON to refuse FIELD is that it is an unknown config key, and that key has no
 * value in the checked INPUT. It is then probably a part of another key or value. */
bool fields_is_stray_key(const struct input *input, const char *field, const char *reason);

/* True: RECORD, or an item of its lists, has a member that FIELDS mark as FIELD_API_2. */
bool fields_need_v2(const json_t *record, const struct field *fields);

/* True: FIELDS, or those of their lists' items, have an added field. */
bool fields_have_added(const struct field *fields);

/* True: RECORD itself has an added field of FIELDS. */
bool fields_use_added(const json_t *record, const struct field *fields);

/* Removes the members from RECORD that aren't in FIELDS. */
void fields_keep(json_t *record, const struct field *fields);

#endif
