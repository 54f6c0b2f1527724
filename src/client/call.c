#include "client/call.h"

#include "base/json_read.h"
#include "client/fail.h"

#include <string.h>

int client_parse(const char *text, size_t size, json_t **ret_json, struct lbstate_error *error)
{
    json_error_t reason;
    /* An administrator's SQL can store a NUL. It ends the C string, but mustn't stop every watch. */
    json_t *json = json_read(text, size, JSON_ALLOW_NUL, &reason);

    if (json != NULL) {
        *ret_json = json;
        return LBSTATE_OK;
    }
    if (json_error_code(&reason) == json_error_out_of_memory) {
        return client_no_memory(error);
    }
    return client_fail(error, LBSTATE_PROTOCOL, "The daemon's response isn't JSON: %s",
                       reason.text);
}

int client_call_for(struct lbstate_client *client, const struct lbstate_request *request,
                    bool writes, const struct shape *shape, void *ret_object,
                    struct lbstate_problem *problem)
{
    struct lbstate_response response;
    struct lbstate_error cause;
    json_t *json = NULL;
    void *object;
    int rv = client_call(client, request, writes, &response, problem);

    if (rv != LBSTATE_OK) {
        return rv;
    }
    if (ret_object != NULL) {
        rv = client_parse(response.metadata, response.metadata_size, &json, &cause);
    }
    if (json != NULL) {
        rv = shape_decode(shape, json, &object, &cause);
        if (rv == LBSTATE_OK) {
            memcpy(ret_object, &object, sizeof object);
        }
    }
    json_decref(json);
    lbstate_response_close(&response);
    if (rv == LBSTATE_OK) {
        return LBSTATE_OK;
    }
    problem->error = cause;
    return writes ? client_unknown_outcome(&problem->error, cause.message) : rv;
}
