#include "generate/member.h"

#include <string.h>

bool member_is_array_or_map(const struct member *member)
{
    return member->kind == TYPE_OBJECTS || member->kind == TYPE_STRINGS || member->kind == TYPE_MAP;
}

/* Checks that the tags for joins are used together. */
static void check_join_tags(struct generator *generator, const struct member *member)
{
    struct diagnostics *diagnostics = &generator->diagnostics;
    bool is_joined = member->join.table != NULL;

    if (!is_joined && member->joinon.table != NULL) {
        report(diagnostics, member->at, "`%s` has `joinon`, but no `join`", member->name);
        report_note(diagnostics, "add join=T.C, the column with the value; joinon=T.C is the "
                                 "column that refers to its row");
    } else if (!is_joined && (member->jointo.text != NULL || member->joinas.text != NULL)) {
        report(diagnostics, member->at, "`%s` has `jointo` or `joinas`, but no `join`",
               member->name);
        report_note(diagnostics, "add join=T.C, or remove these tags");
    }
    if (member->is_left_join && member->is_primary) {
        report(diagnostics, member->at,
               "`%s` can't be part of the natural key, because the joined row may be missing",
               member->name);
        report_note(diagnostics, "use join=T.C instead of leftjoin=T.C");
    }
    if (member->is_left_join && !member->optional && member->coalesce.text == NULL) {
        report(diagnostics, member->at, "`%s` can't be unset, but the joined row may be missing",
               member->name);
        report_note(diagnostics,
                    "use an opt_ type, coalesce=LITERAL, or join=T.C instead of leftjoin=T.C");
    }
}

