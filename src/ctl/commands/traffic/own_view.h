/* own_view.h - without a majority no holder and no health can be stored. This brings an inventory up
 * to date with the status, for which the daemon asks the members. */
#ifndef LBSTATE_CTL_OWN_VIEW_H
#define LBSTATE_CTL_OWN_VIEW_H

#include "ctl/commands/traffic/inventory.h"

/* Does nothing without --local, or if a leader answers. Warns of the load balancers whose health is
 * unknown, which are all if the status can't be read. INVENTORY must not follow the watch afterwards. */
void own_view_apply(struct inventory *inventory);

#endif
