/* json_type.h - writes, reads, compares and merges structs by the table of their JSON members.
 *
 * A struct has a table for each version of the API, and one with all members, which describes the
 * stored form. The stored form leaves out each member that the first version lacks, unless a client
 * has changed it from its default. So a program that knows only the first version can read every
 * record that doesn't use a later one. */
#ifndef LBSTATE_MAPPER_JSON_TYPE_H
#define LBSTATE_MAPPER_JSON_TYPE_H

#include "base/arena.h"
#include "base/error.h"
#include "mapper/field.h"

struct json_writer;
struct json_t; /* jansson's. */

/* Maximum nesting of objects, including the outermost one. */
#define JSON_TYPE_DEPTH_MAX 16

/* Maximum number of items in one array or map of a request. An item takes several times the memory
 * of its text, and filling a sorted map takes quadratic time. */
#define JSON_ITEMS_MAX 4096

/* JSON_MODE_LENIENT, JSON_MODE_MESSAGE: the value of an enum whose text isn't known. */
#define JSON_ENUM_UNKNOWN (-1)

struct json_type {
    const char *name; /* Of the struct. */
    size_t size;      /* Bytes. */
    const struct field *fields;
    size_t n_fields;
};

enum json_mode {
    /* A request of /2.0. Unknown members, other types and values beyond the limits of a field are
     * refused. null is allowed for opt_ types, and as a value of a map, where it becomes "". */
    JSON_MODE_STRICT,
    /* A request of /1.0, as Go's encoding/json reads it. Names match in any case, and the last
     * match wins. null, unknown members and read-only members are ignored. A map takes any scalar
     * as text. An enum's text may be "", which counts as missing, or unknown. */
    JSON_MODE_LENIENT,
    /* A column. As JSON_MODE_STRICT, but without limits, which may have been higher when it was
     * written, and without null in maps. */
    JSON_MODE_STORED,
    /* A message from a daemon, which may be of another release. There are no limits. Unknown
     * members are ignored, and an enum's text may be unknown. null is a member's default. */
    JSON_MODE_MESSAGE,
};

/* Write an object with the members in the table's order, and the value of one member. NULL text
 * is written as "", and arrays are never null. */
void json_type_write(struct json_writer *w, const struct json_type *type, const void *object);
/* The same without the braces, for an object with further members. */
void json_type_write_members(struct json_writer *w, const struct json_type *type,
                             const void *object);
/* The same for only the members that a version of the schema has added. */
void json_type_write_added(struct json_writer *w, const struct json_type *type, const void *object);
void json_field_write(struct json_writer *w, const struct field *field, const void *object);

/* Fills the struct at RET_OBJECT, which has type->size bytes. Missing members get their defaults
 * (field_set_default()); fields that the table lacks become zero. Text and arrays are copied into
 * ARENA. *RET_GIVEN, if it isn't NULL, gets bit I for each member I that JSON has.
 * ERROR_INVALID: the message begins with the path, as in `backends[0].target_port: expected a
 * string, found a number`; error->field is that path, too. ERROR_NO_MEMORY. */
MUST_CHECK int json_type_read(const struct json_type *type, struct json_t *json,
                              enum json_mode mode, struct arena *arena, void *ret_object,
                              uint64_t *ret_given, struct error *error);

/* NULL: TYPE has no member NAME. */
const struct field *json_type_find(const struct json_type *type, const char *name);

/* True: GIVEN, a result of json_type_read(), includes NAME, which must be a member of TYPE. */
bool json_type_has(const struct json_type *type, uint64_t given, const char *name);

/* True: A and B differ at most in read-only members. */
bool json_type_equal(const struct json_type *type, const void *a, const void *b);

/* Returns the first member of OBJECT or of its items that came after version SCHEMA, and hasn't its
 * default; or NULL. */
const struct field *json_type_find_newer(const struct json_type *type, const void *object,
                                         int64_t schema);

/* Gives the members that a version of the schema has added their values in FROM; if that is NULL,
 * their defaults. A new record needs that, because its request may lack them. */
void json_type_init_added(const struct json_type *type, const void *from, void *object);

/* The body of a request that creates or changes a record. */
struct json_change {
    const struct json_type *type; /* Of the request's version. */
    const void *object;           /* This and GIVEN are results of json_type_read(). */
    uint64_t given;
    bool is_patch;      /* Members that aren't given stay, and the pairs of maps are added. */
    bool is_only_added; /* Only members that a version of the schema has added change. */
    /* Not 0: the client doesn't know the members that came after this version of the schema. So they
     * stay unless they are given; in an item, unless they differ from their default. */
    int64_t client_schema;
};

/* Applies CHANGE to OBJECT, whose table with all members is STORED. The key, read-only members and
 * members that the version lacks stay. An item of an array keeps the members that the version lacks
 * if an old item has its key; otherwise they get their defaults.
 * Changed arrays and maps are new in ARENA, so the caller may modify them; their text and their
 * inner arrays are shared. ERROR_NO_MEMORY, after which OBJECT may be partly changed. */
MUST_CHECK int json_type_merge(const struct json_type *stored, const struct json_change *change,
                               struct arena *arena, void *object, struct error *error);

/* Convert a single field to the text of a column, and back. The first function returns text in
 * ARENA; NULL: no memory. The second one sets the field in OBJECT; its errors are those of
 * json_type_read(), but without error->field, because no request is their cause. */
const char *json_field_print(const struct field *field, const void *object, struct arena *arena);
MUST_CHECK int json_field_parse(const struct field *field, const char *text, size_t size,
                                struct arena *arena, void *object, struct error *error);

#endif
