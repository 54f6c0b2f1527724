/* shape.h - converts the public structs to JSON and back, by tables of their fields.
 *
 * Unlike the daemon's decoder, this one ignores what it doesn't know, because the daemon may be
 * newer. A missing member or null becomes "", an empty array, 0 or false. */
#ifndef LBSTATE_CLIENT_SHAPE_H
#define LBSTATE_CLIENT_SHAPE_H

#include "base/json_writer.h"
#include "lbstate/types.h"

#include <jansson.h>

enum shape_field_type {
    SHAPE_INTEGER, /* int64_t. */
    SHAPE_BOOL,
    SHAPE_TEXT,    /* const char *. */
    SHAPE_ENUM,    /* 0: not given; 1: the first word; -1: a word that the table lacks. */
    SHAPE_OBJECTS, /* struct T *xs; size_t n_xs; */
    SHAPE_STRINGS, /* const char **xs; size_t n_xs; */
    SHAPE_MAP,     /* struct lbstate_pair *xs; size_t n_xs; */
};

struct shape_field {
    const char *name; /* In JSON. NULL ends a table. */
    enum shape_field_type type;
    size_t offset;
    size_t count_offset;       /* Arrays and maps: of n_xs. */
    const struct shape *items; /* SHAPE_OBJECTS. */
    const char *const *words;  /* SHAPE_ENUM: NULL ends them. */
    bool is_read_only;         /* The daemon sets it, so it isn't sent. */
    bool is_optional;          /* Arrays and maps: an empty one isn't NULL, and is sent. */
};

struct shape {
    size_t size; /* Of the struct. */
    const struct shape_field *fields;
};

/* Makes a struct and all that it points to in one block, for free(). LBSTATE_PROTOCOL: a member has
 * another type. LBSTATE_NO_MEMORY. */
int shape_decode(const struct shape *shape, json_t *json, void **ret_object,
                 struct lbstate_error *error);

/* Leaves out the fields that are zero, so that they get the daemon's defaults. LBSTATE_INVALID, with
 * the field: text that isn't UTF-8, an enum without a word, or a count without its array. */
int shape_encode(struct json_writer *w, const struct shape *shape, const void *object,
                 struct lbstate_problem *problem);

/* Returns the value of an enum with these WORDS; -1 if WORD isn't among them. */
int shape_enum_value(const char *const *words, const char *word);

/* Returns NULL if VALUE has no word. */
const char *shape_enum_word(const char *const *words, int value);

#endif
