/* lbctl cluster: the verbs for members. */
#include "base/machine.h"
#include "base/xalloc.h"
#include "ctl/commands/edit.h"
#include "ctl/reach.h"
#include "ctl/commands/record.h"
#include "ctl/commands/status/status_problems.h"
#include "ctl/commands/traffic/catch_up.h"
#include "ctl/commands/traffic/traffic_read.h"
#include "ctl/io/text.h"
#include "ctl/io/xjson.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

static const struct field member_fields[] = {
    {.name = "roles", .type = FIELD_TEXT_LIST},
    {.name = "failure_domain", .type = FIELD_TEXT},
    {.name = "description", .type = FIELD_TEXT},
    {.name = "config", .type = FIELD_TEXT_MAP},
    {.name = "groups", .type = FIELD_TEXT_LIST},
    {.name = "server_name", .type = FIELD_TEXT, .use = FIELD_FIXED},
    {.name = "url", .type = FIELD_IGNORED},
    {.name = "database", .type = FIELD_IGNORED},
    {.name = "status", .type = FIELD_IGNORED},
    {.name = "message", .type = FIELD_IGNORED},
    {.name = "architecture", .type = FIELD_IGNORED},
    {0},
};

/* Files can't create members, so file_kinds lacks them. */
static const struct file_kind member_kind = {.name_field = "server_name", .fields = member_fields};

static const char edit_notes[] =
    "### This is the member as YAML. Lines that start with # are ignored.\n"
    "###\n"
    "### The cluster assigns the roles database, database-leader and database-standby: don't\n"
    "### change them. For example:\n"
    "### roles:\n"
    "### - database\n"
    "### - ovn-chassis\n"
    "### failure_domain: rack1\n"
    "### groups:\n"
    "### - default\n";

static int member_path(struct ctl *ctl, char **ret_path, struct lbstate_error *error)
{
    return lbstate_path(ret_path, error, "1.0", "cluster", "members", ctl->arguments->words[0],
                        NULL);
}

static int state_path(struct ctl *ctl, char **ret_path, struct lbstate_error *error)
{
    return lbstate_path(ret_path, error, "1.0", "cluster", "members", ctl->arguments->words[0],
                        "state", NULL);
}

int verb_cluster_show(struct ctl *ctl, struct lbstate_error *error)
{
    return record_show(ctl, member_path, error);
}

int verb_cluster_info(struct ctl *ctl, struct lbstate_error *error)
{
    return record_show(ctl, state_path, error);
}

int verb_cluster_get(struct ctl *ctl, struct lbstate_error *error)
{
    return record_show_key(ctl, member_path, 1, error);
}

static int set_member(struct ctl *ctl, json_t *member, struct lbstate_error *error)
{
    return record_set(ctl, member, 1, error);
}

int verb_cluster_set(struct ctl *ctl, struct lbstate_error *error)
{
    return record_modify(ctl, member_path, set_member, error);
}

static int unset_member(struct ctl *ctl, json_t *member, struct lbstate_error *error)
{
    return record_unset(ctl, member, 1, error);
}

int verb_cluster_unset(struct ctl *ctl, struct lbstate_error *error)
{
    return record_modify(ctl, member_path, unset_member, error);
}

int verb_cluster_edit(struct ctl *ctl, struct lbstate_error *error)
{
    return edit_record(ctl, member_path, &member_kind, edit_notes, error);
}

/* Sends {KEY: VALUE} by POST or PUT. */
static int send_pair(struct ctl *ctl, const char *method, record_path make_path, const char *key,
                     const char *value, struct lbstate_error *error)
{
    json_t *body = xalloc_check(json_pack("{s:s}", key, value));
    char *path;
    int rv = make_path(ctl, &path, error);

    if (rv == LBSTATE_OK) {
        rv = record_send(ctl, method, path, body, NULL, error);
        free(path);
    }
    json_decref(body);
    return rv;
}

int verb_cluster_rename(struct ctl *ctl, struct lbstate_error *error)
{
    const char *new_name = ctl->arguments->words[1];
    int rv = send_pair(ctl, "POST", member_path, "server_name", new_name, error);

    return rv == LBSTATE_OK ? format_done(ctl, "Member renamed to ", new_name, "", error) : rv;
}

/* Frees TEXT. */
static void print_remark(const struct ctl *ctl, const char *lead, struct buffer *text)
{
    fflush(ctl->out); /* The result comes first, also where both streams go to one file. */
    if (buffer_string(text) != NULL) {
        text_print_line(ctl->err, lead, text->data);
    }
    buffer_close(text);
}

