#include "traffic/dataplane/lasting/reset_queue.h"

#include "base/fnv.h"
#include "base/xalloc.h"

#include <assert.h>
#include <sys/param.h>

/* After a pause, the rate allows the resets of this time at once. */
#define BURST_MS 100

#define N_SLOTS (RESET_QUEUE_WAIT_MAX_MS / RESET_QUEUE_SLOT_MS)

struct item {
    struct flow_record record;
    uint8_t ends;
    uint8_t n_repetitions; /* How many follow this one. */
    bool hears_target;
};

static size_t count(const struct reset_list *list)
{
    return list->items.size / sizeof(struct item) - list->n_taken;
}

static void push(struct reset_list *list, const struct item *item)
{
    xbuffer_append(&list->items, item, sizeof *item);
}

/* False: LIST is empty. */
static bool pop(struct reset_list *list, struct item *ret_item)
{
    const struct item *items = (const void *)list->items.data;

    if (count(list) == 0) {
        return false;
    }
    *ret_item = items[list->n_taken++];
    if (list->n_taken > count(list)) {
        buffer_consume(&list->items, list->n_taken * sizeof *items);
        list->n_taken = 0;
    }
    if (count(list) == 0) {
        buffer_close(&list->items);
    }
    return true;
}

/* False: no item of the slots is due. */
static bool pop_paced(struct reset_queue *queue, uint64_t now_ms, struct item *ret_item)
{
    for (; queue->n_paced > 0 && queue->first_slot <= now_ms / RESET_QUEUE_SLOT_MS;
         queue->first_slot++) {
        if (pop(&queue->slots[queue->first_slot % N_SLOTS], ret_item)) {
            queue->n_paced--;
            return true;
        }
    }
    return false;
}

/* Queues ITEM, which is for one end, at the next turn of that end's host. */
static void push_paced(struct reset_queue *queue, struct item item, uint64_t now_ms)
{
    const bool is_for_client = item.ends == RESET_PROBE || item.ends == RESET_CLIENT;
    const uint8_t *host = is_for_client ? item.record.key.client : item.record.target;
    const uint32_t hash = fnv_fold(fnv_add(FNV_START, host, sizeof item.record.target));
    uint64_t *free_us = &queue->free_us[hash % RESET_QUEUE_N_HOSTS];
    const uint64_t due_us = MAX(*free_us, (now_ms + RESET_QUEUE_REPEAT_MS) * 1000);
    const uint64_t slot = howmany(due_us / 1000, RESET_QUEUE_SLOT_MS);

    if (queue->n_paced == 0) {
        queue->first_slot = now_ms / RESET_QUEUE_SLOT_MS;
    }
    if (slot < queue->first_slot + N_SLOTS) {
        *free_us = due_us + 1000000 / RESET_QUEUE_HOST_RATE;
        push(&queue->slots[slot % N_SLOTS], &item);
        queue->n_paced++;
    }
}

static void push_repetitions(struct reset_queue *queue, struct item sent, uint64_t now_ms)
{
    if (sent.ends == RESET_BOTH) {
        push_paced(queue, (struct item){.record = sent.record, .ends = RESET_CLIENT}, now_ms);
        sent.ends = sent.hears_target ? RESET_SILENT_TARGET : RESET_TARGET_WITHOUT_SYN;
        sent.n_repetitions = sent.hears_target ? RESET_QUEUE_TARGET_TRIES : 1;
    }
    if (sent.n_repetitions > 0) {
        sent.n_repetitions--;
        push_paced(queue, sent, now_ms);
    }
}

void reset_queue_close(struct reset_queue *queue)
{
    buffer_close(&queue->prompt.items);
    for (size_t i = 0; i < N_SLOTS; i++) {
        buffer_close(&queue->slots[i].items);
    }
}

static size_t count_all(const struct reset_queue *queue)
{
    return count(&queue->prompt) + queue->n_paced;
}

void reset_queue_add(struct reset_queue *queue, const struct flow_record *record,
                     enum reset_ends ends, bool hears_target)
{
    assert(ends != RESET_SILENT_TARGET);
    if (count_all(queue) < FLOW_TABLE_MAX) {
        /* A backend that has lost the connection repeats its answer to a SYN by itself. */
        const uint8_t n_repetitions = ends != RESET_PROBE_TARGET;

        push(&queue->prompt, &(struct item){*record, (uint8_t)ends, n_repetitions, hears_target});
    }
}

void reset_queue_add_delayed(struct reset_queue *queue, const struct flow_record *record,
                             uint64_t now_ms)
{
    if (count_all(queue) < FLOW_TABLE_MAX) {
        push_paced(queue, (struct item){*record, RESET_CLIENT, 1, false}, now_ms);
    }
}

void reset_queue_add_sent(struct reset_queue *queue, const struct flow_record *record,
                          uint64_t now_ms)
{
    if (count_all(queue) < FLOW_TABLE_MAX) {
        push_repetitions(queue, (struct item){*record, RESET_BOTH, 1, true}, now_ms);
    }
}

bool reset_queue_is_empty(const struct reset_queue *queue)
{
    return count_all(queue) == 0;
}

void reset_queue_take(struct reset_queue *queue, uint64_t now_ms, struct buffer out[N_RESET_ENDS])
{
    uint64_t n_left = MIN(now_ms - queue->taken_ms, BURST_MS) * RESET_QUEUE_RATE / 1000;
    struct item item;

    queue->taken_ms = now_ms;
    for (; n_left > 0 && now_ms >= queue->held_until_ms; n_left--) {
        struct flow flow;

        if (!pop(&queue->prompt, &item) && !pop_paced(queue, now_ms, &item)) {
            break;
        }
        flow = flow_from_record(&item.record);
        push_repetitions(queue, item, now_ms);
        xbuffer_append(&out[item.ends], &flow, sizeof flow);
    }
    queue->has_backlog = count(&queue->prompt) > 0;
}
