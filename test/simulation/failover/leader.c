#include "test/simulation/failover/leader.h"

#include "api/traffic/assigner.h"
#include "api/watch/change_feed.h"
#include "base/clock.h"
#include "base/hash_table.h"
#include "base/json_writer.h"
#include "cluster/leadership.h"
#include "entity/traffic.mapper.h"
#include "records/kind.h"
#include "records/traffic/traffic_assign.h"
#include "rules/traffic/split.h"
#include "test/simulation/failover/status.h"
#include "test/simulation/failover/store.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

static struct lbstated {
    struct api api;
    struct change_follower *follower; /* NULL: the assigner follows no changes. */
    struct wakeup feed;
    struct store_request *request; /* NULL: no write is under way. */
    struct wakeup write;
    bool is_canceled;
    struct cluster_task rebalance; /* It is under way while it has a DONE. */
} daemons[NODES_MAX];

/* Most leases repeat an earlier text, and to decode each would take a third of a run. A lease depends on
 * its text alone, and nothing changes it. */
struct decoded_lease {
    struct hash_entry entry;
    struct lease lease;
};
static struct hash_table decoded_leases;
static struct arena decoded_memory;

void leader_reset(void)
{
    hash_table_close(&decoded_leases);
    arena_close(&decoded_memory);
}

static struct lbstated *own(void)
{
    return &daemons[running->node->index];
}

void lbstated_start(struct node *node)
{
    struct lbstated *daemon = &daemons[node->index];
    struct error error;

    running = &node->lbstated;
    running->runs = true;
    *daemon = (struct lbstated){.api = {.loop = &running->loop,
                                        .ready = true,
                                        .started_us = clock_monotonic_us(),
                                        .peers = (void *)daemon,
                                        .cluster = (void *)daemon,
                                        .leadership = (void *)daemon}};
    must(assigner_open(&daemon->api, &error), &error);
    status_note_start(node);
}

struct api *lbstated_api(const struct node *node)
{
    return &daemons[node->index].api;
}

static void finish_write(struct wakeup *wakeup)
{
    struct lbstated *daemon = own();
    struct store_request *request = daemon->request;

    wakeup_cancel(wakeup);
    daemon->request = NULL;
    if (daemon->is_canceled || replicas.leader != running->node || !store_has_quorum()) {
        error_set(&request->error, ERROR_NOT_LEADER, "This member no longer leads");
    } else {
        must(request->run(request, NULL, &request->error), &request->error);
    }
    request->done(request);
}

static void on_closed(void *data)
{
    (void)data;
}

void lbstated_end(struct node *node)
{
    if (!node->lbstated.runs) {
        return;
    }
    running = &node->lbstated;
    running->runs = running->is_frozen = false;
    assigner_close(&own()->api, on_closed, NULL);
    if (own()->request != NULL) {
        finish_write(&own()->write);
    }
    process_reap(running);
    store_tick();
}

/* -- Requests -------------------------------------------------------------- */

static json_t *judge_links(const struct leases *leases, int64_t member_id)
{
    const struct lease_body *body = &leases_find(leases, member_id)->lease.body;
    struct lease_slot slots[MEMBERS_MAX];
    const struct lease_table table = leases_table(leases, slots);
    json_t *links = NULL;

    for (const struct lease_link *i = body->links; i < body->links + body->n_links; i++) {
        enum split_status verdict = split_judge(&table, i, clock_monotonic_us());

        if (verdict != SPLIT_NONE) {
            links = links != NULL ? links : json_array();
            json_array_append_new(links,
                                  json_pack("{ss ss ss}", "name", i->name, "verdict",
                                            split_status_name(verdict), "hint",
                                            split_find_hint(&table, i, clock_monotonic_us())));
        }
    }
    return links;
}

static const struct lease *decode_lease(const struct buffer *body)
{
    struct decoded_lease *decoded = hash_table_object(
        hash_table_find(&decoded_leases, body->data, body->size), struct decoded_lease, entry);
    struct error error;

    if (decoded == NULL) {
        decoded = arena_calloc(&decoded_memory, 1, sizeof *decoded);
        must(traffic_body_lease(body->data, body->size, &decoded_memory, &decoded->lease, &error),
             &error);
        hash_table_add(&decoded_leases, &decoded->entry,
                       arena_memdup(&decoded_memory, body->data, body->size), body->size);
    }
    return &decoded->lease;
}

