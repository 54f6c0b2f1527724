#include "traffic/dataplane/flows/change_log.h"

#include <assert.h>
#include <stdlib.h>
#include <sys/param.h>

#define SLOTS_MIN 256

struct change_slot {
    int64_t position;
    struct change_link *link; /* NULL: the link has a later slot, or was removed. */
};

void change_log_init(struct change_log *log, uint64_t seed)
{
    *log = (struct change_log){.last = (int64_t)(seed >> 2)};
}

void change_log_clear(struct change_log *log)
{
    free(log->slots);
    *log = (struct change_log){.last = log->last};
}

/* If SLOTS is full, compacts it into a new array that is half free. */
bool change_log_reserve(struct change_log *log)
{
    const size_t capacity = MAX(2 * log->n_links, SLOTS_MIN);
    struct change_slot *slots;
    uint32_t n = 0;

    if (log->n_slots < log->capacity) {
        return true;
    }
    slots = calloc(capacity, sizeof *slots);
    if (slots == NULL) {
        return false;
    }
    for (size_t i = 0; i < log->n_slots; i++) {
        if (log->slots[i].link != NULL) {
            slots[n++] = log->slots[i];
            log->slots[i].link->slot = n;
        }
    }
    free(log->slots);
    log->slots = slots;
    log->n_slots = n;
    log->capacity = capacity;
    return true;
}

void change_log_push(struct change_log *log, struct change_link *link)
{
    assert(log->n_slots < log->capacity && log->n_slots < UINT32_MAX);
    change_log_remove(log, link);
    log->slots[log->n_slots++] = (struct change_slot){++log->last, link};
    log->n_links++;
    link->slot = (uint32_t)log->n_slots;
}

void change_log_remove(struct change_log *log, struct change_link *link)
{
    if (change_log_has(link)) {
        log->slots[link->slot - 1].link = NULL;
        log->n_links--;
        link->slot = 0;
    }
}

int64_t change_log_get_position(const struct change_log *log, const struct change_link *link)
{
    assert(change_log_has(link));
    return log->slots[link->slot - 1].position;
}

size_t change_log_seek(const struct change_log *log, int64_t position)
{
    size_t low = 0;
    size_t high = position > log->last ? 0 : log->n_slots;

    while (low < high) {
        const size_t middle = low + (high - low) / 2;

        if (log->slots[middle].position <= position) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

struct change_link *change_log_next(const struct change_log *log, size_t *index)
{
    while (*index < log->n_slots) {
        struct change_link *link = log->slots[(*index)++].link;

        if (link != NULL) {
            return link;
        }
    }
    return NULL;
}
