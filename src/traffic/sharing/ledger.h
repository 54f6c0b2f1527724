/* ledger.h - the direct connections of all nodes, as far as this one knows them, in the order of their
 * last changes. It does no I/O. One thread at a time may use it. */
#ifndef LBSTATE_TRAFFIC_LEDGER_H
#define LBSTATE_TRAFFIC_LEDGER_H

#include "base/hash_table.h"
#include "base/queue.h"
#include "traffic/sharing/note.h"

#define LEDGER_OPEN_MAX   294912
#define LEDGER_CLOSED_MAX 131072 /* The oldest ones make room. */

/* A later packet is news only after this time. It exceeds any delay between the nodes, so a note that
 * comes back never renews itself. */
#define LEDGER_NEWS_S 60

struct ledger_entry {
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

struct ledger {
    /* Read-only. */
    size_t n_open;
    int64_t last; /* The cursor after all changes. */

    size_t n_open_peak; /* The highest N_OPEN. An audit sets it back to N_OPEN. */

    /* Private. */
    struct hash_table table;
    struct queue closed;
    struct ledger_slot *slots; /* Ordered by position. */
    size_t n_slots;
    size_t capacity;
    uint32_t salt;
};

/* The arguments are random, so a cursor of another run doesn't fit. */
void ledger_init(struct ledger *ledger, uint32_t salt, uint64_t seed);

/* Frees all memory. LEDGER can be used again. */
void ledger_clear(struct ledger *ledger);

/* NULL: it has no note with the family and key of NOTE. */
struct ledger_entry *ledger_find(const struct ledger *ledger, const struct note *note);

/* Takes NOTE if it is news: it has a higher version, or a later packet. A new version resets IS_CUT and
 * the times of its entry. ERROR_TOO_LARGE: LEDGER_OPEN_MAX are open. ERROR_NO_MEMORY. */
MUST_CHECK int ledger_merge(struct ledger *ledger, const struct note *note, struct error *error);

/* As ledger_merge(), for what this node has seen itself. That is true whatever the ledger has. */
MUST_CHECK int ledger_record(struct ledger *ledger, struct note note, int64_t wall_s,
                             struct error *error);

/* Other nodes don't learn of it. */
void ledger_remove(struct ledger *ledger, struct ledger_entry *entry);

/* A cursor is a place in the order of changes. One that isn't of this ledger, such as 0, is before all.
 *
 * Appends the text of up to NOTES_PAGE_MAX notes that have changed after *CURSOR, and moves that. True:
 * there are more. */
bool ledger_write_page(const struct ledger *ledger, int64_t *cursor, int64_t now_s,
                       struct buffer *text);

/* Calls VISIT for all entries that have changed after CURSOR. It may remove its entry, and must change no
 * other. Returns the cursor after them. */
int64_t ledger_visit(const struct ledger *ledger, int64_t cursor,
                     void (*visit)(void *data, struct ledger_entry *entry), void *data);

#endif
