/* hooks.h - is read before each file of src/engine when it is compiled for the simulation. */
#ifndef LBSTATE_TEST_SIMULATION_HOOKS_H
#define LBSTATE_TEST_SIMULATION_HOOKS_H

/* In the daemon each node has a thread. Here memory.c exchanges the content of this section. */
#define __thread __attribute__((section("node_variables")))

/* The corrections of the engine's I/O call the simulated I/O. */
#define __real_UvAppend      disk_append
#define __real_UvSnapshotGet disk_get_snapshot
#define __real_UvSnapshotPut disk_put_snapshot

#endif
