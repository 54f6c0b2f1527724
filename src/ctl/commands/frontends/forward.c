/* The verbs for network forwards and their ports. */
#include "ctl/commands/added_fields.h"
#include "ctl/commands/create.h"
#include "ctl/commands/edit.h"
#include "ctl/commands/frontends/delete_guard.h"
#include "ctl/commands/frontends/ports.h"
#include "ctl/commands/frontends/record_parts.h"
#include "ctl/commands/list.h"

#include <stdlib.h>

#define PORT_KEYS "listen_port protocol target_address target_port description"

static const struct file_kind *const kind = &file_kinds[FILE_KIND_FORWARD];

static const char edit_notes[] =
    "### This is the forward as YAML. Lines that start with # are ignored.\n"
    "###\n"
    "### Traffic to ports that aren't listed goes to target_address of the config. For example:\n"
    "### description: mail\n"
    "### config:\n"
    "###   target_address: 10.10.10.11\n"
    "### ports:\n"
    "### - protocol: tcp\n"
    "###   listen_port: 25,465,587\n"
    "###   target_address: 10.10.10.12\n"
    "###   target_port: \"\"\n"
    "###\n"
    "### listen_address and location can't be changed.\n";

static int forward_path(struct ctl *ctl, char **ret_path, struct lbstate_error *error)
{
    return lbstate_path(ret_path, error, "1.0", "networks", ctl->arguments->words[0], "forwards",
                        ctl->arguments->words[1], NULL);
}

static int forwards_path(struct ctl *ctl, char **ret_path, struct lbstate_error *error)
{
    return lbstate_path(ret_path, error, "1.0", "networks", ctl->arguments->words[0], "forwards",
                        NULL);
}

static void write_target(struct buffer *out, const json_t *forward)
{
    buffer_append_string(out, member_text(json_object_get(forward, "config"), "target_address"));
}

static void write_ports(struct buffer *out, const json_t *forward)
{
    list_write_count(out, forward, "ports");
}

static void write_location(struct buffer *out, const json_t *forward)
{
    buffer_append_string(out, member_text(forward, "location"));
}

static const struct list_column columns[] = {
    {'e', "PROJECT", list_write_project},
    {'n', "NETWORK", list_write_network},
    {'l', "LISTEN ADDRESS", list_write_listen_address},
    {'d', "DESCRIPTION", list_write_description},
    {'D', "DEFAULT TARGET ADDRESS", write_target},
    {'p', "PORTS", write_ports},
    {'P', "LISTEN PORTS", list_write_listen_ports},
    {'t', "TARGETS", list_write_port_targets},
    {'L', "LOCATION", write_location},
    {'s', "STAGED", list_write_stage},
    {'\0', NULL, NULL},
};

int verb_forward_list(struct ctl *ctl, struct lbstate_error *error)
{
    return list_of_networks(ctl, "forwards", columns, list_is_grid(ctl) ? "l(d)D((p))Pt" : "ldDp",
                            error);
}

int verb_forward_show(struct ctl *ctl, struct lbstate_error *error)
{
    return added_fields_show(ctl, forward_path, kind, error);
}

int verb_forward_get(struct ctl *ctl, struct lbstate_error *error)
{
    return record_show_key(ctl, forward_path, 2, error);
}

int verb_forward_create(struct ctl *ctl, struct lbstate_error *error)
{
    const char *address = ctl->arguments->words[1];
    char *path;
    int rv = forwards_path(ctl, &path, error);

    if (rv != LBSTATE_OK) {
        return rv;
    }
    rv = create_record(ctl, path, kind, NULL, error);
    free(path);
    return rv == LBSTATE_OK ? format_done(ctl, "Network forward ", address, " created", error) : rv;
}

static int change_forward(struct ctl *ctl, json_t *forward, struct lbstate_error *error)
{
    return record_set(ctl, forward, 2, error);
}

int verb_forward_set(struct ctl *ctl, struct lbstate_error *error)
{
    return record_modify(ctl, forward_path, change_forward, error);
}

static int unset_forward(struct ctl *ctl, json_t *forward, struct lbstate_error *error)
{
    return record_unset(ctl, forward, 2, error);
}

int verb_forward_unset(struct ctl *ctl, struct lbstate_error *error)
{
    return record_modify(ctl, forward_path, unset_forward, error);
}

int verb_forward_edit(struct ctl *ctl, struct lbstate_error *error)
{
    return edit_record(ctl, forward_path, kind, edit_notes, error);
}

static int path_of(struct ctl *ctl, const char *address, char **ret_path,
                   struct lbstate_error *error)
{
    return lbstate_path(ret_path, error, "1.0", "networks", ctl->arguments->words[0], "forwards",
                        address, NULL);
}

int verb_forward_delete(struct ctl *ctl, struct lbstate_error *error)
{
    int rv = delete_guard_check(ctl, path_of, "`lbctl forward port remove`", error);

    return rv != LBSTATE_OK ? rv : record_delete_each(ctl, 1, path_of, "Network forward ", error);
}

static int add_port(struct ctl *ctl, json_t *forward, struct lbstate_error *error)
{
    const size_t next = ports_next_word(ctl->arguments);

    (void)error;
    record_part_set_target(ctl->arguments, next, ports_append(ctl, forward));
    return LBSTATE_OK;
}

int verb_forward_port_add(struct ctl *ctl, struct lbstate_error *error)
{
    int rv = ports_check_words(ctl->arguments, 1, 2, error);

    return rv != LBSTATE_OK ? rv : record_modify(ctl, forward_path, add_port, error);
}

static int set_port(struct ctl *ctl, json_t *forward, struct lbstate_error *error)
{
    json_t *port;
    int rv = ports_find(ctl, forward, &port, error);

    return rv != LBSTATE_OK ? rv : ports_read_fields(ctl, PORT_KEYS, port, error);
}

int verb_forward_port_set(struct ctl *ctl, struct lbstate_error *error)
{
    int rv = ports_check_set(ctl, PORT_KEYS, error);

    return rv != LBSTATE_OK ? rv : record_modify(ctl, forward_path, set_port, error);
}

int verb_forward_port_remove(struct ctl *ctl, struct lbstate_error *error)
{
    return ports_remove(ctl, forward_path, error);
}
