#include "ctl/commands/access/trust.h"

#include "base/utf8.h"
#include "base/xalloc.h"
#include "client/saved.h"
#include "ctl/commands/access/x509.h"
#include "ctl/commands/edit.h"
#include "ctl/commands/list.h"
#include "ctl/commands/token.h"
#include "ctl/io/text.h"
#include "ctl/io/xjson.h"

#include <stdlib.h>
#include <string.h>

#define CERTIFICATES "/1.0/certificates"
#define LIST         CERTIFICATES "?recursion=1"

#define FINGERPRINT_DIGITS 64
#define SHOWN_DIGITS       12

/* A mistyped name such as "db" must not select another client's certificate. */
#define PREFIX_DIGITS_MIN 6

static const struct field fields[] = {
    {.name = "name", .type = FIELD_TEXT},
    {.name = "type", .type = FIELD_TEXT},
    {.name = "restricted", .type = FIELD_FLAG},
    {.name = "projects", .type = FIELD_TEXT_LIST},
    {.name = "description", .type = FIELD_TEXT},
    {.name = "certificate", .type = FIELD_TEXT, .use = FIELD_FIXED},
    {.name = "fingerprint", .type = FIELD_TEXT, .use = FIELD_FIXED},
    {0},
};

static const struct file_kind kind = {.fields = fields};

static const char edit_notes[] =
    "### This is the certificate as YAML. Lines that start with # are ignored.\n"
    "###\n"
    "### The type is client, read-only, registration or metrics.\n"
    "### A client that isn't restricted to projects\n"
    "### is an administrator. The certificate and its fingerprint can't be changed.\n";

/* Returns the names that LIST has between commas. */
static json_t *split(const char *list)
{
    json_t *names = xalloc_check(json_array());

    while (*list != '\0') {
        const size_t size = strcspn(list, ",");

        xjson_append(names, json_stringn(list, size));
        list += size + (list[size] == ',');
    }
    return names;
}

/* Sets the field KEY, which has SIZE bytes, from the text VALUE. */
static int set_field(json_t *body, const char *key, size_t size, const char *value,
                     struct lbstate_error *error)
{
    const struct field *field = fields;
    json_t *json;

    while (field->name != NULL &&
           (strlen(field->name) != size || memcmp(field->name, key, size) != 0)) {
        field++;
    }
    if (field->name == NULL || field->use != FIELD_EDITED) {
        return client_fail(error, LBSTATE_INVALID,
                           "The keys are name, type, restricted, projects and description, not "
                           "\"%.*s\"",
                           (int)size, key);
    }
    if (!utf8_valid(value, strlen(value))) {
        return client_fail(error, LBSTATE_INVALID, "The value of %s isn't UTF-8", field->name);
    }
    if (field->type != FIELD_FLAG) {
        json = field->type == FIELD_TEXT ? json_string(value) : split(value);
    } else if (strcmp(value, "true") == 0 || strcmp(value, "false") == 0) {
        json = json_boolean(strcmp(value, "true") == 0);
    } else {
        return client_fail(error, LBSTATE_INVALID, "%s must be true or false", field->name);
    }
    xjson_set(body, field->name, json);
    return LBSTATE_OK;
}

/* Sets the fields of a new certificate or token from the options. BODY may be NULL after a lack of
 * memory. */
static int set_new_fields(const struct ctl *ctl, json_t *body, const char *name,
                          struct lbstate_error *error)
{
    const char *const *values = ctl->arguments->values;
    const char *const pairs[][2] = {
        {"name", name},
        {"type", values[OPTION_CLIENT_TYPE] != NULL ? values[OPTION_CLIENT_TYPE] : "client"},
        {"restricted", values[OPTION_RESTRICTED] != NULL ? "true" : "false"},
        {"projects", values[OPTION_PROJECTS]},
        {"description", values[OPTION_DESCRIPTION]},
    };
    int rv = LBSTATE_OK;

