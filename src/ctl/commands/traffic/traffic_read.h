/* traffic_read.h - what `status`, `info` and `check` read about traffic. It needs no majority. */
#ifndef LBSTATE_CTL_TRAFFIC_READ_H
#define LBSTATE_CTL_TRAFFIC_READ_H

#include "base/arena.h"
#include "ctl/ctl.h"
#include "entity/rpc_body.h"
#include "entity/traffic_status.h"

#include <jansson.h>

/* A status that was read. It begins zeroed, which stands for none: its lists are empty. */
struct status_reading {
    struct traffic_status body;
    json_t *json;       /* As the daemon has sent it; NULL: there is none. */
    struct arena arena; /* Has all that BODY points to. */
};

/* Replaces READING by JSON, of which it takes ownership. After an error, or if JSON is NULL, there is
 * none. LBSTATE_PROTOCOL: JSON is no status. */
int status_reading_take(struct status_reading *reading, json_t *json, struct lbstate_error *error);

/* READING is zeroed afterwards. */
void status_reading_close(struct status_reading *reading);

/* Replaces READING by the present status, or by none after an error of lbstate_call(). */
int traffic_read_status(struct ctl *ctl, struct status_reading *reading,
                        struct lbstate_error *error);

/* The same, but each problem names as many addresses as it can. */
int traffic_read_problems(struct ctl *ctl, struct status_reading *reading,
                          struct lbstate_error *error);

/* True: no leader has answered a read within a second. */
bool traffic_lacks_leader(struct ctl *ctl);

struct traffic_reader {
    struct ctl *ctl;
    const char *collection; /* Such as "load-balancers". */
    bool is_own_view;       /* No leader has answered in time. Later reads don't wait for one. */

    /* NULL: that of the command line, whose first two words are the network and the address. */
    const char *project;
    const char *network;
    const char *address;
};

/* Like traffic_read_status(), but doesn't wait again for a leader that hasn't answered READER. The
 * socket for readers has no status: there it succeeds with none. */
int traffic_read_optional_status(struct traffic_reader *reader, struct status_reading *reading,
                                 struct lbstate_error *error);

/* Gets the object at PATH, for json_decref(): from the member's own copy if no leader answers in
 * time. The errors are those of lbstate_call(). */
int traffic_read_path(struct traffic_reader *reader, const char *path, json_t **ret_object,
                      struct lbstate_error *error);

/* These get an object about the address of READER, for json_decref(). Their
 * errors are those of lbstate_call(). */

/* The record of /2.0. */
int traffic_read_record(struct traffic_reader *reader, json_t **ret_object,
                        struct lbstate_error *error);

/* Incus' state of a load balancer. */
int traffic_read_state(struct traffic_reader *reader, json_t **ret_object,
                       struct lbstate_error *error);

/* "served", "holder" and "health". If the address is served, also "connections_at_move". With BGP also
 * "bgp_members", which are all. */
int traffic_read_holder(struct traffic_reader *reader, json_t **ret_object,
                        struct lbstate_error *error);

/* NULL: STATUS has no member with that NAME. */
const struct status_node *traffic_find_member(const struct traffic_status *status,
                                              const char *name);

/* Returns the lease of NODE, or else an empty one that isn't fresh. NODE may be NULL. */
const struct aged_lease *traffic_lease_of(const struct status_node *node);

/* True: INFO, which traffic_read_holder() has got, has a holder on a link that doesn't serve. */
bool traffic_is_stranded(const json_t *info);

/* True: STATUS says that the member HOLDER serves its stranded addresses on links.
 * That can't be stored without a leader or a disk. */
bool traffic_serves_stranded(const struct traffic_status *status, const char *holder);

/* Clears "stranded" of the holder in INFO in that case. */
void traffic_update_stranded(json_t *info, const struct traffic_status *status);

/* Adds "stand_in" to INFO if its holder is stranded, and STATUS names the member that answers. */
void traffic_add_stand_in(json_t *info, const struct traffic_status *status);

/* Reads the status if another member may answer for the address of READER, and adds "stand_in" to
 * INFO, which traffic_read_holder() has got. The errors are those of lbstate_call(). */
int traffic_read_stand_in(struct traffic_reader *reader, json_t *info, struct lbstate_error *error);

/* True: the lbtrafficd of NODE, which may be NULL, has sent a lease lately. */
bool traffic_is_heard(const struct status_node *node);

/* Returns the member that answers for ADDRESS in place of HOLDER. NULL: STATUS names none. */
const char *traffic_find_stand_in(const struct traffic_status *status, const char *holder,
                                  const char *address, bool is_stranded);

/* A question to the lbtrafficd of MEMBER. */
struct traffic_question {
    const char *member;

    /* Read-only, after traffic_await() has succeeded. */
    json_t *answer;
    struct rpc_refusal refusal;
    struct rpc_backends backends;       /* Of RPC_BACKENDS. */
    struct rpc_check check;             /* Of RPC_CHECK and RPC_VISIT. */
    struct rpc_connections connections; /* Of RPC_CONNECTIONS. */

    /* Private. */
    const char *name;
    struct arena arena;
    struct lbstate_error failure; /* Why ANSWER is NULL. */
};

/* Gives the zeroed QUESTION the answer JSON to the RPC NAME, for a caller that has asked by itself.
 * It takes ownership of JSON. LBSTATE_PROTOCOL: the answer is malformed. */
int traffic_take_answer(struct traffic_question *question, const char *name, json_t *json,
                        struct lbstate_error *error);

/* QUESTION may be zeroed. */
void traffic_question_close(struct traffic_question *question);

/* Queues QUESTION, which must live until traffic_await() has returned. NAME is one of
 * base/traffic_rpc.h. The errors are those of lbstate_start(). */
int traffic_ask(const struct traffic_reader *reader, struct traffic_question *question,
                const char *name, unsigned timeout_ms, struct lbstate_error *error);

/* Waits for all queued questions, which are the N of QUESTIONS. After success each has an answer.
 * Errors concern this machine: its lbstated is gone, or memory lacks. */
int traffic_await(const struct traffic_reader *reader, const struct traffic_question *questions,
                  size_t n, struct lbstate_error *error);

/* False: the answer to QUESTION has no figures of the backend NAME. */
bool traffic_get_backend(struct traffic_question *question, const char *name,
                         struct rpc_backend *ret_backend);

/* Reads the members "checks", "targets" and "targets_unknown" that were copied from an answer to
 * RPC_BACKENDS into INFO. The result is in ARENA. */
struct rpc_backends traffic_get_figures(const json_t *info, struct arena *arena);

/* Returns the name of MEMBER for people. */
const char *traffic_member_name(const char *member);

#endif
