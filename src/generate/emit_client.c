#include "generate/client.h"

#include "generate/emit_text.h"
#include "generate/member.h"
#include "generate/memory.h"
#include "generate/naming.h"

#include <string.h>

#define PARAMETERS_MAX 8

/* The sorts of kinds. */
enum { FOR_RECORDS = 1, FOR_PARTS = 2, FOR_WATCHED = 4 };

/* A function of each kind of some sorts. In its head, @ stands for the name of the kind. In its
 * parameters, # stands for that of the struct. */
struct call {
    unsigned sorts;
    const char *head;
    const char *first;         /* The parameter before the parents; NULL: there are no parents. */
    const char *parameters[5]; /* Those after the parents. */
    const char *body;
};

#define CLIENT      "struct lbstate_client *client"
#define TRANSACTION "struct lbstate_transaction *transaction"
#define PROBLEM     "struct lbstate_problem *problem"
#define OWNER       "const char *owner"
#define RECORD      "const struct lbstate_# *record"
#define RET_RECORD  "struct lbstate_# **ret_record"
#define NAME        "const char *name"
#define IF_REVISION "int64_t if_revision"

static const struct call calls[] = {
    {FOR_RECORDS | FOR_PARTS,
     "int lbstate_v2_@_get(",
     CLIENT,
     {NAME, RET_RECORD, PROBLEM},
     "return kind_get(client, &place, name, ret_record, problem);"},
    {FOR_RECORDS,
     "int lbstate_v2_@_list(",
     CLIENT,
     {"struct lbstate_# ***ret_records", "size_t *ret_n_records", PROBLEM},
     "return kind_list(client, &place, ret_records, ret_n_records, problem);"},
    {FOR_RECORDS,
     "int lbstate_v2_@_create(",
     CLIENT,
     {RECORD, RET_RECORD, PROBLEM},
     "return kind_create(client, &place, NULL, record, ret_record, problem);"},
    {FOR_RECORDS,
     "int lbstate_v2_@_create_owned(",
     CLIENT,
     {OWNER, RECORD, RET_RECORD, PROBLEM},
     "return kind_create(client, &place, owner, record, ret_record, problem);"},
    {FOR_RECORDS,
     "int lbstate_v2_@_update(",
     CLIENT,
     {RECORD, RET_RECORD, PROBLEM},
     "return kind_update(client, &place, record, ret_record, problem);"},
    {FOR_PARTS,
     "int lbstate_v2_@_put(",
     CLIENT,
     {RECORD, IF_REVISION, RET_RECORD, PROBLEM},
     "return kind_put(client, &place, record, if_revision, ret_record, problem);"},
    {FOR_PARTS,
     "int lbstate_v2_@_patch(",
     CLIENT,
     {RECORD, IF_REVISION, RET_RECORD, PROBLEM},
     "return kind_patch(client, &place, record, if_revision, ret_record, problem);"},
    {FOR_RECORDS | FOR_PARTS,
     "int lbstate_v2_@_delete(",
     CLIENT,
     {NAME, IF_REVISION, PROBLEM},
     "return kind_delete(client, &place, name, if_revision, problem);"},
    {FOR_RECORDS | FOR_PARTS | FOR_WATCHED,
     "void lbstate_v2_@_free(",
     NULL,
     {"struct lbstate_# *record"},
     "free(record);"},
    {FOR_RECORDS,
     "void lbstate_v2_@_list_free(",
     NULL,
     {"struct lbstate_# **records", "size_t n_records"},
     "kind_list_free(records, n_records);"},
    {FOR_RECORDS,
     "void lbstate_transaction_create_@(",
     TRANSACTION,
     {RECORD},
     "kind_add_create(transaction, &place, NULL, record);"},
    {FOR_RECORDS,
     "void lbstate_transaction_create_owned_@(",
     TRANSACTION,
     {OWNER, RECORD},
     "kind_add_create(transaction, &place, owner, record);"},
    {FOR_RECORDS,
     "void lbstate_transaction_update_@(",
     TRANSACTION,
     {RECORD},
     "kind_add_update(transaction, &place, record);"},
    {FOR_PARTS,
     "void lbstate_transaction_put_@(",
     TRANSACTION,
     {RECORD, IF_REVISION},
     "kind_add_put(transaction, &place, record, if_revision);"},
    {FOR_PARTS,
     "void lbstate_transaction_patch_@(",
     TRANSACTION,
     {RECORD, IF_REVISION},
     "kind_add_patch(transaction, &place, record, if_revision);"},
    {FOR_PARTS,
     "void lbstate_transaction_delete_@(",
     TRANSACTION,
     {NAME, IF_REVISION},
     "kind_add_delete(transaction, &place, name, if_revision);"},
    {FOR_PARTS,
     "void lbstate_transaction_check_@(",
     TRANSACTION,
     {NAME, IF_REVISION},
     "kind_add_check(transaction, &place, name, if_revision);"},
};

