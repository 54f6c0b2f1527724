#include "ctl/commands/token.h"

#include "base/json_read.h"
#include "base/pasted_token.h"
#include "base/xalloc.h"
#include "client/remote.h"
#include "ctl/commands/list.h"
#include "ctl/commands/record.h"
#include "ctl/io/json_text.h"
#include "ctl/io/xjson.h"

#include <openssl/evp.h>
#include <stdlib.h>
#include <string.h>

#define OPERATIONS "/1.0/operations?project=default&recursion=1"

/* Incus' text for a token that doesn't expire. */
#define NEVER "0001-01-01T00:00:00Z"

static const struct {
    const char *path;
    const char *name_key; /* In the token. */
    const char *owner;    /* The words of the messages. */
    const char *created;
    const char *revoked;
    const char *missing;
    const char *wrong;
} kinds[] = {
    [TOKEN_OF_MEMBER] = {"/1.0/cluster/members", "server_name", "Member ",
                         " join token:", "Join token of ", "No active join token for member",
                         "This isn't a join token. To get one, run `lbctl cluster add NAME` on a "
                         "member of the cluster. A token is one line of letters and digits"},
    [TOKEN_OF_CLIENT] = {"/1.0/certificates", "client_name", "Client ", " certificate add token:",
                         "Certificate add token of ", "No active certificate add token for client",
                         "This isn't a token for a client. An administrator gets one with `lbctl "
                         "trust add NAME`. A file is given as @FILE. An address needs --token or "
                         "--fingerprint"},
};

static enum token_kind kind_of(const json_t *operation)
{
    return json_object_get(json_object_get(operation, "metadata"), "request") != NULL
               ? TOKEN_OF_CLIENT
               : TOKEN_OF_MEMBER;
}

static const char *name_of(const json_t *operation)
{
    const json_t *metadata = json_object_get(operation, "metadata");

    return kind_of(operation) == TOKEN_OF_CLIENT
               ? member_text(json_object_get(metadata, "request"), "name")
               : member_text(metadata, "serverName");
}

/* Makes the text of the token from its operation, for free(). */
static char *encode(enum token_kind kind, const json_t *operation)
{
    const json_t *metadata = json_object_get(operation, "metadata");
    const char *expiry = member_text(metadata, "expiresAt");
    json_t *token = json_pack(
        "{s:s, s:O?, s:O?, s:O?, s:s}", kinds[kind].name_key, name_of(operation), "fingerprint",
        json_object_get(metadata, "fingerprint"), "addresses",
        json_object_get(metadata, "addresses"), "secret", json_object_get(metadata, "secret"),
        "expires_at", expiry[0] != '\0' ? expiry : NEVER);
    char *json = xalloc_check(json_text(xalloc_check(token), JSON_COMPACT));
    char *text = xmalloc((strlen(json) + 2) / 3 * 4 + 1);

    EVP_EncodeBlock((unsigned char *)text, (const unsigned char *)json, (int)strlen(json));
    free(json);
    json_decref(token);
    return text;
}

int token_create(struct ctl *ctl, enum token_kind kind, const char *name, const json_t *body,
                 struct lbstate_error *error)
{
    char *text = record_text(body);
    const struct lbstate_request request = {
        .method = "POST", .path = kinds[kind].path, .body = text};
    json_t *operation;
    char *token;
    int rv = record_call(ctl, &request, &operation, error);

    free(text);
    if (rv != LBSTATE_OK) {
        return rv;
    }
    token = encode(kind, operation);
    json_decref(operation);
    rv = format_done(ctl, kinds[kind].owner, name, kinds[kind].created, error);
    if (rv == LBSTATE_OK) {
        rv = format_text(ctl, token, error);
    }
    free(token);
    return rv;
}

/* Gets the operations of the tokens of KIND. RET_TOKENS is for json_decref(). */
static int load(struct ctl *ctl, enum token_kind kind, json_t **ret_tokens,
                struct lbstate_error *error)
{
    json_t *operations;
    json_t *tokens;
    const json_t *running;
    int rv = record_get(ctl, OPERATIONS, &operations, NULL, error);

    if (rv != LBSTATE_OK) {
        return rv;
    }
    tokens = xalloc_check(json_array());
    running = json_object_get(operations, "running");
    for (size_t i = 0; i < json_array_size(running); i++) {
        json_t *operation = json_array_get(running, i);

        if (member_is(operation, "class", "token") && kind_of(operation) == kind) {
            xjson_append(tokens, json_incref(operation));
        }
    }
    json_decref(operations);
    *ret_tokens = tokens;
    return LBSTATE_OK;
}

static void write_name(struct buffer *out, const json_t *operation)
{
    buffer_append_string(out, name_of(operation));
}

static void write_expiry(struct buffer *out, const json_t *operation)
{
    buffer_append_string(out, member_text(json_object_get(operation, "metadata"), "expiresAt"));
}

static const struct list_column columns[] = {
    {'n', "NAME", write_name}, {'E', "EXPIRES AT", write_expiry}, {'\0', NULL, NULL}};

static const json_t *request_of(const json_t *operation)
{
    return json_object_get(json_object_get(operation, "metadata"), "request");
}

static void write_type(struct buffer *out, const json_t *operation)
{
    buffer_append_string(out, member_text(request_of(operation), "type"));
}

static void write_restricted(struct buffer *out, const json_t *operation)
{
    buffer_append_string(out, member_flag(request_of(operation), "restricted") ? "yes" : "no");
}

