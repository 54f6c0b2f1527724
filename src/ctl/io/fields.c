#include "ctl/io/fields.h"

#include "base/guess.h"
#include "ctl/io/duration.h"
#include "ctl/io/xjson.h"
#include "rules/keys/staged.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

/* For the path of a value in a message. A longer one is truncated. */
#define PATH_SIZE 512

struct check {
    const struct input *input;
    json_t *warnings;
    size_t n_unknown;
    struct lbstate_error *error;
};

/* The way from a value up to the record, for which it is NULL. It becomes text only for a message. */
struct place {
    const struct place *parent;
    const char *key; /* NULL: the value is in a list. */
    size_t index;
};

/* Returns NULL if FIELDS has no field NAME. */
static const struct field *fields_find(const struct field *fields, const char *name)
{
    while (fields->name != NULL && strcmp(fields->name, name) != 0) {
        fields++;
    }
    return fields->name != NULL ? fields : NULL;
}

bool fields_is_stray_key(const struct input *input, const char *field, const char *reason)
{
    static const char prefix[] = "config.";
    const json_t *value;

    if (strncmp(field, prefix, sizeof prefix - 1) != 0) {
        return false;
    }
    value = json_object_get(json_object_get(input->json, "config"), field + sizeof prefix - 1);
    return json_is_string(value) && json_string_length(value) == 0 &&
           (strstr(reason, "Invalid option") != NULL || strstr(reason, "unknown key") != NULL ||
            strstr(reason, "configuration key") != NULL);
}

bool fields_need_v2(const json_t *record, const struct field *fields)
{
    bool needs = false;

    for (const struct field *field = fields; !needs && field->name != NULL; field++) {
        const json_t *value = json_object_get(record, field->name);

        needs = field->use == FIELD_API_2 && value != NULL;
        for (size_t i = 0; !needs && field->type == FIELD_RECORD_LIST && i < json_array_size(value);
             i++) {
            needs = fields_need_v2(json_array_get(value, i), field->fields);
        }
    }
    return needs;
}

bool fields_have_added(const struct field *fields)
{
    for (const struct field *field = fields; field->name != NULL; field++) {
        if (field->is_added ||
            (field->type == FIELD_RECORD_LIST && fields_have_added(field->fields))) {
            return true;
        }
    }
    return false;
}

bool fields_use_added(const json_t *record, const struct field *fields)
{
    for (const struct field *field = fields; field->name != NULL; field++) {
        if (field->is_added && json_object_get(record, field->name) != NULL) {
            return true;
        }
    }
    return false;
}

void fields_keep(json_t *record, const struct field *fields)
{
    const char *key;
    json_t *member;
    void *next;

    json_object_foreach_safe(record, next, key, member)
    {
        if (fields_find(fields, key) == NULL) {
            json_object_del(record, key);
        }
    }
}

static void write_path(const struct place *place, char path[PATH_SIZE])
{
    size_t size;

    path[0] = '\0';
    if (place == NULL) {
        return;
    }
    write_path(place->parent, path);
    size = strlen(path);
    if (place->key != NULL) {
        snprintf(path + size, PATH_SIZE - size, "%s%s", size > 0 ? "." : "", place->key);
    } else {
        snprintf(path + size, PATH_SIZE - size, "[%zu]", place->index);
    }
}

static int fail_on_type(const struct check *check, const struct place *place, const json_t *value,
                        const char *expected)
{
    char path[PATH_SIZE];

    write_path(place, path);
    if (json_is_string(value)) {
        const char *text = json_string_value(value);
        const char *colon = strchr(text, ':');
        bool lacks_space = strstr(expected, "mapping") != NULL && colon != NULL && colon[1] != ' ';

        return input_fail(check->input, path, check->error, "Expected %s, found \"%.80s\"%s",
                          expected, text, lacks_space ? ". A colon needs a space after it" : "");
    }
    return input_fail(check->input, path, check->error, "Expected %s, found %s", expected,
                      json_is_object(value)    ? "a mapping"
                      : json_is_array(value)   ? "a list"
                      : json_is_integer(value) ? "a number"
                      : json_is_null(value)    ? "nothing"
                      : json_is_true(value)    ? "true"
                                               : "false");
}

/* Leaves GUESS->best empty if no name is similar. Case doesn't count as a difference. */
static void guess_field(const struct field *fields, const char *key, struct guess *guess)
{
    char word[GUESS_SIZE_MAX];
    size_t size = strlen(key);

    *guess = (struct guess){.word = word, .size = size};
    for (size_t i = 0; i < size && i < sizeof word; i++) {
        word[i] = key[i] >= 'A' && key[i] <= 'Z' ? (char)(key[i] - 'A' + 'a') : key[i];
    }
    for (; fields->name != NULL; fields++) {
        if (fields->type != FIELD_IGNORED) {
            guess_try(guess, fields->name, strlen(fields->name));
        }
    }
    guess->word = NULL;
}

