/* The next batch is sent while the daemon works on one. So lbctl, the daemon's loop and its executor
 * work at the same time. */
#include "ctl/files/plan.h"

#include "base/clock.h"
#include "base/xalloc.h"
#include "ctl/args.h"
#include "ctl/files/plan_batch.h"
#include "ctl/files/step.h"
#include "ctl/files/step_stored.h"
#include "ctl/io/format.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

struct plan {
    struct plan_context context;
    size_t n_dry_runs;
    uint64_t catch_up_end_us; /* 0: no commit has met a registration. */
    struct plan_batch batches[2];
};

struct plan *plan_new(struct ctl *ctl, const char *owner)
{
    struct plan *plan = xcalloc(1, sizeof *plan);

    plan->context = (struct plan_context){
        .ctl = ctl, .owner = owner, .pending = {.ctl = ctl}, .steps_max = LBSTATE_OPERATIONS_MAX};
    return plan;
}

void plan_free(struct plan *plan)
{
    if (plan != NULL) {
        pending_close(&plan->context.pending);
        plan_batch_close(&plan->batches[0]);
        plan_batch_close(&plan->batches[1]);
        free(plan);
    }
}

void plan_omit_after(struct plan *plan)
{
    plan->context.omits_after = true;
}

bool plan_is_exact(const struct plan *plan)
{
    return plan->n_dry_runs <= 1;
}

/* Only the daemon knows some of its limits, such as that of CPU time. Returns false if the request
 * can't be smaller than BATCH. */
static bool halve(struct plan *plan, const struct plan_batch *batch)
{
    if (batch->n_steps == 1) {
        return false;
    }
    plan->context.steps_max = batch->n_steps / 2;
    return true;
}

/* A few large records must not make all later requests small. */
static void grow(struct plan *plan)
{
    size_t n = plan->context.steps_max + plan->context.steps_max / 4 + 1;

    plan->context.steps_max = n < LBSTATE_OPERATIONS_MAX ? n : LBSTATE_OPERATIONS_MAX;
}

static int read_results(struct plan *plan, const struct plan_batch *batch,
                        struct lbstate_error *error)
{
    const struct lbstate_response *response = &batch->post.response;
    const json_t *results;
    json_t *json;
    int rv = client_parse(response->metadata, response->metadata_size, &json, error);

    if (rv != LBSTATE_OK) {
        return rv;
    }
    results = json_object_get(json, "results");
    if (json_array_size(results) != batch->prelude.n_ops + batch->n_steps) {
        rv = client_fail(error, LBSTATE_PROTOCOL, "The daemon's plan lacks some records");
    }
    for (size_t i = 0; rv == LBSTATE_OK && i < batch->n_steps; i++) {
        rv = step_read_result(batch->steps[i], json_array_get(results, batch->prelude.n_ops + i),
                              error);
        if (rv == LBSTATE_OK) {
            pending_add(&plan->context.pending, batch->steps[i]);
            rv = step_pack_result(batch->steps[i], error);
        }
    }
    json_decref(json);
    return rv;
}

/* Waits for a dry run. Sets *RET_REPEATS if it has to be repeated with fewer steps. */
static int finish_check(struct plan *plan, struct plan_batch *batch, bool *ret_repeats,
                        struct lbstate_error *error)
{
    const struct lbstate_problem *problem = &batch->post.problem;
    int rv = plan_batch_wait(batch, &plan->context);

    plan->n_dry_runs++;
    if (rv == LBSTATE_OK) {
        grow(plan);
        rv = read_results(plan, batch, error);
        lbstate_response_close(&batch->post.response);
        return rv;
    }
    if (!plan_batch_is_too_large(batch) && plan_batch_find_cause(batch) == NULL) {
        *error = problem->error;
        return rv;
    }
    *ret_repeats = halve(plan, batch);
    return *ret_repeats
               ? LBSTATE_OK
               : step_refuse(batch->steps[0], problem->error.message, problem->field, error);
}

