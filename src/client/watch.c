#include "lbstate/watch.h"

#include "base/clock.h"
#include "client/call.h"
#include "client/fail.h"
#include "client/kind.h"
#include "client/path.h"
#include "client/poller.h"
#include "client/collector.h"
#include "client/remote.h"
#include "client/watch_filter.h"

#include <assert.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The pause before the next attempt. It doubles each time that all sockets have failed. */
#define PAUSE_MIN_US (10 * 1000)
#define PAUSE_MAX_US (1000 * 1000)

_Static_assert(sizeof(struct lbstate_watch_options) == LBSTATE_SLOTS * sizeof(uint64_t),
               "The size is part of the ABI");
_Static_assert(LBSTATE_REMOTE_ADDRESSES_MAX <= 1 + LBSTATE_WATCH_SOCKETS_MAX,
               "A watch has room for the members of a remote");

struct lbstate_watch {
    char *sockets[1 + LBSTATE_WATCH_SOCKETS_MAX]; /* For a remote, the addresses of its members. */
    size_t n_sockets;
    struct buffer target; /* The path, with the filters. */
    uint64_t silence_us;

    struct poller poller;
    struct transfer_settings settings; /* Its socket is one of SOCKETS. */
    struct transfer *transfer;         /* NULL during a pause. */
    int64_t since;                     /* Of the transfer. */
    uint64_t due_us;                   /* The end of the pause, or of the allowed silence. */
    size_t next_socket;
    size_t n_failures; /* Since the last event of another type than a disconnection. */

    struct collector collector;
    struct lbstate_watch_event event;
    struct lbstate_problem failure; /* Why the last transfer has ended. */
};

static int check_options(const struct lbstate_watch_options *options, struct lbstate_error *error)
{
    const char *const names[] = {options->project, options->network};
    unsigned unknown_kinds = options->kinds;
    int rv = LBSTATE_OK;

    for (size_t i = 0; kind_table[i] != NULL; i++) {
        if (kind_is_watched(kind_table[i]->id)) {
            unknown_kinds &= ~(1U << kind_table[i]->id);
        }
    }
    if (unknown_kinds != 0) {
        return client_fail(error, LBSTATE_INVALID,
                           "The kind of record is unknown, or can't be watched");
    }
    if (options->since < LBSTATE_WATCH_NOW) {
        return client_fail(error, LBSTATE_INVALID, "The revision is negative");
    }
    if (options->history != NULL && strlen(options->history) >= LBSTATE_WATCH_HISTORY_SIZE) {
        return client_fail(error, LBSTATE_INVALID,
                           "The history isn't one that the daemon returned");
    }
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        if (names[i] != NULL &&
            (names[i][0] == '\0' || strlen(names[i]) > TRANSFER_NAME_SIZE_MAX)) {
            return client_fail(error, LBSTATE_INVALID,
                               "The name of a project or network must have 1 to %d bytes",
                               TRANSFER_NAME_SIZE_MAX);
        }
    }
    if (options->n_sockets > LBSTATE_WATCH_SOCKETS_MAX) {
        return client_fail(error, LBSTATE_INVALID, "More than %d sockets",
                           LBSTATE_WATCH_SOCKETS_MAX);
    }
    for (size_t i = 0; i < options->n_sockets && rv == LBSTATE_OK; i++) {
        rv = client_check_socket(options->sockets[i], error);
    }
    return rv;
}

static void write_target(const struct lbstate_watch_options *options, struct buffer *target)
{
    const char *before = "?kind=";

    buffer_append_string(target, "/2.0/watch");
    for (size_t i = 0; kind_table[i] != NULL; i++) {
        if ((options->kinds & 1U << kind_table[i]->id) != 0) {
            buffer_printf(target, "%s%s", before, kind_words[i]);
            before = ",";
        }
    }
    path_add_query(target, "project", options->project);
    path_add_query(target, "network", options->network);
    path_add_query(target, "consistency", options->is_local ? "local" : NULL);
}

