#include "ctl/commands/record.h"

#include "base/xalloc.h"
#include "client/call.h"
#include "ctl/io/json_text.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

/* An election takes less. */
#define READ_PATIENCE_MS 3000

int record_decode(const struct lbstate_response *response, json_type type, json_t **ret_value,
                  struct lbstate_error *error)
{
    json_error_t json_error;
    json_t *value = json_loadb(response->metadata, response->metadata_size,
                               JSON_DECODE_ANY | JSON_ALLOW_NUL, &json_error);

    if (value == NULL) {
        return client_fail(error, LBSTATE_PROTOCOL, "The answer isn't JSON: %s", json_error.text);
    }
    if (type == JSON_ARRAY && json_is_null(value)) {
        value = xalloc_check(json_array());
    }
    if (json_typeof(value) != type) {
        json_decref(value);
        return client_fail(error, LBSTATE_PROTOCOL, "The answer isn't a JSON %s",
                           type == JSON_ARRAY ? "list" : "record");
    }
    *ret_value = value;
    return LBSTATE_OK;
}

int record_decode_list(const struct lbstate_response *response, json_t **ret_records,
                       struct lbstate_error *error)
{
    json_t *records = NULL;
    int rv = record_decode(response, JSON_ARRAY, &records, error);

    if (rv != LBSTATE_OK) {
        return rv;
    }
    for (size_t i = 0; i < json_array_size(records); i++) {
        if (!json_is_object(json_array_get(records, i))) {
            json_decref(records);
            return client_fail(error, LBSTATE_PROTOCOL, "The answer isn't a list of records");
        }
    }
    *ret_records = records;
    return LBSTATE_OK;
}

int record_call(struct ctl *ctl, const struct lbstate_request *request, json_t **ret_object,
                struct lbstate_error *error)
{
    struct lbstate_response response;
    int rv = lbstate_call(ctl->client, request, &response, error);

    if (rv == LBSTATE_OK) {
        rv = record_decode(&response, JSON_OBJECT, ret_object, error);
        lbstate_response_close(&response);
    }
    return rv;
}

int record_read(struct ctl *ctl, const char *project, const char *path,
                struct lbstate_response *ret_response, struct lbstate_error *error)
{
    struct lbstate_request request = {.method = "GET", .project = project, .path = path};
    struct buffer local = {0};
    int rv;

    if (ctl->arguments->values[OPTION_LOCAL] != NULL) {
        buffer_printf(&local, "%s%cconsistency=local", path, strchr(path, '?') != NULL ? '&' : '?');
        request.path = xalloc_string(&local);
    }
    rv = lbstate_call(ctl->client, &request, ret_response, error);
    buffer_close(&local);
    return rv;
}

bool record_can_read(struct ctl *ctl, bool is_local)
{
    const char *path = is_local ? "/1.0/projects?consistency=local" : "/1.0/projects";
    struct lbstate_response response;
    struct lbstate_error error;

    if (record_read(ctl, NULL, path, &response, &error) != LBSTATE_OK) {
        return false;
    }
    lbstate_response_close(&response);
    return true;
}

static void on_slow_read(void *data)
{
    const struct ctl *ctl = data;

    fputs("Still waiting for the daemon. If a majority of the members is down, use --local to "
          "read this member's own copy\n",
          ctl->err);
}

void record_mention_local(struct ctl *ctl, bool is_on)
{
    const char *const *values = ctl->arguments->values;
    const bool is_wanted = is_on && values[OPTION_LOCAL] == NULL && values[OPTION_QUIET] == NULL;

    client_set_patience(ctl->client, (struct client_patience){
                                         READ_PATIENCE_MS, is_wanted ? on_slow_read : NULL, ctl});
}

int record_list(struct ctl *ctl, const char *path, json_t **ret_records,
                struct lbstate_error *error)
{
    struct lbstate_response response = {0};
    int rv = record_read(ctl, NULL, path, &response, error);

