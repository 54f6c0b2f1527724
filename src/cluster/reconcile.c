/* Adapts Raft's configuration to the members' records and states. Only the leader does this. It
 * makes one change at a time, based on the configuration that the engine reports. */
#include "base/clock.h"
#include "base/log.h"
#include "cluster/cluster_internal.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

/* The engine answers at once when it is asked for the configuration. An order can take long: the
 * engine first brings a new voter up to date, perhaps with a snapshot, and refuses other changes
 * until then. */
#define SERVERS_TIMEOUT_US (2 * UINT64_C(1000000))
#define ORDER_TIMEOUT_US   (30 * UINT64_C(1000000))

static const struct cluster_record *find_record(const struct cluster *c, uint64_t id)
{
    const struct refresh *refresh = &c->refresh;

    for (size_t i = 0; i < refresh->n_records; i++) {
        if (refresh->records[i].id == id) {
            return &refresh->records[i];
        }
    }
    return NULL;
}

/* True: server ID, which is in Raft's configuration, has no record. */
static bool is_removed(const struct cluster *c, const struct directory *directory, uint64_t id)
{
    return id != c->options.own_id && directory_by_id(directory, id) == NULL;
}

static bool is_awaited(const struct cluster *c, const char *name)
{
    for (struct queue *i = c->tasks.active.next; i != &c->tasks.active; i = i->next) {
        const struct task_state *state = queue_object(i, struct task_state, queue);

        if (state->awaits_absence && strcmp(state->task->name, name) == 0) {
            return true;
        }
    }
    return false;
}

size_t reconcile_roles(struct cluster *c, struct roles_member *members)
{
    struct raft_config *config = &c->raft_config;
    const struct directory *directory = directory_get(c->options.directory);
    size_t n = 0;

    replication_update(c);
    for (size_t i = 0; i < config->n_servers && n < MEMBERS_MAX; i++) {
        const struct raft_server *server = &config->servers[i];
        const struct member_state *member = cluster_find(c, server->id);
        const struct cluster_record *record = find_record(c, server->id);

        members[n++] = (struct roles_member){
            .id = server->id,
            .name = record == NULL ? "" : record->name,
            .role = server->role,
            .online = member != NULL && member_is_online(c, member),
            .disk_full = member != NULL && member->disk_full,
            .stalled = member != NULL && replication_costs_vote(c, member),
            .evacuated = record != NULL && record->evacuated,
            .is_awaited = record != NULL && is_awaited(c, record->name),
            .leaving = server->id == config->leaving_id || is_removed(c, directory, server->id),
            .client_only =
                (record != NULL && record->client_only) || versions_forbid_vote(c, member),
            .failure_domain = record == NULL ? "default" : record->failure_domain,
        };
    }
    directory_free((struct directory *)directory);
    return n;
}

/* -- Raft's configuration --------------------------------------------------- */

static void update_voters(struct cluster *c)
{
    struct raft_config *config = &c->raft_config;
    uint64_t voters[MEMBERS_MAX];
    struct error error;
    size_t n = 0;

    for (size_t i = 0; i < config->n_servers && n < MEMBERS_MAX; i++) {
        if (config->servers[i].role == RAFT_VOTER) {
            voters[n++] = config->servers[i].id;
        }
    }
    if (n > 0 && leadership_set_voters(c->leadership, voters, n, &error) != ERROR_NONE) {
        log_event(LOG_LEVEL_ERROR, "cluster", "Failed storing the list of voters",
                  LOG_TEXT("reason", error.message));
        config->known = false;
    }
}

static void on_servers(struct raft_request *request)
{
    struct cluster *c = request->data;
    struct raft_config *config = &c->raft_config;

    assert(config->asking);
    config->asking = false;
    if (c->closing || config->asked_epoch != cluster_epoch(c)) {
        free(request->servers); /* Another leader may have changed them since. */
        reconcile(c);
        return;
    }
    if (request->error.code != ERROR_NONE || !cluster_leads(c)) {
        free(request->servers);
    } else {
        free(config->servers);
        config->servers = request->servers;
        config->n_servers = request->n_servers;
        config->known = true;
        update_voters(c);
    }
    if (cluster_leads(c) && config->known) {
        reconcile(c);
        tasks_advance(c);
    }
}

