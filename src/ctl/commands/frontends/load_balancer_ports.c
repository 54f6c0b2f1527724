/* The verbs for ports. The daemon only has requests for whole load balancers, so each
 * verb gets one, changes its list, and puts it back. */
#include "base/xalloc.h"
#include "ctl/commands/frontends/load_balancer.h"

#include "ctl/commands/frontends/endpoint.h"
#include "ctl/commands/frontends/port_list.h"
#include "ctl/commands/frontends/ports.h"
#include "ctl/commands/frontends/record_parts.h"
#include "ctl/commands/traffic/closed_ports.h"
#include "ctl/io/xjson.h"
#include "rules/keys/per_port_key.h"

#include <string.h>

#define PORT_KEYS "listen_port protocol target_backend target_port description"

/* Splits "a, b" into a list of names, which is empty for "". */
static json_t *split_names(const char *text)
{
    json_t *names = xalloc_check(json_array());

    while (*text != '\0') {
        const char *start = text + strspn(text, " ");
        size_t size = strcspn(start, ",");

        text = start + size;
        while (size > 0 && start[size - 1] == ' ') {
            size--;
        }
        xjson_append(names, json_stringn(start, size));
        text += *text == ',';
    }
    return names;
}

/* Adds the backends to PORT whose names begin as PATTERN does before its last character. */
static int join_matching(const json_t *lb, json_t *port, const char *pattern,
                         struct lbstate_error *error)
{
    const json_t *backends = json_object_get(lb, "backends");
    json_t *names = json_object_get(port, "target_backend");
    bool has_match = false;

    for (size_t i = 0; i < json_array_size(backends); i++) {
        const json_t *backend = json_array_get(backends, i);

        if (strncmp(member_text(backend, "name"), pattern, strlen(pattern) - 1) != 0) {
            continue;
        }
        has_match = true;
        if (!record_part_has_backend(port, backend)) {
            xjson_append(names, json_incref(json_object_get(backend, "name")));
        }
    }
    /* A switch to nobody would end the service. */
    return has_match ? LBSTATE_OK
                     : client_fail(error, LBSTATE_REFUSED, "No backend matches \"%s\"", pattern);
}

/* Adds the backend WORD to PORT. A target that LB lacks becomes a new backend. The daemon refuses an
 * unknown name. */
static int join_backend(json_t *lb, json_t *port, const char *word, struct lbstate_error *error)
{
    json_t *found = record_part_match_backends(lb, word);
    const int rv =
        json_array_size(found) > 1 ? record_part_refuse_several(word, found, error) : LBSTATE_OK;
    json_t *backend = json_array_get(found, 0);
    struct lbstate_error no_target;

    json_decref(found);
    if (rv != LBSTATE_OK) {
        return rv;
    }
    if (backend == NULL && word[0] != '\0' && word[strlen(word) - 1] == '*') {
        return join_matching(lb, port, word, error);
    }
    if (backend == NULL && endpoint_new_backend(word, &backend, &no_target) == LBSTATE_OK) {
        xjson_append(record_part_list(lb, "backends"), backend);
    }
    xjson_append(json_object_get(port, "target_backend"),
                 json_string(backend != NULL ? member_text(backend, "name") : word));
    return LBSTATE_OK;
}

/* True: NEXT, which may be NULL, is a further port of WORD, as in "192.0.2.4:8080,8443". */
static bool continues_ports(const json_t *lb, const char *word, const char *next)
{
    json_t *named;
    bool is_name;

    if (next == NULL || strchr(word, ':') == NULL || next[strspn(next, "0123456789-")] != '\0') {
        return false;
    }
    named = record_part_match_backends(lb, next);
    is_name = json_array_size(named) > 0;
    json_decref(named);
    return !is_name;
}

/* Adds the backends in LIST, which has commas, to PORT. */
static int join_backends(json_t *lb, json_t *port, const char *list, struct lbstate_error *error)
{
    json_t *items = split_names(list);
    struct buffer word = {0};
    int rv = LBSTATE_OK;

    for (size_t i = 0; rv == LBSTATE_OK && i < json_array_size(items); i++) {
        buffer_append_string(&word, json_string_value(json_array_get(items, i)));
        if (continues_ports(lb, xalloc_string(&word),
                            json_string_value(json_array_get(items, i + 1)))) {
            buffer_append_char(&word, ',');
        } else {
            rv = join_backend(lb, port, word.data, error);
            buffer_reset(&word);
        }
    }
    buffer_close(&word);
    json_decref(items);
    return rv;
}

static int add_port(struct ctl *ctl, json_t *lb, struct lbstate_error *error)
{
    const struct arguments *arguments = ctl->arguments;
    json_t *port = ports_append(ctl, lb);
    int rv = LBSTATE_OK;

    xjson_set(port, "target_backend", json_array());
    for (size_t i = ports_next_word(arguments); rv == LBSTATE_OK && i < arguments->n_words; i++) {
        rv = join_backends(lb, port, arguments->words[i], error);
    }
    for (size_t i = 0; rv == LBSTATE_OK && i < arguments->backends.n_values; i++) {
        rv = join_backends(lb, port, arguments->backends.values[i], error);
    }
    return rv;
}

