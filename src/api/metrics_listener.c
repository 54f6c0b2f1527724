#include "api/metrics_listener.h"

#include "api/dispatch.h"

#include <string.h>

/* Few clients scrape metrics. Low limits leave enough resources for clients of the API. */
#define CLIENTS_MAX 32
#define MEMORY_MAX  (16 * 1024 * 1024)

static void refuse(struct http_request *http, unsigned status, const char *text)
{
    static const struct http_header headers[] = {{"Content-Type", "text/plain"}, {"Allow", "GET"}};

    http_respond(http, status, headers, status == 405 ? 2 : 1, text, strlen(text));
}

static void handle(struct http_request *http, void *data)
{
    if (strcmp(http->path, "/metrics") != 0 && strcmp(http->path, "/1.0/metrics") != 0) {
        refuse(http, 404, "Only /metrics is served here\n");
    } else if (strcmp(http->method, "GET") != 0) {
        refuse(http, 405, "Metrics can only be read\n");
    } else {
        http->path = "/1.0/metrics";
        http->n_parameters = 0;
        api_handle(http, data);
    }
}

int metrics_listener_start(struct api *api, int fd, struct http_server **ret_server,
                           struct error *error)
{
    struct http_server_options options = {
        .loop = api->loop, .limits = HTTP_LIMITS_DEFAULT, .handler = handle, .data = api};

    options.limits.connections = CLIENTS_MAX;
    options.limits.memory_size = MEMORY_MAX;
    options.limits.body_size = 0;
    return http_server_listen(&options, fd, ret_server, error);
}
