/* model.h - the generator's data: source files, what the parser found in them (structs, enums and
 * directives), and the entities made from that. All of it lives in the generator's arena until the
 * program ends. */
#ifndef LBSTATE_GENERATE_MODEL_H
#define LBSTATE_GENERATE_MODEL_H

#include "base/arena.h"
#include "generate/diagnostic.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Maximum number of fields in a natural key and in a selector. mapper/mapper.h has the same
 * number. */
#define KEY_FIELDS_MAX 4

/* The supported types of fields. */
enum type_kind {
    TYPE_INTEGER, /* int64_t */
    TYPE_BOOL,
    TYPE_DOUBLE,
    TYPE_TEXT,    /* const char * */
    TYPE_BYTES,   /* struct bytes */
    TYPE_ENUM,    /* enum TAG */
    TYPE_OBJECT,  /* const struct TAG * */
    TYPE_OBJECTS, /* struct TAG *xs; size_t n_xs; */
    TYPE_STRINGS, /* const char **xs; size_t n_xs; */
    TYPE_MAP,     /* struct string_map */
    TYPE_CUSTOM,  /* struct TAG, which functions of the caller convert to and from text. */
};

/* One word of a directive or a tag. */
struct word {
    struct location at;
    const char *text;
};

/* The name of a column, as in `table.column`. */
struct column_name {
    struct location at;
    const char *table; /* NULL: not given. */
    const char *column;
};

struct member {
    struct location at; /* Position of the field's name. */
    const char *name;
    const char *prefix; /* "common." if the field is in an embedded struct; else "". */
    enum type_kind kind;
    bool optional;   /* struct opt_x. */
    const char *tag; /* TYPE_ENUM, TYPE_OBJECT, TYPE_OBJECTS, TYPE_CUSTOM. */
    bool is_primary; /* From here on: the //db: tag. A word whose tag is missing has TEXT NULL. */
    bool is_ignored;
    bool is_embedded;          /* The parser replaces this member by the fields of its struct. */
    bool is_marshalled;        /* Stored as JSON. */
    bool is_custom;            /* Converted to text by functions of the caller. */
    bool is_order;             /* Rows are ordered by this field. */
    bool is_left_join;         /* The joined row may be missing. */
    bool is_create_time;       /* Time when the row was created. */
    bool is_update_time;       /* Time of the row's last change. */
    unsigned omit;             /* Bits of enum omission. */
    struct location omit_at;   /* Position of omit=; valid if OMIT isn't 0. */
    struct column_name sql;    /* sql=: the column, if its name differs from the field's. */
    struct column_name join;   /* join=: the column of another table that has the value. */
    struct column_name joinon; /* joinon=: the column that refers to the joined row. */
    struct word jointo;     /* jointo=: the column that joinon= is compared with; default: "id". */
    struct word joinas;     /* joinas=: the joined table's name in SQL; default: its own. */
    struct word coalesce;   /* coalesce=: the SQL literal that replaces NULL. */
    struct word references; /* references=. */

    /* A field that a later version of the schema has added (added.h). */
    unsigned schema; /* schema=: that version. 0: the field isn't such a one. */
    struct location schema_at;
    const char *default_sql; /* Its default as a literal. */
    bool is_missing;         /* The statements that are being made are for an earlier version. */

    /* The field as a member of JSON. */
    struct word json_tag;  /* The key of the first tag below, for messages; json=no isn't one. */
    bool is_hidden;        /* json=no: `*` leaves it out. */
    const char *json_name; /* json=NAME, or NULL; see member_json_name(). */
    struct word since;     /* The first version of the API that has the member. */
    struct word until;     /* The first later version without it. */
    bool is_read_only;     /* The daemon sets it; its value in a request is ignored. */
    bool omits_empty;      /* A response lacks the member while it has its default. */
    struct word flag;      /* if=: the bool that says whether the object has the member. */
    struct word max;       /* Maximum number of bytes, items or pairs, as digits. */
    bool has_range;        /* TYPE_INTEGER: requests may have MINIMUM to MAXIMUM. */
    int64_t minimum;
    int64_t maximum;
    const char **values;       /* TYPE_ENUM: the text of each value, in the enum's order. */
    size_t n_values;           /* 0: JSON has the number. */
    struct word default_value; /* Of a missing member: an integer, or one of VALUES. */
};

/* Statements that can omit a field. */
enum omission {
    OMIT_OBJECTS = 1,
    OMIT_CREATE = 2, /* Also create-or-replace. */
    OMIT_UPDATE = 4,
};

struct record {
    struct location at;
    const char *name;
    struct member *members;
    size_t n_members;
    bool is_broken; /* The parser reported an error in a member and skipped it. */
};

struct enumeration {
    struct location at;
    const char *name;
    const char **values;
    size_t n_values;
    bool has_numbers; /* A value has `=`, so the numbers aren't the positions. */
};