int verb_port_add(struct ctl *ctl, struct lbstate_error *error)
{
    int rv = ports_check_words(ctl->arguments, ctl->arguments->backends.n_values > 0 ? 0 : 1,
                               ARGS_PAIRS_MAX, error);

    return rv != LBSTATE_OK ? rv : record_modify(ctl, load_balancer_path_of_parts, add_port, error);
}

/* -- set ------------------------------------------------------------------- */

/* Refuses to change BACKEND for PORT if another port has it, too. */
static int check_unshared(const json_t *lb, const json_t *port, const json_t *backend,
                          struct lbstate_error *error)
{
    const json_t *ports = json_object_get(lb, "ports");

    for (size_t i = 0; i < json_array_size(ports); i++) {
        const json_t *other = json_array_get(ports, i);

        if (other != port && record_part_has_backend(other, backend)) {
            return client_fail(error, LBSTATE_REFUSED,
                               "The backend \"%s\" also serves %s:%s. To change both ports, use "
                               "`lbctl lb backend set`. To change only this one, give it its own "
                               "backends with target_backend=ADDRESS:PORT,...",
                               member_text(backend, "name"), member_text(other, "protocol"),
                               member_text(other, "listen_port"));
        }
    }
    return LBSTATE_OK;
}

static int set_target_ports(json_t *lb, const json_t *port, const char *list,
                            struct lbstate_error *error)
{
    const json_t *backends = json_object_get(lb, "backends");
    json_t *fields = xalloc_check(json_pack("{s:s}", "target_port", list));
    int rv = LBSTATE_OK;

    for (size_t i = 0; rv == LBSTATE_OK && i < json_array_size(backends); i++) {
        json_t *backend = json_array_get(backends, i);

        if (record_part_has_backend(port, backend)) {
            rv = check_unshared(lb, port, backend, error);
            record_part_update_backend(lb, backend, fields);
        }
    }
    json_decref(fields);
    return rv;
}

static bool is_key_of(const char *key, const json_t *port)
{
    return per_port_key_general(key) != key &&
           strncmp(key, member_text(port, "protocol"), strlen("tcp")) == 0 &&
           port_list_contains(member_text(port, "listen_port"), per_port_key_listen_port(key));
}

/* Lets keys such as tcp.80.healthcheck.type follow PORT, which was FORMER. */
static void move_keys(json_t *lb, const json_t *former, const json_t *port)
{
    json_t *config = json_object_get(lb, "config");
    const char *list = member_text(port, "listen_port");
    struct buffer moved = {0};
    struct port_span span;
    json_t *result;

    if (!port_list_take(&list, &span)) {
        return;
    }
    result = xalloc_check(json_object());
    for (void *i = json_object_iter(config); i != NULL; i = json_object_iter_next(config, i)) {
        const char *key = json_object_iter_key(i);

        if (is_key_of(key, former) && !is_key_of(key, port)) {
            buffer_reset(&moved);
            buffer_printf(&moved, "%s.%ld.%s", member_text(port, "protocol"), span.first,
                          per_port_key_general(key));
            key = xalloc_string(&moved);
        }
        xjson_set(result, key, json_incref(json_object_iter_value(i)));
    }
    xjson_set(lb, "config", result);
    buffer_close(&moved);
}

static int update_port(json_t *lb, json_t *port, json_t *fields, struct lbstate_error *error)
{
    const char *backends = json_string_value(json_object_get(fields, "target_backend"));
    const char *target_ports = json_string_value(json_object_get(fields, "target_port"));
    json_t *former = xalloc_check(json_deep_copy(port));
    int rv = LBSTATE_OK;

    xjson_update(port, fields);
    move_keys(lb, former, port);
    json_decref(former);
    if (backends != NULL) {
        xjson_set(port, "target_backend", json_array());
        rv = join_backends(lb, port, backends, error);
    }
    if (rv == LBSTATE_OK && target_ports != NULL) {
        json_object_del(port, "target_port");
        rv = set_target_ports(lb, port, target_ports, error);
    }
    return rv;
}

static int set_port(struct ctl *ctl, json_t *lb, struct lbstate_error *error)
{
    json_t *fields = xalloc_check(json_object());
    json_t *port = NULL;
    int rv = ports_find(ctl, lb, &port, error);

    rv = rv != LBSTATE_OK ? rv : ports_read_fields(ctl, PORT_KEYS, fields, error);
    rv = rv != LBSTATE_OK ? rv : update_port(lb, port, fields, error);
    json_decref(fields);
    return rv;
}

/* Through /1.0, a backend that gets another name would lose its weight and its state. */
int verb_port_set(struct ctl *ctl, struct lbstate_error *error)
{
    int rv = ports_check_set(ctl, PORT_KEYS, error);

    rv = rv != LBSTATE_OK ? rv : record_modify(ctl, load_balancer_path_v2, set_port, error);
    if (rv == LBSTATE_OK) {
        closed_ports_warn_of_record(ctl);
    }
    return rv;
}

int verb_port_remove(struct ctl *ctl, struct lbstate_error *error)
{
    return ports_remove(ctl, load_balancer_path_of_parts, error);
}
