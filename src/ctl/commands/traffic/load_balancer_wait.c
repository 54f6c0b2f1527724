/* lbctl load-balancer backend wait: follows the watch until the holder of the address reports that
 * the backends have no connection left (doc/development/traffic-protocol.md). */
#include "ctl/commands/frontends/load_balancer.h"

#include "base/clock.h"
#include "base/traffic_rpc.h"
#include "base/xalloc.h"
#include "ctl/commands/frontends/record_parts.h"
#include "ctl/commands/traffic/backend_figures.h"
#include "ctl/commands/traffic/drain_progress.h"
#include "ctl/commands/traffic/offerers.h"
#include "lbstate/watch.h"

#include <stdlib.h>
#include <string.h>

#define NO_HOLDER "No lbtrafficd holds the address, so none reports on its connections"

#define ANSWER_WAIT_MS 6000 /* Longer than lbstated waits. */
#define ASK_PAUSE_MS   500

struct waiter {
    struct ctl *ctl;
    json_t *network;
    json_t *lb;
    json_t *backends; /* Those of LB that are waited for. */
    /* A revision of the load balancer since which all BACKENDS get no new connections. Reports on
     * older ones may be about an earlier drain. 0: the watch hasn't shown the load balancer. */
    int64_t revision;
    bool is_held;
    bool is_drained;                    /* By the holder's report. */
    bool is_awaited;                    /* Behind BGP: the other members haven't agreed yet. */
    struct lbstate_error disconnection; /* Its code is LBSTATE_OK while the watch is connected. */
    struct drain_count count;
    uint64_t count_due_us;
};

static int network_path(struct ctl *ctl, char **ret_path, struct lbstate_error *error)
{
    return lbstate_path(ret_path, error, "2.0", "networks", ctl->arguments->words[0], NULL);
}

static int get(struct ctl *ctl, record_path make_path, json_t **ret_record,
               struct lbstate_error *error)
{
    char *path;
    int rv = make_path(ctl, &path, error);

    if (rv == LBSTATE_OK) {
        rv = record_get(ctl, path, ret_record, NULL, error);
        free(path);
    }
    return rv;
}

static const char *name_at(const struct waiter *waiter, size_t i)
{
    return member_text(json_array_get(waiter->backends, i), "name");
}

static int check_draining(const struct lbstate_load_balancer *lb, const char *name,
                          struct lbstate_error *error)
{
    for (size_t i = 0; i < lb->n_backends; i++) {
        if (strcmp(lb->backends[i].name, name) != 0) {
            continue;
        }
        if (lb->backends[i].state == LBSTATE_BACKEND_STATE_ACTIVE) {
            return client_fail(error, LBSTATE_REFUSED,
                               "Backend \"%s\" is active. To drain it, run `lbctl load-balancer "
                               "backend drain`",
                               name);
        }
        return LBSTATE_OK;
    }
    return client_fail(error, LBSTATE_REFUSED, "Backend \"%s\" was removed", name);
}

static int take_load_balancer(struct waiter *waiter, const struct lbstate_load_balancer *lb,
                              struct lbstate_error *error)
{
    int rv = LBSTATE_OK;

    if (lb == NULL) {
        return client_fail(error, LBSTATE_REFUSED, "The load balancer was deleted");
    }
    for (size_t i = 0; rv == LBSTATE_OK && i < json_array_size(waiter->backends); i++) {
        rv = check_draining(lb, name_at(waiter, i), error);
    }
    if (waiter->revision == 0) {
        waiter->revision = lb->revision;
    }
    return rv;
}

static bool has_drained(const struct lbstate_health *health, const char *name)
{
    for (size_t i = 0; i < health->n_drained; i++) {
        if (strcmp(health->drained[i], name) == 0) {
            return true;
        }
    }
    return false;
}

static void take_health(struct waiter *waiter, const struct lbstate_health *health)
{
    bool is_drained = health != NULL && health->record_revision >= waiter->revision;

    for (size_t i = 0; is_drained && i < json_array_size(waiter->backends); i++) {
        is_drained = has_drained(health, name_at(waiter, i));
    }
    waiter->is_drained = is_drained;
}

/* The records of one moment come parents first, so the load balancer precedes its health. */
static int take_changes(struct waiter *waiter, const struct lbstate_watch_event *event,
                        struct lbstate_error *error)
{
    const char *address = member_text(waiter->lb, "listen_address");
    int rv = LBSTATE_OK;

