#include "traffic/control/balance/single_target_sync.h"

#include "base/clock.h"
#include "base/log.h"
#include "base/xalloc.h"
#include "traffic/control/failover/vip_failover.h"
#include "traffic/model/balance/single_group.h"

#include <assert.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>

/* A new holder adopts newer choices of other nodes for this long; then it keeps its own. */
#define ESTABLISHED_US UINT64_C(3000000)

#define BURST_FRAMES 128
#define BURST_US     UINT64_C(100000)
#define REPEAT_US    UINT64_C(200000) /* The gap between repeated frames, in case of loss. */

struct chosen_port {
    struct single_port single;
    size_t index; /* The position in the service's ports. */
    char *names;  /* Of its backends, from single_group_join_names(). */
};

struct vip_single_ports {
    struct vip *vip;
    struct queue in_all;
    struct queue in_news;
    int64_t version;
    bool is_staged;              /* See struct single_facts. */
    int interface;               /* The index of the interface for the frames. 0: none. */
    uint32_t switch_number;      /* The id of the change of target that is ending flows, or 0. */
    uint64_t established_us;     /* From then on, this holder rejects newer choices. */
    struct port_choice *choices; /* One for each port of the service; stored behind PORTS. */
    /* The names of the record's backends. They are copies, because a tied VIP reads them while the
     * catalog may have a newer record. */
    char **backends;
    size_t n_backends;
    size_t n_ports;
    struct chosen_port ports[];
};

struct single_target_sync *single_target_sync_new(void)
{
    struct single_target_sync *choices = xcalloc(1, sizeof *choices);

    queue_init(&choices->all);
    queue_init(&choices->news);
    return choices;
}

void single_target_sync_free(struct single_target_sync *choices)
{
    if (choices != NULL) {
        buffer_close(&choices->restored);
        free(choices);
    }
}

static int compare_ports(const struct single_target *a, const struct single_target *b)
{
    return a->protocol != b->protocol ? a->protocol - b->protocol : a->listen_port - b->listen_port;
}

static int compare_saved(const void *left, const void *right)
{
    const struct saved_single_target *a = left;
    const struct saved_single_target *b = right;
    const int order = ip_compare(&a->address, &b->address);

    return order != 0 ? order : compare_ports(&a->choice, &b->choice);
}

void single_target_sync_restore(struct single_target_sync *choices,
                                const struct saved_single_target *saved, size_t n)
{
    assert(choices->restored.size == 0);
    xbuffer_append(&choices->restored, saved, n * sizeof *saved);
    buffer_sort(&choices->restored, sizeof *saved, compare_saved);
}

void single_target_sync_list(const struct single_target_sync *choices, struct buffer *out)
{
    QUEUE_FOR_EACH(const struct vip_single_ports, own, &choices->all, in_all) {
        for (size_t i = 0; i < own->n_ports; i++) {
            const struct saved_single_target saved = {own->vip->address,
                                                      own->ports[i].single.choice};

            if (saved.choice.generation != 0) {
                buffer_append(out, &saved, sizeof saved);
            }
        }
    }
}

static size_t count_ports(const struct service *service)
{
    size_t n = 0;

    for (size_t i = 0; i < service->n_ports; i++) {
        n += single_port_has_choice(&service->ports[i]);
    }
    return n;
}

static struct chosen_port *find_port(struct vip_single_ports *own, const struct single_target *key)
{
    for (size_t i = 0; own != NULL && i < own->n_ports; i++) {
        if (compare_ports(&own->ports[i].single.choice, key) == 0) {
            return &own->ports[i];
        }
    }
    return NULL;
}

/* Calls VISIT for each other VIP with single ports that traffic.with ties to VIP. */
static void visit_partners(const struct vip *vip, void (*visit)(void *data, struct vip *partner),
                           void *data)
{
    const struct tie *own = ties_find(&vip->vips->failovers->ties.groups, &vip->address);

    for (const struct tie *tie = own == NULL ? NULL : own->first; tie != NULL; tie = tie->next) {
        struct vip *partner = vips_find(vip->vips, &tie->address);

        if (partner != NULL && partner != vip && partner->single_ports != NULL) {
            visit(data, partner);
        }
    }
}

