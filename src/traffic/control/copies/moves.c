/* The states of an address (enum copies_state), and what happens to its flows in each. */
#include "traffic/control/copies/copies_private.h"

#include "base/clock.h"
#include "base/log.h"
#include "base/xalloc.h"
#include "traffic/control/copies/expected_flows.h"
#include "traffic/control/copies/patience.h"
#include "traffic/net/sockets.h"

#include <stdlib.h>
#include <sys/param.h>

#define MS UINT64_C(1000)

/* At a planned move, the next holder waits this long at most for the former holder's last flows. */
#define WAIT_MS 1000

/* It waits this much longer at most for the insertion of affinity entries, which then goes on. */
#define ENTRIES_MS 500

/* A member that lives has answered a question within this time. */
#define ANSWERING_MS (PEER_COPIES_PERIOD_MS + 100)

/* It waits this much longer at most for the insertion of flows. After FAILOVER_STOPPING_MS in all,
 * another node would stand in. */
#define INSERTION_MS 3000

/* A member that copies this node's flows has asked within this time. */
#define ASKING_MS (3 * PEER_COPIES_PERIOD_MS)

/* For how long the flows of another daemon may still come after it has lost an address. A request
 * that was sent while the link was down can take 3 s. */
#define LATE_FLOWS_MS 5000

/* A daemon that loses a contest gives the address up within this time. */
#define YIELD_MS 300

/* If no other daemon is heard, a released address counts as moved after this time. */
#define RELEASED_MS 5000

/* A traffic.failover_ms above the default adds its excess, because the next holder may die. */
#define LEFT_MS (LATE_FLOWS_MS + 3000)

/* By then, the next holder has announced the address. An earlier reset would go to the former. */
#define ANNOUNCEMENT_MS 500

/* A node probes its flows this long after the last sign that another node has had the address. */
#define PROBE_MS 5000

/* An address that comes or goes. */
struct copies_move {
    struct vip *vip;
    struct queue link;
    uint64_t until_us; /* The end of the wait, or of the state. */
    uint64_t n_queued; /* The address' flows are inserted once so many operations are done. */
    uint64_t job; /* It inserts or reads the last affinity entries (affinity_copies.h). 0: none. */

    /* For COPIES_TAKING. */
    bool has_started;
    struct peer_copies *awaited; /* The former holder, while the node waits for it. */

    /* For the later states. */
    uint64_t commit; /* This commit ends the translation of new flows. */
    uint64_t flush;  /* 0: the flush hasn't begun. */
    bool has_successor;
    bool gives_way; /* Another program gets the staged address, so no node carries the flows. */
};

static void enter(struct vip *vip, enum copies_state state)
{
    struct vip_copies *own = vip->copies;

    own->state = state;
    if (own->move != NULL) {
        queue_remove(&own->move->link);
    }
    if (state == COPIES_STANDBY || state == COPIES_SERVING) {
        free(own->move);
        own->move = NULL;
        return;
    }
    own->move = own->move != NULL ? own->move : xcalloc(1, sizeof *own->move);
    own->move->vip = vip;
    queue_push(&vip->vips->copies->moves[state], &own->move->link);
}

static struct copies_move *get_first(const struct copies *copies, enum copies_state state)
{
    return queue_object_after(&copies->moves[state], NULL, offsetof(struct copies_move, link));
}

static const struct flow_group *find_own_flows(struct copies *copies, const struct ip *address)
{
    return flow_table_find_group(&lasting_flows_get_table(copies->lasting)->flows, address);
}

struct following moves_get_following(void *data, const struct ip *address)
{
    const struct copies *copies = data;
    const struct vip *vip = vips_find(copies->vips, address);
    enum copies_state state;

    if (vip == NULL || !vip->copies->is_followed || vip->plan == NULL) {
        return (struct following){0};
    }
    state = vip->copies->state;
    return (struct following){.service = vip->plan->service,
                              .is_published = vip->copies->is_published && state != COPIES_STANDBY,
                              .is_held = vip->is_held,
                              .is_leaving = state > COPIES_SERVING ||
                                            (state == COPIES_SERVING && copies->final_flush != 0)};
}

