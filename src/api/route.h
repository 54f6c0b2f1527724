/* route.h - finds the handler for a method and a path, and says who may call it. */
#ifndef LBSTATE_API_ROUTE_H
#define LBSTATE_API_ROUTE_H

#include "api/api.h"

typedef void (*api_handler)(struct api_call *call);

struct route {
    const char *pattern; /* "/1.0/networks/{}": {} is one segment, percent-decoded. */
    unsigned callers;    /* Bits of enum api_caller. All other clients get 403. */
    const struct collection *collection; /* For the handlers of collection.h; else NULL. */
    api_handler get;                     /* NULL: the answer is 501; 405 in /2.0. */
    api_handler post;
    api_handler put;
    api_handler patch;
    api_handler delete;
    /* The response is made outside the transaction that checks a certificate's rights. So the call is
     * admitted only with rights that the leader has confirmed. */
    bool confirms_rights;
    /* Each client of HTTPS is a stranger here, so the answer never waits for the leader. */
    bool ignores_rights;
};

enum route_result {
    ROUTE_FOUND,
    ROUTE_NOT_FOUND,       /* No pattern matches the path. */
    ROUTE_NOT_IMPLEMENTED, /* A pattern matches, but has no handler for the method. */
    ROUTE_BAD_PATH,        /* A segment can't be percent-decoded. */
    ROUTE_NO_MEMORY,
};

/* Sets PARAMS to the segments in the places of {}, decoded, in ARENA. RET_ROUTE is also set with
 * ROUTE_NOT_IMPLEMENTED. */
enum route_result route_find(const struct route *routes, size_t n_routes, const char *method,
                             const char *path, struct arena *arena,
                             const char *params[API_PARAMS_MAX], api_handler *ret_handler,
                             const struct route **ret_route);

/* True: CALLER may use METHOD on ROUTE. A reader may only GET. */
bool route_allows(const struct route *route, enum api_caller caller, const char *method);

/* Returns the kind of a request that a client of HTTPS with RIGHTS makes. */
enum api_caller route_caller(const struct rights *rights, bool is_get);

/* The check of a client of HTTPS. ROUTE is NULL if the request has none: an administrator then learns
 * what is wrong with it. ERROR_FORBIDDEN, in Incus' words. May be called on any thread. */
MUST_CHECK int route_check(const struct route *route, const struct rights *rights, bool is_get,
                           struct error *error);

/* All routes of the API. */
extern const struct route api_routes[];
extern const size_t api_n_routes;

#endif