static void mark_partner(void *data, struct vip *partner)
{
    (void)data;
    vips_mark(partner);
}

/* Call it when a port of VIP changes its state or its choice. */
static void mark_tied(const struct vip *vip)
{
    visit_partners(vip, mark_partner, NULL);
}

static void free_ports(struct vip *vip)
{
    struct vip_single_ports *own = vip->single_ports;

    queue_remove(&own->in_all);
    queue_remove(&own->in_news);
    for (size_t i = 0; i < own->n_ports; i++) {
        free(own->ports[i].names);
    }
    for (size_t i = 0; i < own->n_backends; i++) {
        free(own->backends[i]);
    }
    free(own->backends);
    free(own);
    vip->single_ports = NULL;
    vip->vips->single_targets->must_save = true;
    mark_tied(vip);
}

void single_target_sync_forget(struct vip *vip)
{
    if (vip->single_ports != NULL) {
        free_ports(vip);
        findings_clear(vip->findings, OWNER_SINGLE_GROUP);
    }
}

static void tell_soon(struct vip_single_ports *own)
{
    queue_keep(&own->vip->vips->single_targets->news, &own->in_news, true);
}

/* Returns the state of PORT from the record's previous version, or else from the saved file. */
static struct single_port recall(const struct vip *vip, const struct service_port *port)
{
    const struct saved_single_target key = {
        vip->address, {.protocol = port->protocol, .listen_port = port->first}};
    const struct buffer *restored = &vip->vips->single_targets->restored;
    const struct chosen_port *former = find_port(vip->single_ports, &key.choice);
    const struct saved_single_target *saved;

    if (former != NULL) {
        return former->single;
    }
    saved = buffer_search(restored, &key, sizeof key, compare_saved);
    return (struct single_port){.choice = saved != NULL ? saved->choice : key.choice};
}

/* If an edit replaces one port by another, the new port prefers the old port's host. */
static void inherit_hosts(struct vip_single_ports *own, struct vip_single_ports *former)
{
    size_t k = 0;

    for (size_t i = 0; i < own->n_ports; i++) {
        struct single_target *choice = &own->ports[i].single.choice;

        while (k < former->n_ports && find_port(own, &former->ports[k].single.choice) != NULL) {
            k++;
        }
        if (k < former->n_ports && choice->generation == 0 && find_port(former, choice) == NULL) {
            choice->target = former->ports[k++].single.choice.target;
        }
    }
}

static void follow_record(struct vip *vip, const struct catalog_record *record)
{
    const struct service *service = vip->health->service;
    const size_t n = count_ports(service);
    struct vip_single_ports *own;

    if (n == 0) {
        single_target_sync_forget(vip);
        return;
    }
    own =
        xcalloc(1, sizeof *own + n * sizeof *own->ports + service->n_ports * sizeof *own->choices);
    own->choices = (void *)(own->ports + n);
    own->vip = vip;
    own->version = vip->health->version;
    own->established_us = CLOCK_NEVER_US;
    own->backends = xcalloc(record->n_backends + 1, sizeof *own->backends);
    own->n_backends = record->n_backends;
    for (size_t i = 0; i < record->n_backends; i++) {
        own->backends[i] = xstrdup(record->backends[i].name);
    }
    for (size_t i = 0; i < service->n_ports; i++) {
        const struct service_port *port = &service->ports[i];

        if (single_port_has_choice(port)) {
            own->ports[own->n_ports++] = (struct chosen_port){
                recall(vip, port), i, single_group_join_names(port, own->backends)};
        }
    }
    if (vip->single_ports != NULL) {
        own->switch_number = vip->single_ports->switch_number;
        own->established_us = vip->single_ports->established_us;
        own->is_staged = vip->single_ports->is_staged;
        inherit_hosts(own, vip->single_ports);
        free_ports(vip);
    }
    queue_init(&own->in_news);
    queue_push(&vip->vips->single_targets->all, &own->in_all);
    vip->single_ports = own;
}

