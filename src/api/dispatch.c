#include "api/dispatch.h"

#include "api/https.h"
#include "api/records/collection.h"
#include "api/relay/relay.h"
#include "api/requestor.h"
#include "api/response.h"
#include "api/route.h"
#include "api/trust.h"
#include "api/trust_confirm.h"
#include "api/url.h"
#include "base/log.h"
#include "rules/records/project.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

/* -- Waiting for a user's name --------------------------------------------- */

/* The lookup's thread can't wake the loop, because it may outlive the loop. So the loop polls. */
#define POLL_MS 2

/* Lives in the arena of the call. */
struct wait {
    uv_timer_t timer;
    struct api_call *call;
    void (*proceed)(struct api_call *call);
    bool is_client_gone;
};

static void on_closed(uv_handle_t *timer)
{
    const struct wait *wait = timer->data;
    struct api_call *call = wait->call;

    call->http->data = call;
    call->http->on_gone = NULL;
    if (wait->is_client_gone) {
        api_fail(call, ERROR_CANCELED, "The client has disconnected");
    } else {
        wait->proceed(call);
    }
}

static void on_timer(uv_timer_t *timer)
{
    const struct wait *wait = timer->data;

    if (wait->is_client_gone || !requestor_is_pending(wait->call->http)) {
        uv_close((uv_handle_t *)timer, on_closed);
    }
}

static void on_gone(struct http_request *http)
{
    struct wait *wait = http->data;

    wait->is_client_gone = true;
}

/* Calls PROCEED once the name of CALL's requestor is cached: usually before it returns, at the
 * latest after USER_WAIT_MS. Answers the call instead if its client disconnects meanwhile, or if
 * there is no memory. */
static void user_wait(struct api_call *call, void (*proceed)(struct api_call *call))
{
    struct wait *wait;

    if (!requestor_is_pending(call->http)) {
        proceed(call);
        return;
    }
    wait = api_alloc(call, sizeof *wait);
    if (wait == NULL) {
        return;
    }
    *wait = (struct wait){.timer.data = wait, .call = call, .proceed = proceed};
    call->http->data = wait;
    call->http->on_gone = on_gone;
    uv_timer_init(call->api->loop, &wait->timer);
    uv_timer_start(&wait->timer, on_timer, POLL_MS, POLL_MS);
}

/* -- Dispatching ----------------------------------------------------------- */

/* Appends TEXT, escaped for HTML as Go does. */
static void append_html(struct buffer *buffer, const char *text)
{
    for (; *text != '\0'; text++) {
        switch (*text) {
        case '&':
            buffer_append_string(buffer, "&amp;");
            break;
        case '<':
            buffer_append_string(buffer, "&lt;");
            break;
        case '>':
            buffer_append_string(buffer, "&gt;");
            break;
        case '"':
        case '\'':
            buffer_printf(buffer, "&#%d;", *text);
            break;
        default:
            buffer_append_char(buffer, *text);
            break;
        }
    }
}

/* Redirects a path that isn't clean, as Go's ServeMux does. Returns false if the path is clean. */
static bool redirect_to_clean_path(struct api_call *call)
{
    struct http_request *http = call->http;
    struct http_header headers[] = {{"Content-Type", "text/html; charset=utf-8"},
                                    {"Location", NULL}};
    struct buffer body = {0};
    char *clean;

    if (strstr(http->path, "//") == NULL && strstr(http->path, "/.") == NULL) {
        return false;
    }
    clean = url_clean_path(&http->arena, http->path);
    if (clean != NULL && strcmp(clean, http->path) == 0) {
        return false;
    }
    if (clean != NULL && http->query[0] != '\0') {
        clean = arena_printf(&http->arena, "%s?%s", clean, http->query);
    }
    if (clean == NULL) {
        api_fail(call, ERROR_NO_MEMORY, "Out of memory");
        return true;
    }
    headers[1].value = clean;
    buffer_append_string(&body, "<a href=\"");
    append_html(&body, clean);
    buffer_append_string(&body, "\">Temporary Redirect</a>.\n\n");
    http_respond_take(http, 307, headers, 2, &body);
    return true;
}

