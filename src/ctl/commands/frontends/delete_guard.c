#include "ctl/commands/frontends/delete_guard.h"

#include "ctl/commands/frontends/endpoint.h"
#include "ctl/io/xjson.h"

#include <stdlib.h>

/* Below, OWNERS maps each word that can name a part to the listen address of its record. */

static void add_part(json_t *owners, const json_t *part, const char *address)
{
    static const char *const members[] = {"name", "target_address", "protocol", "listen_port"};

    for (size_t i = 0; i < sizeof members / sizeof members[0]; i++) {
        if (!member_is(part, members[i], "")) {
            xjson_set(owners, member_text(part, members[i]), json_string(address));
        }
    }
}

static void add_parts(json_t *owners, const json_t *record)
{
    const char *address = member_text(record, "listen_address");
    const json_t *backends = json_object_get(record, "backends");
    const json_t *ports = json_object_get(record, "ports");

    for (size_t i = 0; i < json_array_size(backends); i++) {
        add_part(owners, json_array_get(backends, i), address);
    }
    for (size_t i = 0; i < json_array_size(ports); i++) {
        add_part(owners, json_array_get(ports, i), address);
    }
    /* A forward has its default target there. */
    add_part(owners, json_object_get(record, "config"), address);
}

/* NULL: WORD names no part. Port numbers in it don't count, so that a typing error is caught, too. */
static const char *find_owner(const json_t *owners, const char *word)
{
    const json_t *owner = json_object_get(owners, word);
    struct lbstate_error other_form;
    json_t *part = NULL;

    if (owner == NULL && endpoint_new_backend(word, &part, &other_form) == LBSTATE_OK) {
        owner = json_object_get(owners, member_text(part, "target_address"));
    } else if (owner == NULL && endpoint_new_port(word, &part, &other_form) == LBSTATE_OK) {
        owner = json_object_get(owners, member_text(part, "protocol"));
    }
    json_decref(part);
    return json_string_value(owner);
}

/* Leaves *RET_RECORD as it is after an error that the deletion will report, too. */
static int get_if_present(struct ctl *ctl, record_path_of make_path, const char *name,
                          json_t **ret_record, struct lbstate_error *error)
{
    char *path;
    int rv = make_path(ctl, name, &path, error);

    if (rv != LBSTATE_OK) {
        return rv == LBSTATE_INVALID ? LBSTATE_OK : rv;
    }
    rv = record_get(ctl, path, ret_record, NULL, error);
    free(path);
    return rv == LBSTATE_REFUSED && error->http_status < 500 ? LBSTATE_OK : rv;
}

int delete_guard_check(struct ctl *ctl, record_path_of make_path, const char *commands,
                       struct lbstate_error *error)
{
    const struct arguments *arguments = ctl->arguments;
    json_t *owners = xalloc_check(json_object());
    int rv = LBSTATE_OK;

    for (size_t i = 1; rv == LBSTATE_OK && i < arguments->n_words; i++) {
        const char *word = arguments->words[i];
        const char *owner = find_owner(owners, word);
        json_t *record = NULL;

        if (owner != NULL || i + 1 < arguments->n_words) {
            rv = get_if_present(ctl, make_path, word, &record, error);
        }
        if (rv == LBSTATE_OK && owner != NULL && record == NULL) {
            rv = client_fail(error, LBSTATE_REFUSED,
                             "Nothing was deleted: \"%.200s\" is no listen address, but names a "
                             "part of %s. To remove only that part, use %s",
                             word, owner, commands);
        }
        add_parts(owners, record);
        json_decref(record);
    }
    json_decref(owners);
    return rv;
}