static void log_choice(const struct vip *vip, const struct single_target *choice)
{
    log_event(vip->is_held ? LOG_LEVEL_INFO : LOG_LEVEL_DEBUG, "traffic",
              "All clients of a port go to one target", LOG_TEXT("address", IP_TEXT(&vip->address)),
              LOG_TEXT("protocol", ip_protocol_name(choice->protocol)),
              LOG_INTEGER("listen_port", choice->listen_port),
              LOG_TEXT("target", IP_TEXT(&choice->target)),
              LOG_INTEGER("port", choice->target_port));
}

static void act(struct vip_single_ports *own, const struct single_port *single,
                enum single_action action)
{
    struct single_target_sync *choices = own->vip->vips->single_targets;

    assert(action != SINGLE_PROBE);
    if (action >= SINGLE_TELL) {
        tell_soon(own);
    }
    choices->must_save |= action >= SINGLE_SAVE;
    if (action == SINGLE_SWITCH) {
        choices->last_switch = choices->last_switch % UINT32_MAX + 1;
        own->switch_number = choices->last_switch;
        log_choice(own->vip, &single->choice);
        mark_tied(own->vip);
    }
}

/* Merges OTHER, a port's choice of target from another node or the store, into this node's choice.
 * True: this node's choice has changed; it is then saved and sent to the other nodes. If OTHER is
 * older, this node sends its own choice with LEAST = SINGLE_TELL, but not with SINGLE_SAVE. */
static bool learn(struct vip_single_ports *own, const struct single_target *other,
                  enum single_action least)
{
    struct chosen_port *port = find_port(own, other);
    enum single_action action;

    if (port == NULL) {
        return false;
    }
    action = single_port_learn(&port->single, other,
                               own->vip->state >= VIP_HOLDER &&
                                   clock_monotonic_us() >= own->established_us);
    if (action >= least) {
        act(own, &port->single, action);
    }
    return action >= SINGLE_SAVE;
}

void single_target_sync_hear(struct vip *vip, const struct frame *frame)
{
    if (vip->single_ports != NULL && frame->speaker.history == vip->vips->catalog.history &&
        learn(vip->single_ports, &frame->choice, SINGLE_TELL)) {
        vips_mark(vip);
    }
}

static void end_switch(struct vip_single_ports *own)
{
    own->switch_number = 0;
    for (size_t i = 0; i < own->n_ports; i++) {
        single_port_note_closed(&own->ports[i].single);
    }
}

void single_target_sync_note_switched(struct vip *vip, uint32_t number)
{
    if (vip->single_ports != NULL && vip->single_ports->switch_number == number) {
        end_switch(vip->single_ports);
        vips_mark(vip);
    }
}

/* Returns TARGET's last probe result. To avoid a long wait, a missing result counts as failed if
 * TARGET is known to be slow. If this node can't probe TARGET, its condition gives the result. */
static enum single_probe get_probe(const void *data, const struct target *target)
{
    const struct health *health = data;
    const struct probe_subscriber *probe = health_get_subscriber(health, target->check);

    if (probe->freshness == PROBE_BLOCKED) {
        return condition_has_failed(target_condition(health->conditions, target))
                   ? SINGLE_PROBE_FAILED
                   : SINGLE_PROBE_PASSED;
    }
    if (probe->freshness == PROBE_AWAITED || probe->outcome == PROBE_UNKNOWN) {
        return probe_is_slow(probe->responsiveness) ? SINGLE_PROBE_FAILED : SINGLE_PROBE_PENDING;
    }
    return probe->outcome == PROBE_ANSWERED || probe->outcome == PROBE_SILENT ? SINGLE_PROBE_PASSED
                                                                              : SINGLE_PROBE_FAILED;
}