static const char header_start[] =
    "/* records.h - the records of API 2.0 as structs, and the same calls for each kind.\n"
    " *\n"
    " * get        LBSTATE_REFUSED with http_status 404: there is no such record.\n"
    " * list       Gets all pages, ordered by name. They may be of different moments; a watch\n"
    " *            gives the records of one. The client's answer_size limits their sum.\n"
    " * create     With the listen_address \"0.0.0.0\" or \"::\", the record gets a free address.\n"
    " *            409: the name is in use, or no address is free. record->owner is ignored.\n"
    " * create_owned\n"
    " *            The same, and the record belongs to the set OWNER, unless that is NULL.\n"
    " * update     Replaces the record if it still has record->revision, which may be\n"
    " *            LBSTATE_ANY_REVISION. 412: it has another revision.\n"
    " * delete     The same, with IF_REVISION.\n"
    " * put        Creates or replaces a part of a load balancer, under the condition of a "
    "delete.\n"
    " *            With a ttl, it renews the lease of an existing backend, which then keeps its\n"
    " *            state, weight, backup and ports.\n"
    " * patch      Changes the fields of such a part that aren't zero or NULL, and renews "
    "nothing.\n"
    " * free       Takes a record that the library has made, or NULL. The record owns all that it\n"
    " *            pointed to then, so a program may point its fields to its own memory.\n"
    " * list_free  Frees the array, and its records that aren't NULL.\n"
    " *\n"
    " * PROJECT may be NULL for that of the client. RET_RECORD of a write may be NULL; otherwise "
    "it\n"
    " * gets the record as it was stored. transaction.h describes lbstate_transaction_*().\n"
    " *\n"
    " * A field that is zero or NULL gets the daemon's default. Text from the library is never "
    "NULL.\n"
    " * The library ignores the fields of a newer daemon, and an update keeps their values. An\n"
    " * enum is UNKNOWN if a newer daemon has sent a new value; writing that is LBSTATE_INVALID.\n"
    " * types.h says how the structs grow, and what an error means for a write. */\n" CLIENT_NOTICE
    "#ifndef LBSTATE_RECORDS_H\n"
    "#define LBSTATE_RECORDS_H\n"
    "\n"
    "#include \"lbstate/types.h\"\n"
    "\n"
    "#ifdef __cplusplus\n"
    "extern \"C\" {\n"
    "#endif\n"
    "\n"
    "struct lbstate_transaction;\n";

static void emit_signature(struct arena *arena, const struct client_type *type,
                           const struct call *call, const char *tail, struct buffer *out)
{
    const char *items[PARAMETERS_MAX];
    struct emit_list list = {naming_replace(arena, call->head, '@', type->name), items, 0, tail};

    if (call->first != NULL) {
        items[list.n_items++] = call->first;
        for (unsigned i = 0; i < type->n_parents; i++) {
            items[list.n_items++] = memory_printf(arena, "const char *%s", client_parents[i]);
        }
    }
    for (const char *const *parameter = call->parameters; *parameter != NULL; parameter++) {
        items[list.n_items++] = naming_replace(arena, *parameter, '#', type->tag);
    }
    emit_list(&list, out);
}

static bool has_call(const struct client_type *type, const struct call *call)
{
    const unsigned sort = type->is_only_watched       ? FOR_WATCHED
                          : client_type_is_part(type) ? FOR_PARTS
                                                      : FOR_RECORDS;

    return (call->sorts & sort) != 0;
}

/* True: no field before this one has the same enum. */
static bool is_first_of_enum(const struct client *client, const struct member *member)
{
    for (size_t i = 0; i < client->n_types && member->kind == TYPE_ENUM; i++) {
        for (size_t j = 0; j < client->types[i].n_members; j++) {
            const struct member *other = client->types[i].members[j];

            if (other->kind == TYPE_ENUM && strcmp(other->tag, member->tag) == 0) {
                return other == member;
            }
        }
    }
    return false;
}

static void emit_enum(struct arena *arena, const struct member *member, struct buffer *out)
{
    const char *prefix = naming_macro(arena, member->tag);

    buffer_printf(out, "\nenum lbstate_%s {\n", member->tag);
    buffer_printf(out, "    LBSTATE_%s_UNKNOWN = -1,\n", prefix);
    buffer_printf(out, "    LBSTATE_%s_DEFAULT = 0", prefix);
    for (size_t i = 0; i < member->n_values; i++) {
        buffer_printf(out, ",\n    LBSTATE_%s_%s = %zu", prefix,
                      naming_macro(arena, member->values[i]), i + 1);
    }
    buffer_append_string(out, "\n};\n");
}

