/* sync_table.h - the direct connections of all nodes, as far as this one knows them, in the order
 * of their last changes. It does no I/O. One thread at a time may use it. */
#ifndef LBSTATE_TRAFFIC_SYNC_TABLE_H
#define LBSTATE_TRAFFIC_SYNC_TABLE_H

#include "base/hash_table.h"
#include "base/queue.h"
#include "traffic/direct/note.h"

#define SYNC_TABLE_OPEN_MAX   294912
#define SYNC_TABLE_CLOSED_MAX 131072 /* The oldest ones make room. */

/* A later packet is news only after this time. It exceeds any delay between the nodes, so a note that
 * comes back never renews itself. */
#define SYNC_TABLE_NEWS_S 60

struct sync_table_entry {
    struct note note;

    /* For the owner. They are zero in a new entry. */
    uint32_t kept_target; /* What the kernel has, if IS_KEPT. */
    bool is_kept;
    bool is_served; /* This node has had the rules of its address. */
    bool is_cut;    /* This node has ended it. No page has it. */
    int64_t check_s;
    int64_t provoke_s;

    /* Private. */
    struct {
        uint32_t salt; /* Clients choose the rest, and must not choose the bucket. */
        uint32_t family;
        struct map_key key;
    } name;
    struct hash_entry in_table;
    struct queue in_closed;
    size_t slot;
};

struct sync_table {
    /* Read-only. */
    size_t n_open;
    int64_t last; /* The cursor after all changes. */

    size_t n_open_peak; /* The highest N_OPEN. An audit sets it back to N_OPEN. */

    /* Private. */
    struct hash_table table;
    struct queue closed;
    struct sync_table_slot *slots; /* Ordered by position. */
    size_t n_slots;
    size_t capacity;
    uint32_t salt;
};

/* The arguments are random, so a cursor of another run doesn't fit. */
void sync_table_init(struct sync_table *sync_table, uint32_t salt, uint64_t seed);

/* Frees all memory. SYNC_TABLE can be used again. */
void sync_table_clear(struct sync_table *sync_table);

/* NULL: it has no note with the family and key of NOTE. */
struct sync_table_entry *sync_table_find(const struct sync_table *sync_table,
                                         const struct note *note);

/* Takes NOTE if it is news: it has a higher version, or a later packet. A new version resets IS_CUT and
 * the times of its entry. ERROR_TOO_LARGE: SYNC_TABLE_OPEN_MAX are open. ERROR_NO_MEMORY. */
MUST_CHECK int sync_table_merge(struct sync_table *sync_table, const struct note *note,
                                struct error *error);

/* As sync_table_merge(), for what this node has seen itself. That is true whatever the sync table
 * has. */
MUST_CHECK int sync_table_record(struct sync_table *sync_table, struct note note, int64_t wall_s,
                                 struct error *error);

/* Other nodes don't learn of it. */
void sync_table_remove(struct sync_table *sync_table, struct sync_table_entry *entry);

/* A cursor is a place in the order of changes. One that isn't of this sync table, such as 0, is
 * before all.
 *
 * Appends the text of up to NOTES_PAGE_MAX notes that have changed after *CURSOR, and moves that. True:
 * there are more. */
bool sync_table_write_page(const struct sync_table *sync_table, int64_t *cursor, int64_t now_s,
                           struct buffer *text);

/* Calls VISIT for all entries that have changed after CURSOR. It may remove its entry, and must change no
 * other. Returns the cursor after them. */
int64_t sync_table_visit(const struct sync_table *sync_table, int64_t cursor,
                         void (*visit)(void *data, struct sync_table_entry *entry), void *data);

#endif
