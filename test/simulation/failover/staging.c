#include "test/simulation/failover/staging.h"

#include "test/simulation/failover/daemon.h"
#include "test/simulation/failover/facts.h"
#include "test/simulation/failover/faults.h"
#include "test/simulation/failover/kernel.h"
#include "test/simulation/failover/moves.h"
#include "test/simulation/failover/rules.h"
#include "test/simulation/failover/status.h"
#include "test/simulation/failover/watch.h"

#include <string.h>

/* The default times of keepalived. */
#define MASTER_DOWN_MS 3600
#define REPEAT_MS      5000

/* In a calm cluster, these rules must hold so long after the program has taken or released the addresses. */
#define GIVEN_MS     50
#define TAKEN_MS     300
#define TAKEN_FAR_MS 1500
#define FURTHER_MS   1000 /* For each further address, because the probes share the rate of ARP. */

/* From these times on, a rule must hold after any faults. */
#define ONE_OWNER_MS 15000
#define FOLLOWED_MS  20000

#define LEARNT_MS 50 /* A node has released an address so long after it has read the stage. */

static struct staging {
    enum stage stage;
    bool runs;
    struct node *owner;
    uint64_t due_ms; /* Of the next announcements, or without an owner of the failover. 0: never. */

    /* The last change of the owner. */
    uint64_t changed_ms;
    unsigned n_changes;
    const struct node *former;
    bool was_calm;

    /* When that node's records last didn't have the stage `true`. */
    uint64_t unstaged_ms[ADDRESSES_MAX][NODES_MAX];
    bool was_unstaged; /* The records have had another stage than `true`. */
} own;

enum stage staging_get_stage(void)
{
    return own.stage;
}

const struct node *staging_get_owner(void)
{
    return own.owner;
}

bool staging_holds_back(void)
{
    return own.runs || own.stage == STAGE_TRUE;
}

static bool has_daemon(const struct node *machine)
{
    return machine != NULL && machine->index < world.n_nodes && !machine->only_votes;
}

/* -- The program ----------------------------------------------------------- */

static void announce(void)
{
    FOR_ADDRESSES(address) {
        if (!own.owner->is_stalled) {
            wire_announce(own.owner, address);
        }
    }
}

/* OWNER may be NULL. */
static void set_owner(struct node *owner)
{
    struct node *former = own.owner;

    TRACE("== the other program has the addresses on %s", owner == NULL ? "none" : owner->name);
    own.was_calm = rules_are_calm() && faults_count() == 0;
    if (own.was_calm && own.stage == STAGE_YIELD && (former == NULL) != (owner == NULL)) {
        world_count(owner != NULL ? "calm give-backs" : "calm take-overs");
    }
    own.changed_ms = world.now_ms;
    own.former = former;
    own.owner = owner;
    own.due_ms = !own.runs ? 0 : world.now_ms + (owner == NULL ? MASTER_DOWN_MS : REPEAT_MS);
    rules_note_change();
    own.n_changes = rules_count_changes();
    FOR_NODES(node) {
        if (node == former || node == owner) {
            kernel_note_addresses(node);
        }
    }
    if (owner != NULL) {
        announce();
    }
}

/* NULL: the chosen machine is off. The guide advises the node that has the addresses. */
static struct node *choose_machine(void)
{
    struct node *holder = world_find_node(store_record(world.addresses)->holder.member_id);
    struct node *machine = &world.nodes[random_below(world.n_nodes + (world.n_nodes < NODES_MAX))];

    machine = holder != NULL && holder != own.owner && random_percent(40) ? holder : machine;
    return machine->has_power ? machine : NULL;
}

void staging_reset(void)
{
    if (!world.has_staging) {
        return;
    }
    if (world.n_nodes < NODES_MAX) {
        struct node *far = &world.nodes[world.n_nodes];

        *far = (struct node){.index = world.n_nodes, .name = "far", .has_power = true};
        for (unsigned link = 0; link < world.n_links; link++) {
            *wire_port(far, link) =
                (struct port){.link = link, .mac = {{2, 2, 0, 0, (uint8_t)link, 1}}};
        }
    }
    own.stage = STAGE_TRUE;
    own.runs = true;
    set_owner(choose_machine());
}

void staging_close(void)
{
    own = (struct staging){0};
}

void staging_tick(void)
{
    if (own.owner != NULL && !own.owner->has_power) {
        set_owner(NULL);
    } else if (own.due_ms != 0 && world.now_ms >= own.due_ms && own.owner == NULL) {
        struct node *machine = choose_machine();

        if (machine != NULL) {
            set_owner(machine);
        }
    } else if (own.due_ms != 0 && world.now_ms >= own.due_ms) {
        own.due_ms = 0;
        announce();
    }
    FOR_ADDRESSES(address) {
        if (staging_holds_back()) {
            moves_allow(address);
        }
    }
}

/* -- Orders ---------------------------------------------------------------- */

static void set_stage(const char *order, enum stage stage)
{
    struct state state = *store_head();

    if (!store_has_quorum()) {
        return;
    }
    TRACE("== %s", order);
    world_count(order);
    rules_note_change();
    own.stage = stage;
    own.was_unstaged |= stage != STAGE_TRUE;
    FOR_ADDRESSES(address) {
        if (state.records[address->index].exists) {
            state.records[address->index].stage = stage;
            state.records[address->index].revision = state.revision + 1;
        }
    }
    store_commit(&state);
}