/* False: out of memory. */
static bool copy_sockets(struct lbstate_watch *watch, const struct lbstate_client *client,
                         const struct lbstate_watch_options *options)
{
    const struct transfer_settings *settings = client_settings(client);
    const struct remote *remote = settings->remote;

    watch->n_sockets = remote != NULL ? remote->n_addresses : 1 + options->n_sockets;
    watch->next_socket = client_member(client);
    for (size_t i = 0; i < watch->n_sockets; i++) {
        watch->sockets[i] = strdup(remote != NULL ? remote->addresses[i]
                                   : i == 0       ? settings->socket
                                                  : options->sockets[i - 1]);
        if (watch->sockets[i] == NULL) {
            return false;
        }
    }
    if (remote != NULL) {
        watch->settings.remote = remote_copy(remote);
    }
    return remote == NULL || watch->settings.remote != NULL;
}

/* False: out of memory. */
static bool copy_options(struct lbstate_watch *watch, const struct transfer_settings *settings,
                         const struct lbstate_watch_options *options)
{
    unsigned silence_ms =
        options->silence_ms != 0 ? options->silence_ms : LBSTATE_WATCH_SILENCE_DEFAULT_MS;

    watch->silence_us = (uint64_t)silence_ms * 1000;
    watch->collector.revision = options->since;
    watch->collector.needs_all = options->since == 0;
    watch->collector.with_json = options->with_json;
    watch->collector.size_max = settings->answer_size;
    snprintf(watch->collector.history, sizeof watch->collector.history, "%s",
             options->history != NULL ? options->history : "");
    watch->settings.answer_size = settings->answer_size;
    watch->settings.user_agent = strdup(settings->user_agent);
    write_target(options, &watch->target);
    return watch->settings.user_agent != NULL && !buffer_failed(&watch->target);
}

int lbstate_watch_open(const struct lbstate_client *client,
                       const struct lbstate_watch_options *options,
                       struct lbstate_watch **ret_watch, struct lbstate_problem *problem)
{
    static const struct lbstate_watch_options defaults = {0};
    struct lbstate_watch *watch;
    int rv;

    if (options == NULL) {
        options = &defaults;
    }
    problem_clear(problem);
    if (client_settings(client)->remote != NULL && options->n_sockets > 0) {
        return client_fail(&problem->error, LBSTATE_INVALID,
                           "The watch of a remote has no sockets");
    }
    rv = check_options(options, &problem->error);
    if (rv != LBSTATE_OK) {
        return rv;
    }
    watch = calloc(1, sizeof *watch);
    if (watch == NULL) {
        return client_no_memory(&problem->error);
    }
    rv = poller_init(&watch->poller, &problem->error);
    if (rv == LBSTATE_OK && (!copy_sockets(watch, client, options) ||
                             !copy_options(watch, client_settings(client), options))) {
        rv = client_no_memory(&problem->error);
    }
    if (rv != LBSTATE_OK) {
        lbstate_watch_close(watch);
        return rv;
    }
    *ret_watch = watch;
    return LBSTATE_OK;
}

int client_watch_set_target(struct lbstate_watch *watch, const char *address,
                            struct lbstate_error *error)
{
    assert(watch->transfer == NULL);
    path_add_query(&watch->target, "target_address", address);
    return buffer_failed(&watch->target) ? client_no_memory(error) : LBSTATE_OK;
}

static void disconnect(struct lbstate_watch *watch)
{
    if (watch->transfer != NULL) {
        curl_multi_remove_handle(watch->poller.multi, watch->transfer->easy);
        transfer_free(watch->transfer);
        watch->transfer = NULL;
    }
    collector_close(&watch->collector);
}

void lbstate_watch_close(struct lbstate_watch *watch)
{
    if (watch == NULL) {
        return;
    }
    disconnect(watch);
    poller_close(&watch->poller);
    for (size_t i = 0; i < watch->n_sockets; i++) {
        free(watch->sockets[i]);
    }
    remote_free(watch->settings.remote);
    buffer_close(&watch->target);
    free(watch->settings.user_agent);
    free(watch);
}

int lbstate_watch_fd(const struct lbstate_watch *watch)
{
    return watch->poller.fd;
}