/* True: TEXT is a number, or text in single quotes. It is written into SQL within a C string. */
static bool is_literal(const struct member *member, const char *text)
{
    static const char marks[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
                                "0123456789_-./:,";
    size_t size = strlen(text);

    switch (member->kind) {
    case TYPE_TEXT:
        return size >= 2 && text[0] == '\'' && text[size - 1] == '\'' &&
               1 + strspn(text + 1, marks) == size - 1;
    case TYPE_BOOL:
        return strcmp(text, "0") == 0 || strcmp(text, "1") == 0;
    case TYPE_DOUBLE:
        text += text[0] == '-';
        size = strspn(text, "0123456789");
        return size > 0 && text[size] == '.' && text[size + 1] != '\0' &&
               text[size + 1 + strspn(text + size + 1, "0123456789")] == '\0';
    case TYPE_INTEGER:
    case TYPE_ENUM:
        text += text[0] == '-';
        return text[0] != '\0' && strlen(text) < 19 && text[strspn(text, "0123456789")] == '\0';
    default:
        return false;
    }
}

/* Checks sql=, which only a field with a column of the entity's own table can have. */
static void check_sql(struct generator *generator, const struct member *member)
{
    if (member->sql.table != NULL &&
        (strcmp(member->name, "id") == 0 || member->join.table != NULL || member->is_ignored ||
         member->references.text != NULL)) {
        report(&generator->diagnostics, member->sql.at, "`%s` can't have `sql`", member->name);
        report_note(&generator->diagnostics,
                    "remove `sql`: the id's column is always `id`, and join=T.C, references=X and "
                    "ignore determine where other values are");
    }
}

static void check_coalesce(struct generator *generator, const struct member *member)
{
    struct diagnostics *diagnostics = &generator->diagnostics;

    if (member->coalesce.text == NULL) {
        return;
    }
    if (member->optional || member->is_primary) {
        report(diagnostics, member->coalesce.at, "`%s` %s, so `coalesce` has no effect",
               member->name,
               member->optional ? "may be unset" : "is part of the natural key and never NULL");
        report_note(diagnostics, "remove `coalesce`");
    } else if (!is_literal(member, member->coalesce.text)) {
        report(diagnostics, member->coalesce.at, "malformed value `%s` of `coalesce`",
               member->coalesce.text);
        report_note(diagnostics, "write a literal of the field's type, such as -1, 2.5 or 'none'");
    }
}

static void check_omissions(struct generator *generator, const struct member *member)
{
    const bool lacks_key = member->is_primary && member->omit != OMIT_UPDATE;

    if (member->omit == 0) {
        return;
    }
    if (lacks_key || member->join.table != NULL || strcmp(member->name, "id") == 0 ||
        member->references.text != NULL) {
        report(&generator->diagnostics, member->omit_at, "`%s` can't be omitted", member->name);
        report_note(&generator->diagnostics,
                    "remove `omit`: all statements need the id, all but update need the natural "
                    "key, none writes joined columns, and a method selects maps by references=X");
    } else if (member->omit == (OMIT_OBJECTS | OMIT_CREATE | OMIT_UPDATE)) {
        report(&generator->diagnostics, member->omit_at, "`%s` is omitted everywhere",
               member->name);
        report_note(&generator->diagnostics, "tag it with `ignore`");
    }
}

static void check_times(struct generator *generator, const struct member *member)
{
    struct diagnostics *diagnostics = &generator->diagnostics;

    if (!member->is_create_time && !member->is_update_time) {
        return;
    }
    if (member->kind != TYPE_INTEGER || member->optional || member->is_primary ||
        member->join.table != NULL || strcmp(member->name, "id") == 0) {
        report(diagnostics, member->at, "`%s` can't be a timestamp", member->name);
        report_note(diagnostics, "use an int64_t that has a column in the entity's table and isn't "
                                 "part of the natural key");
    } else if ((member->is_create_time && member->is_update_time) || member->omit != 0) {
        report(diagnostics, member->at, "the tags of `%s` contradict each other", member->name);
        report_note(diagnostics, "use only one of create_timestamp, update_timestamp and omit");
    }
}

static void check_order(struct generator *generator, const struct member *member)
{
    if (member->is_order && (member->is_marshalled || member->is_custom ||
                             member->kind == TYPE_BYTES || (member->omit & OMIT_OBJECTS) != 0)) {
        report(&generator->diagnostics, member->at, "rows can't be ordered by `%s`", member->name);
        report_note(&generator->diagnostics,
                    "use a number, a boolean, an enum or text, without omit=objects");
    }
}

void member_check_tags(struct generator *generator, const struct member *member)
{
    struct diagnostics *diagnostics = &generator->diagnostics;
    bool is_joined = member->join.table != NULL;

    check_join_tags(generator, member);
    check_sql(generator, member);
    check_coalesce(generator, member);
    check_omissions(generator, member);
    check_times(generator, member);
    check_order(generator, member);
    if (member->is_ignored && (member->is_primary || is_joined || member->is_marshalled ||
                               member->is_custom || member->is_order || member->omit != 0 ||
                               member->is_create_time || member->is_update_time ||
                               member->coalesce.text != NULL || member->references.text != NULL)) {
        report(diagnostics, member->at,
               "`%s` has the tag `ignore`, so its other tags have no effect", member->name);
        report_note(diagnostics, "remove `ignore` or the other tags");
    }
    if (member->is_custom && member->kind != TYPE_CUSTOM) {
        report(diagnostics, member->at, "`%s` has marshal=yes, but is not a struct", member->name);
        report_note(diagnostics, "use `struct T x;`, which your functions T_marshal() and "
                                 "T_unmarshal() convert to text and back");
    }
    if (member->references.text != NULL && member->kind != TYPE_MAP &&
        member->kind != TYPE_OBJECTS) {
        report(diagnostics, member->at,
               "`%s` has `references`, but is neither a string map nor an array of structs",
               member->name);
        report_note(diagnostics, "use `struct string_map`, or `struct T *xs; size_t n_xs;`");
    }
    if (member->is_marshalled &&
        (!member_is_array_or_map(member) || member->references.text != NULL)) {
        report(diagnostics, member->at, "`%s` can't be stored as JSON", member->name);
        report_note(diagnostics,
                    "use marshal=json for arrays and maps only, and without references=X");
    }
    if (member->kind == TYPE_OBJECT && !member->is_ignored) {
        report(diagnostics, member->at, "`%s` does not fit into a column", member->name);
        report_note(diagnostics, "tag it with ignore");
    }
    if (member_is_array_or_map(member) && !member->is_marshalled && !member->is_ignored &&
        member->references.text == NULL) {
        report(diagnostics, member->at, "`%s` does not fit into a column", member->name);
        report_note(diagnostics, "%s",
                    member->kind == TYPE_MAP ? "tag it with references=X, marshal=json or ignore"
                    : member->kind == TYPE_OBJECTS
                        ? "tag it with references=X, marshal=json or ignore"
                        : "tag it with marshal=json or ignore");
    }
    if (member->is_primary && strcmp(member->name, "id") == 0) {
        report(diagnostics, member->at, "`id` can't be part of the natural key");
        report_note(diagnostics, "remove primary=yes: the natural key identifies a row for users, "
                                 "for example by its name");
    } else if (member->is_primary &&
               (member->optional || member_is_array_or_map(member) || member->kind == TYPE_CUSTOM ||
                member->kind == TYPE_BYTES || member->kind == TYPE_DOUBLE)) {
        report(diagnostics, member->at, "`%s` can't be part of the natural key", member->name);
        report_note(diagnostics,
                    "use an integer, a boolean, an enum or text, without an opt_ type");
    }
}