static void run_program(const char *order, bool runs)
{
    world_count(order);
    own.runs = runs;
    set_owner(runs ? choose_machine() : NULL);
}

/* Unlike lbctl, it sets the final stage without a wait. */
void staging_give_order(void)
{
    const unsigned choice = random_below(10);

    if (own.stage != STAGE_YIELD && choice < 7) {
        set_stage(own.stage == STAGE_TRUE ? "order: begin a take-over" : "order: begin a give-back",
                  STAGE_YIELD);
    } else if (own.stage == STAGE_NONE || (own.stage == STAGE_YIELD && choice < 2)) {
        set_stage("order: set the stage true", STAGE_TRUE);
    } else if (own.runs && choice < 8) {
        run_program("order: stop the other program", false);
    } else if (own.runs) {
        run_program("order: move the other program", true);
    } else if (choice < 6) {
        set_stage("order: end a take-over", STAGE_NONE);
    } else {
        run_program("order: start the other program", true);
    }
}

/* -- Rules ----------------------------------------------------------------- */

static bool is_used_by(const struct node *node, const struct address *address)
{
    return facts_attracts(node, address) ||
           (process_is_awake(&node->lbtrafficd) && kernel_serves(node, address));
}

/* A node that has missed the stage, or has no records, may go on serving. */
static void check_unused(const struct node *node, const struct address *address)
{
    uint64_t *unstaged_ms = &own.unstaged_ms[address->index][node->index];

    if (own.was_unstaged && (!process_is_awake(&node->lbtrafficd) || watch_revision(node) == 0 ||
                             watch_record(node, address)->stage != STAGE_TRUE)) {
        *unstaged_ms = world.now_ms;
    } else if (is_used_by(node, address) && world.now_ms > *unstaged_ms + LEARNT_MS) {
        world_fail("staged answer: %s uses %s", node->name, address->text);
    }
}

/* True: the cluster was calm when the owner changed, and nothing else has happened since. */
static bool is_undisturbed(void)
{
    return own.was_calm && rules_count_changes() == own.n_changes;
}

static bool check_given(const struct node *node, const struct address *address)
{
    if (!facts_attracts(node, address) || own.owner->is_stalled || watch_revision(node) == 0 ||
        watch_record(node, address)->stage == STAGE_NONE ||
        (node != own.owner &&
         !wire_connects(wire_port(node, address->link), wire_port(own.owner, address->link)))) {
        return true;
    }
    if (is_undisturbed() ? world.now_ms > own.changed_ms + GIVEN_MS
                         : rules_have_waited(ONE_OWNER_MS)) {
        world_fail("two owners: %s answers for %s, which the other program has on %s", node->name,
                   address->text, own.owner->name);
    }
    return false;
}

static void check_neighbours(const struct address *address)
{
    const struct wire *wire = &wires[address->link];

    for (unsigned i = 0; i < wire->n_hosts && world.now_ms > own.changed_ms + GIVEN_MS; i++) {
        if (wire->hosts[i].entries[address->index] != own.owner) {
            world_fail("two owners: %s doesn't send %s to the other program", wire->hosts[i].name,
                       address->text);
        }
    }
}

static bool check_followed(const struct address *address)
{
    if (!has_daemon(own.owner) || faults_count() > 0 ||
        store_record(address)->holder.member_id == own.owner->id) {
        return true;
    }
    if (rules_have_waited(FOLLOWED_MS)) {
        world_fail("wrong record: the other program has %s on %s, which isn't its holder",
                   address->text, own.owner->name);
    }
    return false;
}

static void check_taken(const struct address *address)
{
    const struct node *answerer = facts_find_answerer(wire_router(address->link), address);
    const bool is_local = has_daemon(own.former);
    const unsigned limit_ms =
        is_local ? TAKEN_MS : TAKEN_FAR_MS + FURTHER_MS * (world.n_addresses - 1);

    if (is_local && answerer != NULL && answerer != own.former) {
        world_fail("wrong take-over: %s serves %s, which the other program has had on %s",
                   answerer->name, address->text, own.former->name);
    } else if (answerer == NULL && world.now_ms > own.changed_ms + limit_ms) {
        world_fail("wrong take-over: no node answers for %s in time", address->text);
    }
}

bool staging_check(void)
{
    bool holds = true;

    FOR_ADDRESSES(address) {
        if (!world.has_staging || !store_record(address)->exists) {
            continue;
        }
        FOR_NODES(node) {
            check_unused(node, address);
            holds &= own.owner == NULL || check_given(node, address);
        }
        holds &= check_followed(address);
        if (is_undisturbed() && own.owner != NULL) {
            check_neighbours(address);
        } else if (is_undisturbed() && !staging_holds_back() && own.former != NULL) {
            check_taken(address);
        }
    }
    return holds;
}

bool staging_check_status(void)
{
    const char *wanted = own.owner != NULL ? "other" : staging_holds_back() ? "nobody" : "lbstate";
    struct verdict verdict;

    if (own.stage == STAGE_NONE || faults_count() > 0 || !store_has_quorum()) {
        return true;
    }
    verdict = status_of_leader();
    FOR_ADDRESSES(address) {
        const char *said = verdict.answered_by[address->index];

        if (!store_record(address)->exists || (said != NULL && strcmp(said, wanted) == 0)) {
            continue;
        }
        if (rules_have_waited(FOLLOWED_MS)) {
            world_fail("wrong owner: the status says that %s has %s, and not %s",
                       said == NULL ? "no stage" : said, address->text, wanted);
        }
        return false;
    }
    return true;
}
