#include "traffic/kernel/ruleset_queue.h"

#include "base/xalloc.h"

#include <assert.h>
#include <stdlib.h>

void ruleset_queue_assign(struct address_state *state, struct address_state from)
{
    plan_ref(from.plan);
    plan_unref(state->plan);
    *state = (struct address_state){from.plan, from.plan != NULL && from.is_held};
}

struct frontend *ruleset_queue_find(const struct ruleset_queue *queue, const struct ip *address)
{
    return hash_table_object(hash_table_find(&queue->frontends, address, sizeof(*address)),
                             struct frontend, entry);
}

struct frontend *ruleset_queue_get(struct ruleset_queue *queue, const struct ip *address)
{
    struct frontend *frontend = ruleset_queue_find(queue, address);

    if (frontend != NULL) {
        return frontend;
    }
    frontend = xcalloc(1, sizeof(*frontend));
    frontend->address = *address;
    queue_init(&frontend->noted_link);
    queue_init(&frontend->committed_link);
    hash_table_add(&queue->frontends, &frontend->entry, &frontend->address,
                   sizeof(frontend->address));
    return frontend;
}

void ruleset_queue_remove(struct ruleset_queue *queue, struct frontend *frontend)
{
    hash_table_remove(&queue->frontends, &frontend->entry);
    queue_remove(&frontend->noted_link);
    queue_remove(&frontend->committed_link);
    plan_unref(frontend->noted.plan);
    plan_unref(frontend->committed.plan);
    plan_unref(frontend->loading.plan);
    plan_unref(frontend->loaded.plan);
    free(frontend);
}

static void enqueue(struct queue *queue, struct queue *link)
{
    if (queue_empty(link)) {
        queue_push(queue, link);
    }
}

void ruleset_queue_note(struct ruleset_queue *queue, struct frontend *frontend)
{
    frontend->notes_weights = false;
    enqueue(&queue->noted, &frontend->noted_link);
}

void ruleset_queue_note_weights(struct ruleset_queue *queue, const struct plan *plan)
{
    struct frontend *frontend = ruleset_queue_find(queue, &plan->service->address);

    assert(frontend != NULL && frontend->noted.plan != NULL && !plan->service->is_direct);
    ruleset_queue_assign(&frontend->noted, (struct address_state){plan, frontend->noted.is_held});
    frontend->notes_weights |= queue_empty(&frontend->noted_link);
    enqueue(&queue->noted, &frontend->noted_link);
}

void ruleset_queue_commit(struct ruleset_queue *queue)
{
    QUEUE_FOR_EACH_POP(struct frontend, frontend, &queue->noted, noted_link) {
        ruleset_queue_assign(&frontend->committed, frontend->noted);
        frontend->commits_weights =
            frontend->notes_weights &&
            (frontend->commits_weights || queue_empty(&frontend->committed_link));
        enqueue(&queue->committed, &frontend->committed_link);
    }
}

void ruleset_queue_retry_refused(struct ruleset_queue *queue)
{
    HASH_TABLE_FOR_EACH(struct frontend, frontend, &queue->frontends, entry) {
        if (frontend->is_refused) {
            enqueue(&queue->committed, &frontend->committed_link);
        }
    }
}

void ruleset_queue_init(struct ruleset_queue *queue)
{
    queue_init(&queue->noted);
    queue_init(&queue->committed);
}

void ruleset_queue_close(struct ruleset_queue *queue)
{
    HASH_TABLE_FOR_EACH_SAFE(struct frontend, frontend, &queue->frontends, entry) {
        ruleset_queue_remove(queue, frontend);
    }
    hash_table_close(&queue->frontends);
}
