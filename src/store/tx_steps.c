#include "store/tx_steps.h"

#include "store/batch.h"
#include "base/clock.h"

#include <assert.h>
#include <inttypes.h>

struct store_steps store_steps_begin(const struct store_tx *tx)
{
    assert(tx->batch != NULL && tx->revision == 0);
    return (struct store_steps){.n_recorded = tx->batch->recording.writes.size,
                                .cpu_us = clock_thread_cpu_us(),
                                .time_us = clock_monotonic_us()};
}

int store_steps_check(const struct store_steps *steps, struct store_tx *tx, struct error *error)
{
    int rv = db_tx_flush(tx->db, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    /* A batch that runs on the engine records nothing: each statement is a message of its own. */
    if (tx->batch->recording.writes.size - steps->n_recorded > STORE_STEPS_WRITTEN_MAX) {
        return error_set(error, ERROR_TOO_LARGE,
                         "The transaction writes more than %zu MiB: change fewer records at a time",
                         STORE_STEPS_WRITTEN_MAX >> 20);
    }
    if (steps->n_config_keys > STORE_STEPS_CONFIG_KEYS_MAX) {
        return error_set(error, ERROR_TOO_LARGE,
                         "The transaction changes projects and networks with more than %d config "
                         "keys: change fewer records at a time",
                         STORE_STEPS_CONFIG_KEYS_MAX);
    }
    /* Reading the CPU time is a system call, and it can't exceed the elapsed time. */
    if (clock_monotonic_us() - steps->time_us > STORE_STEPS_CPU_US_MAX &&
        clock_thread_cpu_us() - steps->cpu_us > STORE_STEPS_CPU_US_MAX) {
        return error_set(error, ERROR_TOO_LARGE,
                         "The transaction takes more than %" PRIu64
                         " s of CPU time: send fewer operations at a time",
                         STORE_STEPS_CPU_US_MAX / 1000000);
    }
    return ERROR_NONE;
}

/* Drops what TX has recorded and logged since STEP began. */
static void go_back(const struct store_step *step, struct store_tx *tx)
{
    tx->batch->recording.writes.size = step->n_recorded;
    tx->changes.size = step->changes_size;
    tx->formers.size = step->formers_size;
    tx->events.size = step->events_size;
    tx->n_events = step->n_events;
    if (tx->revision != step->revision) {
        assert(step->revision == 0 && tx->revision == tx->batch->revision);
        tx->batch->revision--;
        tx->revision = 0;
    }
}

int store_steps_undo(const struct store_steps *steps, struct store_tx *tx, struct error *error)
{
    int rv = db_savepoint_rollback(tx->db, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    go_back(&(struct store_step){.n_recorded = steps->n_recorded}, tx);
    /* The executor ends the savepoint that it began. */
    return db_savepoint_begin(tx->db, error);
}

int store_step_begin(struct store_tx *tx, struct store_step *ret_step, struct error *error)
{
    *ret_step = (struct store_step){.n_recorded = tx->batch->recording.writes.size,
                                    .changes_size = tx->changes.size,
                                    .formers_size = tx->formers.size,
                                    .events_size = tx->events.size,
                                    .n_events = tx->n_events,
                                    .revision = tx->revision};
    return db_part_begin(tx->db, error);
}

int store_step_keep(struct store_tx *tx, struct error *error)
{
    return db_part_release(tx->db, error);
}

int store_step_undo(const struct store_step *step, struct store_tx *tx, struct error *error)
{
    int rv = store_tx_check_log(tx, error);

    if (rv == ERROR_NONE) {
        rv = db_part_rollback(tx->db, error);
    }
    if (rv == ERROR_NONE) {
        go_back(step, tx);
    }
    return rv;
}
