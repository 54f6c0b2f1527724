#include "db/replica.h"

#include "base/log.h"
#include "db/digests.h"

#include <assert.h>
#include <endian.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

/* Position of the number of pages in the database's header. */
#define HEADER_N_PAGES 28
#define HEADER_SIZE    100

/* Fixed by the engine. */
#define PAGE_SIZE 4096

struct watcher {
    void (*changed)(void *data); /* NULL: the slot is free. */
    void *data;
};

struct db_replica {
    pthread_mutex_t mutex;  /* Guards the next four members. */
    struct db_image *shown; /* IMAGE, or NULL if the replica is to look empty. */
    bool is_withheld;
    uint64_t misfit_index;
    struct db_digests digests;

    atomic_bool allows_deltas;
    atomic_bool has_damage;
    bool is_hidden;
    struct db_image *image;      /* Only the engine's thread uses it and IS_HIDDEN. */
    pthread_mutex_t watch_mutex; /* Guards the watchers, and is held while they are called. */
    struct watcher watchers[DB_REPLICA_WATCHERS_MAX];
};

struct db_replica *db_replica_new(void)
{
    struct db_replica *replica = calloc(1, sizeof *replica);

    if (replica != NULL) {
        pthread_mutex_init(&replica->mutex, NULL);
        pthread_mutex_init(&replica->watch_mutex, NULL);
    }
    return replica;
}

void db_replica_free(struct db_replica *replica)
{
    if (replica != NULL) {
        db_image_unref(replica->image);
        pthread_mutex_destroy(&replica->watch_mutex);
        pthread_mutex_destroy(&replica->mutex);
        free(replica);
    }
}

static void call_watchers(struct db_replica *replica)
{
    pthread_mutex_lock(&replica->watch_mutex);
    for (size_t i = 0; i < DB_REPLICA_WATCHERS_MAX; i++) {
        if (replica->watchers[i].changed != NULL) {
            replica->watchers[i].changed(replica->watchers[i].data);
        }
    }
    pthread_mutex_unlock(&replica->watch_mutex);
}

/* Makes IMAGE the newest one and calls the watchers. Takes over the reference to IMAGE. */
static void replace(struct db_replica *replica, struct db_image *image)
{
    struct db_image *before;

    pthread_mutex_lock(&replica->mutex);
    before = replica->image;
    replica->image = image;
    replica->shown =
        replica->is_hidden || replica->is_withheld || replica->misfit_index != 0 ? NULL : image;
    pthread_mutex_unlock(&replica->mutex);
    db_image_unref(before);
    call_watchers(replica);
}

/* To be called when the conditions for showing the image have changed. */
static void show_again(struct db_replica *replica)
{
    replace(replica, replica->image == NULL ? NULL : db_image_ref(replica->image));
}

/* The digests of the entries that a load skips are unknown. */
static void forget_digests(struct db_replica *replica)
{
    pthread_mutex_lock(&replica->mutex);
    db_digests_clear(&replica->digests);
    pthread_mutex_unlock(&replica->mutex);
}

bool db_replica_change(struct db_replica *replica, const unsigned long *numbers, const void *pages,
                       size_t n_pages)
{
    struct db_image *next = NULL;
    struct error error;

    if (replica->image == NULL) {
        return false;
    }
    if (db_image_change(replica->image, numbers, pages, n_pages, &next, &error) != ERROR_NONE) {
        log_event(LOG_LEVEL_WARNING, "db",
                  "Failed applying a change to this node's copy: loading the whole database",
                  LOG_TEXT("reason", error.message));
    }
    replace(replica, next);
    return next != NULL;
}

/* Returns the size of the database file at the start of DATA. The file's log follows it. */
static size_t file_size(const char *data, size_t size)
{
    uint32_t n_pages;

    if (size < HEADER_SIZE) {
        return size;
    }
    memcpy(&n_pages, data + HEADER_N_PAGES, sizeof n_pages);
    n_pages = be32toh(n_pages);
    return n_pages > size / PAGE_SIZE ? size : (size_t)n_pages * PAGE_SIZE;
}

static char *copy_of(const char *data, size_t size)
{
    char *copy = malloc(size + 1);

    if (copy != NULL) {
        memcpy(copy, data, size);
    }
    return copy;
}

bool db_replica_load(struct db_replica *replica, const void *data, size_t size)
{
    struct db_image *image = NULL;
    size_t database_size = file_size(data, size);
    struct db_files files = {
        .database = {.data = copy_of(data, database_size), .size = database_size},
        .log = copy_of((const char *)data + database_size, size - database_size),
        .log_size = size - database_size,
    };
    struct error error;
    int rv = ERROR_NO_MEMORY;

    if (files.database.data != NULL && files.log != NULL) {
        rv = db_image_open(&files, &image, &error);
    } else {
        db_files_close(&files);
        error_no_memory(&error);
    }
    if (rv != ERROR_NONE) {
        log_event(LOG_LEVEL_ERROR, "db", "Failed reading the database of this node",
                  LOG_TEXT("reason", error.message));
    }
    forget_digests(replica);
    replace(replica, image);
    return image != NULL;
}