json_t *leader_take_lease(const struct node *sender, const struct buffer *body)
{
    struct process *caller = running;
    json_t *links;

    running = &replicas.leader->lbstated;
    assigner_renew(&own()->api, sender->id, decode_lease(body), &(struct arena){0});
    links = judge_links(assigner_leases(&own()->api), sender->id);
    running = caller;
    return json_pack("{sI ss sI si sb so*}", "member_id", (json_int_t)sender->id, "member",
                     sender->name, "revision", (json_int_t)store_head()->revision, "level",
                     LEASE_LEVEL, "evacuated", store_head()->is_evacuated[sender->index], "links",
                     links);
}

const struct lease *leader_get_lease(const struct node *node)
{
    const struct leases *leases =
        store_has_quorum() ? assigner_leases(&daemons[replicas.leader->index].api) : NULL;
    const struct leases_entry *entry = leases == NULL ? NULL : leases_find(leases, node->id);

    return entry != NULL && entry->has_lease && entry->lease.body.phase == LEASE_SERVING &&
                   clock_monotonic_us() < entry->renewed_us + LEASE_FRESH_MS * UINT64_C(1000)
               ? &entry->lease
               : NULL;
}

/* NULL: the report deletes the health. */
static const char *write_health(const struct traffic_health *health)
{
    struct buffer text = {0};
    struct json_writer w;
    const char *copy;

    if (health->n_targets == 0 && health->n_drained == 0) {
        return NULL;
    }
    json_writer_init(&w, &text, false);
    json_type_write(&w, &traffic_health_v2_0_json, health);
    copy = arena_memdup(&replicas.texts, text.data, text.size);
    buffer_close(&text);
    return copy;
}

const char *leader_expire_health(const char *text)
{
    struct traffic_health health = {0};
    struct error error;
    json_t *json;
    size_t n = 0;

    if (text == NULL) {
        return NULL;
    }
    json = json_loads(text, 0, NULL);
    must(json_type_read(&traffic_health_v2_0_json, json, JSON_MODE_STORED, &replicas.texts, &health,
                        NULL, &error),
         &error);
    json_decref(json);
    for (size_t i = 0; i < health.n_targets; i++) {
        if (health.targets[i].n_choices > 0) {
            health.targets[n++] = health.targets[i];
        }
    }
    health.n_targets = n;
    health.n_drained = 0;
    return write_health(&health);
}

void leader_take_health(const struct node *sender, const struct buffer *body)
{
    struct state state = *store_head();
    struct health_report *reports;
    struct arena arena = {0};
    struct error error;
    bool has_changed = false;
    size_t n_reports;

    must(traffic_body_reports(body->data, body->size, &arena, &reports, &n_reports, &error),
         &error);
    FOR_ADDRESSES(address) {
        struct record *record = &state.records[address->index];

        for (size_t i = 0; i < n_reports && record->holder.member_id == sender->id; i++) {
            if (strcmp(reports[i].health.listen_address, address->text) == 0) {
                record->health = write_health(&reports[i].health);
                has_changed = true;
            }
        }
    }
    arena_close(&arena);
    if (has_changed) {
        store_commit(&state);
    }
}

static void on_rebalanced(struct cluster_task *task)
{
    task->done = NULL;
}

void leader_rebalance(void)
{
    running = &replicas.leader->lbstated;
    if (own()->rebalance.done == NULL) {
        own()->rebalance = (struct cluster_task){.deadline_us = clock_monotonic_us() + 5000000,
                                                 .done = on_rebalanced};
        assigner_settle(&own()->api, &own()->rebalance, true);
    }
}

int leader_move(const struct address *address, const struct node *taker, struct error *error)
{
    struct traffic_order order = {.address = address->ip,
                                  .taker = taker == NULL ? NULL : taker->name};
    struct store_assign_request request = {.order = &order};
    int rv;

    running = &replicas.leader->lbstated;
    rv = assigner_prepare_order(&own()->api, &request.base.arena, &request)
             ? store_traffic_assign(&request.base, NULL, error)
             : error_set(error, ERROR_UNAVAILABLE, "The leader has no recent leases");
    if (rv == ERROR_NONE && request.moves != NULL) {
        assigner_note_order(&own()->api, &request);
    }
    arena_close(&request.base.arena);
    return rv;
}

/* -- The change feed ------------------------------------------------------- */