    /* Either mistake would make an administrator of somebody who is meant to be none. */
    if (values[OPTION_PROJECT] != NULL ||
        (values[OPTION_PROJECTS] != NULL && values[OPTION_RESTRICTED] == NULL)) {
        return client_fail(error, LBSTATE_INVALID,
                           "To limit the client to projects, give --restricted and --projects");
    }
    for (size_t i = 0; i < sizeof pairs / sizeof pairs[0] && rv == LBSTATE_OK; i++) {
        if (pairs[i][1] != NULL) {
            rv = set_field(body, pairs[i][0], strlen(pairs[i][0]), pairs[i][1], error);
        }
    }
    return rv;
}

/* Warns if CERTIFICATE, which is stored already, lets a tenant make networks on any uplink. */
static void warn_of_open_projects(struct ctl *ctl, const json_t *certificate)
{
    const json_t *names = json_object_get(certificate, "projects");
    struct lbstate_error error;
    json_t *projects = NULL;

    if (!member_is(certificate, "type", "client") || json_array_size(names) == 0) {
        return;
    }
    if (record_list(ctl, "/1.0/projects?recursion=1", &projects, &error) != LBSTATE_OK) {
        text_print_line(ctl->err, "Warning: The projects can't be checked", error.message);
    }
    for (size_t i = 0; i < json_array_size(projects); i++) {
        const json_t *project = json_array_get(projects, i);
        const char *name = member_text(project, "name");

        for (size_t k = 0; k < json_array_size(names); k++) {
            if (strcmp(json_string_value(json_array_get(names, k)), name) == 0 &&
                !member_is_true(json_object_get(project, "config"), "restricted")) {
                struct buffer text = {0};

                buffer_printf(&text,
                              "The project %s isn't restricted, so this client can take the "
                              "addresses of any uplink. Run `lbctl project set %s restricted=true`",
                              name, name);
                text_print_line(ctl->err, "Warning", xalloc_string(&text));
                buffer_close(&text);
            }
        }
    }
    json_decref(projects);
}

int verb_trust_add(struct ctl *ctl, struct lbstate_error *error)
{
    const char *name = ctl->arguments->words[0];
    json_t *body = xalloc_check(json_pack("{s:b}", "token", 1));
    int rv = set_new_fields(ctl, body, name, error);

    if (rv == LBSTATE_OK) {
        rv = token_create(ctl, TOKEN_OF_CLIENT, name, body, error);
    }
    if (rv == LBSTATE_OK) {
        warn_of_open_projects(ctl, body);
    }
    json_decref(body);
    return rv;
}

/* Appends the certificate in FILE. */
static int read_certificate(struct ctl *ctl, const char *file, struct buffer *pem,
                            struct lbstate_error *error)
{
    char *text = NULL;
    int rv = ctl_read_file(ctl, file, SAVED_FILE_SIZE_MAX, &text, error);

    if (rv == LBSTATE_OK && !x509_append_certificate(pem, text)) {
        rv = client_fail(error, LBSTATE_INVALID, "%s has no certificate in PEM", file);
    }
    free(text);
    return rv;
}

int verb_trust_add_certificate(struct ctl *ctl, struct lbstate_error *error)
{
    const char *file = ctl->arguments->words[0];
    const char *name = ctl->arguments->values[OPTION_NAME];
    struct buffer pem = {0};
    json_t *body = NULL;
    int rv;

    if (name == NULL && strcmp(file, "-") == 0) {
        return client_fail(error, LBSTATE_INVALID, "Standard input needs --name");
    }
    if (name == NULL) {
        name = strrchr(file, '/') != NULL ? strrchr(file, '/') + 1 : file;
    }
    rv = read_certificate(ctl, file, &pem, error);
    if (rv == LBSTATE_OK) {
        body = xalloc_check(json_pack("{s:s}", "certificate", xalloc_string(&pem)));
        rv = set_new_fields(ctl, body, name, error);
    }
    if (rv == LBSTATE_OK) {
        rv = record_send(ctl, "POST", CERTIFICATES, body, NULL, error);
    }
    if (rv == LBSTATE_OK) {
        warn_of_open_projects(ctl, body);
    }
    json_decref(body);
    buffer_close(&pem);
    return rv == LBSTATE_OK ? format_done(ctl, "Certificate ", name, " added", error) : rv;
}

