#include "ctl/commands/added_fields.h"
#include "ctl/commands/create.h"
#include "ctl/commands/edit.h"
#include "ctl/commands/list.h"
#include "ctl/commands/record.h"
#include "ctl/io/xjson.h"

#include <ctype.h>
#include <string.h>

static const struct file_kind *const kind = &file_kinds[FILE_KIND_NETWORK];

static const char edit_notes[] =
    "### This is the network as YAML. Lines that start with # are ignored.\n"
    "###\n"
    "### Only the description and the config can be changed here, for example:\n"
    "### config:\n"
    "###   ipv4.address: 10.62.42.1/24\n"
    "###   network: UPLINK\n"
    "### description: the network of the web servers\n";

static int network_path(struct ctl *ctl, char **ret_path, struct lbstate_error *error)
{
    return lbstate_path(ret_path, error, "1.0", "networks", ctl->arguments->words[0], NULL);
}

static void write_type(struct buffer *out, const json_t *network)
{
    buffer_append_string(out, member_text(network, "type"));
}

static void write_managed(struct buffer *out, const json_t *network)
{
    buffer_append_string(out, member_flag(network, "managed") ? "YES" : "NO");
}

static void write_ipv4(struct buffer *out, const json_t *network)
{
    buffer_append_string(out, member_text(json_object_get(network, "config"), "ipv4.address"));
}

static void write_ipv6(struct buffer *out, const json_t *network)
{
    buffer_append_string(out, member_text(json_object_get(network, "config"), "ipv6.address"));
}

/* A lan network has no address of its own. People look for its routes there. */
static void write_subnets(struct buffer *out, const json_t *network, const char *address_key,
                          const char *routes_key)
{
    const bool is_lan = member_is(network, "type", "lan");

    buffer_append_string(
        out, member_text(json_object_get(network, "config"), is_lan ? routes_key : address_key));
}

static void write_subnets_v4(struct buffer *out, const json_t *network)
{
    write_subnets(out, network, "ipv4.address", "ipv4.routes");
}

static void write_subnets_v6(struct buffer *out, const json_t *network)
{
    write_subnets(out, network, "ipv6.address", "ipv6.routes");
}

static void write_state(struct buffer *out, const json_t *network)
{
    for (const char *p = member_text(network, "status"); *p != '\0'; p++) {
        buffer_append_char(out, (char)toupper((unsigned char)*p));
    }
}

int verb_network_list(struct ctl *ctl, struct lbstate_error *error)
{
    const struct list_column columns[] = {
        {'e', "PROJECT", list_write_project},
        {'n', "NAME", list_write_name},
        {'t', "TYPE", write_type},
        {'m', "MANAGED", write_managed},
        {'4', "IPV4", list_is_grid(ctl) ? write_subnets_v4 : write_ipv4},
        {'6', "IPV6", list_is_grid(ctl) ? write_subnets_v6 : write_ipv6},
        {'d', "DESCRIPTION", list_write_description},
        {'u', "USED BY", list_write_used_by},
        {'s', "STATE", write_state},
        {'\0', NULL, NULL},
    };
    bool all = ctl->arguments->values[OPTION_ALL_PROJECTS] != NULL;
    struct buffer path = {0};
    int rv;

    if (all && ctl->arguments->values[OPTION_PROJECT] != NULL) {
        return client_fail(error, LBSTATE_INVALID, "Give either --project or --all-projects");
    }
    rv = list_filter(
        ctl, all ? "/1.0/networks?recursion=1&all-projects=true" : "/1.0/networks?recursion=1",
        kind->fields, &path, error);
    if (rv == LBSTATE_OK) {
        rv = list_show(ctl, path.data, columns, all ? "ent((m))46(d)u((s))" : "nt((m))46(d)u((s))",
                       error);
    }
    buffer_close(&path);
    return rv;
}

int verb_network_show(struct ctl *ctl, struct lbstate_error *error)
{
    return added_fields_show(ctl, network_path, kind, error);
}

int verb_network_get(struct ctl *ctl, struct lbstate_error *error)
{
    return record_show_key(ctl, network_path, 1, error);
}

static int add_type(struct ctl *ctl, json_t *network, struct lbstate_error *error)
{
    const char *type = ctl->arguments->values[OPTION_TYPE];

    (void)error;
    xjson_set(network, "type", json_string(type != NULL ? type : ""));
    return LBSTATE_OK;
}

int verb_network_create(struct ctl *ctl, struct lbstate_error *error)
{
    const char *name = ctl->arguments->words[0];
    int rv = create_record(ctl, "/1.0/networks", kind, add_type, error);

    return rv == LBSTATE_OK ? format_done(ctl, "Network ", name, " created", error) : rv;
}

static int check_managed(const json_t *network, struct lbstate_error *error)
{
    if (json_is_false(json_object_get(network, "managed"))) {
        return client_fail(error, LBSTATE_REFUSED, "Only managed networks can be modified");
    }
    return LBSTATE_OK;
}

static int set_network(struct ctl *ctl, json_t *network, struct lbstate_error *error)
{
    int rv = check_managed(network, error);

    return rv == LBSTATE_OK ? record_set(ctl, network, 1, error) : rv;
}

int verb_network_set(struct ctl *ctl, struct lbstate_error *error)
{
    return record_modify(ctl, network_path, set_network, error);
}

static int unset_network(struct ctl *ctl, json_t *network, struct lbstate_error *error)
{
    int rv = check_managed(network, error);

    return rv == LBSTATE_OK ? record_unset(ctl, network, 1, error) : rv;
}

int verb_network_unset(struct ctl *ctl, struct lbstate_error *error)
{
    return record_modify(ctl, network_path, unset_network, error);
}

int verb_network_edit(struct ctl *ctl, struct lbstate_error *error)
{
    return edit_record(ctl, network_path, kind, edit_notes, error);
}

int verb_network_rename(struct ctl *ctl, struct lbstate_error *error)
{
    return record_rename(ctl, network_path, "Network ", error);
}

static int path_of(struct ctl *ctl, const char *name, char **ret_path, struct lbstate_error *error)
{
    (void)ctl;
    return lbstate_path(ret_path, error, "1.0", "networks", name, NULL);
}

int verb_network_delete(struct ctl *ctl, struct lbstate_error *error)
{
    return record_delete_each(ctl, 0, path_of, "Network ", error);
}