static const char *c_type(struct arena *arena, const struct client *client,
                          const struct member *member)
{
    switch (member->kind) {
    case TYPE_INTEGER:
        return "int64_t ";
    case TYPE_BOOL:
        return "bool ";
    case TYPE_ENUM:
        return memory_printf(arena, "enum lbstate_%s ", member->tag);
    case TYPE_OBJECTS:
        return memory_printf(arena, "struct lbstate_%s *",
                             client_find_type(client, member->tag)->tag);
    case TYPE_STRINGS:
        return "const char **";
    case TYPE_MAP:
        return "struct lbstate_pair *";
    default:
        return "const char *";
    }
}

static void emit_field(struct arena *arena, const struct client *client,
                       const struct client_type *type, const struct member *member,
                       struct buffer *out)
{
    const char *name = member_json_name(member);

    buffer_printf(out, "    LBSTATE_SLOT %s%s;", c_type(arena, client, member), name);
    if (member->is_read_only) {
        buffer_append_string(out, " /* Set by the daemon. */");
    } else if (member->default_value.text != NULL) {
        buffer_printf(out, " /* Default: %s. */", member->default_value.text);
    } else if (member == type->optional) {
        buffer_append_string(out, " /* NULL: not given. Any other pointer may have 0 items. */");
    }
    buffer_append_char(out, '\n');
    if (member_is_array_or_map(member)) {
        buffer_printf(out, "    LBSTATE_SLOT size_t n_%s;\n", name);
    }
}

static void emit_struct(struct arena *arena, const struct client *client,
                        const struct client_type *type, struct buffer *out)
{
    for (size_t i = 0; i < type->n_members; i++) {
        if (is_first_of_enum(client, type->members[i])) {
            emit_enum(arena, type->members[i], out);
        }
    }
    buffer_printf(out, "\nstruct lbstate_%s {\n", type->tag);
    for (size_t i = 0; i < type->n_members; i++) {
        emit_field(arena, client, type, type->members[i], out);
    }
    buffer_printf(out, "    LBSTATE_SLOT uint64_t reserved[LBSTATE_SLOTS - %u];\n};\n",
                  type->n_slots);
}

void emit_client_header(struct arena *arena, const struct client *client, struct buffer *out)
{
    buffer_append_string(out, header_start);
    for (size_t i = 0; i < client->n_types; i++) {
        emit_struct(arena, client, &client->types[i], out);
    }
    buffer_append_string(out, "\nenum lbstate_kind {\n    LBSTATE_KIND_UNKNOWN = -1");
    for (size_t i = 0; i < client->n_kinds; i++) {
        buffer_printf(out, ",\n    LBSTATE_KIND_%s = %zu",
                      naming_macro(arena, client->kinds[i]->name), i + 1);
    }
    buffer_append_string(out, "\n};\n\nunion lbstate_record {\n    void *any;\n");
    for (size_t i = 0; i < client->n_kinds; i++) {
        if (!client_type_is_part(client->kinds[i])) {
            buffer_printf(out, "    struct lbstate_%s *%s;\n", client->kinds[i]->tag,
                          client->kinds[i]->name);
        }
    }
    buffer_append_string(
        out,
        "};\n\n/* Returns the kind's name in the API, such as \"load-balancer\"; NULL if it is "
        "unknown. */\nLBSTATE_PUBLIC\nconst char *lbstate_kind_name(enum lbstate_kind kind);\n");
    for (size_t i = 0; i < client->n_kinds; i++) {
        buffer_append_char(out, '\n');
        for (size_t j = 0; j < sizeof calls / sizeof calls[0]; j++) {
            if (has_call(client->kinds[i], &calls[j])) {
                buffer_append_string(out, "LBSTATE_PUBLIC\n");
                emit_signature(arena, client->kinds[i], &calls[j], ");\n", out);
            }
        }
    }
    buffer_append_string(out, "\n#ifdef __cplusplus\n}\n#endif\n\n#endif\n");
}

static void emit_shape_field(const struct client *client, const struct client_type *type,
                             const struct member *member, struct buffer *out)
{
    static const char *const types[] = {
        [TYPE_INTEGER] = "INTEGER", [TYPE_BOOL] = "BOOL",       [TYPE_TEXT] = "TEXT",
        [TYPE_ENUM] = "ENUM",       [TYPE_OBJECTS] = "OBJECTS", [TYPE_STRINGS] = "STRINGS",
        [TYPE_MAP] = "MAP",
    };
    const char *name = member_json_name(member);

    buffer_printf(out, "    {.name = \"%s\",\n     .type = SHAPE_%s,\n", name, types[member->kind]);
    buffer_printf(out, "     .offset = offsetof(struct lbstate_%s, %s)", type->tag, name);
    if (member_is_array_or_map(member)) {
        buffer_printf(out, ",\n     .count_offset = offsetof(struct lbstate_%s, n_%s)", type->tag,
                      name);
    }
    if (member->kind == TYPE_OBJECTS) {
        buffer_printf(out, ",\n     .items = &%s_shape",
                      client_find_type(client, member->tag)->tag);
    }
    if (member == type->optional) {
        buffer_append_string(out, ",\n     .is_optional = true");
    }
    if (member->kind == TYPE_ENUM) {
        buffer_printf(out, ",\n     .words = %s_words", member->tag);
    }
    buffer_append_string(out, member->is_read_only ? ",\n     .is_read_only = true},\n" : "},\n");
}

