/* store_fixture.h - a store on a real engine, and requests to try it with.
 *
 * The tasks work on the table `config`: one writes a key, one reads it. */
#ifndef LBSTATE_TEST_LIB_STORE_FIXTURE_H
#define LBSTATE_TEST_LIB_STORE_FIXTURE_H

#include "node/node.h"
#include "store/store.h"
#include "test/lib/proxy.h"

#include <semaphore.h>
#include <stdbool.h>
#include <uv.h>

struct store_fixture {
    char *dir;
    struct node *node;
    struct proxy *proxy;
    struct db_replica *no_replica; /* NULL: the store has the node's. */
    struct observer *observer;     /* For the next store; the test owns it. May be NULL. */
    struct store *store;           /* NULL: none is open. */
    uv_loop_t loop;
    bool ready;
    struct error ready_error;
    bool closed;
};

/* For cmocka: the first starts engine and proxy, the second stops all. */
int store_fixture_set_up(void **state);
int store_fixture_tear_down(void **state);

/* The same, but the store has no database of its own: it runs all writes on the engine, and can't
 * read. */
int store_fixture_set_up_on_engine(void **state);

/* Creates the database of another program, before the store is opened: SCHEMA_SQL as VERSION, and
 * then the statements of CONTENTS. */
void store_fixture_create(struct store_fixture *f, int64_t version, const char *schema_sql,
                          const char *contents);

/* Opens the store on the engine, by way of the proxy; the second form also waits
 * until it is ready. */
void store_fixture_begin_open(struct store_fixture *f);
void store_fixture_open(struct store_fixture *f);

/* Closes it and waits for that. */
void store_fixture_close(struct store_fixture *f, unsigned drain_ms);

/* Runs the loop until *FLAG; fails the test after half a minute. */
void store_fixture_run_until(struct store_fixture *f, const bool *flag);

struct task {
    struct store_request request;
    struct store_fixture *f;
    const char *key;
    const char *value;  /* Written, or NULL for a reader: what was read (in the arena). */
    atomic_uint n_runs; /* How often RUN was called. */
    bool done;          /* DONE was called. */
    uint64_t done_us;   /* When. */
    sem_t entered;      /* task_gate: posted when RUN begins, */
    sem_t leave;        /* and waited for before it ends. */
};

void task_init(struct task *task, struct store_fixture *f, enum store_kind kind, store_run run);

/* Frees the outputs. */
void task_close(struct task *task);

/* A write with task_insert(). task_free() closes and frees it. */
struct task *task_new_insert(struct store_fixture *f, const char *key, const char *value);
void task_free(struct task *task);

void task_submit(struct task *task, unsigned timeout_ms);

/* Runs the loop until DONE. */
void task_await(struct task *task);

/* Submits and awaits it; fails the test unless it ends with CODE. */
void task_perform(struct task *task, enum error_code code);

/* RUNs. All but the gate change the revision before they write. */
int task_insert(struct store_request *request, struct store_tx *tx, struct error *error);
int task_read(struct store_request *request, struct store_tx *tx, struct error *error);

/* Writes its key, then fails with ERROR_PRECONDITION. */
int task_insert_and_regret(struct store_request *request, struct store_tx *tx, struct error *error);

/* Holds its thread until LEAVE is posted; changes nothing. */
int task_gate(struct store_request *request, struct store_tx *tx, struct error *error);

/* Holds the executor or a reader with task_gate(), so that further requests wait. */
void task_hold(struct task *gate, struct store_fixture *f, enum store_kind kind);
void task_let_go(struct task *gate);

/* The statement of task_insert and task_read, for faults. */
extern const struct db_stmt task_insert_stmt;
extern const struct db_stmt task_read_stmt;

/* What a query of one integer gives now. */
int64_t store_fixture_integer(struct store_fixture *f, const char *sql);

int64_t store_fixture_revision(struct store_fixture *f);

/* VALUE is NULL if KEY must be missing. */
void store_fixture_assert_value(struct store_fixture *f, const char *key, const char *value);

/* There must be N keys, N ids of requests and N revisions. */
void store_fixture_assert_applied(struct store_fixture *f, int64_t n);

/* The statement with which this store commits, for faults. */
const char *store_fixture_commit_sql(const struct store_fixture *f);

struct store_metrics store_fixture_metrics(struct store_fixture *f);

#endif
