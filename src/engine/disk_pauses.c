/* Keeps the engine's care for its files from delaying commits.
 *
 * The engine writes a snapshot in one go and then flushes it. The disk gets all of it at once, and
 * the log's next write waits behind it: 200 ms for 100,000 records. This file passes a large write
 * to the disk piece by piece.
 *
 * When a segment of the log is full, the engine destroys its context for asynchronous writes on
 * Raft's thread. The kernel takes 30 ms for that. This file does it in libuv's thread pool. The
 * start would wait as long for the context with which the engine has tested the disk. */
#include "engine/raft_types.h"
#include "engine/state.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdlib.h>

#define PIECE_SIZE    ((size_t)1024 * 1024)
#define PIECE_BUFFERS 256 /* A snapshot has a buffer for each page. */

/* After each piece of its own snapshot the node leaves the disk to the log for this time. A
 * snapshot from the leader, which is one buffer, is written without pauses: the log waits for
 * it. */
#define PAUSE_MS 10

/* All pauses of a snapshot together. The log grows meanwhile, and a node that stops waits. */
#define PAUSES_MS_MAX 1000

/* The buffers that remain to be written. */
struct source {
    const uv_buf_t *buffers;
    unsigned n_buffers;
    size_t taken; /* Bytes of the first one. */
};

struct piece {
    uv_buf_t buffers[PIECE_BUFFERS];
    unsigned n_buffers;
    size_t size;
};

static void take_piece(struct source *source, struct piece *piece)
{
    piece->n_buffers = 0;
    piece->size = 0;
    while (source->n_buffers > 0 && piece->n_buffers < PIECE_BUFFERS && piece->size < PIECE_SIZE) {
        uv_buf_t part = source->buffers[0];

        if (source->taken > 0) {
            part.base += source->taken;
            part.len -= source->taken;
        }
        if (part.len > PIECE_SIZE - piece->size) {
            part.len = PIECE_SIZE - piece->size;
            source->taken += part.len;
        } else {
            *source = (struct source){source->buffers + 1, source->n_buffers - 1, 0};
        }
        piece->buffers[piece->n_buffers++] = part;
        piece->size += part.len;
    }
}

/* Waits until the disk has the bytes. The caller must report an error, because the kernel reports
 * it only once, and so not to the engine's fsync(). Returns 0 or a code of libuv. */
static int pass_to_disk(uv_file fd, int64_t offset, size_t size)
{
    int rv = sync_file_range(fd, offset, (off_t)size,
                             SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER);

    return rv == 0 || errno == ENOSYS ? 0 : -errno;
}

static unsigned pause_ms_of(unsigned n_buffers)
{
    unsigned n_pieces = n_buffers / PIECE_BUFFERS;

    if (n_pieces == 0) {
        return 0;
    }
    return n_pieces * PAUSE_MS > PAUSES_MS_MAX ? PAUSES_MS_MAX / n_pieces : PAUSE_MS;
}

/* Runs on any thread. Returns the number of bytes written, or a code of libuv. */
int __wrap_UvOsWrite(uv_file fd, const uv_buf_t buffers[], unsigned n_buffers, int64_t offset)
{
    struct source source = {.buffers = buffers, .n_buffers = n_buffers};
    struct piece piece;
    unsigned pause_ms = pause_ms_of(n_buffers);
    int64_t end = offset;

    for (;;) {
        int rv;

        take_piece(&source, &piece);
        rv = __real_UvOsWrite(fd, piece.buffers, piece.n_buffers, end);
        if (rv < 0) {
            return rv;
        }
        if ((size_t)rv < piece.size || source.n_buffers == 0) {
            return (int)(end - offset + rv);
        }
        rv = pass_to_disk(fd, end, piece.size);
        if (rv < 0) {
            return rv;
        }
        end += (int64_t)piece.size;
        uv_sleep(pause_ms);
    }
}

struct destruction {
    uv_work_t work;
    aio_context_t context;
};

static void destroy(uv_work_t *work)
{
    const struct destruction *destruction = work->data;

    /* Fails only for an invalid context. The engine ignores the result, too. */
    (void)__real_UvOsIoDestroy(destruction->context);
}

static void on_destroyed(uv_work_t *work, int status)
{
    (void)status;
    free(work->data);
}

static void *destroy_alone(void *context)
{
    (void)__real_UvOsIoDestroy((aio_context_t)context); /* As in destroy(). */
    return NULL;
}

/* For the time before the engine has a loop. */
static int destroy_on_own_thread(aio_context_t context)
{
    pthread_t thread;

    if (pthread_create(&thread, NULL, destroy_alone, (void *)context) != 0) {
        return __real_UvOsIoDestroy(context);
    }
    pthread_detach(thread);
    return 0;
}

/* The engine closes a segment only after its last write has ended, so nothing needs to wait for the
 * context. The engine's loop doesn't end while it has work in the pool. */
int __wrap_UvOsIoDestroy(aio_context_t context)
{
    struct engine_control *control = engine_state();
    struct destruction *destruction;

    if (control == NULL || control->loop == NULL) {
        return destroy_on_own_thread(context);
    }
    destruction = malloc(sizeof *destruction);
    if (destruction == NULL) {
        return __real_UvOsIoDestroy(context);
    }
    *destruction = (struct destruction){.work = {.data = destruction}, .context = context};
    return uv_queue_work(control->loop, &destruction->work, destroy, on_destroyed);
}