/* Makes ERROR from the problem of a commit. */
static int fail_commit(const struct plan_batch *batch, struct lbstate_error *error)
{
    const struct lbstate_problem *problem = &batch->post.problem;
    struct step *step = plan_batch_find_cause(batch);
    int status = problem->error.http_status;

    if (step == NULL) {
        *error = problem->error;
        return (int)error->code;
    }
    if (status == 412 || (status == 404 && step->action != STEP_CREATES)) {
        struct buffer name = {0};

        status = 412;
        step_describe(step, &name);
        client_fail(error, LBSTATE_REFUSED, "Another client has %s %s since it was checked",
                    step->action == STEP_CREATES ? "created" : "changed or deleted",
                    buffer_string(&name) != NULL ? name.data : "a record");
        buffer_close(&name);
    } else if (step_refuse(step, problem->error.message, problem->field, error) == LBSTATE_OK) {
        client_fail(error, LBSTATE_REFUSED, "%s", step->problem);
    } else {
        return (int)error->code;
    }
    error->http_status = status;
    return LBSTATE_REFUSED;
}

/* Returns 0 if RESPONSE can't be read. That is no error, because the changes have been made. */
static int64_t revision_of(const struct lbstate_response *response)
{
    struct lbstate_error ignored;
    json_t *json;
    int64_t revision = 0;

    if (client_parse(response->metadata, response->metadata_size, &json, &ignored) == LBSTATE_OK) {
        revision = member_integer(json, "revision");
        json_decref(json);
    }
    return revision;
}

/* Waits for BATCH, and notes what it has committed. Returns the code of its problem. */
static int settle(struct plan *plan, struct plan_batch *batch)
{
    int rv = plan_batch_wait(batch, &plan->context);

    if (rv == LBSTATE_OK) {
        const size_t n_done = batch->is_commit ? batch->n_steps : 0;
        const int64_t revision = n_done > 0 ? revision_of(&batch->post.response) : 0;

        lbstate_response_close(&batch->post.response);
        for (size_t i = 0; i < n_done; i++) {
            batch->steps[i]->is_done = true;
            batch->steps[i]->done_revision = revision;
        }
    }
    return rv;
}

/* True: only registrations have made the commit BATCH fail, and it may be sent again. The daemon passes
 * over them by itself in an apply, but not in a delete. */
static bool catch_up(struct plan *plan, const struct plan_batch *batch)
{
    struct step *step = plan_batch_find_cause(batch);

    if (step == NULL || batch->post.problem.error.http_status != 412) {
        return false;
    }
    if (plan->catch_up_end_us == 0) {
        plan->catch_up_end_us = arguments_deadline_us(plan->context.ctl->arguments);
    }
    return clock_monotonic_us() < plan->catch_up_end_us &&
           step_stored_catch_up(plan->context.ctl, step);
}

/* As finish_check(), for a commit that was filled from STEPS. */
static int finish_commit(struct plan *plan, struct plan_batch *batch, const struct step *steps,
                         bool *ret_repeats, struct lbstate_error *error)
{
    int rv = settle(plan, batch);

    if (rv != LBSTATE_OK) {
        *ret_repeats = plan_batch_is_too_large(batch) ? halve(plan, batch) : catch_up(plan, batch);
        return *ret_repeats ? LBSTATE_OK : fail_commit(batch, error);
    }
    grow(plan);
    for (size_t i = 0; i < batch->n_used; i++) {
        assert(steps[i].action != STEP_UNCHECKED || steps[i].is_skipped);
        pending_remove(&plan->context.pending, &steps[i]);
    }
    return rv;
}

/* Two requests may arrive in either order. That makes no difference if they only store load
 * balancers and forwards, unless two of those have one address: see is_outdated(). */
static bool may_overlap(const struct plan_batch *batch)
{
    for (size_t i = 0; i < batch->n_steps; i++) {
        if (!file_kinds[batch->steps[i]->kind].is_in_network ||
            batch->steps[i]->op == STEP_DELETE) {
            return false;
        }
    }
    return true;
}

/* False: AHEAD isn't sent. An error recurs when the steps have their turn. */
static bool start_ahead(struct plan *plan, const struct plan_batch *current,
                        struct plan_batch *ahead, struct step *steps, size_t n_steps)
{
    struct lbstate_error ignored;