static bool is_known_method(const char *method)
{
    static const char *const known[] = {"GET", "POST", "PUT", "PATCH", "DELETE"};

    for (size_t i = 0; i < sizeof known / sizeof known[0]; i++) {
        if (strcmp(method, known[i]) == 0) {
            return true;
        }
    }
    return false;
}

static bool is_write(const char *method)
{
    return strcmp(method, "GET") != 0 && strcmp(method, "OPTIONS") != 0;
}

/* True: the request comes from a page of another site, open in a browser on this machine. */
static bool is_cross_site(const struct http_request *http)
{
    const char *site = http_header_get(http, "Sec-Fetch-Site");

    return site != NULL && (strcmp(site, "cross-site") == 0 || strcmp(site, "same-site") == 0);
}

/* The same for a browser that has a client's certificate. Old ones don't send Sec-Fetch-Site, and none
 * does for a WebSocket. A proxy such as `incus webui` serves its page without TLS. */
static bool has_other_origin(const struct http_request *http)
{
    const char *origin =
        http->peer.kind == HTTP_PEER_REMOTE ? http_header_get(http, "Origin") : NULL;
    const char *host;
    const char *rest;

    if (origin == NULL) {
        return false;
    }
    host = http_header_get(http, "Host");
    rest = strstr(origin, "://");
    return host == NULL || rest == NULL || strcasecmp(rest + strlen("://"), host) != 0;
}

/* True: the request needs the store. The metrics must be available when the daemon doesn't become
 * ready. */
static bool needs_store(const struct api_call *call)
{
    const char *path = call->http->path;

    return call->is_v2 || (url_is_within(path, "/1.0") && strcmp(path, "/1.0/metrics") != 0);
}

/* Checks that the client may make this request. If it has no route, administrators and members learn
 * what is wrong with it. ERROR_FORBIDDEN. */
static int check_caller(const struct api_call *call, struct error *error)
{
    const struct route *route = call->route;
    const char *reason = "Only members of the cluster can send this request";

    if (call->http->peer.kind == HTTP_PEER_REMOTE) {
        return route_check(route, call->rights, call->is_get, error);
    }
    if (route != NULL ? route_allows(route, call->caller, call->http->method)
                      : call->caller == CALLER_ADMIN || call->caller == CALLER_MEMBER) {
        return ERROR_NONE;
    }
    if (call->caller == CALLER_READER) {
        reason = "This socket can only be used to read and watch projects, networks, load "
                 "balancers, forwards and floating addresses";
    } else if (call->caller == CALLER_TOKEN) {
        reason = "A join token can only be used to join";
    }
    return error_set(error, ERROR_FORBIDDEN, "%s", reason);
}

/* True: target= names an unknown cluster member. Any known member is accepted, because all members
 * have the same records. Without a cluster target= is ignored, as in Incus. */
static bool has_unknown_target(struct api_call *call)
{
    const char *target;
    const struct directory *directory;
    bool unknown;

    if (!api_is_clustered(call->api) || strncmp(call->http->path, "/1.0", 4) != 0) {
        return false;
    }
    target = http_query_get(call->http, "target");
    if (target == NULL || *target == '\0') {
        return false;
    }
    directory = cluster_directory(call->api->cluster);
    unknown = directory_by_name(directory, target) == NULL;
    directory_free(directory);
    return unknown;
}

/* Answers that the store takes no requests. If another member relayed the request, the answer makes
 * that member look for another leader. */
static void respond_unavailable(struct api_call *call, const char *message)
{
    if (relay_is_relayed(call->http)) {
        response_not_leader(call, false);
    } else {
        api_fail(call, ERROR_UNAVAILABLE, "%s", message);
    }
}

