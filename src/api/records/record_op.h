/* record_op.h - an operation on records, without HTTP: a request of /1.0 or /2.0, or a part of a
 * transaction. Every change that a client makes to a record goes through record_op_run().
 *
 * A replayed request doesn't run. So a response of /2.0 is made from the operation's inputs and from
 * a short note, which is stored with the request's id. The notes of 1,000 operations fit into
 * STORE_RESULT_SIZE_MAX, whatever their names. */
#ifndef LBSTATE_API_RECORD_OP_H
#define LBSTATE_API_RECORD_OP_H

#include "api/lifecycle.h"
#include "api/records/collection.h"
#include "records/addresses/free_address.h"
#include "records/networks/network_cache.h"
#include "rules/ip.h"

/* Bytes of a note: a digit, the longest address, and a comma. */
#define RECORD_OP_NOTE_SIZE_MAX 41

enum record_op_type {
    RECORD_OP_CREATE,
    RECORD_OP_UPDATE,
    RECORD_OP_PATCH,
    RECORD_OP_DELETE,
    RECORD_OP_CHECK, /* Changes nothing; also a get. */
    RECORD_OP_APPLY, /* This and the next create their record or replace it. */
    RECORD_OP_RESTORE,
    RECORD_OP_N_TYPES, /* Transactions have only the types above; the others are of /1.0. */
    RECORD_OP_RENAME = RECORD_OP_N_TYPES,
    RECORD_OP_LIST,
};

/* Names a record, or its list. */
struct record_ref {
    const char *project; /* As requested; unused for a project. */
    const char *network; /* Of a load balancer or forward. */
    const char *name;
    const char *backend; /* For api_backends, whose NAME is the listen address; else NULL. */
    const char *owner;   /* That a create or a restore gives it (records/owners.h); NULL: none. */
    bool adopts;         /* For an apply: a stored record without an owner gets OWNER. */
    bool is_checked;     /* Only in a plan: an earlier plan had this change, and its warnings. */
};

struct record_op {
    /* Set by the caller. A create may leave the name to the body. The server's is unused. */
    enum record_op_type type;
    const struct collection *collection;
    struct record_ref ref;

    /* Set by the caller for /1.0; else zero. */
    bool is_v1;         /* As in Incus, an update ignores the type, and no address is chosen. */
    bool with_users;    /* A get or list also finds used_by. */
    bool all_projects;  /* For a list. */
    const char *target; /* The member that ?target= names, for a create; NULL: none. */
    /* A project is deleted with its records, whose events have this origin; NULL: it isn't. */
    const struct lifecycle_origin *forced_by;

    struct store_request *request; /* For the steps of COLLECTION; never submitted. */
};

/* What the operations in one run of a request share. */
struct record_run {
    const struct lifecycle_origin *origin;
    struct address_cache addresses;
    struct network_cache networks;
    struct buffer notes;       /* One for each operation so far; records a lack of memory. */
    struct warnings *warnings; /* Gets those of the operation that runs; NULL: nobody reads them. */
};

void record_run_close(struct record_run *run);

/* Closes RUN, whose operations ended with the code RV, and makes its notes the result of REQUEST.
 * Returns RV, or ERROR_NO_MEMORY. */
MUST_CHECK int record_run_end(struct record_run *run, struct store_request *request,
                              struct store_tx *tx, int rv, struct error *error);

/* Lets operations that follow each other in one network read it once. To be called before each
 * operation of RUN, or before none. */
void record_run_share_network(struct record_run *run, const struct record_op *op);

/* The result of an operation. */
struct record_result {
    const char *project; /* The record's own, which need not be the requested one. */
    const char *name;    /* Canonical; may point to ADDRESS. */
    bool is_changed;
    char address[IP_TEXT_SIZE];
};

/* False for a delete, a check and a list. */
bool record_op_has_body(const struct record_op *op);

/* True: the name in the body may become that of a record. */
bool record_op_gives_name(const struct record_op *op);

/* True for an apply and a restore. */
bool record_op_is_for_files(const struct record_op *op);

/* Sets the schema that CALL needs for OP. */
void record_op_require_schema(const struct record_op *op, struct api_call *call);

/* Lets the prepared OP of /2.0 keep the fields that the sender of HTTP can't know. */
void record_op_suit_client(const struct record_op *op, const struct http_request *http);

/* The step that OP runs; the get for a check. OP isn't one for files. */
const struct collection_step *record_op_step(const struct record_op *op);

/* Decodes RECORD of /2.0, and makes the checks that need no stored data. RECORD is NULL if OP has no
 * body. OP borrows from ARENA. ERROR_INVALID, with a field of the record; ERROR_NO_MEMORY. */
MUST_CHECK int record_op_prepare(struct record_op *op, json_t *record, struct arena *arena,
                                 struct error *error);

/* The same with the body of a request of /1.0. OP borrows from HTTP. */
MUST_CHECK int record_op_prepare_v1(struct record_op *op, struct http_request *http,
                                    struct error *error);

/* Returns the event of OP, a change of /1.0 that has succeeded. PROJECT is the record's own, if it
 * is in one. The caller closes the event's source. */
struct lifecycle_change record_op_describe(const struct record_op *op, const char *project);

/* Checks that tx->rights allow OP as a part of a transaction, as the routes do for a request. The
 * steps check the project. ERROR_FORBIDDEN. */
MUST_CHECK int record_op_check_rights(const struct record_op *op, const struct store_tx *tx,
                                      struct error *error);

/* Reads the record of OP into the arena of TX. For a kind that isn't watched, the revision is a
 * checksum of the record, and never 0. Errors of the collection's get. */
MUST_CHECK int record_op_find(const struct record_op *op, struct store_tx *tx,
                              struct record_view *ret_view, struct error *error);

/* Writes the object of VIEW, a result of record_op_find(), as /2.0 has it. */
void record_op_write(struct json_writer *w, const struct record_op *op,
                     const struct record_view *view);

/* Applies OP, logs its event and adds its note. For a check, an apply and a restore, CURRENT is the
 * result of record_op_find(), or NULL if there is no such record. Errors of the collection's step.
 * ERROR_CONFLICT, with the field "owner": an apply finds another owner. */
MUST_CHECK int record_op_run(const struct record_op *op, const struct record_view *current,
                             struct record_run *run, struct store_tx *tx, struct error *error);

/* Adds the note of an OP that changes nothing. CURRENT is its record, or NULL. */
void record_op_skip(const struct record_op *op, const struct record_view *current,
                    struct record_run *run);

/* Reads the note of OP at *NOTES, and moves past it. ERROR_KEY_REUSED: there is none, so the stored
 * result is that of another request. */
MUST_CHECK int record_op_read_note(const struct record_op *op, const char **notes,
                                   struct record_result *ret_result, struct error *error);

#endif
