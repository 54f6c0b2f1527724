#include "db/heap.h"

#include <sqlite3.h>

static _Thread_local struct db_heap *current;
static sqlite3_mem_methods plain; /* SQLite's own. */

void db_heap_use(struct db_heap *heap)
{
    current = heap;
}

const struct db_heap *db_heap_current(void)
{
    return current;
}

static bool has_room(int size)
{
    if (current == NULL || current->size + (size_t)size <= current->size_max) {
        return true;
    }
    current->was_full = true;
    return false;
}

static void count(int before, int after)
{
    if (current != NULL) {
        current->size += (size_t)after;
        /* Memory that another thread allocated can be freed here, because SQLite shares some: the
         * size must not fall below 0. */
        current->size -= (size_t)before < current->size ? (size_t)before : current->size;
    }
}

/* The size is rounded up, as SQLite does only with its statistics: the engine asks for 1 byte to
 * store a pointer (vfsWalFrameGet()). */
static void *heap_malloc(int size)
{
    void *memory = has_room(size) ? plain.xMalloc(plain.xRoundup(size)) : NULL;

    if (memory != NULL) {
        count(0, plain.xSize(memory));
    }
    return memory;
}

static void heap_free(void *memory)
{
    count(plain.xSize(memory), 0);
    plain.xFree(memory);
}

static void *heap_realloc(void *memory, int size)
{
    int before = plain.xSize(memory);
    void *moved =
        has_room(size - before > 0 ? size - before : 0) ? plain.xRealloc(memory, size) : NULL;

    if (moved != NULL) {
        count(before, plain.xSize(moved));
    }
    return moved;
}

void db_heap_skip_statistics(void)
{
    if (plain.xMalloc != NULL) { /* Else nothing would round sizes up. */
        (void)sqlite3_config(SQLITE_CONFIG_MEMSTATUS, 0);
    }
}

__attribute__((constructor)) static void install(void)
{
    sqlite3_mem_methods counting;

    if (sqlite3_config(SQLITE_CONFIG_GETMALLOC, &plain) != SQLITE_OK) {
        return;
    }
    counting = plain;
    counting.xMalloc = heap_malloc;
    counting.xFree = heap_free;
    counting.xRealloc = heap_realloc;
    (void)sqlite3_config(SQLITE_CONFIG_MALLOC, &counting);
}
