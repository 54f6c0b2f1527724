#include "traffic/control/session/follower.h"

#include "base/xalloc.h"
#include "lbstate/lbstate.h"

#include "config.h"

#include <stdlib.h>

/* The most events in one turn of the loop, so that a burst delays no lease or ARP reply. */
#define EVENTS_MAX 256

static void on_ready(uv_poll_t *poll, int status, int events)
{
    struct follower *follower = poll->data;
    const struct follower_options *options = &follower->options;
    int rv = (int)follower->failure.code;

    (void)events;
    if (status < 0) {
        rv = error_set(&follower->failure, ERROR_IO, "Failed polling the watch: %s",
                       uv_strerror(status));
    }
    for (int i = 0; i < EVENTS_MAX && rv == ERROR_NONE; i++) {
        const struct lbstate_watch_event *event;
        struct lbstate_problem problem;
        int result = lbstate_watch_next(follower->watch, 0, &event, &problem);

        if (result != LBSTATE_OK) {
            if (result != LBSTATE_TIMEOUT) {
                options->on_loss(options->data, problem.error.message);
            }
            return;
        }
        if (event->type == LBSTATE_WATCH_DISCONNECTED) {
            options->on_loss(options->data, event->reason->message);
        } else {
            options->on_event(options->data, event);
        }
    }
}

int follower_open(struct follower *follower, const struct follower_options *options,
                  struct error *error)
{
    const struct lbstate_options agent = {.user_agent = "lbtrafficd/" PACKAGE_VERSION};
    /* Watch all kinds of records, as an older lbstated would refuse a newer kind's name. */
    const struct lbstate_watch_options watch = {.is_local = options->is_local};
    struct lbstate_client *client;
    struct lbstate_problem problem;
    int rv = lbstate_open(options->socket, &agent, &client, &problem.error);

    *follower = (struct follower){.options = *options};
    if (rv == LBSTATE_OK) {
        rv = lbstate_watch_open(client, &watch, &follower->watch, &problem);
        lbstate_close(client);
    }
    if (rv != LBSTATE_OK) {
        return error_set(error, rv == LBSTATE_INVALID ? ERROR_INVALID : ERROR_NO_MEMORY, "%s",
                         problem.error.message);
    }
    follower->poll = xcalloc(1, sizeof *follower->poll);
    rv = uv_poll_init(options->loop, follower->poll, lbstate_watch_fd(follower->watch));
    if (rv == 0) {
        follower->poll->data = follower;
        rv = uv_poll_start(follower->poll, UV_READABLE, on_ready);
    } else {
        free(follower->poll);
        follower->poll = NULL;
    }
    return rv == 0 ? ERROR_NONE : error_errno(error, ERROR_IO, -rv, "Failed polling the watch");
}

static void on_closed(uv_handle_t *poll)
{
    free(poll);
}

void follower_close(struct follower *follower)
{
    if (follower->poll != NULL) {
        uv_close((uv_handle_t *)follower->poll, on_closed);
        follower->poll = NULL;
    }
    lbstate_watch_close(follower->watch);
    follower->watch = NULL;
}

int follower_check(const struct follower *follower, struct error *error)
{
    if (follower->failure.code != ERROR_NONE) {
        *error = follower->failure;
    }
    return (int)follower->failure.code;
}
