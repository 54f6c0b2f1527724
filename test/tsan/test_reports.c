/* ThreadSanitizer reports real races despite test/tsan.supp, and doesn't take two descriptors with
 * the same number for one. Each test runs this program again, with the name of a scene. */
#include "test/lib/cmocka_all.h"

#include <fcntl.h>
#include <pthread.h>
#include <sched.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/wait.h>
#include <unistd.h>
#include <uv.h>

#define EXIT_REPORTED 66

static int fd;
static volatile int counter;

static void write_descriptor(void)
{
    if (write(fd, "x", 1) != 1) {
        abort();
    }
}

static void close_descriptor(void)
{
    close(fd);
}

static void close_by_libuv(void)
{
    uv_fs_t request;

    uv_fs_close(NULL, &request, fd, NULL);
    uv_fs_req_cleanup(&request);
}

static void write_and_close_by_libuv(void)
{
    write_descriptor();
    close_by_libuv();
}

/* As the engine does. */
static void close_and_stop_polling(void)
{
    int epoll_fd = epoll_create1(EPOLL_CLOEXEC);

    close_descriptor();
    epoll_ctl(epoll_fd, EPOLL_CTL_DEL, fd, NULL);
    close(epoll_fd);
}

static void open_same_number_and_close(void)
{
    if (openat(AT_FDCWD, "/dev/null", O_WRONLY | O_CLOEXEC) != fd) {
        abort();
    }
    close_descriptor();
}

static void count(void)
{
    counter++;
}

/* One thread runs FIRST, and then another one runs SECOND. */
static const struct scene {
    const char *name;
    void (*first)(void);
    void (*second)(void);
    const char *reported; /* A part of the report. NULL: there is none. */
} scenes[] = {
    {"close_after_use", write_descriptor, close_descriptor, "Location is file descriptor"},
    {"close_by_libuv_after_use", write_descriptor, close_by_libuv, "Location is file descriptor"},
    {"writes_to_memory", count, count, "Location is global 'counter'"},
    {"number_is_used_again", write_and_close_by_libuv, open_same_number_and_close, NULL},
    {"number_was_polled", close_and_stop_polling, open_same_number_and_close, NULL},
};
#define N_SCENES (sizeof scenes / sizeof scenes[0])

/* Its accesses are relaxed, so the sanitizer sees no order between the threads. */
static atomic_uint n_done;

static void wait_until_done(unsigned n)
{
    while (atomic_load_explicit(&n_done, memory_order_relaxed) < n) {
        sched_yield();
    }
}

static void *run_first(void *arg)
{
    const struct scene *scene = arg;

    scene->first();
    atomic_store_explicit(&n_done, 1, memory_order_relaxed);
    wait_until_done(2);
    return NULL;
}

static int play(const struct scene *scene)
{
    pthread_t thread;

    fd = open("/dev/null", O_WRONLY | O_CLOEXEC);
    if (fd < 0 || pthread_create(&thread, NULL, run_first, (void *)scene) != 0) {
        return EXIT_FAILURE;
    }
    wait_until_done(1);
    scene->second();
    atomic_store_explicit(&n_done, 2, memory_order_relaxed);
    return pthread_join(thread, NULL) == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}

static void test_scene(void **state)
{
    const struct scene *scene = *state;
    char output[1 << 16];
    char command[128];
    FILE *child;
    int status;

    snprintf(command, sizeof command, "/proc/%d/exe %s 2>&1", (int)getpid(), scene->name);
    child = popen(command, "r");
    assert_non_null(child);
    output[fread(output, 1, sizeof output - 1, child)] = '\0';
    status = pclose(child);
    if (scene->reported == NULL) {
        assert_string_equal(output, "");
    } else if (strstr(output, "ThreadSanitizer: data race") == NULL ||
               strstr(output, scene->reported) == NULL) {
        fail_msg("no race with \"%s\" was reported: %s", scene->reported, output);
    }
    assert_true(WIFEXITED(status));
    assert_int_equal(WEXITSTATUS(status), scene->reported == NULL ? EXIT_SUCCESS : EXIT_REPORTED);
}

int main(int argc, char **argv)
{
    struct CMUnitTest tests[N_SCENES];

    for (size_t i = 0; i < N_SCENES; i++) {
        if (argc > 1 && strcmp(argv[1], scenes[i].name) == 0) {
            return play(&scenes[i]);
        }
        tests[i] = (struct CMUnitTest){
            .name = scenes[i].name, .test_func = test_scene, .initial_state = (void *)&scenes[i]};
    }
    /* The sanitizer also takes its log_path from UBSAN_OPTIONS. */
    if (setenv("TSAN_OPTIONS", "halt_on_error=1:suppressions='" SUPPRESSIONS "'", 1) != 0 ||
        unsetenv("UBSAN_OPTIONS") != 0) {
        return EXIT_FAILURE;
    }
    return cmocka_run_group_tests_name("tsan_reports", tests, NULL, NULL);
}
