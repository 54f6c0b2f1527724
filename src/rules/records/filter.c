#include "rules/records/filter.h"

#include "base/arena.h"
#include "base/json_read.h"
#include "base/utf8.h"
#include "rules/records/filter_pattern.h"
#include "rules/text.h"

#include <errno.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

struct clause {
    bool is_or;   /* Joined to the clauses before it by `or`. */
    bool negated; /* `not`: no element on the path may match. */
    bool differs; /* `ne`: one element on the path that differs is enough. */
    const char *path;
    enum filter_type type; /* Of the field at the end of PATH. */

    /* The value, by the type of the field. */
    struct filter_pattern pattern;
    bool boolean;
    int64_t integer;
    json_t *strings;
};

struct filter {
    struct arena arena;
    const struct filter_field *fields;
    struct clause *clauses;
    size_t n_clauses;
};

/* The words of a filter, and the parser's position. */
struct words {
    char **words;
    size_t n_words;
    size_t next;
};

static int split(const char *text, struct arena *arena, struct words *words, struct error *error)
{
    size_t size = strlen(text);
    char *copy = arena_memdup(arena, text, size);
    bool in_word = false;
    size_t i = 0;

    *words = (struct words){.words = arena_calloc(arena, size / 2 + 1, sizeof *words->words)};
    if (copy == NULL || words->words == NULL) {
        return error_no_memory(error);
    }
    while (i < size) {
        uint32_t c;
        size_t width = utf8_decode(text + i, size - i, &c);

        if (width > 0 && text_is_space(c)) {
            copy[i] = '\0';
            in_word = false;
        } else if (!in_word) {
            words->words[words->n_words++] = copy + i;
            in_word = true;
        }
        i += width == 0 ? 1 : width;
    }
    return ERROR_NONE;
}

static int invalid(struct error *error, const char *reason)
{
    return error_set(error, ERROR_INVALID, "Invalid filter: %s", reason);
}

static bool at_end(const struct words *words)
{
    return words->next == words->n_words;
}

/* Reads a value. The words of a quoted value are joined by single blanks. */
static int read_value(struct words *words, struct arena *arena, const char **ret_value,
                      struct error *error)
{
    char *word = words->words[words->next++];
    size_t size = strlen(word);
    char *value;

    if (word[0] != '"') {
        *ret_value = word;
        return ERROR_NONE;
    }
    value = ++word;
    size--;
    while (size == 0 || value[size - 1] != '"') {
        if (at_end(words)) {
            return invalid(error, "unterminated quote");
        }
        value = arena_printf(arena, "%s %s", value, words->words[words->next++]);
        if (value == NULL) {
            return error_no_memory(error);
        }
        size = strlen(value);
    }
    value[size - 1] = '\0';
    *ret_value = value;
    return ERROR_NONE;
}

static enum filter_type type_of(const struct field *member)
{
    switch (member->kind) {
    case FIELD_BOOL:
        return FILTER_BOOL;
    case FIELD_INTEGER:
        return FILTER_INTEGER;
    case FIELD_ENUM:
        return member->names == NULL ? FILTER_INTEGER : FILTER_STRING;
    case FIELD_STRINGS:
        return FILTER_STRINGS;
    case FIELD_MAP:
        return FILTER_MAP;
    case FIELD_OBJECTS:
        return FILTER_OBJECTS;
    default:
        return FILTER_STRING;
    }
}

static bool begins_path(const char *name, const char *path)
{
    size_t size = strcspn(path, ".");

    return strlen(name) == size && strncmp(name, path, size) == 0;
}

/* Returns the field that PATH begins with; without a name if there is none. */
static struct filter_field find_field(const struct filter_field *fields, const char *path)
{
    for (; fields->name != NULL || fields->members != NULL; fields++) {
        if (fields->name != NULL && begins_path(fields->name, path)) {
            return *fields;
        }
        for (size_t i = 0; fields->name == NULL && i < fields->members->n_fields; i++) {
            const struct field *member = &fields->members->fields[i];

            if (begins_path(member->name, path)) {
                return (struct filter_field){member->name, type_of(member), member->items};
            }
        }
    }
    return (struct filter_field){0};
}

