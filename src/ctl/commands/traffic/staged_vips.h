/* staged_vips.h - the VIPs that `lbctl take-over` and `give-back` work on, and their key
 * traffic.staged. */
#ifndef LBSTATE_CTL_STAGED_VIPS_H
#define LBSTATE_CTL_STAGED_VIPS_H

#include "ctl/ctl.h"
#include "rules/keys/staged.h"

#include <jansson.h>

struct staged_vip {
    const char *network;
    const char *address;
    const char *with;       /* The address of the VIP that its traffic.with names, or "". */
    const char *kind;       /* As a transaction names it. */
    const char *collection; /* As a path names it. */
    enum stage stage;       /* As it was last read or written. */
    enum stage wanted;      /* The caller sets it for staged_vips_write(). */
    uint64_t since_us;      /* For the caller; 0 at first. */
};

/* Begins zeroed. */
struct staged_vips {
    struct staged_vip *all; /* At most LBSTATE_OPERATIONS_MAX. */
    size_t n;

    json_t *records; /* Private: owns the strings of ALL. */
};

/* Finds the VIPs that the words of the command line name: a network, and then addresses. Fewer words
 * name all VIPs that the nodes serve on a link. It leaves out those that have the stage FINAL already.
 * LBSTATE_REFUSED: there is no such network or VIP, there are too many, or the words part a group of
 * traffic.with. The other errors are those of lbstate_call(). VIPS must be closed after an error, too. */
int staged_vips_find(struct ctl *ctl, enum stage final, struct staged_vips *vips,
                     struct lbstate_error *error);

/* Gives each VIP its wanted stage, in one transaction. The errors are those of lbstate_call(). */
int staged_vips_write(struct ctl *ctl, struct staged_vips *vips, struct lbstate_error *error);

void staged_vips_close(struct staged_vips *vips);

#endif