/* The assigner reads no record in a change. */
static void encode_changes(struct buffer *out, const struct state *before,
                           const struct state *after)
{
    if (memcmp(before->is_evacuated, after->is_evacuated, sizeof after->is_evacuated) != 0) {
        change_encode(out, &(struct change){
                               .type = CHANGE_UNWATCHED, .project = "", .network = "", .name = ""});
    }
    FOR_ADDRESSES(address) {
        const struct record *old = &before->records[address->index];
        const struct record *new = &after->records[address->index];
        struct change change = {.project = "default", .network = "", .name = address->text};

        if (old->holder.member_id != 0 && new->holder.member_id == 0) {
            change.type = CHANGE_DELETE;
            change.kind = RECORD_HOLDER;
            change_encode(out, &change);
        }
        if (old->revision != new->revision) {
            change.type = change_type_between(old->exists ? old : NULL, new->exists ? new : NULL);
            change.kind = address->is_floating ? RECORD_ADDRESS : RECORD_LOAD_BALANCER;
            change_encode(out, &change);
        }
    }
}

static void feed(struct wakeup *wakeup)
{
    struct change_follower *follower = own()->follower;

    (void)wakeup;
    while (follower->revision < replicas.copies[running->node->index]) {
        struct change_entry entry = {.revision = ++follower->revision};
        struct buffer changes = {0};

        encode_changes(&changes, store_at(entry.revision - 1), store_at(entry.revision));
        entry.changes = (struct changes){changes.size == 0 ? "" : changes.data, changes.size};
        follower->take(follower, &(struct change_page){&entry, 1}, 0);
        buffer_close(&changes);
    }
}

void leader_note_commit(void)
{
    struct lbstated *daemon = &daemons[replicas.leader->index];

    if (daemon->follower != NULL && daemon->feed.due_ms == 0) {
        process_wake(&replicas.leader->lbstated, &daemon->feed, 1, feed);
    }
}

/* -- What the assigner calls ----------------------------------------------- */

#pragma GCC diagnostic ignored "-Wunused-parameter"

struct change_reader *api_change_log(struct api *api)
{
    return &api->change_log;
}

int change_reader_update(struct change_reader *reader, struct db_image **ret_image,
                         struct error *error)
{
    reader->position.revision = replicas.copies[running->node->index];
    return ERROR_NONE;
}

void change_feed_add(struct change_feed *feed, struct change_follower *follower, int64_t current,
                     const char *history)
{
    own()->follower = follower;
}

void change_feed_remove(struct change_feed *feed, struct change_follower *follower)
{
    own()->follower = NULL;
    wakeup_cancel(&own()->feed);
}

void leadership_get(const struct leadership *leadership, struct leadership_view *ret_view)
{
    bool hears_leader = replicas.leader != NULL && store_calls(replicas.leader, running->node);

    *ret_view = (struct leadership_view){.place = replicas.leader == running->node ? LEADERSHIP_HERE
                                                  : hears_leader ? LEADERSHIP_MEMBER
                                                                 : LEADERSHIP_NOWHERE,
                                         .epoch = replicas.epoch};
}

uint64_t cluster_own_id(const struct cluster *cluster)
{
    return (uint64_t)running->node->id;
}

const struct directory *cluster_directory(struct cluster *cluster)
{
    static struct directory_member members[NODES_MAX];
    static struct directory directory = {.members = members};

    directory.n_members = world.n_nodes;
    FOR_NODES(node) {
        members[node->index].id = (uint64_t)node->id;
    }
    return &directory;
}

const struct directory_member *directory_by_id(const struct directory *directory, uint64_t id)
{
    return &directory->members[world_find_node((int64_t)id)->index];
}

void directory_free(const struct directory *directory)
{
}

uint64_t store_image_number(struct store *store, enum store_kind kind)
{
    return (uint64_t)replicas.copies[running->node->index];
}

bool store_traffic_has_records(struct store *store)
{
    bool has_records = false;

    FOR_ADDRESSES(address) {
        has_records |= store_record(address)->holder.member_id != 0;
    }
    return has_records;
}

void store_request_init(struct store_request *request)
{
    *request = (struct store_request){0};
}

void store_submit(struct store *store, struct store_request *request)
{
    assert(own()->request == NULL);
    own()->request = request;
    own()->is_canceled = false;
    wakeup_set(&own()->write, 1 + random_below(random_percent(5) ? 200 : 10), finish_write);
}

void store_cancel(struct store_request *request)
{
    own()->is_canceled = true;
}
