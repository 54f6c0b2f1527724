#include "ctl/commands/access/remote.h"

#include "base/xalloc.h"
#include "client/remote.h"
#include "client/saved.h"
#include "ctl/commands/access/x509.h"
#include "ctl/commands/list.h"
#include "ctl/commands/record.h"
#include "ctl/folder.h"
#include "ctl/io/text.h"
#include "ctl/io/xjson.h"
#include "ctl/remotes.h"

#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

int remote_check_new_name(const char *name, struct lbstate_error *error)
{
    int rv = saved_check_name(name, error);

    if (rv == LBSTATE_OK && remotes_have(name)) {
        return client_fail(error, LBSTATE_INVALID, "The remote %s exists already", name);
    }
    return rv;
}

int remote_set_addresses(json_t *remote, const char *list, struct lbstate_error *error)
{
    json_t *addresses = json_array();
    int rv = LBSTATE_OK;

    xjson_set(remote, "addresses", addresses);
    for (bool more = true; more && rv == LBSTATE_OK; more = *list++ == ',') {
        char *word = xalloc_check(strndup(list, strcspn(list, ",")));
        char address[REMOTE_ADDRESS_SIZE];

        rv = remote_parse_address(word, address, error);
        if (rv == LBSTATE_OK) {
            xjson_append(addresses, json_string(address));
        }
        free(word);
        list += strcspn(list, ",");
    }
    return rv;
}

int remote_set_fingerprint(json_t *remote, const char *text, struct lbstate_error *error)
{
    char digits[2 * REMOTE_DIGEST_SIZE + 2] = ""; /* With room for one too many. */
    int rv;

    for (size_t n = 0; *text != '\0' && n < sizeof digits - 1; text++) {
        if (*text != ':') {
            digits[n++] = (char)tolower((unsigned char)*text);
        }
    }
    rv = remote_check_fingerprint(digits, error);
    if (rv == LBSTATE_OK) {
        xjson_set(remote, "fingerprint", json_string(digits));
    }
    return rv;
}

static int check_exists(const char *name, struct lbstate_error *error)
{
    int rv = saved_check_name(name, error);

    if (rv == LBSTATE_OK && !remotes_have(name)) {
        return client_fail(error, LBSTATE_INVALID,
                           "The remote %s doesn't exist. See `lbctl remote list`", name);
    }
    return rv;
}

static int check_changeable(const char *name, struct lbstate_error *error)
{
    if (strcmp(name, REMOTES_LOCAL) == 0) {
        return client_fail(error, LBSTATE_INVALID,
                           "The remote " REMOTES_LOCAL " is the socket, and can't be changed");
    }
    return check_exists(name, error);
}

/* Reads the remote in the first word, for json_decref(). */
static int load(const struct ctl *ctl, json_t **ret_remote, struct lbstate_error *error)
{
    int rv = check_changeable(ctl->arguments->words[0], error);

    return rv == LBSTATE_OK ? saved_read(NULL, ctl->arguments->words[0], ret_remote, error) : rv;
}

static int find_is_default(const char *name, bool *ret_is_default, struct lbstate_error *error)
{
    char *chosen = NULL;
    int rv = remotes_default(&chosen, error);

    *ret_is_default = rv == LBSTATE_OK && strcmp(chosen, name) == 0;
    free(chosen);
    return rv;
}

int verb_remote_generate_certificate(struct ctl *ctl, struct lbstate_error *error)
{
    struct buffer path = {0};
    bool is_new;
    int rv = x509_make_own(&is_new, error);

    if (rv == LBSTATE_OK) {
        rv = folder_path(SAVED_CERTIFICATE, &path, error);
    }
    if (rv == LBSTATE_OK) {
        rv = format_text(ctl, path.data, error);
    }
    buffer_close(&path);
    return rv;
}

int verb_remote_get_default(struct ctl *ctl, struct lbstate_error *error)
{
    char *name = NULL;
    int rv = remotes_choose(ctl, &name, error);

    if (rv == LBSTATE_OK) {
        rv = format_text(ctl, name, error);
    }
    free(name);
    return rv;
}

static void write_name(struct buffer *out, const json_t *remote)
{
    buffer_printf(out, "%s%s", member_text(remote, "name"),
                  member_flag(remote, "current") ? " (current)" : "");
}

static void write_addresses(struct buffer *out, const json_t *remote)
{
    list_write_texts(out, remote, "addresses");
}

static void write_fingerprint(struct buffer *out, const json_t *remote)
{
    buffer_printf(out, "%.12s", member_text(remote, "fingerprint"));
}

static const struct list_column columns[] = {{'n', "NAME", write_name},
                                             {'u', "ADDRESSES", write_addresses},
                                             {'p', "PROJECT", list_write_project},
                                             {'f', "FINGERPRINT", write_fingerprint},
                                             {'\0', NULL, NULL}};

/* REMOTE is NULL for the socket. */
static void append(json_t *list, const char *name, const json_t *remote, const char *current)
{
    json_t *addresses = remote != NULL ? json_incref(json_object_get(remote, "addresses"))
                                       : json_pack("[s]", "unix://");
    json_t *item =
        json_pack("{s:s, s:o, s:s, s:s, s:b}", "name", name, "addresses", addresses, "project",
                  member_text(remote, "project"), "fingerprint", member_text(remote, "fingerprint"),
                  "current", strcmp(name, current) == 0);

    xjson_append(list, item);
}

/* Appends the remote of FILE, whose name loses its suffix. A damaged file gets a warning. */
static int append_file(struct ctl *ctl, json_t *list, char *file, const char *current,
                       struct lbstate_error *error)
{
    char *suffix = strrchr(file, '.');
    json_t *remote = NULL;
    int rv;