enum command { COMMAND_TARGET, COMMAND_STMT, COMMAND_METHOD, COMMAND_JSON, COMMAND_CLIENT };

struct parameter {
    struct location at;
    const char *name;
    const char *value;
};

struct directive {
    struct location at;
    enum command command;
    struct word entity; /* The entity of stmt, method and json. */
    struct word *words; /* The words after the entity: a kind, or the members of JSON. */
    size_t n_words;
    struct parameter *parameters;
    size_t n_parameters;
};

enum statement_kind {
    STATEMENT_OBJECTS, /* With or without -by-. */
    STATEMENT_NAMES,   /* With or without -by-. */
    STATEMENT_ID,
    STATEMENT_CREATE,
    STATEMENT_CREATE_OR_REPLACE,
    STATEMENT_UPDATE,
    STATEMENT_RENAME,
    STATEMENT_DELETE, /* Always with -by-. */
};

/* scan= or sort=allowed: permits what judge.h would reject. An exception that no query needs
 * is an error. */
struct exception {
    struct location at;
    bool is_allowed;
    bool was_needed;
    const char *table; /* scan=TABLE of a named query: its name or alias in the SQL. */
    bool is_limited;   /* limit=TABLE instead: the plan may scan it, but the steps must not grow. */
    bool is_searched;  /* A plan has searched TABLE by an index. */
};

struct statement {
    struct location at;
    const char *spelling; /* "objects-by-NetworkID". */
    const char *name;     /* "objects_by_network_id". */
    enum statement_kind kind;
    struct member **fields; /* The fields after -by-. */
    size_t n_fields;
    struct member *output; /* STATEMENT_NAMES: the selected field. */
    struct exception scan;
    struct exception sort;
    const char *label; /* metric=, or NULL. */
    bool is_used;      /* A method uses the statement. */
};

enum method_kind {
    METHOD_GET_MANY,
    METHOD_GET_ONE,
    METHOD_GET_NAMES,
    METHOD_ID,
    METHOD_EXISTS,
    METHOD_CREATE,
    METHOD_CREATE_OR_REPLACE,
    METHOD_UPDATE,
    METHOD_RENAME,
    METHOD_DELETE_ONE,
    METHOD_DELETE_MANY,
    METHOD_CREATE_MANY, /* Create of an association. */
    METHOD_UPDATE_MANY, /* Update-by of an association. */
};

struct method {
    struct location at;
    const char *spelling; /* "DeleteOne-by-ID". */
    const char *name;     /* "delete_by_id", without the entity's name. */
    enum method_kind kind;
    struct member **fields; /* The fields after -by-. */
    size_t n_fields;
    struct statement *statement; /* The statement that the method runs; NULL for METHOD_GET_MANY. */
};

/* A joined table. It provides columns for rows, or identifies the parent of a row. */
struct join {
    const struct member *member; /* The first field that joins this table. */
    const char *name;            /* In SQL: the table's name, or that of joinas=. */
    const struct join *on;       /* The join that it depends on; NULL: the entity's table. */
    bool is_key; /* The join, or one that depends on it, has fields of the natural key. */
};

struct entity;

/* A string map or an array of structs that has its own table. */
struct reference {
    struct member *member;
    struct entity *items; /* The structs of the array; NULL for a map. */
    const char *name;     /* "config". */
    const char *table;    /* "networks_config". */
    const char *column;   /* The column of that table with the parent's id: "network_id". */
    struct location at;   /* Position of the first method that uses it. */
    bool is_read;         /* GetMany and GetOne read it. */
    bool is_created;
    bool is_updated;
};

/* A column by which the query must find rows through an index. */
struct constraint {
    const char *table; /* The table's name or alias in the query. */
    const char *column;
};

/* The SQL of a statement, or a part of its work, as it is passed to SQLite. */
struct query {
    struct location at;
    const char *name;  /* In C: "objects_by_network_id_any". */
    const char *label; /* In the metrics. NULL: ENTITY.NAME. */
    const char *sql;   /* With line feeds where the generated source may break the line. */
    unsigned n_params;
    bool is_write;
    bool selects_columns; /* The result has the entity's columns. */
    struct constraint *constraints;
    size_t n_constraints;
    struct statement *statement; /* Its exceptions apply to the query; NULL: none apply. */
    bool is_named;               /* It has the exceptions below instead (named.h). */
    struct exception *scans;
    size_t n_scans;
    struct exception *sort;
    unsigned n_columns;      /* Columns of the result; set by judge_query(). */
    const char *json_sample; /* Value for the last parameter if that is JSON; else NULL. */
    const char *plan;        /* This member and those below are results of judge.h. */
    int steps_few;
    int steps_many;
    bool grows;          /* The number of steps depends on the number of unrelated rows. */
    struct query *older; /* Not NULL: it runs instead on the schema's versions before SINCE. */
    unsigned since;
};

