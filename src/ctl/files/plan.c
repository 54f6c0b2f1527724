#include "ctl/files/plan.h"

#include "client/call.h"
#include "ctl/files/pending.h"
#include "ctl/files/step.h"
#include "lbstate/transaction.h"

#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

#define BEGIN_OF_CHECK  "{\"dry_run\":true,\"explain\":true,\"operations\":["
#define BEGIN_OF_BRIEF  "{\"dry_run\":true,\"explain\":true,\"brief\":true,\"operations\":["
#define BEGIN_OF_COMMIT "{\"operations\":["
#define END_OF_BODY     "]}"

/* Bytes of the operations of a request, unless it has only one step. */
#define OPERATIONS_SIZE_MAX (LBSTATE_BODY_SIZE_MAX - sizeof BEGIN_OF_BRIEF - sizeof END_OF_BODY)

/* How often a commit whose outcome is unknown is sent again. */
#define REPEATS_MAX 2

struct plan {
    struct ctl *ctl;
    const char *owner;
    const char *begin_of_check;
    struct pending pending;
    size_t n_dry_runs;
    size_t steps_max; /* Of a request; lower after the daemon found one too large. */

    /* The request that is being made. */
    struct step *steps[LBSTATE_OPERATIONS_MAX];
    size_t n_steps;
    struct prelude prelude;
    struct buffer operations; /* Of STEPS. */
    struct buffer body;
};

int plan_new(struct ctl *ctl, const char *owner, struct plan **ret_plan,
             struct lbstate_error *error)
{
    struct plan *plan = calloc(1, sizeof *plan);

    if (plan == NULL) {
        return ctl_no_memory(error);
    }
    plan->ctl = ctl;
    plan->owner = owner;
    plan->begin_of_check = BEGIN_OF_CHECK;
    plan->pending.ctl = ctl;
    plan->steps_max = LBSTATE_OPERATIONS_MAX;
    *ret_plan = plan;
    return LBSTATE_OK;
}

void plan_free(struct plan *plan)
{
    if (plan != NULL) {
        pending_close(&plan->pending);
        buffer_close(&plan->prelude.text);
        buffer_close(&plan->operations);
        buffer_close(&plan->body);
        free(plan);
    }
}

void plan_be_brief(struct plan *plan)
{
    plan->begin_of_check = BEGIN_OF_BRIEF;
}

bool plan_is_exact(const struct plan *plan)
{
    return plan->n_dry_runs <= 1;
}

static bool is_full(const struct plan *plan)
{
    return plan->n_steps > plan->steps_max ||
           plan->n_steps + plan->prelude.n_ops > LBSTATE_OPERATIONS_MAX ||
           plan->operations.size + plan->prelude.text.size > OPERATIONS_SIZE_MAX;
}

/* Makes the body of a request from the first of STEPS that fit, and of at least one. A commit omits
 * those that change nothing. *RET_N_USED counts the omitted ones, too. */
static int fill(struct plan *plan, struct step *steps, size_t n_steps, bool is_commit,
                size_t *ret_n_used, struct lbstate_error *error)
{
    struct prelude *prelude = &plan->prelude;
    struct buffer *body = &plan->body;
    size_t i;

    pending_begin(&plan->pending, prelude);
    buffer_reset(&plan->operations);
    plan->n_steps = 0;
    for (i = 0; i < n_steps; i++) {
        const struct prelude prelude_before = *prelude;
        const size_t size_before = plan->operations.size;

        if (is_commit && (!step_changes(&steps[i]) || steps[i].is_done)) {
            continue;
        }
        if (!is_commit && pending_write(&plan->pending, &steps[i], prelude, error) != LBSTATE_OK) {
            return (int)error->code;
        }
        step_write(&steps[i], plan->owner, is_commit, &plan->operations);
        if (++plan->n_steps > 1 && is_full(plan)) {
            plan->n_steps--;
            plan->operations.size = size_before;
            prelude->text.size = prelude_before.text.size;
            prelude->n_ops = prelude_before.n_ops;
            break;
        }
        plan->steps[plan->n_steps - 1] = &steps[i];
    }
    buffer_reset(body);
    buffer_append_string(body, is_commit ? BEGIN_OF_COMMIT : plan->begin_of_check);
    buffer_append(body, prelude->text.data, prelude->text.size);
    /* Without the last comma. */
    buffer_append(body, plan->operations.data, plan->operations.size - (plan->operations.size > 0));
    buffer_append_string(body, END_OF_BODY);
    if (buffer_string(body) == NULL || buffer_failed(&prelude->text) ||
        buffer_failed(&plan->operations)) {
        return ctl_no_memory(error);
    }
    *ret_n_used = i;
    return LBSTATE_OK;
}