static void respond_wrong_method(struct api_call *call, const struct route *route)
{
    char allowed[sizeof "GET, HEAD, POST, PUT, PATCH, DELETE, OPTIONS"];

    snprintf(allowed, sizeof allowed, "%s%s%s%s%sOPTIONS", route->get != NULL ? "GET, HEAD, " : "",
             route->post != NULL ? "POST, " : "", route->put != NULL ? "PUT, " : "",
             route->patch != NULL ? "PATCH, " : "", route->delete != NULL ? "DELETE, " : "");
    response_wrong_method(call, allowed);
}

static void dispatch(struct api_call *call, enum route_result result, const struct route *route,
                     api_handler handler)
{
    struct http_request *http = call->http;

    switch (result) {
    case ROUTE_FOUND:
        call->collection = route->collection;
        if (route->collection != NULL) {
            call->min_schema = record_describe(route->collection->kind)->schema;
        }
        handler(call);
        break;
    case ROUTE_NOT_FOUND:
        api_fail(call, ERROR_NOT_FOUND, "not found");
        break;
    case ROUTE_NOT_IMPLEMENTED:
        if (call->is_v2) {
            respond_wrong_method(call, route);
        } else if (is_known_method(http->method)) {
            api_fail(call, ERROR_NOT_IMPLEMENTED, "not implemented");
        } else {
            api_fail(call, ERROR_NOT_FOUND, "Method \"%s\" not found", http->method);
        }
        break;
    case ROUTE_NO_MEMORY:
        api_fail(call, ERROR_NO_MEMORY, "Out of memory");
        break;
    case ROUTE_BAD_PATH:
        api_fail(call, ERROR_INVALID, "The path has an invalid percent-encoding");
        break;
    }
}

/* Sets call->route. RET_ROUTE is also set if it has no handler for the method. */
static enum route_result find_route(struct api_call *call, const struct route **ret_route,
                                    api_handler *ret_handler)
{
    struct http_request *http = call->http;
    enum route_result result = route_find(api_routes, api_n_routes, http->method, http->path,
                                          &http->arena, call->params, ret_handler, ret_route);

    call->route = result == ROUTE_FOUND ? *ret_route : NULL;
    return result;
}

/* Refuses the call, or passes it to its handler. */
static void admit(struct api_call *call)
{
    struct http_request *http = call->http;
    const struct api *api = call->api;
    const struct route *route = NULL;
    api_handler handler = NULL;
    enum route_result result = find_route(call, &route, &handler);
    struct error error;

    if (http->peer.kind == HTTP_PEER_REMOTE) {
        call->caller = route_caller(call->rights, call->is_get);
    }
    if (is_cross_site(http)) {
        api_fail(call, ERROR_FORBIDDEN, "Forbidden Sec-Fetch-Site header value");
    } else if (has_other_origin(http)) {
        api_fail(call, ERROR_FORBIDDEN, "Forbidden Origin header value");
    } else if ((result != ROUTE_NO_MEMORY && check_caller(call, &error) != ERROR_NONE) ||
               https_check_quota(call, &error) != ERROR_NONE) {
        response_error(call, &error);
    } else if (strcmp(http->method, "OPTIONS") == 0) {
        http_respond(http, 200, NULL, 0, NULL, 0);
    } else if (redirect_to_clean_path(call)) {
        return;
    } else if (api->stopping && is_write(http->method)) {
        respond_unavailable(call, "lbstate is shutting down");
    } else if (!api->ready && needs_store(call)) {
        respond_unavailable(call, "Daemon is starting up");
    } else if (has_unknown_target(call)) {
        api_fail(call, ERROR_NOT_FOUND, "Cluster member not found");
    } else {
        dispatch(call, result, route, handler);
    }
}

