/* lbctl cluster update-certificate: replaces the certificate that the members show to clients. */
#include "ctl/commands/record.h"

#include <stdlib.h>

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

int verb_cluster_update_certificate(struct ctl *ctl, struct lbstate_error *error)
{
    static const char *const names[] = {"cluster_certificate", "cluster_certificate_key"};
    const struct arguments *arguments = ctl->arguments;
    json_t *body;
    int rv = LBSTATE_OK;

    if (arguments->n_words == 1) {
        return client_fail(error, LBSTATE_INVALID, "Name the file of the key, too");
    }
    body = json_object();
    if (body == NULL) {
        return client_no_memory(error);
    }
    for (size_t i = 0; rv == LBSTATE_OK && arguments->n_words > 0 && i < 2; i++) {
        rv = add_file(ctl, body, names[i], arguments->words[i], error);
    }
    if (rv == LBSTATE_OK) {
        rv = record_send(ctl, "PUT", "/1.0/cluster/certificate", body, NULL, error);
    }
    json_decref(body);
    return rv != LBSTATE_OK ? rv
                            : format_done(ctl, "The server has a new certificate", "", "", error);
}
