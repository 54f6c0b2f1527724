/* supervision.h - takes the signals for lbctl, and runs a command that gets them only when lbctl
 * passes them on. */
#ifndef LBSTATE_CTL_SUPERVISION_H
#define LBSTATE_CTL_SUPERVISION_H

#include "ctl/ctl.h"

#include <signal.h>
#include <stdint.h>
#include <sys/types.h>

struct supervision {
    /* Read-only. */
    pid_t pid;     /* Of the command; 0: it doesn't run. */
    int exit_code; /* Of a command that has ended, as a shell has it. 0 if the stop has killed it. */

    /* Private. */
    int fd;
    sigset_t former_mask;
    int passed_signal;
};

enum supervision_event {
    SUPERVISION_NONE,
    SUPERVISION_STOP, /* A signal asks for the end. */
    SUPERVISION_EXIT  /* The command has ended. */
};

/* Blocks the signals for the rest of lbctl's life, so that a late one can't change the exit code. A
 * signal that lbctl's parent ignores stays ignored. LBSTATE_REFUSED: the system has refused. */
int supervision_open(struct supervision *supervision, struct lbstate_error *error);

/* The command must have ended. */
void supervision_close(struct supervision *supervision);

/* Starts the N_WORDS of COMMAND, with a search in $PATH. It gets SIGTERM if lbctl dies. A program that
 * can't be run says so on standard error, and exits with 126 or 127. LBSTATE_REFUSED: no process. */
int supervision_start(struct supervision *supervision, char *const *command, size_t n_words,
                      struct lbstate_error *error);

/* Waits for one signal, until the monotonic time DEADLINE_US. SUPERVISION_STOP sets *RET_SIGNAL.
 * A running command gets SIGHUP, SIGUSR1 and SIGUSR2 at once, because they make servers reload. */
enum supervision_event supervision_wait(struct supervision *supervision, uint64_t deadline_us,
                                        int *ret_signal);

/* Sends STOP_SIGNAL, and any later one, to the command and its children, and waits for its end. Does
 * nothing if it doesn't run. */
void supervision_stop(struct supervision *supervision, int stop_signal);

#endif
