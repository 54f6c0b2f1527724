/* member_faults.h - what an lbstated finds wrong with its disk and its ports. It tells the other members in
 * its answers to heartbeats and to the status. Pure functions. */
#ifndef LBSTATE_RULES_MEMBER_FAULTS_H
#define LBSTATE_RULES_MEMBER_FAULTS_H

#include <stddef.h>
#include <stdint.h>

#define MEMBER_FAULT_SIZE  160
#define MEMBER_BLOCKED_MAX 16

struct json_t;
struct json_writer;

enum disk_fault { DISK_FAULT_NONE, DISK_FAULT_LOW, DISK_FAULT_FULL, DISK_FAULT_READ_ONLY };

/* Zeroed, it has no fault. */
struct member_faults {
    enum disk_fault disk;
    char cluster_listener[MEMBER_FAULT_SIZE]; /* These two say why it can't listen. */
    char metrics_listener[MEMBER_FAULT_SIZE];
    char port_conflict[MEMBER_FAULT_SIZE]; /* "FILE:LINE" that gives its port to another server. */
    /* The first members that are connected to it, but take no new connection. */
    int64_t blocked_ids[MEMBER_BLOCKED_MAX];
    size_t n_blocked;
};

/* Writes the member "faults" of an object, unless there is no fault. */
void member_faults_write(const struct member_faults *faults, struct json_writer *w);

/* Reads that member of OBJECT, which may be NULL. What is missing or unknown counts as no fault. */
void member_faults_read(const struct json_t *object, struct member_faults *ret_faults);

#endif
