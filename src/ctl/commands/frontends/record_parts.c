#include "ctl/commands/frontends/record_parts.h"

#include "ctl/commands/frontends/endpoint.h"
#include "ctl/commands/mention.h"
#include "ctl/io/xjson.h"
#include "rules/keys/keys.h"
#include "rules/text.h"

#include <stdlib.h>
#include <string.h>

const char *record_part_description(const struct ctl *ctl)
{
    const char *description = ctl->arguments->values[OPTION_DESCRIPTION];

    return description != NULL ? description : "";
}

void record_part_set_target(const struct arguments *arguments, size_t i, json_t *part)
{
    const char *ports = arguments_word(arguments, i + 1);

    xjson_set(part, "target_port", json_string(ports != NULL ? ports : ""));
    if (ports != NULL) {
        xjson_set(part, "target_address", json_string(arguments->words[i]));
    } else {
        endpoint_set_target(part, arguments->words[i]);
    }
}

static int read_field(const char *word, const char *keys, json_t *part, struct lbstate_error *error)
{
    char *key = xalloc_check(strndup(word, strcspn(word, "=")));
    struct buffer known = {0};
    int rv = LBSTATE_OK;

    if (text_in_words(key, keys)) {
        xjson_set(part, key, json_string(word + strlen(key) + 1));
    } else {
        key_write_words(&known, keys);
        rv = client_fail(error, LBSTATE_INVALID, "Unknown key \"%.200s\". Use %s", key,
                         xalloc_string(&known));
    }
    buffer_close(&known);
    free(key);
    return rv;
}

int record_part_read_fields(const struct arguments *arguments, size_t first, const char *keys,
                            int (*set_short)(json_t *part, const char *word,
                                             struct lbstate_error *error),
                            json_t *part, struct lbstate_error *error)
{
    int rv = LBSTATE_OK;

    for (size_t i = first; rv == LBSTATE_OK && i < arguments->n_words; i++) {
        const char *word = arguments->words[i];

        if (strchr(word, '=') != NULL) {
            rv = read_field(word, keys, part, error);
        } else if (i == first && !text_in_words(word, keys)) {
            rv = set_short(part, word, error);
        } else {
            rv = client_fail(error, LBSTATE_INVALID, "\"%s\" isn't of the form key=value", word);
        }
    }
    return rv;
}

bool record_part_has_backend(const json_t *port, const json_t *backend)
{
    return list_has(json_object_get(port, "target_backend"), json_object_get(backend, "name"));
}

static void rename_in_ports(const json_t *ports, const json_t *former, json_t *name)
{
    for (size_t i = 0; i < json_array_size(ports); i++) {
        json_t *names = json_object_get(json_array_get(ports, i), "target_backend");

        for (size_t j = 0; j < json_array_size(names); j++) {
            if (json_equal(json_array_get(names, j), former)) {
                json_array_set(names, j, name); /* Allocates nothing. */
            }
        }
    }
}

void record_part_update_backend(json_t *lb, json_t *backend, json_t *fields)
{
    json_t *former = json_incref(json_object_get(backend, "name"));
    json_t *made = endpoint_new_name(backend);

    xjson_update(backend, fields);
    if (json_equal(former, made) && json_object_get(fields, "name") == NULL) {
        xjson_set(backend, "name", endpoint_new_name(backend));
    }
    rename_in_ports(json_object_get(lb, "ports"), former, json_object_get(backend, "name"));
    json_decref(made);
    json_decref(former);
}

json_t *record_part_match_backends(const json_t *lb, const char *word)
{
    const json_t *backends = json_object_get(lb, "backends");
    json_t *found = xalloc_check(json_array());
    bool is_name = false;

    for (size_t i = 0; !is_name && i < json_array_size(backends); i++) {
        json_t *backend = json_array_get(backends, i);

        is_name = member_is(backend, "name", word);
        if (is_name) {
            json_array_clear(found);
        }
        if (is_name || endpoint_is_backend(word, backend)) {
            xjson_append(found, json_incref(backend));
        }
    }
    return found;
}

int record_part_find_backends(struct ctl *ctl, const json_t *lb, json_t **ret_backends,
                              struct lbstate_error *error)
{
    json_t *found = record_part_match_backends(lb, ctl->arguments->words[2]);

    if (json_array_size(found) == 0) {
        json_decref(found);
        return client_fail(error, LBSTATE_REFUSED, "No matching backend found");
    }
    *ret_backends = found;
    return LBSTATE_OK;
}

int record_part_refuse_several(const char *word, const json_t *found, struct lbstate_error *error)
{
    struct mention names = {0};
    struct buffer text = {0};

    for (size_t i = 0; i < json_array_size(found); i++) {
        if (mention_add(&names)) {
            buffer_append_string(&names.text, member_text(json_array_get(found, i), "name"));
        }
    }
    mention_append(&text, &names);
    client_fail(error, LBSTATE_REFUSED,
                "Several backends have the target %s, and this change is for one. Name it: %s",
                word, xalloc_string(&text));
    buffer_close(&text);
    buffer_close(&names.text);
    return LBSTATE_REFUSED;
}
