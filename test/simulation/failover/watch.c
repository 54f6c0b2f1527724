#include "test/simulation/failover/watch.h"

#include "client/collector.h"
#include "rules/traffic/failover.h"
#include "test/simulation/failover/backends.h"
#include "test/simulation/failover/half_dead.h"
#include "test/simulation/failover/single.h"
#include "test/simulation/failover/store.h"
#include "traffic/control/session/follower.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define PROGRESS_MS    300
#define LEADER_WAIT_MS 5000 /* Without a leader. */
#define WAIT_MS        50   /* A request for a watch waits for a leader. */
#define PAUSE_MIN_MS   10   /* After an attempt to connect. */
#define PAUSE_MAX_MS   1000
#define SLOW_MS_MAX    1500

#define CHECK_KEYS                                                                                 \
    ",\"healthcheck\":\"true\",\"healthcheck.interval\":\"1\",\"healthcheck.timeout\":\"1\","      \
    "\"healthcheck.success_count\":\"2\",\"healthcheck.failure_count\":\"2\""

#define SINGLE_KEY ",\"tcp.82.traffic.balance\":\"single\""
#define SINGLE_ENTRY                                                                               \
    ",{\"protocol\":\"tcp\",\"listen_port\":\"82\",\"target_backend\":[\"a\",\"b\"]}"

struct lbstate_watch {
    struct wakeup wakeup; /* First, for step(). */
    struct follower *follower;
    struct collector collector;
    bool is_connected;
    bool is_broken; /* Its lbstated has ended since it connected. */
    uint64_t confirmed_ms;
    unsigned pause_ms;
};

static const char *const network_names[N_NETWORKS] = {"front", "side", "routed"};

static struct lbstate_watch *watches[NODES_MAX][2]; /* The second follows the own copy. */
static int64_t revisions[NODES_MAX];

/* -- Lines ----------------------------------------------------------------- */

static void begin_line(struct buffer *out, int64_t revision, bool existed, bool exists,
                       const char *kind, enum network_id network, const char *name)
{
    buffer_printf(out,
                  "{\"revision\":%" PRId64
                  ",\"type\":\"%s\",\"kind\":\"%s\",\"project\":\"default\","
                  "\"network\":\"%s\",\"name\":\"%s\"%s",
                  revision,
                  !exists   ? "delete"
                  : existed ? "update"
                            : "create",
                  kind, network_names[network], name, exists ? ",\"record\":" : "}\n");
}

static const char *format(enum network_id network, int family, unsigned host, char *out)
{
    const struct ip ip = world_ip(network, family, host);

    ip_format(&ip, out);
    return out;
}

static void write_networks(struct buffer *out, int64_t revision)
{
    bool is_used[N_NETWORKS] = {true, world.n_links > 1};
    char texts[2][IP_TEXT_SIZE];

    FOR_ADDRESSES(address) {
        is_used[address->network] = true;
    }
    for (enum network_id i = 0; i < N_NETWORKS; i++) {
        if (is_used[i]) {
            begin_line(out, revision, false, true, "network", i, network_names[i]);
            buffer_printf(out,
                          "{\"type\":\"lan\",\"config\":{\"ipv4.routes\":\"%s/28\",\"ipv6.routes\":"
                          "\"%s/124\",\"" FAILOVER_KEY "\":\"%u\"%s}}}\n",
                          format(i, 4, HOST_LISTEN, texts[0]), format(i, 6, HOST_LISTEN, texts[1]),
                          world_failover_ms(i),
                          i != NETWORK_BGP         ? ""
                          : world.has_whole_routes ? ",\"traffic.announce\":\"bgp-routes\""
                                                   : ",\"traffic.announce\":\"bgp\"");
        }
    }
}

