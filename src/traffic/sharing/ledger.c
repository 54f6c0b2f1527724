#include "traffic/sharing/ledger.h"

#include <stdlib.h>
#include <sys/param.h>

#define SLOTS_MIN 256

/* So many versions of one key fit into a second of the wall clock. */
#define VERSIONS_PER_S 1000

struct ledger_slot {
    int64_t position;
    struct ledger_entry *entry; /* NULL: it has changed again, or is removed. */
};

void ledger_init(struct ledger *ledger, uint32_t salt, uint64_t seed)
{
    *ledger = (struct ledger){.last = (int64_t)(seed >> 2), .salt = salt};
    queue_init(&ledger->closed);
}

void ledger_clear(struct ledger *ledger)
{
    for (size_t i = 0; i < ledger->n_slots; i++) {
        free(ledger->slots[i].entry);
    }
    free(ledger->slots);
    hash_table_close(&ledger->table);
    *ledger = (struct ledger){.last = ledger->last, .salt = ledger->salt};
    queue_init(&ledger->closed);
}

static struct ledger_entry new_entry(const struct ledger *ledger, const struct note *note)
{
    return (struct ledger_entry){.name = {ledger->salt, note->family, note->key}};
}

struct ledger_entry *ledger_find(const struct ledger *ledger, const struct note *note)
{
    const struct ledger_entry wanted = new_entry(ledger, note);

    return hash_table_object(hash_table_find(&ledger->table, &wanted.name, sizeof wanted.name),
                             struct ledger_entry, in_table);
}

/* Closes the gaps, and leaves as many slots free as are used. False: out of memory. */
static bool make_room(struct ledger *ledger)
{
    size_t capacity = MAX(2 * ledger->table.n_entries, SLOTS_MIN);
    struct ledger_slot *slots = calloc(capacity, sizeof *slots);
    size_t n = 0;

    if (slots == NULL) {
        return false;
    }
    for (size_t i = 0; i < ledger->n_slots; i++) {
        if (ledger->slots[i].entry != NULL) {
            ledger->slots[i].entry->slot = n;
            slots[n++] = ledger->slots[i];
        }
    }
    free(ledger->slots);
    ledger->slots = slots;
    ledger->n_slots = n;
    ledger->capacity = capacity;
    return true;
}

static void unlist(struct ledger *ledger, struct ledger_entry *entry)
{
    ledger->slots[entry->slot].entry = NULL;
    ledger->n_open -= !entry->note.is_closed;
    queue_remove(&entry->in_closed);
}

static void list(struct ledger *ledger, struct ledger_entry *entry)
{
    entry->slot = ledger->n_slots++;
    ledger->slots[entry->slot] = (struct ledger_slot){++ledger->last, entry};
    if (entry->note.is_closed) {
        queue_push(&ledger->closed, &entry->in_closed);
    } else {
        ledger->n_open++;
        ledger->n_open_peak = MAX(ledger->n_open_peak, ledger->n_open);
    }
}

void ledger_remove(struct ledger *ledger, struct ledger_entry *entry)
{
    unlist(ledger, entry);
    hash_table_remove(&ledger->table, &entry->in_table);
    free(entry);
}

/* Two nodes may give a key the same version. All must then choose the same note. */
static int compare_versions(const struct note *a, const struct note *b)
{
    if (a->version != b->version) {
        return a->version > b->version ? 1 : -1;
    }
    if (a->is_closed != b->is_closed) {
        return a->is_closed ? 1 : -1;
    }
    return (a->target > b->target) - (a->target < b->target);
}

/* One that the kernel still has stays until its owner has deleted it there. */
static void limit_closed(struct ledger *ledger)
{
    while (ledger->table.n_entries - ledger->n_open > LEDGER_CLOSED_MAX) {
        struct ledger_entry *oldest =
            queue_object(ledger->closed.next, struct ledger_entry, in_closed);

        if (oldest->is_kept) {
            return;
        }
        /* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): a removed entry has left the queue. */
        ledger_remove(ledger, oldest);
    }
}

int ledger_merge(struct ledger *ledger, const struct note *note, struct error *error)
{
    struct ledger_entry *entry = ledger_find(ledger, note);
    int order = entry == NULL ? 1 : compare_versions(note, &entry->note);

    if (order < 0 ||
        (order == 0 && (note->is_closed || note->seen_s < entry->note.seen_s + LEDGER_NEWS_S))) {
        return ERROR_NONE;
    }
    if (!note->is_closed && (entry == NULL || entry->note.is_closed) &&
        ledger->n_open == LEDGER_OPEN_MAX) {
        return error_set(error, ERROR_TOO_LARGE, "More than %d direct connections are open",
                         LEDGER_OPEN_MAX);
    }
    if (ledger->n_slots == ledger->capacity && !make_room(ledger)) {
        return error_no_memory(error);
    }
    if (entry != NULL) {
        unlist(ledger, entry);
    } else {
        entry = malloc(sizeof *entry);
        if (entry == NULL) {
            return error_no_memory(error);
        }
        *entry = new_entry(ledger, note);
        queue_init(&entry->in_closed);
        hash_table_add(&ledger->table, &entry->in_table, &entry->name, sizeof entry->name);
    }
    if (order > 0) {
        entry->is_cut = false;
        entry->check_s = 0;
        entry->provoke_s = 0;
    }
    entry->note = *note;
    list(ledger, entry);
    limit_closed(ledger);
    return ERROR_NONE;
}

/* The wall clock only orders the notes of nodes that haven't heard of each other's. */
int ledger_record(struct ledger *ledger, struct note note, int64_t wall_s, struct error *error)
{
    const struct ledger_entry *entry = ledger_find(ledger, &note);

    note.version = (uint64_t)MAX(wall_s, 0) * VERSIONS_PER_S;
    if (entry != NULL && entry->note.version >= note.version) {
        note.version = MIN(entry->note.version + 1, INT64_MAX);
    }
    return ledger_merge(ledger, &note, error);
}

/* Returns the first slot after CURSOR. */
static size_t find_slot(const struct ledger *ledger, int64_t cursor)
{
    size_t low = 0;
    size_t high = cursor > ledger->last ? 0 : ledger->n_slots;

    while (low < high) {
        size_t middle = low + (high - low) / 2;

        if (ledger->slots[middle].position <= cursor) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

int64_t ledger_visit(const struct ledger *ledger, int64_t cursor,
                     void (*visit)(void *data, struct ledger_entry *entry), void *data)
{
    for (size_t i = find_slot(ledger, cursor); i < ledger->n_slots; i++) {
        if (ledger->slots[i].entry != NULL) {
            visit(data, ledger->slots[i].entry);
        }
    }
    return ledger->last;
}

bool ledger_write_page(const struct ledger *ledger, int64_t *cursor, int64_t now_s,
                       struct buffer *text)
{
    size_t n = 0;

    for (size_t i = find_slot(ledger, *cursor); i < ledger->n_slots; i++) {
        const struct ledger_slot *slot = &ledger->slots[i];

        if (slot->entry == NULL || slot->entry->is_cut) {
            continue;
        }
        if (n++ == NOTES_PAGE_MAX) {
            return true;
        }
        note_write(&slot->entry->note, now_s, text);
        *cursor = slot->position;
    }
    *cursor = ledger->last;
    return false;
}
