/* sync_table.h - the *sync table*: the DSR connections of all nodes, as far as this node knows
 * them, ordered by their last change. No I/O. One thread at a time may use a table. */
#ifndef LBSTATE_TRAFFIC_SYNC_TABLE_H
#define LBSTATE_TRAFFIC_SYNC_TABLE_H

#include "base/hash_table.h"
#include "base/queue.h"
#include "traffic/dataplane/direct/note.h"
#include "traffic/dataplane/flows/change_log.h"

#define SYNC_TABLE_OPEN_MAX   294912
#define SYNC_TABLE_CLOSED_MAX 131072 /* Beyond this, the oldest closed entries are dropped. */

/* Of two notes with equal versions, the received one wins only if its SEEN_S is this much later.
 * Network delay adds to SEEN_S, so nodes that echo a note would otherwise keep it from expiring. */
#define SYNC_TABLE_NEWS_S 60

/* A note's version is the wall clock's seconds times this, to allow several changes a second. */
#define SYNC_TABLE_VERSIONS_PER_S 1000

struct sync_table_entry {
    struct note note;

    bool has_begun_here; /* The note's version is of sync_table_record(). */

    /* Rounds and audits maintain the next six members, which are zero in a new entry. */
    uint32_t kept_target; /* The target in MAP_KEPT, if IS_KEPT. */
    bool is_kept;
    bool is_served; /* This node has had rules for the connection's address. */
    bool is_cut;    /* This node has ended the connection, and sends peers no note of it. */
    int64_t check_s;
    int64_t provoke_s;

    /* Private. */
    struct {
        uint32_t salt; /* Keeps clients, who choose the key, from choosing the hash bucket. */
        uint32_t family;
        struct map_key key;
    } name;
    struct hash_entry in_table;
    struct queue in_closed;
    struct change_link in_log;
};

struct sync_table {
    /* Other modules may read these members; only an audit writes N_OPEN_PEAK. */
    size_t n_open;
    struct change_log log; /* Its LAST is the cursor after the latest change. */

    size_t n_open_peak; /* The highest N_OPEN since the last audit, which resets it. */

    /* Private. */
    struct hash_table table;
    struct queue closed;
    uint32_t salt;
};

/* SALT and SEED must be random; SEED is for change_log_init(). */
void sync_table_init(struct sync_table *sync_table, uint32_t salt, uint64_t seed);

/* Frees all memory. SYNC_TABLE can be used again. */
void sync_table_clear(struct sync_table *sync_table);

/* Returns the entry with the family and key of NOTE, or NULL. */
struct sync_table_entry *sync_table_find(const struct sync_table *sync_table,
                                         const struct note *note);

/* Stores NOTE, unless the stored note of its key has a higher version, or the same version and a
 * recent enough SEEN_S (SYNC_TABLE_NEWS_S). A new version resets IS_CUT, CHECK_S and PROVOKE_S.
 * ERROR_TOO_LARGE: SYNC_TABLE_OPEN_MAX are open. ERROR_NO_MEMORY. */
MUST_CHECK int sync_table_merge(struct sync_table *sync_table, const struct note *note,
                                struct error *error);

/* As sync_table_merge(), for a connection's start or end that this node has seen. NOTE's version is
 * made from the wall clock WALL_S, so that later events win, and exceeds the stored version. */
MUST_CHECK int sync_table_record(struct sync_table *sync_table, struct note note, int64_t wall_s,
                                 struct error *error);

/* Frees ENTRY. Other nodes aren't told. */
void sync_table_remove(struct sync_table *sync_table, struct sync_table_entry *entry);

/* Appends up to NOTES_PAGE_MAX notes that have changed after *CURSOR to TEXT, and advances *CURSOR.
 * True: more notes follow. A cursor is a position in the order of changes; one that this table
 * hasn't issued, such as 0, means the start. */
bool sync_table_write_page(const struct sync_table *sync_table, int64_t *cursor, int64_t now_s,
                           struct buffer *text);

/* Calls VISIT for each entry that has changed after CURSOR. VISIT may remove its entry, but must
 * change no other. Returns the cursor after the latest change. */
int64_t sync_table_visit(const struct sync_table *sync_table, int64_t cursor,
                         void (*visit)(void *data, struct sync_table_entry *entry), void *data);

#endif
