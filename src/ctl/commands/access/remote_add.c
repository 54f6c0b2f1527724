/* lbctl remote add. */
#include "base/xalloc.h"
#include "ctl/commands/access/remote.h"

#include "client/saved.h"
#include "ctl/commands/access/x509.h"
#include "ctl/commands/record.h"
#include "ctl/commands/token.h"
#include "ctl/io/text.h"
#include "ctl/io/xjson.h"
#include "ctl/remotes.h"

#include <stdlib.h>
#include <string.h>

/* What the command line says. */
struct wish {
    json_t *remote;
    char *token; /* NULL: the certificate must be trusted already. */
};

static int read_wish(struct ctl *ctl, struct wish *wish, struct lbstate_error *error)
{
    const char *token = ctl->arguments->values[OPTION_TOKEN];
    const char *fingerprint = ctl->arguments->values[OPTION_FINGERPRINT];
    const char *word = ctl->arguments->words[1];
    int rv;

    if (token != NULL && fingerprint != NULL) {
        return client_fail(error, LBSTATE_INVALID, "Give either --token or --fingerprint");
    }
    if (fingerprint == NULL) {
        rv = token_read(ctl, TOKEN_OF_CLIENT, token != NULL ? token : word, &wish->token, error);
        rv = rv == LBSTATE_OK ? token_to_remote(wish->token, &wish->remote, error) : rv;
    } else {
        wish->remote = xalloc_check(json_object());
        rv = remote_set_fingerprint(wish->remote, fingerprint, error);
    }
    if (rv == LBSTATE_OK && (token != NULL || fingerprint != NULL)) {
        rv = remote_set_addresses(wish->remote, word, error);
    }
    return rv == LBSTATE_OK ? saved_check(wish->remote, error) : rv;
}

static int ask_is_trusted(struct ctl *ctl, bool *ret_is_trusted, struct lbstate_error *error)
{
    json_t *server = NULL;
    int rv = record_get(ctl, "/1.0", &server, NULL, error);

    *ret_is_trusted = member_is(server, "auth", "trusted");
    json_decref(server);
    return rv;
}

static int redeem(struct ctl *ctl, const char *token, struct lbstate_error *error)
{
    json_t *body = xalloc_check(json_pack("{s:s}", "trust_token", token));
    struct lbstate_error ignored;
    bool is_trusted;
    int rv = record_send(ctl, "POST", "/1.0/certificates", body, NULL, error);

    json_decref(body);
    if (rv == LBSTATE_UNKNOWN_OUTCOME && ask_is_trusted(ctl, &is_trusted, &ignored) == LBSTATE_OK &&
        is_trusted) {
        return LBSTATE_OK;
    }
    return rv;
}

static int gain_trust(struct ctl *ctl, const char *token, struct lbstate_error *error)
{
    bool is_trusted;
    int rv = ask_is_trusted(ctl, &is_trusted, error);

    if (rv != LBSTATE_OK) {
        return rv;
    }
    if (!is_trusted && token == NULL) {
        return client_fail(error, LBSTATE_REFUSED,
                           "The server doesn't trust this client. Give an administrator the file "
                           "that `lbctl remote generate-certificate` names, for `lbctl trust "
                           "add-certificate`. Or use a token");
    }
    if (is_trusted && token != NULL) {
        text_print_line(ctl->err, "Warning",
                        "The server trusts this client already. The token wasn't used, and the "
                        "client keeps its rights");
    }
    return is_trusted ? LBSTATE_OK : redeem(ctl, token, error);
}

/* Sets the project of --project, or else the only one that the client may use, as Incus does. A
 * client that can't list projects gets none: the token is used, so the remote must be saved. */
static void choose_project(struct ctl *ctl, json_t *remote)
{
    const char *name = ctl->arguments->values[OPTION_PROJECT];
    json_t *projects = NULL;
    struct lbstate_error error;

    if (name == NULL &&
        record_list(ctl, "/1.0/projects?recursion=1", &projects, &error) != LBSTATE_OK) {
        text_print_line(ctl->err, "Warning: The projects can't be listed", error.message);
    }
    if (json_array_size(projects) == 1) {
        name = member_text(json_array_get(projects, 0), "name");
    }
    if (name != NULL && name[0] != '\0') {
        xjson_set(remote, "project", json_string(name));
    }
    json_decref(projects);
}

int verb_remote_add(struct ctl *ctl, struct lbstate_error *error)
{
    const char *name = ctl->arguments->words[0];
    struct wish wish = {0};
    bool is_new = false;
    int rv = remote_check_new_name(name, error);

    if (rv == LBSTATE_OK) {
        rv = read_wish(ctl, &wish, error);
    }
    if (rv == LBSTATE_OK) {
        rv = x509_make_own(&is_new, error);
    }
    if (rv == LBSTATE_OK && is_new) {
        rv = format_done(ctl, "Client certificate created", "", "", error);
    }
    if (rv == LBSTATE_OK) {
        rv = remotes_open(ctl, wish.remote, NULL, error);
    }
    if (rv == LBSTATE_OK) {
        rv = gain_trust(ctl, wish.token, error);
    }
    if (rv == LBSTATE_OK) {
        choose_project(ctl, wish.remote);
        (void)remotes_take_key(ctl, wish.remote);
        rv = remotes_write(name, wish.remote, error);
    }
    json_decref(wish.remote);
    free(wish.token);
    return rv == LBSTATE_OK ? format_done(ctl, "Remote ", name, " added", error) : rv;
}
