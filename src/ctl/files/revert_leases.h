/* revert_leases.h - a revert takes back what its revision did to backends with a lease. The *other* ones
 * come and go by themselves, so they neither count as a later change, nor get lost. ITEM is one of
 * revert_read(). */
#ifndef LBSTATE_CTL_REVERT_LEASES_H
#define LBSTATE_CTL_REVERT_LEASES_H

#include <jansson.h>
#include <stdbool.h>

/* Removes the other backends from "before" and "after" of ITEM. The next functions rely on that. */
void revert_leases_prepare(json_t *item);

/* Returns a copy of RECORD without the other backends, for json_decref(); NULL if RECORD is NULL. */
json_t *revert_leases_new_without_others(const json_t *item, const json_t *record);

/* Returns a copy of "before" with the other backends of STORED, for json_decref(). */
json_t *revert_leases_new_former(const json_t *item, const json_t *stored);

/* Removes the backends with a lease from ITEM that the revision has left, but STORED lacks: their
 * services have ended. True: there was one. */
bool revert_leases_forget_ended(json_t *item, const json_t *stored);

#endif
