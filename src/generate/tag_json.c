#include "generate/tag_json.h"

#include "generate/memory.h"
#include "generate/naming.h"

#include <stdlib.h>
#include <string.h>

/* With this number of digits, an integer is exact as a double, too. */
#define INTEGER_DIGITS_MAX 15

/* One KEY=VALUE. */
struct tag {
    struct location at;
    const char *key;
    const char *value;
};

static bool malformed(struct generator *generator, const struct tag *tag, const char *advice)
{
    report(&generator->diagnostics, tag->at, "malformed value `%s` of `%s`", tag->value, tag->key);
    report_note(&generator->diagnostics, "%s", advice);
    return false;
}

static bool wrong_type(struct generator *generator, const struct tag *tag,
                       const struct member *member, const char *types)
{
    report(&generator->diagnostics, tag->at, "the type of `%s` can't have `%s`", member->name,
           tag->key);
    report_note(&generator->diagnostics, "`%s` is for %s, without an opt_ type", tag->key, types);
    return false;
}

/* Reads the decimal integer that TEXT begins with. Returns the text after it; NULL: there is none. */
static const char *read_integer(const char *text, int64_t *ret_value)
{
    const char *digits = text + (text[0] == '-');
    size_t n = strspn(digits, "0123456789");

    if (n == 0 || n > INTEGER_DIGITS_MAX || (n > 1 && digits[0] == '0')) {
        return NULL;
    }
    *ret_value = strtoll(text, NULL, 10);
    return digits + n;
}

static bool read_since(struct generator *generator, const struct tag *tag, struct member *member)
{
    (void)generator;
    member->since = (struct word){.at = tag->at, .text = tag->value};
    return true;
}

static bool read_until(struct generator *generator, const struct tag *tag, struct member *member)
{
    (void)generator;
    member->until = (struct word){.at = tag->at, .text = tag->value};
    return true;
}

static bool read_flag(struct generator *generator, const struct tag *tag, struct member *member)
{
    (void)generator;
    member->flag = (struct word){.at = tag->at, .text = tag->value};
    return true;
}

static bool read_name(struct generator *generator, const struct tag *tag, struct member *member)
{
    if (!naming_is_snake(tag->value)) {
        return malformed(generator, tag,
                         "use lowercase letters, digits and _, beginning with a letter");
    }
    if (strcmp(tag->value, "no") == 0) {
        member->is_hidden = true;
    } else {
        member->json_name = tag->value;
    }
    return true;
}

static bool read_read_only(struct generator *generator, const struct tag *tag,
                           struct member *member)
{
    if (strcmp(tag->value, "yes") != 0) {
        return malformed(generator, tag, "write `readonly=yes`, or remove the tag");
    }
    member->is_read_only = true;
    return true;
}

static bool read_omit_empty(struct generator *generator, const struct tag *tag,
                            struct member *member)
{
    if (strcmp(tag->value, "yes") != 0) {
        return malformed(generator, tag, "write `omitempty=yes`, or remove the tag");
    }
    member->omits_empty = true;
    return true;
}

static bool read_max(struct generator *generator, const struct tag *tag, struct member *member)
{
    const char *value = tag->value;

    if (value[0] < '1' || value[0] > '9' || strlen(value) > 9 ||
        value[strspn(value, "0123456789")] != '\0') {
        return malformed(generator, tag, "write a number from 1 to 999999999");
    }
    if (member->kind != TYPE_TEXT && member->kind != TYPE_OBJECTS && member->kind != TYPE_STRINGS &&
        member->kind != TYPE_MAP) {
        report(&generator->diagnostics, tag->at, "`%s` has no size, so `max` has no effect",
               member->name);
        report_note(&generator->diagnostics, "remove `max`: it limits the bytes of text, the items "
                                             "of an array and the pairs of a map");
        return false;
    }
    member->max = (struct word){.at = tag->at, .text = value};
    return true;
}

/* Reads `1..1000`. */
static bool read_range(struct generator *generator, const struct tag *tag, struct member *member)
{
    const char *rest = read_integer(tag->value, &member->minimum);

    if (member->kind != TYPE_INTEGER || member->optional) {
        return wrong_type(generator, tag, member, "integers");
    }
    rest = rest == NULL || strncmp(rest, "..", 2) != 0 ? NULL
                                                       : read_integer(rest + 2, &member->maximum);
    if (rest == NULL || *rest != '\0' || member->minimum > member->maximum) {
        return malformed(generator, tag, "write the lowest and the highest value, as in 1..1000");
    }
    member->has_range = true;
    return true;
}