    if (rv == LBSTATE_OK) {
        rv = record_decode_list(&response, ret_records, error);
        lbstate_response_close(&response);
    }
    return rv;
}

int record_get(struct ctl *ctl, const char *path, json_t **ret_record, char **ret_etag,
               struct lbstate_error *error)
{
    struct lbstate_response response = {0};
    int rv = record_read(ctl, NULL, path, &response, error);

    if (rv != LBSTATE_OK) {
        return rv;
    }
    rv = record_decode(&response, JSON_OBJECT, ret_record, error);
    if (rv == LBSTATE_OK && ret_etag != NULL) {
        *ret_etag = response.etag;
        response.etag = NULL;
    }
    lbstate_response_close(&response);
    return rv;
}

int record_get_v2(struct ctl *ctl, const char *project, const char *path, json_t **ret_object,
                  char **ret_etag, struct lbstate_error *error)
{
    struct lbstate_response response;
    int rv = record_read(ctl, project, path, &response, error);
    /* A 503 that passes mustn't be taken for an old cluster. That refuses /2.0 again and again,
     * while it serves /1.0. */
    bool serves_v1 =
        rv == LBSTATE_REFUSED && error->http_status == 503 && record_can_read(ctl, false);

    if (serves_v1) {
        rv = record_read(ctl, project, path, &response, error);
    }
    *ret_object = NULL;
    if (rv == LBSTATE_OK) {
        rv = record_decode(&response, JSON_OBJECT, ret_object, error);
        if (rv == LBSTATE_OK && ret_etag != NULL) {
            *ret_etag = response.etag;
            response.etag = NULL;
        }
        lbstate_response_close(&response);
    } else if (rv == LBSTATE_REFUSED &&
               (error->http_status == 404 || (error->http_status == 503 && serves_v1))) {
        rv = LBSTATE_OK;
    }
    return rv;
}

void record_path_to_v2(char *path)
{
    assert(strncmp(path, "/1.0/", strlen("/1.0/")) == 0 ||
           strncmp(path, "/2.0/", strlen("/2.0/")) == 0);
    path[1] = '2';
}

int record_get_to_print(struct ctl *ctl, record_path make_path, json_t **ret_record,
                        struct lbstate_error *error)
{
    char *path;
    int rv = format_record_check(ctl->arguments, error);

    if (rv == LBSTATE_OK) {
        rv = make_path(ctl, &path, error);
    }
    if (rv != LBSTATE_OK) {
        return rv;
    }
    rv = record_get(ctl, path, ret_record, NULL, error);
    free(path);
    return rv;
}

int record_show(struct ctl *ctl, record_path make_path, struct lbstate_error *error)
{
    json_t *record = NULL;
    int rv = record_get_to_print(ctl, make_path, &record, error);

    if (rv == LBSTATE_OK) {
        rv = format_record(ctl, record, error);
        json_decref(record);
    }
    return rv;
}

int record_info(struct ctl *ctl, record_path make_path, record_print print,
                struct lbstate_error *error)
{
    enum format format = ctl->arguments->format;
    json_t *record = NULL;
    char *path;
    int rv = make_path(ctl, &path, error);

    if (rv != LBSTATE_OK) {
        return rv;
    }
    rv = record_get(ctl, path, &record, NULL, error);
    free(path);
    if (rv != LBSTATE_OK) {
        return rv;
    }
    rv = format == FORMAT_JSON || format == FORMAT_YAML ? format_record(ctl, record, error)
                                                        : print(ctl, record, error);
    json_decref(record);
    return rv;
}

char *record_text(const json_t *record)
{
    return xalloc_check(json_text(record, JSON_COMPACT));
}

int record_send(struct ctl *ctl, const char *method, const char *path, const json_t *record,
                const char *if_match, struct lbstate_error *error)
{
    struct lbstate_request request = {.method = method, .path = path, .if_match = if_match};
    struct lbstate_response response;
    char *body = record != NULL ? record_text(record) : NULL;
    int rv;

    request.body = body;
    rv = lbstate_call(ctl->client, &request, &response, error);
    if (rv == LBSTATE_OK) {
        lbstate_response_close(&response);
    }
    free(body);
    return rv;
}

