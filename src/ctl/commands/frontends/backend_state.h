/* backend_state.h - the marks of a backend: that it is drained, disabled, weighted or a backup.
 *
 * Only /2.0 has their fields: weight, state and backup. A cluster that doesn't serve /2.0 yet has
 * none, so that is no error here. Other errors are those of lbstate_call(). */
#ifndef LBSTATE_CTL_BACKEND_STATE_H
#define LBSTATE_CTL_BACKEND_STATE_H

#include "base/buffer.h"
#include "ctl/commands/traffic/traffic_read.h"
#include "ctl/ctl.h"

#include <jansson.h>

/* Returns "draining", "drained" or "disabled"; NULL: BACKEND is active. */
const char *backend_state_word(const json_t *backend);

/* True: BACKEND, which may be NULL, is drained, disabled, weighted or a backup. */
bool backend_state_is_marked(const json_t *backend);

/* Appends the marks of BACKEND, if it has any, between BEFORE and AFTER: "drained, weight 3". With
 * the member "draining" of drain_progress.h, it is "draining (3 open)"; a count that is null or 0 is left out. */
void backend_state_append(struct buffer *out, const char *before, const json_t *backend,
                          const char *after);

/* True: BACKEND has one of the three fields, with whatever value. */
bool backend_state_has_field(const json_t *backend);

/* Gives each backend of LB the fields that it lacks from the backend of OTHERS with its name. OTHERS is
 * a result of backend_state_new_marked(), or NULL. A default value is left out. */
void backend_state_copy(json_t *lb, const json_t *others);

/* Gives each backend of LB the default values of the fields that it lacks. */
void backend_state_add_defaults(json_t *lb);

/* Gets the load balancer that the first two words name from /2.0. *RET_LB is for json_decref(); NULL:
 * /2.0 doesn't have it. RET_ETAG is as for record_get(). */
int backend_state_get(struct ctl *ctl, json_t **ret_lb, char **ret_etag,
                      struct lbstate_error *error);

/* Returns the marked backends of LB, a record of /2.0 or NULL, by name. */
json_t *backend_state_new_marked(const json_t *lb);

/* Gets the marked backends of the load balancer that the first two words name. RET_BACKENDS is an
 * object with their names as keys, for json_decref(). */
int backend_state_of_load_balancer(struct ctl *ctl, json_t **ret_backends,
                                   struct lbstate_error *error);

/* Gets the same for all load balancers of NETWORK, one page at a time. PROJECT is NULL for that of
 * the command line. RET_STATES is an object with a member for each listen address that has a marked
 * backend, for json_decref(). */
int backend_state_of_network(struct ctl *ctl, const char *project, const char *network,
                             json_t **ret_states, struct lbstate_error *error);

/* True: a backend in STATES, from backend_state_of_network() or NULL, has the state drain. */
bool backend_state_has_drain(json_t *states);

/* Tells a long list which networks need no backend_state_of_network(). It begins zeroed. */
struct backend_survey {
    size_t listed_size;
    struct status_reading status; /* None: it wasn't asked for, or was refused. */
};

/* Notes that SIZE more bytes of load balancers were listed. Once the list is long, asks for the status
 * of the cluster. A refusal is no error, because only administrators may ask. */
int backend_survey_add(struct ctl *ctl, struct backend_survey *survey, size_t size,
                       struct lbstate_error *error);

/* False: no network with the name NETWORK has a marked backend, in any project. */
bool backend_survey_may_have_marks(const struct backend_survey *survey, const char *network);

void backend_survey_close(struct backend_survey *survey);

/* Gives the backends of LB, a record of /1.0, their marks from STATES, which may be
 * NULL. */
void backend_state_add(json_t *lb, const json_t *states);

#endif