static bool is_local_read(const struct api_call *call)
{
    const char *consistency = call->is_get ? http_query_get(call->http, "consistency") : NULL;

    return consistency != NULL && strcmp(consistency, "local") == 0;
}

/* Finds the rights of a client of HTTPS. This member's knowledge may lag, so it alone refuses only a
 * local read. */
static void identify(struct api_call *call)
{
    const struct route *route = NULL;
    api_handler handler;
    struct error error;

    (void)find_route(call, &route, &handler);
    if (call->fingerprint[0] == '\0' || (call->route != NULL && call->route->ignores_rights)) {
        admit(call);
        return;
    }
    if (!call->api->ready || call->api->trust == NULL) {
        api_fail(call, ERROR_UNAVAILABLE, "%s",
                 call->api->stopping ? "lbstate is shutting down" : "Daemon is starting up");
        return;
    }
    call->rights = trust_get(call->api, call->fingerprint, &call->http->arena);
    if (call->rights == NULL ||
        (!is_local_read(call) &&
         (call->rights->type == RIGHTS_NONE ||
          (call->route != NULL && call->route->confirms_rights) ||
          route_check(call->route, call->rights, call->is_get, &error) != ERROR_NONE))) {
        trust_confirm(call, admit);
    } else {
        admit(call);
    }
}

/* False: the call has been answered. A relayed call keeps these empty rights, because its member has
 * admitted it. Here only the transaction checks it, after it has looked the id up: a write that was
 * applied must not be refused when it is repeated. */
static bool take_remote_client(struct api_call *call)
{
    struct requestor requestor;

    requestor_get(call->http, &requestor);
    call->rights = &rights_none;
    call->fingerprint = arena_strdup(&call->http->arena, requestor.username);
    if (call->fingerprint == NULL) {
        api_fail(call, ERROR_NO_MEMORY, "Out of memory");
        return false;
    }
    return true;
}

static void handle(struct api *api, struct http_request *http, enum api_caller caller)
{
    struct api_call *call = arena_calloc(&http->arena, 1, sizeof *call);
    static const char no_memory[] = "Out of memory\n";
    static const struct http_header retry_after[] = {{"Retry-After", "1"}};
    const char *project;

    if (call == NULL) {
        http_respond(http, 503, retry_after, 1, no_memory, sizeof no_memory - 1);
        return;
    }
    http->data = call;
    call->api = api;
    call->http = http;
    call->caller = caller;
    call->is_get = strcmp(http->method, "GET") == 0;
    call->is_v2 = url_is_within(http->path, "/2.0");
    project = http_query_get(http, "project");
    call->project = project == NULL || *project == '\0' ? PROJECT_DEFAULT : project;
    log_event(LOG_LEVEL_DEBUG, "api", "Request", LOG_TEXT("method", http->method),
              LOG_TEXT("path", http->path), LOG_INTEGER("uid", http->peer.uid),
              LOG_INTEGER("pid", http->peer.pid), LOG_TEXT("member", http->peer.name));
    if (requestor_is_remote(http) && !take_remote_client(call)) {
        return;
    }
    if (http->peer.kind == HTTP_PEER_REMOTE) {
        identify(call);
    } else if (is_write(http->method) || strcmp(http->path, "/1.0") == 0) {
        /* Events of writes and the server's description have the user's name. */
        user_wait(call, admit);
    } else {
        admit(call);
    }
}

void api_handle(struct http_request *http, void *data)
{
    static const enum api_caller callers[] = {
        [HTTP_PEER_LOCAL] = CALLER_ADMIN,
        [HTTP_PEER_MEMBER] = CALLER_MEMBER,
        [HTTP_PEER_TOKEN] = CALLER_TOKEN,
        [HTTP_PEER_REMOTE] = CALLER_APPLICANT,
    };

    handle(data, http, callers[http->peer.kind]);
}

void api_handle_reader(struct http_request *http, void *data)
{
    handle(data, http, CALLER_READER);
}
