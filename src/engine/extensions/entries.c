/* Replaces the pages in an entry of Raft's log by deltas (delta.h).
 *
 * The engine replicates whole pages, although a write changes only a few hundred bytes of each.
 * Every byte of an entry is copied, summed, encrypted and stored on each member.
 *
 * The base of a delta is the page after the previous entry. A leader has applied all earlier
 * entries before it begins a transaction, so each member has the same base when it applies the
 * entry. The follower (control.h) supplies it. */
#include "engine/extensions/delta.h"
#include "engine/extensions/entry_index.h"
#include "engine/raft_types.h"
#include "engine/state.h"

#include <assert.h>
#include <endian.h>
#include <stdlib.h>
#include <string.h>

/* The first byte of an entry. An engine without this file refuses FORMAT_DELTAS. */
#define FORMAT_PAGES  1
#define FORMAT_DELTAS 0x81

/* The second byte. */
#define TYPE_MAX 4

/* The start of the engine's entry for a transaction in ENGINE_DATABASE. A number of 8 bytes for each
 * page follows, and then the pages or their deltas. The numbers are little-endian. */
struct head {
    struct engine_entry_start start;
    uint32_t truncate;
    uint8_t is_commit;
    uint8_t unused_2[3];
    uint32_t n_pages;
    uint16_t page_size;
    uint16_t unused_3;
};
_Static_assert(sizeof(struct head) == 40, "the engine's format has no padding");

/* Returns the number of pages in ENTRY. 0: it is no commit in FORMAT, or is truncated. */
static size_t count_pages(const struct raft_buffer *entry, uint8_t format)
{
    struct head head;
    size_t n_pages;

    if (entry->len < sizeof head) {
        return 0;
    }
    memcpy(&head, entry->base, sizeof head);
    n_pages = le32toh(head.n_pages);
    if (head.start.format != format || head.start.type != ENGINE_ENTRY_FRAMES || !head.is_commit ||
        memcmp(head.start.filename, ENGINE_DATABASE, sizeof ENGINE_DATABASE) != 0 ||
        le16toh(head.page_size) != DELTA_PAGE_SIZE ||
        n_pages > (entry->len - sizeof head) / sizeof(uint64_t)) {
        return 0;
    }
    return n_pages;
}

static size_t pages_offset(size_t n_pages)
{
    return sizeof(struct head) + n_pages * sizeof(uint64_t);
}

static uint64_t number_at(const char *entry, size_t i)
{
    uint64_t number;

    memcpy(&number, entry + pages_offset(i), sizeof number);
    return le64toh(number);
}

/* Returns the base for page I of ENTRY. The follower's page 1 differs from the engine's, so that
 * one has none. */
static const char *find_base(const struct engine_follower *follower, const char *entry, size_t i)
{
    static const char zeros[DELTA_PAGE_SIZE];
    const char *base;

    if (number_at(entry, i) <= 1) {
        return NULL;
    }
    base = follower->page(follower->data, number_at(entry, i));
    return base != NULL ? base : zeros;
}

/* A base that has changed in memory would make intact members blame each other for a misfit. */
static void check_bases(const struct engine_follower *follower, const char *entry, size_t n_pages)
{
    for (size_t i = 0; follower->has_page != NULL && i < n_pages; i++) {
        const char *base = find_base(follower, entry, i);

        if (base != NULL && !follower->has_page(follower->data, number_at(entry, i), base)) {
            engine_fail_damaged("a page of the replica");
        }
    }
}

/* Leaves ENTRY as it is if deltas save nothing, or if there is no memory. */
static void shrink(const struct engine_follower *follower, struct raft_buffer *entry,
                   size_t n_pages)
{
    const char *pages = (const char *)entry->base + pages_offset(n_pages);
    char *deltas = malloc(pages_offset(n_pages) + n_pages * DELTA_SIZE_MAX);
    size_t size = pages_offset(n_pages);
    char *fitting;

    assert(entry->len == size + n_pages * DELTA_PAGE_SIZE);
    if (deltas == NULL) {
        return;
    }
    memcpy(deltas, entry->base, size);
    deltas[0] = (char)FORMAT_DELTAS;
    for (size_t i = 0; i < n_pages; i++) {
        size += delta_make(find_base(follower, entry->base, i), pages + i * DELTA_PAGE_SIZE,
                           deltas + size);
    }
    fitting = size < entry->len ? raft_malloc(size) : NULL;
    if (fitting != NULL) {
        memcpy(fitting, deltas, size);
        raft_free(entry->base);
        *entry = (struct raft_buffer){.base = fitting, .len = size};
    }
    free(deltas);
}

