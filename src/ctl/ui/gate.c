#include "ctl/ui/gate.h"

#include "base/json_read.h"
#include "http/response.h"

#include <assert.h>
#include <fnmatch.h>
#include <stdio.h>
#include <string.h>

/* Browsers don't keep the cookies of ports apart, so the name has the port. */
#define COOKIE_PREFIX "lbstate_%u="
#define HTTP_PORT     80

/* 400 days, the most that browsers allow. */
#define COOKIE_LIFETIME "; Max-Age=34560000"

static bool has_member(const json_t *object, const char *key, const char *value)
{
    const char *found = json_string_value(json_object_get(object, key));

    return found != NULL && strcmp(found, value) == 0;
}

/* Such a transaction can do no more than PATCH. With duplicate keys, lbstated might read another
 * value than this function. */
static bool only_patches_load_balancers(const struct http_request *request)
{
    json_t *body = request->body_size == 0
                       ? NULL
                       : json_read(request->body, request->body_size, JSON_REJECT_DUPLICATES, NULL);
    const json_t *operations = json_object_get(body, "operations");
    bool is_so = json_object_size(body) == 1 && json_array_size(operations) > 0;

    for (size_t i = 0; is_so && i < json_array_size(operations); i++) {
        const json_t *operation = json_array_get(operations, i);

        is_so =
            has_member(operation, "op", "patch") && has_member(operation, "kind", "load-balancer");
    }
    json_decref(body);
    return is_so;
}

/* What the page needs. Whoever gets the token can do no more. */
static const struct {
    const char *method;
    const char *path;
    bool (*has_allowed_body)(const struct http_request *request); /* NULL: any. */
} allowed[] = {
    {"GET", "/ui/*", NULL},
    {"GET", "/1.0/cluster", NULL},
    {"GET", "/2.0", NULL},
    {"GET", "/2.0/history", NULL},
    {"GET", "/2.0/watch", NULL},
    {"GET", "/internal/traffic/status", NULL},
    {"GET", "/internal/traffic/members/*/addresses/*/backends", NULL},
    {"PATCH", "/2.0/networks/*/load-balancers/*", NULL},
    {"POST", "/2.0/transactions", only_patches_load_balancers},
};

static const char *const passed_headers[] = {"Content-Type", "If-Match", "Lbstate-Keep-Schema",
                                             "Lbstate-Timeout-Ms"};

void gate_write_link(const struct gate *gate, struct buffer *out)
{
    buffer_printf(out, "http://127.0.0.1:%u/ui/?token=%s", gate->port, gate->token);
}

void gate_write_text(struct buffer *out, unsigned status, const char *message)
{
    static const struct http_header headers[] = {{"Content-Type", "text/plain; charset=utf-8"},
                                                 {"X-Content-Type-Options", "nosniff"}};

    if (http_response_head(out, status, headers, 2, strlen(message) + 1, HTTP_CLOSE)) {
        buffer_printf(out, "%s\n", message);
    }
}

static bool refuse(struct buffer *out, unsigned status, const char *message)
{
    gate_write_text(out, status, message);
    return false;
}

/* The time doesn't tell how many digits are right. */
static bool is_token(const struct gate *gate, const char *text, size_t size)
{
    volatile unsigned difference = 0;

    if (size != GATE_TOKEN_SIZE) {
        return false;
    }
    for (size_t i = 0; i < size; i++) {
        difference = difference | (unsigned char)(gate->token[i] ^ text[i]);
    }
    return difference == 0;
}

static bool has_cookie(const struct gate *gate, const struct http_request *request)
{
    const char *cookie = http_header_get(request, "Cookie");
    char prefix[32];
    size_t prefix_size = (size_t)snprintf(prefix, sizeof prefix, COOKIE_PREFIX, gate->port);

    while (cookie != NULL && *cookie != '\0') {
        size_t size = strcspn(cookie, ";");

        if (strncmp(cookie, prefix, prefix_size) == 0 &&
            is_token(gate, cookie + prefix_size, size - prefix_size)) {
            return true;
        }
        cookie += size + strspn(cookie + size, "; ");
    }
    return false;
}

