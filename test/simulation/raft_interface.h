/* raft_interface.h - the interface of Raft, with the same names for both engines. */
#ifndef LBSTATE_TEST_SIMULATION_RAFT_INTERFACE_H
#define LBSTATE_TEST_SIMULATION_RAFT_INTERFACE_H

#include "engine/raft_types.h"

#if defined(LBSTATE_ENGINE_COWSQL)

#define LOG_OF(RAFT)      ((RAFT)->legacy.log)
#define IO_FUNCTION(NAME) (NAME)

#else

#include "test/simulation/dqlite_interface.h"

#define LOG_OF(RAFT)      ((RAFT)->log)
#define IO_FUNCTION(NAME) ((engine_function)(NAME))

#endif

int configurationDecode(const struct raft_buffer *buffer, struct raft_configuration *ret);

#endif