static bool is_too_large(const struct lbstate_error *error)
{
    return error->code == LBSTATE_TOO_LARGE ||
           (error->code == LBSTATE_REFUSED && error->http_status == 413);
}

/* Only the daemon knows some of its limits, such as that of CPU time. Returns false if the request
 * can't be smaller. */
static bool halve(struct plan *plan)
{
    if (plan->n_steps == 1) {
        return false;
    }
    plan->steps_max = plan->n_steps / 2;
    return true;
}

/* A few large records must not make all later requests small. */
static void grow(struct plan *plan)
{
    plan->steps_max += plan->steps_max / 4 + 1;
    if (plan->steps_max > LBSTATE_OPERATIONS_MAX) {
        plan->steps_max = LBSTATE_OPERATIONS_MAX;
    }
}

/* NULL: no step of the request is the cause of PROBLEM. */
static struct step *find_cause(const struct plan *plan, const struct lbstate_problem *problem)
{
    const size_t i = (size_t)problem->operation - plan->prelude.n_ops;

    if (is_too_large(&problem->error) && plan->n_steps == 1) {
        return plan->steps[0];
    }
    return problem->error.code == LBSTATE_REFUSED && problem->operation >= 0 && i < plan->n_steps
               ? plan->steps[i]
               : NULL;
}

static int read_results(struct plan *plan, const struct lbstate_response *response,
                        struct lbstate_error *error)
{
    const json_t *results;
    json_t *json;
    int rv = client_parse(response->metadata, response->metadata_size, &json, error);

    if (rv != LBSTATE_OK) {
        return rv;
    }
    results = json_object_get(json, "results");
    if (json_array_size(results) != plan->prelude.n_ops + plan->n_steps) {
        rv = ctl_fail(error, LBSTATE_PROTOCOL, "The daemon's plan lacks some records");
    }
    for (size_t i = 0; rv == LBSTATE_OK && i < plan->n_steps; i++) {
        rv = step_read_result(plan->steps[i], json_array_get(results, plan->prelude.n_ops + i),
                              error);
        if (rv == LBSTATE_OK) {
            rv = pending_add(&plan->pending, plan->steps[i], error);
        }
    }
    json_decref(json);
    return rv;
}

/* Sends one dry run. *RET_N_CHECKED is 0 if it has to be repeated with fewer steps. */
static int check_some(struct plan *plan, struct step *steps, size_t n_steps, size_t *ret_n_checked,
                      struct lbstate_error *error)
{
    struct lbstate_response response;
    struct lbstate_problem problem;
    int rv = fill(plan, steps, n_steps, false, ret_n_checked, error);

    if (rv != LBSTATE_OK) {
        return rv;
    }
    plan->n_dry_runs++;
    rv = client_post_transaction(plan->ctl->client, plan->body.data, NULL, &response, &problem);
    if (rv == LBSTATE_OK) {
        grow(plan);
        rv = read_results(plan, &response, error);
        lbstate_response_close(&response);
        return rv;
    }
    if (!is_too_large(&problem.error) && find_cause(plan, &problem) == NULL) {
        *error = problem.error;
        return rv;
    }
    if (halve(plan)) {
        *ret_n_checked = 0;
        return LBSTATE_OK;
    }
    return step_refuse(plan->steps[0], problem.error.message, problem.field, error);
}

int plan_check(struct plan *plan, struct step *steps, size_t n_steps, struct lbstate_error *error)
{
    for (size_t i = 0, n = 0; i < n_steps; i += n) {
        int rv = check_some(plan, steps + i, n_steps - i, &n, error);

        if (rv != LBSTATE_OK) {
            return rv;
        }
    }
    return LBSTATE_OK;
}

