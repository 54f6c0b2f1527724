/* Notifies former members when they return. */
#include "base/clock.h"
#include "base/log.h"
#include "base/thread.h"
#include "daemon/ask.h"
#include "daemon/former.h"
#include "node/recovery.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Shorter than the time in which two former members that return together elect a leader. An attempt
 * to reach one that is down costs one refused connection. */
#define PAUSE_US UINT64_C(250000)
/* The pause for an address that another node has, where each attempt costs a handshake. */
#define TAKEN_PAUSE_US (10 * UINT64_C(1000000))
#define CONNECT_MS     500
#define ANSWER_US      (2 * UINT64_C(1000000))

enum outcome {
    OUTCOME_SILENT,
    OUTCOME_TAKEN, /* Another node has the address. */
    OUTCOME_TOLD,
    OUTCOME_REFUTED, /* The member still hears the one that this node is a copy of. */
    OUTCOME_TOO_OLD, /* The member's version can't check a notice. */
};

/* The last attempt to notify a member. */
struct attempt {
    enum outcome outcome;
    uint64_t next_us;
};

struct former_notifier {
    const struct state_dir *dir;
    struct tunnel *tunnel;
    struct certificate *certificate; /* The key that the former members know. */
    struct former_list *list;        /* Used by the thread only, as are the attempts. */
    struct attempt attempts[FORMER_MAX];
    pthread_t thread;
    pthread_mutex_t mutex;
    pthread_cond_t stop_requested;
    bool stopping; /* Protected by MUTEX. */
};

static int use_connection(void *data, uint64_t member_id, int *ret_fd, struct error *error)
{
    int *fd = data;

    (void)member_id;
    if (*fd < 0) {
        return error_set(error, ERROR_UNAVAILABLE, "The connection broke");
    }
    *ret_fd = *fd;
    *fd = -1;
    return ERROR_NONE;
}

/* Sends one request. Returns the status of the response. Without a response it returns 0, or -1 if
 * another node has the address. */
static int post(const struct former_notifier *notifier, const struct former *member,
                const char *target, const char *body)
{
    const struct tunnel_patience patience = {.timeout_ms = CONNECT_MS};
    struct peer_request request;
    struct error error = ERROR_INIT;
    uint8_t pin[PIN_SIZE];
    int status = 0;
    int fd;

    if (tunnel_connect_unknown(notifier->tunnel, member->address, notifier->certificate, &patience,
                               pin, &fd, &error) != ERROR_NONE) {
        return error.code == ERROR_FORBIDDEN ? -1 : 0;
    }
    if (memcmp(pin, member->pins[0], PIN_SIZE) != 0 &&
        memcmp(pin, member->pins[1], PIN_SIZE) != 0) {
        close(fd);
        return -1;
    }
    peer_request_init(&request);
    request.member_id = 1; /* Any: there is only one connection. */
    request.method = "POST";
    request.target = target;
    request.body = body;
    request.body_size = strlen(body);
    request.deadline_us = clock_monotonic_us() + ANSWER_US;
    if (ask_members(&request, 1, use_connection, &fd, &error) == ERROR_NONE) {
        status = request.error.code == ERROR_NONE ? (int)request.status : 0;
        arena_close(&request.arena);
    }
    if (fd >= 0) {
        close(fd);
    }
    return status;
}

static enum outcome notify(const struct former_notifier *notifier, const struct former *member)
{
    char address[MEMBER_ADDRESS_MAX + 1];
    bool in_place;

    tunnel_get_address(notifier->tunnel, address);
    if (address[0] == '\0') {
        return OUTCOME_SILENT; /* This node is still starting, and may fail to. */
    }
    in_place = strcmp(address, member->known_address) == 0;
    switch (post(notifier, member, "/internal/cluster/recovered",
                 in_place ? "{\"in_place\":true}" : "{\"in_place\":false}")) {
    case -1:
        return OUTCOME_TAKEN;
    case 200:
        return OUTCOME_REFUTED;
    case 202:
        return OUTCOME_TOLD;
    case 404:
        /* Version 0.1.0 obeys without a check, so a node that may be a copy must not tell it. */
        if (!in_place && member->known_address[0] != '\0') {
            return OUTCOME_TOO_OLD;
        }
        return post(notifier, member, "/internal/cluster/removed", "{}") == 200 ? OUTCOME_TOLD
                                                                                : OUTCOME_SILENT;
    default:
        return OUTCOME_SILENT;
    }
}