/* True: there are addresses to serve, and of all members only NAME has an lbtrafficd for them. A
 * status that can't be read must not prevent a removal, so it gives false. */
static bool is_last_node(struct ctl *ctl, const char *name)
{
    struct lbstate_error ignored;
    struct status_reading status = {0};
    bool is_node = false;
    bool has_other = false;

    (void)traffic_read_status(ctl, &status, &ignored);
    for (size_t i = 0; i < status.body.n_members; i++) {
        const struct status_node *member = &status.body.members[i];

        if (strcmp(member->name, name) == 0) {
            is_node = traffic_lease_of(member)->fresh || member->n_held > 0;
        } else {
            has_other |= traffic_lease_of(member)->fresh;
        }
    }
    is_node &= status.body.served_addresses > 0;
    status_reading_close(&status);
    return is_node && !has_other;
}

int verb_cluster_remove(struct ctl *ctl, struct lbstate_error *error)
{
    const char *name = ctl->arguments->words[0];
    struct buffer target = {0};
    struct buffer text = {0};
    bool is_last;
    char *path;
    int rv = member_path(ctl, &path, error);

    if (rv != LBSTATE_OK) {
        return rv;
    }
    buffer_printf(&target, "%s%s", path,
                  ctl->arguments->values[OPTION_FORCE] == NULL ? "" : "?force=1");
    free(path);
    is_last = is_last_node(ctl, name); /* Afterwards this member's lbstated may have stopped. */
    rv = record_send(ctl, "DELETE", xalloc_string(&target), NULL, NULL, error);
    buffer_close(&target);
    if (rv == LBSTATE_OK) {
        rv = format_done(ctl, "Member ", name, " removed", error);
    }
    if (rv == LBSTATE_OK && is_last) {
        buffer_printf(&text,
                      "No lbtrafficd is known to run on the remaining members, so none takes the "
                      "listen addresses of %s. Start lbtrafficd on one, or add a member that has "
                      "it.",
                      name);
        print_remark(ctl, "Warning", &text);
    }
    return rv;
}

/* Returns the first member of STATUS that has ROLE in Raft, and NAME unless that is NULL. */
static const json_t *find_with_role(const json_t *status, const char *role, const char *name)
{
    const json_t *members = json_object_get(status, "members");

    for (size_t i = 0; i < json_array_size(members); i++) {
        const json_t *member = json_array_get(members, i);

        if (member_is(member, "raft_role", role) &&
            (name == NULL || member_is(member, "server_name", name))) {
            return member;
        }
    }
    return NULL;
}

/* The evacuation of NAME has succeeded, so a status that can't be read doesn't fail the command. */
static void warn_of_single_voter(struct ctl *ctl, const char *name)
{
    struct lbstate_error ignored;
    struct buffer text = {0};
    const char *voter;
    json_t *status;

    if (record_get(ctl, "/internal/cluster/status", &status, NULL, &ignored) != LBSTATE_OK) {
        return;
    }
    voter = member_text(find_with_role(status, "voter", NULL), "server_name");
    if (member_integer(json_object_get(status, "health"), "voters") == 1 &&
        strcmp(voter, name) != 0) {
        buffer_printf(&text, "%s has no vote now, so %s alone confirms changes. ", name, voter);
        if (find_with_role(status, "stand-by", name) != NULL) {
            buffer_printf(&text, "%s copies them while its lbstated runs. ", name);
        }
        buffer_printf(&text, "If %s is lost for good, so are the changes that %s lacks.", voter,
                      name);
        print_remark(ctl, "Warning", &text);
    }
    json_decref(status);
}

/* Asks the leader, because this member's copy may lack the moves. */
static void warn_of_kept_addresses(struct ctl *ctl, const char *name)
{
    struct lbstate_error error;
    struct buffer text = {0};
    struct status_reading status = {0};
    const struct status_node *member;
    json_t *json;

    if (record_get(ctl, "/internal/traffic/status", &json, NULL, &error) != LBSTATE_OK ||
        status_reading_take(&status, json, &error) != LBSTATE_OK) {
        if (error.code != LBSTATE_REFUSED || error.http_status != 404) {
            buffer_printf(&text,
                          "It is unknown whether addresses stay on %s: %s. See `lbctl status` "
                          "before you stop it.",
                          name, error.message);
            print_remark(ctl, "Warning", &text);
        }
        return;
    }
    member = traffic_find_member(&status.body, name);
    if (status_problems_append_kept(&text, &status.body, name)) {
        fflush(ctl->out);
        fputs(xalloc_string(&text), ctl->err);
        buffer_close(&text);
    } else if (member != NULL && member->n_held > 0) {
        buffer_printf(&text,
                      "%s keeps %" PRId64 " of its addresses. See `lbctl status` "
                      "before you stop it.",
                      name, member->n_held);
        print_remark(ctl, "Warning", &text);
    }
    status_reading_close(&status);
}

