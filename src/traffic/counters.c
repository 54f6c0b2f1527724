#include "traffic/counters.h"

#include "base/log.h"
#include "traffic/sets.h"

#include <stdlib.h>

struct reading {
    uv_work_t work;
    void (*done)(void *data, const struct forwarding_count *counts, size_t n_counts);
    void *data;
    struct buffer buffer;
    struct forwarding_count *counts; /* In BUFFER, ordered by address. */
    size_t n_counts;
    struct error error;
};

static int compare_counts(const void *a, const void *b)
{
    const struct forwarding_count *first = a;
    const struct forwarding_count *second = b;

    return ip_compare(&first->address, &second->address);
}

static void add_connections(void *data, const struct element *element, uint64_t n_packets)
{
    struct reading *reading = data;
    struct forwarding_count count = {.address = element->address, .n_connections = n_packets};

    buffer_append(&reading->buffer, &count, sizeof(count));
}

static void add_refused(void *data, const struct element *element, uint64_t n_packets)
{
    struct reading *reading = data;
    struct forwarding_count key = {.address = element->address};
    struct forwarding_count *count =
        bsearch(&key, reading->counts, reading->n_counts, sizeof(key), compare_counts);

    if (count != NULL) {
        count->n_refused = n_packets;
    }
}

static int read_counts(struct reading *reading, struct mnl_socket *socket, struct error *error)
{
    int code = sets_read(socket, SET_CONNECTIONS, add_connections, reading, error);
    size_t n = reading->buffer.size / sizeof(*reading->counts);
    struct forwarding_count *counts;

    if (code != ERROR_NONE) {
        return code;
    }
    /* Also an empty array needs an address, because NULL means a failure. */
    if (buffer_reserve(&reading->buffer, 1) == NULL) {
        return error_no_memory(error);
    }
    counts = (void *)reading->buffer.data;
    qsort(counts, n, sizeof(*counts), compare_counts);
    for (size_t i = 0; i < n; i++) {
        if (i == 0 || compare_counts(&counts[reading->n_counts - 1], &counts[i]) != 0) {
            counts[reading->n_counts++] = counts[i];
        }
    }
    reading->counts = counts;
    return sets_read(socket, SET_REFUSED, add_refused, reading, error);
}

static void run(uv_work_t *work)
{
    struct reading *reading = work->data;
    struct mnl_socket *socket = NULL;

    if (nfnetlink_open(&socket, &reading->error) != ERROR_NONE ||
        read_counts(reading, socket, &reading->error) != ERROR_NONE) {
        reading->counts = NULL;
        reading->n_counts = 0;
    }
    nfnetlink_close(socket);
}

static void finish(uv_work_t *work, int status)
{
    struct reading *reading = work->data;

    (void)status;
    if (reading->counts == NULL) {
        log_event(LOG_LEVEL_WARNING, "forwarding", "Can't read the counters",
                  LOG_TEXT("error", reading->error.message));
    }
    reading->done(reading->data, reading->counts, reading->n_counts);
    buffer_close(&reading->buffer);
    free(reading);
}

int counters_read(uv_loop_t *loop,
                  void (*done)(void *data, const struct forwarding_count *counts, size_t n_counts),
                  void *data, struct error *error)
{
    struct reading *reading = calloc(1, sizeof(*reading));

    if (reading == NULL) {
        return error_no_memory(error);
    }
    reading->work.data = reading;
    reading->done = done;
    reading->data = data;
    uv_queue_work(loop, &reading->work, run, finish);
    return ERROR_NONE;
}