/* True: the target's replies to FLOW go to whichever node has the listen address. */
static bool can_move(const struct service *service, const struct flow *flow)
{
    if (service_find_source(service, &flow->source) != NULL) {
        return true;
    }
    return !service->is_bgp &&
           (ip_compare(&flow->source, &flow->address) == 0 ||
            (service->source == SOURCE_CLIENT && ip_compare(&flow->source, &flow->client) == 0));
}

bool moves_admit_flow(void *data, const struct flow *flow)
{
    const struct copies *copies = data;
    const struct plan *plan = vips_find(copies->vips, &flow->address)->plan;
    struct flow judged = *flow;

    judged.is_admitted =
        nat_admits_own_clients(plan) && link_is_own_address(copies->vips->link, &flow->client);
    return nat_keeps_flow(plan, &judged, NULL);
}

/* -- After another node has had an address ------------------------------------ */

/* That node may have reset one end of a connection, or seen it close. This node's flow of it would
 * last for days, and the other end would wait as long. */
static void plan_probes(struct vip *vip)
{
    vip->copies->probe_us = clock_monotonic_us() + PROBE_MS * MS;
}

void moves_probe_flows(struct copies *copies, uint64_t now_us)
{
    HASH_TABLE_FOR_EACH(struct vip, vip, &copies->vips->table, entry) {
        struct vip_copies *own = vip->copies;

        if (own->probe_us != 0 && now_us >= own->probe_us && own->state == COPIES_SERVING) {
            own->probe_us = 0;
            lasting_flows_probe(copies->lasting, &vip->address);
        }
    }
}

/* -- Taking an address ------------------------------------------------------ */

static void insert(struct vip *vip, const struct flow_record *record)
{
    struct lasting_flows *lasting = vip->vips->copies->lasting;
    const struct flow flow = flow_from_record(record);

    if (flow_key_is_affinity(&record->key)) {
        struct copies_move *move = vip->copies->move;
        const uint64_t job = affinity_copies_insert(vip->vips->copies->affinity, record);

        if (move != NULL && (move->awaited != NULL || move->job == 0)) {
            move->job = job;
        }
    } else if (!can_move(vip->plan->service, &flow)) {
        lasting_flows_reset(lasting, record, RESET_CLIENT);
    } else {
        lasting_flows_insert(lasting, record);
    }
}

void moves_take_copy(struct copies *copies, const struct flow_record *record)
{
    const struct ip address = flow_from_key(&record->key).address;
    struct vip *vip = record->has_ended ? NULL : vips_find(copies->vips, &address);
    struct copies_move *move = vip == NULL ? NULL : vip->copies->move;

    if (vip == NULL || !vip->copies->is_published || !copies_state_has_flows(vip->copies->state) ||
        (move != NULL && !move->has_started)) {
        return;
    }
    insert(vip, record);
    if (vip->is_held) {
        plan_probes(vip);
    }
    if (move != NULL && move->awaited != NULL) {
        move->n_queued = lasting_flows_count_queued(copies->lasting);
    }
}

static size_t count_copies(const struct vip *vip)
{
    size_t n = 0;

    QUEUE_FOR_EACH(const struct peer_copies, peer, &vip->vips->copies->peers.all, link) {
        const struct flow_group *group = flow_table_find_group(&peer->flows, &vip->address);

        n += group == NULL ? 0 : group->n_flows;
    }
    return n;
}

/* The copies of the member that was heard last come last, and so replace the others. */
static void insert_all(struct vip *vip)
{
    struct copies *copies = vip->vips->copies;

    QUEUE_FOR_EACH(const struct peer_copies, peer, &copies->peers.all, link) {
        const struct flow_group *group = flow_table_find_group(&peer->flows, &vip->address);

        if (group != NULL) {
            QUEUE_FOR_EACH(const struct flow_entry, entry, &group->flows, in_group) {
                insert(vip, &entry->record);
            }
        }
    }
    vip->copies->move->n_queued = lasting_flows_count_queued(copies->lasting);
}

struct sized_vip {
    struct vip *vip;
    size_t n_copies;
};

static int compare_sizes(const void *a, const void *b)
{
    const struct sized_vip *first = a;
    const struct sized_vip *second = b;

    return (first->n_copies > second->n_copies) - (first->n_copies < second->n_copies);
}

/* Inserts the copies of the addresses that have just come. Those with few flows go first, so that
 * a large one neither delays them nor takes their room in the conntrack table. */
