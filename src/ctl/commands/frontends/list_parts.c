/* `backend list` and `port list`. */
#include "ctl/commands/frontends/backend_state.h"
#include "ctl/commands/frontends/leased.h"
#include "ctl/commands/frontends/record_parts.h"
#include "ctl/commands/list.h"
#include "ctl/commands/traffic/drain_progress.h"
#include "ctl/io/xjson.h"

#include <stdlib.h>

/* Checks --columns, and gets the record of COLLECTION that the first two words name. */
static int read_record(struct ctl *ctl, const char *collection, const struct list_column *columns,
                       json_t **ret_record, struct lbstate_error *error)
{
    char **words = ctl->arguments->words;
    char *path = NULL;
    int rv = list_check(ctl, columns, error);

    rv = rv != LBSTATE_OK
             ? rv
             : lbstate_path(&path, error, "2.0", "networks", words[0], collection, words[1], NULL);
    rv = rv != LBSTATE_OK ? rv : record_get(ctl, path, ret_record, NULL, error);
    free(path);
    return rv;
}

static void write_state(struct buffer *out, const json_t *backend)
{
    const char *word = backend_state_word(backend);

    buffer_append_string(out, word != NULL ? word : "active");
}

static void write_weight(struct buffer *out, const json_t *backend)
{
    buffer_printf(out, "%" JSON_INTEGER_FORMAT, member_integer(backend, "weight"));
}

static void write_backup(struct buffer *out, const json_t *backend)
{
    buffer_append_string(out, member_flag(backend, "backup") ? "YES" : "NO");
}

static void write_lease(struct buffer *out, const json_t *backend)
{
    if (leased_is(backend)) {
        buffer_printf(out, "%" JSON_INTEGER_FORMAT, member_integer(backend, "ttl"));
    }
}

/* Gives each backend of LB the member "ports", with those that lead to it. */
static void add_ports(const json_t *lb)
{
    const json_t *backends = json_object_get(lb, "backends");
    const json_t *ports = json_object_get(lb, "ports");

    for (size_t i = 0; i < json_array_size(backends); i++) {
        json_t *backend = json_array_get(backends, i);

        for (size_t j = 0; j < json_array_size(ports); j++) {
            if (record_part_has_backend(json_array_get(ports, j), backend)) {
                xjson_append(record_part_list(backend, "ports"),
                             json_incref(json_array_get(ports, j)));
            }
        }
    }
}

int verb_backend_list(struct ctl *ctl, struct lbstate_error *error)
{
    static const struct list_column columns[] = {
        {'n', "NAME", list_write_name},
        {'t', "TARGET", list_write_target},
        {'p', "PORTS", list_write_listen_ports},
        {'s', "STATE", write_state},
        {'w', "WEIGHT", write_weight},
        {'b', "BACKUP", write_backup},
        {'l', "LEASE", write_lease},
        {'d', "DESCRIPTION", list_write_description},
        {'\0', NULL, NULL},
    };
    struct traffic_reader reader = {.ctl = ctl, .collection = "load-balancers"};
    json_t *lb = NULL;
    int rv = read_record(ctl, reader.collection, columns, &lb, error);

    if (rv == LBSTATE_OK && list_has_columns(ctl)) {
        add_ports(lb);
        drain_progress_read(&reader, NULL, json_object_get(lb, "backends"),
                            drain_progress_deadline_us(ctl));
    }
    rv = rv != LBSTATE_OK
             ? rv
             : list_print(ctl, record_part_list(lb, "backends"), columns,
                          list_is_grid(ctl) && leased_has_any(lb) ? "ntpswbl(d)" : "ntpswb(d)",
                          error);
    json_decref(lb);
    return rv;
}

static int list_ports(struct ctl *ctl, const char *collection, struct list_column target,
                      struct lbstate_error *error)
{
    const struct list_column columns[] = {
        {'p', "PORT", list_write_port},
        target,
        {'d', "DESCRIPTION", list_write_description},
        {'\0', NULL, NULL},
    };
    const char defaults[] = {'p', target.letter, 'd', '\0'};
    json_t *record = NULL;
    int rv = read_record(ctl, collection, columns, &record, error);

    rv = rv != LBSTATE_OK
             ? rv
             : list_print(ctl, record_part_list(record, "ports"), columns, defaults, error);
    json_decref(record);
    return rv;
}

static void write_backends(struct buffer *out, const json_t *port)
{
    list_write_texts(out, port, "target_backend");
}

int verb_port_list(struct ctl *ctl, struct lbstate_error *error)
{
    return list_ports(ctl, "load-balancers", (struct list_column){'b', "BACKENDS", write_backends},
                      error);
}

int verb_forward_port_list(struct ctl *ctl, struct lbstate_error *error)
{
    return list_ports(ctl, "forwards", (struct list_column){'t', "TARGET", list_write_target},
                      error);
}
