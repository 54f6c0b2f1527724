/* resume.h - ends the changes of this member that a crash left between the database and the files.
 *
 *   enable      The records have the member, but cluster.json is missing: it is made from them.
 *   move        The other members have the new address, but cluster.json has the old one, so no
 *               leader reaches this member: it tells them where it listens. This also gives the member
 *               its address back from a clone that has stopped.
 *   rotate-key  The record has two keys: only the one in member.pem stays.
 *
 * Joining (cluster/join.h, cluster/switch_over.h) and recovery (node/recovery.h) are completed before
 * the engine starts. Renaming and removal are completed or undone by the next leader, which derives
 * the member directory and Raft's configuration from the records.
 *
 * Runs on the loop. A struct resume must stay valid until its cluster and store have closed. */
#ifndef LBSTATE_DAEMON_RESUME_H
#define LBSTATE_DAEMON_RESUME_H

#include "base/buffer.h"
#include "cluster/cluster.h"
#include "records/cluster/members.h"

struct resume {
    /* Set by the caller. */
    struct cluster *cluster;
    struct store *store;
    const char *raft_address; /* This node's. Borrowed. */
    /* The result of resume_check_enable(). The callee owns DIRECTORY: it must store it and start the
     * node again. NULL: no cluster was being enabled, or an error was logged. */
    void (*enable_checked)(void *data, struct directory *directory);
    void *data;

    /* Private, zeroed. */
    struct store_member_request records;
    uint64_t own_id;
    uint8_t own_pin[PIN_SIZE];

    uint64_t heartbeat_us; /* cluster_heartbeat_us() at the last tick. */
    unsigned n_ticks;      /* Since the last heartbeat. */
    bool announcing;
    char address[MEMBER_ADDRESS_MAX + 1];
    char target[sizeof "/1.0/cluster/members/" + MEMBER_NAME_MAX];
    struct peer_request question;
    struct buffer body;
    struct peer_request announcement;

    bool settling;
    struct cluster_task settlement;
};

/* To be called on a standalone node when its store is ready, before it serves. */
void resume_check_enable(struct resume *resume);

/* Handles move and rotate-key. To be called once a second until the cluster closes. */
void resume_tick(struct resume *resume);

#endif