const void *db_replica_page(struct db_replica *replica, uint64_t number)
{
    const struct db_image *image = replica->image;

    assert(image != NULL && number > 0);
    return number <= db_image_size(image) / db_image_page_size(image)
               ? db_image_page(image, (size_t)number)
               : NULL;
}

const struct db_image *db_replica_peek(struct db_replica *replica)
{
    return replica->image;
}

void db_replica_note_damage(struct db_replica *replica)
{
    atomic_store(&replica->has_damage, true);
}

bool db_replica_take_damage(struct db_replica *replica)
{
    return atomic_exchange(&replica->has_damage, false);
}

void db_replica_allow_deltas(struct db_replica *replica)
{
    atomic_store(&replica->allows_deltas, true);
}

bool db_replica_allows_deltas(struct db_replica *replica)
{
    return atomic_load(&replica->allows_deltas);
}

void db_replica_hide(struct db_replica *replica, bool is_hidden)
{
    replica->is_hidden = is_hidden;
    show_again(replica);
}

void db_replica_set_applied(struct db_replica *replica, uint64_t index)
{
    if (replica->image != NULL) {
        pthread_mutex_lock(&replica->mutex);
        db_digests_add(&replica->digests, index, db_image_digest(replica->image));
        pthread_mutex_unlock(&replica->mutex);
    }
}

void db_replica_set_misfit(struct db_replica *replica, uint64_t index)
{
    pthread_mutex_lock(&replica->mutex);
    replica->misfit_index = index;
    pthread_mutex_unlock(&replica->mutex);
    show_again(replica);
}

struct db_replica_report db_replica_report(struct db_replica *replica, uint64_t index)
{
    struct db_replica_report report = {0};

    pthread_mutex_lock(&replica->mutex);
    report.last_index = replica->digests.last_index;
    report.misfit_index = replica->misfit_index;
    report.has_digest = db_digests_find(&replica->digests, index, &report.digest);
    pthread_mutex_unlock(&replica->mutex);
    return report;
}

void db_replica_withhold(struct db_replica *replica)
{
    pthread_mutex_lock(&replica->mutex);
    replica->is_withheld = true;
    replica->shown = NULL;
    pthread_mutex_unlock(&replica->mutex);
    call_watchers(replica);
}

void db_replica_clear(struct db_replica *replica)
{
    atomic_store(&replica->allows_deltas, false);
    replica->is_hidden = false;
    pthread_mutex_lock(&replica->mutex);
    replica->is_withheld = false;
    replica->misfit_index = 0;
    db_digests_clear(&replica->digests);
    pthread_mutex_unlock(&replica->mutex);
    replace(replica, NULL);
}

struct db_image *db_replica_take(struct db_replica *replica)
{
    struct db_image *image;

    pthread_mutex_lock(&replica->mutex);
    image = replica->shown == NULL ? NULL : db_image_ref(replica->shown);
    pthread_mutex_unlock(&replica->mutex);
    return image;
}

uint64_t db_replica_number(struct db_replica *replica)
{
    uint64_t number;

    pthread_mutex_lock(&replica->mutex);
    number = replica->shown == NULL ? 0 : db_image_number(replica->shown);
    pthread_mutex_unlock(&replica->mutex);
    return number;
}

bool db_replica_is(struct db_replica *replica, const struct db_image *image)
{
    bool is_newest;

    pthread_mutex_lock(&replica->mutex);
    is_newest = replica->shown == image;
    pthread_mutex_unlock(&replica->mutex);
    return is_newest;
}

void db_replica_watch(struct db_replica *replica, void (*changed)(void *data), void *data)
{
    size_t i = 0;

    pthread_mutex_lock(&replica->watch_mutex);
    while (i < DB_REPLICA_WATCHERS_MAX && replica->watchers[i].changed != NULL) {
        i++;
    }
    assert(i < DB_REPLICA_WATCHERS_MAX);
    replica->watchers[i] = (struct watcher){.changed = changed, .data = data};
    pthread_mutex_unlock(&replica->watch_mutex);
}

void db_replica_unwatch(struct db_replica *replica, void *data)
{
    pthread_mutex_lock(&replica->watch_mutex);
    for (size_t i = 0; i < DB_REPLICA_WATCHERS_MAX; i++) {
        if (replica->watchers[i].data == data) {
            replica->watchers[i] = (struct watcher){.changed = NULL};
        }
    }
    pthread_mutex_unlock(&replica->watch_mutex);
}