static bool take_bytes(void *data, const char *bytes, size_t size)
{
    struct lbstate_watch *watch = data;
    struct collector *collector = &watch->collector;

    if (collector->stream_history[0] == '\0') {
        const char *history = transfer_header(watch->transfer, ANSWER_HEADER_HISTORY);

        /* Without its history, the stream couldn't be resumed safely. */
        if (history == NULL || history[0] == '\0' || strlen(history) >= sizeof collector->history) {
            client_fail(&watch->failure.error, LBSTATE_PROTOCOL,
                        "What listens on %s isn't lbstated: its stream has no history",
                        watch->settings.socket);
            return false;
        }
        snprintf(collector->stream_history, sizeof collector->stream_history, "%s", history);
    }
    buffer_append(&collector->input, bytes, size);
    if (buffer_failed(&collector->input)) {
        client_no_memory(&watch->failure.error);
        return false;
    }
    return true;
}

static int connect_next(struct lbstate_watch *watch)
{
    struct lbstate_error *error = &watch->failure.error;
    struct lbstate_request request = {.method = "GET"};
    struct buffer target = {0};
    char since[sizeof "-9223372036854775808"];
    int rv;

    assert(watch->transfer == NULL);
    problem_clear(&watch->failure);
    watch->settings.socket = watch->sockets[watch->next_socket];
    watch->since = collector_begin(&watch->collector);
    watch->due_us = clock_monotonic_us() + watch->silence_us;
    buffer_append(&target, watch->target.data, watch->target.size);
    if (watch->since != WATCH_REVISION_UNKNOWN) {
        snprintf(since, sizeof since, "%" PRId64, watch->since);
        path_add_query(&target, "since", since);
    }
    if (watch->since > 0 && watch->collector.history[0] != '\0') {
        path_add_query(&target, "history", watch->collector.history);
    }
    request.path = buffer_string(&target);
    rv = request.path != NULL ? transfer_new(&watch->settings, &request, &watch->transfer, error)
                              : client_no_memory(error);
    buffer_close(&target);
    if (rv != LBSTATE_OK) {
        return rv;
    }
    watch->transfer->take = take_bytes;
    watch->transfer->take_data = watch;
    watch->transfer->problem = &watch->failure;
    if ((watch->settings.remote != NULL && !transfer_aim(watch->transfer, watch->next_socket)) ||
        curl_multi_add_handle(watch->poller.multi, watch->transfer->easy) != CURLM_OK) {
        return client_no_memory(error);
    }
    return LBSTATE_OK;
}

/* Returns why curl has ended the transfer. A stream has no good end. */
static int explain_end(struct lbstate_watch *watch, CURLcode result)
{
    struct lbstate_error *error = &watch->failure.error;
    struct lbstate_response response = {0};

    if (error->code != LBSTATE_OK) {
        return (int)error->code;
    }
    (void)transfer_may_retry(watch->transfer, result); /* Finds why there was no connection. */
    if (watch->collector.stream_history[0] == '\0' &&
        transfer_outcome(watch->transfer, result, &response, error) != LBSTATE_OK) {
        return (int)error->code;
    }
    lbstate_response_close(&response);
    return client_fail(error, LBSTATE_UNREACHABLE, "lbstated on %s ended the stream",
                       watch->settings.socket);
}

/* Reads a part of the stream, and looks for an event. An error is in watch->failure. */
static int read_stream(struct lbstate_watch *watch)
{
    struct lbstate_error *error = &watch->failure.error;
    const CURLMsg *message;
    bool was_ready = false;
    int n_left;
    int rv = collector_next(&watch->collector, &watch->event, error);

    /* Reading only when the input is used up bounds it, however fast the daemon sends. */
    if (rv != LBSTATE_OK || watch->event.type != 0) {
        return rv;
    }
    rv = poller_run(&watch->poller, &was_ready, error);
    if (was_ready) {
        watch->due_us = clock_monotonic_us() + watch->silence_us;
    }
    if (rv == LBSTATE_OK) {
        rv = collector_next(&watch->collector, &watch->event, error);
    }
    if (rv != LBSTATE_OK || watch->event.type != 0) {
        return rv;
    }
    message = curl_multi_info_read(watch->poller.multi, &n_left);
    if (message != NULL) {
        return explain_end(watch, message->data.result);
    }
    if (clock_monotonic_us() >= watch->due_us) {
        return client_fail(error, LBSTATE_TIMEOUT, "lbstated on %s was silent for %" PRIu64 " ms",
                           watch->settings.socket, watch->silence_us / 1000);
    }
    return LBSTATE_OK;
}