static int fail_on_name(const struct check *check, const struct place *place,
                        const struct field *fields, struct lbstate_error *error)
{
    char names[PATH_SIZE] = "";
    char path[PATH_SIZE];
    struct guess guess;

    write_path(place, path);
    guess_field(fields, place->key, &guess);
    if (guess.best[0] != '\0') {
        return input_fail(check->input, path, error, "Unknown field. Did you mean \"%s\"?",
                          guess.best);
    }
    for (; fields->name != NULL; fields++) {
        size_t size = strlen(names);

        if (fields->type != FIELD_IGNORED) {
            snprintf(names + size, sizeof names - size, "%s%s", size > 0 ? ", " : "", fields->name);
        }
    }
    return input_fail(check->input, path, error, "Unknown field. The fields here are: %s", names);
}

static int report_unknown(struct check *check, const struct place *place,
                          const struct field *fields)
{
    struct lbstate_error warning;

    if (check->warnings == NULL) {
        return fail_on_name(check, place, fields, check->error);
    }
    check->n_unknown++;
    if (check->n_unknown > FIELD_WARNINGS_MAX + 1) {
        return LBSTATE_OK;
    }
    if (check->n_unknown > FIELD_WARNINGS_MAX) {
        input_fail(check->input, "", &warning, "The record has further unknown fields");
    } else {
        fail_on_name(check, place, fields, &warning);
    }
    /* A message that was truncated within a character isn't UTF-8. */
    xjson_append(check->warnings, json_string_nocheck(warning.message));
    return LBSTATE_OK;
}

/* Each check_* function sets *RET_NEW to a new reference if VALUE must be replaced. */

static int check_text(const struct check *check, const struct place *place, const json_t *value,
                      json_t **ret_new)
{
    char number[24];

    if (json_is_string(value)) {
        return LBSTATE_OK;
    }
    if (json_is_object(value) || json_is_array(value)) {
        return fail_on_type(check, place, value, "a text");
    }
    snprintf(number, sizeof number, "%" JSON_INTEGER_FORMAT, json_integer_value(value));
    *ret_new = xalloc_check(json_string(json_is_null(value)    ? ""
                                        : json_is_true(value)  ? "true"
                                        : json_is_false(value) ? "false"
                                                               : number));
    return LBSTATE_OK;
}

static int check_flag(const struct check *check, const struct place *place, const json_t *value,
                      json_t **ret_new)
{
    static const char *const words[] = {"false", "true", "False", "True", "FALSE", "TRUE"};

    if (json_is_boolean(value)) {
        return LBSTATE_OK;
    }
    for (size_t i = 0; json_is_string(value) && i < sizeof words / sizeof words[0]; i++) {
        if (strcmp(json_string_value(value), words[i]) == 0) {
            *ret_new = json_boolean(i % 2 == 1);
            return LBSTATE_OK;
        }
    }
    return fail_on_type(check, place, value, "true or false");
}

static int check_integer(const struct check *check, const struct place *place, const json_t *value,
                         json_t **ret_new)
{
    const char *text = json_is_string(value) ? json_string_value(value) : "";
    const char *digits = text + (text[0] == '-');
    long long number;
    char *end;

    if (json_is_integer(value)) {
        return LBSTATE_OK;
    }
    errno = 0;
    number = strtoll(text, &end, 10);
    if (digits[0] < '0' || digits[0] > '9' || *end != '\0' || errno != 0) {
        return fail_on_type(check, place, value, "a whole number");
    }
    *ret_new = xalloc_check(json_integer(number));
    return LBSTATE_OK;
}

/* A converter from YAML writes {a:1} as {"a:1": null}, and {a: 1,2/3} with "2/3": null. A slash
 * is usual in the keys of users, such as user.example.com/team. */
static bool is_stray_text(const char *key, const json_t *value)
{
    const bool is_of_user = strncmp(key, "user.", strlen("user.")) == 0;

    return json_is_null(value) && strpbrk(key, is_of_user ? ":= " : ":=/ ") != NULL;
}

static int fail_on_stray_text(const struct check *check, const struct place *place)
{
    char path[PATH_SIZE];

    write_path(place, path);
    return input_fail(check->input, path, check->error,
                      "The key has no value. " READER_HINT_AT_QUOTES);
}

