#include "traffic/dataplane/sync/audit.h"

#include "base/xalloc.h"
#include "traffic/dataplane/direct/direct.h"
#include "traffic/dataplane/flows/counters.h"
#include "traffic/dataplane/nat/nat.h"

#include <arpa/inet.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define REPEAT_S 10

/* The most connections that one audit looks up in MAP_KEPT; enough for all in AUDIT_CHECK_S. */
#define CHECKS_MAX 16384

/* How long a connection that this node has ended is remembered, so that no peer revives it. */
#define CUT_S 60

/* A client is probed with a SYN-ACK this long after its backend began to drain or was cut off. By
 * then all nodes have the change, and the client's rate limit allows another ACK. */
#define PROVOKE_DELAY_S 3

#define DRAIN_PROVOKE_S 60

/* The connections from one listen address and port to one target, which are judged together. */
struct group {
    struct {
        uint8_t address[4];
        uint32_t target;
        uint16_t port; /* In network order. */
        uint16_t family;
    } name;
    struct hash_entry entry;
    size_t first; /* The services with this address have the indexes FIRST to END - 1. */
    size_t end;
    bool is_ended;
    bool is_draining;
    bool is_held;
    uint64_t n_open;
};

struct pass {
    struct sync_table *sync_table;
    struct audited *const *services;
    size_t n_services;
    bool is_complete;
    int64_t now_s;
    struct audit *audit;
    struct hash_table groups;
    bool has_excess; /* Some service has more than AUDIT_QUOTA entries. */
};

static int compare_address(const struct audited *service, unsigned family, const uint8_t *address)
{
    return service->family != family ? service->family - (int)family
                                     : memcmp(service->address, address, sizeof service->address);
}

int audited_compare(const void *a, const void *b)
{
    const struct audited *other = *(struct audited *const *)b;

    return compare_address(*(struct audited *const *)a, other->family, other->address);
}

