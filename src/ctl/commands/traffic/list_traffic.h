/* list_traffic.h - adds what the holders know to a list of load balancers: the holder, the health, and
 * the progress of drains. */
#ifndef LBSTATE_CTL_LIST_TRAFFIC_H
#define LBSTATE_CTL_LIST_TRAFFIC_H

#include "ctl/commands/traffic/inventory.h"

/* Begins zeroed. Unless it is open, it knows no holder, and no drain that has ended. */
struct list_traffic {
    struct inventory inventory;
    json_t *draining; /* For each entry, the array of its backends in the state drain; or null. */
    /* For each entry, a word for the worst problem that the status has for it, or NULL. May be NULL. */
    const char **problems;
};

/* NETWORK and the errors are as for inventory_open(). WITH_DRAINS: it asks the holders for the counts
 * of backends that are draining. TRAFFIC must be closed after an error, too. */
int list_traffic_open(struct ctl *ctl, struct list_traffic *traffic, const char *network,
                      bool with_drains, struct lbstate_error *error);

/* Adds the problems of the status to TRAFFIC, which is open. It warns if it can't tell all, unless the
 * client may not read the status. */
void list_traffic_read_problems(struct list_traffic *traffic);

/* The same for the problems that name a backend, and without a warning. The stored health doesn't show
 * that a backend is diverted. */
void list_traffic_read_backend_problems(struct list_traffic *traffic);

void list_traffic_close(struct list_traffic *traffic);

/* Adds the members that the columns need to LB, a record of the list in NETWORK, if the format
 * HAS_COLUMNS. True: LB has a problem, that is no holder that works, a port without a usable backend, an
 * active backend that fails its check, or a problem of the status. */
bool list_traffic_add(const struct list_traffic *traffic, const char *network, json_t *lb,
                      bool has_columns);

/* The columns. */
void list_write_holder(struct buffer *out, const json_t *lb);
void list_write_health(struct buffer *out, const json_t *lb);

#endif
