#include "api/api.h"

#include "api/response.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

struct http_limits api_http_limits(void)
{
    struct http_limits limits = HTTP_LIMITS_DEFAULT;

    /* A record of the largest size needs room for the operation around it. */
    limits.large_body_path = "/2.0/transactions";
    limits.large_body_size = limits.body_size + (size_t)64 * 1024;
    return limits;
}

void api_fail(struct api_call *call, enum error_code code, const char *format, ...)
{
    struct error error;
    va_list args;

    va_start(args, format);
    error_setv(&error, code, format, args);
    va_end(args);
    response_error(call, &error);
}

void *api_alloc(struct api_call *call, size_t size)
{
    void *memory = arena_calloc(&call->http->arena, 1, size);

    if (memory == NULL) {
        api_fail(call, ERROR_NO_MEMORY, "Out of memory");
    }
    return memory;
}

bool api_is_clustered(const struct api *api)
{
    return api->cluster != NULL && cluster_enabled(api->cluster);
}

const char *api_location(const struct api *api)
{
    return api_is_clustered(api) ? cluster_own_name(api->cluster) : "none";
}

uint64_t api_target_id(const struct api_call *call)
{
    const struct http_peer *peer = &call->http->peer;
    const char *target = http_query_get(call->http, "target");
    struct cluster *cluster = call->api->cluster;
    const struct directory *directory;
    const struct directory_member *member;
    uint64_t id;

    if (cluster == NULL) {
        return 0;
    }
    directory = cluster_directory(cluster);
    member = target == NULL ? NULL : directory_by_name(directory, target);
    id = member != NULL                   ? member->id
         : peer->kind == HTTP_PEER_MEMBER ? peer->member_id
                                          : cluster_own_id(cluster);
    directory_free(directory);
    return id;
}

struct change_reader *api_change_log(struct api *api)
{
    api->change_log.store = api->store;
    return &api->change_log;
}

bool api_is_patch(const struct api_call *call)
{
    return strcmp(call->http->method, "PATCH") == 0;
}

bool api_is_recursive(const struct api_call *call)
{
    const char *text = http_query_get(call->http, "recursion");
    char *end;
    long value;

    if (text == NULL || *text == '\0') {
        return false;
    }
    errno = 0;
    value = strtol(text, &end, 10);
    return errno == 0 && *end == '\0' && value > 0;
}