/* Sends the commit, and again if its outcome is unknown: the key makes that safe. */
static int send_commit(struct plan *plan, struct lbstate_problem *problem)
{
    struct lbstate_response response;
    char key[sizeof "lbctl-" + 32];
    uint64_t bits[2];
    int rv;

    problem->operation = -1;
    if (getrandom(bits, sizeof bits, 0) != (ssize_t)sizeof bits) {
        return ctl_fail(&problem->error, LBSTATE_REFUSED, "Can't get random bytes: %s",
                        strerror(errno));
    }
    snprintf(key, sizeof key, "lbctl-%016" PRIx64 "%016" PRIx64, bits[0], bits[1]);
    rv = client_post_transaction(plan->ctl->client, plan->body.data, key, &response, problem);
    for (int i = 0; rv == LBSTATE_UNKNOWN_OUTCOME && i < REPEATS_MAX; i++) {
        struct lbstate_problem again;
        int rv_again =
            client_post_transaction(plan->ctl->client, plan->body.data, key, &response, &again);

        /* A refused operation shows that the daemon has no result for the key. Other errors say
         * nothing about the first attempt. */
        if (rv_again == LBSTATE_OK || find_cause(plan, &again) != NULL) {
            *problem = again;
            rv = rv_again;
        }
    }
    if (rv == LBSTATE_OK) {
        lbstate_response_close(&response);
    }
    return rv;
}

/* Makes ERROR from the PROBLEM of a commit. */
static int fail_commit(struct plan *plan, const struct lbstate_problem *problem,
                       struct lbstate_error *error)
{
    struct step *step = find_cause(plan, problem);
    int status = problem->error.http_status;

    if (step == NULL) {
        *error = problem->error;
        return (int)error->code;
    }
    if (status == 412 || (status == 404 && step->action != STEP_CREATES)) {
        struct buffer name = {0};

        status = 412;
        step_describe(step, &name);
        ctl_fail(error, LBSTATE_REFUSED, "Another client has %s %s since it was checked",
                 step->action == STEP_CREATES ? "created" : "changed or deleted",
                 buffer_string(&name) != NULL ? name.data : "a record");
        buffer_close(&name);
    } else if (step_refuse(step, problem->error.message, problem->field, error) == LBSTATE_OK) {
        ctl_fail(error, LBSTATE_REFUSED, "%s", step->problem);
    } else {
        return (int)error->code;
    }
    error->http_status = status;
    return LBSTATE_REFUSED;
}

/* Commits one transaction. *RET_N_DONE is 0 if it has to be repeated with fewer steps. */
static int commit_some(struct plan *plan, struct step *steps, size_t n_steps, bool needs_all,
                       size_t *ret_n_done, struct lbstate_error *error)
{
    struct lbstate_problem problem;
    int rv = fill(plan, steps, n_steps, true, ret_n_done, error);

    if (rv != LBSTATE_OK) {
        return rv;
    }
    if (needs_all && *ret_n_done < n_steps) {
        *ret_n_done = 0;
        return LBSTATE_OK;
    }
    if (plan->n_steps > 0 && send_commit(plan, &problem) != LBSTATE_OK) {
        *ret_n_done = 0;
        return is_too_large(&problem.error) && halve(plan) ? LBSTATE_OK
                                                           : fail_commit(plan, &problem, error);
    }
    grow(plan);
    for (size_t i = 0; i < plan->n_steps; i++) {
        plan->steps[i]->is_done = true;
    }
    for (size_t i = 0; rv == LBSTATE_OK && i < *ret_n_done; i++) {
        assert(steps[i].action != STEP_UNCHECKED || steps[i].is_skipped);
        rv = pending_remove(&plan->pending, &steps[i], error);
    }
    return rv;
}

int plan_commit(struct plan *plan, struct step *steps, size_t n_steps, struct lbstate_error *error)
{
    for (size_t i = 0, n = 0; i < n_steps; i += n) {
        int rv = commit_some(plan, steps + i, n_steps - i, false, &n, error);

        if (rv != LBSTATE_OK) {
            return rv;
        }
    }
    return LBSTATE_OK;
}

int plan_commit_at_once(struct plan *plan, struct step *steps, size_t n_steps,
                        struct lbstate_error *error)
{
    size_t n_done = 0;
    int rv;

    plan->steps_max = LBSTATE_OPERATIONS_MAX; /* A dry run has limits that a commit lacks. */
    rv = commit_some(plan, steps, n_steps, true, &n_done, error);
    if (rv == LBSTATE_OK && n_done < n_steps) {
        return ctl_fail(error, LBSTATE_TOO_LARGE, "The changes exceed the limits of a transaction");
    }
    return rv;
}
