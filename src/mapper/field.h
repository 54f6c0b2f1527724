/* field.h - describes the fields of a struct. generate-database writes a table of fields for each
 * struct, which serves both its columns (row.h) and its JSON (json_type.h). */
#ifndef LBSTATE_MAPPER_FIELD_H
#define LBSTATE_MAPPER_FIELD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct json_type;

enum field_kind {
    FIELD_INTEGER, /* int64_t, or struct opt_i64. */
    FIELD_BOOL,    /* bool, or struct opt_bool. */
    FIELD_DOUBLE,  /* double, or struct opt_double. */
    FIELD_TEXT,    /* const char *, or struct opt_str. */
    FIELD_BYTES,   /* struct bytes. */
    FIELD_ENUM,    /* An enum of the size of an int. */
    FIELD_OBJECT,  /* const T *, where T has a json_type. NULL is null. Not a column. */
    FIELD_OBJECTS, /* T *xs; size_t n_xs; where T has a json_type. */
    FIELD_STRINGS, /* const char **xs; size_t n_xs; */
    FIELD_MAP,     /* struct string_map. */
    FIELD_CUSTOM,  /* A struct that is stored as text by its codec. */
};

/* The statements that omit the column. */
enum field_omission {
    FIELD_OMIT_OBJECTS = 1,
    FIELD_OMIT_CREATE = 2,
    FIELD_OMIT_UPDATE = 4,
};

struct arena;
struct error;

/* Converts a struct to text, and back. Results are in ARENA. ERROR_INVALID: the value can't be
 * written as text, or the text isn't valid; ERROR_NO_MEMORY. */
struct field_codec {
    int (*marshal)(const void *value, struct arena *arena, const char **ret_text,
                   struct error *error);
    int (*unmarshal)(const char *text, struct arena *arena, void *ret_value, struct error *error);
};

/* The values that an enum may have. */
struct field_enum {
    const char *name;
    const int *values;
    size_t n_values;
};

struct field {
    const char *name; /* Of the column, or of the member of a JSON object. */
    enum field_kind kind;
    bool optional;                 /* The member is a struct opt_x, so NULL and null are allowed. */
    size_t offset;                 /* Of the field in its struct. */
    size_t count_offset;           /* FIELD_OBJECTS, FIELD_STRINGS: of n_xs. */
    const struct json_type *items; /* FIELD_OBJECT, FIELD_OBJECTS. */
    const struct field_enum *enumeration; /* FIELD_ENUM. */
    const struct field_codec *codec;      /* FIELD_CUSTOM. */
    unsigned omit;                        /* Bits of enum field_omission, of columns. */
    int64_t schema;        /* The version of the schema that has added the field; 0: the first. */
    int64_t default_value; /* FIELD_INTEGER, FIELD_ENUM: the value of a missing member or column. */

    /* Members of JSON only. */
    bool is_key;       /* Part of the natural key; identifies an item of an array. */
    bool is_read_only; /* The daemon sets it; its value in a request is ignored. */
    bool omits_empty;  /* It isn't written while it has its default. */
    bool is_added;     /* The table has all versions, and the first one lacks this member. */
    bool has_flag;     /* The bool at FLAG_OFFSET says whether the object has the member. */
    size_t flag_offset;
    bool has_range; /* FIELD_INTEGER: requests may have MINIMUM to MAXIMUM. */
    int64_t minimum;
    int64_t maximum;
    size_t max;               /* Limit of bytes, items or pairs in requests; 0: none. */
    const char *const *names; /* FIELD_ENUM: the text of each value; NULL: JSON has the number. */
};

static inline const void *field_of(const struct field *field, const void *object)
{
    return (const char *)object + field->offset;
}

static inline void *field_in(const struct field *field, void *object)
{
    return (char *)object + field->offset;
}

static inline size_t field_count(const struct field *field, const void *object)
{
    return *(const size_t *)(const void *)((const char *)object + field->count_offset);
}

static inline void field_set_count(const struct field *field, void *object, size_t count)
{
    *(size_t *)(void *)((char *)object + field->count_offset) = count;
}

static inline bool field_enum_has(const struct field_enum *enumeration, int64_t value)
{
    for (size_t i = 0; i < enumeration->n_values; i++) {
        if (enumeration->values[i] == value) {
            return true;
        }
    }
    return false;
}

/* Returns the text of VALUE in an enum with names; NULL: the enum doesn't have VALUE. */
const char *field_enum_name(const struct field *field, int value);

/* Converts the SIZE bytes of NAME to a value of an enum with names. False: it has no such name. */
bool field_enum_parse(const struct field *field, const char *name, size_t size, int *ret_value);

/* Returns the offset of the value in the struct; for an opt_ type, that of its member `value`. */
size_t field_value_offset(const struct field *field);

/* False: the field has an opt_ type, and is unset. */
bool field_is_set(const struct field *field, const void *object);

/* Sets the field to the value of a missing member: its default, or else "", zero or unset. */
void field_set_default(const struct field *field, void *object);
bool field_is_default(const struct field *field, const void *object);

/* Copies the field of the struct FROM to the struct TO. Both then share text, items and pairs. */
void field_copy(const struct field *field, void *to, const void *from);

/* Compares a field that the JSON of a record can have. NULL text equals "". */
bool field_equal(const struct field *field, const void *a, const void *b);

#endif
