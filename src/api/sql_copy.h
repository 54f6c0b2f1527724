/* sql_copy.h - an image of this member's database for an administrator's request.
 *
 * The member that gets an administrator's query runs it on an image, so that even a slow query
 * doesn't delay other requests. The image must have all changes that were acknowledged before
 * the query arrived. So the member first asks the leader for its revision, by a small read that may
 * be retried, and waits until its own database has that revision. The query itself is never
 * retried.
 *
 * If the member's database doesn't reach the revision in time, because the member is a spare or
 * lags, the member relays the whole request to the leader. */
#ifndef LBSTATE_API_SQL_COPY_H
#define LBSTATE_API_SQL_COPY_H

#include "api/api.h"

/* The first member of a struct in the arena of the HTTP request; zeroed. */
struct sql_copy {
    struct api_call call; /* Replaces the request's first struct api_call. */

    /* Set by the caller. */
    const char *name;                     /* "sql": for logs and metrics; a literal. */
    void (*ready)(struct sql_copy *copy); /* Called when the image has been taken. */
    /* Relays the request to the leader. If it is set, a member that doesn't lead calls it at once,
     * and the leader's first image may be some seconds old: see sql_copy_renew(). */
    void (*pass_on)(struct sql_copy *copy);
    bool is_large; /* The request is a GET whose response may have any size. */

    /* For READY. */
    struct db_image *image;
    uint64_t deadline_us;

    /* Private. */
    struct store_request revision;
    struct store_image_request taken;
    struct store_request *running; /* The request of this call that the store is carrying out. */
    void (*done)(struct sql_copy *copy, struct store_request *request);
    const char *method;
    const char *target;
    size_t body_size;
    /* The image must have this revision, and so all changes acknowledged before the request
     * arrived. */
    int64_t min_revision;
    bool may_pass_on;
};

/* Takes the image and calls READY, or answers CALL with an error. */
void sql_copy_begin(struct sql_copy *copy, struct api_call *call);

/* Takes another image, which has all changes that were acknowledged before the request arrived,
 * and calls READY. */
void sql_copy_renew(struct sql_copy *copy);

/* Runs REQUEST on the image, in a thread of KIND. REQUEST must be zero except for its inputs.
 * Calls DONE on success; an error is answered here. */
void sql_copy_run(struct sql_copy *copy, struct store_request *request, enum store_kind kind,
                  store_run run,
                  void (*done)(struct sql_copy *copy, struct store_request *request));

/* Releases the image. Must be called before the call is answered. */
void sql_copy_end(struct sql_copy *copy);

#endif
