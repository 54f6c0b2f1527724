/* The verbs for backends. Each gets the load balancer, changes it, and puts it back. Unlike the
 * routes of single backends, that needs no new schema. Those that the incus client has, too, prefer
 * /1.0, so that they work during an upgrade. */
#include "base/xalloc.h"
#include "ctl/commands/frontends/load_balancer.h"

#include "ctl/commands/frontends/endpoint.h"
#include "ctl/commands/frontends/port_list.h"
#include "ctl/commands/frontends/record_parts.h"
#include "ctl/commands/traffic/closed_ports.h"
#include "ctl/io/xjson.h"

#include <string.h>

#define WEIGHT_MAX   1000
#define BACKEND_KEYS "target_address target_port weight backup name description"

static void add_to_port(json_t *port, const json_t *backend)
{
    xjson_append(record_part_list(port, "target_backend"),
                 json_incref(json_object_get(backend, "name")));
}

/* Appends PART, whose ownership it takes, to the list MEMBER of LB. */
static void add_part(json_t *lb, const char *member, json_t *part)
{
    xjson_append(record_part_list(lb, member), part);
}

int load_balancer_add_options(struct ctl *ctl, json_t *lb, struct lbstate_error *error)
{
    const struct arguments *arguments = ctl->arguments;
    const size_t first_port = json_array_size(json_object_get(lb, "ports"));
    int rv = LBSTATE_OK;

    for (size_t i = 0; rv == LBSTATE_OK && i < arguments->ports.n_values; i++) {
        json_t *port;

        rv = endpoint_new_port(arguments->ports.values[i], &port, error);
        if (rv == LBSTATE_OK) {
            add_part(lb, "ports", port);
        }
    }
    for (size_t i = 0; rv == LBSTATE_OK && i < arguments->backends.n_values; i++) {
        json_t *ports = json_object_get(lb, "ports");
        json_t *backend;

        rv = endpoint_new_backend(arguments->backends.values[i], &backend, error);
        if (rv == LBSTATE_OK) {
            add_part(lb, "backends", backend);
        }
        for (size_t j = first_port; rv == LBSTATE_OK && j < json_array_size(ports); j++) {
            add_to_port(json_array_get(ports, j), backend);
        }
    }
    return rv;
}

/* NAME is that of the argument. In HAProxy and IPVS, the weight 0 drains a server. */
static int parse_weight(const char *name, const char *text, unsigned *ret_weight,
                        struct lbstate_error *error)
{
    if (strcmp(text, "0") == 0) {
        return client_fail(error, LBSTATE_INVALID,
                           "%s must be from 1 to %d. To send a backend no new connections, use "
                           "`lbctl lb backend drain`",
                           name, WEIGHT_MAX);
    }
    return arguments_number(name, text, WEIGHT_MAX, ret_weight, error);
}

/* -- add ------------------------------------------------------------------- */

static bool has_name_word(const struct arguments *arguments)
{
    return arguments->n_words > 3;
}

int load_balancer_new_backend(struct ctl *ctl, json_t **ret_backend, struct lbstate_error *error)
{
    const struct arguments *arguments = ctl->arguments;
    const char *weight_text = arguments->values[OPTION_WEIGHT];
    json_t *backend = NULL;
    unsigned weight = 0;
    int rv = LBSTATE_OK;

    if (weight_text != NULL) {
        rv = parse_weight("--weight", weight_text, &weight, error);
    }
    if (rv == LBSTATE_OK && has_name_word(arguments)) {
        backend =
            xalloc_check(json_pack("{s:s, s:s}", "name", arguments->words[2], "description", ""));
        record_part_set_target(arguments, 3, backend);
    } else if (rv == LBSTATE_OK) {
        rv = endpoint_new_backend(arguments->words[2], &backend, error);
    }
    if (rv != LBSTATE_OK) {
        return rv;
    }
    xjson_set(backend, "description", json_string(record_part_description(ctl)));
    if (weight != 0) {
        xjson_set(backend, "weight", json_integer(weight));
    }
    if (arguments->values[OPTION_BACKUP] != NULL) {
        xjson_set(backend, "backup", json_true());
    }
    *ret_backend = backend;
    return LBSTATE_OK;
}

/* True: --if-needed has found BACKEND in LB. A repetition undoes no later change of its other fields. */
static bool is_needless(const struct arguments *arguments, const json_t *lb, const json_t *backend)
{
    const json_t *backends = json_object_get(lb, "backends");

    for (size_t i = 0;
         arguments->values[OPTION_ADD_IF_NEEDED] != NULL && i < json_array_size(backends); i++) {
        const json_t *other = json_array_get(backends, i);

        if (member_is(other, "name", member_text(backend, "name"))) {
            return endpoint_is_same_address(member_text(other, "target_address"),
                                            member_text(backend, "target_address")) &&
                   port_list_equal(member_text(other, "target_port"),
                                   member_text(backend, "target_port"));
        }
    }
    return false;
}