static void start_insertions(struct copies *copies)
{
    struct buffer list = {0};
    const struct sized_vip *all;

    QUEUE_FOR_EACH(struct copies_move, move, &copies->moves[COPIES_TAKING], link) {
        if (!move->has_started) {
            const struct sized_vip item = {move->vip, count_copies(move->vip)};

            move->has_started = true;
            xbuffer_append(&list, &item, sizeof item);
        }
    }
    buffer_sort(&list, sizeof *all, compare_sizes);
    all = (const void *)list.data;
    for (size_t i = 0; i < list.size / sizeof *all; i++) {
        insert_all(all[i].vip);
    }
    buffer_close(&list);
}

/* With traffic.source=client, the backends' gateway may move a moment before or after VIP. Replies
 * would then pass a node without their flows. */
static void hold_replies(const struct vip *vip, uint64_t now_us)
{
    if (vip->plan->service->source == SOURCE_CLIENT) {
        patience_renew_for_gateway(vip->vips->copies, now_us);
    }
}

/* A node that holds VIP already, as each one does behind BGP, has judged its drains without the
 * carried flows. */
static void restart_drains(const struct vip *vip)
{
    if (vip->is_held) {
        health_restart_drains(vip->health);
        forwarding_restart_drains(vip->vips->forwarding, &vip->address);
    }
}

static uint64_t bit_of(int interface)
{
    return UINT64_C(1) << interface % 64;
}

/* Asks the former holder of VIP for its last flows, if it lives. Returns it if the node should wait
 * for them. That is so at a planned move, in which the former holder gives the address up by
 * itself. Otherwise it does so only when this node announces the address. */
static struct peer_copies *ask_former_holder(const struct vip *vip,
                                             const struct copies_facts *facts)
{
    struct peer_copies *former = vip->copies->source;
    const bool is_planned = vip->is_assigned && !vip->copies->was_assigned;
    const uint64_t now_us = clock_monotonic_us();
    bool is_silent;

    if (former == NULL) {
        return NULL;
    }
    peer_copies_hurry(former, false);
    /* Behind BGP there are no pings. */
    is_silent = vip->is_bgp ? former->has_failed
                            : now_us - link_get_heard_us(vip->vips->link, former->member_id) >
                                  facts->record->failover_ms * MS * 3 / 4;
    /* The pings may be rarer than that limit, and begin anew after a short loss of the carrier. */
    is_silent &=
        !is_planned || former->has_failed || now_us - former->answered_us > ANSWERING_MS * MS;
    if (former->settled_revision == EXCHANGE_FINAL) {
        former->replaced_on = 0;
        return NULL;
    }
    /* The holder may be heard on another link while it serves beyond a split of this one. */
    if (is_silent) {
        const struct interface *place =
            link_find_place(vip->vips->link, &vip->address, facts->parent);

        former->replaced_on |= place == NULL ? UINT64_MAX : bit_of(place->index);
        return NULL;
    }
    peer_copies_await(
        former, (struct awaited_answer){.revision = is_planned ? vip->vips->catalog.revision : 0,
                                        .asked_us = now_us + (is_planned ? 0 : YIELD_MS * MS),
                                        .until_us = now_us + LATE_FLOWS_MS * MS});
    return is_planned && !former->has_failed ? former : NULL;
}

/* Inserts the flows again that leave() has deleted. The other node may have gone before this one
 * could copy them back. True: there are some. */
static bool restore_own_flows(struct vip *vip)
{
    const struct flow_group *group = find_own_flows(vip->vips->copies, &vip->address);

    if (group == NULL || vip->copies->state != COPIES_LEFT || !vip->copies->is_published ||
        vip->copies->move->gives_way) {
        return false;
    }
    QUEUE_FOR_EACH(const struct flow_entry, entry, &group->flows, in_group) {
        const struct flow flow = flow_from_record(&entry->record);

        if (!flow_key_is_affinity(&entry->record.key) && can_move(vip->plan->service, &flow)) {
            insert(vip, &entry->record);
        }
    }
    return true;
}

/* Any flows of an earlier time as the holder are checked again. Each was either carried back, or is
 * reset then. */
