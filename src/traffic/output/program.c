#include "traffic/output/program.h"

#include "base/clock.h"
#include "base/thread.h"
#include "rules/ip.h"
#include "traffic/net/process.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#define POLL_US 10000

/* How long a killed process may take to end. */
#define KILL_WAIT_US 200000

struct program {
    pthread_t thread;
    _Atomic uint64_t deadline_us;

    /* The thread owns these until it has ended. */
    const char *path;
    const char *event;
    struct buffer addresses;
    struct error result;
};

/* Returns the program's argv, with its strings in the same allocation. NULL: out of memory. */
static char **make_arguments(const struct program *program)
{
    const struct ip *addresses = (const void *)program->addresses.data;
    size_t n = program->addresses.size / sizeof *addresses;
    char **arguments = calloc(n + 3, sizeof *arguments + IP_TEXT_SIZE);

    if (arguments == NULL) {
        return NULL;
    }
    arguments[0] = (char *)(uintptr_t)program->path;
    arguments[1] = (char *)(uintptr_t)program->event;
    for (size_t i = 0; i < n; i++) {
        arguments[2 + i] = (char *)(arguments + n + 3) + i * IP_TEXT_SIZE;
        ip_format(&addresses[i], arguments[2 + i]);
    }
    return arguments;
}

/* Starts the program, and returns 0 or an errno. Unlike fork(), posix_spawn() copies none of the
 * daemon's memory, and stops no other thread. */
static int spawn(char **arguments, pid_t *ret_pid)
{
    static char path[] = "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
    char *environment[] = {path, NULL};
    posix_spawn_file_actions_t actions;
    posix_spawnattr_t attributes;
    sigset_t signals;
    int rv;

    posix_spawnattr_init(&attributes);
    posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETPGROUP | POSIX_SPAWN_SETSIGMASK |
                                              POSIX_SPAWN_SETSIGDEF);
    sigemptyset(&signals);
    posix_spawnattr_setsigmask(&attributes, &signals);
    sigfillset(&signals);
    posix_spawnattr_setsigdefault(&attributes, &signals);
    posix_spawn_file_actions_init(&actions);
    rv = posix_spawn_file_actions_addclosefrom_np(&actions, STDERR_FILENO + 1);
    rv = rv != 0
             ? rv
             : posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
    rv = rv != 0
             ? rv
             : posix_spawn(ret_pid, arguments[0], &actions, &attributes, arguments, environment);
    posix_spawn_file_actions_destroy(&actions);
    posix_spawnattr_destroy(&attributes);
    return rv;
}

static int await_end(struct program *program, pid_t pid, struct error *error)
{
    int status = 0;
    pid_t ended;

    while ((ended = waitpid(pid, &status, WNOHANG)) == 0) {
        if (clock_monotonic_us() >= program->deadline_us) {
            kill(-pid, SIGKILL);
            kill(pid, SIGKILL); /* Also kill the process itself, which may have left its group. */
            waitpid(pid, NULL, 0);
            return error_set(error, ERROR_IO, "It took too long, and was killed");
        }
        usleep(POLL_US);
    }
    if (ended < 0) {
        return error_errno(error, ERROR_IO, errno, "Failed waiting for it");
    }
    if (WIFSIGNALED(status)) {
        return error_set(error, ERROR_IO, "It was ended by signal %d", WTERMSIG(status));
    }
    return WEXITSTATUS(status) == 0
               ? ERROR_NONE
               : error_set(error, ERROR_IO, "It ended with status %d", WEXITSTATUS(status));
}

static int run(struct program *program, struct error *error)
{
    char **arguments;
    int errno_value;
    pid_t pid = 0;

    if (process_demote_thread(error) != ERROR_NONE) {
        return (int)error->code;
    }
    arguments = make_arguments(program);
    if (arguments == NULL) {
        return error_no_memory(error);
    }
    errno_value = spawn(arguments, &pid);
    free(arguments);
    return errno_value != 0 ? error_errno(error, ERROR_IO, errno_value, "Failed starting it")
                            : await_end(program, pid, error);
}

static void *run_thread(void *data)
{
    struct program *program = data;

    (void)run(program, &program->result);
    return NULL;
}

static void program_free(struct program *program)
{
    buffer_close(&program->addresses);
    free(program);
}

int program_check(const char *path, struct error *error)
{
    struct stat status;

    if (stat(path, &status) != 0) {
        return error_errno(error, ERROR_IO, errno, "%s", path);
    }
    if (!S_ISREG(status.st_mode) || (status.st_mode & (S_IXUSR | S_IXGRP | S_IXOTH)) == 0) {
        return error_set(error, ERROR_IO, "%s isn't an executable file", path);
    }
    return ERROR_NONE;
}

int program_start(const char *path, const char *event, struct buffer *addresses, unsigned limit_ms,
                  struct program **ret_program, struct error *error)
{
    struct program *program = buffer_failed(addresses) ? NULL : calloc(1, sizeof *program);

    if (program == NULL) {
        buffer_close(addresses);
        return error_no_memory(error);
    }
    program->deadline_us = clock_monotonic_us() + limit_ms * UINT64_C(1000);
    program->path = path;
    program->event = event;
    program->addresses = *addresses;
    *addresses = (struct buffer){0};
    if (thread_start(&program->thread, "lb-notify", run_thread, program, error) != ERROR_NONE) {
        program_free(program);
        return (int)error->code;
    }
    *ret_program = program;
    return ERROR_NONE;
}

bool program_reap(struct program *program, struct error *ret_result)
{
    if (pthread_tryjoin_np(program->thread, NULL) != 0) {
        return false;
    }
    *ret_result = program->result;
    program_free(program);
    return true;
}

bool program_finish(struct program *program, uint64_t deadline_us, struct error *ret_result)
{
    uint64_t give_up_us = MAX(deadline_us, clock_monotonic_us()) + KILL_WAIT_US;

    program->deadline_us = deadline_us;
    while (!program_reap(program, ret_result)) {
        if (clock_monotonic_us() >= give_up_us) {
            pthread_detach(program->thread);
            return false;
        }
        usleep(POLL_US / 2);
    }
    return true;
}