/* Returns the part of PATH after the first dot, or NULL. */
static const char *path_rest(const char *path)
{
    const char *dot = strchr(path, '.');

    return dot == NULL ? NULL : dot + 1;
}

/* Finds the type of the field at the end of PATH. */
static int resolve(const struct filter_field *fields, const char *path, enum filter_type *ret_type,
                   struct error *error)
{
    struct filter_field field = find_field(fields, path);
    const char *rest = path_rest(path);

    while (field.name != NULL && rest != NULL && field.type == FILTER_OBJECTS) {
        const struct filter_field items[] = {{.members = field.members}, {0}};

        field = find_field(items, rest);
        rest = path_rest(rest);
    }
    if (field.name == NULL || (rest != NULL && field.type != FILTER_MAP)) {
        return error_set(error, ERROR_INVALID, "Invalid type \"invalid\" for field %s",
                         TEXT_QUOTED(path));
    }
    if (field.type == FILTER_OBJECTS) {
        return error_set(error, ERROR_INVALID, "Invalid slice type \"struct\" for field %s",
                         TEXT_QUOTED(path));
    }
    if (field.type == FILTER_MAP && rest == NULL) {
        return error_set(error, ERROR_INVALID, "Invalid type \"map\" for field %s",
                         TEXT_QUOTED(path));
    }
    *ret_type = field.type;
    return ERROR_NONE;
}

static int parse_boolean(const char *value, bool *ret_boolean, struct error *error)
{
    if (text_in_words(value, "1 t T TRUE true True")) {
        *ret_boolean = true;
    } else if (text_in_words(value, "0 f F FALSE false False")) {
        *ret_boolean = false;
    } else {
        return error_set(error, ERROR_INVALID, "Failed to parse value: %s is not a boolean",
                         TEXT_QUOTED(value));
    }
    return ERROR_NONE;
}

static int parse_integer(const char *value, int64_t *ret_integer, struct error *error)
{
    const char *digits = value + strspn(value, "+-");
    long long integer;
    char *end;

    errno = 0;
    integer = strtoll(value, &end, 10);
    if (digits > value + 1 || *digits < '0' || *digits > '9' || *end != '\0' || errno != 0) {
        return error_set(error, ERROR_INVALID, "Failed to parse value: %s is not an integer",
                         TEXT_QUOTED(value));
    }
    *ret_integer = integer;
    return ERROR_NONE;
}

static int parse_strings(const char *value, json_t **ret_strings, struct error *error)
{
    json_error_t reason;
    json_t *strings = json_read(value, strlen(value), 0, &reason);
    bool are_strings = json_is_array(strings);
    json_t *element;
    size_t i;

    if (strings == NULL && json_error_code(&reason) == json_error_out_of_memory) {
        return error_no_memory(error);
    }
    json_array_foreach(strings, i, element)
    {
        are_strings = are_strings && json_is_string(element);
    }
    if (!are_strings) {
        json_decref(strings);
        return error_set(error, ERROR_INVALID,
                         "Failed to parse value: %s is not a JSON array of strings",
                         TEXT_QUOTED(value));
    }
    *ret_strings = strings;
    return ERROR_NONE;
}

static int parse_value(struct clause *clause, const char *value, struct error *error)
{
    switch (clause->type) {
    case FILTER_BOOL:
        return parse_boolean(value, &clause->boolean, error);
    case FILTER_INTEGER:
        return parse_integer(value, &clause->integer, error);
    case FILTER_STRINGS:
        return parse_strings(value, &clause->strings, error);
    case FILTER_STRING:
    case FILTER_MAP:
    case FILTER_OBJECTS: /* resolve() refuses a path that ends here. */
        break;
    }
    return filter_pattern_init(&clause->pattern, value, error);
}

/* A clause before its field and value are checked. */
struct spelled {
    bool is_or;
    bool negated;
    const char *path;
    const char *operator;
    const char *value;
};

/* Reads a clause, and the word `and` or `or` after it. *RET_OR is true if that word is `or`; it
 * then joins the next clause. */