/* In SINGLE_VERIFYING, probes the chosen target again. In other states, probes the targets that
 * could replace it. Offline ones are left out, as they must pass several probes in any case. */
static void probe_anew(const struct single_port *single, const struct single_facts *facts)
{
    const struct target *chosen = single_port_find_target(single, facts->service, facts->port);

    for (size_t i = 0; i < facts->port->n_targets; i++) {
        const struct target *target = &facts->port->targets[i];

        if (single->state == SINGLE_VERIFYING
                ? target == chosen
                : !target_is_offline(facts->conditions, target) &&
                      get_probe(facts->data, target) != SINGLE_PROBE_FAILED) {
            prober_renew(health_get_subscriber(facts->data, target->check));
        }
    }
}

/* Returns the host chosen by another port of the record whose targets have the same addresses, or
 * NULL. That port needn't be in MEMBER's group, because one of the two may have a role check. */
static const struct ip *find_preferred(const struct single_member *member)
{
    const struct vip_single_ports *own = member->data;
    const struct service_port *ports = member->facts.service->ports;

    for (const struct chosen_port *other = own->ports; other < own->ports + own->n_ports; other++) {
        const struct single_target *choice = &other->single.choice;

        if (!single_port_is_undecided(&other->single) && choice->generation != 0 &&
            ip_compare(&choice->target, &member->single->choice.target) != 0 &&
            service_ports_have_same_hosts(&ports[other->index], member->facts.port)) {
            return &choice->target;
        }
    }
    return NULL;
}

static bool may_choose(const struct vip_single_ports *own)
{
    return own->established_us != CLOCK_NEVER_US;
}

/* Appends a struct single_member for each port of OWN to LIST. */
static void add_members(struct buffer *list, struct vip_single_ports *own)
{
    const struct health *health = own->vip->health;
    const uint64_t now_us = clock_monotonic_us();

    for (struct chosen_port *port = own->ports; port < own->ports + own->n_ports; port++) {
        const struct single_member member = {.single = &port->single,
                                             .facts = {.service = health->service,
                                                       .conditions = health->conditions,
                                                       .port = &health->service->ports[port->index],
                                                       .may_choose = may_choose(own),
                                                       .is_staged = own->is_staged,
                                                       .now_us = now_us,
                                                       .get_probe = get_probe,
                                                       .data = health},
                                             .backends = own->backends,
                                             .names = port->names,
                                             .data = own};

        xbuffer_append(list, &member, sizeof member);
    }
}

/* Only the node that has a VIP probes its targets, so a partner on another node doesn't count. */
static void add_partner(void *list, struct vip *partner)
{
    if (may_choose(partner->single_ports)) {
        add_members(list, partner->single_ports);
    }
}

static void advance(struct single_member *member)
{
    struct vip_single_ports *own = member->data;
    const enum single_state before = member->single->state;
    enum single_action action;

    if (before == SINGLE_SEARCHING && member->facts.preferred == NULL) {
        member->facts.preferred = find_preferred(member);
    }
    action = single_port_advance(member->single, &member->facts);
    if (action == SINGLE_PROBE) {
        probe_anew(member->single, &member->facts);
    } else {
        act(own, member->single, action);
    }
    if (member->single->state != before) {
        mark_tied(own->vip);
    }
}

/* Moves the ports of GROUP to one server, if there is one for all. OWN's VIP is being updated. */
static void join(const struct vip_single_ports *own, struct single_group *group)
{
    const struct target *targets[SINGLE_GROUP_MAX];
    const bool has_server = single_group_choose(group, targets);

    for (size_t i = 0; has_server && i < group->n; i++) {
        const struct single_member *member = group->members[i];
        const enum single_action action =
            single_port_join(member->single, &member->facts, targets[i]);
        struct vip_single_ports *owner = member->data;

        act(owner, member->single, action);
        if (action != SINGLE_NOTHING && owner != own) {
            vips_mark(owner->vip);
        }
    }
}

