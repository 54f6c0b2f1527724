#include "test/simulation/rules.h"

#include "test/simulation/disk.h"
#include "test/simulation/process.h"

#include <assert.h>
#include <string.h>

#define AFTER_HEALING (UINT64_C(1) << 63) /* A flag in a command. */

/* By index: what the first node that committed the index had there. */
static struct commit {
    struct entry entry;
    raft_term term; /* That node's term at the time. */
    uint64_t state; /* After the entry. */
} commits[ENTRIES_MAX];

static struct {
    raft_index last_index;   /* In COMMITS. */
    raft_index healed_index; /* The first command from after the healing; 0: none yet. */
    uint64_t n_commands;
    uint16_t leaders[ENTRIES_MAX]; /* By term. */
} history;

void rules_reset(void)
{
    memset(&history, 0, sizeof history);
}

uint64_t rules_make_command(void)
{
    return ++history.n_commands | (world.is_healed ? AFTER_HEALING : 0);
}

static unsigned voters_of(const struct raft *raft)
{
    unsigned voters = 0;

    for (unsigned i = 0; i < raft->configuration.n; i++) {
        if (raft->configuration.servers[i].role == RAFT_VOTER) {
            voters |= 1U << (raft->configuration.servers[i].id % 10 - 1);
        }
    }
    return voters;
}

static bool majority_has(unsigned voters, raft_index index, const struct entry *entry)
{
    int n = 0;

    for (unsigned i = 0; i < world.n_nodes; i++) {
        n += (voters >> i & 1) != 0 && disk_has(&world.nodes[i], index, entry);
    }
    return n > __builtin_popcount(voters) / 2;
}

static void add_commit(const struct node *node, const struct raft_entry *entry)
{
    const struct raft *raft = &node->process->raft;
    raft_index index = ++history.last_index;
    struct commit *commit = &commits[index];

    assert(index < ENTRIES_MAX);
    TRACE(node, "commits %llu^%llu", index, entry->term);
    entry_pack(entry, 1, &commit->entry);
    commit->term = raft->current_term;
    commit->state = commits[index - 1].state;
    if (entry->type == RAFT_COMMAND) {
        commit->state = entry_apply(commit->state, &entry->buf);
        if (history.healed_index == 0 && (entry_pack_word(&entry->buf) & AFTER_HEALING) != 0) {
            history.healed_index = index;
        }
    }
    /* One step can commit the entry and change the voters, in either order. */
    if (!majority_has(node->process->voters, index, &commit->entry) &&
        !majority_has(voters_of(raft), index, &commit->entry)) {
        world_fail("unflushed entry: node %llu commits %llu^%llu, which no majority has on disk",
                   raft->id, index, entry->term);
    }
}

static void check_commit(const struct node *node, raft_index index)
{
    const struct raft *raft = &node->process->raft;
    const struct raft_entry *entry = logGet(LOG_OF(raft), index);
    struct entry packed;

    if (entry == NULL) {
        if (index > logSnapshotIndex(LOG_OF(raft)) || index > history.last_index) {
            world_fail("lost entry: node %llu commits %llu, but doesn't have it", raft->id, index);
        }
    } else if (index > history.last_index) {
        add_commit(node, entry);
    } else {
        entry_pack(entry, 1, &packed);
        if (!entry_equals(&packed, &commits[index].entry)) {
            world_fail("different entries: node %llu commits %llu^%llu instead of %llu^%llu",
                       raft->id, index, entry->term, index, commits[index].entry.term);
        }
    }
}

static void check_state(const struct process *process)
{
    const struct raft *raft = &process->raft;
    raft_index snapshot = logSnapshotIndex(LOG_OF(raft));

    if (raft->last_applied > history.last_index ||
        process->state != commits[raft->last_applied].state) {
        world_fail("different entries: node %llu has a wrong state at %llu", raft->id,
                   raft->last_applied);
    }
    if (snapshot > history.last_index ||
        (snapshot > 0 && logTermOf(LOG_OF(raft), snapshot) != commits[snapshot].entry.term)) {
        world_fail("different entries: node %llu has a wrong snapshot at %llu", raft->id, snapshot);
    }
}

static void check_leader(const struct raft *raft)
{
    raft_term term = raft->current_term;
    raft_index index = history.last_index;

    assert(term < ENTRIES_MAX);
    if (history.leaders[term] != 0 && history.leaders[term] != raft->id) {
        world_fail("two leaders: nodes %u and %llu in term %llu", history.leaders[term], raft->id,
                   term);
    }
    history.leaders[term] = (uint16_t)raft->id;
    /* A leader that was replaced and doesn't know it lacks the entries of its successors. */
    while (commits[index].term > term) {
        index--;
    }
    if (index > logSnapshotIndex(LOG_OF(raft)) &&
        logTermOf(LOG_OF(raft), index) != commits[index].entry.term) {
        world_fail("lost entry: node %llu leads term %llu without the committed %llu^%llu",
                   raft->id, term, index, commits[index].entry.term);
    }
}

static void trace_voters(const struct node *node, unsigned voters)
{
    char text[NODES_MAX + 1] = "";

    for (unsigned i = 0; i < world.n_nodes; i++) {
        text[i] = (char)((voters >> i & 1) != 0 ? '1' + i : '-');
    }
    TRACE(node, "has the voters %s at %llu", text, logLastIndex(LOG_OF(&node->process->raft)));
}

bool rules_check(const struct node *node)
{
    struct process *process = node->process;
    const struct raft *raft = &process->raft;
    raft_term led_term = raft->state == RAFT_LEADER ? raft->current_term : 0;
    unsigned voters = voters_of(raft);
    bool has_changed = led_term != process->led_term || voters != process->voters;

    if (voters != process->voters) {
        trace_voters(node, voters);
    }
    if (led_term != process->led_term) {
        TRACE(node, "%s in term %llu", led_term != 0 ? "leads" : "steps down", raft->current_term);
        world.counts[COUNT_ELECTIONS] += led_term != 0;
        world.counts[COUNT_QUICK_ELECTIONS] +=
            led_term != 0 && world.now_ms < world.leader_gone_ms + ELECTION_MS / 2;
    }
    while (process->checked_index < raft->commit_index && !world.has_failed) {
        check_commit(node, ++process->checked_index);
    }
    check_state(process);
    if (led_term != 0) {
        check_leader(raft);
    }
    if (raft->state == RAFT_UNAVAILABLE) {
        world_fail("crash: the Raft of node %llu has shut down", raft->id);
    }
    process->led_term = led_term;
    process->voters = voters;
    return led_term != 0 && has_changed;
}

bool rules_have_converged(const struct node *leader)
{
    const struct raft *raft = &leader->process->raft;
    bool have = history.healed_index != 0 && raft->state == RAFT_LEADER;

    for (unsigned i = 0; have && i < raft->configuration.n; i++) {
        const struct node *node = world_find(raft->configuration.servers[i].id);

        have = raft->configuration.servers[i].role == RAFT_SPARE ||
               (node != NULL && node->process != NULL &&
                node->process->raft.last_applied >= history.healed_index &&
                node->process->voters == leader->process->voters);
    }
    return have;
}
