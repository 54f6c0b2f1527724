/* project_state.h - the limits of a project, and how much of them it uses. */
#ifndef LBSTATE_RULES_PROJECT_STATE_H
#define LBSTATE_RULES_PROJECT_STATE_H

#include "base/json_writer.h"
#include "entity/project.h"

#include <stddef.h>

/* Writes {"resources": ...}, as in Incus; -1 means no limit. Only networks are counted, because
 * lbstate has no other objects with a limit. */
void project_state_to_json(struct json_writer *w, const struct project *project, size_t n_networks);

#endif