/* Warns if another port of GROUP leads to another server than MEMBER. True: it warned. */
static bool warn_if_apart(const struct single_group *group, const struct single_member *member)
{
    const struct vip_single_ports *own = member->data;
    const struct single_member *other = single_group_find_apart(group, member);
    const struct single_target *choice = &member->single->choice;
    char port[sizeof "tcp/65535 of " + IP_TEXT_SIZE];

    if (other == NULL) {
        return false;
    }
    snprintf(port, sizeof port, "%s/%u%s%s", ip_protocol_name(other->facts.port->protocol),
             other->facts.port->first, other->data == own ? "" : " of ",
             other->data == own ? "" : IP_TEXT(&other->facts.service->address));
    findings_set(own->vip->findings, OWNER_SINGLE_GROUP, CODE_PORTS_ON_DIFFERENT_HOSTS,
                 FIELDS(.protocol = ip_protocol_name(choice->protocol),
                        .port_number = choice->listen_port, .backend = &choice->target,
                        .port = port, .address = IP_TEXT(&other->single->choice.target)));
    return true;
}

/* Advances OWN's ports, group by group. They are the first of the N_ALL at ALL. True: it warned. */
static bool advance_groups(struct vip_single_ports *own, struct single_member *all, size_t n_all)
{
    bool is_done[BALANCE_SINGLE_PORTS_MAX] = {false};
    bool has_warned = false;

    assert(own->n_ports <= BALANCE_SINGLE_PORTS_MAX);
    for (size_t first = 0; first < own->n_ports; first++) {
        bool is_in_group[BALANCE_SINGLE_PORTS_MAX] = {false};
        struct single_group group;

        if (is_done[first]) {
            continue;
        }
        single_group_find(all, n_all, &all[first], &group);
        for (size_t i = 0; i < group.n; i++) {
            if (group.members[i]->data == own) {
                is_in_group[group.members[i] - all] = is_done[group.members[i] - all] = true;
            }
        }
        for (size_t i = first; i < own->n_ports; i++) {
            if (is_in_group[i]) {
                single_group_advise(&group, &all[i]);
                advance(&all[i]);
            }
        }
        join(own, &group);
        for (size_t i = first; !has_warned && i < own->n_ports; i++) {
            has_warned = is_in_group[i] && warn_if_apart(&group, &all[i]);
        }
    }
    return has_warned;
}

static void advance_ports(struct vip_single_ports *own)
{
    struct buffer list = {0};
    struct single_member *all;

    add_members(&list, own);
    if (may_choose(own)) {
        visit_partners(own->vip, add_partner, &list);
    }
    all = (void *)list.data;
    for (size_t i = 0; !may_choose(own) && i < own->n_ports; i++) {
        advance(&all[i]);
    }
    if (!may_choose(own) || !advance_groups(own, all, list.size / sizeof *all)) {
        findings_clear(own->vip->findings, OWNER_SINGLE_GROUP);
    }
    buffer_close(&list);
}

/* Copies the choice of CHOSEN to OWN's CHOICES, for each part of its split port range. */
static void note_choices(struct vip_single_ports *own, const struct chosen_port *chosen)
{
    const struct service *service = own->vip->health->service;
    const struct service_port *port = &service->ports[chosen->index];
    const struct target *target = single_port_find_target(&chosen->single, service, port);

    /* A staged record has no clients. `lb check` and `lb info` show the target that would get them. */
    if (chosen->single.state == SINGLE_STAGED) {
        target = own->is_staged ? single_port_find_first(port, own->vip->health->conditions) : NULL;
    }
    do {
        struct port_choice *choice = &own->choices[port->index];

        *choice = (struct port_choice){.generation =
                                           port->continues ? 0 : chosen->single.choice.generation,
                                       .is_switching = chosen->single.state == SINGLE_CLOSING};
        for (size_t i = 0; target != NULL && choice->target == NULL && i < port->n_targets; i++) {
            if (port->targets[i].backend == target->backend) {
                choice->target = &port->targets[i];
            }
        }
    } while (++port < service->ports + service->n_ports && port->continues);
}