struct entity {
    struct location at;
    const char *name;
    const char *table; /* NULL for a struct that exists only in JSON. */
    const char *title; /* "Network load balancer". */
    struct record *record;
    struct record *filter;   /* NULL if there is none. */
    struct member **columns; /* The id, then the stored columns, then the joined ones. */
    size_t n_columns;
    size_t first_stored; /* 1, after the id; 0 if there is none. */
    bool is_association; /* It has no id, and each row links two rows of other tables. */
    size_t n_stored;
    struct join **joins; /* Each join comes after the one that it depends on. */
    size_t n_joins;
    struct member **keys;
    size_t n_keys;
    struct member **order; /* The fields that order the rows; includes the natural key. */
    size_t n_order;
    struct reference *references;
    size_t n_references;
    struct statement *statements;
    size_t n_statements;
    struct method *methods;
    size_t n_methods;
    bool is_message;      /* Its JSON, or that of its items, has TYPE_OBJECT or if=. */
    struct member **json; /* The members of all versions; see entity_json_members(). */
    size_t n_json;
    struct member *json_first;      /* first-V=: the member that comes first in one version. */
    const char *json_first_version; /* That version. */
    const char **versions;          /* Of the API, such as "1.0", ascending; may be empty. */
    size_t n_versions;
    struct query *queries;
    size_t n_queries;
    const char *kind; /* The definition of its struct mapper_kind (kind.h); NULL: it has none. */
};

struct token;

struct source {
    /* No error before the methods were read, so a missing statement is really missing. */
    bool is_consistent;
    const char *path;
    const char *base; /* The file's name without folders. */
    unsigned index;
    const char *text;
    size_t size;
    struct token *tokens;
    size_t n_tokens;
    struct word target; /* text is NULL if there is none. */
    struct directive *directives;
    size_t n_directives;
    struct directive *clients; /* The client directives, which DIRECTIVES lacks; see client.h. */
    size_t n_clients;
    struct record *records;
    size_t n_records;
    struct enumeration *enumerations;
    size_t n_enumerations;
    struct entity *entities; /* In the order of their first directives. */
    size_t n_entities;
};

struct named_file;

struct generator {
    struct arena arena;
    struct diagnostics diagnostics;
    struct source *sources;
    size_t n_sources;
    struct named_file *named_files; /* See named.h. */
    size_t n_named_files;
};

struct entity *source_find_entity(struct source *source, const char *name);
struct record *source_find_record(struct source *source, const char *name);
struct enumeration *source_find_enumeration(struct source *source, const char *name);
struct member *record_find_member(struct record *record, const char *name);
struct statement *entity_find_statement(struct entity *entity, const char *name);
bool entity_is_column(const struct entity *entity, const struct member *member);

/* False: only the natural key identifies a row. */
bool entity_has_id(const struct entity *entity);

/* Returns the index of the first joined column. */
size_t entity_first_joined(const struct entity *entity);

/* True: MEMBER is in the JSON of this version. VERSION is an index into entity->versions. */
bool entity_has_member_in(const struct entity *entity, const struct member *member, size_t version);

/* Returns the members of VERSION, an index into entity->versions, in their order. */
struct member **entity_json_members(struct arena *arena, const struct entity *entity,
                                    size_t version, size_t *ret_n_members);

/* Returns the name of the field in JSON. */
const char *member_json_name(const struct member *member);

/* Returns the index of VERSION in entity->versions, or n_versions if it isn't there. */
size_t entity_find_version(const struct entity *entity, const char *version);

/* Returns the number of columns that `objects` selects. */
size_t entity_count_selected(const struct entity *entity);

/* Returns the number of columns that a statement writes. OMIT is the statement's bit. */
size_t entity_count_written(const struct entity *entity, enum omission omit);

/* Return the field for the time of creation or of the last change; NULL if there is none. */
struct member *entity_create_time(const struct entity *entity);
struct member *entity_update_time(const struct entity *entity);

/* Return the join with NAME, or the join that MEMBER is in; NULL if there is none. */
const struct join *entity_find_join(const struct entity *entity, const char *name);
const struct join *entity_join_of(const struct entity *entity, const struct member *member);

/* True: the join finds the parent of a row by fields of the natural key. Statements write the
 * parent's id, which a subquery looks up. */
bool join_is_parent(const struct join *join);

/* True: COLUMN holds the id of such a parent. */
bool entity_looks_up(const struct entity *entity, const char *column);

/* Returns the name of the field's column in the entity's or the joined table. */
const char *member_column(const struct member *member);

/* Returns the type that the field's column has in the schema, such as "INTEGER". */
const char *member_column_type(const struct member *member);

/* Makes OLDER the form of QUERY for the versions before SINCE, unless the SQL stays the same there.
 * SINCE must fall from call to call. */
void query_add_older(struct query *query, unsigned since, struct query *older);

/* Return the value of jointo= (default: "id") and joinas= (default: the joined table). */
const char *member_join_column(const struct member *member);
const char *member_join_name(const struct member *member);

#endif
