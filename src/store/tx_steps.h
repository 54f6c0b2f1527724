/* tx_steps.h - limits and undoes a write that consists of many steps.
 *
 * The executor checks sizes only between requests, which suffices for a request with one step. The
 * functions must be called in the RUN of a write. */
#ifndef LBSTATE_STORE_TX_STEPS_H
#define LBSTATE_STORE_TX_STEPS_H

#include "store/store.h"

/* Bytes of the statements of all steps, with their values. The engine runs them without a break for
 * Raft. They share one message with the request's changes and with the rest of its batch. */
#define STORE_STEPS_WRITTEN_MAX ((size_t)4 * 1024 * 1024)

/* Config keys that all steps may replace or delete. One short statement deletes all keys of a project
 * or network, so the bytes don't show this work. */
#define STORE_STEPS_CONFIG_KEYS_MAX 50000

/* CPU time of all steps. Other writes wait meanwhile. */
#define STORE_STEPS_CPU_US_MAX UINT64_C(2000000)

struct store_steps {
    /* The caller adds the keys of each project and network before a step changes or deletes it. */
    size_t n_config_keys;
    size_t n_recorded; /* Private: before the first step, as are the next. */
    uint64_t cpu_us;
    uint64_t time_us;
};

/* To be called before RUN writes anything. */
struct store_steps store_steps_begin(const struct store_tx *tx);

/* To be called after each step. Returns the errors of its deferred writes. ERROR_TOO_LARGE: the
 * steps exceed a limit. */
MUST_CHECK int store_steps_check(const struct store_steps *steps, struct store_tx *tx,
                                 struct error *error);

/* Undoes all steps, drops what they logged and returns their revision. The request then succeeds as
 * one that changed nothing. Errors are those of db/tx.h. */
MUST_CHECK int store_steps_undo(const struct store_steps *steps, struct store_tx *tx,
                                struct error *error);

/* The state of a request before a step that may be undone alone. The members are private. */
struct store_step {
    size_t n_recorded;
    size_t changes_size;
    size_t formers_size;
    size_t events_size;
    size_t n_events;
    int64_t revision;
};

/* Begins such a step. Steps nest. Unless the request fails, each ends with store_step_keep() or
 * store_step_undo(). Errors of all three are those of db/tx.h. */
MUST_CHECK int store_step_begin(struct store_tx *tx, struct store_step *ret_step,
                                struct error *error);
MUST_CHECK int store_step_keep(struct store_tx *tx, struct error *error);

/* Undoes the writes of STEP, and drops what it logged. ERROR_TOO_LARGE: it has exceeded
 * STORE_CHANGES_SIZE_MAX, which is an error of the whole request. */
MUST_CHECK int store_step_undo(const struct store_step *step, struct store_tx *tx,
                               struct error *error);

#endif