static bool is_own_host(const struct gate *gate, const char *host)
{
    static const char *const names[] = {"127.0.0.1", "localhost"};

    for (size_t i = 0; host != NULL && i < sizeof names / sizeof names[0]; i++) {
        char own[32];

        snprintf(own, sizeof own, "%s:%u", names[i], gate->port);
        if (strcmp(host, own) == 0 || (gate->port == HTTP_PORT && strcmp(host, names[i]) == 0)) {
            return true;
        }
    }
    return false;
}

/* A browser sends Origin with each write, and Sec-Fetch-Site with each request. */
static bool is_from_own_page(const struct http_request *request, const char *host)
{
    static const char scheme[] = "http://";
    const char *origin = http_header_get(request, "Origin");
    const char *site = http_header_get(request, "Sec-Fetch-Site");

    if (site != NULL && strcmp(site, "same-origin") != 0 && strcmp(site, "none") != 0) {
        return false;
    }
    if (origin == NULL) {
        return strcmp(request->method, "GET") == 0;
    }
    return strncmp(origin, scheme, strlen(scheme)) == 0 &&
           strcmp(origin + strlen(scheme), host) == 0;
}

static bool is_allowed(const struct http_request *request)
{
    for (size_t i = 0; i < sizeof allowed / sizeof allowed[0]; i++) {
        if (strcmp(allowed[i].method, request->method) == 0 &&
            fnmatch(allowed[i].path, request->path, FNM_PATHNAME) == 0) {
            return allowed[i].has_allowed_body == NULL || allowed[i].has_allowed_body(request);
        }
    }
    return false;
}

/* Not a redirect: after a link on another site, a browser would follow that without the cookie. */
static void write_login(const struct gate *gate, struct buffer *out)
{
    char cookie[128];
    const struct http_header headers[] = {
        {"Set-Cookie", cookie},        {"Refresh", "0; url=/ui/"},
        {"Content-Type", "text/html"}, {"Referrer-Policy", "no-referrer"},
        {"Cache-Control", "no-store"},
    };
    bool is_valid;

    snprintf(cookie, sizeof cookie, COOKIE_PREFIX "%s; Path=/; HttpOnly; SameSite=Strict%s",
             gate->port, gate->token, gate->keeps_token ? COOKIE_LIFETIME : "");
    is_valid =
        http_response_head(out, 200, headers, sizeof headers / sizeof headers[0], 0, HTTP_CLOSE);
    assert(is_valid);
    (void)is_valid;
}

/* The parser has refused line breaks in the target and in the headers. */
static void write_request(const struct http_request *request, struct buffer *out)
{
    buffer_printf(out, "%s %s HTTP/1.1\r\nHost: lbstate\r\nConnection: close\r\n", request->method,
                  request->target);
    for (size_t i = 0; i < sizeof passed_headers / sizeof passed_headers[0]; i++) {
        const char *value = http_header_get(request, passed_headers[i]);

        if (value != NULL) {
            buffer_printf(out, "%s: %s\r\n", passed_headers[i], value);
        }
    }
    buffer_printf(out, "Content-Length: %zu\r\n\r\n", request->body_size);
    buffer_append(out, request->body, request->body_size);
}

bool gate_pass(const struct gate *gate, const struct http_request *request, struct buffer *out)
{
    const char *host = http_header_get(request, "Host");
    const char *token = http_query_get(request, "token");

    if (!is_own_host(gate, host)) {
        return refuse(out, 403, "The host must be 127.0.0.1 or localhost, with lbctl's port");
    }
    if (token != NULL ? !is_token(gate, token, strlen(token)) : !has_cookie(gate, request)) {
        return refuse(out, 403, "Open the link that the running lbctl ui has printed");
    }
    if (token != NULL) {
        write_login(gate, out);
        return false;
    }
    if (!is_from_own_page(request, host)) {
        return refuse(out, 403, "Only lbstate's own page may send requests here");
    }
    /* Only lbctl knows this name, by which the user tells the pages of several clusters apart. */
    if (gate->remote != NULL && strcmp(request->path, "/ui/remote") == 0) {
        gate_write_text(out, 200, gate->remote);
        return false;
    }
    if (!is_allowed(request)) {
        return refuse(out, 404, "lbctl ui serves only the page /ui/");
    }
    write_request(request, out);
    return true;
}