/* True: a new backend gets connections from PORT. */
static bool joins_port(const struct arguments *arguments, const json_t *port)
{
    for (size_t i = 0; i < arguments->ports.n_values; i++) {
        if (endpoint_is_port(arguments->ports.values[i], port)) {
            return true;
        }
    }
    return arguments->ports.n_values == 0 && !has_name_word(arguments);
}

static int check_port_exists(const json_t *ports, const char *text, struct lbstate_error *error)
{
    struct buffer known = {0};

    for (size_t i = 0; i < json_array_size(ports); i++) {
        const json_t *port = json_array_get(ports, i);

        if (endpoint_is_port(text, port)) {
            buffer_close(&known);
            return LBSTATE_OK;
        }
        buffer_printf(&known, " %s:%s", member_text(port, "protocol"),
                      member_text(port, "listen_port"));
    }
    xalloc_check_buffer(&known);
    client_fail(error, LBSTATE_REFUSED, "The load balancer has no port %s. Its ports:%s", text,
                known.size > 0 ? xalloc_string(&known) : " none");
    buffer_close(&known);
    return (int)error->code;
}

/* Returns the port in LIST; 0: it has none or several. */
static long only_port(const char *list)
{
    struct port_span span;

    return strpbrk(list, ",-") == NULL && port_list_take(&list, &span) ? span.first : 0;
}

/* Returns the target port in LIST at which backends of LB get the only listen port of PORT. 0: there
 * is none, or there are several. */
static long find_usual_target(const json_t *lb, const json_t *port, const char *list)
{
    const json_t *backends = json_object_get(lb, "backends");
    const long listen = only_port(member_text(port, "listen_port"));
    long usual = 0;

    for (size_t i = 0; listen != 0 && i < json_array_size(backends); i++) {
        const json_t *backend = json_array_get(backends, i);
        const char *own = member_text(backend, "target_port");
        const long target = own[0] == '\0' ? listen : only_port(own);

        if (target != usual && port_list_contains(list, target) &&
            record_part_has_backend(port, backend)) {
            if (usual != 0) {
                return 0;
            }
            usual = target;
        }
    }
    return usual;
}

/* 0: LIST is empty or invalid. */
static size_t count_ports(const char *list)
{
    struct port_span span;
    size_t n = 0;

    while (*list != '\0') {
        if (!port_list_take(&list, &span)) {
            return 0;
        }
        n += (size_t)(span.last - span.first + 1);
    }
    return n;
}

/* Separate ports can't share a BACKEND with several target ports, so this adds a copy for each target
 * port. The present backends show which port leads where; the order of the ports would be a guess.
 * False: they don't show it, and LB is unchanged. */
static bool add_for_each_port(const struct arguments *arguments, json_t *lb, const json_t *backend)
{
    const char *list = member_text(backend, "target_port");
    json_t *ports = xalloc_check(json_deep_copy(record_part_list(lb, "ports")));
    json_t *copies = xalloc_check(json_array());
    bool is_clear = true;

    for (size_t i = 0; is_clear && i < json_array_size(ports); i++) {
        json_t *port = json_array_get(ports, i);

        if (joins_port(arguments, port)) {
            const long target = find_usual_target(lb, port, list);
            json_t *copy = xalloc_check(json_deep_copy(backend));

            is_clear = target != 0;
            xjson_set(copy, "target_port", json_sprintf("%ld", target));
            xjson_set(copy, "name", endpoint_new_name(copy));
            if (!is_needless(arguments, lb, copy)) {
                add_to_port(port, copy);
            }
            if (!list_has(copies, copy)) {
                xjson_append(copies, json_incref(copy));
            }
            json_decref(copy);
        }
    }
    is_clear = is_clear && json_array_size(copies) == count_ports(list);
    if (is_clear) {
        xjson_set(lb, "ports", json_incref(ports));
        for (size_t i = 0; i < json_array_size(copies); i++) {
            if (!is_needless(arguments, lb, json_array_get(copies, i))) {
                add_part(lb, "backends", json_incref(json_array_get(copies, i)));
            }
        }
    }
    json_decref(copies);
    json_decref(ports);
    return is_clear;
}

