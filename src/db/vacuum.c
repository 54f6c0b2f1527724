#include "db/vacuum.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

/* Old versions of SQLite allow so many fewer leaves in a trunk than it has room for numbers. */
#define TRUNK_RESERVE 8

/* What becomes of a page of the image. */
struct fate {
    uint32_t target; /* Its new number; 0: it doesn't move. */
    char *edited;    /* Its new content, from malloc(); NULL: the step doesn't write it. */
};

struct step {
    const struct page_map *map;
    size_t page_size;
    struct fate *fates;   /* By the numbers of the image. */
    uint32_t n_pages;     /* Afterwards. */
    uint32_t last_filled; /* No page up to this one stays free. */
    struct error *error;
};

static bool is_free(const struct step *step, uint32_t number)
{
    return number > step->last_filled && step->map->entries[number].use == PAGE_FREE;
}

static void plan_moves(struct step *step, uint32_t n_moves_max)
{
    uint32_t target = 1;

    for (uint32_t n_moves = 0;; n_moves++) {
        while (is_free(step, step->n_pages) || step->map->entries[step->n_pages].use == PAGE_LOCK) {
            step->n_pages--;
        }
        while (target < step->n_pages && !is_free(step, target)) {
            target++;
        }
        if (n_moves == n_moves_max || target >= step->n_pages) {
            return;
        }
        step->fates[step->n_pages--].target = target;
        step->last_filled = target;
    }
}

/* Gives page NUMBER an edited copy, unless it has one. */
static int edit(struct step *step, uint32_t number)
{
    struct fate *fate = &step->fates[number];

    if (fate->edited != NULL) {
        return ERROR_NONE;
    }
    fate->edited = malloc(step->page_size);
    if (fate->edited == NULL) {
        return error_no_memory(step->error);
    }
    db_image_copy_page(step->map->image, number, fate->edited);
    if (!db_image_has_page(step->map->image, number, fate->edited)) {
        return error_set(step->error, ERROR_CORRUPT, "Page %lu has changed in memory",
                         (unsigned long)number);
    }
    return ERROR_NONE;
}

static void set_in_header(struct step *step, size_t offset, uint32_t value)
{
    page_set_number((uint8_t *)step->fates[1].edited + offset, sizeof value, value);
}

static int move(struct step *step, uint32_t number)
{
    const struct page_entry *entry = &step->map->entries[number];
    int rv = edit(step, number);

    if (rv == ERROR_NONE) {
        rv = edit(step, entry->parent);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    /* The new number is smaller, so it fits where the old one was. */
    page_set_number((uint8_t *)step->fates[entry->parent].edited + entry->offset, entry->size,
                    step->fates[number].target);
    if (entry->use == PAGE_ROOT) { /* Connections must read the schema again. */
        set_in_header(step, PAGE_HEADER_SCHEMA_COOKIE, db_image_schema(step->map->image) + 1);
    }
    return ERROR_NONE;
}

/* Puts the free pages from FIRST to LAST in front of the freelist in the header. Their highest one
 * is the trunk. */
static int prepend_trunk(struct step *step, uint32_t first, uint32_t last, uint32_t *n_free)
{
    const void *old;
    uint8_t *trunk;
    uint32_t n_leaves = 0;

    while (last >= first && !is_free(step, last)) {
        last--;
    }
    if (last < first) {
        return ERROR_NONE;
    }
    trunk = calloc(1, step->page_size);
    if (trunk == NULL) {
        return error_no_memory(step->error);
    }
    memcpy(trunk, step->fates[1].edited + PAGE_HEADER_FIRST_TRUNK, PAGE_NUMBER_SIZE);
    for (uint32_t number = first; number < last; number++) {
        if (is_free(step, number)) {
            page_set_number(trunk + PAGE_TRUNK_LEAVES + (size_t)n_leaves++ * PAGE_NUMBER_SIZE,
                            PAGE_NUMBER_SIZE, number);
        }
    }
    page_set_number(trunk + PAGE_TRUNK_N_LEAVES, PAGE_NUMBER_SIZE, n_leaves);
    set_in_header(step, PAGE_HEADER_FIRST_TRUNK, last);
    *n_free += 1 + n_leaves;
    old = db_image_page(step->map->image, last);
    if (old != NULL && memcmp(old, trunk, step->page_size) == 0) {
        free(trunk);
    } else {
        step->fates[last].edited = (char *)trunk;
    }
    return ERROR_NONE;
}

/* Each trunk is for a fixed range of numbers, so the next step leaves most trunks as they are. The
 * lowest range comes first, so writes between two steps take pages that needn't move. */
static int write_freelist(struct step *step)
{
    const uint32_t range = (uint32_t)(step->page_size / PAGE_NUMBER_SIZE) - TRUNK_RESERVE;
    uint32_t n_free = 0;
    int rv = ERROR_NONE;

    set_in_header(step, PAGE_HEADER_FIRST_TRUNK, 0);
    for (uint32_t last = step->n_pages; rv == ERROR_NONE && last > 0;) {
        const uint32_t before = (last - 1) / range * range;

        rv = prepend_trunk(step, before + 1, last, &n_free);
        last = before;
    }
    set_in_header(step, PAGE_HEADER_N_FREE_PAGES, n_free);
    return rv;
}

static int edit_all(struct step *step)
{
    int rv = edit(step, 1);

    for (uint32_t number = step->map->n_pages; rv == ERROR_NONE && number > step->n_pages;
         number--) {
        if (step->fates[number].target != 0) {
            rv = move(step, number);
        }
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    set_in_header(step, PAGE_HEADER_N_PAGES, step->n_pages);
    return write_freelist(step);
}

int db_vacuum_step(const struct page_map *map, uint32_t n_moves_max, struct buffer *ret_step,
                   struct error *error)
{
    struct step step = {.map = map,
                        .page_size = db_image_page_size(map->image),
                        .fates = calloc((size_t)map->n_pages + 1, sizeof *step.fates),
                        .n_pages = map->n_pages,
                        .error = error};
    int rv;

    assert(n_moves_max > 0 && ret_step->size == 0);
    if (step.fates == NULL) {
        return error_no_memory(error);
    }
    plan_moves(&step, n_moves_max);
    rv = edit_all(&step);
    for (uint32_t number = 1; number <= map->n_pages; number++) {
        const struct fate *fate = &step.fates[number];
        const uint32_t target = fate->target != 0 ? fate->target : number;

        if (rv == ERROR_NONE && fate->edited != NULL) {
            assert(target <= step.n_pages);
            buffer_append(ret_step, &target, sizeof target);
            buffer_append(ret_step, fate->edited, step.page_size);
        }
        free(fate->edited);
    }
    free(step.fates);
    if (rv == ERROR_NONE && buffer_failed(ret_step)) {
        buffer_close(ret_step);
        rv = error_no_memory(error);
    }
    return rv;
}