static size_t find_first(struct audited *const *services, size_t n_services, unsigned family,
                         const uint8_t *address)
{
    size_t low = 0;
    size_t high = n_services;

    while (low < high) {
        size_t middle = low + (high - low) / 2;

        if (compare_address(services[middle], family, address) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

struct audited *audit_find(struct audited *const *services, size_t n_services,
                           const struct note *note)
{
    size_t i = find_first(services, n_services, note->family, note->key.address);

    return i < n_services && compare_address(services[i], note->family, note->key.address) == 0
               ? services[i]
               : NULL;
}

static void count_entry(void *data, struct sync_table_entry *entry)
{
    struct pass *pass = data;
    struct audited *service = audit_find(pass->services, pass->n_services, &entry->note);

    if (service != NULL && !entry->note.is_closed) {
        pass->has_excess |= ++service->n_entries > AUDIT_QUOTA;
    }
}

bool audit_count(const struct sync_table *sync_table, struct audited *const *services,
                 size_t n_services)
{
    struct pass pass = {.services = services, .n_services = n_services};

    for (size_t i = 0; i < n_services; i++) {
        services[i]->n_entries = 0;
    }
    sync_table_visit(sync_table, 0, count_entry, &pass);
    return pass.has_excess;
}

static size_t limit_for(const struct audited *service)
{
    return service != NULL && service->n_entries > AUDIT_QUOTA ? AUDIT_OVER_LIMIT
                                                               : SYNC_TABLE_OPEN_MAX;
}

bool audit_refuses(const struct sync_table *sync_table, const struct audited *service)
{
    return sync_table->n_open >= limit_for(service);
}

static void find_services(const struct pass *pass, struct group *group)
{
    group->first =
        find_first(pass->services, pass->n_services, group->name.family, group->name.address);
    group->end = group->first;
    while (group->end < pass->n_services &&
           compare_address(pass->services[group->end], group->name.family, group->name.address) ==
               0) {
        group->end++;
    }
}

/* The target of a group in one service. */
struct destination {
    bool is_known;  /* False: the backend was removed; its connections go on. */
    bool is_listed; /* False: the group's port doesn't name the backend. */
    enum target_state state;
    struct element counter;
};

static struct destination find_destination(const struct service *service, const struct group *group)
{
    uint16_t number = ntohs(group->name.port);

    for (size_t i = 0; i < service->n_ports; i++) {
        const struct service_port *port = &service->ports[i];

        for (size_t j = 0; number >= port->first && number <= port->last && j < port->n_targets;
             j++) {
            const struct target *target = &port->targets[j];

            if (direct_target_id(&target->address) == group->name.target) {
                return (struct destination){true, true, target->state,
                                            nat_counter(service, port, target)};
            }
        }
    }
    for (size_t i = 0; i < service->n_backends; i++) {
        const struct service_backend *backend = &service->backends[i];

        if (direct_target_id(&backend->address) == group->name.target) {
            return (struct destination){true, false, backend->state,
                                        nat_backend_counter(service, backend)};
        }
    }
    return (struct destination){.is_known = false};
}

/* True: GROUP's connections to TARGET may go on. IS_BUSY has a flag for each backend, or is NULL if
 * none of the connections is open. If TARGET's backend is draining, its flag is set. */
static bool keeps(const struct plan *plan, const struct group *group, const struct ip *target,
                  bool *is_busy)
{
    const struct flow flow = {.protocol = IPPROTO_TCP,
                              .address = plan->service->address,
                              .port = ntohs(group->name.port),
                              .is_translated = true,
                              .target = *target,
                              .target_port = ntohs(group->name.port),
                              .is_open = is_busy != NULL,
                              .is_admitted = true /* The DSR rules check traffic.allow already. */};

    return nat_keeps_flow(plan, &flow, is_busy);
}

/* Sets whether GROUP's connections must end, or are draining. An outdated plan ends none, because
 * the kernel's newer plan may allow them. */
static void judge_group(const struct pass *pass, struct group *group)
{
    bool is_kept = false;

    find_services(pass, group);
    for (size_t i = group->first; i < group->end; i++) {
        struct audited *audited = pass->services[i];
        const struct destination to = find_destination(audited->plan->service, group);

        if (to.is_known) {
            is_kept |= atomic_load(&audited->is_outdated) ||
                       keeps(audited->plan, group, &to.counter.target, NULL);
            group->is_ended = !is_kept;
            group->is_draining |= to.state == TARGET_DRAIN;
        }
        group->is_held |= audited->is_held;
    }
}

/* Returns the group of NOTE's connection. For a new group, decides whether its connections must
 * end. */
static struct group *get_group(struct pass *pass, const struct note *note)
{
    struct group wanted = {
        .name = {.target = note->target, .port = note->key.port, .family = note->family}};
    struct group *group;

    memcpy(wanted.name.address, note->key.address, sizeof wanted.name.address);
    group = hash_table_object(hash_table_find(&pass->groups, &wanted.name, sizeof wanted.name),
                              struct group, entry);
    if (group != NULL) {
        return group;
    }
    group = xmalloc(sizeof *group);
    *group = wanted;
    hash_table_add(&pass->groups, &group->entry, &group->name, sizeof group->name);
    judge_group(pass, group);
    return group;
}

static void drop(const struct pass *pass, struct sync_table_entry *entry)
{
    struct note note = entry->note;

    if (entry->is_kept) {
        note.target = entry->kept_target;
        notes_add(&pass->audit->dropped, &note);
        entry->is_kept = false;
    }
}

static void forget(const struct pass *pass, struct sync_table_entry *entry)
{
    drop(pass, entry);
    sync_table_remove(pass->sync_table, entry);
}

/* Queues an unsolicited SYN-ACK to NOTE's client (resets.h). The client answers with an ACK,
 * or with a reset if it lacks the connection. Skips IPv6, whose keys have only address hashes. */
static void provoke(const struct pass *pass, const struct note *note)
{
    struct flow flow = {.client.family = 4,
                        .client_port = ntohs(note->key.client_port),
                        .address.family = 4,
                        .port = ntohs(note->key.port)};

    if (note->family == 4) {
        memcpy(flow.client.bytes, note->key.client, sizeof note->key.client);
        memcpy(flow.address.bytes, note->key.address, sizeof note->key.address);
        buffer_append(&pass->audit->provoked, &flow, sizeof flow);
    }
}

static void plan_provocation(const struct pass *pass, struct sync_table_entry *entry,
                             int64_t delay_s)
{
    if (entry->provoke_s != 0 && pass->now_s >= entry->provoke_s) {
        provoke(pass, &entry->note);
        entry->provoke_s = delay_s == 0 ? 0 : pass->now_s + delay_s;
    }
    if (entry->provoke_s != 0) {
        pass->audit->next_s = MIN(pass->audit->next_s, entry->provoke_s);
    }
}

/* Ends ENTRY's connection without telling the other nodes, as this node's rules may be outdated.
 * The client's next packet goes to another backend, which resets the connection. */
static void cut(const struct pass *pass, struct sync_table_entry *entry, bool tells_client)
{
    drop(pass, entry);
    entry->is_cut = true;
    entry->check_s = pass->now_s + CUT_S;
    entry->provoke_s = 0;
    if (tells_client) {
        provoke(pass, &entry->note);
        entry->provoke_s = pass->now_s + PROVOKE_DELAY_S;
        plan_provocation(pass, entry, 0);
    }
}

static void keep(const struct pass *pass, struct sync_table_entry *entry, struct group *group,
                 bool is_open)
{
    group->n_open += is_open;
    if (entry->check_s == 0) {
        entry->check_s = pass->now_s + AUDIT_CHECK_S;
    } else if (pass->now_s >= entry->check_s && notes_count(&pass->audit->checked) < CHECKS_MAX) {
        entry->check_s = pass->now_s + AUDIT_CHECK_S;
        notes_add(&pass->audit->checked, &entry->note);
    }
    /* Probe a draining backend's clients: one that has lost its connection answers with RST. */
    if (!is_open || !group->is_draining || !group->is_held) {
        entry->provoke_s = 0;
    } else if (entry->provoke_s == 0) {
        entry->provoke_s = pass->now_s + PROVOKE_DELAY_S;
    }
    plan_provocation(pass, entry, DRAIN_PROVOKE_S);
}

/* Handles an ENTRY whose address has no rules here: the record is deleted, or not here yet. */
static void await_record(const struct pass *pass, struct sync_table_entry *entry, bool is_recent)
{
    if (entry->check_s == 0) {
        entry->check_s = pass->now_s + AUDIT_RECORD_WAIT_S;
    }
    if (entry->is_served || !is_recent || (pass->is_complete && pass->now_s >= entry->check_s)) {
        cut(pass, entry, false);
    }
}

static void visit(void *data, struct sync_table_entry *entry)
{
    struct pass *pass = data;
    int64_t silence_s = pass->now_s - entry->note.seen_s;
    bool is_recent = silence_s < AUDIT_OPEN_S;
    struct group *group;

    if (entry->note.is_closed) {
        if (!is_recent) {
            forget(pass, entry);
        }
        return;
    }
    if (entry->is_cut) {
        plan_provocation(pass, entry, 0);
        if (pass->now_s >= entry->check_s) {
            forget(pass, entry);
        }
        return;
    }
    group = get_group(pass, &entry->note);
    if (group->first == group->end) {
        await_record(pass, entry, is_recent);
        return;
    }
    entry->is_served = true;
    if (!is_recent && pass->sync_table->n_open > AUDIT_TIGHT &&
        (!pass->has_excess || pass->services[group->first]->n_entries > AUDIT_QUOTA)) {
        forget(pass, entry);
    } else if (group->is_ended || silence_s >= NOTE_LIFETIME_S) {
        cut(pass, entry, group->is_ended && group->is_held);
    } else {
        keep(pass, entry, group, is_recent);
    }
}

static void count_group(const struct pass *pass, const struct group *group)
{
    for (size_t i = group->first; i < group->end; i++) {
        const struct service *service = pass->services[i]->plan->service;
        const struct destination to = find_destination(service, group);

        pass->services[i]->n_open += (size_t)group->n_open;
        if (!to.is_listed) {
            const struct orphan orphan = {service->address, group->name.target};

            xbuffer_append(&pass->audit->orphans, &orphan, sizeof orphan);
        }
        if (group->n_open > 0 && to.is_known) {
            const struct count count = {.key = to.counter, .n_open = group->n_open};

            xbuffer_append(&pass->audit->counts, &count, sizeof count);
            (void)keeps(pass->services[i]->plan, group, &count.key.target,
                        pass->services[i]->is_busy);
        }
    }
}

/* Marks all backends of a service busy if the sync table, at its PEAK size, may have refused
 * connections of that service. No backend counts as drained then. */
static void hold_drains(struct audited *const *services, size_t n_services, size_t peak)
{
    for (size_t i = 0; i < n_services; i++) {
        if (peak >= limit_for(services[i])) {
            memset(services[i]->is_busy, true, services[i]->n_backends);
        }
    }
}

int audit_run(struct sync_table *sync_table, struct audited *const *services, size_t n_services,
              bool is_complete, int64_t now_s, struct audit *ret_audit, struct error *error)
{
    struct pass pass = {.sync_table = sync_table,
                        .services = services,
                        .n_services = n_services,
                        .is_complete = is_complete,
                        .now_s = now_s,
                        .audit = ret_audit};
    size_t peak = sync_table->n_open_peak;

    sync_table->n_open_peak = sync_table->n_open;
    *ret_audit =
        (struct audit){.next_s = now_s + REPEAT_S, .was_over_limit = peak >= AUDIT_OVER_LIMIT};
    for (size_t i = 0; i < n_services; i++) {
        memset(services[i]->is_busy, false, services[i]->n_backends);
        services[i]->n_open = 0;
    }
    /* Keep a drain from ending if the sync table may have refused connections of its service. The
     * refusals were based on N_ENTRIES before audit_count(); a new service has it only after. */
    hold_drains(services, n_services, peak);
    pass.has_excess = peak > AUDIT_TIGHT && audit_count(sync_table, services, n_services);
    hold_drains(services, n_services, peak);
    sync_table_visit(sync_table, 0, visit, &pass);
    HASH_TABLE_FOR_EACH_SAFE(struct group, group, &pass.groups, entry) {
        count_group(&pass, group);
        free(group);
    }
    hash_table_close(&pass.groups);
    return buffer_failed(&ret_audit->dropped) || buffer_failed(&ret_audit->checked) ||
                   buffer_failed(&ret_audit->provoked)
               ? error_no_memory(error)
               : ERROR_NONE;
}

void audit_close(struct audit *audit)
{
    buffer_close(&audit->orphans);
    buffer_close(&audit->counts);
    buffer_close(&audit->dropped);
    buffer_close(&audit->checked);
    buffer_close(&audit->provoked);
}
