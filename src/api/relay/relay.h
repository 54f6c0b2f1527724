/* relay.h - decides where a request is carried out: in this node's store, or by the leader.
 *
 * A request that needs the store is carried out where the leader is. If that fails, it is tried
 * again with the same id, maybe by another leader, until it has an answer or its time is up. A read
 * of this node's store is answered only after a majority confirmed that this node leads. So is a
 * write that changes nothing. Without a cluster (api->leadership is NULL) all requests go to this
 * node's store.
 *
 * Attempts can overtake each other. So the leader looks up the id of each relayed write, and
 * refuses an attempt that its sender may have given up on (ticket.h). If no attempt finds out
 * whether a write was applied, the client learns that the outcome is unknown. */
#ifndef LBSTATE_API_RELAY_H
#define LBSTATE_API_RELAY_H

#include "api/api.h"
#include "http/peers.h"

#define RELAY_PASSED_HEADERS_MAX 16

/* Describes a type of request to api_submit(); a constant. Only RUN and FINISH are required.
 * REQUEST and DONE are the argument of api_submit(). */
struct request_type {
    bool is_write;
    bool is_dry_run; /* A write that never changes anything. */
    /* A write that usually changes nothing, such as a renewal. It then costs about as much as a read. */
    bool rarely_changes;
    /* A read that needs only the records, not the leader's other state. A member that doesn't lead
     * then reads its own database, as fresh as the leader's. */
    bool reads_records;
    /* The response that WRITE writes depends only on the database and the request's target. It is
     * cached (answer_cache.h). */
    bool is_cached;
    /* The request may crash the member that carries it out, as an administrator's SQL may. Once one
     * member may have begun, no other member tries. */
    bool runs_once;
    bool changes_cluster; /* The leader changes the cluster after the transaction. */
    /* The member reads for itself, before it admits the call. So the client's rights aren't checked,
     * its consistency=local doesn't count, and the leader gets only a GET of call->relay_target. */
    bool is_of_member;
    /* Before this version of the schema, the leader may lack the route, and its 404 would seem to say
     * that the record is missing. A request that this member can't answer itself then gets 503. */
    int64_t leader_schema;
    unsigned status; /* Of a write of /1.0 that succeeds with 201 or 202; else 0. */

    /* Decodes the request, so that a member that only relays it needn't. Called once, on the loop,
     * before the request runs here or waits for a leader. An error answers the call. */
    int (*prepare)(struct api_call *call, struct store_request *request, struct error *error);

    /* These run in the transaction, in this order, on a thread of the store. */
    /* For a write that honours If-Match and If-None-Match: gets the ETag of its target; "": the
     * target is a list, which has none. After ERROR_NOT_FOUND the conditions are skipped, so that
     * RUN reports it in Incus' words. */
    int (*get_etag)(const struct api_call *call, struct store_request *request, struct store_tx *tx,
                    char ret_etag[ETAG_SIZE], struct error *error);
    store_run run;
    /* For a read whose response may be large, so that it doesn't hold up the loop: writes one value
     * to call->response, which FINISH sends. Must use only DONE, TX and data that doesn't change.
     * May be called again, with a new response. */
    int (*write)(struct api_call *call, struct store_request *done, struct store_tx *tx,
                 struct error *error);
    /* For a write whose RUN doesn't log its own event: fills CHANGE, which is zeroed. */
    void (*describe)(const struct api_call *call, const struct store_request *done,
                     struct lifecycle_change *change);
    /* Required with the status 201: returns the Location. The caller closes it. */
    struct buffer (*locate)(const struct store_request *done);

    /* Called on the loop after success, and answers the call. */
    void (*finish)(struct api_call *call, struct store_request *done);
    /* The same after a 2xx from the leader. NULL: the client gets that answer as it is. */
    void (*finish_relayed)(struct api_call *call, const struct peer_request *answer);
};

/* The terms of a request, from its headers and query. */
struct relay_terms {
    uint64_t deadline_us;
    char id[STORE_REQUEST_ID_MAX + 1]; /* "": none was given. */
    /* No attempt was sent before. If another member says so, a later attempt may have come
     * first. */
    bool id_is_fresh;
    /* Another member relayed the request: this member carries it out or refuses it. */
    bool is_relayed;
    bool is_local; /* A read of this node's database without waiting for changes. */
    /* NULL if the header is missing, and for GET. */
    const char *if_match;
    const char *if_none_match;
};

/* Returns the member that leads; 0: none does, or this one. */
uint64_t relay_other_leader(const struct api *api);

/* True: another member relayed HTTP to this one. */
bool relay_is_relayed(const struct http_request *http);

/* True: another member relayed HTTP, and an earlier attempt may have been carried out. */
bool relay_is_repeated(const struct http_request *http);

/* Reads the terms from headers and query. ERROR_INVALID: a value isn't allowed. */
MUST_CHECK int relay_read_terms(struct api_call *call, enum store_kind kind,
                                struct relay_terms *ret_terms, struct error *error);

/* Checks ETAG, which is NULL for a list, against the headers; each header may be NULL.
 * ERROR_PRECONDITION: a condition isn't met. */
MUST_CHECK int relay_check_etag(const char *if_match, const char *if_none_match, const char *etag,
                                struct error *error);

/* A request_type.get_etag for a write whose target is a list. */
int relay_get_no_etag(const struct api_call *call, struct store_request *request,
                      struct store_tx *tx, char ret_etag[ETAG_SIZE], struct error *error);

/* Checks the conditions of TERMS against the GET_ETAG of the call's type. Must be called in the transaction of a
 * write, before RUN, on any thread. ERROR_PRECONDITION: a condition isn't met. */
MUST_CHECK int relay_check_condition(const struct api_call *call, const struct relay_terms *terms,
                                     struct store_request *request, struct store_tx *tx,
                                     struct error *error);

/* Submits REQUEST to the store; a call has one such request at a time. REQUEST is the first member of
 * a struct in the call's arena, and zero except for its inputs. NAME is a literal, for logs and
 * metrics. An error is answered here. The results live as long as the call. If another member leads,
 * the HTTP request is relayed to it, and FINISH isn't called. */
void api_submit(struct api_call *call, struct store_request *request, const char *name,
                const struct request_type *type);

/* True: the member that answered doesn't lead, or accepts no more requests. */
bool relay_is_refused(const struct peer_request *answer);

/* Returns the revision of the change, or of the data that was read; 0: unknown. */
int64_t relay_revision(const struct peer_request *answer);

/* Sets HEADERS to those of the leader's ANSWER that the client gets, and returns their number. */
size_t relay_get_headers(const struct peer_request *answer,
                         struct http_header headers[RELAY_PASSED_HEADERS_MAX]);

/* Answers the call with a copy of the leader's answer. An error has the form of the call's version. */
void relay_pass_on(struct api_call *call, const struct peer_request *answer);

#endif
