/* engine.h - a real engine of one node for a test, in a fresh directory.
 *
 * Failures end the test (they are cmocka assertions). One at a time. */
#ifndef LBSTATE_TEST_LIB_ENGINE_H
#define LBSTATE_TEST_LIB_ENGINE_H

#include "base/observer.h"
#include "db/conn.h"
#include "db/replica.h"

/* For node_stop() in all tests: longer than a test may run (TEST_LIMIT in Makefile.am). A node that
 * doesn't stop in time ends its process with success, which would count as that of the tests. */
#define ENGINE_STOP_MS (60 * 60 * 1000)

/* Returns once the node leads. */
void engine_start(void);

/* Stops it and starts it on the same directory. Close its connections before. */
void engine_restart(void);

/* Stops it and removes its directory. Does nothing if it isn't started. */
void engine_stop(void);

const char *engine_address(void);
const char *engine_state_dir(void);
struct db_replica *engine_replica(void);

/* A connection to the newest image of REPLICA; NULL: it has none. */
struct db_conn *engine_copy(struct db_replica *replica);

/* A connection to it; OBSERVER may be NULL. Close it before engine_stop(). */
struct db_conn *engine_connect(struct observer *observer);

/* A context that ends this many milliseconds from now. */
struct db_context engine_deadline(unsigned ms);

/* Runs statements that must succeed, each its own transaction; the last is NULL. */
void engine_exec(struct db_conn *conn, const char *sql, ...) __attribute__((sentinel));

/* The integer that a query of one row and one column gives. */
int64_t engine_integer(struct db_conn *conn, const char *sql);

#endif
