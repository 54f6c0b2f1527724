#include "api/openapi.h"

#include "api/handlers.h"
#include "api/query.h"
#include "api/response.h"

#include <string.h>

void handle_openapi_get(struct api_call *call)
{
    static const struct http_header type = {"Content-Type", "application/json"};
    struct error error;

    if (query_check(call->http, "project", &error) != ERROR_NONE) {
        response_error(call, &error);
    } else {
        http_respond(call->http, 200, &type, 1, openapi_text, strlen(openapi_text));
    }
}
