/* How xalloc.h ends a process that is out of memory. */
#include "base/xalloc.h"
#include "test/lib/cmocka_all.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

enum { STATUS_OF_END = 10, STATUS_OF_EXIT_HANDLER, STATUS_OF_SURVIVAL };

static void end(void *data)
{
    (void)data;
    _exit(STATUS_OF_END);
}

static void handle_exit(void)
{
    _exit(STATUS_OF_EXIT_HANDLER);
}

static void *allocate_too_much(void *data)
{
    struct buffer buffer = {0};

    buffer_reserve(&buffer, SIZE_MAX);
    xbuffer_append(&buffer, "x", 1);
    return data;
}

static void fail_on_main_thread(void)
{
    allocate_too_much(NULL);
}

static void fail_on_other_thread(void)
{
    pthread_t thread;

    flockfile(stderr);
    if (pthread_create(&thread, NULL, allocate_too_much, NULL) == 0) {
        pthread_join(thread, NULL);
    }
}

static void expect_end(void (*run)(void), int expected_status, const char *expected_output)
{
    char output[64] = "";
    int fds[2];
    int status;
    pid_t pid;

    assert_int_equal(pipe(fds), 0);
    fflush(NULL);
    pid = fork();
    if (pid == 0) {
        dup2(fds[1], STDERR_FILENO);
        atexit(handle_exit);
        xalloc_set_end(end, NULL);
        run();
        _exit(STATUS_OF_SURVIVAL);
    }
    close(fds[1]);
    assert_int_equal(waitpid(pid, &status, 0), pid);
    assert_true(read(fds[0], output, sizeof output - 1) >= 0);
    close(fds[0]);
    assert_true(WIFEXITED(status));
    assert_int_equal(WEXITSTATUS(status), expected_status);
    assert_string_equal(output, expected_output);
}

static void the_main_thread_runs_the_end(void **state)
{
    (void)state;
    expect_end(fail_on_main_thread, STATUS_OF_END, "");
}

static void another_thread_exits_at_once(void **state)
{
    (void)state;
    expect_end(fail_on_other_thread, 1, "Out of memory\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_main_thread_runs_the_end),
        cmocka_unit_test(another_thread_exits_at_once),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
