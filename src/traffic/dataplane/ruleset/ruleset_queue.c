#include "traffic/dataplane/ruleset/ruleset_queue.h"

#include "base/xalloc.h"

#include <assert.h>
#include <stdlib.h>

void ruleset_queue_assign(struct address_state *state, struct address_state from)
{
    plan_ref(from.plan);
    plan_unref(state->plan);
    *state = (struct address_state){from.plan, from.plan != NULL && from.is_held};
}

struct ruleset_entry *ruleset_queue_find(const struct ruleset_queue *queue,
                                         const struct ip *address)
{
    return hash_table_object(hash_table_find(&queue->entries, address, sizeof(*address)),
                             struct ruleset_entry, in_table);
}

struct ruleset_entry *ruleset_queue_get(struct ruleset_queue *queue, const struct ip *address)
{
    struct ruleset_entry *entry = ruleset_queue_find(queue, address);

    if (entry != NULL) {
        return entry;
    }
    entry = xcalloc(1, sizeof(*entry));
    entry->address = *address;
    queue_init(&entry->noted_link);
    queue_init(&entry->committed_link);
    hash_table_add(&queue->entries, &entry->in_table, &entry->address, sizeof(entry->address));
    return entry;
}

static void remove_entry(struct ruleset_queue *queue, struct ruleset_entry *entry)
{
    hash_table_remove(&queue->entries, &entry->in_table);
    queue_remove(&entry->noted_link);
    queue_remove(&entry->committed_link);
    plan_unref(entry->noted.plan);
    plan_unref(entry->committed.plan);
    plan_unref(entry->loading.plan);
    plan_unref(entry->loaded.plan);
    free(entry);
}

void ruleset_queue_remove_if_unused(struct ruleset_queue *queue, struct ruleset_entry *entry)
{
    if (entry->committed.plan == NULL && entry->loaded.plan == NULL &&
        queue_empty(&entry->noted_link) && queue_empty(&entry->committed_link)) {
        remove_entry(queue, entry);
    }
}

size_t ruleset_queue_count_committed(const struct ruleset_queue *queue)
{
    size_t n = 0;

    QUEUE_FOR_EACH(const struct ruleset_entry, entry, &queue->committed, committed_link) {
        n++;
    }
    return n;
}

void ruleset_queue_note(struct ruleset_queue *queue, struct ruleset_entry *entry)
{
    entry->notes_weights = false;
    queue_keep(&queue->noted, &entry->noted_link, true);
}

void ruleset_queue_note_weights(struct ruleset_queue *queue, const struct plan *plan)
{
    struct ruleset_entry *entry = ruleset_queue_find(queue, &plan->service->address);

    assert(entry != NULL && entry->noted.plan != NULL && !plan->service->is_direct);
    ruleset_queue_assign(&entry->noted, (struct address_state){plan, entry->noted.is_held});
    entry->notes_weights |= queue_empty(&entry->noted_link);
    queue_keep(&queue->noted, &entry->noted_link, true);
}

void ruleset_queue_commit(struct ruleset_queue *queue)
{
    QUEUE_FOR_EACH_POP(struct ruleset_entry, entry, &queue->noted, noted_link) {
        ruleset_queue_assign(&entry->committed, entry->noted);
        entry->commits_weights =
            entry->notes_weights && (entry->commits_weights || queue_empty(&entry->committed_link));
        queue_keep(&queue->committed, &entry->committed_link, true);
    }
}

void ruleset_queue_retry_refused(struct ruleset_queue *queue)
{
    HASH_TABLE_FOR_EACH(struct ruleset_entry, entry, &queue->entries, in_table) {
        if (entry->is_refused) {
            queue_keep(&queue->committed, &entry->committed_link, true);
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
    HASH_TABLE_FOR_EACH_SAFE(struct ruleset_entry, entry, &queue->entries, in_table) {
        remove_entry(queue, entry);
    }
    hash_table_close(&queue->entries);
}