/* The old cluster lives with the real member. It must not be stopped when that one is down. */
static void forget_all(struct former_notifier *notifier)
{
    struct error error = ERROR_INIT;

    log_event(LOG_LEVEL_WARNING, "daemon",
              "This node is a copy of a member that still runs: the two clusters stay separate");
    notifier->list->n_members = 0;
    if (former_save(notifier->dir, RECOVERY_FORMER_FILE, notifier->list, &error) != ERROR_NONE) {
        /* The members are notified again after the next start. */
        log_event(LOG_LEVEL_WARNING, "daemon", "Failed writing the list of former members",
                  LOG_TEXT("reason", error.message));
    }
}

static void try_member(struct former_notifier *notifier, size_t i)
{
    const struct former *member = &notifier->list->members[i];
    struct attempt *attempt = &notifier->attempts[i];
    enum outcome outcome;

    if (clock_monotonic_us() < attempt->next_us) {
        return;
    }
    outcome = notify(notifier, member);
    if (outcome != attempt->outcome && (outcome == OUTCOME_TOLD || outcome == OUTCOME_TOO_OLD)) {
        log_event(LOG_LEVEL_WARNING, "daemon",
                  outcome == OUTCOME_TOLD
                      ? "A member that was given up in a recovery came back: told it to stop"
                      : "A member that was given up in a recovery runs an older version: stop it "
                        "by hand, unless this node is a rehearsal",
                  LOG_TEXT("member", member->name), LOG_TEXT("address", member->address));
    }
    attempt->outcome = outcome;
    if (outcome == OUTCOME_TAKEN || outcome == OUTCOME_TOO_OLD) {
        attempt->next_us = clock_monotonic_us() + TAKEN_PAUSE_US;
    } else if (outcome == OUTCOME_REFUTED) {
        forget_all(notifier);
    }
}

/* False: the thread must end. */
static bool wait_for(struct former_notifier *notifier, uint64_t pause_us)
{
    uint64_t until_us = clock_monotonic_us() + pause_us;
    bool running;

    pthread_mutex_lock(&notifier->mutex);
    while (!notifier->stopping &&
           thread_wait(&notifier->stop_requested, &notifier->mutex, until_us)) {
    }
    running = !notifier->stopping;
    pthread_mutex_unlock(&notifier->mutex);
    return running;
}

static void *run(void *data)
{
    struct former_notifier *notifier = data;

    while (notifier->list->n_members > 0 && wait_for(notifier, PAUSE_US)) {
        for (size_t i = 0; i < notifier->list->n_members && wait_for(notifier, 0); i++) {
            try_member(notifier, i);
        }
    }
    return NULL;
}

struct former_notifier *former_notifier_start(const struct state_dir *dir, struct tunnel *tunnel,
                                              struct former_list *list)
{
    struct former_notifier *notifier;
    struct error error = ERROR_INIT;
    int rv;

    if (list->n_members == 0) {
        return NULL;
    }
    notifier = calloc(1, sizeof *notifier);
    if (notifier == NULL) {
        error_no_memory(&error);
        goto err_after_alloc;
    }
    notifier->dir = dir;
    notifier->tunnel = tunnel;
    notifier->list = list;
    rv = certificate_load(
        dir, state_dir_has(dir, RECOVERY_KEY_FILE) ? RECOVERY_KEY_FILE : MEMBER_KEY_FILE,
        &notifier->certificate, &error);
    if (rv == ERROR_NONE) {
        pthread_mutex_init(&notifier->mutex, NULL);
        thread_cond_init(&notifier->stop_requested);
        rv = thread_start(&notifier->thread, "former", run, notifier, &error);
        if (rv == ERROR_NONE) {
            return notifier;
        }
    }
    certificate_free(notifier->certificate);
    free(notifier);

err_after_alloc:
    log_event(LOG_LEVEL_ERROR, "daemon", "Can't tell former members to stop",
              LOG_TEXT("reason", error.message));
    return NULL;
}

void former_notifier_stop(struct former_notifier *notifier)
{
    if (notifier == NULL) {
        return;
    }
    pthread_mutex_lock(&notifier->mutex);
    notifier->stopping = true;
    pthread_cond_signal(&notifier->stop_requested);
    pthread_mutex_unlock(&notifier->mutex);
    pthread_join(notifier->thread, NULL);
    pthread_cond_destroy(&notifier->stop_requested);
    pthread_mutex_destroy(&notifier->mutex);
    certificate_free(notifier->certificate);
    free(notifier);
}
