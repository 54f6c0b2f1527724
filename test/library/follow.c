/* follow SOCKET... | --remote NAME - runs a watch in a libuv loop, and prints a line for each
 * event. */
#include "lbstate/remote.h"
#include "lbstate/watch.h"

#include <err.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <uv.h>

static void on_readable(uv_poll_t *poll, int status, int events)
{
    const struct lbstate_watch_event *event;
    struct lbstate_problem problem;
    int rv = lbstate_watch_next(poll->data, 0, &event, &problem);

    (void)events;
    if (rv == LBSTATE_TIMEOUT) {
        return;
    }
    if (status != 0 || rv != LBSTATE_OK) {
        errx(1, "%s", status != 0 ? uv_strerror(status) : problem.error.message);
    }
    if (event->type == LBSTATE_WATCH_DISCONNECTED) {
        printf("lost %s\n", event->socket);
    } else if (event->type != LBSTATE_WATCH_PROGRESS) {
        printf("%s %" PRId64, event->type == LBSTATE_WATCH_ALL ? "all" : "changes",
               event->revision);
        for (size_t i = 0; i < event->n_changes; i++) {
            printf(" %s", event->changes[i]->name);
        }
        putchar('\n');
    }
    fflush(stdout);
}

int main(int argc, char **argv)
{
    struct lbstate_watch_options options = {.kinds = 1U << LBSTATE_KIND_PROJECT};
    struct lbstate_problem problem;
    struct lbstate_client *client;
    struct lbstate_watch *watch;
    uv_poll_t poll;
    int rv;

    if (argc < 2) {
        errx(2, "usage: follow SOCKET... | --remote NAME");
    }
    if (strcmp(argv[1], "--remote") == 0) {
        rv = lbstate_open_saved(NULL, argv[2], NULL, &client, &problem.error);
    } else {
        options.sockets = (const char *const *)argv + 2;
        options.n_sockets = (size_t)argc - 2;
        rv = lbstate_open(argv[1], NULL, &client, &problem.error);
    }
    if (rv != LBSTATE_OK || lbstate_watch_open(client, &options, &watch, &problem) != LBSTATE_OK) {
        errx(1, "%s", problem.error.message);
    }
    lbstate_close(client);
    poll.data = watch;
    if (uv_poll_init(uv_default_loop(), &poll, lbstate_watch_fd(watch)) != 0 ||
        uv_poll_start(&poll, UV_READABLE, on_readable) != 0) {
        errx(1, "libuv doesn't take the descriptor");
    }
    return uv_run(uv_default_loop(), UV_RUN_DEFAULT);
}