static bool is_meant(const json_t *certificate, const char *word)
{
    return member_is(certificate, "name", word) ||
           (strlen(word) >= PREFIX_DIGITS_MIN &&
            strncmp(member_text(certificate, "fingerprint"), word, strlen(word)) == 0);
}

/* WORD is a name, a fingerprint or its start. LIST_PATH is where it is looked up. */
static int path_of(struct ctl *ctl, const char *list_path, const char *word, char **ret_path,
                   struct lbstate_error *error)
{
    const char *fingerprint = NULL;
    json_t *list = NULL;
    size_t n_found = 0;
    int rv;

    if (strspn(word, "0123456789abcdef") == FINGERPRINT_DIGITS) {
        return lbstate_path(ret_path, error, "1.0", "certificates", word, NULL);
    }
    rv = record_list(ctl, list_path, &list, error);
    for (size_t i = 0; i < json_array_size(list); i++) {
        if (is_meant(json_array_get(list, i), word)) {
            fingerprint = member_text(json_array_get(list, i), "fingerprint");
            n_found++;
        }
    }
    if (n_found == 1) {
        rv = lbstate_path(ret_path, error, "1.0", "certificates", fingerprint, NULL);
    } else if (rv == LBSTATE_OK) {
        rv = client_fail(error, LBSTATE_REFUSED,
                         "%s the name or fingerprint \"%.200s\". See `lbctl trust list`",
                         n_found == 0 ? "No certificate has" : "Several certificates have", word);
    }
    json_decref(list);
    return rv;
}

static int certificate_path(struct ctl *ctl, char **ret_path, struct lbstate_error *error)
{
    return path_of(ctl, LIST, ctl->arguments->words[0], ret_path, error);
}

int verb_trust_edit(struct ctl *ctl, struct lbstate_error *error)
{
    return edit_record(ctl, certificate_path, &kind, edit_notes, error);
}

int verb_trust_get_fingerprint(struct ctl *ctl, struct lbstate_error *error)
{
    const char *fingerprint;
    json_t *server;
    int rv = record_get(ctl, "/1.0", &server, NULL, error);

    if (rv != LBSTATE_OK) {
        return rv;
    }
    fingerprint = member_text(json_object_get(server, "environment"), "certificate_fingerprint");
    rv = fingerprint[0] != '\0'
             ? format_text(ctl, fingerprint, error)
             : client_fail(error, LBSTATE_REFUSED,
                           "The server shows no certificate. It has one once core.https_address "
                           "is set");
    json_decref(server);
    return rv;
}

static void write_type(struct buffer *out, const json_t *certificate)
{
    buffer_append_string(out, member_text(certificate, "type"));
}

static void write_restricted(struct buffer *out, const json_t *certificate)
{
    buffer_append_string(out, member_flag(certificate, "restricted") ? "yes" : "no");
}

static void write_projects(struct buffer *out, const json_t *certificate)
{
    list_write_texts(out, certificate, "projects");
}

static void write_fingerprint(struct buffer *out, const json_t *certificate)
{
    buffer_printf(out, "%.*s", SHOWN_DIGITS, member_text(certificate, "fingerprint"));
}

static void write_expiry(struct buffer *out, const json_t *certificate)
{
    x509_append_expiry(out, member_text(certificate, "certificate"));
}

static const struct list_column columns[] = {
    {'n', "NAME", list_write_name},
    {'t', "TYPE", write_type},
    {'r', "RESTRICTED", write_restricted},
    {'p', "PROJECTS", write_projects},
    {'d', "DESCRIPTION", list_write_description},
    {'f', "FINGERPRINT", write_fingerprint},
    {'e', "EXPIRY DATE", write_expiry},
    {'\0', NULL, NULL},
};