static void begin_taking(struct vip *vip, const struct copies_facts *facts)
{
    struct peer_copies *former = vip->copies->is_published ? ask_former_holder(vip, facts) : NULL;
    const bool restores = restore_own_flows(vip);

    lasting_flows_recheck(vip->vips->copies->lasting, &vip->address);
    /* A node without a carrier has kept its flows, and has heard no claim of the other holder. */
    if (vip->copies->probe_us != 0 ||
        (vip->copies->state == COPIES_RELEASED && vip->copies->source != NULL)) {
        plan_probes(vip);
    }
    enter(vip, COPIES_SERVING);
    if (former != NULL || restores || (vip->copies->is_published && count_copies(vip) > 0)) {
        enter(vip, COPIES_TAKING);
        restart_drains(vip);
        vip->copies->move->awaited = former;
        vip->copies->move->until_us = clock_monotonic_us() + WAIT_MS * MS;
    } else {
        expected_flows_end(vip, facts->record->service);
    }
}

bool moves_wait_for(const struct copies *copies, const struct peer_copies *peer)
{
    QUEUE_FOR_EACH(const struct copies_move, move, &copies->moves[COPIES_TAKING], link) {
        if (move->awaited == peer) {
            return true;
        }
    }
    return false;
}

bool moves_insert_late(const struct copies *copies)
{
    QUEUE_FOR_EACH(const struct copies_move, move, &copies->moves[COPIES_TAKING], link) {
        if (move->vip->is_held) {
            return true;
        }
    }
    return false;
}

/* True: a VIP was marked. */
static bool advance_taking(struct copies *copies, uint64_t now_us)
{
    bool has_marked = false;

    if (!queue_empty(&copies->moves[COPIES_TAKING])) {
        lasting_flows_hold_resets(copies->lasting, ANNOUNCEMENT_MS);
        start_insertions(copies);
    }
    QUEUE_FOR_EACH_SAFE(struct copies_move, move, &copies->moves[COPIES_TAKING], link) {
        hold_replies(move->vip, now_us);
        if (move->awaited != NULL && (!peer_copies_are_awaited(move->awaited, now_us) ||
                                      move->awaited->has_failed || now_us >= move->until_us)) {
            move->awaited = NULL;
        }
        if (move->awaited == NULL &&
            (lasting_flows_count_done(copies->lasting) >= move->n_queued ||
             now_us >= move->until_us + INSERTION_MS * MS) &&
            (affinity_copies_are_done(copies->affinity, move->job) ||
             now_us >= move->until_us + ENTRIES_MS * MS)) {
            if (lasting_flows_count_done(copies->lasting) < move->n_queued) {
                copies->patient_queued = MAX(copies->patient_queued, move->n_queued);
            }
            restart_drains(move->vip);
            vips_mark(move->vip);
            expected_flows_end(move->vip, move->vip->plan->service);
            enter(move->vip, COPIES_SERVING);
            has_marked = true;
        }
    }
    return has_marked;
}

/* -- Giving an address up ---------------------------------------------------- */

/* The flows of a staged address work until another machine has it, so they get RELEASED_MS to end. */
static void begin_releasing(struct vip *vip, const struct copies_facts *facts)
{
    struct copies_move *move;

    enter(vip, COPIES_RELEASING);
    move = vip->copies->move;
    move->awaited = NULL;
    move->gives_way = facts->gives_way;
    move->has_successor |= move->gives_way && vip->conflict_check.has_conflict;
    move->commit = node_rules_request_commit(vip->vips->rules);
}

/* True: conntrackd would pass the deletion of a flow on to the next holder. */
static bool has_conntrackd(void)
{
    struct error error;
    bool is_found = false;

    if (sockets_find_flow_follower(&is_found, &error) != ERROR_NONE) {
        log_event(LOG_LEVEL_WARNING, "sharing", "Can't tell whether conntrackd runs",
                  LOG_TEXT("error", error.message));
        return false;
    }
    return is_found;
}

enum ending { ENDING_KEEP, ENDING_DELETE, ENDING_RESET };

/* Says what becomes of a FLOW in this node's kernel once another node has the listen address. A
 * flow that was carried is deleted, too: it would take room, and keep the next holder's packets
 * from a backend on this node. */
static enum ending choose_ending(const struct service *service, const struct flow *flow,
                                 bool is_copied, bool has_conntrackd)
{
    if (flow->protocol == FLOW_AFFINITY) {
        return ENDING_KEEP;
    }
    if (!can_move(service, flow)) {
        return service->is_bgp ? ENDING_KEEP : ENDING_RESET; /* See forwarding_note_loss(). */
    }
    if (has_conntrackd) {
        return ENDING_KEEP;
    }
    return is_copied ? ENDING_DELETE : ENDING_RESET;
}

