/* ctl.h - shared by all verbs of lbctl.
 *
 * A verb returns an enum lbstate_code, and writes the reason into its struct lbstate_error, as
 * liblbstate does. ctl_main() prints the reason, and converts the code to an exit code. */
#ifndef LBSTATE_CTL_CTL_H
#define LBSTATE_CTL_CTL_H

#include "lbstate/lbstate.h"
#include "client/fail.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>

struct arguments;
struct json_t;

/* Concurrent requests. */
#define CTL_CONNECTIONS_DEFAULT 24

enum ctl_exit {
    CTL_EXIT_OK = 0,
    CTL_EXIT_REFUSED = 1,     /* The daemon refused the request, or a record or file is invalid. */
    CTL_EXIT_USAGE = 2,       /* No request was sent. */
    CTL_EXIT_UNREACHABLE = 3, /* No change was made, or only some of several. */
    /* There was no answer in time, or it is unknown whether a change was made. */
    CTL_EXIT_TIMEOUT = 4,
    CTL_EXIT_DIFFERS = 5 /* No error: lbctl diff has found differences. */
};

/* What a verb must still do if a lack of memory ends lbctl. A second failure ends it at once. */
struct ctl_exit_hook {
    void (*run)(void *data); /* NULL: nothing. */
    void *data;
};

struct ctl {
    FILE *in;
    FILE *out;
    FILE *err;
    FILE *screen; /* Where OUT is shown later, if that is a buffer; else NULL. */
    const struct arguments *arguments;
    struct lbstate_client *client;
    char *remote;         /* The name of the remote in use; NULL for the socket. */
    struct json_t *saved; /* That remote, as client/saved.h reads it. */
    bool error_printed;   /* The verb has printed the error that it returns. */
    bool differs;         /* If the verb succeeds, the exit code is CTL_EXIT_DIFFERS. */
    int exit_code;        /* If the verb succeeds: that of a command that it has run. */
    struct ctl_exit_hook exit_hook;
};

/* Runs lbctl; the caller has set the locale. The order of ARGV changes. If memory runs out, it may
 * end the process instead of returning the exit code, which is an enum ctl_exit or ctl->exit_code. */
int ctl_main(int argc, char **argv, FILE *in, FILE *out, FILE *err);

/* Returns false for a FILE without a file descriptor, too. */
bool ctl_is_terminal(FILE *file);

/* Waits a moment for standard input. If none comes, prints to ctl->err that lbctl waits, also with
 * --quiet. ctl->err may be NULL. */
void ctl_warn_if_waiting(const struct ctl *ctl);

/* Reads all of standard input after ctl_warn_if_waiting(), for free(). More than SIZE_MAX bytes are
 * refused. */
int ctl_read_input(struct ctl *ctl, size_t size_max, char **ret_text, size_t *ret_size,
                   struct lbstate_error *error);

/* The same for the file PATH; "-" is standard input. */
int ctl_read_file(const struct ctl *ctl, const char *path, size_t size_max, char **ret_text,
                  struct lbstate_error *error);

/* Prints ERROR, and what the user can do about it, as a line to ctl->err. NAME is the object that
 * failed; NULL if there is only one. */
void ctl_print_error(const struct ctl *ctl, const char *name, const struct lbstate_error *error);

/* Flushes ctl->out. A verb succeeds only if its output was written. */
int ctl_check_output(const struct ctl *ctl, struct lbstate_error *error);

enum ctl_exit ctl_exit_of(enum lbstate_code code);

#endif