int __wrap_command__encode(int type, const void *command, struct raft_buffer *ret_entry)
{
    struct engine_control *control = engine_state();
    size_t n_pages;
    int rv;

    if (control != NULL && control->misfit_index != 0) {
        return SQLITE_CORRUPT; /* The transaction has read an outdated database. */
    }
    rv = __real_command__encode(type, command, ret_entry);
    n_pages = rv == 0 ? count_pages(ret_entry, FORMAT_PAGES) : 0;
#ifdef LBSTATE_ENGINE_CORRECTED
    if (n_pages > 0 && control != NULL) {
        /* The engine appends the entry next. log_memory.c checks that. */
        engine_set_entry_index(ret_entry->base, raft_last_index(control->raft) + 1);
    }
#endif
    if (n_pages > 0 && control != NULL && control->is_followed &&
        control->follower.allows_deltas != NULL &&
        control->follower.allows_deltas(control->follower.data)) {
        check_bases(&control->follower, ret_entry->base, n_pages);
        shrink(&control->follower, ret_entry, n_pages);
    }
    if (control != NULL && control->has_vacuum_step) {
        control->has_vacuum_step = false;
        if (n_pages > 0) {
            *(uint8_t *)ret_entry->base |= ENGINE_FORMAT_VACUUM;
        }
    }
    return rv;
}

/* Writes ENTRY with whole pages to OUT. False: a delta doesn't fit its base. */
static bool expand(const struct engine_follower *follower, const struct raft_buffer *entry,
                   size_t n_pages, char *out)
{
    const char *data = entry->base;
    size_t used = pages_offset(n_pages);

    memcpy(out, data, used);
    out[0] = FORMAT_PAGES;
    for (size_t i = 0; i < n_pages; i++) {
        size_t size = delta_apply(find_base(follower, data, i), data + used, entry->len - used,
                                  out + pages_offset(n_pages) + i * DELTA_PAGE_SIZE);

        if (size == 0) {
            return false;
        }
        used += size;
    }
    return used == entry->len;
}

static bool has_unknown_format(const struct raft_buffer *entry)
{
    const uint8_t *bytes = entry->base;

    return entry->len >= 2 &&
           ((bytes[0] != FORMAT_PAGES && bytes[0] != FORMAT_DELTAS) || bytes[1] > TYPE_MAX);
}

/* The command points into the entry, so the expanded one stays until the next call. storage.c
 * handles errors. */
int __wrap_command__decode(const struct raft_buffer *entry, int *ret_type, void **ret_command)
{
    struct engine_control *control = engine_state();
    size_t n_pages = count_pages(entry, FORMAT_DELTAS);
    struct raft_buffer whole = {.len = pages_offset(n_pages) + n_pages * DELTA_PAGE_SIZE};

    if (control != NULL) {
        control->entry_fault =
            has_unknown_format(entry) ? ENTRY_FAULT_UNKNOWN_FORMAT : ENTRY_FAULT_NONE;
    }
    if (n_pages == 0 || control == NULL || control->follower.page == NULL) {
        return __real_command__decode(entry, ret_type, ret_command);
    }
    free(control->expanded);
    control->expanded = whole.base = malloc(whole.len);
    if (whole.base == NULL || !engine_make_followed(control)) {
        return SQLITE_NOMEM;
    }
    if (!expand(&control->follower, entry, n_pages, whole.base)) {
        check_bases(&control->follower, entry->base, n_pages);
        control->entry_fault = ENTRY_FAULT_MISFIT;
        return SQLITE_CORRUPT;
    }
    return __real_command__decode(&whole, ret_type, ret_command);
}