/* Programs rely on the fields of csv, so it has the rights only with --columns. */
static const char *default_columns(const struct ctl *ctl)
{
    if (list_is_default_csv(ctl)) {
        return "ntdfe";
    }
    return list_is_grid(ctl) ? "ntrp(d)f((e))" : "ntdferp";
}

static int compare(const void *a, const void *b)
{
    const json_t *x = *(json_t *const *)a;
    const json_t *y = *(json_t *const *)b;
    const int order = strcmp(member_text(x, "name"), member_text(y, "name"));

    return order != 0 ? order
                      : strcmp(member_text(x, "fingerprint"), member_text(y, "fingerprint"));
}

/* Returns the items of LIST in the order of their names. */
static json_t *sort(const json_t *list)
{
    const size_t n = json_array_size(list);
    json_t **items = (json_t **)xcalloc(n, sizeof(json_t *));
    json_t *sorted = xalloc_check(json_array());

    for (size_t i = 0; i < n; i++) {
        items[i] = json_array_get(list, i);
    }
    qsort((void *)items, n, sizeof(json_t *), compare);
    for (size_t i = 0; i < n; i++) {
        xjson_append(sorted, json_incref(items[i]));
    }
    free((void *)items);
    return sorted;
}

int verb_trust_list(struct ctl *ctl, struct lbstate_error *error)
{
    json_t *list = NULL;
    json_t *sorted = NULL;
    int rv = list_check(ctl, columns, error);

    if (rv == LBSTATE_OK) {
        rv = record_list(ctl, LIST, &list, error);
    }
    if (rv == LBSTATE_OK) {
        sorted = sort(list);
        rv = list_print(ctl, sorted, columns, default_columns(ctl), error);
    }
    json_decref(sorted);
    json_decref(list);
    return rv;
}

int verb_trust_list_tokens(struct ctl *ctl, struct lbstate_error *error)
{
    return token_list(ctl, TOKEN_OF_CLIENT, error);
}

/* A member without a majority shuts the client out when it gets the request, so that must be sent. */
static int path_to_remove(struct ctl *ctl, const char *word, char **ret_path,
                          struct lbstate_error *error)
{
    int rv = path_of(ctl, LIST, word, ret_path, error);

    if (ctl->remote != NULL ||
        (rv != LBSTATE_TIMEOUT && (rv == LBSTATE_OK || error->http_status != 503))) {
        return rv;
    }
    rv = path_of(ctl, LIST "&consistency=local", word, ret_path, error);
    if (rv == LBSTATE_OK) {
        text_print_line(ctl->err, "Warning",
                        "No leader answers. This member shuts the client out until it reaches one. "
                        "Remove the certificate on a member that has a majority, too");
    }
    return rv;
}

int verb_trust_remove(struct ctl *ctl, struct lbstate_error *error)
{
    return record_delete_each(ctl, 0, path_to_remove, "Certificate ", error);
}

int verb_trust_revoke_token(struct ctl *ctl, struct lbstate_error *error)
{
    return token_revoke(ctl, TOKEN_OF_CLIENT, error);
}

int verb_trust_set(struct ctl *ctl, struct lbstate_error *error)
{
    json_t *body = json_object();
    char *path = NULL;
    int rv = LBSTATE_OK;

    for (size_t i = 1; i < ctl->arguments->n_words && rv == LBSTATE_OK; i++) {
        const char *word = ctl->arguments->words[i];
        const size_t size = strcspn(word, "=");

        rv = word[size] == '='
                 ? set_field(body, word, size, word + size + 1, error)
                 : client_fail(error, LBSTATE_INVALID, "\"%s\" isn't of the form key=value", word);
    }
    if (rv == LBSTATE_OK) {
        rv = certificate_path(ctl, &path, error);
    }
    if (rv == LBSTATE_OK) {
        rv = record_send(ctl, "PATCH", path, body, NULL, error);
    }
    free(path);
    json_decref(body);
    return rv;
}

int verb_trust_show(struct ctl *ctl, struct lbstate_error *error)
{
    return record_show(ctl, certificate_path, error);
}