static int delete_one(struct ctl *ctl, record_path_of make_path, const char *kind, const char *name,
                      struct lbstate_error *error)
{
    char *path;
    int rv = make_path(ctl, name, &path, error);

    if (rv != LBSTATE_OK) {
        return rv;
    }
    rv = record_send(ctl, "DELETE", path, NULL, NULL, error);
    free(path);
    return rv == LBSTATE_OK ? format_done(ctl, kind, name, " deleted", error) : rv;
}

/* After such an error, all further requests would fail, too. */
static bool is_hopeless(int code)
{
    return code == LBSTATE_UNREACHABLE || code == LBSTATE_TIMEOUT || code == LBSTATE_NO_MEMORY;
}

int record_delete_each(struct ctl *ctl, size_t first, record_path_of make_path, const char *kind,
                       struct lbstate_error *error)
{
    const struct arguments *arguments = ctl->arguments;
    int worst = LBSTATE_OK;
    int rv = LBSTATE_OK;

    for (size_t i = first; i < arguments->n_words; i++) {
        if (arguments->words[i][0] == '\0') {
            return client_fail(error, LBSTATE_INVALID, "A name is empty");
        }
    }
    if (arguments->n_words == first + 1) {
        return delete_one(ctl, make_path, kind, arguments->words[first], error);
    }
    for (size_t i = first; i < arguments->n_words; i++) {
        const char *name = arguments->words[i];

        rv = is_hopeless(rv) ? client_fail(error, (enum lbstate_code)rv, "Not attempted")
                             : delete_one(ctl, make_path, kind, name, error);
        if (rv != LBSTATE_OK) {
            fflush(ctl->out);
            ctl_print_error(ctl, name, error);
            ctl->error_printed = true;
        }
        if (ctl_exit_of((enum lbstate_code)rv) > ctl_exit_of((enum lbstate_code)worst)) {
            worst = rv;
        }
    }
    return worst;
}

int record_rename(struct ctl *ctl, record_path make_path, const char *kind,
                  struct lbstate_error *error)
{
    struct buffer message = {0};
    json_t *body;
    char *path;
    int rv = make_path(ctl, &path, error);

    if (rv != LBSTATE_OK) {
        return rv;
    }
    body = xalloc_check(json_pack("{s:s}", "name", ctl->arguments->words[1]));
    rv = record_send(ctl, "POST", path, body, NULL, error);
    json_decref(body);
    free(path);
    if (rv != LBSTATE_OK) {
        return rv;
    }
    buffer_printf(&message, "%s%s renamed to ", kind, ctl->arguments->words[0]);
    rv = format_done(ctl, xalloc_string(&message), ctl->arguments->words[1], "", error);
    buffer_close(&message);
    return rv;
}

static int show_key(struct ctl *ctl, const json_t *record, const char *key,
                    struct lbstate_error *error)
{
    bool is_property = ctl->arguments->values[OPTION_PROPERTY] != NULL;
    const json_t *value =
        json_object_get(is_property ? record : json_object_get(record, "config"), key);

    if (value == NULL && is_property) {
        return client_fail(error, LBSTATE_REFUSED, "The property \"%s\" does not exist", key);
    }
    if (value == NULL) {
        return LBSTATE_OK;
    }
    if (ctl->arguments->format == FORMAT_JSON) {
        return format_json(ctl->out, value, error);
    }
    return json_is_string(value) ? format_text(ctl, json_string_value(value), error)
                                 : format_yaml(ctl->out, value, error);
}

int record_show_key(struct ctl *ctl, record_path make_path, size_t key_word,
                    struct lbstate_error *error)
{
    json_t *record = NULL;
    int rv = record_get_to_print(ctl, make_path, &record, error);

    if (rv == LBSTATE_OK) {
        rv = show_key(ctl, record, ctl->arguments->words[key_word], error);
        json_decref(record);
    }
    return rv;
}