static int read_clause(struct words *words, struct arena *arena, struct spelled *ret_clause,
                       bool *ret_or, struct error *error)
{
    struct spelled clause = {.is_or = *ret_or};
    int rv;

    if (strcasecmp(words->words[words->next], "not") == 0) {
        clause.negated = true;
        words->next++;
        if (at_end(words)) {
            return invalid(error, "incomplete not clause");
        }
    }
    clause.path = words->words[words->next++];
    if (at_end(words)) {
        return invalid(error, "clause has no operator");
    }
    clause.operator= words->words[words->next++];
    if (at_end(words)) {
        return invalid(error, "clause has no value");
    }
    rv = read_value(words, arena, &clause.value, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    if (!at_end(words)) {
        const char *word = words->words[words->next++];

        if (!text_in_words(word, "and or")) {
            return invalid(error, "invalid clause composition");
        }
        if (at_end(words)) {
            return invalid(error, "unterminated compound clause");
        }
        *ret_or = strcmp(word, "or") == 0;
    }
    *ret_clause = clause;
    return ERROR_NONE;
}

/* Checks the clause SPELLED and adds it to the filter. After an error filter_close() frees it. */
static int add_clause(struct filter *filter, const struct spelled *spelled, struct error *error)
{
    struct clause *clause = &filter->clauses[filter->n_clauses];
    int rv;

    clause->is_or = spelled->is_or;
    clause->negated = spelled->negated;
    clause->differs = strcmp(spelled->operator, "ne") == 0;
    clause->path = spelled->path;
    rv = resolve(filter->fields, spelled->path, &clause->type, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    rv = parse_value(clause, spelled->value, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    filter->n_clauses++;
    if (!text_in_words(spelled->operator, "eq ne")) {
        return error_set(error, ERROR_INVALID, "Unsupported operation");
    }
    return ERROR_NONE;
}

/* Parses the filter. As in Incus, it splits all clauses before it checks any. */
static int parse(struct filter *filter, struct words *words, struct error *error)
{
    struct spelled spelled[FILTER_CLAUSES_MAX];
    size_t n_spelled = 0;
    bool is_or = false;
    int rv;

    while (!at_end(words)) {
        if (n_spelled == FILTER_CLAUSES_MAX) {
            return error_set(error, ERROR_INVALID, "Invalid filter: more than %d clauses",
                             FILTER_CLAUSES_MAX);
        }
        rv = read_clause(words, &filter->arena, &spelled[n_spelled], &is_or, error);
        if (rv != ERROR_NONE) {
            return rv;
        }
        n_spelled++;
    }
    filter->clauses = arena_calloc(&filter->arena, n_spelled, sizeof *filter->clauses);
    if (filter->clauses == NULL) {
        return error_no_memory(error);
    }
    for (size_t i = 0; i < n_spelled; i++) {
        rv = add_clause(filter, &spelled[i], error);
        if (rv != ERROR_NONE) {
            return rv;
        }
    }
    return ERROR_NONE;
}

int filter_parse(const char *text, const struct filter_field *fields, struct filter **ret_filter,
                 struct error *error)
{
    struct filter *filter;
    struct words words;
    int rv;

    filter = calloc(1, sizeof *filter);
    if (filter == NULL) {
        return error_no_memory(error);
    }
    filter->fields = fields;
    rv = split(text == NULL ? "" : text, &filter->arena, &words, error);
    if (rv == ERROR_NONE && words.n_words > 0) {
        rv = parse(filter, &words, error);
    }
    if (rv != ERROR_NONE || words.n_words == 0) {
        filter_close(filter);
        filter = NULL;
    }
    if (rv == ERROR_NONE) {
        *ret_filter = filter;
    }
    return rv;
}

void filter_close(struct filter *filter)
{
    if (filter == NULL) {
        return;
    }
    for (size_t i = 0; i < filter->n_clauses; i++) {
        filter_pattern_close(&filter->clauses[i].pattern);
        json_decref(filter->clauses[i].strings);
    }
    arena_close(&filter->arena);
    free(filter);
}

/* The dots of a value match any character. An IPv4 address still matches no other address: another
 * IPv4 address would need its dots in the same places, and an IPv6 address "::" or seven colons.
 * That doesn't hold for a value like ::1.2.3.4. */
static bool is_one_address(const char *value, struct ip *ret_ip)
{
    return (strchr(value, '.') == NULL || strchr(value, ':') == NULL) && ip_parse(value, ret_ip);
}

bool filter_requires_address(const struct filter *filter, const char *field, struct ip *ret_ip)
{
    /* Only the clauses after the last `or` must hold. */
    for (size_t i = filter == NULL ? 0 : filter->n_clauses; i > 0 && !filter->clauses[i - 1].is_or;
         i--) {
        const struct clause *clause = &filter->clauses[i - 1];

        if (clause->negated == clause->differs && strcmp(clause->path, field) == 0 &&
            is_one_address(clause->pattern.text, ret_ip)) {
            return true;
        }
    }
    return false;
}

/* Whether KEY is FULL with an abbreviated part before the first dot. */
static bool abbreviates(const char *key, const char *full)
{
    size_t size = strcspn(key, ".");

    return strncmp(key, full, size) == 0 && strcmp(key + size, full + strcspn(full, ".")) == 0;
}

/* Returns the value of KEY. If MAP doesn't have it, returns that of the first key that KEY
 * abbreviates. */
static const char *map_get(json_t *map, const char *key)
{
    const char *value = json_string_value(json_object_get(map, key));
    const char *first = NULL;
    const char *name;
    json_t *member;

    if (value != NULL) {
        return value;
    }
    json_object_foreach(map, name, member)
    {
        if (abbreviates(key, name) && (first == NULL || strcmp(name, first) < 0)) {
            first = name;
            value = json_string_value(member);
        }
    }
    return value == NULL ? "" : value;
}

static bool match_string(const struct clause *clause, const char *value, bool *no_memory)
{
    return filter_pattern_matches(&clause->pattern, value == NULL ? "" : value, no_memory);
}

static bool match_object(const struct clause *clause, const struct filter_field *fields,
                         const char *path, json_t *object, bool *no_memory)
{
    const struct filter_field field = find_field(fields, path);
    const struct filter_field items[] = {{.members = field.members}, {0}};
    json_t *value = json_object_get(object, field.name);
    bool equal = false;
    json_t *element;
    size_t i;

    switch (field.type) {
    case FILTER_STRING:
        equal = match_string(clause, json_string_value(value), no_memory);
        break;
    case FILTER_MAP:
        equal = match_string(clause, map_get(value, path_rest(path)), no_memory);
        break;
    case FILTER_BOOL:
        equal = json_is_true(value) == clause->boolean;
        break;
    case FILTER_INTEGER:
        equal = json_integer_value(value) == clause->integer;
        break;
    case FILTER_STRINGS:
        equal = json_equal(value, clause->strings) != 0;
        break;
    case FILTER_OBJECTS:
        json_array_foreach(value, i, element)
        {
            if (match_object(clause, items, path_rest(path), element, no_memory)) {
                return true;
            }
        }
        return false;
    }
    return equal != clause->differs;
}

int filter_match(const struct filter *filter, const char *text, size_t size, bool *ret_matches,
                 struct error *error)
{
    bool matches = true;
    bool no_memory = false;
    json_error_t reason;
    json_t *record = json_read(text, size, 0, &reason);

    if (record == NULL) {
        if (json_error_code(&reason) == json_error_out_of_memory) {
            return error_no_memory(error);
        }
        return error_set(error, ERROR_INTERNAL, "A record can't be decoded as JSON: %s",
                         reason.text);
    }
    for (size_t i = 0; i < filter->n_clauses; i++) {
        const struct clause *clause = &filter->clauses[i];

        if (matches == clause->is_or) {
            continue; /* The clause can't change the result. */
        }
        matches = match_object(clause, filter->fields, clause->path, record, &no_memory) !=
                  clause->negated;
    }
    json_decref(record);
    if (no_memory) {
        return error_no_memory(error);
    }
    *ret_matches = matches;
    return ERROR_NONE;
}
