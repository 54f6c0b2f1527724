/* cluster_call.h - functions that several handlers of the cluster use. */
#ifndef LBSTATE_API_CLUSTER_CALL_H
#define LBSTATE_API_CLUSTER_CALL_H

#include "api/api.h"
#include "records/cluster/members.h"

#define CLUSTER_RAFT_ROLES_MAX 2

/* The roles that a member has in Raft at the moment, by the names that clients see. */
struct cluster_raft_roles {
    const char *names[CLUSTER_RAFT_ROLES_MAX];
    size_t n_names;
};

/* Returns false if this server isn't in a cluster; the call has then been answered with MESSAGE and
 * 400. */
bool cluster_call_check(struct api_call *call, const char *message);

/* The same for requests of other nodes, which all get one message. */
bool cluster_call_check_clustered(struct api_call *call);

void cluster_call_raft_roles(const struct cluster_status *status,
                             struct cluster_raft_roles *ret_roles);

/* Returns the monotonic deadline of a CALL that isn't relayed. */
uint64_t cluster_call_deadline_us(const struct api_call *call);

/* True: an earlier attempt of CALL may have changed the cluster. */
bool cluster_call_has_begun(const struct api_call *call);

/* Answers CALL with the error of TASK and returns false. Returns true without an answer if the
 * caller must submit CALL again, so that the next leader completes it. */
MUST_CHECK bool cluster_call_handle_failure(struct api_call *call, struct cluster_task *task);

/* An operation of the cluster (cluster_enable(), ...) for a call. Lives in the call's memory. */
struct cluster_call_task {
    struct store_member_request members; /* Private. */
    struct cluster_task task;            /* The caller sets its name, address and force. */
    /* Set by the caller if success means that the object is gone. If the answer to an earlier
     * attempt got lost, a retry that finds no object has succeeded, too. */
    bool ends_absent;
    struct api_call *call;
    const char *name; /* NULL unless it runs on the leader. */
    void (*start)(struct cluster *cluster, struct cluster_task *task);
    void (*finish)(struct api_call *call);
};

/* Calls START, and FINISH after success. FINISH must answer the call; an error is answered here. */
void cluster_call_run(struct api_call *call, struct cluster_call_task *task,
                      void (*start)(struct cluster *cluster, struct cluster_task *task),
                      void (*finish)(struct api_call *call));

/* As cluster_call_run(), but on the leader. If another member leads, the call is relayed to it as a
 * read. If the leader is replaced meanwhile, the next one runs START again. NAME is for logs and metrics. */
void cluster_call_run_on_leader(struct api_call *call, struct cluster_call_task *task,
                                const char *name,
                                void (*start)(struct cluster *cluster, struct cluster_task *task),
                                void (*finish)(struct api_call *call));

/* For a request_type.describe: fills CHANGE for ACTION, which is Incus' ("cluster-member-updated"), on
 * the member NAME. */
void cluster_call_describe_member(struct lifecycle_change *change, const char *action,
                                  const char *name);

/* Makes the leader read the records again, and logs CHANGE. Must be called after each change of
 * members, tokens or groups, before the call is answered. */
void cluster_call_report(struct api_call *call, struct lifecycle_change *change);

/* The same with what the call's type describes of DONE. */
void cluster_call_changed(struct api_call *call, const struct store_request *done);

/* Answers 202 with a finished operation. */
void cluster_call_operation(struct api_call *call, const char *description, int64_t revision);

#endif
