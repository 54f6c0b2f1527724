#include "node/follower.h"

#include <stdlib.h>

static bool on_changed(void *data, const unsigned long *numbers, const void *pages, size_t n_pages)
{
    return db_replica_change(data, numbers, pages, n_pages);
}

static bool on_loaded(void *data, const void *database, size_t size)
{
    return db_replica_load(data, database, size);
}

static const void *get_page(void *data, uint64_t number)
{
    return db_replica_page(data, number);
}

static bool has_page(void *data, uint64_t number, const void *page)
{
    return db_image_has_page(db_replica_peek(data), (size_t)number, page);
}

static uint64_t get_digest(void *data)
{
    return db_image_digest(db_replica_peek(data));
}

static bool has_digest(const struct iovec *buffers, size_t n_pages, struct iovec log,
                       uint64_t digest)
{
    struct db_pages pages = {.pages = calloc(n_pages, sizeof *pages.pages),
                             .n_pages = n_pages,
                             .page_size = buffers[0].iov_len};
    struct error error;
    bool has;

    for (size_t i = 0; pages.pages != NULL && i < n_pages; i++) {
        pages.pages[i] = buffers[i].iov_base;
    }
    has = pages.pages != NULL && n_pages > 0 &&
          wal_overlay(&pages, log.iov_base, log.iov_len, &error) == ERROR_NONE &&
          db_image_digest_of(&pages) == digest;
    free((void *)pages.pages);
    return has;
}

static bool allows_deltas(void *data)
{
    return db_replica_allows_deltas(data);
}

static void on_hide(void *data, bool is_hidden)
{
    db_replica_hide(data, is_hidden);
}

static void on_applied(void *data, uint64_t index)
{
    db_replica_set_applied(data, index);
}

static void on_misfit(void *data, uint64_t index)
{
    db_replica_set_misfit(data, index);
}

struct engine_follower follower_of(struct db_replica *replica, bool survives_misfit)
{
    return (struct engine_follower){
        .data = replica,
        .changed = on_changed,
        .loaded = on_loaded,
        .page = get_page,
        .has_page = has_page,
        .digest = get_digest,
        .has_digest = has_digest,
        .allows_deltas = allows_deltas,
        .hide = on_hide,
        .applied = on_applied,
        .misfit = on_misfit,
        .survives_misfit = survives_misfit,
    };
}