static void ask_servers(struct cluster *c)
{
    struct raft_config *config = &c->raft_config;

    if (config->asking) {
        return;
    }
    config->asking = true;
    config->asked_epoch = cluster_epoch(c);
    raft_request_init(&config->request);
    config->request.data = c;
    config->request.kind = RAFT_SERVERS;
    config->request.deadline_us = clock_monotonic_us() + SERVERS_TIMEOUT_US;
    config->request.done = on_servers;
    raft_submit(c->raft, &config->request);
}

/* -- Changes of the configuration ------------------------------------------- */

static const char *describe(const struct raft_request *order)
{
    switch (order->kind) {
    case RAFT_ADD:
        return "adding it to Raft";
    case RAFT_REMOVE:
        return "removing it from Raft";
    case RAFT_TRANSFER:
        return "moving leadership to it";
    default:
        return order->role == RAFT_VOTER     ? "making it a voter"
               : order->role == RAFT_STANDBY ? "making it a stand-by"
                                             : "making it a spare";
    }
}

static void on_ordered(struct raft_request *request)
{
    struct cluster *c = request->data;

    assert(c->raft_config.ordering);
    c->raft_config.ordering = false;
    c->raft_config.known = false;
    if (request->error.code != ERROR_NONE && request->error.code != ERROR_CANCELED) {
        log_event(LOG_LEVEL_WARNING, "cluster", "A change of Raft's configuration failed",
                  LOG_INTEGER("id", request->id), LOG_TEXT("change", describe(request)),
                  LOG_TEXT("reason", request->error.message));
    }
    /* After a failure only the next heartbeat tries again, not this function, because the engine
     * may refuse at once and for a long time. */
    if (!c->closing && cluster_leads(c) && request->error.code == ERROR_NONE) {
        ask_servers(c);
    }
    if (!c->closing) {
        tasks_advance(c);
    }
}

static void order(struct cluster *c, enum raft_request_kind kind, uint64_t id, enum raft_role role,
                  const char *address, const char *reason)
{
    struct raft_config *config = &c->raft_config;

    assert(cluster_leads(c) && !config->ordering);
    raft_request_init(&config->order);
    config->order.data = c;
    config->order.kind = kind;
    config->order.id = id;
    config->order.role = role;
    config->order.address = address;
    config->order.deadline_us = clock_monotonic_us() + ORDER_TIMEOUT_US;
    config->order.done = on_ordered;
    config->ordering = true;
    log_event(LOG_LEVEL_INFO, "cluster", "Changing Raft's configuration", LOG_INTEGER("id", id),
              LOG_TEXT("change", describe(&config->order)), LOG_TEXT("reason", reason));
    raft_submit(c->raft, &config->order);
}

/* Orders the next change of membership: removes a server that has neither a record nor a vote, or
 * adds a member that isn't in Raft yet. False: none is needed. */
static bool order_membership(struct cluster *c)
{
    struct raft_config *config = &c->raft_config;
    const struct directory *directory = directory_get(c->options.directory);
    bool ordered = false;

    assert(config->known && c->refresh.valid);
    for (size_t i = 0; i < config->n_servers && !ordered; i++) {
        const struct raft_server *server = &config->servers[i];

        if (is_removed(c, directory, server->id) && server->role != RAFT_VOTER) {
            order(c, RAFT_REMOVE, server->id, RAFT_SPARE, NULL, "it was removed from the cluster");
            ordered = true;
        }
    }
    for (size_t i = 0; i < directory->n_members && !ordered; i++) {
        const struct directory_member *member = &directory->members[i];
        const struct member_state *state = cluster_find(c, member->id);

        if (cluster_find_server(c, member->id) == NULL && state != NULL && state->heard_us > 0 &&
            state->engine_runs && member->id != config->leaving_id) {
            /* The order needs the address after the directory is freed. */
            memcpy(config->order_address, member->raft_address, sizeof config->order_address);
            order(c, RAFT_ADD, member->id, RAFT_SPARE, config->order_address, "it joined");
            ordered = true;
        }
    }
    directory_free((struct directory *)directory);
    return ordered;
}

