/* lbctl cluster update-certificate: replaces the certificate that the members show to clients. */
#include "base/xalloc.h"
#include "client/saved.h"
#include "ctl/commands/access/remote.h"
#include "ctl/commands/access/x509.h"
#include "ctl/commands/record.h"
#include "ctl/io/text.h"
#include "ctl/remotes.h"

#include <stdlib.h>

#define PATH          "/1.0/cluster/certificate"
#define FILE_SIZE_MAX ((size_t)64 * 1024)

static int add_file(struct ctl *ctl, json_t *body, const char *name, const char *path,
                    struct lbstate_error *error)
{
    char *text;
    int rv = ctl_read_file(ctl, path, FILE_SIZE_MAX, &text, error);

    if (rv != LBSTATE_OK) {
        return rv;
    }
    /* Two empty texts would ask for a new certificate. */
    if (text[0] == '\0' || json_object_set_new(body, name, json_string(text)) != 0) {
        rv = client_fail(error, LBSTATE_INVALID, "%s isn't a file in the format PEM", path);
    }
    free(text);
    return rv;
}

/* Saves the certificate that the server names, and its key. */
static int pin(struct ctl *ctl, struct lbstate_error *error)
{
    char key[REMOTE_FINGERPRINT_SIZE];
    const json_t *environment;
    json_t *server = NULL;
    json_t *remote = xalloc_check(json_copy(ctl->saved));
    int rv = record_get(ctl, "/1.0", &server, NULL, error);

    environment = json_object_get(server, "environment");
    if (rv == LBSTATE_OK && !x509_format_key(member_text(environment, "certificate"), key)) {
        rv = client_fail(error, LBSTATE_REFUSED, "The server shows no certificate");
    }
    if (rv == LBSTATE_OK) {
        rv = remote_set_fingerprint(remote, member_text(environment, "certificate_fingerprint"),
                                    error);
    }
    if (rv == LBSTATE_OK) {
        rv = saved_set_key(remote, key) ? remotes_write(ctl->remote, remote, error)
                                        : client_no_memory(error);
    }
    json_decref(remote);
    json_decref(server);
    return rv;
}

/* Through a remote, the command would lock its own user out. But a connection from before the change
 * stays open, and what the server says there can be trusted. */
static int replace_and_pin(struct ctl *ctl, const json_t *body, struct lbstate_error *error)
{
    json_t *server = NULL;
    struct lbstate_error failure;
    int rv = record_get(ctl, "/1.0", &server, NULL, error);

    json_decref(server);
    if (rv == LBSTATE_OK) {
        rv = record_send(ctl, "PUT", PATH, body, NULL, error);
    }
    if (rv == LBSTATE_OK && pin(ctl, &failure) != LBSTATE_OK) {
        text_print_line(
            ctl->err,
            "Warning: This remote needs `lbctl remote set-fingerprint`, because the new "
            "fingerprint wasn't saved",
            failure.message);
    }
    return rv;
}

int verb_cluster_update_certificate(struct ctl *ctl, struct lbstate_error *error)
{
    static const char *const names[] = {"cluster_certificate", "cluster_certificate_key"};
    const struct arguments *arguments = ctl->arguments;
    json_t *body;
    int rv = LBSTATE_OK;

    if (arguments->n_words == 1) {
        return client_fail(error, LBSTATE_INVALID, "Name the file of the key, too");
    }
    body = xalloc_check(json_object());
    for (size_t i = 0; rv == LBSTATE_OK && arguments->n_words > 0 && i < 2; i++) {
        rv = add_file(ctl, body, names[i], arguments->words[i], error);
    }
    if (rv == LBSTATE_OK) {
        rv = ctl->remote != NULL ? replace_and_pin(ctl, body, error)
                                 : record_send(ctl, "PUT", PATH, body, NULL, error);
    }
    json_decref(body);
    return rv != LBSTATE_OK
               ? rv
               : format_done(
                     ctl,
                     "The server has a new certificate. If its key is new, other clients must "
                     "pin it: `lbctl trust get-fingerprint` shows it",
                     "", "", error);
}
