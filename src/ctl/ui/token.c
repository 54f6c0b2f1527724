#include "ctl/ui/token.h"

#include "base/fnv.h"
#include "base/random.h"
#include "client/fail.h"
#include "client/saved.h"
#include "ctl/folder.h"
#include "ctl/remotes.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define HINT_TO_RENEW "Delete it, and lbctl makes a new token"

static int make_token(struct gate *gate, struct lbstate_error *error)
{
    unsigned char bytes[GATE_TOKEN_SIZE / 2];
    struct error cause;

    if (random_bytes(bytes, sizeof bytes, &cause) != ERROR_NONE) {
        return client_fail(error, LBSTATE_REFUSED, "Can't make a token: %s", cause.message);
    }
    for (size_t i = 0; i < sizeof bytes; i++) {
        snprintf(gate->token + 2 * i, 3, "%02x", bytes[i]);
    }
    return LBSTATE_OK;
}

/* TEXT is the content of the file PATH. */
static int take_token(struct gate *gate, const char *path, const char *text,
                      struct lbstate_error *error)
{
    const size_t size = strspn(text, "0123456789abcdef");
    struct stat status;

    if (stat(path, &status) != 0) {
        return client_fail(error, LBSTATE_REFUSED, "%s: %s", path, strerror(errno));
    }
    if ((status.st_mode & (S_IRWXG | S_IRWXO)) != 0) {
        return client_fail(error, LBSTATE_REFUSED, "Other users have access to %s. " HINT_TO_RENEW,
                           path);
    }
    if (size != GATE_TOKEN_SIZE || text[size + strspn(text + size, "\r\n")] != '\0') {
        return client_fail(error, LBSTATE_REFUSED, "%s has no token. " HINT_TO_RENEW, path);
    }
    memcpy(gate->token, text, size);
    gate->token[size] = '\0';
    return LBSTATE_OK;
}

/* A relative path names different sockets in different folders. */
static uint64_t hash_socket(const char *socket)
{
    char *whole = realpath(socket, NULL);
    const uint64_t hash = fnv_add_text(FNV_START, whole != NULL ? whole : socket);

    free(whole);
    return hash;
}

int token_choose(struct gate *gate, const char *socket, struct lbstate_error *error)
{
    char name[sizeof "ui/-65535.token" + SAVED_NAME_SIZE_MAX];
    struct buffer path = {0};
    char *text = NULL;
    int rv;

    if (!gate->keeps_token) {
        return make_token(gate, error);
    }
    /* A link that was handed out for one remote or socket must not open another, with other rights. */
    if (gate->remote != NULL) {
        snprintf(name, sizeof name, "ui/%.*s-%hu.token", SAVED_NAME_SIZE_MAX, gate->remote,
                 (unsigned short)gate->port);
    } else {
        snprintf(name, sizeof name, "ui/" REMOTES_LOCAL "-%016" PRIx64 "-%hu.token",
                 hash_socket(socket), (unsigned short)gate->port);
    }
    rv = folder_path(name, &path, error);
    rv = rv != LBSTATE_OK ? rv : saved_read_file(NULL, name, &text, error);
    if (rv == LBSTATE_OK && text != NULL) {
        rv = take_token(gate, path.data, text, error);
    } else if (rv == LBSTATE_OK) {
        rv = make_token(gate, error);
        rv = rv != LBSTATE_OK ? rv : folder_write(name, gate->token, error);
    }
    free(text);
    buffer_close(&path);
    return rv;
}
