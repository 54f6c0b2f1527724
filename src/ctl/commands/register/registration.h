/* registration.h - the requests for one backend with a lease, in the load balancer that the first two
 * words name. A certificate for registration may send them all. Their errors are those of
 * lbstate_call(). */
#ifndef LBSTATE_CTL_REGISTRATION_H
#define LBSTATE_CTL_REGISTRATION_H

#include "ctl/ctl.h"

#include <jansson.h>
#include <stdint.h>

/* Set the public members, and leave the others zero. */
struct registration {
    struct ctl *ctl;
    json_t *wanted;      /* Owned. The backend by the command line, as a PUT takes it. */
    unsigned timeout_ms; /* Of each request. 0: that of the client. */

    /* Read-only. */
    json_t *stored; /* The backend by the last answer; NULL: it was never registered. */
    bool is_new;    /* The last renewal has created the backend. */
    bool may_exist; /* A renewal has succeeded, or its outcome is unknown. */

    /* Private. */
    int64_t drain_revision; /* Of the load balancer, since the backend isn't active; 0: unknown. */
};

void registration_close(struct registration *registration);

/* Creates the backend, or renews its lease. One that has vanished returns as it was last seen. */
int registration_renew(struct registration *registration, struct lbstate_error *error);

/* True: ERROR, which registration_renew() has returned, won't pass by itself. */
bool registration_is_refused(const struct registration *registration,
                             const struct lbstate_error *error);

/* The next three need a stored backend. */

/* Finds out whether another server has registered under the backend's name since the last answer. */
int registration_check_successor(const struct registration *registration, bool *ret_has_successor,
                                 struct lbstate_error *error);

/* LBSTATE_REFUSED with the status 404 or 412: another client has changed it since the last answer. */
int registration_set_state(struct registration *registration, const char *state,
                           struct lbstate_error *error);

/* Finds out whether the backend, which isn't active, has no connection left. */
int registration_check_drain(struct registration *registration, bool *ret_is_drained,
                             struct lbstate_error *error);

/* A backend that is gone already is no error. */
int registration_remove(struct registration *registration, struct lbstate_error *error);

#endif
