#include "ctl/commands/record_parts.h"

#include "ctl/commands/port_list.h"
#include "ctl/commands/endpoint.h"
#include "ctl/io/xjson.h"

#include <string.h>

json_t *record_part_list(json_t *record, const char *member)
{
    json_t *list = json_object_get(record, member);

    if (!json_is_array(list)) {
        list = json_array();
        xjson_set(record, member, list);
    }
    return list;
}

const char *record_part_description(const struct ctl *ctl)
{
    const char *description = ctl->arguments->values[OPTION_DESCRIPTION];

    return description != NULL ? description : "";
}

/* A missing word matches all ports. */
static bool port_matches(const struct ctl *ctl, const json_t *port)
{
    const char *protocol = arguments_word(ctl->arguments, 2);
    const char *listen_port = arguments_word(ctl->arguments, 3);

    return (protocol == NULL || member_is(port, "protocol", protocol)) &&
           (listen_port == NULL || port_list_equal(member_text(port, "listen_port"), listen_port));
}

int record_ports_remove(struct ctl *ctl, json_t *record, struct lbstate_error *error)
{
    json_t *ports = record_part_list(record, "ports");
    size_t n_removed = 0;

    for (size_t i = json_array_size(ports); i-- > 0;) {
        if (port_matches(ctl, json_array_get(ports, i))) {
            json_array_remove(ports, i);
            n_removed++;
        }
    }
    if (n_removed == 0) {
        return client_fail(error, LBSTATE_REFUSED, "No matching port(s) found");
    }
    if (n_removed > 1 && ctl->arguments->values[OPTION_FORCE] == NULL) {
        return client_fail(error, LBSTATE_REFUSED,
                           "Multiple ports match. Use --force to remove them all");
    }
    return LBSTATE_OK;
}

int record_part_find_backends(struct ctl *ctl, const json_t *lb, json_t **ret_backends,
                              struct lbstate_error *error)
{
    const char *word = ctl->arguments->words[2];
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
    if (json_array_size(found) == 0) {
        json_decref(found);
        return client_fail(error, LBSTATE_REFUSED, "No matching backend found");
    }
    *ret_backends = found;
    return LBSTATE_OK;
}
