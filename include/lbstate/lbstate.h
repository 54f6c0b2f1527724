/* lbstate.h - the C client of lbstated, over its Unix socket or TLS (remote.h).
 *
 * lbstated speaks Incus' REST API (/1.0): a request is a method, a path and a
 * JSON body; an answer is a JSON value, the metadata of Incus' envelope. This
 * library carries both as text and leaves the choice of a JSON library to its
 * user. For /2.0, which has no envelope, the metadata is the whole body.
 * records.h, transaction.h and watch.h have typed calls for /2.0.
 *
 *     struct lbstate_client *client;
 *     struct lbstate_error error;
 *     char *json;
 *
 *     if (lbstate_open(NULL, NULL, &client, &error) == LBSTATE_OK) {
 *         if (lbstate_load_balancer_list(client, NULL, "ovn0", &json, &error) == LBSTATE_OK) {
 *             puts(json);
 *             free(json);
 *         }
 *         lbstate_close(client);
 *     }
 *
 * Errors: a function that can fail returns an enum lbstate_code as int and, when
 * that isn't LBSTATE_OK, fills the struct lbstate_error that the caller passed
 * (never NULL). Outputs (`ret_x`) are not touched on failure.
 *
 * Threads: a client belongs to one thread at a time; different clients may be
 * used by different threads at once. No signal handler is installed, SIGPIPE is
 * never raised. The environment is not read, except where lbstate_open() and
 * lbstate_open_saved() say so.
 *
 * Ownership: strings that are passed in are borrowed for the call. Strings that
 * come out as `char **ret_x` are the caller's, for free(). */
#ifndef LBSTATE_LBSTATE_H
#define LBSTATE_LBSTATE_H

#include <stddef.h>

