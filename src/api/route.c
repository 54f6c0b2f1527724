#include "api/route.h"

#include <string.h>

/* Returns whether PATH matches PATTERN. Sets STARTS and SIZES to the segments at the places of {},
 * not percent-decoded. */
static bool match(const char *pattern, const char *path, const char *starts[API_PARAMS_MAX],
                  size_t sizes[API_PARAMS_MAX])
{
    size_t n = 0;

    while (*pattern != '\0') {
        if (pattern[0] == '{' && pattern[1] == '}') {
            size_t size = strcspn(path, "/");

            if (size == 0 || n == API_PARAMS_MAX) {
                return false;
            }
            starts[n] = path;
            sizes[n++] = size;
            pattern += 2;
            path += size;
        } else if (*pattern++ != *path++) {
            return false;
        }
    }
    return *path == '\0';
}

static size_t count_params(const char *pattern)
{
    size_t n = 0;

    for (const char *p = strchr(pattern, '{'); p != NULL; p = strchr(p + 1, '{')) {
        n++;
    }
    return n;
}

static api_handler handler_for(const struct route *route, const char *method)
{
    const struct {
        const char *method;
        api_handler handler;
    } table[] = {
        {"GET", route->get},     {"POST", route->post},     {"PUT", route->put},
        {"PATCH", route->patch}, {"DELETE", route->delete},
    };

    for (size_t i = 0; i < sizeof table / sizeof table[0]; i++) {
        if (strcmp(table[i].method, method) == 0) {
            return table[i].handler;
        }
    }
    return NULL;
}

enum route_result route_find(const struct route *routes, size_t n_routes, const char *method,
                             const char *path, struct arena *arena,
                             const char *params[API_PARAMS_MAX], api_handler *ret_handler,
                             const struct route **ret_route)
{
    const char *starts[API_PARAMS_MAX];
    size_t sizes[API_PARAMS_MAX];

    for (size_t i = 0; i < n_routes; i++) {
        api_handler handler;
        size_t n_params;

        if (!match(routes[i].pattern, path, starts, sizes)) {
            continue;
        }
        handler = handler_for(&routes[i], method);
        if (handler == NULL) {
            *ret_route = &routes[i];
            return ROUTE_NOT_IMPLEMENTED;
        }
        n_params = count_params(routes[i].pattern);
        for (size_t j = 0; j < n_params; j++) {
            char *decoded = arena_alloc(arena, sizes[j] + 1);

            if (decoded == NULL) {
                return ROUTE_NO_MEMORY;
            }
            if (!http_percent_decode(starts[j], sizes[j], false, decoded)) {
                return ROUTE_BAD_PATH;
            }
            params[j] = decoded;
        }
        *ret_handler = handler;
        *ret_route = &routes[i];
        return ROUTE_FOUND;
    }
    return ROUTE_NOT_FOUND;
}

bool route_allows(const struct route *route, enum api_caller caller, const char *method)
{
    return (route->callers & caller) != 0 &&
           (caller != CALLER_READER || strcmp(method, "GET") == 0);
}

enum api_caller route_caller(const struct rights *rights, bool is_get)
{
    if (rights_are_all(rights)) {
        return CALLER_REMOTE_ADMIN;
    }
    if (!is_get && rights->type == RIGHTS_REGISTRATION) {
        return CALLER_REGISTRANT;
    }
    if (!is_get) {
        return rights->type == RIGHTS_CLIENT ? CALLER_TENANT : CALLER_APPLICANT;
    }
    if (rights->type >= RIGHTS_READ_ONLY) {
        return rights->is_restricted ? CALLER_TENANT_READER : CALLER_REMOTE_READER;
    }
    return rights->type == RIGHTS_METRICS ? CALLER_METRICS : CALLER_STRANGER;
}

int route_check(const struct route *route, const struct rights *rights, bool is_get,
                struct error *error)
{
    const char *reason = "not authorized";

    if (route == NULL ? rights_are_all(rights)
                      : (route->callers & route_caller(rights, is_get)) != 0) {
        return ERROR_NONE;
    }
    if (route == NULL || (route->callers & CALLER_REMOTE_ADMIN) != 0) {
        if (rights->type == RIGHTS_READ_ONLY && (!is_get || !rights->is_restricted)) {
            reason = "Certificate is read-only";
        } else if (rights->type == RIGHTS_REGISTRATION && !is_get) {
            reason = "Certificate can only register backends";
        } else if (rights->type >= RIGHTS_READ_ONLY) {
            reason = "Certificate is restricted";
        }
    }
    return error_set(error, ERROR_FORBIDDEN, "%s", reason);
}
