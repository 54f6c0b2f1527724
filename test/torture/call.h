/* call.h - one request of a client, sent to one node after the other until its timeout. */
#ifndef LBSTATE_TEST_TORTURE_CALL_H
#define LBSTATE_TEST_TORTURE_CALL_H

#include "test/lib/http_client.h"
#include "test/torture/client.h"

#define CALL_PATH_SIZE 512
#define CALL_BODY_SIZE 4096

struct call {
    struct client *client;
    int timeout_ms;
    const char *method;
    char path[CALL_PATH_SIZE];
    char body[CALL_BODY_SIZE]; /* "": none. */
    char match_header[CLIENT_ETAG_SIZE + 16];

    /* Read-only. */
    bool is_write;
    char key_header[96]; /* "": it has no Idempotency-Key. */
    bool maybe_applied;  /* It is a write that was sent and got no response. */
};

/* Marks CALL as a write. Some get an Idempotency-Key: only those are sent again when their outcome is
 * unknown. */
void call_make_write(struct call *call);

/* The node for a request that belongs to one that NODE got: the next node. But the first client of each
 * node stays. Otherwise all clients would soon wait for a stopped node, and writes would seem to pause. */
unsigned call_next_node(const struct client *client, unsigned node);

/* Begins at O->node, and sets the node, tries, status and times of O. True: the caller judges and
 * closes RET_ANSWER. False: there is no response, and the outcome of O is set. */
bool call_send(struct call *call, struct operation *o, struct http_answer *ret_answer);

/* True if STATUS is how the record's state refuses such an operation. */
bool call_is_refusal(enum history_kind kind, int status);

/* Sets the error of O, whose answer no client should get, unless a node's damage explains that. */
void call_set_error(const struct client *client, struct operation *o, const char *text);

/* Sets the error and the outcome of O for an ANSWER that no client should get. */
void call_note_error(const struct call *call, struct operation *o,
                     const struct http_answer *answer);

/* The header Lbstate-Revision; 0 if ANSWER has none. */
int64_t call_revision(const struct http_answer *answer);

/* A value that no client has used in this run. */
uint64_t call_new_value(struct client *client);

/* Adds O to the client's history, without what a node's damage explains. */
void call_note(struct client *client, const struct operation *o);

#endif
