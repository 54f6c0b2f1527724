/* own_key.h - a task replaces this node's key.
 *
 * Machines that were made from one image have the same key. So a server gets a new one when it
 * becomes a member. That key's certificate has the member's name, so that a repetition of an
 * interrupted join keeps the key which the cluster has already stored. */
#ifndef LBSTATE_CLUSTER_OWN_KEY_H
#define LBSTATE_CLUSTER_OWN_KEY_H

#include "cluster/cluster_internal.h"

/* A part of a task's state; zero at first. */
struct own_key {
    struct certificate *certificate; /* The new key; own_key_close() frees it. */
    bool is_in_use;                  /* Read-only: it is on disk, and handshakes show it. */

    /* Private. */
    struct task_state *task;
    struct file_job job;
};

/* False: another task may change the key; TASK is advanced when that one has ended. True: no other
 * may until own_key_close(). */
bool own_key_claim(struct own_key *key, struct task_state *task);

/* Saves key->certificate, and then uses it. The task, which has claimed the key, is busy meanwhile.
 * It ends if the file can't be written. */
void own_key_save(struct own_key *key);

/* Claims and saves a key for the valid member name NAME, on a standalone server. Call it each time
 * that TASK is advanced, until it returns true: the key is in use. After false TASK may have ended:
 * with ERROR_CONFLICT if the server has joined a cluster meanwhile, or with an error of the file. */
bool own_key_make(struct own_key *key, struct task_state *task, const char *name);

/* To be called when TASK ends. */
void own_key_close(struct own_key *key);

#endif
