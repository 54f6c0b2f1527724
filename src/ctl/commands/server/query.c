/* lbctl query: sends a request of the user's choice. */
#include "base/xalloc.h"
#include "ctl/commands/record.h"
#include "ctl/io/text.h"

#include <stdlib.h>
#include <string.h>

static bool is_method(const char *method)
{
    static const char *const methods[] = {"GET", "POST", "PUT", "PATCH", "DELETE"};

    for (size_t i = 0; i < sizeof methods / sizeof methods[0]; i++) {
        if (strcmp(method, methods[i]) == 0) {
            return true;
        }
    }
    return false;
}

static int check(const struct arguments *arguments, const char *method, struct lbstate_error *error)
{
    if (!is_method(method)) {
        return client_fail(error, LBSTATE_INVALID,
                           "--request must be GET, POST, PUT, PATCH or DELETE, not \"%s\"", method);
    }
    if (arguments->words[0][0] != '/') {
        return client_fail(error, LBSTATE_INVALID, "The path must start with /");
    }
    if (arguments->values[OPTION_PROJECT] != NULL) {
        return client_fail(error, LBSTATE_INVALID,
                           "Add ?project=NAME to the path instead of --project");
    }
    if (arguments->values[OPTION_DATA] != NULL && arguments->values[OPTION_DATA_FILE] != NULL) {
        return client_fail(error, LBSTATE_INVALID, "Give either --data or --data-file");
    }
    return LBSTATE_OK;
}

/* RET_DATA is for free(); NULL if there is none. */
static int read_data(struct ctl *ctl, char **ret_data, struct lbstate_error *error)
{
    const char *data = ctl->arguments->values[OPTION_DATA];
    const char *path = ctl->arguments->values[OPTION_DATA_FILE];

    if (path == NULL) {
        *ret_data = data != NULL ? xstrdup(data) : NULL;
        return LBSTATE_OK;
    }
    return ctl_read_file(ctl, path, LBSTATE_BODY_SIZE_MAX, ret_data, error);
}

static int check_data(const char *data, struct lbstate_error *error)
{
    json_error_t json_error;
    json_t *value = json_loads(data, JSON_DECODE_ANY, &json_error);

    if (value == NULL) {
        return client_fail(error, LBSTATE_INVALID, "The data isn't JSON: line %d: %s",
                           json_error.line, json_error.text);
    }
    json_decref(value);
    return LBSTATE_OK;
}

/* Prints nothing for an answer without data. RAW answers may be text. */
static int print_answer(struct ctl *ctl, const struct lbstate_response *response, bool raw,
                        struct lbstate_error *error)
{
    json_error_t json_error;
    json_t *value = json_loadb(response->metadata, response->metadata_size,
                               JSON_DECODE_ANY | JSON_ALLOW_NUL, &json_error);
    int rv = LBSTATE_OK;

    if (value == NULL && raw) {
        return format_lines(ctl, response->metadata, error);
    }
    if (value == NULL) {
        return client_fail(error, LBSTATE_PROTOCOL, "The answer isn't JSON: %s", json_error.text);
    }
    if (ctl->arguments->format == FORMAT_JSON) {
        rv = format_json(ctl->out, value, error);
    } else if (ctl->arguments->format == FORMAT_YAML) {
        rv = format_yaml(ctl->out, value, error);
    } else if (!json_is_null(value) && !(json_is_object(value) && json_object_size(value) == 0)) {
        rv = format_json_lines(ctl->out, value, error);
    }
    json_decref(value);
    return rv;
}

/* The metrics are text without an envelope, which the client takes for an answer of another server.
 * So this repeats the request with REQUEST->raw set, which returns the whole answer. */
static int ask(struct ctl *ctl, struct lbstate_request *request,
               struct lbstate_response *ret_response, struct lbstate_error *error)
{
    struct lbstate_error raw_error;
    int rv = lbstate_call(ctl->client, request, ret_response, error);

    if (rv != LBSTATE_PROTOCOL || request->raw || strcmp(request->method, "GET") != 0) {
        return rv;
    }
    request->raw = 1;
    if (lbstate_call(ctl->client, request, ret_response, &raw_error) != LBSTATE_OK) {
        return rv;
    }
    if (ret_response->http_status != 200) {
        lbstate_response_close(ret_response);
        return rv;
    }
    return LBSTATE_OK;
}

int verb_query_send(struct ctl *ctl, struct lbstate_error *error)
{
    const char *method = ctl->arguments->values[OPTION_REQUEST];
    struct lbstate_request request = {.method = method != NULL ? method : "GET",
                                      .path = ctl->arguments->words[0]};
    struct lbstate_response response;
    char *data = NULL;
    int rv = check(ctl->arguments, request.method, error);

    if (rv == LBSTATE_OK) {
        rv = format_record_check(ctl->arguments, error);
    }
    if (rv == LBSTATE_OK) {
        rv = read_data(ctl, &data, error);
    }
    if (rv == LBSTATE_OK && data != NULL) {
        request.body = data + text_mark_size(data, strlen(data));
        rv = check_data(request.body, error);
    }
    request.raw = ctl->arguments->values[OPTION_RAW] != NULL;
    if (rv == LBSTATE_OK) {
        rv = ask(ctl, &request, &response, error);
    }
    free(data);
    if (rv != LBSTATE_OK) {
        return rv;
    }
    rv = print_answer(ctl, &response, request.raw != 0, error);
    lbstate_response_close(&response);
    return rv;
}
