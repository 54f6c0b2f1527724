/* memory.h - gives each node the memory of a process of its own: a heap, and the thread-local
 * variables of src/engine. A crash discards both, and runs no code of the engine. */
#ifndef LBSTATE_TEST_SIMULATION_MEMORY_H
#define LBSTATE_TEST_SIMULATION_MEMORY_H

#include "test/simulation/world.h"

/* To be called once, before any code of the engine runs. */
void memory_init(void);

/* Gives NODE the memory of a new process, and enters it. */
void memory_reset(const struct node *node);

/* From now on raft_malloc() and src/engine use the memory of NODE. */
void memory_enter(const struct node *node);

/* Returns SIZE zero bytes of the heap of NODE, for raft_free() in that node. Never NULL. */
void *memory_allocate(const struct node *node, size_t size);

#endif
