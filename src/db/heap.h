/* heap.h - limits SQLite's memory per thread.
 *
 * SQLite's own limit (sqlite3_hard_heap_limit64()) is for the whole process, including the engine.
 * With this one, a thread that runs an administrator's SQL has its own limit. Above it SQLite gets
 * no memory, and only that thread's statement fails.
 *
 * SQLite accepts other allocation functions only before its first use in the process, so they are
 * set when the program is loaded. */
#ifndef LBSTATE_DB_HEAP_H
#define LBSTATE_DB_HEAP_H

#include <stdbool.h>
#include <stddef.h>

struct db_heap {
    size_t size_max; /* Bytes. */
    size_t size;     /* Allocated now. */
    bool was_full;   /* An allocation was refused because of this limit. */
};

/* From now on SQLite's allocations on this thread count towards HEAP; NULL: no limit. Connections
 * and statements must be closed with the heap on which they were opened. */
void db_heap_use(struct db_heap *heap);

/* The heap of this thread; NULL: none. */
const struct db_heap *db_heap_current(void);

/* Turns off SQLite's count of the memory of all threads, for which each allocation takes one lock.
 * Has no effect after the first use of SQLite in the process. */
void db_heap_skip_statistics(void);

#endif
