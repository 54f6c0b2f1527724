/* dqlite_interface.h - the parts of the binary interface of dqlite's Raft that the simulation needs
 * beyond raft_rig_types.h. The names are those of cowsql's <raft.h>. "opaque" stands for members
 * that the simulation doesn't use, and is larger than they are. */
#ifndef LBSTATE_TEST_SIMULATION_DQLITE_INTERFACE_H
#define LBSTATE_TEST_SIMULATION_DQLITE_INTERFACE_H

#include "test/unit/raft_rig_types.h"

#define RAFT_SPARE        2
#define RAFT_NOCONNECTION 16
#define RAFT_IOERR        18

struct raft_io_truncate;

struct raft_heap {
    void *data;
    void *(*malloc)(void *, size_t);
    void (*free)(void *, void *);
    void *(*calloc)(void *, size_t, size_t);
    void *(*realloc)(void *, void *, size_t);
    void *opaque[4];
};

struct raft_apply {
    void *data;
    uint64_t opaque[48];
};

struct raft_change {
    void *data;
    uint64_t opaque[48];
};

struct raft_transfer {
    void *data;
    uint64_t opaque[48];
};

void raft_heap_set(struct raft_heap *);
int raft_start(struct raft *);
void raft_set_max_catch_up_rounds(struct raft *, unsigned);
void raft_set_max_catch_up_round_duration(struct raft *, unsigned);
int raft_apply(struct raft *, struct raft_apply *, const struct raft_buffer *, unsigned,
               void (*)(struct raft_apply *, int, void *));

#endif
