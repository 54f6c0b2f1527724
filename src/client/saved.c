#include "client/saved.h"

#include "base/json_read.h"
#include "client/fail.h"
#include "client/remote.h"

#include <errno.h>
#include <openssl/crypto.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ALPHANUMERIC "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"

bool saved_append_folder(struct buffer *path)
{
    const char *own = getenv("LBSTATE_CONF");
    const char *config = getenv("XDG_CONFIG_HOME");
    const char *home = getenv("HOME");

    if (own != NULL && own[0] != '\0') {
        buffer_append_string(path, own);
    } else if (config != NULL && config[0] == '/') {
        buffer_printf(path, "%s/lbctl", config);
    } else if (home != NULL && home[0] == '/') {
        buffer_printf(path, "%s/.config/lbctl", home);
    } else {
        return false;
    }
    return true;
}

int saved_check_name(const char *name, struct lbstate_error *error)
{
    const size_t size = strlen(name);

    if (strspn(name, ALPHANUMERIC) == 0 || strspn(name, ALPHANUMERIC ".-_") != size ||
        size > SAVED_NAME_SIZE_MAX) {
        return client_fail(error, LBSTATE_INVALID,
                           "The name of a remote has up to %d letters, digits, dots, hyphens and "
                           "underscores, and begins with a letter or digit: not \"%.100s\"",
                           SAVED_NAME_SIZE_MAX, name);
    }
    return LBSTATE_OK;
}

static int read_path(const char *path, char **ret_text, struct lbstate_error *error)
{
    FILE *file = fopen(path, "re");
    char *text;
    size_t size;
    int rv = LBSTATE_OK;

    if (file == NULL && (errno == ENOENT || errno == ENOTDIR)) {
        *ret_text = NULL;
        return LBSTATE_OK;
    }
    if (file == NULL) {
        return client_fail(error, errno == ENOMEM ? LBSTATE_NO_MEMORY : LBSTATE_INVALID, "%s: %s",
                           path, strerror(errno));
    }
    text = malloc(SAVED_FILE_SIZE_MAX + 1);
    if (text == NULL) {
        fclose(file);
        return client_no_memory(error);
    }
    size = fread(text, 1, SAVED_FILE_SIZE_MAX + 1, file);
    if (ferror(file)) {
        rv = client_fail(error, LBSTATE_INVALID, "%s: %s", path, strerror(errno));
    } else if (size >= 2 &&
               (memcmp(text, "\xff\xfe", 2) == 0 || memcmp(text, "\xfe\xff", 2) == 0)) {
        rv = client_fail(error, LBSTATE_INVALID, "%s is in UTF-16. Save it as UTF-8", path);
    } else if (size > SAVED_FILE_SIZE_MAX || memchr(text, '\0', size) != NULL) {
        rv = client_fail(error, LBSTATE_INVALID, "%s isn't a text of up to %zu bytes", path,
                         SAVED_FILE_SIZE_MAX);
    }
    fclose(file);
    if (rv != LBSTATE_OK) {
        free(text);
        return rv;
    }
    text[size] = '\0';
    if (strncmp(text, "\xef\xbb\xbf", 3) == 0) {
        memmove(text, text + 3, size - 3 + 1);
    }
    *ret_text = text;
    return LBSTATE_OK;
}

int saved_read_file(const char *folder, const char *name, char **ret_text,
                    struct lbstate_error *error)
{
    struct buffer path = {0};
    int rv;

    if (folder != NULL) {
        buffer_append_string(&path, folder);
    } else if (!saved_append_folder(&path)) {
        *ret_text = NULL;
        return LBSTATE_OK;
    }
    buffer_printf(&path, "/%s", name);
    rv = buffer_string(&path) != NULL ? read_path(path.data, ret_text, error)
                                      : client_no_memory(error);
    buffer_close(&path);
    return rv;
}

int saved_check(const json_t *remote, struct lbstate_error *error)
{
    const json_t *addresses = json_object_get(remote, "addresses");
    const json_t *project = json_object_get(remote, "project");
    int rv = LBSTATE_OK;

    if (json_array_size(addresses) == 0 ||
        json_array_size(addresses) > LBSTATE_REMOTE_ADDRESSES_MAX) {
        return client_fail(error, LBSTATE_INVALID, "A remote must have 1 to %d addresses",
                           LBSTATE_REMOTE_ADDRESSES_MAX);
    }
    if (project != NULL && json_string_length(project) == 0) {
        return client_fail(error, LBSTATE_INVALID, "The project must be a name");
    }
    for (size_t i = 0; i < json_array_size(addresses) && rv == LBSTATE_OK; i++) {
        const char *text = json_string_value(json_array_get(addresses, i));
        char address[REMOTE_ADDRESS_SIZE];

        rv = remote_parse_address(text != NULL ? text : "", address, error);
    }
    if (rv != LBSTATE_OK) {
        return rv;
    }
    return remote_check_fingerprint(json_string_value(json_object_get(remote, "fingerprint")),
                                    error);
}

