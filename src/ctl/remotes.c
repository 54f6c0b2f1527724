#include "config.h"

#include "base/xalloc.h"
#include "ctl/remotes.h"

#include "client/call.h"
#include "client/remote.h"
#include "client/saved.h"
#include "ctl/args.h"
#include "ctl/folder.h"
#include "ctl/io/json_text.h"
#include "ctl/io/text.h"

#include <stdlib.h>
#include <string.h>

#define DEFAULT_FILE "default-remote"

struct file_name {
    char text[sizeof "remotes/.member" + SAVED_NAME_SIZE_MAX];
};

static struct file_name file_of(const char *name, const char *suffix)
{
    struct file_name file;

    snprintf(file.text, sizeof file.text, "remotes/%.*s.%.6s", SAVED_NAME_SIZE_MAX, name, suffix);
    return file;
}

/* Reads the first line of a file, for free(); NULL if there is no such file. */
static int read_line(const char *file, char **ret_line, struct lbstate_error *error)
{
    int rv = saved_read_file(NULL, file, ret_line, error);

    if (rv == LBSTATE_OK && *ret_line != NULL) {
        text_strip(*ret_line);
        (*ret_line)[strcspn(*ret_line, "\r\n")] = '\0';
    }
    return rv;
}

int remotes_default(char **ret_name, struct lbstate_error *error)
{
    char *name = NULL;
    /* After su(1), $HOME may be another user's. */
    int rv = folder_has(DEFAULT_FILE) ? read_line(DEFAULT_FILE, &name, error) : LBSTATE_OK;

    if (rv == LBSTATE_OK) {
        *ret_name = xstrdup(name != NULL ? name : REMOTES_LOCAL);
    }
    free(name);
    return rv;
}

static bool is_set(const char *value)
{
    return value != NULL && value[0] != '\0';
}

int remotes_choose(const struct ctl *ctl, char **ret_name, struct lbstate_error *error)
{
    const char *option = ctl->arguments->values[OPTION_REMOTE];
    const char *variable = getenv("LBSTATE_REMOTE");
    const bool has_socket = ctl->arguments->values[OPTION_SOCKET] != NULL;

    if (option != NULL && has_socket && strcmp(option, REMOTES_LOCAL) != 0) {
        return client_fail(error, LBSTATE_INVALID, "Give either --remote or --socket");
    }
    if (option != NULL) {
        *ret_name = xstrdup(option);
        return LBSTATE_OK;
    }
    /* A script that sets one of them must not reach another cluster because its user set the other. */
    if (!has_socket && is_set(variable) && strcmp(variable, REMOTES_LOCAL) != 0 &&
        is_set(getenv("LBSTATE_SOCKET"))) {
        return client_fail(error, LBSTATE_INVALID,
                           "Both $LBSTATE_REMOTE and $LBSTATE_SOCKET are set. Unset one, or give "
                           "--remote");
    }
    if (!has_socket && is_set(variable)) {
        *ret_name = xstrdup(variable);
        return LBSTATE_OK;
    }
    if (has_socket || is_set(getenv("LBSTATE_SOCKET"))) {
        *ret_name = xstrdup(REMOTES_LOCAL);
        return LBSTATE_OK;
    }
    return remotes_default(ret_name, error);
}

/* Returns the address that worked last, for free(); NULL if it isn't known for whatever reason. */
static char *read_member(const char *name)
{
    struct lbstate_error ignored;
    char *address = NULL;

    (void)read_line(file_of(name, "member").text, &address, &ignored);
    return address;
}

int remotes_open(struct ctl *ctl, const json_t *remote, const char *project,
                 struct lbstate_error *error)
{
    const struct arguments *arguments = ctl->arguments;
    const struct lbstate_options options = {
        .project = project,
        .target = arguments->values[OPTION_TARGET],
        .user_agent = "lbctl/" PACKAGE_VERSION,
        .timeout_ms = arguments->timeout_ms,
        .connections =
            arguments->connections != 0 ? arguments->connections : CTL_CONNECTIONS_DEFAULT,
    };
    char *address;
    int rv;

    if (remote == NULL) {
        return lbstate_open(arguments->values[OPTION_SOCKET], &options, &ctl->client, error);
    }
    rv = saved_open(NULL, remote, &options, &ctl->client, error);
    address = rv == LBSTATE_OK && ctl->remote != NULL ? read_member(ctl->remote) : NULL;
    if (address != NULL) {
        client_prefer_member(ctl->client, address);
        free(address);
    }
    return rv;
}

void remotes_note_member(const struct ctl *ctl)
{
    const char *now = lbstate_socket(ctl->client);
    char *before = read_member(ctl->remote);
    struct lbstate_error ignored;

    if (before != NULL ? strcmp(before, now) != 0 : client_member(ctl->client) != 0) {
        (void)folder_write(file_of(ctl->remote, "member").text, now, &ignored);
    }
    free(before);
}

void remotes_leave_member(const struct ctl *ctl)
{
    const struct remote *remote = client_settings(ctl->client)->remote;

    if (remote != NULL) {
        const size_t next = (client_member(ctl->client) + 1) % remote->n_addresses;

        client_prefer_member(ctl->client, remote->addresses[next]);
    }
}

bool remotes_take_key(const struct ctl *ctl, json_t *remote)
{
    char key[REMOTE_FINGERPRINT_SIZE];

    return remote_format_pinned_key(client_settings(ctl->client)->remote, key) &&
           saved_set_key(remote, key);
}

void remotes_note_key(const struct ctl *ctl)
{
    struct lbstate_error ignored;
    json_t *now = NULL;

    /* Another command may have changed or removed the remote while this one ran. */
    if (saved_key(ctl->saved) == NULL &&
        saved_read(NULL, ctl->remote, &now, &ignored) == LBSTATE_OK &&
        json_equal(now, ctl->saved) && remotes_take_key(ctl, now)) {
        (void)remotes_write(ctl->remote, now, &ignored);
    }
    json_decref(now);
}

bool remotes_have(const char *name)
{
    return strcmp(name, REMOTES_LOCAL) == 0 || folder_has(file_of(name, "json").text);
}

int remotes_set_default(const char *name, struct lbstate_error *error)
{
    return folder_write(DEFAULT_FILE, name, error);
}

int remotes_write(const char *name, const json_t *remote, struct lbstate_error *error)
{
    char *text = xalloc_check(json_text(remote, JSON_INDENT(2)));
    int rv = folder_write(file_of(name, "json").text, text, error);

    free(text);
    return rv;
}

int remotes_remove(const char *name, struct lbstate_error *error)
{
    int rv = folder_remove(file_of(name, "member").text, error);

    return rv == LBSTATE_OK ? folder_remove(file_of(name, "json").text, error) : rv;
}