static void pause_after_failure(struct lbstate_watch *watch)
{
    uint64_t now_us = clock_monotonic_us();
    uint64_t pause_us = PAUSE_MIN_US;

    watch->next_socket = (watch->next_socket + 1) % watch->n_sockets;
    if (++watch->n_failures % watch->n_sockets == 0) {
        for (size_t i = watch->n_failures / watch->n_sockets; i > 0 && pause_us < PAUSE_MAX_US;
             i--) {
            pause_us = 2 * pause_us < PAUSE_MAX_US ? 2 * pause_us : PAUSE_MAX_US;
        }
    }
    /* The clock serves as a random number, so that a member's watchers don't return all at once. */
    watch->due_us = now_us + pause_us - now_us * 7919 % (pause_us / 2);
}

/* Does what can be done without waiting. The type of watch->event says whether there is one. */
static int step(struct lbstate_watch *watch, struct lbstate_problem *problem)
{
    const struct lbstate_error *reason = &watch->failure.error;
    int rv = LBSTATE_OK;

    memset(&watch->event, 0, sizeof watch->event);
    if (watch->transfer != NULL) {
        rv = read_stream(watch);
    } else if (clock_monotonic_us() >= watch->due_us) {
        rv = connect_next(watch);
    } else {
        /* A timer of curl that isn't served would keep the descriptor readable. */
        rv = poller_run(&watch->poller, &(bool){false}, &watch->failure.error);
    }
    if (rv == LBSTATE_OK) {
        if (watch->event.type != 0) {
            watch->n_failures = 0;
        }
        return LBSTATE_OK;
    }
    disconnect(watch);
    if (reason->http_status == 410 && watch->since != 0) {
        watch->collector.needs_all = true;
        watch->due_us = 0;
        return LBSTATE_OK;
    }
    pause_after_failure(watch);
    /* Neither time nor another member helps against these. */
    if (rv == LBSTATE_NO_MEMORY || rv == LBSTATE_TOO_LARGE || reason->http_status == 400 ||
        reason->http_status == 403) {
        *problem = watch->failure;
        return rv;
    }
    watch->event.type = LBSTATE_WATCH_DISCONNECTED;
    watch->event.reason = reason;
    return LBSTATE_OK;
}

int lbstate_watch_next(struct lbstate_watch *watch, int timeout_ms,
                       const struct lbstate_watch_event **ret_event,
                       struct lbstate_problem *problem)
{
    uint64_t deadline_us =
        timeout_ms < 0 ? CLOCK_NEVER_US : clock_monotonic_us() + (uint64_t)timeout_ms * 1000;
    struct pollfd ready = {.fd = watch->poller.fd, .events = POLLIN};

    problem_clear(problem);
    do {
        int rv = step(watch, problem);

        if (watch->event.type != 0) {
            /* More events, or the end of the stream, may wait behind this one. */
            poller_wake_at(&watch->poller, 0);
            watch->event.revision = watch->collector.revision;
            watch->event.history = watch->collector.history;
            watch->event.socket = watch->settings.socket;
            *ret_event = &watch->event;
            return LBSTATE_OK;
        }
        poller_wake_at(&watch->poller, watch->due_us);
        if (rv != LBSTATE_OK) {
            return rv;
        }
    } while (clock_monotonic_us() < deadline_us &&
             poll(&ready, 1, clock_poll_timeout_ms(deadline_us)) >= 0);
    return client_fail(&problem->error, LBSTATE_TIMEOUT, "There is no event yet");
}
