/* entry.h - entries and snapshots without pointers, as disks and messages hold them.
 *
 * The functions that unpack them allocate with raft_malloc(), in the way that Raft frees. */
#ifndef LBSTATE_TEST_SIMULATION_ENTRY_H
#define LBSTATE_TEST_SIMULATION_ENTRY_H

#include "test/simulation/raft_interface.h"

#define ENTRY_SIZE_MAX 104 /* Holds a configuration of all nodes. */

struct entry {
    raft_term term;
    unsigned short type;
    unsigned size;
    uint8_t data[ENTRY_SIZE_MAX];
};

struct snapshot {
    raft_index index; /* 0: there is no snapshot. */
    raft_term term;
    struct entry configuration;
    raft_index configuration_index;
    uint64_t state; /* See entry_apply(). */
};

void entry_pack(const struct raft_entry *entries, size_t n, struct entry *out);

/* Returns an array whose entries share one batch; NULL if N is 0. */
struct raft_entry *entry_unpack(const struct entry *entries, size_t n);

/* The entry has the term 1. */
struct entry entry_pack_configuration(const struct raft_configuration *configuration);
struct raft_configuration entry_unpack_configuration(struct entry entry);

/* A command and the state of a node are one word each. */
uint64_t entry_pack_word(const struct raft_buffer *buffer);
struct raft_buffer entry_unpack_word(uint64_t word);

bool entry_equals(const struct entry *a, const struct entry *b);

/* The replicated state machine: its state is a hash of all commands, in their order. */
uint64_t entry_apply(uint64_t state, const struct raft_buffer *command);

#endif