#ifdef __cplusplus
extern "C" {
#endif

#if defined(__GNUC__)
#define LBSTATE_PUBLIC __attribute__((visibility("default")))
#else
#define LBSTATE_PUBLIC
#endif

#define LBSTATE_SOCKET_DEFAULT "/run/lbstate/unix.socket"

/* The daemon refuses larger bodies; a transaction may have 64 KiB more. A longer one fails with
 * LBSTATE_TOO_LARGE before a request is sent. */
#define LBSTATE_BODY_SIZE_MAX (1024 * 1024)

/* Bytes of a path with its query. The daemon takes 16 KiB. */
#define LBSTATE_PATH_SIZE_MAX (8 * 1024)

#define LBSTATE_TIMEOUT_DEFAULT_MS  (60 * 1000)
#define LBSTATE_TIMEOUT_MAX_MS      (24 * 60 * 60 * 1000)
#define LBSTATE_CONNECTIONS_DEFAULT 16
#define LBSTATE_CONNECTIONS_MAX     256
#define LBSTATE_ANSWER_SIZE_DEFAULT ((size_t)256 * 1024 * 1024)
#define LBSTATE_ERROR_MESSAGE_SIZE  1024

enum lbstate_code {
    LBSTATE_OK = 0,
    LBSTATE_INVALID,     /* The arguments are invalid; nothing was sent. */
    LBSTATE_REFUSED,     /* The daemon answered with an error: see http_status. */
    LBSTATE_UNREACHABLE, /* There was no connection, or it broke; nothing was written. */
    LBSTATE_TIMEOUT,     /* There was no answer in time; nothing was written. */
    /* A write was sent, but there was no answer, or the daemon doesn't know the outcome: the write
     * may have been applied. */
    LBSTATE_UNKNOWN_OUTCOME,
    LBSTATE_TOO_LARGE, /* The body or the answer is over its limit. */
    LBSTATE_PROTOCOL,  /* The answer isn't what lbstated sends. */
    LBSTATE_NO_MEMORY
};

struct lbstate_error {
    enum lbstate_code code;
    int http_status;                          /* Of an error answer; else 0. */
    char message[LBSTATE_ERROR_MESSAGE_SIZE]; /* For people; truncated if it is longer. */
};

/* All zero means all defaults. Strings are copied. */
struct lbstate_options {
    const char *project;    /* For requests without a project. NULL: the daemon's default. */
    const char *target;     /* The member for all requests. NULL: any member. */
    const char *user_agent; /* NULL: "liblbstate/VERSION". */
    unsigned timeout_ms;    /* For requests without a timeout. 0: LBSTATE_TIMEOUT_DEFAULT_MS. */
    unsigned connections;   /* Concurrent requests. 0: LBSTATE_CONNECTIONS_DEFAULT. */
    size_t answer_size;     /* Bytes of one answer. 0: LBSTATE_ANSWER_SIZE_DEFAULT. */
};

struct lbstate_client;

/* The version of the library, such as "0.7.0". */
LBSTATE_PUBLIC const char *lbstate_version(void);

/* Creates a client of the daemon that listens on SOCKET_PATH. NULL stands for $LBSTATE_SOCKET or,
 * if that is empty, too, for LBSTATE_SOCKET_DEFAULT. OPTIONS may be NULL. Nothing is sent, so only
 * the first request shows whether the daemon is reachable. */
LBSTATE_PUBLIC int lbstate_open(const char *socket_path, const struct lbstate_options *options,
                                struct lbstate_client **ret_client, struct lbstate_error *error);

/* Cancels all started requests without calling back; writes among them may still be applied. Frees
 * the client, which may be NULL. */
LBSTATE_PUBLIC void lbstate_close(struct lbstate_client *client);

/* Returns the socket that the client connects to; owned by the client. */
LBSTATE_PUBLIC const char *lbstate_socket(const struct lbstate_client *client);

struct lbstate_request {
    const char *method;   /* "GET", "POST", "PUT", "PATCH" or "DELETE". */
    const char *path;     /* Starts with "/", percent-encoded, with a query or without. */
    const char *project;  /* Added to the query. NULL: that of the options. */
    const char *body;     /* JSON, or NULL. */
    const char *if_match; /* An etag as lbstate_response has it, or NULL. */
    unsigned timeout_ms;  /* From the time it is sent. 0: that of the options. */
    /* Not 0: the metadata of the response is the daemon's whole answer, and an error answer gives a
     * response, too. */
    int raw;
};

struct lbstate_response {
    /* 200 to 299, or any status for a raw request. For 202 the metadata is the running
     * operation. */
    int http_status;
    char *etag;           /* With its quotes; NULL if there was none. */
    char *location;       /* Of a created object; NULL if there was none. */
    char *metadata;       /* JSON as the daemon wrote it, ends with a NUL; "null" if absent. */
    size_t metadata_size; /* Without the NUL. */
    char *private_body;   /* Owns metadata. */
};

/* Frees the memory of a response, but not the struct, which is zeroed. */
LBSTATE_PUBLIC void lbstate_response_close(struct lbstate_response *response);

/* Sends a request and waits for the answer. Requests that were started before go on meanwhile. The
 * caller must close RET_RESPONSE. */
LBSTATE_PUBLIC int lbstate_call(struct lbstate_client *client,
                                const struct lbstate_request *request,
                                struct lbstate_response *ret_response, struct lbstate_error *error);

/* Called when a started request has ended. Exactly one of RESPONSE and ERROR isn't NULL; both are
 * valid during the callback only. The callback may start further requests, but must not call
 * lbstate_call(), lbstate_wait() or lbstate_close(). */
typedef void (*lbstate_done)(void *data, const struct lbstate_response *response,
                             const struct lbstate_error *error);

/* Queues a copy of the request. It is sent, and DONE is called exactly once, during lbstate_wait()
 * or lbstate_call(). At most options.connections requests run at once, and the answers may come in
 * any order. A request that depends on the outcome of another one must be started by that one's
 * callback. */
LBSTATE_PUBLIC int lbstate_start(struct lbstate_client *client,
                                 const struct lbstate_request *request, lbstate_done done,
                                 void *data, struct lbstate_error *error);

/* Returns when all started requests, also those of callbacks, have ended. Only the callbacks get
 * their results. */
LBSTATE_PUBLIC int lbstate_wait(struct lbstate_client *client, struct lbstate_error *error);

/* Makes "/A/B/...", with each part percent-encoded; NULL ends the list. LBSTATE_INVALID: a part is
 * empty, or the path is longer than LBSTATE_PATH_SIZE_MAX. */
LBSTATE_PUBLIC int lbstate_path(char **ret_path, struct lbstate_error *error, const char *part, ...)
    __attribute__((sentinel));

/* The load balancers of a network, as JSON in Incus' form. PROJECT may be NULL. ADDRESS is the
 * listen address in any spelling. */

/* An array of whole records, ordered by listen address. */
LBSTATE_PUBLIC int lbstate_load_balancer_list(struct lbstate_client *client, const char *project,
                                              const char *network, char **ret_json,
                                              struct lbstate_error *error);

/* RET_ETAG is for lbstate_load_balancer_update(), and may be NULL. */
LBSTATE_PUBLIC int lbstate_load_balancer_get(struct lbstate_client *client, const char *project,
                                             const char *network, const char *address,
                                             char **ret_json, char **ret_etag,
                                             struct lbstate_error *error);

/* JSON must have the listen_address. LBSTATE_REFUSED with http_status 409: the address is in
 * use. */
LBSTATE_PUBLIC int lbstate_load_balancer_create(struct lbstate_client *client, const char *project,
                                                const char *network, const char *json,
                                                struct lbstate_error *error);

/* Replaces the record. With IF_MATCH, which may be NULL, a record that has changed since is
 * LBSTATE_REFUSED with http_status 412. */
LBSTATE_PUBLIC int lbstate_load_balancer_update(struct lbstate_client *client, const char *project,
                                                const char *network, const char *address,
                                                const char *json, const char *if_match,
                                                struct lbstate_error *error);

LBSTATE_PUBLIC int lbstate_load_balancer_delete(struct lbstate_client *client, const char *project,
                                                const char *network, const char *address,
                                                struct lbstate_error *error);

/* The same for forwards. A listen address belongs to one load balancer or one forward. */

/* An array of whole records, ordered by listen address. */
LBSTATE_PUBLIC int lbstate_forward_list(struct lbstate_client *client, const char *project,
                                        const char *network, char **ret_json,
                                        struct lbstate_error *error);

/* RET_ETAG is for lbstate_forward_update(), and may be NULL. */
LBSTATE_PUBLIC int lbstate_forward_get(struct lbstate_client *client, const char *project,
                                       const char *network, const char *address, char **ret_json,
                                       char **ret_etag, struct lbstate_error *error);

/* JSON must have the listen_address. LBSTATE_REFUSED with http_status 409: the address is in use,
 * maybe by a load balancer. */
LBSTATE_PUBLIC int lbstate_forward_create(struct lbstate_client *client, const char *project,
                                          const char *network, const char *json,
                                          struct lbstate_error *error);

/* Replaces the record. With IF_MATCH, which may be NULL, a record that has changed since is
 * LBSTATE_REFUSED with http_status 412. */
LBSTATE_PUBLIC int lbstate_forward_update(struct lbstate_client *client, const char *project,
                                          const char *network, const char *address,
                                          const char *json, const char *if_match,
                                          struct lbstate_error *error);

LBSTATE_PUBLIC int lbstate_forward_delete(struct lbstate_client *client, const char *project,
                                          const char *network, const char *address,
                                          struct lbstate_error *error);

#ifdef __cplusplus
}
#endif

#endif
