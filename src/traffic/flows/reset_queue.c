#include "traffic/flows/reset_queue.h"

#include "base/xalloc.h"

#include <sys/param.h>

/* After a pause, the rate allows the resets of this time at once. */
#define BURST_MS 100

struct item {
    struct flow_record record;
    uint8_t ends;
    bool is_repetition;
    uint64_t due_ms;
};

static size_t count(const struct reset_list *list)
{
    return list->items.size / sizeof(struct item) - list->n_taken;
}

static void push(struct reset_list *list, struct item item)
{
    buffer_append(&list->items, &item, sizeof item);
    xalloc_check_buffer(&list->items);
}

/* False: no item of LIST is due. */
static bool pop(struct reset_list *list, uint64_t now_ms, struct item *ret_item)
{
    const struct item *items = (const void *)list->items.data;

    if (count(list) == 0 || items[list->n_taken].due_ms > now_ms) {
        return false;
    }
    *ret_item = items[list->n_taken++];
    if (list->n_taken > count(list)) {
        buffer_consume(&list->items, list->n_taken * sizeof *items);
        buffer_trim(&list->items);
        list->n_taken = 0;
    }
    return true;
}

void reset_queue_close(struct reset_queue *queue)
{
    buffer_close(&queue->prompt.items);
    buffer_close(&queue->delayed.items);
}

static size_t count_all(const struct reset_queue *queue)
{
    return count(&queue->prompt) + count(&queue->delayed);
}

void reset_queue_add(struct reset_queue *queue, const struct flow_record *record,
                     enum reset_ends ends)
{
    if (count_all(queue) < FLOW_TABLE_MAX) {
        push(&queue->prompt, (struct item){.record = *record, .ends = (uint8_t)ends});
    }
}

void reset_queue_add_delayed(struct reset_queue *queue, const struct flow_record *record,
                             enum reset_ends ends, uint64_t now_ms)
{
    if (count_all(queue) < FLOW_TABLE_MAX) {
        push(&queue->delayed, (struct item){.record = *record,
                                            .ends = (uint8_t)ends,
                                            .due_ms = now_ms + RESET_QUEUE_REPEAT_MS});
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

        if (!pop(&queue->prompt, now_ms, &item) && !pop(&queue->delayed, now_ms, &item)) {
            return;
        }
        if (!item.is_repetition) {
            /* A backend that has closed the connection would take a second SYN for a new client. */
            push(&queue->delayed,
                 (struct item){.record = item.record,
                               .ends = item.ends == RESET_BOTH ? RESET_UNLESS_ALIVE : item.ends,
                               .is_repetition = true,
                               .due_ms = now_ms + RESET_QUEUE_REPEAT_MS});
        }
        flow = flow_from_record(&item.record);
        buffer_append(&out[item.ends], &flow, sizeof flow);
        xalloc_check_buffer(&out[item.ends]);
    }
}
