/* The verbs for floating addresses. */
#include "ctl/commands/added_fields.h"
#include "ctl/commands/create.h"
#include "ctl/commands/edit.h"
#include "ctl/commands/list.h"

#include <stdlib.h>

static const struct file_kind *const kind = &file_kinds[FILE_KIND_ADDRESS];

static const char edit_notes[] =
    "### This is the floating address as YAML. Lines that start with # are ignored.\n"
    "###\n"
    "### Only a node whose own service passes the health check holds it. For example:\n"
    "### description: proxy\n"
    "### config:\n"
    "###   healthcheck: \"true\"\n"
    "###   healthcheck.port: \"443\"\n"
    "###\n"
    "### listen_address and location can't be changed.\n";

static int path_of(struct ctl *ctl, const char *address, char **ret_path,
                   struct lbstate_error *error)
{
    return lbstate_path(ret_path, error, "1.0", "networks", ctl->arguments->words[0], "addresses",
                        address, NULL);
}

static int address_path(struct ctl *ctl, char **ret_path, struct lbstate_error *error)
{
    return path_of(ctl, ctl->arguments->words[1], ret_path, error);
}

static void write_check(struct buffer *out, const json_t *address)
{
    const json_t *config = json_object_get(address, "config");
    const char *type = member_text(config, "healthcheck.type");
    const char *local_checks = member_text(config, "traffic.local_checks");

    if (type[0] == '\0') {
        type = member_text(config, "healthcheck.http_path")[0] != '\0' ? "http" : "tcp";
    }
    if (member_is_true(config, "healthcheck")) {
        buffer_printf(out, "%s:%s", type, member_text(config, "healthcheck.port"));
    }
    if (local_checks[0] != '\0') {
        buffer_printf(out, "%s%s", member_is_true(config, "healthcheck") ? "," : "", local_checks);
    }
}

static void write_with(struct buffer *out, const json_t *address)
{
    buffer_append_string(out, member_text(json_object_get(address, "config"), "traffic.with"));
}

static void write_prefer(struct buffer *out, const json_t *address)
{
    buffer_append_string(out, member_text(json_object_get(address, "config"), "traffic.prefer"));
}

static const struct list_column columns[] = {
    {'e', "PROJECT", list_write_project},
    {'n', "NETWORK", list_write_network},
    {'l', "LISTEN ADDRESS", list_write_listen_address},
    {'d', "DESCRIPTION", list_write_description},
    {'c', "HEALTH CHECK", write_check},
    {'w', "WITH", write_with},
    {'p', "PREFER", write_prefer},
    {'s', "STAGED", list_write_stage},
    {'\0', NULL, NULL},
};

int verb_address_list(struct ctl *ctl, struct lbstate_error *error)
{
    return list_of_networks(ctl, "addresses", columns, "l(d)c((wp))", error);
}

int verb_address_show(struct ctl *ctl, struct lbstate_error *error)
{
    return added_fields_show(ctl, address_path, kind, error);
}

int verb_address_get(struct ctl *ctl, struct lbstate_error *error)
{
    return record_show_key(ctl, address_path, 2, error);
}

int verb_address_create(struct ctl *ctl, struct lbstate_error *error)
{
    char **words = ctl->arguments->words;
    char *path;
    int rv = lbstate_path(&path, error, "1.0", "networks", words[0], "addresses", NULL);

    if (rv != LBSTATE_OK) {
        return rv;
    }
    rv = create_record(ctl, path, kind, NULL, error);
    free(path);
    return rv == LBSTATE_OK ? format_done(ctl, "Floating address ", words[1], " created", error)
                            : rv;
}

static int set_keys(struct ctl *ctl, json_t *address, struct lbstate_error *error)
{
    return record_set(ctl, address, 2, error);
}

int verb_address_set(struct ctl *ctl, struct lbstate_error *error)
{
    return record_modify(ctl, address_path, set_keys, error);
}

static int unset_keys(struct ctl *ctl, json_t *address, struct lbstate_error *error)
{
    return record_unset(ctl, address, 2, error);
}

int verb_address_unset(struct ctl *ctl, struct lbstate_error *error)
{
    return record_modify(ctl, address_path, unset_keys, error);
}

int verb_address_edit(struct ctl *ctl, struct lbstate_error *error)
{
    return edit_record(ctl, address_path, kind, edit_notes, error);
}

int verb_address_delete(struct ctl *ctl, struct lbstate_error *error)
{
    return record_delete_each(ctl, 1, path_of, "Floating address ", error);
}