/* Updates OWN's INTERFACE, ESTABLISHED_US and IS_STAGED. After a change of interface, or as a new
 * holder, this node sends its choices, so that the other nodes can answer with newer ones. */
static void follow_address(struct vip_single_ports *own, const char *parent, enum stage stage)
{
    const struct vip *vip = own->vip;
    const struct interface *interface =
        parent == NULL ? NULL : link_find_place(vip->vips->link, &vip->address, parent);
    const int index = interface == NULL ? 0 : interface->index;

    if (index != own->interface) {
        own->interface = index;
        tell_soon(own);
    }
    /* With `yield` the holder chooses ahead, so that no client is refused when the address comes. */
    if ((vip->state < VIP_HOLDER && stage != STAGE_YIELD) || stage == STAGE_TRUE ||
        vip->health->prober == NULL) {
        own->established_us = CLOCK_NEVER_US;
    } else if (own->established_us == CLOCK_NEVER_US) {
        own->established_us = clock_monotonic_us() + ESTABLISHED_US;
        tell_soon(own);
    }
    /* The holder's ports stay staged until it may choose. The other nodes learn its choices. */
    own->is_staged =
        stage == STAGE_TRUE || (own->is_staged && vip_is_wanted(vip) && !may_choose(own));
}

void single_target_sync_update(struct vip *vip, const struct catalog_record *record,
                               const char *parent)
{
    const bool is_new = vip->single_ports == NULL;
    struct vip_single_ports *own;

    if (is_new || vip->single_ports->version != vip->health->version) {
        follow_record(vip, record);
    }
    own = vip->single_ports;
    if (own == NULL) {
        return;
    }
    follow_address(own, parent, record->stage);
    for (size_t i = 0; record->health != NULL && i < record->health->n_choices; i++) {
        learn(own, &record->health->choices[i], SINGLE_SAVE);
    }
    if (is_new && !vip->vips->rules->has_committed) {
        /* The daemon has just started. Learning the old choice is no change of target, so the port
         * must not refuse clients. */
        end_switch(own);
    }
    advance_ports(own);
    for (size_t i = 0; i < own->n_ports; i++) {
        note_choices(own, &own->ports[i]);
    }
}

const struct port_choice *single_target_sync_get_choices(const struct vip *vip,
                                                         uint32_t *ret_switch_number)
{
    const struct vip_single_ports *own = vip->single_ports;

    *ret_switch_number = own == NULL ? 0 : own->switch_number;
    return own == NULL ? NULL : own->choices;
}

/* Sends the choices of OWN to the other nodes. Returns the number of frames. */
static size_t tell(const struct vip_single_ports *own)
{
    for (size_t i = 0; i < own->n_ports; i++) {
        link_send_report(own->vip->vips->link, own->interface,
                         &(struct frame){.kind = FRAME_SINGLE_TARGET,
                                         .address = own->vip->address,
                                         .choice = own->ports[i].single.choice});
    }
    return own->n_ports;
}

void single_target_sync_settle(struct vips *vips)
{
    struct single_target_sync *choices = vips->single_targets;
    uint64_t now_us;

    /* Save the file anew, because it may have choices of deleted records. */
    choices->must_save |= choices->restored.size > 0;
    buffer_close(&choices->restored);
    if (queue_empty(&choices->all)) {
        return;
    }
    now_us = clock_monotonic_us();
    if (now_us >= choices->next_burst_us) {
        choices->next_burst_us = now_us + BURST_US;
        choices->n_sent = 0;
    }
    while (choices->n_sent < BURST_FRAMES && !queue_empty(&choices->news)) {
        choices->n_sent +=
            tell(queue_object(queue_pop(&choices->news), struct vip_single_ports, in_news));
    }
    if (now_us >= choices->next_repeat_us) {
        struct queue *link = queue_pop(&choices->all);

        queue_push(&choices->all, link);
        choices->next_repeat_us =
            now_us + REPEAT_US * tell(queue_object(link, struct vip_single_ports, in_all));
    }
}