int saved_read(const char *folder, const char *name, json_t **ret_remote,
               struct lbstate_error *error)
{
    char file[sizeof "remotes/.json" + SAVED_NAME_SIZE_MAX];
    struct lbstate_error cause;
    json_error_t reason;
    json_t *remote;
    char *text = NULL;
    int rv = saved_check_name(name, error);

    if (rv == LBSTATE_OK) {
        snprintf(file, sizeof file, "remotes/%.*s.json", SAVED_NAME_SIZE_MAX, name);
        rv = saved_read_file(folder, file, &text, error);
    }
    if (rv != LBSTATE_OK) {
        return rv;
    }
    if (text == NULL) {
        return client_fail(error, LBSTATE_INVALID,
                           "The remote %s doesn't exist. See `lbctl remote list`", name);
    }
    remote = json_read(text, strlen(text), 0, &reason);
    free(text);
    if (remote == NULL && json_error_code(&reason) == json_error_out_of_memory) {
        return client_no_memory(error);
    }
    if (remote == NULL || saved_check(remote, &cause) != LBSTATE_OK) {
        rv = client_fail(error, LBSTATE_INVALID,
                         "The file %s is damaged: %s. Remove the remote, and add it again", file,
                         remote == NULL ? reason.text : cause.message);
        json_decref(remote);
        return rv;
    }
    *ret_remote = remote;
    return LBSTATE_OK;
}

const char *saved_key(const json_t *remote)
{
    const char *fingerprint = json_string_value(json_object_get(remote, "fingerprint"));

    return json_string_value(json_object_get(json_object_get(remote, "keys"), fingerprint));
}

bool saved_set_key(json_t *remote, const char *key)
{
    const char *fingerprint = json_string_value(json_object_get(remote, "fingerprint"));

    return json_object_set_new(remote, "keys", json_pack("{s:s}", fingerprint, key)) == 0;
}

int saved_open(const char *folder, const json_t *remote, const struct lbstate_options *options,
               struct lbstate_client **ret_client, struct lbstate_error *error)
{
    const json_t *list = json_object_get(remote, "addresses");
    const char *addresses[LBSTATE_REMOTE_ADDRESSES_MAX];
    char *certificate = NULL;
    char *key = NULL;
    int rv = saved_read_file(folder, SAVED_CERTIFICATE, &certificate, error);

    if (rv == LBSTATE_OK) {
        rv = saved_read_file(folder, SAVED_KEY, &key, error);
    }
    if (rv == LBSTATE_OK && (certificate == NULL || key == NULL)) {
        rv = client_fail(error, LBSTATE_INVALID, "The file %s is missing in lbctl's folder",
                         key == NULL ? SAVED_KEY : SAVED_CERTIFICATE);
    }
    for (size_t i = 0; i < json_array_size(list); i++) {
        addresses[i] = json_string_value(json_array_get(list, i));
    }
    if (rv == LBSTATE_OK) {
        const struct lbstate_remote given = {
            .addresses = addresses,
            .n_addresses = json_array_size(list),
            .fingerprint = saved_key(remote) != NULL
                               ? saved_key(remote)
                               : json_string_value(json_object_get(remote, "fingerprint")),
            .certificate = certificate,
            .key = key,
        };

        rv = lbstate_open_remote(&given, options, ret_client, error);
    }
    OPENSSL_cleanse(key, key != NULL ? strlen(key) : 0);
    free(key);
    free(certificate);
    return rv;
}

int lbstate_open_saved(const char *folder, const char *name, const struct lbstate_options *options,
                       struct lbstate_client **ret_client, struct lbstate_error *error)
{
    struct lbstate_options own = options != NULL ? *options : (struct lbstate_options){0};
    json_t *remote = NULL;
    int rv = saved_read(folder, name != NULL ? name : "", &remote, error);

    if (rv != LBSTATE_OK) {
        return rv;
    }
    if (own.project == NULL) {
        own.project = json_string_value(json_object_get(remote, "project"));
    }
    rv = saved_open(folder, remote, &own, ret_client, error);
    json_decref(remote);
    return rv;
}
