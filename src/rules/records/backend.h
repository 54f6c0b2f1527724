/* backend.h - reads and changes one backend of a load balancer. Pure functions.
 *
 * A function that changes LB gives it new lists in ARENA, so a copy of the struct from before stays as it
 * was. After an error, LB may be partly changed. */
#ifndef LBSTATE_RULES_BACKEND_H
#define LBSTATE_RULES_BACKEND_H

#include "base/arena.h"
#include "base/error.h"
#include "entity/network_frontend.h"

/* A PUT or PATCH of a backend. */
struct backend_write {
    struct backend_resource body; /* Its name is set, also if the request has none. */
    uint64_t given;               /* The members that the request has; see json_type_has(). */
    bool is_patch;
};

/* True: WRITE is a PUT with a ttl. */
bool backend_write_renews(const struct backend_write *write);

/* NULL: LB has no backend NAME. */
struct network_load_balancer_backend *backend_find(const struct network_load_balancer *lb,
                                                   const char *name);

/* BACKEND is one of LB. The result borrows from both and from ARENA. ERROR_NO_MEMORY. */
MUST_CHECK int backend_show(const struct network_load_balancer *lb,
                            const struct network_load_balancer_backend *backend,
                            struct arena *arena, struct backend_resource *ret_resource,
                            struct error *error);

/* Applies WRITE to LB, and normalises the result. LB has the backend if WRITE is a patch. The backend
 * keeps its registered_by. ERROR_INVALID, with the field: LB lacks a port of WRITE. ERROR_NO_MEMORY. */
MUST_CHECK int backend_put(struct network_load_balancer *lb, const struct backend_write *write,
                           struct arena *arena, struct error *error);

/* Removes the backends whose names are keys of NAMES from LB and its ports. ERROR_NO_MEMORY. */
MUST_CHECK int backend_remove(struct network_load_balancer *lb, const struct string_map *names,
                              struct arena *arena, struct error *error);

#endif
