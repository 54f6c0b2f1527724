#include "daemon/notice_checker.h"

#include "base/clock.h"
#include "base/log.h"
#include "daemon/notice.h"

#include <stdlib.h>

#define PROBE_TIMEOUT_US (2 * UINT64_C(1000000))

#define SUSPENDED                                                                                  \
    "This member serves no requests, because another member reports that it was recovered "        \
    "without it (doc/how-to/recovery.md)"

struct other {
    struct notice_checker *checker;
    uint64_t id; /* 0: the slot is free. */
    struct notice notice;
    bool probing;
    struct peer_request request;
};

struct notice_checker {
    struct notice_checker_options options;
    bool stopped;
    struct other others[MEMBERS_MAX];
};

static struct other *find(struct notice_checker *checker, uint64_t id)
{
    for (size_t i = 0; i < MEMBERS_MAX; i++) {
        if (checker->others[i].id == id) {
            return &checker->others[i];
        }
    }
    return NULL;
}

/* Gives each other member a slot. MET is the initial value for new ones. */
static void follow_directory(struct notice_checker *checker, bool met)
{
    struct cluster *cluster = checker->options.cluster;
    const struct directory *directory = cluster_directory(cluster);

    for (size_t i = 0; i < MEMBERS_MAX; i++) {
        struct other *other = &checker->others[i];

        if (other->id != 0 && !other->probing && directory_by_id(directory, other->id) == NULL) {
            *other = (struct other){0};
        }
    }
    for (size_t i = 0; i < directory->n_members; i++) {
        uint64_t id = directory->members[i].id;
        struct other *slot = find(checker, 0);

        if (id != cluster_own_id(cluster) && find(checker, id) == NULL && slot != NULL) {
            *slot = (struct other){.checker = checker, .id = id, .notice.met = met};
        }
    }
    directory_free(directory);
}

static void update_suspension(struct notice_checker *checker)
{
    bool suspended = false;

    for (size_t i = 0; i < MEMBERS_MAX; i++) {
        suspended = suspended || checker->others[i].notice.state == NOTICE_SUSPENDED;
    }
    cluster_suspend(checker->options.cluster, suspended ? SUSPENDED : NULL);
}

static enum notice_probe result_of(const struct other *other)
{
    struct tunnel_status status;

    if (other->request.error.code == ERROR_NONE) {
        return NOTICE_PROBE_ANSWERED;
    }
    tunnel_get_status(other->checker->options.tunnel, other->id, &status);
    return status.refused ? NOTICE_PROBE_REFUSED : NOTICE_PROBE_SILENT;
}

static void on_probed(struct peer_request *request)
{
    struct other *other = request->data;
    struct notice_checker *checker = other->checker;
    bool was_met = other->notice.met;

    other->probing = false;
    arena_close(&request->arena);
    if (checker->stopped) {
        return;
    }
    notice_probed(&other->notice, result_of(other), clock_monotonic_us());
    if (other->notice.met && !was_met) {
        log_event(LOG_LEVEL_INFO, "daemon", "A member has answered at its address",
                  LOG_INTEGER("id", other->id));
    }
    if (other->notice.state == NOTICE_CONFIRMED) {
        checker->options.on_confirmed(checker->options.data, other->id);
    } else {
        update_suspension(checker);
    }
}

/* Any response will do: it shows that the member accepts our key. */
static void probe(struct other *other)
{
    if (other->id == 0 || other->probing || !notice_needs_probe(&other->notice)) {
        return;
    }
    peer_request_init(&other->request);
    other->request.data = other;
    other->request.member_id = other->id;
    other->request.method = "OPTIONS";
    other->request.target = "/";
    other->request.deadline_us = clock_monotonic_us() + PROBE_TIMEOUT_US;
    other->request.done = on_probed;
    other->probing = true;
    peers_submit(cluster_peers(other->checker->options.cluster), &other->request);
}

struct notice_checker *notice_checker_new(const struct notice_checker_options *options)
{
    struct notice_checker *checker = calloc(1, sizeof *checker);

    if (checker != NULL) {
        checker->options = *options;
        follow_directory(checker, false);
    }
    return checker;
}

void notice_checker_tick(struct notice_checker *checker)
{
    if (checker->stopped) {
        return;
    }
    follow_directory(checker, true);
    update_suspension(checker);
    for (size_t i = 0; i < MEMBERS_MAX; i++) {
        probe(&checker->others[i]);
    }
}

bool notice_checker_receive(void *data, uint64_t sender_id, bool in_place)
{
    struct notice_checker *checker = data;
    struct other *sender;

    if (checker->stopped) {
        return false;
    }
    follow_directory(checker, true);
    sender = find(checker, sender_id);
    if (sender == NULL) {
        return false;
    }
    if (sender->notice.state == NOTICE_NONE) {
        log_event(LOG_LEVEL_WARNING, "daemon",
                  "A member reports that it continues without this one: checking at its address",
                  LOG_INTEGER("id", sender_id));
    }
    if (notice_receive(&sender->notice, in_place, clock_monotonic_us())) {
        log_event(LOG_LEVEL_WARNING, "daemon",
                  "Ignoring a recovered copy of a member, because the real member answers",
                  LOG_INTEGER("id", sender_id));
        return true;
    }
    update_suspension(checker);
    probe(sender);
    return false;
}

void notice_checker_stop(struct notice_checker *checker)
{
    if (checker != NULL) {
        checker->stopped = true;
    }
}