    for (size_t i = 0; rv == LBSTATE_OK && i < event->n_changes; i++) {
        const struct lbstate_change *change = event->changes[i];

        if (strcmp(change->name, address) != 0) {
            continue;
        }
        if (change->kind == LBSTATE_KIND_LOAD_BALANCER) {
            rv = take_load_balancer(waiter, change->record.load_balancer, error);
        } else if (change->kind == LBSTATE_KIND_HOLDER) {
            waiter->is_held = change->record.holder != NULL && !change->record.holder->stranded;
        } else if (change->kind == LBSTATE_KIND_HEALTH) {
            take_health(waiter, change->record.health);
        }
    }
    return rv;
}

static int take_event(struct waiter *waiter, const struct lbstate_watch_event *event,
                      struct lbstate_error *error)
{
    const bool is_all = event->type == LBSTATE_WATCH_ALL;
    const bool was_held = waiter->is_held;
    int rv;

    if (event->type == LBSTATE_WATCH_DISCONNECTED) {
        waiter->disconnection = *event->reason;
        return LBSTATE_OK;
    }
    waiter->disconnection.code = LBSTATE_OK;
    if (is_all) {
        waiter->revision = 0;
        waiter->is_held = false;
    }
    rv = take_changes(waiter, event, error);
    if (rv == LBSTATE_OK && is_all && waiter->revision == 0) {
        rv = take_load_balancer(waiter, NULL, error);
    }
    if (rv == LBSTATE_OK && (is_all || was_held) && !waiter->is_held && !waiter->is_drained &&
        waiter->ctl->arguments->values[OPTION_QUIET] == NULL) {
        fputs("Warning: " NO_HOLDER ". Waiting for one; see `lbctl status`\n", waiter->ctl->err);
    }
    return rv;
}

static int time_out(const struct waiter *waiter, struct lbstate_error *error)
{
    const char *why = NULL;

    if (waiter->disconnection.code != LBSTATE_OK) {
        why = waiter->disconnection.message;
    } else if (waiter->revision == 0) {
        why = "The daemon hasn't sent the records";
    } else if (!waiter->is_held) {
        why = NO_HOLDER;
    }
    return drain_count_time_out(waiter->ctl, &waiter->count, "Not drained", why,
                                "load-balancer backend", error);
}

/* The backends that are waited for have one address. Those with one target each have all its
 * connections. */
static bool share_counts(const json_t *a, const json_t *b)
{
    return member_is(a, "target_port", member_text(b, "target_port")) &&
           member_integer(a, "total_connections") == member_integer(b, "total_connections");
}

static int64_t sum_open(const json_t *rows)
{
    int64_t n_open = 0;

    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        size_t first = 0;

        while (!share_counts(json_array_get(rows, first), row)) {
            first++;
        }
        n_open += first == i ? member_integer(row, "open_connections") : 0;
    }
    return n_open;
}

/* The count only informs. What keeps the command from getting it will show in the watch. */
static void update_count(struct waiter *waiter)
{
    struct traffic_reader reader = {.ctl = waiter->ctl, .collection = "load-balancers"};
    json_t *lb = xalloc_check(json_pack("{sO}", "backends", waiter->backends));
    struct lbstate_error error;
    json_t *info = NULL;
    const bool is_known = traffic_read_holder(&reader, &info, &error) == LBSTATE_OK &&
                          backend_figures_add(&reader, info, lb, &error) == LBSTATE_OK;

    drain_count_update(waiter->ctl, &waiter->count, "Backend", waiter->ctl->arguments->words[2],
                       is_known ? sum_open(json_object_get(info, "backends")) : 0);
    if (!waiter->is_drained) { /* Afterwards ask_offerers() knows whom the command waits for. */
        waiter->count.has_open = waiter->count.n_open > 0;
        client_copy_text(waiter->count.silence, sizeof waiter->count.silence,
                         is_known ? member_text(info, "connections_unknown") : error.message);
    }
    waiter->count_due_us = clock_monotonic_us() + DRAIN_COUNT_PAUSE_US;
    json_decref(info);
    json_decref(lb);
}

static bool needs_count(const struct waiter *waiter)
{
    return (!waiter->is_drained || waiter->is_awaited) && waiter->is_held &&
           waiter->disconnection.code == LBSTATE_OK && clock_monotonic_us() >= waiter->count_due_us;
}

static bool has_connections(const struct waiter *waiter, struct traffic_question *question)
{
    bool has = false;

    for (size_t i = 0; i < json_array_size(waiter->backends); i++) {
        struct rpc_backend backend;

        has |= traffic_get_backend(question, name_at(waiter, i), &backend) &&
               backend.open_connections > 0;
    }
    return has;
}

/* A router may send clients to any member that offers the address. A busy one is asked again. One
 * that can't be reached is usually dead, so it is only named. */
