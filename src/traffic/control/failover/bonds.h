/* bonds.h - warns of a dead link in a bond. The bond goes on with its other links, so nothing else
 * shows that the next loss cuts the node off. Runs on the loop. */
#ifndef LBSTATE_TRAFFIC_BONDS_H
#define LBSTATE_TRAFFIC_BONDS_H

#include "traffic/dataplane/direct/entrances.h"
#include "traffic/link/link.h"
#include "traffic/model/findings/findings.h"

/* Sets or clears the warning in FINDINGS. It names the first dead port of a bond that carries one
 * of PARENTS, the interfaces on which clients arrive, directly or through VLANs and a bridge. */
void bonds_check(struct findings *findings, const struct link *link,
                 const struct entrances *parents);

#endif
