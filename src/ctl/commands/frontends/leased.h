/* leased.h - the backends with a lease in a load balancer of /2.0 (doc/reference/leases.md). They belong
 * to their services, so a change of the whole record usually leaves them alone. Pure functions; a
 * record may be NULL, or of another kind. */
#ifndef LBSTATE_CTL_LEASED_H
#define LBSTATE_CTL_LEASED_H

#include <jansson.h>
#include <stdbool.h>

bool leased_is(const json_t *backend);

bool leased_has_any(const json_t *lb);

/* Returns an object with LB's own objects of these backends by their names, for json_decref(). */
json_t *leased_new_index(const json_t *lb);

/* Removes the backends with a lease from LB and its ports, unless their names are keys of the object
 * SPARED, which may be NULL. */
void leased_remove(json_t *lb, const json_t *spared);

/* Returns a copy of LB after leased_remove(), for json_decref(); NULL if LB is NULL. */
json_t *leased_new_without(const json_t *lb, const json_t *spared);

/* Removes the keys from the object BACKENDS that are names of backends in LB. */
void leased_forget_named(json_t *backends, const json_t *lb);

/* Adds BACKENDS, a part of leased_new_index() of STORED, to LB. Each joins the ports of LB that share a
 * listen port with its former ones. */
void leased_add(json_t *lb, const json_t *stored, json_t *backends);

#endif
