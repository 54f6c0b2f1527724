/* replica.h - the current state of this node's database, as an image in memory.
 *
 * The engine applies committed changes to its own database, on its own thread, and passes each
 * change on to the replica (engine/control.h). So reads use images and never wait for the
 * engine. They see every acknowledged write, because the engine answers a COMMIT after it has
 * updated the replica. */
#ifndef LBSTATE_DB_REPLICA_H
#define LBSTATE_DB_REPLICA_H

#include "db/image.h"

struct db_replica;

/* Returns an empty replica. NULL: out of memory. */
struct db_replica *db_replica_new(void);

/* REPLICA may be NULL. Images taken from it stay valid. */
void db_replica_free(struct db_replica *replica);

/* -- To be called on the engine's thread, or while no engine runs -- */

/* Applies the pages that a commit wrote (see db_image_change()). False: the replica is empty,
 * because it was before or because of an error, which is logged; db_replica_load() fills it. */
bool db_replica_change(struct db_replica *replica, const unsigned long *numbers, const void *pages,
                       size_t n_pages);

/* Loads the whole database. DATA is its file, followed by its log. False: after an error, which is
 * logged, the replica is empty. */
bool db_replica_load(struct db_replica *replica, const void *data, size_t size);

/* Returns page NUMBER, as db_image_page() does, also of a hidden replica. NULL: it has no such
 * page. REPLICA isn't empty. */
const void *db_replica_page(struct db_replica *replica, uint64_t number);

/* Returns the newest image, also if the replica only looks empty. It is borrowed until the next
 * change. NULL: the replica is empty. */
const struct db_image *db_replica_peek(struct db_replica *replica);

/* A hidden replica takes changes, but looks empty to the functions below. */
void db_replica_hide(struct db_replica *replica, bool is_hidden);

/* Notes that the replica is the database after entry INDEX of Raft's log. To be called after each
 * change, and now and then for entries that change nothing. */
void db_replica_set_applied(struct db_replica *replica, uint64_t index);

/* Notes that entry INDEX doesn't fit the replica, which then looks empty. 0 ends that. */
void db_replica_set_misfit(struct db_replica *replica, uint64_t index);

void db_replica_clear(struct db_replica *replica);

/* -- To be called on any thread -- */

/* Returns a reference to the newest image. NULL: the replica is empty. */
struct db_image *db_replica_take(struct db_replica *replica);

/* Returns the number of the newest image (see db_image_number()). 0: the replica is empty. */
uint64_t db_replica_number(struct db_replica *replica);

/* True: IMAGE is still the newest one. NULL: the replica is still empty. */
bool db_replica_is(struct db_replica *replica, const struct db_image *image);

/* What a replica tells for a comparison with those of other members, also while it looks empty. */
struct db_replica_report {
    uint64_t last_index;   /* The last entry that it has; 0: it is empty. */
    uint64_t misfit_index; /* See db_replica_set_misfit(). */
    bool has_digest;       /* False: the entry asked for is too old, or too new. */
    uint64_t digest;       /* After that entry. */
};
struct db_replica_report db_replica_report(struct db_replica *replica, uint64_t index);

/* Makes the replica look empty until db_replica_clear(), because it is damaged. */
void db_replica_withhold(struct db_replica *replica);

/* Notes that a page has changed in memory. The second function returns true once for that. */
void db_replica_note_damage(struct db_replica *replica);
bool db_replica_take_damage(struct db_replica *replica);

/* Notes that all members, now and later, can apply changes that are replicated as deltas. */
void db_replica_allow_deltas(struct db_replica *replica);
bool db_replica_allows_deltas(struct db_replica *replica);

/* Registers CHANGED, which is called after each change, on the thread that made it: it must be
 * fast. There can be DB_REPLICA_WATCHERS_MAX watchers. */
#define DB_REPLICA_WATCHERS_MAX 16
void db_replica_watch(struct db_replica *replica, void (*changed)(void *data), void *data);

/* After this function returns, CHANGED isn't called with DATA any more. */
void db_replica_unwatch(struct db_replica *replica, void *data);

#endif