static int ask_offerers(struct waiter *waiter, struct lbstate_error *error)
{
    struct traffic_reader reader = {.ctl = waiter->ctl, .collection = "load-balancers"};
    json_t *traffic = NULL;
    struct offerers offerers = {0};
    int rv = traffic_read_holder(&reader, &traffic, error);
    struct mention busy = {0};
    bool is_behind = false; /* A member still has the backend active. */

    if (rv == LBSTATE_OK) {
        rv = offerers_ask(&reader, traffic, ANSWER_WAIT_MS, &offerers, error);
    }
    waiter->count.has_open = false;
    for (size_t i = 0; i < offerers.n; i++) {
        struct traffic_question *question = &offerers.all[i];

        waiter->count.has_open |= offerers_has_offer(question) && has_connections(waiter, question);
        is_behind |= offerers_has_offer(question) &&
                     question->backends.totals.revision.value < waiter->revision;
        if (strcmp(question->refusal.code, RPC_CODE_BUSY) == 0 && mention_add(&busy)) {
            buffer_printf(&busy.text, "%s (%s)", traffic_member_name(question->member),
                          question->refusal.cause);
        }
    }
    waiter->is_awaited = waiter->count.has_open || is_behind || busy.n > 0;
    drain_count_name_silent(&waiter->count, &busy);
    buffer_close(&busy.text);
    for (size_t i = 0; i < offerers.n; i++) {
        struct traffic_question *question = &offerers.all[i];

        if (!waiter->is_awaited && question->refusal.cause[0] != '\0' &&
            waiter->ctl->arguments->values[OPTION_QUIET] == NULL) {
            fprintf(waiter->ctl->err,
                    "Warning: %s doesn't answer. If it still announces the address, its "
                    "connections are unknown\n",
                    traffic_member_name(question->member));
        }
    }
    offerers_close(&offerers);
    json_decref(traffic);
    return rv;
}

static int follow(struct waiter *waiter, struct lbstate_watch *watch, struct lbstate_error *error)
{
    const uint64_t deadline_ms = arguments_deadline_us(waiter->ctl->arguments) / 1000;
    int rv = LBSTATE_OK;

    while (rv == LBSTATE_OK && (!waiter->is_drained || waiter->is_awaited)) {
        const uint64_t now_ms = clock_monotonic_us() / 1000;
        const struct lbstate_watch_event *event;
        struct lbstate_problem problem;

        if (now_ms >= deadline_ms) {
            return time_out(waiter, error);
        }
        rv = lbstate_watch_next(watch,
                                waiter->is_drained ? ASK_PAUSE_MS : (int)(deadline_ms - now_ms),
                                &event, &problem);
        if (rv == LBSTATE_OK) {
            rv = take_event(waiter, event, error);
        } else if (rv == LBSTATE_TIMEOUT) {
            rv = LBSTATE_OK;
        } else {
            *error = problem.error;
        }
        if (rv == LBSTATE_OK && waiter->is_drained && waiter->is_awaited) {
            rv = ask_offerers(waiter, error);
        }
        if (rv == LBSTATE_OK && needs_count(waiter)) {
            update_count(waiter);
        }
    }
    return rv;
}

static int await(struct waiter *waiter, struct lbstate_error *error)
{
    /* The network may belong to another project than the command's. */
    const struct lbstate_watch_options options = {
        .kinds = 1U << LBSTATE_KIND_LOAD_BALANCER | 1U << LBSTATE_KIND_HOLDER |
                 1U << LBSTATE_KIND_HEALTH,
        .project = member_text(waiter->network, "project"),
        .network = member_text(waiter->network, "name"),
    };
    struct lbstate_problem problem;
    struct lbstate_watch *watch;
    int rv = lbstate_watch_open(waiter->ctl->client, &options, &watch, &problem);

    if (rv != LBSTATE_OK) {
        *error = problem.error;
        return rv;
    }
    rv = follow(waiter, watch, error);
    lbstate_watch_close(watch);
    return rv;
}

int verb_backend_wait(struct ctl *ctl, struct lbstate_error *error)
{
    struct waiter waiter = {.ctl = ctl};
    int rv = get(ctl, network_path, &waiter.network, error);

    if (rv == LBSTATE_OK) {
        rv = get(ctl, load_balancer_path_v2, &waiter.lb, error);
    }
    if (rv == LBSTATE_OK) {
        rv = record_part_find_backends(ctl, waiter.lb, &waiter.backends, error);
    }
    if (rv == LBSTATE_OK) {
        const json_t *config = json_object_get(waiter.network, "config");

        waiter.is_awaited = strncmp(member_text(config, "traffic.announce"), "bgp", 3) == 0;
        rv = await(&waiter, error);
    }
    json_decref(waiter.backends);
    json_decref(waiter.lb);
    json_decref(waiter.network);
    return rv != LBSTATE_OK
               ? rv
               : format_done(ctl, "Backend ", ctl->arguments->words[2], " is drained", error);
}