static void follow_flows(struct vip *vip, bool is_followed)
{
    if (is_followed && !vip->copies->is_followed) {
        lasting_flows_begin(vip->vips->copies->lasting);
    } else if (!is_followed && vip->copies->is_followed) {
        lasting_flows_cease(vip->vips->copies->lasting);
        affinity_copies_cease(vip->vips->copies->affinity, vip);
    }
    vip->copies->is_followed = is_followed;
}

static void follow_entries(struct vip *vip, const struct service *service)
{
    if (vip->copies->is_followed && service->affinity_timeout_s != 0) {
        affinity_copies_follow(vip->vips->copies->affinity, vip);
    }
}

static void leave(struct vip *vip, uint64_t now_us)
{
    struct copies *copies = vip->vips->copies;
    const struct flow_group *group = find_own_flows(copies, &vip->address);
    const bool keeps_carried = group != NULL && !vip->copies->move->gives_way && has_conntrackd();

    enter(vip, COPIES_LEFT);
    vip->copies->move->until_us =
        now_us + (LEFT_MS + vip->vips->failovers->liveness.extra_failover_ms) * MS;
    vip->copies->probe_us = 0;
    follow_flows(vip, vip->is_held);
    if (group == NULL) {
        return;
    }
    hold_replies(vip, now_us);
    QUEUE_FOR_EACH(const struct flow_entry, entry, &group->flows, in_group) {
        const struct flow flow = flow_from_record(&entry->record);
        const enum ending ending = choose_ending(
            vip->plan->service, &flow, vip->copies->is_published && !vip->copies->move->gives_way,
            keeps_carried);

        if (ending != ENDING_KEEP) {
            lasting_flows_delete(copies->lasting, &entry->record);
        }
        if (ending == ENDING_RESET) {
            lasting_flows_reset(copies->lasting, &entry->record, RESET_BOTH);
        } else if (ending == ENDING_DELETE && link_is_own_address(vip->vips->link, &flow.client)) {
            /* The client's ACK makes a new flow, for which this node's firewall admits the replies. */
            lasting_flows_reset(copies->lasting, &entry->record, RESET_PROBE);
        }
    }
}

static bool was_carried(const struct copies *copies, const struct flow_record *record)
{
    QUEUE_FOR_EACH(const struct peer_copies, peer, &copies->peers.all, link) {
        const struct flow_entry *copy = flow_table_find(&peer->flows, &record->key);

        if (copy != NULL && copy->record.source_port == record->source_port) {
            return true;
        }
    }
    return false;
}

/* Returns the ends to reset for a flow that can move, but that the next holder seems to lack. That
 * node may have a copy nevertheless, and then only a probe is harmless. */
static enum reset_ends choose_ends(const struct lasting *lasting, bool has_conntrackd)
{
    return lasting->is_shared || has_conntrackd ? RESET_PROBE : RESET_BOTH;
}

/* Resets the connections that no other node has published by now. */
static void end_leaving(struct vip *vip)
{
    struct copies *copies = vip->vips->copies;
    const struct flow_group *group = find_own_flows(copies, &vip->address);

    if (group != NULL && vip->copies->is_published) {
        const bool keeps_carried = has_conntrackd();

        QUEUE_FOR_EACH(const struct lasting, lasting, &group->flows, entry.in_group) {
            const struct flow_record *record = &lasting->entry.record;
            const struct flow flow = flow_from_record(record);

            if (can_move(vip->plan->service, &flow) && !was_carried(copies, record)) {
                lasting_flows_reset(copies->lasting, record, choose_ends(lasting, keeps_carried));
            }
        }
    }
    enter(vip, COPIES_STANDBY);
    lasting_flows_forget(copies->lasting, &vip->address);
    /* Behind BGP the node goes on serving the clients that come here, so it finds their flows anew. */
    follow_flows(vip, false);
    follow_flows(vip, vip->is_held);
    follow_entries(vip, vip->plan->service);
}