static int add_backend(struct ctl *ctl, json_t *lb, struct lbstate_error *error)
{
    const struct arguments *arguments = ctl->arguments;
    json_t *ports = record_part_list(lb, "ports");
    json_t *backend = NULL;
    int rv = LBSTATE_OK;

    for (size_t i = 0; rv == LBSTATE_OK && i < arguments->ports.n_values; i++) {
        rv = check_port_exists(ports, arguments->ports.values[i], error);
    }
    rv = rv != LBSTATE_OK ? rv : load_balancer_new_backend(ctl, &backend, error);
    if (rv != LBSTATE_OK) {
        return rv;
    }
    if (is_needless(arguments, lb, backend) ||
        (!has_name_word(arguments) && count_ports(member_text(backend, "target_port")) > 1 &&
         add_for_each_port(arguments, lb, backend))) {
        json_decref(backend);
        return LBSTATE_OK;
    }
    add_part(lb, "backends", backend);
    for (size_t i = 0; i < json_array_size(ports); i++) {
        if (joins_port(arguments, json_array_get(ports, i))) {
            add_to_port(json_array_get(ports, i), backend);
        }
    }
    return LBSTATE_OK;
}

/* Checks the command line before the first request. */
static int check_add(struct ctl *ctl, struct lbstate_error *error)
{
    json_t *part = NULL;
    int rv = load_balancer_new_backend(ctl, &part, error);

    for (size_t i = 0; rv == LBSTATE_OK && i < ctl->arguments->ports.n_values; i++) {
        json_decref(part);
        part = NULL;
        rv = endpoint_new_port(ctl->arguments->ports.values[i], &part, error);
    }
    json_decref(part);
    return rv;
}

int verb_backend_add(struct ctl *ctl, struct lbstate_error *error)
{
    const struct arguments *arguments = ctl->arguments;
    const bool is_v1 = has_name_word(arguments) && arguments->ports.n_values == 0 &&
                       arguments->values[OPTION_WEIGHT] == NULL &&
                       arguments->values[OPTION_BACKUP] == NULL;
    int rv = check_add(ctl, error);

    return rv != LBSTATE_OK ? rv
                            : record_modify(ctl, is_v1 ? load_balancer_path : load_balancer_path_v2,
                                            add_backend, error);
}

/* -- Backends that exist --------------------------------------------------- */

/* Removes each element of LIST that equals VALUE. */
static void remove_all(json_t *list, const json_t *value)
{
    for (size_t i = json_array_size(list); i-- > 0;) {
        if (json_equal(json_array_get(list, i), value)) {
            json_array_remove(list, i);
        }
    }
}

static int remove_backends(struct ctl *ctl, json_t *lb, struct lbstate_error *error)
{
    const bool detach = ctl->arguments->values[OPTION_DETACH] != NULL;
    const json_t *ports = json_object_get(lb, "ports");
    json_t *found;
    int rv = record_part_find_backends(ctl, lb, &found, error);

    if (rv != LBSTATE_OK) {
        return ctl->arguments->values[OPTION_REMOVE_IF_NEEDED] != NULL ? LBSTATE_OK : rv;
    }
    for (size_t i = 0; i < json_array_size(found); i++) {
        const json_t *backend = json_array_get(found, i);

        remove_all(json_object_get(lb, "backends"), backend);
        for (size_t j = 0; detach && j < json_array_size(ports); j++) {
            remove_all(json_object_get(json_array_get(ports, j), "target_backend"),
                       json_object_get(backend, "name"));
        }
    }
    json_decref(found);
    return LBSTATE_OK;
}

int verb_backend_remove(struct ctl *ctl, struct lbstate_error *error)
{
    int rv = record_modify(ctl, load_balancer_path_of_parts, remove_backends, error);

    if (rv == LBSTATE_OK && ctl->arguments->values[OPTION_DETACH] != NULL) {
        closed_ports_warn_of_record(ctl);
    }
    return rv;
}

static int check_boolean(const char *word, struct lbstate_error *error)
{
    if (strcmp(word, "true") != 0 && strcmp(word, "false") != 0) {
        return client_fail(error, LBSTATE_INVALID, "Expected true or false, found \"%s\"", word);
    }
    return LBSTATE_OK;
}

static int set_short(json_t *fields, const char *word, struct lbstate_error *error)
{
    json_t *backend = NULL;
    int rv = endpoint_new_backend(word, &backend, error);

    json_decref(backend);
    endpoint_set_target(fields, word);
    return rv;
}

/* Sets the fields that the words of `backend set` name in FIELDS, with their types. */
static int read_fields(const struct ctl *ctl, json_t *fields, struct lbstate_error *error)
{
    unsigned weight = 0;
    int rv = record_part_read_fields(ctl->arguments, 3, BACKEND_KEYS, set_short, fields, error);

    if (rv == LBSTATE_OK && json_object_get(fields, "weight") != NULL) {
        rv = parse_weight("weight", member_text(fields, "weight"), &weight, error);
        xjson_set(fields, "weight", json_integer(weight));
    }
    if (rv == LBSTATE_OK && json_object_get(fields, "backup") != NULL) {
        rv = check_boolean(member_text(fields, "backup"), error);
        xjson_set(fields, "backup", json_boolean(member_is(fields, "backup", "true")));
    }
    return rv;
}

