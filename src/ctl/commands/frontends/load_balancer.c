#include "ctl/commands/frontends/load_balancer.h"

#include "ctl/commands/added_fields.h"
#include "ctl/commands/create.h"
#include "ctl/commands/edit.h"
#include "ctl/commands/frontends/backend_state.h"
#include "ctl/commands/frontends/crossed_ports.h"
#include "ctl/commands/frontends/delete_guard.h"
#include "ctl/commands/list.h"
#include "ctl/commands/traffic/list_traffic.h"
#include "ctl/commands/traffic/traffic_text.h"

#include <stdlib.h>
#include <string.h>

static const struct file_kind *const kind = &file_kinds[FILE_KIND_LOAD_BALANCER];

static const char edit_notes[] =
    "### This is the load balancer as YAML. Lines that start with # are ignored.\n"
    "###\n"
    "### Each port forwards to one or more backends. For example:\n"
    "### description: web\n"
    "### config:\n"
    "###   healthcheck: \"true\"\n"
    "### backends:\n"
    "### - name: web1\n"
    "###   target_address: 10.10.10.11\n"
    "###   target_port: 8080\n"
    "###   weight: 2\n"
    "### ports:\n"
    "### - protocol: tcp\n"
    "###   listen_port: 80,443,8000-8010\n"
    "###   target_backend:\n"
    "###   - web1\n"
    "###\n"
    "### A backend's state is active, drain or off. If you delete the line with its weight,\n"
    "### state or backup, that value stays as it is.\n"
    "### listen_address can't be changed.\n";

static void write_ports(struct buffer *out, const json_t *lb)
{
    list_write_count(out, lb, "ports");
}

static void write_location(struct buffer *out, const json_t *lb)
{
    buffer_append_string(out, member_text(lb, "location"));
}

static const struct list_column columns[] = {
    {'e', "PROJECT", list_write_project},
    {'n', "NETWORK", list_write_network},
    {'l', "LISTEN ADDRESS", list_write_listen_address},
    {'d', "DESCRIPTION", list_write_description},
    {'p', "PORTS", write_ports},
    {'P', "LISTEN PORTS", list_write_listen_ports},
    {'b', "BACKENDS", list_write_backends},
    {'L', "LOCATION", write_location},
    {'h', "HOLDER", list_write_holder},
    {'H', "HEALTH", list_write_health},
    {'s', "STAGED", list_write_stage},
    {'\0', NULL, NULL},
};

int verb_load_balancer_list(struct ctl *ctl, struct lbstate_error *error)
{
    const char *defaults = list_is_grid(ctl) ? "l(d)((p))Pb" : "ldp";

    if (ctl->arguments->values[OPTION_PROBLEMS] != NULL) {
        defaults = list_is_grid(ctl) ? "l((d))(b)hH" : "ldphH";
    }
    return list_of_networks(ctl, "load-balancers", columns, defaults, error);
}

/* Comments also say how far a drain has got. */
static int print_comments(struct ctl *ctl, json_t *marked, struct lbstate_error *error)
{
    struct buffer comments = {0};

    for (void *i = json_object_iter(marked); i != NULL; i = json_object_iter_next(marked, i)) {
        buffer_append_string(&comments, "# Backend ");
        traffic_text_member(&comments, json_object_iter_value(i), "name");
        backend_state_append(&comments, ": ", json_object_iter_value(i), "\n");
    }
    return traffic_text_print(ctl, &comments, error);
}

/* Gets the marked backends of LB. Only the comments need to ask the holder. */
static int get_marked(struct ctl *ctl, const json_t *lb, json_t **ret_marked,
                      struct lbstate_error *error)
{
    json_t *stored = NULL;
    int rv;

    if (json_array_size(json_object_get(lb, "backends")) == 0) {
        return LBSTATE_OK;
    }
    if (ctl->arguments->format == FORMAT_DEFAULT) {
        return backend_state_of_load_balancer(ctl, ret_marked, error);
    }
    rv = backend_state_get(ctl, &stored, NULL, error);
    *ret_marked = backend_state_new_marked(stored);
    json_decref(stored);
    return rv;
}

/* The output lacks the default values. So a client that refuses these fields, as incus and lbctl 0.6.0
 * do, takes each record that it can store without a loss. And a saved record undoes no later drain. */
int verb_load_balancer_show(struct ctl *ctl, struct lbstate_error *error)
{
    json_t *marked = NULL;
    json_t *lb = NULL;
    int rv = added_fields_get(ctl, load_balancer_path, kind, &lb, error);

    rv = rv != LBSTATE_OK ? rv : get_marked(ctl, lb, &marked, error);
    if (rv == LBSTATE_OK) {
        backend_state_copy(lb, marked);
        rv = format_record(ctl, lb, error);
    }
    if (rv == LBSTATE_OK && ctl->arguments->format == FORMAT_DEFAULT) {
        rv = print_comments(ctl, marked, error);
    }
    json_decref(marked);
    json_decref(lb);
    return rv;
}

int verb_load_balancer_get(struct ctl *ctl, struct lbstate_error *error)
{
    return record_show_key(ctl, load_balancer_path, 2, error);
}

int verb_load_balancer_create(struct ctl *ctl, struct lbstate_error *error)
{
    const char *address = ctl->arguments->words[1];
    char *path;
    int rv = lbstate_path(&path, error, "1.0", "networks", ctl->arguments->words[0],
                          "load-balancers", NULL);

    if (rv != LBSTATE_OK) {
        return rv;
    }
    rv = create_record(ctl, path, kind, load_balancer_add_options, error);
    free(path);
    if (rv != LBSTATE_OK) {
        return rv;
    }
    crossed_ports_warn(ctl);
    return format_done(ctl, "Network load balancer ", address, " created", error);
}

static int set_load_balancer(struct ctl *ctl, json_t *lb, struct lbstate_error *error)
{
    return record_set(ctl, lb, 2, error);
}

int verb_load_balancer_set(struct ctl *ctl, struct lbstate_error *error)
{
    return record_modify(ctl, load_balancer_path, set_load_balancer, error);
}

static int unset_load_balancer(struct ctl *ctl, json_t *lb, struct lbstate_error *error)
{
    return record_unset(ctl, lb, 2, error);
}

int verb_load_balancer_unset(struct ctl *ctl, struct lbstate_error *error)
{
    return record_modify(ctl, load_balancer_path, unset_load_balancer, error);
}

int verb_load_balancer_edit(struct ctl *ctl, struct lbstate_error *error)
{
    return edit_record(ctl, load_balancer_path, kind, edit_notes, error);
}

static int path_of(struct ctl *ctl, const char *address, char **ret_path,
                   struct lbstate_error *error)
{
    return lbstate_path(ret_path, error, "1.0", "networks", ctl->arguments->words[0],
                        "load-balancers", address, NULL);
}

int verb_load_balancer_delete(struct ctl *ctl, struct lbstate_error *error)
{
    int rv = delete_guard_check(ctl, path_of, "`lbctl lb backend remove` or `lbctl lb port remove`",
                                error);

    return rv != LBSTATE_OK ? rv
                            : record_delete_each(ctl, 1, path_of, "Network load balancer ", error);
}
