/* A log that can't be written stops no thread. */
#include "base/buffer.h"
#include "base/log.h"
#include "base/log_queue.h"
#include "test/lib/cmocka_all.h"

#include <fcntl.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define N_ENTRIES 3000
#define TEXT_SIZE 1000

struct reader {
    int fd;
    struct buffer text;
};

static void *read_all(void *data)
{
    struct reader *reader = data;
    char part[4096];
    ssize_t n;

    while ((n = read(reader->fd, part, sizeof part)) > 0) {
        buffer_append(&reader->text, part, (size_t)n);
    }
    return NULL;
}

/* Logs N_ENTRIES to a pipe that is read only afterwards. Returns the size of the pipe. */
static size_t log_to_blocked_pipe(struct reader *reader)
{
    char text[TEXT_SIZE + 1] = "";
    int saved_fd = fcntl(STDERR_FILENO, F_DUPFD_CLOEXEC, 0);
    struct error error;
    pthread_t thread;
    int pipe_size;
    int fds[2];

    memset(text, 'x', TEXT_SIZE);
    assert_int_equal(pipe2(fds, O_CLOEXEC), 0);
    pipe_size = fcntl(fds[0], F_GETPIPE_SZ);
    assert_int_equal(log_queue_start(&error), ERROR_NONE);
    dup2(fds[1], STDERR_FILENO);
    close(fds[1]);
    for (int i = 0; i < N_ENTRIES; i++) {
        log_event(LOG_LEVEL_INFO, "test", "An entry", LOG_INTEGER("number", i),
                  LOG_TEXT("text", text));
    }
    reader->fd = fds[0];
    assert_int_equal(pthread_create(&thread, NULL, read_all, reader), 0);
    log_queue_stop();
    dup2(saved_fd, STDERR_FILENO);
    close(saved_fd);
    pthread_join(thread, NULL);
    close(fds[0]);
    return (size_t)pipe_size;
}

/* Returns the number after KEY in LINE; -1: LINE lacks KEY. */
static long number_after(const char *line, const char *key)
{
    const char *found = strstr(line, key);

    return found == NULL ? -1 : strtol(found + strlen(key), NULL, 10);
}

static void entries_are_written_in_order_or_counted(void **state)
{
    struct reader reader = {0};
    size_t pipe_size = log_to_blocked_pipe(&reader);
    long n_written = 0;
    long n_dropped = 0;
    long last = -1;
    char *rest = NULL;

    (void)state;
    assert_non_null(buffer_string(&reader.text));
    assert_in_range(reader.text.size, LOG_QUEUE_SIZE_MAX * 9 / 10, LOG_QUEUE_SIZE_MAX + pipe_size);
    for (char *line = strtok_r(reader.text.data, "\n", &rest); line != NULL;
         line = strtok_r(NULL, "\n", &rest)) {
        long number = number_after(line, "\"number\":");

        if (number < 0) {
            n_dropped += number_after(line, "\"entries\":");
        } else {
            assert_true(number > last);
            last = number;
            n_written++;
        }
    }
    assert_int_equal(n_written + n_dropped, N_ENTRIES);
    buffer_close(&reader.text);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(entries_are_written_in_order_or_counted)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