void watch_write_record(struct buffer *out, const struct address *address,
                        const struct record *record)
{
    const enum network_id link = (enum network_id)address->link;
    char texts[N_BACKENDS][IP_TEXT_SIZE];

    buffer_printf(out,
                  "{\"listen_address\":\"%s\",\"revision\":%" PRId64
                  ",\"config\":{\"traffic.with\":\"%s\",\"traffic.prefer\":\"%s\"%s%s%s%s%s%s",
                  address->text, record->revision, record->with == NULL ? "" : record->with->text,
                  record->prefers == NULL ? "" : record->prefers->name,
                  address->is_checked ? CHECK_KEYS : "", single_is_used(address) ? SINGLE_KEY : "",
                  address->withdraws ? ",\"traffic.withdraw\":\"true\"" : "",
                  address->has_node_source ? ",\"traffic.source\":\"node\"" : "",
                  address->has_no_copies ? ",\"traffic.keep_connections\":\"false\"" : "",
                  address->is_checked && address->is_floating ? ",\"healthcheck.port\":\"80\""
                                                              : "");
    if (record->stage != STAGE_NONE) {
        buffer_printf(out, ",\"" STAGED_KEY "\":\"%s\"", stage_name(record->stage));
    }
    buffer_append_string(out, "}");
    if (!address->is_floating) {
        buffer_printf(
            out,
            ",\"backends\":[{\"name\":\"a\",\"target_address\":\"%s\"},{\"name\":\"b\",\"target_"
            "address\":\"%s\"}],"
            "\"ports\":[{\"protocol\":\"tcp\",\"listen_port\":\"80\",\"target_backend\":[\"a\"]},"
            "{\"protocol\":\"tcp\",\"listen_port\":\"81\",\"target_backend\":[\"b\"]}%s]",
            format(link, address->ip.family, HOST_BACKEND, texts[0]),
            format(link, address->ip.family,
                   record->has_wrong_backend ? HOST_NOBODY : HOST_BACKEND + 1, texts[1]),
            single_is_used(address) || half_dead_has_shared_port(address) ? SINGLE_ENTRY : "");
    }
    buffer_append_string(out, "}");
}

static void write_changes(struct buffer *out, const struct state *before, const struct state *after)
{
    FOR_ADDRESSES(address) {
        const struct record *old = &before->records[address->index];
        const struct record *new = &after->records[address->index];
        const struct node *holder = world_find_node(new->holder.member_id);

        if (old->revision != new->revision && (old->exists || new->exists)) {
            begin_line(out, after->revision, old->exists, new->exists,
                       address->is_floating ? "address" : "load-balancer", address->network,
                       address->text);
            if (new->exists) {
                watch_write_record(out, address, new);
                buffer_append_string(out, "}\n");
            }
        }
        if (old->holder.member_id != new->holder.member_id ||
            old->holder.is_stranded != new->holder.is_stranded) {
            begin_line(out, after->revision, old->holder.member_id != 0, holder != NULL, "holder",
                       address->network, address->text);
            if (holder != NULL) {
                buffer_printf(out,
                              "{\"listen_address\":\"%s\",\"member\":\"%s\",\"member_id\":%" PRId64
                              ",\"stranded\":%s}}\n",
                              address->text, holder->name, holder->id,
                              new->holder.is_stranded ? "true" : "false");
            }
        }
        if (old->health != new->health) {
            begin_line(out, after->revision, old->health != NULL, new->health != NULL, "health",
                       address->network, address->text);
            if (new->health != NULL) {
                buffer_printf(out, "%s}\n", new->health);
            }
        }
    }
}

/* -- Delivery -------------------------------------------------------------- */

static bool is_emptied(void)
{
    return replicas.members[running->node->index].is_emptied;
}

/* Delivers all up to REVISION. An emptied server has only the revision 1. */
static void deliver(struct lbstate_watch *watch, int64_t revision)
{
    const struct follower_options *options = &watch->follower->options;
    struct collector *collector = &watch->collector;
    struct lbstate_watch_event event;
    struct lbstate_error failure;
    struct error error;

    if (collector->needs_all && !is_emptied()) {
        write_networks(&collector->input, revision);
        write_changes(&collector->input, store_at(1), store_at(revision));
    }
    for (int64_t i = collector->revision; !collector->needs_all && i < revision; i++) {
        write_changes(&collector->input, store_at(i), store_at(i + 1));
    }
    buffer_printf(&collector->input, "{\"revision\":%" PRId64 ",\"type\":\"progress\"}\n",
                  revision);
    do {
        memset(&event, 0, sizeof event);
        if (collector_next(collector, &event, &failure) != LBSTATE_OK) {
            must(error_set(&error, ERROR_INVALID, "%s", failure.message), &error);
        }
        event.revision = collector->revision;
        event.history = collector->history;
        if (event.type != 0) {
            options->on_event(options->data, &event);
        }
    } while (event.type != 0);
    revisions[running->node->index] = is_emptied() ? 0 : revision;
}

