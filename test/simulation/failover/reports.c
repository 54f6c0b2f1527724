#include "test/simulation/failover/reports.h"

#include "rules/traffic/finding.h"
#include "rules/traffic/traffic_body.h"
#include "test/simulation/failover/bgp.h"
#include "test/simulation/failover/daemon.h"
#include "test/simulation/failover/faults.h"
#include "test/simulation/failover/kernel.h"
#include "test/simulation/failover/leader.h"
#include "test/simulation/failover/store.h"
#include "test/simulation/failover/trials.h"
#include "test/simulation/failover/wire.h"

#include <string.h>

#define REPORTED_MS 20000
#define RETESTED_MS 10000 /* After a move, the self-test begins anew on other nodes. */

static struct {
    int64_t member_id;
    uint64_t since_ms;
} holders[ADDRESSES_MAX];

static const struct lease *leases[NODES_MAX]; /* Of the current check. NULL: it has no fresh one. */

/* ADDRESS is "" for a finding of the whole node. NULL: there is none. */
static const struct lease_finding *find_finding(const struct node *node, const char *address,
                                                enum finding_topic topic)
{
    const struct lease *lease = leases[node->index];

    for (size_t i = 0; lease != NULL && i < lease->body.n_findings; i++) {
        const struct lease_finding *finding = &lease->body.findings[i];

        if (strcmp(finding->topic, finding_topic_name(topic)) == 0 &&
            strcmp(finding->address, address) == 0) {
            return finding;
        }
    }
    return NULL;
}

static bool has_finding(const struct node *node, const char *address, enum finding_topic topic)
{
    return find_finding(node, address, topic) != NULL;
}

static bool has_dead_bond_link(const struct node *node)
{
    return kernel_has_bond_fault(node, 0) || kernel_has_bond_fault(node, 1);
}

static bool has_lost_one_uplink(const struct node *node)
{
    return world.n_uplinks == 2 && bgp_can_talk(node, 0) != bgp_can_talk(node, 1) &&
           bgp_was_listed(node, bgp_can_talk(node, 0) ? 1 : 0);
}

/* A lease omits the findings of an address that the node has yielded, because no clients come for it. */
static bool has_yielded(const struct node *node, const struct address *address)
{
    bool has_stand_in = false;

    FOR_NODES(other) {
        has_stand_in |= other != node && lbtrafficd_answers_for(other, address);
    }
    return has_stand_in && store_record(address)->holder.member_id == node->id &&
           !lbtrafficd_answers_for(node, address);
}

/* Another fault may end the node's link, or leave its addresses at a stand-in. */
static bool hides_silent_gateway(const struct node *node)
{
    bool hides = false;

    FOR_ADDRESSES(address) {
        hides |= wire_router(address->link)->ignores[node->index] &&
                 store_record(address)->exists &&
                 !has_finding(node, address->text, FINDING_ROUTER) && !has_yielded(node, address);
    }
    return hides && faults_count() == 1;
}

/* Returns what is wrong with the lease of NODE, or NULL. */
static const char *judge_node(const struct node *node)
{
    if (has_dead_bond_link(node) && !has_finding(node, "", FINDING_LINK)) {
        return "the dead link of its bond";
    }
    if (has_lost_one_uplink(node) && !has_finding(node, "", FINDING_OFFER)) {
        return "its lost uplink";
    }
    if (hides_silent_gateway(node)) {
        return "its silent gateway";
    }
    return NULL;
}

/* Some node must be a client of another one. */
static bool is_tested(const struct address *address)
{
    unsigned n_willing = 0;

    FOR_NODES(node) {
        n_willing += !node->only_votes && !store_head()->is_evacuated[node->index];
    }
    return address->is_checked && store_record(address)->exists && n_willing > 1;
}

static bool fails_self_test(const struct address *address)
{
    bool fails = false;

    FOR_NODES(node) {
        fails |= has_finding(node, address->text, FINDING_SELF_TEST);
    }
    return fails;
}

static bool check_missing(bool is_overdue)
{
    FOR_NODES(node) {
        const char *missing = leases[node->index] == NULL ? NULL : judge_node(node);

        if (missing != NULL && is_overdue) {
            world_fail("missing finding: %s doesn't report %s", node->name, missing);
        }
        if (missing != NULL) {
            return false;
        }
    }
    FOR_ADDRESSES(address) {
        if (trials_are_filtered && faults_count() == 1 && is_tested(address) &&
            !fails_self_test(address)) {
            if (is_overdue && world.now_ms >= holders[address->index].since_ms + RETESTED_MS) {
                world_fail("missing finding: no self-test of %s fails", address->text);
            }
            return false;
        }
    }
    return true;
}

/* While no health is stored, a node also tries the port of a wrong backend, whose clients do fail. */
static bool has_false_self_test(const struct node *node, const struct address *address)
{
    const struct lease_finding *finding = find_finding(node, address->text, FINDING_SELF_TEST);

    return finding != NULL &&
           !(store_record(address)->has_wrong_backend && strstr(finding->cause, "tcp/81") != NULL);
}

static bool check_false(bool is_overdue)
{
    FOR_NODES(node) {
        const char *subject = has_finding(node, "", FINDING_LINK) ||
                                      has_finding(node, "", FINDING_OFFER) ||
                                      has_finding(node, "", FINDING_ROUTER)
                                  ? "a link"
                                  : NULL;

        FOR_ADDRESSES(address) {
            subject = has_false_self_test(node, address) ||
                              has_finding(node, address->text, FINDING_ROUTER)
                          ? address->text
                          : subject;
        }
        if (subject != NULL && is_overdue) {
            world_fail("false finding: %s reports a fault of %s", node->name, subject);
        }
        if (subject != NULL) {
            return false;
        }
    }
    return true;
}

void reports_reset(void)
{
    memset(holders, 0, sizeof holders);
}

bool reports_check(uint64_t quiet_ms)
{
    bool is_overdue = quiet_ms >= REPORTED_MS + world.hold_ms;

    FOR_NODES(node) {
        leases[node->index] = leader_get_lease(node);
    }
    FOR_ADDRESSES(address) {
        if (holders[address->index].member_id != store_record(address)->holder.member_id) {
            holders[address->index].member_id = store_record(address)->holder.member_id;
            holders[address->index].since_ms = world.now_ms;
        }
    }
    return faults_count() == 0 ? check_false(is_overdue) : check_missing(is_overdue);
}
