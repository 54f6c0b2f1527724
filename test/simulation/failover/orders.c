#include "test/simulation/failover/orders.h"

#include "test/simulation/failover/clients.h"
#include "test/simulation/failover/daemon.h"
#include "test/simulation/failover/faults.h"
#include "test/simulation/failover/leader.h"
#include "test/simulation/failover/moves.h"
#include "test/simulation/failover/rules.h"
#include "test/simulation/failover/staging.h"
#include "test/simulation/failover/store.h"
#include "test/simulation/failover/survival.h"

static const struct address *random_address(void)
{
    return &world.addresses[random_below(world.n_addresses)];
}

static struct node *random_node(void)
{
    return &world.nodes[random_below(world.n_nodes)];
}

static void choose_keys(const struct address *address, struct record *record)
{
    const struct address *other = random_address();

    record->with = other != address && random_percent(25) ? other : NULL;
    record->prefers = random_percent(10) ? random_node() : NULL;
}

static void write_record(const char *order, const struct address *address, struct record record)
{
    struct state state = *store_head();

    TRACE("== %s; %s%s%s%s%s", order, address->text, record.with == NULL ? "" : " with ",
          record.with == NULL ? "" : record.with->text, record.prefers == NULL ? "" : " prefers ",
          record.prefers == NULL ? "" : record.prefers->name);
    world_count(order);
    rules_note_change();
    record.revision = state.revision + 1;
    state.records[address->index] = record;
    store_commit(&state);
}

static void create(const struct address *address)
{
    struct record record = {.exists = true};

    choose_keys(address, &record);
    record.has_wrong_backend = !address->is_floating && random_percent(15);
    if (world.has_one_group) {
        record =
            (struct record){.exists = true, .with = address->index > 0 ? world.addresses : NULL};
    }
    record.stage = staging_get_stage();
    write_record("order: create", address, record);
    moves_allow(address);
}

void orders_create_records(void)
{
    FOR_ADDRESSES(address) {
        if (store_has_quorum() && (address->index == 0 || random_percent(85))) {
            create(address);
        }
    }
}

static void edit(const struct address *address)
{
    struct record record = *store_record(address);

    if (!record.exists) {
        create(address);
    } else if (random_percent(15)) {
        moves_allow(address);
        clients_abandon_all(address);
        write_record("order: delete", address, (struct record){0});
    } else if (random_percent(25)) {
        moves_allow(address);
        choose_keys(address, &record);
        write_record("order: change the ties", address, record);
        moves_allow(address);
    } else if (!address->is_floating && (record.has_wrong_backend || random_percent(50))) {
        record.has_wrong_backend = !record.has_wrong_backend;
        write_record(record.has_wrong_backend ? "order: set a wrong backend"
                                              : "order: repair a backend",
                     address, record);
    } else {
        write_record("order: edit the description", address, record);
    }
}

/* The last member with a vote can't be evacuated. */
static void evacuate_or_restore(const struct node *node)
{
    struct state state = *store_head();
    bool evacuates = !state.is_evacuated[node->index];
    const char *order = evacuates ? "order: evacuate" : "order: restore";
    unsigned n_left = 0;

    state.is_evacuated[node->index] = evacuates;
    FOR_NODES(other) {
        n_left += !state.is_evacuated[other->index];
    }
    if (n_left > 0) {
        TRACE("== %s; %s", order, node->name);
        world_count(order);
        rules_note_change();
        moves_count_faults(node, evacuates ? 1 : -1);
        store_commit(&state);
    }
}

static void rebalance(void)
{
    TRACE("== order: rebalance");
    world_count("order: rebalance");
    rules_note_change();
    FOR_ADDRESSES(address) {
        moves_allow(address);
    }
    leader_rebalance();
}

/* True: nothing keeps the group of ADDRESS from TAKER, or from all other nodes if that is NULL. */
static bool can_move(const struct address *address, const struct node *taker)
{
    bool can = staging_get_stage() == STAGE_NONE &&
               (taker == NULL ? world.n_nodes > 1 : !taker->only_votes);

    FOR_GROUP(tied, store_head(), address) {
        can &= store_record(tied)->prefers == NULL && !store_record(tied)->has_wrong_backend;
    }
    return can;
}

void orders_move_one(void)
{
    const struct address *address = random_address();
    const struct node *taker = random_percent(70) ? random_node() : NULL;
    const int64_t former_id = store_record(address)->holder.member_id;
    const bool is_calm = rules_are_calm() && faults_count() == 0;
    const struct node *holder;
    struct error error;

    if (!store_has_quorum() || !store_record(address)->exists) {
        return;
    }
    TRACE("== order: move; %s to %s", address->text, taker == NULL ? "any node" : taker->name);
    if (leader_move(address, taker, &error) != ERROR_NONE) {
        TRACE("the leader refuses: %s", error.message);
        world_count("refused orders to move");
        if (is_calm && can_move(address, taker)) {
            world_fail("wrong order: the leader refuses a move: %s", error.message);
        }
        return;
    }
    world_count("order: move");
    holder = world_find_node(store_record(address)->holder.member_id);
    if (staging_get_stage() != STAGE_NONE || holder == NULL ||
        (taker != NULL ? holder != taker : holder->id == former_id) ||
        (holder->id != former_id && store_head()->is_evacuated[holder->index])) {
        world_fail("wrong order: the leader accepts a move of %s", address->text);
    }
    /* The leader learns of a shutdown only after the node has published its last flows. */
    if (holder != NULL && holder->id != former_id && lbtrafficd_is_shutting_down(holder)) {
        world_count("moves to a node that shuts down");
        survival_end_fault(survival_begin_fault(FAULT_DOUBLE));
    }
    rules_note_change();
    moves_note_order(address, is_calm);
}

void orders_give_one(void)
{
    unsigned choice = random_below(10);

    if (world.has_staging && random_percent(50)) {
        staging_give_order();
        return;
    }
    if ((world.has_moves || world.has_staging) && random_percent(world.has_moves ? 50 : 20)) {
        orders_move_one();
        return;
    }
    if (!store_has_quorum()) {
        return;
    }
    if (choice < 6) {
        edit(random_address());
    } else if (choice < 9) {
        evacuate_or_restore(random_node());
    } else {
        rebalance();
    }
}
