/* lbctl cluster update-certificate: replaces the certificate that the members show to clients. */
#include "base/xalloc.h"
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

/* *RET_FINGERPRINT is for json_decref(). */
static int get_fingerprint(struct ctl *ctl, json_t **ret_fingerprint, struct lbstate_error *error)
{
    json_t *server = NULL;
    int rv = record_get(ctl, "/1.0", &server, NULL, error);

    *ret_fingerprint = json_incref(
        json_object_get(json_object_get(server, "environment"), "certificate_fingerprint"));
    json_decref(server);
    return rv;
}

/* Through a remote, the command would lock its own user out. But a connection from before the change
 * stays open, and what the server says there can be trusted. */
static int replace_and_pin(struct ctl *ctl, const json_t *body, struct lbstate_error *error)
{
    json_t *fingerprint = NULL;
    struct lbstate_error failure;
    int rv = get_fingerprint(ctl, &fingerprint, error);

    json_decref(fingerprint);
    if (rv == LBSTATE_OK) {
        rv = record_send(ctl, "PUT", PATH, body, NULL, error);
    }
    if (rv != LBSTATE_OK) {
        return rv;
    }
    if (get_fingerprint(ctl, &fingerprint, &failure) != LBSTATE_OK ||
        (json_object_set(ctl->saved, "fingerprint", fingerprint) != 0
             ? client_no_memory(&failure)
             : remotes_write(ctl->remote, ctl->saved, &failure)) != LBSTATE_OK) {
        text_print_line(
            ctl->err,
            "Warning: This remote needs `lbctl remote set-fingerprint`, because the new "
            "fingerprint wasn't saved",
            failure.message);
    }
    json_decref(fingerprint);
    return LBSTATE_OK;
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
    return rv != LBSTATE_OK ? rv
                            : format_done(ctl,
                                          "The server has a new certificate. Other clients must "
                                          "pin it: `lbctl trust get-fingerprint` shows it",
                                          "", "", error);
}