    if (suffix == NULL || strcmp(suffix, ".json") != 0) {
        return LBSTATE_OK;
    }
    *suffix = '\0';
    rv = saved_read(NULL, file, &remote, error);
    if (rv == LBSTATE_INVALID) {
        text_print_line(ctl->err, "Warning", error->message);
        return LBSTATE_OK;
    }
    if (rv == LBSTATE_OK) {
        append(list, file, remote, current);
    }
    json_decref(remote);
    return rv;
}

static int append_saved(struct ctl *ctl, json_t *list, const char *current,
                        struct lbstate_error *error)
{
    struct buffer path = {0};
    struct dirent **files = NULL;
    int rv = folder_path("remotes", &path, error);
    int n_files = rv == LBSTATE_OK ? scandir(path.data, &files, NULL, alphasort) : 0;

    if (n_files < 0) {
        rv = client_fail(error, LBSTATE_REFUSED, "%s: %s", path.data, strerror(errno));
    }
    for (int i = 0; i < n_files; i++) {
        rv = rv == LBSTATE_OK ? append_file(ctl, list, files[i]->d_name, current, error) : rv;
        free(files[i]);
    }
    free(files);
    buffer_close(&path);
    return rv;
}

int verb_remote_list(struct ctl *ctl, struct lbstate_error *error)
{
    json_t *list = json_array();
    char *current = NULL;
    int rv = remotes_choose(ctl, &current, error);

    if (rv == LBSTATE_OK) {
        append(list, REMOTES_LOCAL, NULL, current);
    }
    if (rv == LBSTATE_OK && folder_has("remotes")) {
        rv = append_saved(ctl, list, current, error);
    }
    if (rv == LBSTATE_OK) {
        rv = list_print(ctl, list, columns, "nupf", error);
    }
    free(current);
    json_decref(list);
    return rv;
}

int verb_remote_remove(struct ctl *ctl, struct lbstate_error *error)
{
    const char *name = ctl->arguments->words[0];
    bool is_default = false;
    int rv = check_changeable(name, error);

    if (rv == LBSTATE_OK) {
        rv = find_is_default(name, &is_default, error);
    }
    /* The next command would otherwise go to another cluster than the user expects. */
    if (is_default) {
        return client_fail(error, LBSTATE_INVALID,
                           "The default remote can't be removed. First run `lbctl remote "
                           "switch " REMOTES_LOCAL "`");
    }
    if (rv == LBSTATE_OK) {
        rv = remotes_remove(name, error);
    }
    return rv == LBSTATE_OK ? format_done(ctl, "Remote ", name, " removed", error) : rv;
}

/* After each step the default names a remote that exists. */
int verb_remote_rename(struct ctl *ctl, struct lbstate_error *error)
{
    const char *name = ctl->arguments->words[0];
    const char *new_name = ctl->arguments->words[1];
    bool is_default = false;
    json_t *remote = NULL;
    int rv = load(ctl, &remote, error);

    if (rv == LBSTATE_OK) {
        rv = remote_check_new_name(new_name, error);
    }
    if (rv == LBSTATE_OK) {
        rv = find_is_default(name, &is_default, error);
    }
    if (rv == LBSTATE_OK) {
        rv = remotes_write(new_name, remote, error);
    }
    if (rv == LBSTATE_OK && is_default) {
        rv = remotes_set_default(new_name, error);
    }
    if (rv == LBSTATE_OK) {
        rv = remotes_remove(name, error);
    }
    json_decref(remote);
    return rv == LBSTATE_OK ? format_done(ctl, "Remote renamed to ", new_name, "", error) : rv;
}

int verb_remote_set_fingerprint(struct ctl *ctl, struct lbstate_error *error)
{
    json_t *remote = NULL;
    json_t *server = NULL;
    int rv = load(ctl, &remote, error);

    if (rv == LBSTATE_OK) {
        rv = remote_set_fingerprint(remote, ctl->arguments->words[1], error);
    }
    if (rv == LBSTATE_OK) {
        rv = remotes_open(ctl, remote, NULL, error);
    }
    if (rv == LBSTATE_OK) {
        rv = record_get(ctl, "/1.0", &server, NULL, error);
    }
    if (rv == LBSTATE_OK) {
        (void)remotes_take_key(ctl, remote);
        rv = remotes_write(ctl->arguments->words[0], remote, error);
    }
    json_decref(server);
    json_decref(remote);
    return rv;
}

int verb_remote_set_url(struct ctl *ctl, struct lbstate_error *error)
{
    json_t *remote = NULL;
    int rv = load(ctl, &remote, error);

    if (rv == LBSTATE_OK) {
        rv = remote_set_addresses(remote, ctl->arguments->words[1], error);
    }
    if (rv == LBSTATE_OK) {
        rv = saved_check(remote, error);
    }
    if (rv == LBSTATE_OK) {
        rv = remotes_write(ctl->arguments->words[0], remote, error);
    }
    json_decref(remote);
    return rv;
}

int verb_remote_switch(struct ctl *ctl, struct lbstate_error *error)
{
    const char *name = ctl->arguments->words[0];
    char *used = NULL;
    int rv = check_exists(name, error);

    if (rv == LBSTATE_OK) {
        rv = remotes_set_default(name, error);
    }
    if (rv == LBSTATE_OK) {
        rv = remotes_choose(ctl, &used, error);
    }
    if (rv == LBSTATE_OK && strcmp(used, name) != 0) {
        text_print_line(ctl->err, "Warning",
                        "--remote, --socket, $LBSTATE_REMOTE or $LBSTATE_SOCKET overrides this "
                        "choice");
    }
    free(used);
    return rv;
}
