#include "ctl/commands/frontends/ports.h"

#include "ctl/commands/frontends/endpoint.h"
#include "ctl/commands/frontends/port_list.h"
#include "ctl/commands/frontends/record_parts.h"
#include "ctl/commands/list.h"
#include "ctl/io/xjson.h"

#include <string.h>

#define PORT_WORD 2

static bool is_short(const struct arguments *arguments)
{
    return arguments->n_words > PORT_WORD && strpbrk(arguments->words[PORT_WORD], ":/") != NULL;
}

size_t ports_next_word(const struct arguments *arguments)
{
    return PORT_WORD + (is_short(arguments) ? 1 : 2);
}

static int set_short(json_t *fields, const char *word, struct lbstate_error *error)
{
    json_t *port;
    int rv = endpoint_new_port(word, &port, error);

    if (rv == LBSTATE_OK) {
        json_object_del(port, "target_backend");
        xjson_update(fields, port);
        json_decref(port);
    }
    return rv;
}

int ports_check_words(const struct arguments *arguments, size_t n_min, size_t n_max,
                      struct lbstate_error *error)
{
    const size_t next = ports_next_word(arguments);
    json_t *port = NULL;
    int rv = is_short(arguments) ? endpoint_new_port(arguments->words[PORT_WORD], &port, error)
                                 : LBSTATE_OK;

    json_decref(port);
    if (rv == LBSTATE_OK &&
        (arguments->n_words < next + n_min || arguments->n_words - next > n_max)) {
        return client_fail(error, LBSTATE_INVALID, "Expected %s, with a PORT such as tcp:80",
                           arguments->verb->words);
    }
    return rv;
}

json_t *ports_append(const struct ctl *ctl, json_t *record)
{
    char **words = ctl->arguments->words + PORT_WORD;
    const size_t size = strcspn(words[0], ":/");
    json_t *port = json_pack("{s:s, s:s%, s:s}", "description", record_part_description(ctl),
                             "protocol", words[0], size, "listen_port",
                             is_short(ctl->arguments) ? words[0] + size + 1 : words[1]);

    xjson_append(record_part_list(record, "ports"), port);
    return port;
}

/* A missing word matches all ports. */
static bool matches(const struct arguments *arguments, const json_t *port)
{
    const char *first = arguments_word(arguments, PORT_WORD);
    const char *list = arguments_word(arguments, PORT_WORD + 1);

    if (is_short(arguments)) {
        return endpoint_is_port(first, port);
    }
    return (first == NULL || member_is(port, "protocol", first)) &&
           (list == NULL || port_list_equal(member_text(port, "listen_port"), list));
}

int ports_find(const struct ctl *ctl, const json_t *record, json_t **ret_port,
               struct lbstate_error *error)
{
    const json_t *ports = json_object_get(record, "ports");
    struct buffer known = {0};

    for (size_t i = 0; i < json_array_size(ports); i++) {
        if (matches(ctl->arguments, json_array_get(ports, i))) {
            *ret_port = json_array_get(ports, i);
            return LBSTATE_OK;
        }
    }
    list_write_listen_ports(&known, record);
    if (strpbrk(xalloc_string(&known), ",-") != NULL) {
        buffer_append_string(&known, ". Name a list whole; `port set` can give it other numbers");
    }
    client_fail(error, LBSTATE_REFUSED, "No matching port(s) found. The ports are: %s",
                known.size > 0 ? xalloc_string(&known) : "none");
    buffer_close(&known);
    return LBSTATE_REFUSED;
}

int ports_read_fields(const struct ctl *ctl, const char *keys, json_t *fields,
                      struct lbstate_error *error)
{
    return record_part_read_fields(ctl->arguments, ports_next_word(ctl->arguments), keys, set_short,
                                   fields, error);
}

int ports_check_set(const struct ctl *ctl, const char *keys, struct lbstate_error *error)
{
    json_t *fields = xalloc_check(json_object());
    int rv = ports_check_words(ctl->arguments, 1, ARGS_PAIRS_MAX, error);

    rv = rv != LBSTATE_OK ? rv : ports_read_fields(ctl, keys, fields, error);
    json_decref(fields);
    return rv;
}

static int remove_ports(struct ctl *ctl, json_t *record, struct lbstate_error *error)
{
    json_t *ports = record_part_list(record, "ports");
    size_t n_removed = 0;
    json_t *first;
    int rv = ports_find(ctl, record, &first, error);

    for (size_t i = json_array_size(ports); i-- > 0;) {
        if (matches(ctl->arguments, json_array_get(ports, i))) {
            json_array_remove(ports, i);
            n_removed++;
        }
    }
    if (n_removed > 1 && ctl->arguments->values[OPTION_FORCE] == NULL) {
        return client_fail(error, LBSTATE_REFUSED,
                           "Multiple ports match. Use --force to remove them all");
    }
    return rv;
}

int ports_remove(struct ctl *ctl, record_path make_path, struct lbstate_error *error)
{
    int rv = is_short(ctl->arguments) ? ports_check_words(ctl->arguments, 0, 0, error) : LBSTATE_OK;

    return rv != LBSTATE_OK ? rv : record_modify(ctl, make_path, remove_ports, error);
}
