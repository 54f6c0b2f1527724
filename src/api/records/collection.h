/* collection.h - the kinds of records that clients read and write, and the handlers that they
 * share.
 *
 * A struct collection connects a kind with its transactions. The table of routes (routes.c) names it
 * beside the handlers. A handler makes an operation (record_op.h) of the request.
 * The version in the path decides only how the request is decoded and the result encoded. */
#ifndef LBSTATE_API_COLLECTION_H
#define LBSTATE_API_COLLECTION_H

#include "api/api.h"
#include "api/records/list.h"
#include "records/kind.h"
#include "rules/records/etag.h"
#include "store/warnings.h"

#include <jansson.h>

struct record_op;

/* A record that was read. */
struct record_view {
    const void *object;  /* The struct of its kind. */
    const char *project; /* Its own, which need not be the requested one. */
    int64_t revision;
    size_t n_config_rows; /* Keys of its config that are rows of another table. */
    const char *owner;    /* NULL or "": none. */
};

/* A transaction of src/records. In a project, a change sets request->result to the record's own
 * project. */
struct collection_step {
    const char *name; /* "network_create", for logs and metrics; a literal. */
    store_run run;
    const char *event; /* Incus' name of the change: "network-created". */
};

/* How /1.0 reads and writes the records of a kind. DONE is the request of a finished list or get. */
struct collection_v1 {
    bool needs_cluster; /* A server that isn't clustered refuses all requests. */
    /* Reads the body of HTTP into REQUEST and the arena of HTTP. Errors of body.h. */
    int (*read_body)(struct store_request *request, struct http_request *http, struct error *error);

    /* For records that are too many to be read at once: submits the list. COUNT and the functions
     * of FORMAT are then unused. Else NULL. */
    void (*submit_list)(struct api_call *call);
    size_t (*count)(const struct store_request *done);
    struct list format; /* Writes the records. A get writes record 0. */
    /* Writes the record of a get if FORMAT can't, or writes fewer fields; else NULL. */
    void (*write_whole)(struct json_writer *w, const struct store_request *done);
    int (*etag)(const struct store_request *done, char out[ETAG_SIZE], struct error *error);

    /* Called on the loop after a write, before it is answered. May be NULL. */
    void (*changed)(struct api_call *call, struct lifecycle_change *change);
    /* A rename is answered with an operation that has this description. NULL: like a create. */
    const char *rename_operation;
};

/* A kind of record.
 *
 * In /2.0, certificates, cluster groups and the server are only in the operations `apply` and `restore` of
 * transactions. Their steps log with store_tx_unwatched(), and needn't notice that nothing changes.
 * Their view needs only its object. */
struct collection {
    enum record_kind kind;

    struct collection_step list;
    struct collection_step get;
    struct collection_step create;
    struct collection_step rename; /* Zeroed if the records can't be renamed. */
    struct collection_step update; /* PUT and PATCH. */
    struct collection_step delete;
    /* The step of the operation `apply` for an existing record: an update that keeps what the daemon
     * has filled in. NULL: the update itself does. */
    store_run apply;
    /* Stores the record in the body, whether it exists or not, and logs the change as a create or an
     * update does. It changes nothing if the stored record is equal. WARNINGS is NULL if nobody
     * reads them. ERROR_INVALID, ERROR_NOT_FOUND and ERROR_CONFLICT, with a field of the record, or
     * with the field "project" or "network". */
    int (*restore)(struct store_request *request, struct store_tx *tx, struct warnings *warnings,
                   struct error *error);

    /* Returns the request for the steps of OP, in ARENA. It borrows the texts of OP. NULL: out of
     * memory. */
    struct store_request *(*new_request)(const struct record_op *op, struct arena *arena);
    size_t body_offset; /* From that request to the body that body_v2() fills. */
    /* Not NULL: reads a record of /2.0 into REQUEST and ARENA instead. Errors of body_v2(). */
    int (*read_record)(struct store_request *request, json_t *record, struct arena *arena,
                       struct error *error);
    /* Completes op->request once it has the body of either version, and makes the checks that need
     * no stored data. May be NULL. */
    int (*finish_body)(const struct record_op *op, struct error *error);
    /* Returns the name in the body; NULL: it has none. */
    const char *(*body_name)(const struct store_request *request);
    /* Returns the config in the body. NULL if none of its keys needs a schema. */
    const struct string_map *(*body_config)(const struct store_request *request);

    /* True: the previous release doesn't know something in the body that READ_RECORD or the READ_BODY of
     * /1.0 has read. May be NULL. */
    bool (*has_additions)(const struct store_request *request);

    /* DONE is the request of a finished get. */
    struct record_view (*view)(const struct store_request *done);
    struct collection_v1 v1;
};

extern const struct collection api_settings, api_cluster_groups, api_certificates, api_projects,
    api_networks;

/* One backend. Its kind is that of its load balancer, because a write is an update of that record. */
extern const struct collection api_backends;

/* True: a restricted client may change records of KIND in its projects (rules/records/tenant.h). */
#define RECORD_IS_FOR_TENANTS(KIND)                                                                \
    ((KIND) == RECORD_NETWORK || (KIND) == RECORD_LOAD_BALANCER || (KIND) == RECORD_FORWARD)

/* By kind. NULL: there is no such kind, or clients can only watch it. */
extern const struct collection *const api_collections[RECORD_N_NUMBERS];

#define DECLARE_COLLECTION(NAME, word, ...) extern const struct collection api_##word;
FRONTEND_KINDS(DECLARE_COLLECTION)

/* Handlers for routes that have a collection, in both versions. /2.0 has no rename. */
void collection_list(struct api_call *call);
void collection_get(struct api_call *call);
void collection_create(struct api_call *call);
void collection_rename(struct api_call *call);
void collection_update(struct api_call *call); /* PUT and PATCH. */
void collection_delete(struct api_call *call);

#endif
