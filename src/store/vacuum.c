#include "store/vacuum.h"

#include "base/clock.h"
#include "base/log.h"
#include "db/vacuum.h"
#include "db/vacuum_check.h"
#include "db/vacuum_format.h"
#include "entity/store_journal.queries.h"
#include "store/batch.h"
#include "store/schema.h"

/* Pages that a step moves. Writes wait for its commit, and Raft's log keeps the last entries. */
#define MOVES_MAX 256

/* The pause after a step is so many times its duration, so that most of the time is left for requests. */
#define PAUSE_FACTOR 2

#define PASSING_FAILURE_PAUSE_US UINT64_C(1000000)
#define LASTING_FAILURE_PAUSE_US (600 * UINT64_C(1000000))

static bool is_running(const struct vacuum *vacuum)
{
    return vacuum->map.image != NULL;
}

void vacuum_stop(struct vacuum *vacuum)
{
    page_map_close(&vacuum->map);
    db_freelist_close(&vacuum->freelist);
}

uint64_t vacuum_schedule(struct vacuum *vacuum, struct store *store, int64_t schema)
{
    struct store_size size;

    /* Until then a member may run, or return to, a release that can't apply a step. */
    if (schema < SCHEMA_WITH_VACUUM) {
        return CLOCK_NEVER_US;
    }
    size = store_size(store);
    if (store->keeps_free_pages || size.has_stopped_shrinking) {
        return CLOCK_NEVER_US;
    }
    if (is_running(vacuum) ? size.free > 0
                           : size.free >= VACUUM_FREE_SIZE_MIN &&
                                 size.free >= (size.size + size.free) / VACUUM_FREE_PARTS) {
        return vacuum->next_us;
    }
    if (is_running(vacuum)) {
        log_event(LOG_LEVEL_INFO, "store", "Gave the free pages of the database back",
                  LOG_INTEGER("before_bytes", vacuum->size_before),
                  LOG_INTEGER("size_bytes", size.size));
        vacuum_stop(vacuum);
    }
    return CLOCK_NEVER_US;
}

/* A mistake of the program would come back with each try, and a later step might slip through. */
static void stop_for_good(struct vacuum *vacuum, struct store *store, const struct error *error)
{
    log_event(LOG_LEVEL_ERROR, "store",
              "A step that shrinks the database has failed its check, and wasn't committed: giving "
              "no free pages back until the next start. See doc/how-to/damage.md",
              LOG_TEXT("reason", error->message));
    atomic_store(&store->has_stopped_shrinking, true);
    vacuum_stop(vacuum);
}

static int commit(struct worker *worker, const struct db_image *image, const struct buffer *step,
                  struct error *error)
{
    struct db_exec_result result;
    enum db_outcome outcome; /* The next step begins with whatever the database has then. */

    worker_renew(worker);
    return query_store_revision_vacuum(worker->conn, &worker->context,
                                       (struct bytes){step->data, step->size},
                                       (int64_t)db_image_digest(image), &result, &outcome, error);
}

static int step_on(struct vacuum *vacuum, struct worker *worker, struct db_image *image,
                   struct error *error)
{
    struct buffer step = {0};
    int rv;

    if (!is_running(vacuum)) {
        vacuum->size_before = db_image_size(image);
    }
    rv = page_map_update(&vacuum->map, image, error);
    if (rv == ERROR_NONE) {
        rv = db_vacuum_step(&vacuum->map, MOVES_MAX, &step, error);
    }
    if (rv == ERROR_NONE) {
        rv = db_vacuum_check(&vacuum->freelist, image, &step, error);
        if (rv == ERROR_NONE) {
            rv = commit(worker, image, &step, error);
        } else if (rv == ERROR_CORRUPT) {
            stop_for_good(vacuum, worker->store, error);
            rv = ERROR_NONE;
        }
    }
    buffer_close(&step);
    return rv;
}

int vacuum_step(struct vacuum *vacuum, struct worker *worker, struct error *error)
{
    struct db_image *image = db_replica_take(worker->store->replica);
    const uint64_t begun_us = clock_monotonic_us();
    uint64_t now_us;
    int rv = ERROR_NONE;

    /* A write may have used the last free pages since vacuum_schedule(). */
    if (image != NULL && db_image_used_size(image) < db_image_size(image)) {
        rv = step_on(vacuum, worker, image, error);
    }
    db_image_unref(image);
    now_us = clock_monotonic_us();
    if (rv == ERROR_NONE) {
        vacuum->next_us = now_us + PAUSE_FACTOR * (now_us - begun_us);
    } else if (batch_may_pass(rv)) {
        vacuum->next_us = now_us + PASSING_FAILURE_PAUSE_US;
    } else {
        log_event(LOG_LEVEL_WARNING, "store",
                  "Failed giving the free pages of the database back: trying again in ten minutes",
                  LOG_TEXT("reason", error->message));
        vacuum_stop(vacuum);
        vacuum->next_us = now_us + LASTING_FAILURE_PAUSE_US;
        rv = ERROR_NONE;
    }
    return rv;
}
