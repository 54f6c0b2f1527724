/* The verbs for backends. Each gets the load balancer, changes it, and puts it back. Those that the
 * incus client has, too, use /1.0, so that they work during an upgrade. */
#include "base/xalloc.h"
#include "ctl/commands/load_balancer.h"

#include "ctl/commands/closed_ports.h"
#include "ctl/commands/endpoint.h"
#include "ctl/commands/record_parts.h"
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

/* -- add ------------------------------------------------------------------- */

static bool has_name_word(const struct arguments *arguments)
{
    return arguments->n_words > 3;
}

/* Makes the backend that the command line describes, for json_decref(). */
static int new_backend(struct ctl *ctl, json_t **ret_backend, struct lbstate_error *error)
{
    const struct arguments *arguments = ctl->arguments;
    const char *weight_text = arguments->values[OPTION_WEIGHT];
    json_t *backend = NULL;
    unsigned weight = 0;
    int rv = LBSTATE_OK;

    if (weight_text != NULL) {
        rv = arguments_number("--weight", weight_text, WEIGHT_MAX, &weight, error);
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

static int add_backend(struct ctl *ctl, json_t *lb, struct lbstate_error *error)
{
    const struct arguments *arguments = ctl->arguments;
    json_t *ports = json_object_get(lb, "ports");
    json_t *backend;
    int rv = new_backend(ctl, &backend, error);

    if (rv == LBSTATE_OK) {
        add_part(lb, "backends", backend);
    }
    for (size_t i = 0; rv == LBSTATE_OK && i < arguments->ports.n_values; i++) {
        rv = check_port_exists(ports, arguments->ports.values[i], error);
    }
    for (size_t i = 0; rv == LBSTATE_OK && i < json_array_size(ports); i++) {
        if (joins_port(arguments, json_array_get(ports, i))) {
            add_to_port(json_array_get(ports, i), backend);
        }
    }
    return rv;
}

/* Checks the command line before the first request. */
static int check_add(struct ctl *ctl, struct lbstate_error *error)
{
    json_t *part = NULL;
    int rv = new_backend(ctl, &part, error);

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
        return rv;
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
    int rv = record_modify(ctl, load_balancer_path, remove_backends, error);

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
        rv = arguments_number("weight", member_text(fields, "weight"), WEIGHT_MAX, &weight, error);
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
        rv = client_fail(error, LBSTATE_REFUSED, SEVERAL_BACKENDS, ctl->arguments->words[2]);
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
    return arguments_number("WEIGHT", ctl->arguments->words[3], WEIGHT_MAX, ret_weight, error);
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
    const json_t *backends = json_object_get(lb, "backends");
    bool is_backup = strcmp(ctl->arguments->words[3], "true") == 0;
    int rv = set_member(ctl, lb, "backup", json_boolean(is_backup), error);

    /* A leader of release 0.2.0 would refuse the member. */
    for (size_t i = 0; i < json_array_size(backends); i++) {
        if (!member_flag(json_array_get(backends, i), "backup")) {
            json_object_del(json_array_get(backends, i), "backup");
        }
    }
    return rv;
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