static void advance_releasing(struct copies *copies, uint64_t now_us)
{
    const struct vips *vips = copies->vips;

    QUEUE_FOR_EACH_SAFE(struct copies_move, move, &copies->moves[COPIES_RELEASING], link) {
        struct vip *vip = move->vip;

        if (move->flush == 0 && vips->rules->loaded_commit >= move->commit) {
            move->flush = lasting_flows_flush(copies->lasting);
            if (vip->copies->has_affinity && vip->copies->is_published) {
                move->job = affinity_copies_flush(copies->affinity);
            }
        }
        if (move->flush == 0 || !lasting_flows_have_flushed(copies->lasting, move->flush) ||
            lasting_flows_count_done(copies->lasting) < move->n_queued ||
            !affinity_copies_are_done(copies->affinity, move->job)) {
            continue;
        }
        enter(vip, COPIES_RELEASED);
        move->until_us = now_us + RELEASED_MS * MS;
        if (move->has_successor) {
            leave(vip, now_us);
        }
    }
}

bool moves_advance(struct copies *copies, uint64_t now_us)
{
    const bool has_marked = advance_taking(copies, now_us);
    struct copies_move *move;

    advance_releasing(copies, now_us);
    while ((move = get_first(copies, COPIES_RELEASED)) != NULL && now_us >= move->until_us) {
        leave(move->vip, now_us);
    }
    while ((move = get_first(copies, COPIES_LEFT)) != NULL && now_us >= move->until_us) {
        /* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): a freed move has left the queue. */
        end_leaving(move->vip);
    }
    return has_marked;
}

/* -- For the update of a VIP ------------------------------------------------- */

/* Sets the member whose flows of VIP this node should copy now. SOURCE may be NULL. */
static void set_source(struct vip *vip, struct peer_copies *source, bool is_counted)
{
    struct vip_copies *own = vip->copies;

    is_counted &= source != NULL;
    if (is_counted) {
        peer_copies_add_address(source, clock_monotonic_us());
    }
    if (own->is_counted) {
        peer_copies_remove_address(own->source);
    }
    own->source = source;
    own->is_counted = is_counted;
}

bool copies_are_taking(const struct vip *vip)
{
    return vip->copies->state == COPIES_TAKING;
}

void copies_forget(struct vip *vip)
{
    if (vip->vips->copies != NULL) {
        enter(vip, COPIES_STANDBY);
        follow_flows(vip, false);
        lasting_flows_forget(vip->vips->copies->lasting, &vip->address);
        set_source(vip, NULL, false);
    }
}

bool copies_follow(struct vip *vip, const struct copies_facts *facts)
{
    const struct catalog_record *record = facts->record;
    struct copies *copies = vip->vips->copies;
    struct vip_copies *own = vip->copies;
    /* Behind BGP each node holds the address, but only the store's holder has its source pool. */
    const bool serves = facts->wants_hold && (!vip->is_bgp || vip->is_assigned);
    const bool is_published = record->service->keeps_connections;

    if (copies == NULL || record->service->is_direct) {
        copies_forget(vip);
        return false;
    }
    if (is_published != own->is_published) {
        own->is_published = is_published;
        lasting_table_set_published(lasting_flows_get_table(copies->lasting), &vip->address,
                                    is_published);
    }
    if (serves && !copies_state_has_flows(own->state)) {
        begin_taking(vip, facts);
    } else if (!serves && (copies_state_has_flows(own->state) || own->is_adopted)) {
        begin_releasing(vip, facts);
    }
    own->is_adopted = false;
    if (serves || facts->gives_way) {
        set_source(vip, NULL, false);
    } else if (!facts->is_mine) {
        const uint64_t id = facts->successor != 0 ? facts->successor : record->holder;

        set_source(vip, copies_get_peer(copies, id), is_published && vip->refusal == NULL);
        own->was_assigned = vip->is_assigned;
        expected_flows_follow(vip, record->service);
    }
    follow_flows(vip,
                 facts->wants_hold || (own->state != COPIES_STANDBY && own->state != COPIES_LEFT));
    follow_entries(vip, record->service);
    /* A node that has the clients already, as after a restart of the daemon, doesn't wait. */
    return own->state == COPIES_TAKING && !vip->is_bgp && !vip->is_held && !facts->attracts;
}

/* A rival that has just sent its last flows is exiting. It would give no further answer, and the
 * patient rules would drop the answers to its resets. */