int verb_cluster_evacuate(struct ctl *ctl, struct lbstate_error *error)
{
    const char *name = ctl->arguments->words[0];
    struct buffer text = {0};
    int rv;

    catch_up_before_move(ctl, name, NULL);
    rv = send_pair(ctl, "POST", state_path, "action", "evacuate", error);
    if (rv == LBSTATE_OK) {
        rv = format_done(ctl, "Member ", name, " evacuated", error);
    }
    if (rv != LBSTATE_OK) {
        return rv;
    }
    if (ctl->arguments->values[OPTION_QUIET] == NULL) {
        buffer_printf(&text,
                      "%s still stands in for addresses while no other node answers. To prevent "
                      "that, stop its lbtrafficd.",
                      name);
        print_remark(ctl, "Note", &text);
    }
    warn_of_single_voter(ctl, name);
    warn_of_kept_addresses(ctl, name);
    return LBSTATE_OK;
}

int verb_cluster_restore(struct ctl *ctl, struct lbstate_error *error)
{
    int rv = send_pair(ctl, "POST", state_path, "action", "restore", error);

    return rv == LBSTATE_OK
               ? format_done(ctl, "Member ", ctl->arguments->words[0], " restored", error)
               : rv;
}

/* -- Roles ----------------------------------------------------------------- */

static bool has_role(const json_t *roles, const char *role, size_t size, size_t *ret_index)
{
    for (size_t i = 0; i < json_array_size(roles); i++) {
        const char *text = json_string_value(json_array_get(roles, i));

        if (text != NULL && strlen(text) == size && memcmp(text, role, size) == 0) {
            *ret_index = i;
            return true;
        }
    }
    return false;
}

/* The second word is a list of roles, with commas. */
static int change_roles(struct ctl *ctl, json_t *member, bool add, struct lbstate_error *error)
{
    const char *list = ctl->arguments->words[1];
    json_t *roles = json_object_get(member, "roles");

    if (!json_is_array(roles)) {
        return client_fail(error, LBSTATE_PROTOCOL,
                           "The daemon's answer has no list of the member's roles");
    }
    while (*list != '\0') {
        size_t size = strcspn(list, ",");
        size_t index = 0;
        bool has = has_role(roles, list, size, &index);

        if (has == add) {
            return client_fail(error, LBSTATE_INVALID, "Member %s %s role %.*s",
                               ctl->arguments->words[0],
                               add ? "already has the" : "doesn't have the", (int)size, list);
        }
        if (add) {
            xjson_append(roles, json_stringn(list, size));
        } else {
            json_array_remove(roles, index);
        }
        list += size + (list[size] == ',');
    }
    return LBSTATE_OK;
}

static int add_roles(struct ctl *ctl, json_t *member, struct lbstate_error *error)
{
    return change_roles(ctl, member, true, error);
}

static int remove_roles(struct ctl *ctl, json_t *member, struct lbstate_error *error)
{
    return change_roles(ctl, member, false, error);
}

int verb_cluster_role_add(struct ctl *ctl, struct lbstate_error *error)
{
    return record_modify(ctl, member_path, add_roles, error);
}

int verb_cluster_role_remove(struct ctl *ctl, struct lbstate_error *error)
{
    return record_modify(ctl, member_path, remove_roles, error);
}

/* -- The cluster as a whole ------------------------------------------------ */

/* Writes the address for a first member that was given none: "" if the server's settings have one. */
static int choose_address(struct ctl *ctl, char address[MACHINE_ADDRESS_SIZE],
                          struct lbstate_error *error)
{
    const json_t *config;
    struct error reason;
    json_t *server;
    bool is_set;
    int rv = record_get(ctl, "/1.0", &server, NULL, error);

    if (rv != LBSTATE_OK) {
        return rv;
    }
    config = json_object_get(server, "config");
    is_set = member_text(config, "cluster.https_address")[0] != '\0';
    json_decref(server);
    if (!is_set && machine_get_address(address, &reason) != ERROR_NONE) {
        return client_fail(error, LBSTATE_INVALID,
                           "%s. Name the address: lbctl cluster enable NAME ADDRESS",
                           reason.message);
    }
    return LBSTATE_OK;
}