static void emit_shape(const struct client *client, const struct client_type *type,
                       struct buffer *out)
{
    for (size_t i = 0; i < type->n_members; i++) {
        const struct member *member = type->members[i];

        if (is_first_of_enum(client, member)) {
            buffer_printf(out, "\nstatic const char *const %s_words[] = {", member->tag);
            for (size_t j = 0; j < member->n_values; j++) {
                buffer_printf(out, "\"%s\", ", member->values[j]);
            }
            buffer_append_string(out, "NULL};\n");
        }
    }
    buffer_printf(out, "\nstatic const struct shape_field %s_fields[] = {\n", type->tag);
    for (size_t i = 0; i < type->n_members; i++) {
        emit_shape_field(client, type, type->members[i], out);
    }
    buffer_printf(out,
                  "    {.name = NULL},\n};\n\n"
                  "static const struct shape %s_shape = {sizeof(struct lbstate_%s), %s_fields};\n\n"
                  "_Static_assert(sizeof(struct lbstate_%s) == LBSTATE_SLOTS * sizeof(uint64_t),\n"
                  "               \"The size is part of the ABI\");\n",
                  type->tag, type->tag, type->tag, type->tag);
}

static void emit_place(const struct client_type *type, struct buffer *out)
{
    buffer_printf(out, "    const struct place place = {&%s_kind", type->name);
    for (unsigned i = 0; i < CLIENT_PARENTS_MAX; i++) {
        buffer_printf(out, ", %s", i < type->n_parents ? client_parents[i] : "NULL");
    }
    buffer_append_string(out, "};\n\n");
}

static void emit_kind(struct arena *arena, const struct client_type *type, struct buffer *out)
{
    const char *parent = type->n_parents > 0 ? client_parents[type->n_parents - 1] : "nothing";
    const char *name = type->name;
    const char *tag = type->tag;

    buffer_printf(out, "\nstatic const struct kind %s_kind = {\n", name);
    buffer_printf(out, "    .id = LBSTATE_KIND_%s,\n", naming_macro(arena, name));
    if (type->is_only_watched) {
        buffer_printf(out, "    .shape = &%s_shape,\n};\n", tag);
    } else {
        buffer_printf(out, "    .collection = \"%s\",\n", type->collection);
        buffer_printf(out, "    .parent = KIND_IN_%s,\n", naming_macro(arena, parent));
        buffer_printf(out, "    .shape = &%s_shape,\n", tag);
        buffer_printf(out, "    .name_offset = offsetof(struct lbstate_%s, %s),\n", tag,
                      member_json_name(type->key));
        buffer_printf(out, "    .revision_offset = offsetof(struct lbstate_%s, revision),\n};\n",
                      tag);
    }
    for (size_t i = 0; i < sizeof calls / sizeof calls[0]; i++) {
        if (!has_call(type, &calls[i])) {
            continue;
        }
        buffer_append_char(out, '\n');
        emit_signature(arena, type, &calls[i], ")\n{\n", out);
        if (calls[i].first != NULL) {
            emit_place(type, out);
        }
        buffer_printf(out, "    %s\n}\n", calls[i].body);
    }
}

void emit_client_source(struct arena *arena, const struct client *client, struct buffer *out)
{
    buffer_append_string(out, CLIENT_NOTICE "#include \"client/kind.h\"\n\n#include <stdlib.h>\n");
    for (size_t i = 0; i < client->n_types; i++) {
        emit_shape(client, &client->types[i], out);
    }
    for (size_t i = 0; i < client->n_kinds; i++) {
        emit_kind(arena, client->kinds[i], out);
    }
    buffer_append_string(out, "\nconst struct kind *const kind_table[] = {\n");
    for (size_t i = 0; i < client->n_kinds; i++) {
        buffer_printf(out, "    &%s_kind,\n", client->kinds[i]->name);
    }
    buffer_append_string(out, "    NULL,\n};\n\nconst char *const kind_words[] = {\n");
    for (size_t i = 0; i < client->n_kinds; i++) {
        buffer_printf(out, "    \"%s\",\n", client->kinds[i]->api_name);
    }
    buffer_append_string(out, "    NULL,\n};\n");
}