static void step(struct wakeup *wakeup);

static void lose(struct lbstate_watch *watch, const char *reason)
{
    watch->is_connected = watch->is_broken = false;
    watch->pause_ms = MIN(MAX(2 * watch->pause_ms, PAUSE_MIN_MS), PAUSE_MAX_MS);
    wakeup_set(&watch->wakeup, watch->pause_ms, step);
    watch->follower->options.on_loss(watch->follower->options.data, reason);
}

static void connect_watch(struct lbstate_watch *watch)
{
    struct collector *collector = &watch->collector;
    const char *history = is_emptied() ? "empty" : "cluster";

    collector->needs_all |= strcmp(collector->history, history) != 0;
    collector_begin(collector);
    snprintf(collector->stream_history, sizeof collector->stream_history, "%s", history);
    watch->is_connected = true;
    watch->pause_ms = 0;
}

static void step(struct wakeup *wakeup)
{
    struct lbstate_watch *watch = (struct lbstate_watch *)wakeup;
    const struct node *node = running->node;
    bool is_local = watch->follower->options.is_local;
    bool is_served =
        is_local || is_emptied() ? process_is_awake(&node->lbstated) : store_is_answered(node);

    if (watch->is_broken || !node->lbstated.runs) {
        lose(watch, "lbstated doesn't run");
    } else if (is_served) {
        int64_t revision = is_emptied() ? 1
                           : is_local   ? replicas.copies[node->index]
                                        : store_head()->revision;
        bool is_new = !watch->is_connected;

        watch->confirmed_ms = world.now_ms;
        wakeup_set(wakeup, PROGRESS_MS, step);
        if (is_new) {
            connect_watch(watch);
        }
        if (is_new || revision != watch->collector.revision) {
            deliver(watch, revision);
        }
    } else if (watch->is_connected && world.now_ms - watch->confirmed_ms >= LEADER_WAIT_MS) {
        lose(watch, "No leader answers");
    } else {
        wakeup_set(wakeup, watch->is_connected ? PROGRESS_MS : WAIT_MS, step);
    }
}

void watch_note_commit(void)
{
    FOR_NODES(node) {
        struct lbstate_watch *watch = watches[node->index][0];

        if (watch != NULL && watch->is_connected) {
            bool is_slow = replicas.members[node->index].is_slow;
            unsigned delay_ms = 1 + random_below(is_slow ? SLOW_MS_MAX : 8);

            if (is_slow || world.now_ms + delay_ms < watch->wakeup.due_ms) {
                process_wake(&node->lbtrafficd, &watch->wakeup, delay_ms, step);
            }
        }
    }
}

void watch_note_end(struct node *node)
{
    for (size_t i = 0; i < 2; i++) {
        struct lbstate_watch *watch = watches[node->index][i];

        if (watch != NULL && watch->is_connected) {
            watch->is_broken = true;
            process_wake(&node->lbtrafficd, &watch->wakeup, 1, step);
        }
    }
}

int64_t watch_revision(const struct node *node)
{
    return revisions[node->index];
}

const struct record *watch_record(const struct node *node, const struct address *address)
{
    return watch_revision(node) == 0 ? store_record(address)
                                     : &store_at(watch_revision(node))->records[address->index];
}

int follower_open(struct follower *follower, const struct follower_options *options,
                  struct error *error)
{
    struct lbstate_watch *watch = allocate(sizeof *watch);

    (void)error;
    *follower = (struct follower){.options = *options, .watch = watch};
    watch->follower = follower;
    watch->collector = (struct collector){.needs_all = true, .size_max = SIZE_MAX};
    watches[running->node->index][options->is_local] = watch;
    wakeup_set(&watch->wakeup, 1 + random_below(20), step);
    return ERROR_NONE;
}

void follower_close(struct follower *follower)
{
    if (follower->watch == NULL) {
        return;
    }
    if (!follower->options.is_local) {
        revisions[running->node->index] = 0;
    }
    watches[running->node->index][follower->options.is_local] = NULL;
    wakeup_cancel(&follower->watch->wakeup);
    collector_close(&follower->watch->collector);
    free(follower->watch);
    follower->watch = NULL;
}

int follower_check(const struct follower *follower, struct error *error)
{
    (void)follower;
    (void)error;
    return ERROR_NONE;
}
