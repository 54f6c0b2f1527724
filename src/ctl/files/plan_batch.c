#include "ctl/files/plan_batch.h"

#include "base/xalloc.h"
#include "ctl/files/step.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include <sys/random.h>

#define BEGIN_OF_CHECK "{\"dry_run\":true,\"explain\":true,\"operations\":["
#define BEGIN_OF_SHORT_CHECK                                                                       \
    "{\"dry_run\":true,\"explain\":true,\"omit_after\":true,\"operations\":["
#define BEGIN_OF_COMMIT "{\"operations\":["
#define END_OF_BODY     "]}"

/* Bytes of the operations of a request, unless it has only one step. */
#define OPERATIONS_SIZE_MAX                                                                        \
    (LBSTATE_BODY_SIZE_MAX - sizeof BEGIN_OF_SHORT_CHECK - sizeof END_OF_BODY)

/* How often a commit whose outcome is unknown is sent again. */
#define REPEATS_MAX 2

void plan_batch_close(struct plan_batch *batch)
{
    buffer_close(&batch->prelude.text);
    buffer_close(&batch->operations);
    buffer_close(&batch->body);
}

static bool is_full(const struct plan_batch *batch, const struct plan_context *context)
{
    return batch->n_steps > context->steps_max ||
           batch->n_steps + batch->prelude.n_ops > LBSTATE_OPERATIONS_MAX ||
           batch->operations.size + batch->prelude.text.size > OPERATIONS_SIZE_MAX;
}

static void write_body(struct plan_batch *batch, const struct plan_context *context)
{
    const struct buffer *operations = &batch->operations;
    struct buffer *body = &batch->body;

    buffer_reset(body);
    buffer_append_string(body, batch->is_commit       ? BEGIN_OF_COMMIT
                               : context->omits_after ? BEGIN_OF_SHORT_CHECK
                                                      : BEGIN_OF_CHECK);
    buffer_append(body, batch->prelude.text.data, batch->prelude.text.size);
    /* Without the last comma. */
    buffer_append(body, operations->data, operations->size - (operations->size > 0));
    buffer_append_string(body, END_OF_BODY);
    xalloc_check_buffer(&batch->prelude.text);
    xalloc_check_buffer(operations);
    xalloc_string(body);
}

int plan_batch_fill(struct plan_batch *batch, struct plan_context *context, struct step *steps,
                    size_t n_steps, struct lbstate_error *error)
{
    struct prelude *prelude = &batch->prelude;

    pending_begin(&context->pending, prelude);
    buffer_reset(&batch->operations);
    batch->n_steps = 0;
    for (batch->n_used = 0; batch->n_used < n_steps; batch->n_used++) {
        const struct prelude prelude_before = *prelude;
        const size_t size_before = batch->operations.size;
        struct step *step = &steps[batch->n_used];

        if (batch->is_commit && (!step_changes(step) || step->is_done)) {
            continue;
        }
        if (!batch->is_commit &&
            pending_write(&context->pending, step, prelude, error) != LBSTATE_OK) {
            return (int)error->code;
        }
        step_write(step, context->owner, batch->is_commit ? STEP_FORM_COMMIT : STEP_FORM_CHECK,
                   &batch->operations);
        if (step->spool != NULL && spool_check(step->spool, error) != LBSTATE_OK) {
            return (int)error->code;
        }
        if (++batch->n_steps > 1 && is_full(batch, context)) {
            batch->n_steps--;
            batch->operations.size = size_before;
            prelude->text.size = prelude_before.text.size;
            prelude->n_ops = prelude_before.n_ops;
            break;
        }
        batch->steps[batch->n_steps - 1] = step;
    }
    write_body(batch, context);
    return LBSTATE_OK;
}

static void post(struct plan_batch *batch, const struct plan_context *context)
{
    client_post_start(context->ctl->client, batch->body.data, batch->is_commit ? batch->key : NULL,
                      &batch->post);
}

int plan_batch_start(struct plan_batch *batch, const struct plan_context *context,
                     struct lbstate_error *error)
{
    uint64_t bits[2];

    if (batch->is_commit) {
        if (getrandom(bits, sizeof bits, 0) != (ssize_t)sizeof bits) {
            return client_fail(error, LBSTATE_REFUSED, "Can't get random bytes: %s",
                               strerror(errno));
        }
        snprintf(batch->key, sizeof batch->key, "lbctl-%016" PRIx64 "%016" PRIx64, bits[0],
                 bits[1]);
    }
    if (batch->n_steps > 0) {
        post(batch, context);
    }
    return LBSTATE_OK;
}

int plan_batch_wait(struct plan_batch *batch, const struct plan_context *context)
{
    struct lbstate_client *client = context->ctl->client;
    int rv;

    if (batch->n_steps == 0) {
        batch->post.response = (struct lbstate_response){0};
        return LBSTATE_OK;
    }
    rv = client_post_wait(client, &batch->post);
    for (int i = 0; rv == LBSTATE_UNKNOWN_OUTCOME && i < REPEATS_MAX; i++) {
        const struct lbstate_problem first = batch->post.problem;

        post(batch, context);
        rv = client_post_wait(client, &batch->post);
        /* A refused operation shows that the daemon has no result for the key. Other errors say
         * nothing about the first attempt. */
        if (rv != LBSTATE_OK && plan_batch_find_cause(batch) == NULL) {
            batch->post.problem = first;
            rv = LBSTATE_UNKNOWN_OUTCOME;
        }
    }
    return rv;
}

bool plan_batch_is_too_large(const struct plan_batch *batch)
{
    const struct lbstate_error *error = &batch->post.problem.error;

    return error->code == LBSTATE_TOO_LARGE ||
           (error->code == LBSTATE_REFUSED && error->http_status == 413);
}

struct step *plan_batch_find_cause(const struct plan_batch *batch)
{
    const struct lbstate_problem *problem = &batch->post.problem;
    const size_t i = (size_t)problem->operation - batch->prelude.n_ops;

    if (plan_batch_is_too_large(batch) && batch->n_steps == 1) {
        return batch->steps[0];
    }
    return problem->error.code == LBSTATE_REFUSED && problem->operation >= 0 && i < batch->n_steps
               ? batch->steps[i]
               : NULL;
}