    return n_steps > 0 && may_overlap(current) &&
           plan_batch_fill(ahead, &plan->context, steps, n_steps, &ignored) == LBSTATE_OK &&
           may_overlap(ahead) && plan_batch_start(ahead, &plan->context, &ignored) == LBSTATE_OK;
}

/* True: BATCH is a dry run whose steps may need a change that became pending after it was sent. */
static bool is_outdated(struct plan *plan, const struct plan_batch *batch)
{
    const struct buffer *sent = &batch->prelude.text;
    struct prelude needed = {0};
    struct lbstate_error ignored;
    bool is_same = true;

    if (batch->is_commit) {
        return false;
    }
    pending_begin(&plan->context.pending, &needed);
    for (size_t i = 0; is_same && i < batch->n_steps; i++) {
        is_same =
            pending_write(&plan->context.pending, batch->steps[i], &needed, &ignored) == LBSTATE_OK;
    }
    is_same = is_same && !buffer_failed(&needed.text) && needed.text.size == sent->size &&
              (sent->size == 0 || memcmp(needed.text.data, sent->data, sent->size) == 0);
    buffer_close(&needed.text);
    return !is_same;
}

static int run(struct plan *plan, struct step *steps, size_t n_steps, bool is_commit,
               struct lbstate_error *error)
{
    bool is_sent = false; /* The batch of this turn was sent in the previous one. */
    int rv = LBSTATE_OK;

    plan->batches[0].is_commit = plan->batches[1].is_commit = is_commit;
    for (size_t first = 0, turn = 0; rv == LBSTATE_OK && first < n_steps; turn++) {
        struct plan_batch *current = &plan->batches[turn % 2];
        struct plan_batch *ahead = &plan->batches[(turn + 1) % 2];
        bool repeats = false;
        size_t next;

        if (!is_sent && (plan_batch_fill(current, &plan->context, steps + first, n_steps - first,
                                         error) != LBSTATE_OK ||
                         plan_batch_start(current, &plan->context, error) != LBSTATE_OK)) {
            return (int)error->code;
        }
        next = first + current->n_used;
        is_sent = start_ahead(plan, current, ahead, steps + next, n_steps - next);
        rv = is_commit ? finish_commit(plan, current, steps + first, &repeats, error)
                       : finish_check(plan, current, &repeats, error);
        if (is_sent && (rv != LBSTATE_OK || repeats || is_outdated(plan, ahead))) {
            is_sent = false;
            if (settle(plan, ahead) == LBSTATE_UNKNOWN_OUTCOME) {
                rv = fail_commit(ahead, error);
            }
        }
        first = repeats ? first : next;
    }
    return rv;
}

int plan_check(struct plan *plan, struct step *steps, size_t n_steps, struct lbstate_error *error)
{
    return run(plan, steps, n_steps, false, error);
}

int plan_commit(struct plan *plan, struct step *steps, size_t n_steps, struct lbstate_error *error)
{
    return run(plan, steps, n_steps, true, error);
}

int plan_commit_at_once(struct plan *plan, struct step *steps, size_t n_steps,
                        struct lbstate_error *error)
{
    struct plan_batch *batch = &plan->batches[0];
    bool repeats = true;
    int rv = LBSTATE_OK;

    plan->context.steps_max =
        LBSTATE_OPERATIONS_MAX; /* A dry run has limits that a commit lacks. */
    batch->is_commit = true;
    /* After the daemon has found the batch too large, the next one no longer takes all steps. */
    while (rv == LBSTATE_OK && repeats) {
        repeats = false;
        rv = plan_batch_fill(batch, &plan->context, steps, n_steps, error);
        if (rv == LBSTATE_OK && batch->n_used < n_steps) {
            rv = client_fail(error, LBSTATE_TOO_LARGE,
                             "The changes exceed the limits of a transaction");
        }
        rv = rv != LBSTATE_OK ? rv : plan_batch_start(batch, &plan->context, error);
        rv = rv != LBSTATE_OK ? rv : finish_commit(plan, batch, steps, &repeats, error);
    }
    return rv;
}