/* True: a quorum check has just ended that began after the change was first wanted. Otherwise
 * starts one, unless it is running; reconcile() is called again when it ends. */
static bool has_fresh_answers(struct cluster *c)
{
    struct raft_config *config = &c->raft_config;
    const struct quorum_check *check = &c->quorum_check;

    if (config->awaited_quorum_check == 0 ||
        (check->n_done >= config->awaited_quorum_check && !check->fresh)) {
        config->awaited_quorum_check = quorum_check_start(c);
    }
    return check->fresh && check->n_done >= config->awaited_quorum_check;
}

/* Logs that a change isn't made, because it would depend on a member that may be dead. Each
 * heartbeat tries again. */
static void report_waiting(struct cluster *c, const struct roles_change *wanted)
{
    if (!c->raft_config.reported_waiting) {
        c->raft_config.reported_waiting = true;
        log_event(LOG_LEVEL_WARNING, "cluster",
                  "Postponed a change of votes until more members answer",
                  LOG_INTEGER("id", wanted->id), LOG_TEXT("reason", wanted->reason));
    }
}

/* A leader that is older than the schema can't read the records, so it only finds a successor. */
static struct roles_change choose_change(struct cluster *c, const struct roles_member *members,
                                         size_t n_members)
{
    struct roles_change change = versions_choose_successor(c, members, n_members);

    return change.action != ROLES_NOTHING || !c->refresh.valid
               ? change
               : roles_choose(members, n_members, c->options.own_id, &c->settings.roles);
}

/* Orders the next change of roles. A quorum check precedes each change of votes, for two reasons. A
 * vote for a member that has just died would block all other changes for 50 s, while the engine
 * tries to bring it up to date. And taking a vote away while another voter is dead may cost the
 * majority. */
static void order_roles(struct cluster *c)
{
    struct roles_member members[MEMBERS_MAX];
    size_t n_members = reconcile_roles(c, members);
    struct roles_change change = choose_change(c, members, n_members);

    if (roles_need_answers(&change, members, n_members)) {
        struct roles_change wanted = change;

        if (!has_fresh_answers(c)) {
            return;
        }
        c->raft_config.awaited_quorum_check = 0;
        quorum_check_mark(c, members, n_members);
        change = choose_change(c, members, n_members);
        roles_try_as_standby(members, n_members, &change);
        if (change.action == ROLES_NOTHING) {
            report_waiting(c, &wanted);
            return;
        }
    }
    assert(c->quorum_check.fresh || !roles_need_answers(&change, members, n_members));
    c->raft_config.reported_waiting = false;
    if (change.action == ROLES_ASSIGN) {
        order(c, RAFT_ASSIGN, change.id, change.role, NULL, change.reason);
    } else if (change.action == ROLES_TRANSFER) {
        order(c, RAFT_TRANSFER, change.id, RAFT_VOTER, NULL, change.reason);
    }
}

bool reconcile_is_due(struct cluster *c)
{
    struct roles_member members[MEMBERS_MAX];
    size_t n_members = reconcile_roles(c, members);

    return roles_choose(members, n_members, c->options.own_id, &c->settings.roles).action !=
           ROLES_NOTHING;
}

void reconcile(struct cluster *c)
{
    if (c->closing || !cluster_leads(c) || c->raft_config.ordering) {
        return;
    }
    if (!c->raft_config.known) {
        ask_servers(c);
    } else if (!c->refresh.valid) {
        refresh_start(c); /* The records may have changed before this node led. */
        order_roles(c);
    } else if (!order_membership(c)) {
        order_roles(c);
    }
}

bool reconcile_order(struct cluster *c, enum raft_request_kind kind, uint64_t id)
{
    if (c->raft_config.ordering || !cluster_leads(c)) {
        return false;
    }
    order(c, kind, id, RAFT_SPARE, NULL, "requested by a client");
    return true;
}

void reconcile_reset(struct cluster *c)
{
    struct raft_config *config = &c->raft_config;

    config->known = false;
    c->refresh.valid = false;
    config->leaving_id = 0;
    config->reported_waiting = false;
    quorum_check_discard(c);
}