static int enable(struct ctl *ctl, struct lbstate_error *error)
{
    const char *name = arguments_word(ctl->arguments, 0);
    const char *address = arguments_word(ctl->arguments, 1);
    char own_name[MACHINE_NAME_SIZE];
    char own_address[MACHINE_ADDRESS_SIZE] = "";
    char at[sizeof " at " + MACHINE_ADDRESS_SIZE];
    struct error reason;
    json_t *body;
    int rv = LBSTATE_OK;

    if (name == NULL) {
        if (machine_get_name(own_name, &reason) != ERROR_NONE) {
            return client_fail(error, LBSTATE_INVALID,
                               "%s. Name the member: lbctl cluster enable NAME", reason.message);
        }
        name = own_name;
    }
    if (address == NULL) {
        rv = choose_address(ctl, own_address, error);
        address = own_address;
    }
    if (rv != LBSTATE_OK) {
        return rv;
    }
    body = xalloc_check(
        json_pack("{s:s, s:b, s:s}", "server_name", name, "enabled", 1, "server_address", address));
    rv = record_send(ctl, "PUT", "/1.0/cluster", body, NULL, error);
    json_decref(body);
    if (rv != LBSTATE_OK) {
        return rv;
    }
    reach_warn(ctl, address);
    snprintf(at, sizeof at, "%s%s", own_address[0] == '\0' ? "" : " at ", own_address);
    return format_done(ctl, "Clustering enabled: this server is member ", name, at, error);
}

int verb_cluster_enable(struct ctl *ctl, struct lbstate_error *error)
{
    json_t *view;
    int rv;

    if (ctl->arguments->values[OPTION_IF_NEEDED] == NULL) {
        return enable(ctl, error);
    }
    /* Unlike /1.0/cluster, the view needs no leader. A single server refuses it with 400. */
    rv = record_get(ctl, "/internal/cluster/view", &view, NULL, error);
    if (rv != LBSTATE_OK) {
        return rv == LBSTATE_REFUSED && error->http_status == 400 ? enable(ctl, error) : rv;
    }
    json_decref(view);
    return format_done(ctl, "This server is already a member of a cluster", "", "", error);
}

static int transfer_path(struct ctl *ctl, char **ret_path, struct lbstate_error *error)
{
    (void)ctl;
    return lbstate_path(ret_path, error, "internal", "cluster", "transfer", NULL);
}

int verb_cluster_transfer(struct ctl *ctl, struct lbstate_error *error)
{
    const char *name = arguments_word(ctl->arguments, 0);
    int rv = send_pair(ctl, "POST", transfer_path, "server_name", name == NULL ? "" : name, error);

    return rv == LBSTATE_OK ? format_done(ctl, "Leadership moved", name == NULL ? "" : " to ",
                                          name == NULL ? "" : name, error)
                            : rv;
}

int verb_cluster_rebalance(struct ctl *ctl, struct lbstate_error *error)
{
    const struct lbstate_request request = {.method = "POST",
                                            .path = "/internal/traffic/rebalance"};
    char text[96] = "Addresses rebalanced";
    json_t *result;
    int rv = record_call(ctl, &request, &result, error);

    if (rv != LBSTATE_OK) {
        return rv;
    }
    /* A cluster of 0.5.0 doesn't count the moves. A program that names a format gets the released line. */
    if (json_object_get(result, "moved") != NULL && ctl->arguments->format == FORMAT_DEFAULT) {
        const json_int_t n_moved = member_integer(result, "moved");

        if (n_moved == 0) {
            snprintf(text, sizeof text, "No address moved: no member with fewer can take one");
        } else {
            snprintf(text, sizeof text, "Addresses rebalanced: %lld moved", n_moved);
        }
    }
    json_decref(result);
    return format_done(ctl, text, "", "", error);
}

int verb_cluster_rotate_key(struct ctl *ctl, struct lbstate_error *error)
{
    int rv = record_send(ctl, "POST", "/internal/cluster/rotate-key", NULL, NULL, error);

    return rv == LBSTATE_OK ? format_done(ctl, "This member has a new key", "", "", error) : rv;
}

static int move_path(struct ctl *ctl, char **ret_path, struct lbstate_error *error)
{
    (void)ctl;
    return lbstate_path(ret_path, error, "internal", "cluster", "move", NULL);
}

int verb_cluster_move(struct ctl *ctl, struct lbstate_error *error)
{
    const char *address = ctl->arguments->words[0];
    int rv = send_pair(ctl, "POST", move_path, "server_address", address, error);

    if (rv == LBSTATE_OK) {
        reach_warn(ctl, address);
    }
    return rv == LBSTATE_OK
               ? format_done(ctl, "The address of this member is now ", address, "", error)
               : rv;
}
