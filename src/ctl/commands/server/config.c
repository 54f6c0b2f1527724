/* The verbs for the server's settings, which are the config of /1.0. */
#include "ctl/advice.h"
#include "ctl/commands/edit.h"
#include "ctl/commands/record.h"

#include <stdlib.h>
#include <string.h>

#define HTTPS_ADDRESS "core.https_address"

static const struct file_kind *const kind = &file_kinds[FILE_KIND_SERVER];

static const char edit_notes[] =
    "### These are the settings of the server as YAML. Lines that start with # are ignored.\n"
    "###\n"
    "### For example:\n"
    "### config:\n"
    "###   cluster.max_voters: \"5\"\n";

static int server_path(struct ctl *ctl, char **ret_path, struct lbstate_error *error)
{
    (void)ctl;
    return lbstate_path(ret_path, error, "1.0", NULL);
}

int verb_config_show(struct ctl *ctl, struct lbstate_error *error)
{
    json_t *server;
    int rv = format_record_check(ctl->arguments, error);

    if (rv == LBSTATE_OK) {
        rv = record_get(ctl, "/1.0", &server, NULL, error);
    }
    if (rv != LBSTATE_OK) {
        return rv;
    }
    fields_keep(server, kind->fields);
    rv = format_record(ctl, server, error);
    json_decref(server);
    return rv;
}

int verb_config_get(struct ctl *ctl, struct lbstate_error *error)
{
    return record_show_key(ctl, server_path, 0, error);
}

static int set(struct ctl *ctl, json_t *server, struct lbstate_error *error)
{
    return record_set(ctl, server, 0, error);
}

static bool sets_address(const struct arguments *arguments)
{
    for (size_t i = 0; i < arguments->n_words; i++) {
        if (strncmp(arguments->words[i], HTTPS_ADDRESS, strlen(HTTPS_ADDRESS)) == 0) {
            return true;
        }
    }
    return false;
}

/* LBSTATE_INVALID: it is open which member would get the command, and so whose address it sets. */
static int require_member(struct ctl *ctl, struct lbstate_error *error)
{
    json_t *cluster = NULL;
    int rv;

    if (json_array_size(json_object_get(ctl->saved, "addresses")) <= 1 ||
        ctl->arguments->values[OPTION_TARGET] != NULL) {
        return LBSTATE_OK;
    }
    rv = record_get(ctl, "/1.0/cluster", &cluster, NULL, error);
    if (member_flag(cluster, "enabled")) {
        rv = client_fail(error, LBSTATE_INVALID,
                         "Each member has its own " HTTPS_ADDRESS ", and the remote %s may use any "
                         "member. Name one with --target",
                         ctl->remote);
    }
    json_decref(cluster);
    return rv;
}

static int modify(struct ctl *ctl, record_change change, struct lbstate_error *error)
{
    int rv = sets_address(ctl->arguments) ? require_member(ctl, error) : LBSTATE_OK;

    return rv == LBSTATE_OK ? record_modify(ctl, server_path, change, error) : rv;
}

/* The setting is stored in any case, so a failure to ask is no error of the command. */
static void warn_of_closed_port(struct ctl *ctl)
{
    const char *target = ctl->arguments->values[OPTION_TARGET];
    struct lbstate_error ignored;
    const json_t *environment;
    const char *problem;
    json_t *server;
    json_t *warnings;

    if (record_get(ctl, "/1.0", &server, NULL, &ignored) != LBSTATE_OK) {
        return;
    }
    environment = json_object_get(server, "environment");
    problem = json_string_value(json_object_get(environment, "https_problem"));
    if (target != NULL && member_flag(environment, "server_clustered") &&
        !member_is(environment, "server_name", target)) {
        warnings = json_pack("[s++]", "Only ", target,
                             " knows whether the port has opened: see its log, or `environment` in "
                             "`lbctl query /1.0` on it");
    } else {
        warnings =
            problem == NULL ? NULL : json_pack("[s+]", HTTPS_ADDRESS " opens no port. ", problem);
    }
    advice_print(ctl, warnings);
    json_decref(warnings);
    json_decref(server);
}

int verb_config_set(struct ctl *ctl, struct lbstate_error *error)
{
    int rv = modify(ctl, set, error);

    if (rv == LBSTATE_OK && sets_address(ctl->arguments)) {
        warn_of_closed_port(ctl);
    }
    return rv;
}

static int unset(struct ctl *ctl, json_t *server, struct lbstate_error *error)
{
    return record_unset(ctl, server, 0, error);
}

int verb_config_unset(struct ctl *ctl, struct lbstate_error *error)
{
    return modify(ctl, unset, error);
}

int verb_config_edit(struct ctl *ctl, struct lbstate_error *error)
{
    int rv = require_member(ctl, error);

    return rv == LBSTATE_OK ? edit_record(ctl, server_path, kind, edit_notes, error) : rv;
}
