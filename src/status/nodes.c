#include "status/nodes.h"

#include "rules/traffic/failover.h"
#include "rules/traffic/lease_finding.h"

#include <string.h>
#include <sys/param.h>

static bool has_recent_lease(const struct status_member *member)
{
    return member->lease != NULL && member->lease_age_ms < STATUS_SILENT_MS;
}

/* Returns what the running members hear of the member ID. NODE_UNREACHABLE: none listens for it. */
static enum node_state listen_for(const struct status_facts *facts, int64_t id)
{
    enum node_state best = NODE_UNREACHABLE;

    for (size_t i = 0; i < facts->n_members; i++) {
        const struct status_member *witness = &facts->members[i];

        for (size_t j = 0; has_recent_lease(witness) && j < witness->lease->body.n_heard; j++) {
            const struct lease_silence *heard = &witness->lease->body.heard[j];
            enum node_state state = heard->silent_ms >= LEASE_FRESH_MS ? NODE_UNHEARD
                                    : heard->failing > 0               ? NODE_HEARD_FAILING
                                    : heard->failing == 0              ? NODE_HEARD_SERVING
                                                                       : NODE_HEARD;

            if (heard->member_id == id && state < best) {
                best = state;
            }
        }
    }
    return best;
}

static enum node_state find_state(const struct status_facts *facts,
                                  const struct status_member *member)
{
    enum node_state on_link;

    if (has_recent_lease(member)) {
        return member->lease->body.failure[0] != '\0' ? NODE_CANNOT_SERVE : NODE_REPORTING;
    }
    on_link = listen_for(facts, member->id);
    if (on_link != NODE_UNREACHABLE) {
        return on_link;
    }
    if (member->is_new) {
        return NODE_STARTING;
    }
    return member->is_online && member->is_lease_known ? NODE_STOPPED : NODE_UNREACHABLE;
}

/* True: NODE, which runs, has lost a link of its addresses, or can't serve at all. */
static bool is_off_link(const struct search_node *node)
{
    for (size_t i = 0; i < node->body->n_findings; i++) {
        const struct lease_finding *finding = &node->body->findings[i];

        if (finding->severity != FINDING_WARNING &&
            lease_finding_has_trait(finding, TRAIT_OFF_LINK)) {
            return true;
        }
    }
    return node->state == NODE_CANNOT_SERVE;
}

static int64_t count_own(const struct search_node *node)
{
    if (!node_is_running(node)) {
        return node->state == NODE_HEARD_SERVING || node->state == NODE_HEARD ? node->n_assigned
                                                                              : 0;
    }
    if (is_off_link(node)) {
        return 0;
    }
    return node->body->answered < 0 ? node->n_assigned : node->body->answered;
}

static struct search_node make_node(const struct status_facts *facts,
                                    const struct status_member *member)
{
    struct search_node node = {
        .member = member,
        .name = strcmp(member->name, "none") == 0 ? "this server" : member->name,
        .body = member->lease == NULL ? NULL : &member->lease->body,
        .state = find_state(facts, member),
        .n_assigned = member->n_held + member->n_stranded,
        .n_held = member->n_held,
    };

    /* No holder answers on a link for an address behind BGP. */
    for (size_t i = 0; i < facts->bgp.n; i++) {
        const struct traffic_holding *holding = &facts->bgp.all[i].holding;

        if (holding->member_id == member->id) {
            node.n_assigned--;
            node.n_held -= !holding->is_stranded;
        }
    }
    node.n_own = count_own(&node);
    return node;
}

/* Returns for how many of the addresses of HOLDER the member STAND_IN answers. */
static int64_t count_stood_in(const struct status_facts *facts, const struct search_node *holder,
                              const struct search_node *stand_in, bool *ret_is_failing)
{
    int64_t n = 0;

    *ret_is_failing = false;
    for (size_t i = 0; i < facts->n_members; i++) {
        const struct status_member *witness = &facts->members[i];

        for (size_t j = 0; has_recent_lease(witness) && j < witness->lease->body.n_stand_ins; j++) {
            const struct lease_stand_in *item = &witness->lease->body.stand_ins[j];

            if (item->holder_id == holder->member->id && item->member_id == stand_in->member->id) {
                n = MAX(n, item->addresses);
                *ret_is_failing |= item->failing && !node_is_running(stand_in);
            }
        }
    }
    return n;
}

/* A stand-in for a holder that serves is the one that is cut off, so it doesn't count. */
static void find_stand_ins(const struct status_facts *facts, struct search_node *nodes,
                           struct search_node *holder)
{
    for (size_t i = 0; i < facts->n_members && holder->n_own < holder->n_assigned; i++) {
        bool is_failing;
        int64_t n = count_stood_in(facts, holder, &nodes[i], &is_failing);

        if (n > holder->n_at_stand_in) {
            holder->stand_in = &nodes[i];
            holder->n_at_stand_in = n;
        }
        if (is_failing) {
            holder->failing_stand_in = &nodes[i];
        }
        holder->n_covered += MIN(n, holder->n_assigned - holder->n_covered);
        nodes[i].n_taken += MIN(n, holder->n_assigned);
    }
}

static bool has_route(const struct lease *lease, const struct ip *address)
{
    for (size_t i = 0; i < lease->body.n_routes; i++) {
        if (ip_subnet_contains(&lease->routes[i], address)) {
            return true;
        }
    }
    return false;
}

/* A lease lacks the routes whose interface is missing, down or without a carrier. */
static bool is_on_all_links(const struct search_node *node)
{
    bool is_on = node_is_running(node) && !is_off_link(node);

    for (size_t i = 0; is_on && i < node->body->n_refused; i++) {
        is_on = has_route(node->member->lease, &node->member->lease->refused[i]);
    }
    return is_on;
}

static bool has_node_on_link(const struct status_facts *facts, const struct search_node *nodes)
{
    for (size_t i = 0; i < facts->n_members; i++) {
        if (is_on_all_links(&nodes[i])) {
            return true;
        }
    }
    return false;
}

/* An lbtrafficd serves and stands in without its lbstated. Only the holder, and those that listen for the
 * holder on the link, would hear of that. A leader would give the addresses to any node on the link. */
static void find_unseen_server(const struct status_facts *facts, const struct search_node *nodes,
                               struct search_node *holder)
{
    if ((!nodes_lack_leader(facts) && has_node_on_link(facts, nodes)) ||
        listen_for(facts, holder->member->id) != NODE_UNREACHABLE || is_on_all_links(holder)) {
        return;
    }
    if (!node_has_known_daemon(holder)) {
        holder->unseen_server = holder;
    }
    for (size_t i = 0; i < facts->n_members && holder->unseen_server == NULL; i++) {
        if (!node_has_known_daemon(&nodes[i])) {
            holder->unseen_server = &nodes[i];
        }
    }
}

void nodes_derive(const struct status_facts *facts, struct search_node nodes[MEMBERS_MAX])
{
    for (size_t i = 0; i < facts->n_members; i++) {
        nodes[i] = make_node(facts, &facts->members[i]);
    }
    for (size_t i = 0; i < facts->n_members; i++) {
        find_stand_ins(facts, nodes, &nodes[i]);
        find_unseen_server(facts, nodes, &nodes[i]);
    }
}
