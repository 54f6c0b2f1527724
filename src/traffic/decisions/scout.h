/* scout.h - probes the targets of an address that another node holds, to learn whether this node
 * would do better. The probes have the node's own address, and change no rule. */
#ifndef LBSTATE_TRAFFIC_SCOUT_H
#define LBSTATE_TRAFFIC_SCOUT_H

#include "traffic/decisions/health.h"

struct scout;

/* HEALTH has noted the stored statuses, and isn't kept. ON_CHANGED is called when a result of
 * scout_reaches() changes. IS_PROMPT: the holder has just reported the failures, and probes again now.
 * Only then does the first result decide for an offline target. ERROR_NO_MEMORY. */
MUST_CHECK int scout_new(struct prober *prober, const struct health *health, bool is_prompt,
                         void (*on_changed)(void *data), void *data, struct scout **ret_scout,
                         struct error *error);

/* SCOUT may be NULL. */
void scout_free(struct scout *scout);

/* True: the target of the service's check with the index CHECK passes its probes. A target that
 * recovers does so later than the holder sees it, so the address doesn't move for that. */
bool scout_reaches(const struct scout *scout, size_t check);

#endif