static int set_fields(struct ctl *ctl, json_t *lb, struct lbstate_error *error)
{
    json_t *fields = xalloc_check(json_object());
    json_t *found = NULL;
    int rv = read_fields(ctl, fields, error);

    rv = rv != LBSTATE_OK ? rv : record_part_find_backends(ctl, lb, &found, error);
    /* These two fields tell the backends of a host apart. */
    if (json_array_size(found) > 1 && (json_object_get(fields, "target_port") != NULL ||
                                       json_object_get(fields, "name") != NULL)) {
        rv = record_part_refuse_several(ctl->arguments->words[2], found, error);
    }
    for (size_t i = 0; rv == LBSTATE_OK && i < json_array_size(found); i++) {
        record_part_update_backend(lb, json_array_get(found, i), fields);
    }
    json_decref(found);
    json_decref(fields);
    return rv;
}

int verb_backend_set(struct ctl *ctl, struct lbstate_error *error)
{
    json_t *fields = xalloc_check(json_object());
    int rv = read_fields(ctl, fields, error);

    json_decref(fields);
    return rv != LBSTATE_OK ? rv : record_modify(ctl, load_balancer_path_v2, set_fields, error);
}

/* Sets the member KEY of the chosen backends to VALUE, and takes ownership of VALUE. */
static int set_member(struct ctl *ctl, json_t *lb, const char *key, json_t *value,
                      struct lbstate_error *error)
{
    json_t *found = NULL;
    int rv = record_part_find_backends(ctl, lb, &found, error);

    for (size_t i = 0; rv == LBSTATE_OK && i < json_array_size(found); i++) {
        xjson_set(json_array_get(found, i), key, json_incref(value));
    }
    json_decref(found);
    json_decref(value);
    return rv;
}

static int read_weight(struct ctl *ctl, unsigned *ret_weight, struct lbstate_error *error)
{
    return parse_weight("WEIGHT", ctl->arguments->words[3], ret_weight, error);
}

static int set_weight(struct ctl *ctl, json_t *lb, struct lbstate_error *error)
{
    unsigned weight = 0;
    int rv = read_weight(ctl, &weight, error);

    return rv != LBSTATE_OK ? rv : set_member(ctl, lb, "weight", json_integer(weight), error);
}

int verb_backend_weight(struct ctl *ctl, struct lbstate_error *error)
{
    unsigned weight = 0;
    int rv = read_weight(ctl, &weight, error);

    return rv != LBSTATE_OK ? rv : record_modify(ctl, load_balancer_path_v2, set_weight, error);
}

static int set_backup(struct ctl *ctl, json_t *lb, struct lbstate_error *error)
{
    bool is_backup = strcmp(ctl->arguments->words[3], "true") == 0;

    return set_member(ctl, lb, "backup", json_boolean(is_backup), error);
}

int verb_backend_backup(struct ctl *ctl, struct lbstate_error *error)
{
    int rv = check_boolean(ctl->arguments->words[3], error);

    return rv != LBSTATE_OK ? rv : record_modify(ctl, load_balancer_path_v2, set_backup, error);
}

static int take_out(struct ctl *ctl, record_change change, struct lbstate_error *error)
{
    int rv = record_modify(ctl, load_balancer_path_v2, change, error);

    if (rv == LBSTATE_OK) {
        closed_ports_warn_of_backend(ctl);
    }
    return rv;
}

static int set_drain(struct ctl *ctl, json_t *lb, struct lbstate_error *error)
{
    return set_member(ctl, lb, "state", json_string("drain"), error);
}

int verb_backend_drain(struct ctl *ctl, struct lbstate_error *error)
{
    int rv = take_out(ctl, set_drain, error);

    return rv == LBSTATE_OK && ctl->arguments->values[OPTION_WAIT_DRAINED] != NULL
               ? verb_backend_wait(ctl, error)
               : rv;
}

static int set_active(struct ctl *ctl, json_t *lb, struct lbstate_error *error)
{
    return set_member(ctl, lb, "state", json_string("active"), error);
}

int verb_backend_enable(struct ctl *ctl, struct lbstate_error *error)
{
    return record_modify(ctl, load_balancer_path_v2, set_active, error);
}

static int set_off(struct ctl *ctl, json_t *lb, struct lbstate_error *error)
{
    return set_member(ctl, lb, "state", json_string("off"), error);
}

int verb_backend_disable(struct ctl *ctl, struct lbstate_error *error)
{
    return take_out(ctl, set_off, error);
}