static void write_projects(struct buffer *out, const json_t *operation)
{
    list_write_texts(out, request_of(operation), "projects");
}

static void write_creation(struct buffer *out, const json_t *operation)
{
    buffer_append_string(out, member_text(operation, "created_at"));
}

static const struct list_column client_columns[] = {
    {'n', "NAME", write_name},
    {'t', "TYPE", write_type},
    {'r', "RESTRICTED", write_restricted},
    {'p', "PROJECTS", write_projects},
    {'C', "CREATED AT", write_creation},
    {'E', "EXPIRES AT", write_expiry},
    {'\0', NULL, NULL},
};

int token_list(struct ctl *ctl, enum token_kind kind, struct lbstate_error *error)
{
    json_t *tokens = NULL;
    int rv = load(ctl, kind, &tokens, error);

    if (rv == LBSTATE_OK) {
        rv = kind == TOKEN_OF_CLIENT && !list_is_default_csv(ctl)
                 ? list_print(ctl, tokens, client_columns, list_is_grid(ctl) ? "ntrp(C)E" : "nEtrp",
                              error)
                 : list_print(ctl, tokens, columns, "nE", error);
        json_decref(tokens);
    }
    return rv;
}

int token_revoke(struct ctl *ctl, enum token_kind kind, struct lbstate_error *error)
{
    const char *name = ctl->arguments->words[0];
    json_t *tokens = NULL;
    bool found = false;
    int rv = load(ctl, kind, &tokens, error);

    for (size_t i = 0; rv == LBSTATE_OK && i < json_array_size(tokens); i++) {
        const json_t *operation = json_array_get(tokens, i);
        char *path;

        if (strcmp(name_of(operation), name) != 0) {
            continue;
        }
        found = true;
        rv = lbstate_path(&path, error, "1.0", "operations", member_text(operation, "id"), NULL);
        if (rv == LBSTATE_OK) {
            rv = record_send(ctl, "DELETE", path, NULL, NULL, error);
            free(path);
        }
    }
    json_decref(tokens);
    if (rv == LBSTATE_OK && !found) {
        return client_fail(error, LBSTATE_REFUSED, "%s %s found", kinds[kind].missing, name);
    }
    return rv == LBSTATE_OK ? format_done(ctl, kinds[kind].revoked, name, " revoked", error) : rv;
}

int token_read(struct ctl *ctl, enum token_kind kind, const char *word, char **ret_text,
               struct lbstate_error *error)
{
    struct error reason;
    char *text = NULL;
    size_t size;
    int rv = LBSTATE_OK;

    if (strcmp(word, "-") == 0) {
        rv = ctl_read_input(ctl, TOKEN_SIZE_MAX, &text, &size, error);
    } else if (word[0] == '@') {
        rv = ctl_read_file(ctl, word + 1, TOKEN_SIZE_MAX, &text, error);
    } else {
        text = xstrdup(word);
    }
    if (text == NULL) {
        return rv;
    }
    if (pasted_token_clean(text, &reason) != ERROR_NONE) {
        free(text);
        return client_fail(error, LBSTATE_INVALID, "%s", reason.message);
    }
    size = strlen(text);
    if (size == 0 || strspn(text, PASTED_TOKEN_ALPHABET) != size) {
        free(text);
        return client_fail(error, LBSTATE_INVALID, "%s", kinds[kind].wrong);
    }
    *ret_text = text;
    return LBSTATE_OK;
}

/* TOKEN is the JSON in TEXT; NULL if it has none. */
static const char *explain_wrong(const char *text, const json_t *token)
{
    if (json_object_get(token, kinds[TOKEN_OF_MEMBER].name_key) != NULL) {
        return "This token is for a new member, and `lbctl cluster join` takes it. An "
               "administrator gets one for a client with `lbctl trust add NAME`";
    }
    return token == NULL && strncmp(text, PASTED_TOKEN_START, strlen(PASTED_TOKEN_START)) == 0
               ? "This token is damaged or incomplete. Copy all of it again"
               : kinds[TOKEN_OF_CLIENT].wrong;
}

int token_to_remote(const char *text, json_t **ret_remote, struct lbstate_error *error)
{
    const size_t text_size = strlen(text);
    unsigned char json[TOKEN_SIZE_MAX / 4 * 3];
    json_error_t reason;
    json_t *token = NULL;
    json_t *addresses;
    const char *fingerprint;
    int size = -1;

    if (text_size <= TOKEN_SIZE_MAX) {
        size = EVP_DecodeBlock(json, (const unsigned char *)text, (int)text_size);
    }
    if (size > 0) {
        /* OpenSSL decodes the padding as NULs. */
        token =
            json_read((const char *)json, strnlen((const char *)json, (size_t)size), 0, &reason);
    }
    addresses = json_object_get(token, "addresses");
    fingerprint = json_string_value(json_object_get(token, "fingerprint"));
    if (!json_is_string(json_object_get(token, "client_name")) || !json_is_array(addresses) ||
        remote_check_fingerprint(fingerprint, error) != LBSTATE_OK) {
        const char *fault = explain_wrong(text, token);

        json_decref(token);
        return client_fail(error, LBSTATE_INVALID, "%s", fault);
    }
    while (json_array_size(addresses) > LBSTATE_REMOTE_ADDRESSES_MAX) {
        json_array_remove(addresses, json_array_size(addresses) - 1);
    }
    *ret_remote =
        xalloc_check(json_pack("{s:O, s:s}", "addresses", addresses, "fingerprint", fingerprint));
    json_decref(token);
    return LBSTATE_OK;
}
