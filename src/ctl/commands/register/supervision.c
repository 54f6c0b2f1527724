#include "ctl/commands/register/supervision.h"

#include "base/clock.h"
#include "base/xalloc.h"
#include "ctl/io/text.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

/* The exit codes of a shell. */
#define EXIT_NOT_RUNNABLE 126
#define EXIT_NOT_FOUND    127
#define EXIT_BY_SIGNAL    128

int supervision_open(struct supervision *supervision, struct lbstate_error *error)
{
    static const int taken[] = {SIGTERM, SIGINT, SIGQUIT, SIGHUP, SIGUSR1, SIGUSR2, SIGCHLD};
    sigset_t mask;

    /* If it is ignored, the kernel discards the command's exit status. */
    signal(SIGCHLD, SIG_DFL);
    sigemptyset(&mask);
    for (size_t i = 0; i < sizeof taken / sizeof taken[0]; i++) {
        struct sigaction action;

        if (sigaction(taken[i], NULL, &action) == 0 && action.sa_handler != SIG_IGN) {
            sigaddset(&mask, taken[i]);
        }
    }
    *supervision = (struct supervision){.fd = signalfd(-1, &mask, SFD_CLOEXEC | SFD_NONBLOCK)};
    if (supervision->fd < 0) {
        return client_fail(error, LBSTATE_REFUSED, "Can't take signals: %s", strerror(errno));
    }
    /* Ctrl-C also ends a reader of lbctl's messages, such as tee. The drain must go on. */
    sigaddset(&mask, SIGPIPE);
    sigprocmask(SIG_BLOCK, &mask, &supervision->former_mask);
    return LBSTATE_OK;
}

void supervision_close(struct supervision *supervision)
{
    close(supervision->fd);
}

static _Noreturn void run_command(const struct supervision *supervision, pid_t parent,
                                  char *const *argv)
{
    struct lbstate_error error;
    int cause;

    /* In lbctl's session, Ctrl-C would stop the server before its drain. */
    (void)setsid();
    /* Otherwise a server that nobody registers would keep its port from its successor. */
    if (prctl(PR_SET_PDEATHSIG, SIGTERM) != 0 || getppid() != parent) {
        _exit(EXIT_NOT_RUNNABLE);
    }
    sigprocmask(SIG_SETMASK, &supervision->former_mask, NULL);
    /* libcurl's sockets would outlive the exec. */
    closefrom(STDERR_FILENO + 1);
    execvp(argv[0], argv);
    cause = errno;
    client_fail(&error, LBSTATE_REFUSED, "Can't run %s: %s", argv[0], strerror(cause));
    text_print_line(stderr, "Error", error.message);
    _exit(cause == ENOENT ? EXIT_NOT_FOUND : EXIT_NOT_RUNNABLE);
}

int supervision_start(struct supervision *supervision, char *const *command, size_t n_words,
                      struct lbstate_error *error)
{
    const pid_t parent = getpid();
    char **argv = xcalloc(n_words + 1, sizeof *argv);
    int rv = LBSTATE_OK;
    pid_t pid;

    memcpy(argv, command, n_words * sizeof *argv);
    pid = fork();
    if (pid == 0) {
        run_command(supervision, parent, argv);
    }
    if (pid < 0) {
        rv = client_fail(error, LBSTATE_REFUSED, "Can't start the command: %s", strerror(errno));
    } else {
        supervision->pid = pid;
    }
    free(argv);
    return rv;
}

/* True: the command has ended. As process 1 of a container, lbctl also inherits other children. */
static bool reap(struct supervision *supervision)
{
    bool has_ended = false;
    int status;

    for (pid_t pid = waitpid(-1, &status, WNOHANG); pid > 0; pid = waitpid(-1, &status, WNOHANG)) {
        if (pid != supervision->pid) {
            continue;
        }
        if (WIFEXITED(status)) {
            supervision->exit_code = WEXITSTATUS(status);
        } else if (WTERMSIG(status) != supervision->passed_signal) {
            supervision->exit_code = EXIT_BY_SIGNAL + WTERMSIG(status);
        }
        supervision->pid = 0;
        has_ended = true;
    }
    return has_ended;
}

enum supervision_event supervision_wait(struct supervision *supervision, uint64_t deadline_us,
                                        int *ret_signal)
{
    struct pollfd signals = {.fd = supervision->fd, .events = POLLIN};
    struct signalfd_siginfo info;
    int number;

    if (poll(&signals, 1, clock_poll_timeout_ms(deadline_us)) != 1 ||
        read(supervision->fd, &info, sizeof info) != (ssize_t)sizeof info) {
        return SUPERVISION_NONE;
    }
    number = (int)info.ssi_signo;
    if (number == SIGCHLD) {
        return reap(supervision) ? SUPERVISION_EXIT : SUPERVISION_NONE;
    }
    if (supervision->pid != 0 && (number == SIGHUP || number == SIGUSR1 || number == SIGUSR2)) {
        kill(supervision->pid, number);
        return SUPERVISION_NONE;
    }
    *ret_signal = number;
    return SUPERVISION_STOP;
}

void supervision_stop(struct supervision *supervision, int stop_signal)
{
    enum supervision_event event = SUPERVISION_STOP;

    while (supervision->pid != 0) {
        if (event == SUPERVISION_STOP) {
            supervision->passed_signal = stop_signal;
            /* Right after its start, the command has no process group yet. */
            if (kill(-supervision->pid, stop_signal) != 0) {
                kill(supervision->pid, stop_signal);
            }
        }
        event = supervision_wait(supervision, CLOCK_NEVER_US, &stop_signal);
    }
}