static void await_rival(struct peer_copies *rival)
{
    const uint64_t now_us = clock_monotonic_us();

    if (rival->settled_revision == EXCHANGE_FINAL && now_us < rival->answered_us + ASKING_MS * MS) {
        return;
    }
    peer_copies_hurry(rival, false);
    peer_copies_await(rival, (struct awaited_answer){.asked_us = now_us + YIELD_MS * MS,
                                                     .until_us = now_us + LATE_FLOWS_MS * MS});
}

void copies_note_member(struct vips *vips, uint64_t id, int interface)
{
    if (vips->copies == NULL) {
        return;
    }
    QUEUE_FOR_EACH(struct peer_copies, peer, &vips->copies->peers.all, link) {
        if ((peer->replaced_on & bit_of(interface)) != 0 && peer->member_id == id) {
            peer->replaced_on &= ~bit_of(interface);
            await_rival(peer);
        }
    }
}

void copies_note_rival(struct vip *vip, uint64_t peer_id)
{
    const struct vip_copies *own = vip->copies;
    struct peer_copies *rival;

    if (own->state == COPIES_SERVING || own->is_adopted) {
        plan_probes(vip);
    }
    rival = own->state == COPIES_SERVING && own->is_published
                ? copies_get_peer(vip->vips->copies, peer_id)
                : NULL;
    if (rival != NULL) {
        await_rival(rival);
    }
}

/* A node that has only yielded may soon have the address back. So it keeps the flows that no other
 * node has copied. */
void copies_note_claim(struct vip *vip, uint64_t peer_id)
{
    struct vip_copies *own = vip->copies;

    if (own->state != COPIES_RELEASING && own->state != COPIES_RELEASED) {
        copies_note_rival(vip, peer_id);
        return;
    }
    plan_probes(vip);
    own->move->has_successor = own->is_published || !vip->is_assigned || own->move->gives_way;
    if (own->state == COPIES_RELEASED && own->move->has_successor) {
        leave(vip, clock_monotonic_us());
    }
}

/* -- For a shutdown ----------------------------------------------------------- */

static bool is_fetching(const struct peer_copies *peer)
{
    return peer->question_us != 0 && peer->question_us + ASKING_MS * MS > clock_monotonic_us();
}

bool copies_are_being_fetched(const struct copies *copies)
{
    QUEUE_FOR_EACH(const struct peer_copies, peer, &copies->peers.all, link) {
        if (is_fetching(peer)) {
            return true;
        }
    }
    return false;
}

bool copies_have_left(const struct copies *copies)
{
    QUEUE_FOR_EACH(const struct peer_copies, peer, &copies->peers.all, link) {
        if (!peer->has_final_flows && is_fetching(peer)) {
            return false;
        }
    }
    return copies->is_final;
}

/* True: a member has fetched this node's last flows, and none that still asks lacks them. */
static bool are_fetched(const struct copies *copies)
{
    QUEUE_FOR_EACH(const struct peer_copies, peer, &copies->peers.all, link) {
        if (peer->has_final_flows) {
            return copies_have_left(copies);
        }
    }
    return false;
}

bool copies_can_carry(const struct vip *vip)
{
    return vip->copies->is_published && vip->copies->state == COPIES_SERVING &&
           vip->plan->service->source != SOURCE_NODE;
}

void copies_prepare_end(const struct vip *vip, struct flow_ending *out)
{
    const struct flow_group *group = vip->copies->state != COPIES_STANDBY
                                         ? find_own_flows(vip->vips->copies, &vip->address)
                                         : NULL;
    const bool keeps_carried = group != NULL && has_conntrackd();
    bool is_copied;

    if (group == NULL) {
        return;
    }
    is_copied = vip->copies->is_published && are_fetched(vip->vips->copies);
    QUEUE_FOR_EACH(const struct lasting, lasting, &group->flows, entry.in_group) {
        const struct flow flow = flow_from_record(&lasting->entry.record);
        const enum ending ending =
            choose_ending(vip->plan->service, &flow, is_copied, keeps_carried);

        if (ending != ENDING_KEEP) {
            flow_ending_delete(out, &flow);
        }
        if (ending == ENDING_RESET) {
            flow_ending_reset(out, &flow,
                              vip->copies->is_published && can_move(vip->plan->service, &flow)
                                  ? choose_ends(lasting, keeps_carried)
                                  : RESET_BOTH);
        }
    }
}