/* Returns the index of NAME in values=, or n_values. */
static size_t find_value(const struct member *member, const char *name)
{
    size_t i = 0;

    while (i < member->n_values && strcmp(member->values[i], name) != 0) {
        i++;
    }
    return i;
}

/* Reads `active,drain,off`. */
static bool read_values(struct generator *generator, const struct tag *tag, struct member *member)
{
    const char *text = tag->value;

    if (member->kind != TYPE_ENUM) {
        return wrong_type(generator, tag, member, "enums");
    }
    do {
        size_t size = strcspn(text, ",");
        const char *name = memory_copy(&generator->arena, text, size);

        if (!naming_is_snake(name) || find_value(member, name) < member->n_values) {
            return malformed(generator, tag, "list different lowercase words, as in on,off");
        }
        *MEMORY_APPEND(&generator->arena, member->values, member->n_values) = name;
        text += size;
    } while (*text++ == ',');
    return true;
}

static bool read_default(struct generator *generator, const struct tag *tag, struct member *member)
{
    if ((member->kind != TYPE_INTEGER && member->kind != TYPE_ENUM) || member->optional) {
        return wrong_type(generator, tag, member, "integers and enums");
    }
    member->default_value = (struct word){.at = tag->at, .text = tag->value};
    return true;
}

static const struct tag_reader {
    const char *key;
    bool (*read)(struct generator *generator, const struct tag *tag, struct member *member);
} readers[] = {
    {"since", read_since},
    {"until", read_until},
    {"json", read_name},
    {"readonly", read_read_only},
    {"max", read_max},
    {"range", read_range},
    {"values", read_values},
    {"default", read_default},
    {"omitempty", read_omit_empty},
    {"if", read_flag},
};

static const struct tag_reader *find_reader(const char *key)
{
    for (size_t i = 0; i < sizeof readers / sizeof *readers; i++) {
        if (strcmp(readers[i].key, key) == 0) {
            return &readers[i];
        }
    }
    return NULL;
}

bool tag_json_has(const char *key)
{
    return find_reader(key) != NULL;
}

bool tag_json_read(struct generator *generator, struct location at, const char *key,
                   const char *value, struct member *member)
{
    const struct tag tag = {.at = at, .key = key, .value = value};

    if (!find_reader(key)->read(generator, &tag, member)) {
        return false;
    }
    /* An added column has a default without JSON, too. */
    if (member->json_tag.text == NULL && strcmp(key, "default") != 0 &&
        (strcmp(key, "json") != 0 || !member->is_hidden)) {
        member->json_tag = (struct word){.at = at, .text = key};
    }
    return true;
}

/* True: a missing member gets a value that a client may also send. */
static bool has_valid_default(const struct member *member)
{
    const char *text = member->default_value.text;
    int64_t value = 0;

    if (member->kind == TYPE_ENUM) {
        return text == NULL || find_value(member, text) < member->n_values;
    }
    if (text != NULL) {
        const char *rest = read_integer(text, &value);

        if (rest == NULL || *rest != '\0') {
            return false;
        }
    }
    return !member->has_range || (value >= member->minimum && value <= member->maximum);
}

void tag_json_check(struct generator *generator, struct source *source, const struct member *member)
{
    const struct enumeration *enumeration =
        member->n_values == 0 ? NULL : source_find_enumeration(source, member->tag);

    if (enumeration != NULL && enumeration->n_values != member->n_values) {
        report(&generator->diagnostics, member->at, "`enum %s` has %zu values, but `%s` names %zu",
               member->tag, enumeration->n_values, member->name, member->n_values);
        report_note(&generator->diagnostics, "list one word for each value, in the enum's order");
    }
    if (!has_valid_default(member)) {
        report(&generator->diagnostics, member->at, "the default of `%s` is not one of its values",
               member->name);
        report_note(&generator->diagnostics,
                    "write default= with an integer within range=, or with a word of values=");
    }
}
