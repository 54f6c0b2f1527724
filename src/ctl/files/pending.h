/* pending.h - the changes that a plan has checked but not committed. Private to the plan.
 *
 * A dry run forgets what it did. So a later dry run begins with the pending changes that its steps
 * need: their projects, networks and uplinks, and the records that take or free their listen
 * addresses. They are sent as restores of what the first dry run returned, so that the daemon
 * chooses no other values. They aren't checked again, because that would read all records of a network.
 * Functions return an enum lbstate_code. */
#ifndef LBSTATE_CTL_PENDING_H
#define LBSTATE_CTL_PENDING_H

#include "base/hash_table.h"
#include "ctl/files/plan.h"

/* An OVN network that names no uplink sees so many pending ones. */
#define PENDING_UPLINKS_MAX 32

struct pending_change;

/* All members but CTL are zero at first. */
struct pending {
    struct ctl *ctl;

    /* Private. */
    struct hash_table changes;
    struct pending_change *uplinks[PENDING_UPLINKS_MAX];
    size_t n_uplinks;
    bool updates_uplink;    /* A stored network's uplink may be pending. */
    json_t *stored_uplinks; /* The uplinks of stored networks, by the keys of the networks. */
    uint64_t batch;         /* The number of the dry run that is being written. */
    struct buffer key;
};

/* The operations that precede the steps of one dry run. */
struct prelude {
    struct buffer text; /* Each operation ends with a comma. */
    size_t n_ops;
};

void pending_close(struct pending *pending);

/* Remembers the change of STEP, which was checked, if later steps may need it. */
void pending_add(struct pending *pending, const struct step *step);

/* Forgets the change of STEP. */
void pending_remove(struct pending *pending, const struct step *step);

/* Empties PRELUDE for the next dry run. */
void pending_begin(struct pending *pending, struct prelude *prelude);

/* Appends the changes that STEP needs, unless they were appended since pending_begin(). May ask the
 * daemon for the uplink of a network. */
int pending_write(struct pending *pending, const struct step *step, struct prelude *prelude,
                  struct lbstate_error *error);

#endif