static int check_config_value(const struct check *check, const struct place *place,
                              const json_t *value, json_t **ret_new)
{
    char number[DURATION_SIZE];
    struct lbstate_error why;
    char path[PATH_SIZE];

    if (!json_is_string(value)) {
        return check_text(check, place, value, ret_new);
    }
    /* The daemon's flags take each spelling of YAML's true, but this key is a choice of words. */
    if (strcmp(place->key, STAGED_KEY) == 0 && strcasecmp(json_string_value(value), "true") == 0) {
        return check_text(check, place, json_true(), ret_new);
    }
    if (duration_convert(place->key, json_string_value(value), number, &why) != LBSTATE_OK) {
        write_path(place, path);
        return input_fail(check->input, path, check->error, "%s", why.message);
    }
    if (number[0] == '\0') {
        return LBSTATE_OK;
    }
    *ret_new = xalloc_check(json_string(number));
    return LBSTATE_OK;
}

static int check_map(const struct check *check, const struct place *place, json_t *map)
{
    int rv = LBSTATE_OK;

    if (!json_is_object(map)) {
        return fail_on_type(check, place, map, "a mapping of keys to texts");
    }
    for (void *i = json_object_iter(map); i != NULL && rv == LBSTATE_OK;
         i = json_object_iter_next(map, i)) {
        const struct place inner = {.parent = place, .key = json_object_iter_key(i)};
        const json_t *value = json_object_iter_value(i);
        json_t *replacement = NULL;

        rv = is_stray_text(inner.key, value)
                 ? fail_on_stray_text(check, &inner)
                 : check_config_value(check, &inner, value, &replacement);
        if (replacement != NULL) {
            json_object_iter_set_new(map, i, replacement); /* Allocates nothing. */
        }
    }
    return rv;
}

static int check_record(struct check *check, const struct place *place, json_t *record,
                        const struct field *fields);

static int check_list(struct check *check, const struct place *place, json_t *list,
                      const struct field *field)
{
    int rv = LBSTATE_OK;

    if (!json_is_array(list)) {
        return fail_on_type(check, place, list, "a list");
    }
    for (size_t i = 0; i < json_array_size(list) && rv == LBSTATE_OK; i++) {
        const struct place inner = {.parent = place, .index = i};
        json_t *element = json_array_get(list, i);
        json_t *replacement = NULL;

        rv = field->type == FIELD_TEXT_LIST ? check_text(check, &inner, element, &replacement)
                                            : check_record(check, &inner, element, field->fields);
        if (replacement != NULL) {
            json_array_set_new(list, i, replacement); /* Allocates nothing. */
        }
    }
    return rv;
}

static int check_member(struct check *check, const struct place *place, json_t *value,
                        const struct field *field, json_t **ret_new)
{
    switch (field->type) {
    case FIELD_TEXT:
        return check_text(check, place, value, ret_new);
    case FIELD_FLAG:
        return check_flag(check, place, value, ret_new);
    case FIELD_INTEGER:
        return check_integer(check, place, value, ret_new);
    case FIELD_TEXT_MAP:
        return check_map(check, place, value);
    case FIELD_TEXT_LIST:
    case FIELD_RECORD_LIST:
        return check_list(check, place, value, field);
    case FIELD_IGNORED:
        break;
    }
    return LBSTATE_OK;
}

static int check_record(struct check *check, const struct place *place, json_t *record,
                        const struct field *fields)
{
    int rv = LBSTATE_OK;
    void *next;

    if (!json_is_object(record)) {
        return fail_on_type(check, place, record, "a mapping");
    }
    for (void *i = json_object_iter(record); i != NULL && rv == LBSTATE_OK; i = next) {
        const struct place inner = {.parent = place, .key = json_object_iter_key(i)};
        const struct field *field = fields_find(fields, inner.key);
        json_t *value = json_object_iter_value(i);
        json_t *replacement = NULL;

        next = json_object_iter_next(record, i);
        if (field == NULL) {
            rv = report_unknown(check, &inner, fields);
        }
        if (field == NULL || field->type == FIELD_IGNORED || json_is_null(value)) {
            json_object_del(record, inner.key);
            continue;
        }
        rv = check_member(check, &inner, value, field, &replacement);
        if (replacement != NULL) {
            json_object_iter_set_new(record, i, replacement);
        }
    }
    return rv;
}

int fields_check(struct input *input, const struct field *fields, json_t *warnings,
                 struct lbstate_error *error)
{
    struct check check = {.input = input, .warnings = warnings, .error = error};

    return check_record(&check, NULL, input->json, fields);
}
