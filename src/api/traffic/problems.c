#include "api/traffic/problems.h"

#include "api/traffic/problem_cluster.h"
#include "api/traffic/problem_evacuation.h"
#include "api/traffic/problem_offers.h"
#include "api/traffic/problem_self_tests.h"
#include "api/traffic/problem_ties.h"
#include "api/traffic/problem_unassigned.h"
#include "store/schema.h"

#include <inttypes.h>
#include <string.h>
#include <sys/param.h>

#define SEE_LOG "See `journalctl -u lbtrafficd` on %s"

/* Gives PROBLEM, which may be NULL, the addresses of NODE. */
static void add_holdings(struct problem_search *search, struct traffic_problem *problem,
                         const struct search_node *node, bool only_stranded)
{
    struct traffic_holdings holdings = {0};

    if (problem == NULL || search->rv != ERROR_NONE) {
        return;
    }
    search->rv = traffic_places_of_member(search->tx, node->stored->id, only_stranded,
                                          PROBLEM_PLACES_MAX, &holdings, search->error);
    for (size_t i = 0; i < holdings.n; i++) {
        search_add_place(search, problem, &holdings.all[i].place);
    }
    problem->n_addresses +=
        node->n_assigned - (only_stranded ? node->n_held : 0) - (int64_t)holdings.n;
}

/* -- One member ------------------------------------------------------------ */

/* Like search_add() for a fault of the holder NODE. An error is uncertain if a member may stand in. */
static struct traffic_problem *add_fault(struct problem_search *search,
                                         enum problem_severity severity, const char *topic,
                                         const struct search_node *node, const char *cause,
                                         const char *remedy)
{
    if (severity == PROBLEM_ERROR && node->unseen_stand_in != NULL) {
        severity = PROBLEM_UNKNOWN;
        cause = search_say(search, "%s. It is unknown whether %s, which sends no report, stands in",
                           cause, node->unseen_stand_in->name);
    }
    return search_add(search, severity, topic, node, cause, remedy);
}

/* The holder NODE doesn't serve N of its addresses, and no stand-in is known to. */
static void count_unheld(struct problem_search *search, const struct search_node *node, int64_t n)
{
    if (node->unseen_stand_in != NULL) {
        search->request->problems.n_unknown += n;
    } else {
        search->request->problems.n_unheld += n;
    }
}

/* Adds a problem that concerns all addresses of NODE. If it serves none, it is a warning. */
static void add_for_all(struct problem_search *search, enum problem_severity severity,
                        const char *topic, struct search_node *node, const char *cause,
                        const char *remedy)
{
    if (severity == PROBLEM_WARNING || node->n_assigned == 0 || node->is_idle) {
        search_add(search, node->replaces ? severity : PROBLEM_WARNING, topic, node, cause, remedy);
    } else {
        add_holdings(search, add_fault(search, severity, topic, node, cause, remedy), node, false);
        node->is_explained = true;
        node->fails_all = true;
    }
}

static const char *start_remedy(struct problem_search *search, const struct search_node *node)
{
    if (node->seen->is_online) {
        return search_say(search, "Run `systemctl restart lbtrafficd` on %s, and see its log",
                          node->name);
    }
    return search_say(search, "Start %s, or repair its network", node->name);
}

/* Only a member that answers can say that it has never had an lbtrafficd. */
static size_t count_with_traffic(const struct problem_search *search)
{
    size_t n = 0;

    for (size_t i = 0; i < search->n_nodes; i++) {
        n += !search->nodes[i].seen->never_had_traffic || !search->nodes[i].seen->is_online;
    }
    return n;
}

/* NODE has never had an lbtrafficd. Beside a single node, its vote is of no use. */
static const char *install_remedy(struct problem_search *search, const struct search_node *node)
{
    const char *install =
        search_say(search, "Install lbstate-traffic on %s, and start lbtrafficd", node->name);

    if (search->n_nodes != 2 || count_with_traffic(search) != 1) {
        return install;
    }
    return search_say(search,
                      "%s. If %s only votes, run `lbctl cluster remove %s` instead: its failure "
                      "would stop writes",
                      install, node->name, node->name);
}

/* NODE is online and has no address, and its lbtrafficd doesn't run. */
static void check_missing_daemon(struct problem_search *search, const struct search_node *node)
{
    /* Failover takes two members with lbtrafficd. Further ones may be there only to vote. */
    if (node->seen->never_had_traffic && count_with_traffic(search) >= 2) {
        return;
    }
    search_add(
        search, PROBLEM_WARNING, TOPIC_MEMBER, node,
        search_say(search, "lbtrafficd doesn't run on %s, which can't take addresses", node->name),
        node->seen->never_had_traffic
            ? install_remedy(search, node)
            : search_say(search, "%s. For a member that only votes, see doc/how-to/members.md",
                         start_remedy(search, node)));
}

/* Returns false if NODE isn't known to answer for any address. */
static bool check_presence(struct problem_search *search, struct search_node *node)
{
    struct traffic_problems *problems = &search->request->problems;
    int64_t n_uncovered = node->n_assigned - node->n_covered;
    const char *cause;

    if (node->is_running && node->body->failure[0] != '\0') {
        count_unheld(search, node, n_uncovered);
        add_for_all(
            search, PROBLEM_ERROR, TOPIC_HOLDER, node,
            search_say(search, "%s can serve no address: %s", node->name, node->body->failure),
            search_say(search, "Correct that; `lbtrafficd --check` on %s tests the host",
                       node->name));
        return false;
    }
    if (node->is_running || node->is_heard) {
        return true;
    }
    if (n_uncovered == 0) {
        if (node->seen->is_online && node->seen->is_lease_known) {
            check_missing_daemon(search, node);
        }
        return false;
    }
    if (node->seen->is_new && !node->is_unheard) {
        problems->n_unknown += n_uncovered;
        add_for_all(search, PROBLEM_UNKNOWN, TOPIC_START, node,
                    search_say(search, START_CAUSE, node->name), START_REMEDY);
        return false;
    }
    if (node->is_unheard) {
        cause = search_say(search, "The holder, %s, doesn't answer on the link", node->name);
    } else if (node->seen->is_online && node->seen->is_lease_known) {
        cause = search_say(search, "lbtrafficd is silent on the holder, %s", node->name);
    } else if (node->n_held == 0) {
        cause = search_say(search, "The holder, %s, is lost, and no other member can take over",
                           node->name);
    } else {
        problems->n_unknown += n_uncovered;
        add_for_all(
            search, PROBLEM_UNKNOWN, TOPIC_HOLDER, node,
            search_say(search,
                       "It is unknown whether the holder, %s, serves: it sends no report, and no "
                       "lbtrafficd in reach listens for it on the link",
                       node->name),
            search_say(search, "Run `lbctl status` on %s", node->name));
        return false;
    }
    count_unheld(search, node, n_uncovered);
    add_for_all(search, PROBLEM_ERROR, TOPIC_HOLDER, node, cause, start_remedy(search, node));
    return false;
}

/* Refusals with the same reason get the same words, so that they share a problem. */
static const char *describe_refusal(struct problem_search *search, const struct search_node *node,
                                    const struct lease_refusal *refusal)
{
    for (size_t i = 0; i < node->body->n_refused; i++) {
        const struct lease_refusal *other = &node->body->refused[i];

        if (other != refusal && strcmp(other->reason, refusal->reason) == 0) {
            return search_say(search, "%s refuses the address: %s", node->name, refusal->reason);
        }
    }
    return search_say(search, "%s refuses %s: %s", node->name, refusal->address, refusal->reason);
}

static void check_refusals(struct problem_search *search, struct search_node *node)
{
    const char *remedy =
        search_say(search, "Correct that; `lbtrafficd --check` on %s tests the host", node->name);

    for (size_t i = 0; i < node->body->n_refused; i++) {
        const struct lease_refusal *refusal = &node->body->refused[i];
        const struct routed_address *routed = search_find_routed(search, refusal->address);
        const struct traffic_holding *holding = search_find_named(search, refusal->address);
        bool holds = routed == NULL && holding != NULL && holding->member_id == node->stored->id &&
                     !node->is_covered;

        /* A service that fails also has a finding, unless that didn't fit into the lease. */
        if (routed != NULL) {
            const struct lease_finding finding = {.address = refusal->address,
                                                  .topic = FINDING_OFFER,
                                                  .severity = FINDING_UNFIT,
                                                  .cause = describe_refusal(search, node, refusal),
                                                  .remedy = remedy};

            problem_offers_add_finding(search, node, &finding, routed);
        } else if (holding != NULL &&
                   (!refusal->by_check ||
                    (holds &&
                     !lease_is_unfit(node->seen->lease, &node->seen->lease->refused[i])))) {
            search_add_place(search,
                             add_fault(search, holds ? PROBLEM_ERROR : PROBLEM_WARNING,
                                       TOPIC_HOLDER, node, describe_refusal(search, node, refusal),
                                       refusal->by_check ? REPAIR_SERVICE : remedy),
                             &holding->place);
        }
        node->n_refused += holds;
        node->is_explained |= holds;
    }
}

/* True: NODE, which is the holder, doesn't answer for HOLDING. A stranded address tells that only
 * while a leader would end the stranding. */
static bool has_let_go(const struct problem_search *search, const struct search_node *node,
                       const struct traffic_holding *holding)
{
    for (size_t i = 0; node->body != NULL && i < node->body->n_refused; i++) {
        if (search_find_named(search, node->body->refused[i].address) == holding) {
            return true;
        }
    }
    return holding->is_stranded && search->request->roster.has_leader;
}

/* True: clients of HOLDING go to NODE, which has FINDING about it. */
static bool gets_clients(const struct problem_search *search, const struct search_node *node,
                         const struct lease_finding *finding, const struct traffic_holding *holding)
{
    if (holding->member_id == node->stored->id) {
        return !node->is_idle && !(node->is_covered && has_let_go(search, node, holding));
    }
    for (size_t i = 0; i < search->n_nodes && finding->stands_in; i++) {
        if (search->nodes[i].stored->id == holding->member_id) {
            return search->nodes[i].n_covered > 0;
        }
    }
    return false;
}

static bool has_closed_port(const struct search_node *node, const char *address)
{
    for (size_t i = 0; node->body != NULL && i < node->body->n_findings; i++) {
        const struct lease_finding *finding = &node->body->findings[i];

        if (finding->topic == FINDING_PORT && finding->severity != FINDING_WARNING &&
            strcmp(finding->address, address) == 0) {
            return true;
        }
    }
    return false;
}

/* True: FINDING only repeats that NODE, which may be NULL, has a port without a usable backend. All
 * nodes report that their checks fail, too, so that the leader can tell whether a move would help. */
static bool repeats_closed_port(const struct search_node *node, const struct lease_finding *finding)
{
    return node != NULL && finding->topic == FINDING_BACKENDS &&
           closed_port_is_unreached(finding->cause) && has_closed_port(node, finding->address);
}

/* Returns a running node to which clients of HOLDING go, and that has a fault with it. NULL: there is
 * none. */
static const struct search_node *find_failing(const struct problem_search *search,
                                              const struct traffic_holding *holding,
                                              const char *address)
{
    for (size_t i = 0; i < search->n_nodes; i++) {
        const struct search_node *node = &search->nodes[i];

        for (size_t j = 0; node->is_running && j < node->body->n_findings; j++) {
            const struct lease_finding *finding = &node->body->findings[j];

            if (finding->severity != FINDING_WARNING && strcmp(finding->address, address) == 0 &&
                node->body->failure[0] == '\0' && gets_clients(search, node, finding, holding)) {
                return node;
            }
        }
    }
    return NULL;
}

/* If the clients of HOLDING fail for a cause that NODE has, too, both nodes share the error. */
static void add_link_finding(struct problem_search *search, struct search_node *node,
                             const struct lease_finding *finding,
                             const struct traffic_holding *holding)
{
    const char *topic = finding_topic_name(finding->topic);
    const struct search_node *failing = NULL;
    struct traffic_problem *problem;
    bool fails = finding->severity != FINDING_WARNING;

    if (fails && gets_clients(search, node, finding, holding)) {
        node->is_explained |= finding->topic != FINDING_PORT;
        failing = node;
    } else if (fails) {
        failing = find_failing(search, holding, finding->address);
        fails = search_has_finding(failing, finding);
    }
    if (repeats_closed_port(failing, finding)) {
        return;
    }
    if (fails && !search_is_common(finding)) {
        problem = add_fault(search, PROBLEM_ERROR, topic, failing, finding->cause, finding->remedy);
    } else {
        problem = search_add(search, fails ? PROBLEM_ERROR : PROBLEM_WARNING, topic,
                             fails ? failing : node, finding->cause, finding->remedy);
    }
    if (problem != NULL) {
        problem_add_member(problem, node->stored->name);
    }
    search_add_place(search, problem, &holding->place);
}

static void check_findings(struct problem_search *search, struct search_node *node)
{
    for (size_t i = 0; i < node->body->n_findings; i++) {
        const struct lease_finding *finding = &node->body->findings[i];
        const struct traffic_holding *holding = search_find_named(search, finding->address);
        const struct routed_address *routed = search_find_routed(search, finding->address);

        if (finding->topic == FINDING_SELF_TEST) {
            continue;
        }
        if (finding->address[0] == '\0' && finding->topic == FINDING_PASSAGE &&
            finding->severity == FINDING_UNSERVED) {
            /* The node has seen clients fail. Behind BGP, the node needn't hold their addresses. */
            search_add(search, PROBLEM_ERROR, finding_topic_name(finding->topic), node,
                       finding->cause, finding->remedy);
        } else if (finding->address[0] == '\0') {
            add_for_all(search,
                        finding->severity != FINDING_WARNING ? PROBLEM_ERROR : PROBLEM_WARNING,
                        finding_topic_name(finding->topic), node, finding->cause, finding->remedy);
        } else if (finding->topic == FINDING_GATEWAY && holding != NULL) {
            /* The answers pass this node, whichever one gets the clients. */
            search_add_place(search,
                             search_add(search, PROBLEM_ERROR, finding_topic_name(finding->topic),
                                        node, finding->cause, finding->remedy),
                             &holding->place);
        } else if (routed != NULL && !repeats_closed_port(node, finding)) {
            problem_offers_add_finding(search, node, finding, routed);
        } else if (routed == NULL && holding != NULL) {
            add_link_finding(search, node, finding, holding);
        }
    }
}

/* Names the addresses that NODE doesn't answer for, if its lease gives no reason. Without a leader
 * nobody ends the stranding of a holder that has returned, so only its lease counts. */
static void check_answers(struct problem_search *search, struct search_node *node)
{
    bool trusts_store = search->request->roster.has_leader || !node->is_running;
    int64_t n_stranded = trusts_store ? node->n_assigned - node->n_held : 0;
    int64_t n_missing =
        node->is_running && node->body->answered >= 0 ? node->n_assigned - node->body->answered : 0;
    struct traffic_problem *problem;

    count_unheld(search, node,
                 MAX(MAX(MAX(n_stranded, n_missing), node->n_refused) - node->n_covered, 0));
    if (node->is_explained) {
        return;
    }
    if (n_stranded > 0) {
        problem =
            add_fault(search, PROBLEM_ERROR, TOPIC_HOLDER, node,
                      search_say(search,
                                 "The holder, %s, doesn't serve the address, and no other member "
                                 "can take over",
                                 node->name),
                      search_say(search, SEE_LOG, node->name));
        add_holdings(search, problem, node, true);
    } else if (n_missing > 0) {
        problem =
            add_fault(search, PROBLEM_ERROR, TOPIC_HOLDER, node,
                      search_say(search,
                                 "lbtrafficd on %s doesn't answer for %" PRId64 " of its %" PRId64
                                 " addresses yet",
                                 node->name, n_missing, node->n_assigned),
                      search_say(search, "Wait a moment. " SEE_LOG " if it stays so", node->name));
        if (problem != NULL) {
            problem->n_addresses = n_missing;
        }
    }
}

/* A leader records no move to an evacuated member, and only a leader can restore one. */
static const char *stand_in_remedy(struct problem_search *search, const struct search_node *node)
{
    const char *name = node->stand_in->name;

    if (!node->stand_in->stored->is_evacuated) {
        return search_say(search, "Repair %s. A leader will record the move", node->name);
    }
    return search_say(search,
                      "Keep %s running, and repair %s. %s is evacuated, so it becomes the holder "
                      "only after `lbctl cluster restore %s`%s",
                      name, node->name, name, name,
                      search->request->roster.has_leader ? "" : ", which needs a majority");
}

/* Leases only count the addresses of a stand-in. So PROBLEM, which may be NULL, gets those that NODE
 * doesn't serve, if stand-ins have all of them. */
static void add_covered(struct problem_search *search, struct traffic_problem *problem,
                        const struct search_node *node)
{
    if (node->n_covered == node->n_assigned) {
        add_holdings(search, problem, node, false);
    } else if (node->is_covered && node->n_covered == node->n_assigned - node->n_held) {
        add_holdings(search, problem, node, true);
    } else if (node->is_covered && node->body != NULL) {
        for (size_t i = 0; i < node->body->n_refused; i++) {
            const char *address = node->body->refused[i].address;
            const struct traffic_holding *holding = search_find_named(search, address);

            if (holding != NULL && holding->member_id == node->stored->id &&
                search_find_routed(search, address) == NULL) {
                search_add_place(search, problem, &holding->place);
            }
        }
    }
    if (problem != NULL) {
        problem->n_addresses = node->n_covered;
    }
}

static void check_stand_ins(struct problem_search *search, const struct search_node *node)
{
    const char *name = node->stand_in->name;
    struct traffic_problem *problem =
        node->has_failing_stand_in
            ? search_add(
                  search, PROBLEM_ERROR, TOPIC_HOLDER, node,
                  search_say(
                      search,
                      "%s stands in for the holder, %s, and says on the link that clients of "
                      "one of its addresses fail",
                      name, node->name),
                  search_say(search, "Run `lbctl status` on %s, or see its log", name))
            : search_add(search, PROBLEM_WARNING, TOPIC_HOLDER, node,
                         search_say(search, "%s stands in for the holder, %s", name, node->name),
                         stand_in_remedy(search, node));

    add_covered(search, problem, node);
}

static void check_lbtrafficd(struct problem_search *search, struct search_node *node)
{
    if (node->stand_in != NULL) {
        check_stand_ins(search, node);
    }
    if (!check_presence(search, node)) {
        return;
    }
    /* Its word on the link is newer than its last lease. */
    if (node->is_running || node->says_failing || !node->says_serving) {
        if (node->body != NULL) {
            check_refusals(search, node);
            check_findings(search, node);
        }
        if (!node->is_covered) {
            check_answers(search, node);
        }
    }
    if (!node->is_running && node->says_failing) {
        add_for_all(
            search, PROBLEM_ERROR, TOPIC_HOLDER, node,
            search_say(search,
                       "The holder, %s, sends no report, but says on the link that clients of one "
                       "of its addresses fail",
                       node->name),
            search_say(search, "Run `lbctl status` on %s, or see its log", node->name));
    } else if (!node->is_running) {
        search_add(
            search, PROBLEM_WARNING, TOPIC_MEMBER, node,
            search_say(search,
                       "%s answers on the link, but sends no report: what it finds now is unknown",
                       node->name),
            search_say(search, "Run `lbctl status` on %s", node->name));
    } else if (node->body->level < LEASE_LEVEL && search->request->roster.is_confirmed) {
        search_add(search, PROBLEM_WARNING, TOPIC_MEMBER, node,
                   search_say(search,
                              "lbtrafficd on %s is older than lbstated, and knows fewer settings",
                              node->name),
                   search_say(search, "Upgrade the package lbstate-traffic on %s", node->name));
    }
}

/* -- Ports ----------------------------------------------------------------- */

static void on_closed_port(void *data, const struct traffic_holding *holding,
                           const struct closed_port *port)
{
    struct problem_search *search = data;
    char cause[CLOSED_PORT_TEXT_SIZE];
    const char *remedy = closed_port_describe(port, cause);
    /* Without a leader the stored health ages, and the holder may have seen a repair. */
    bool may_be_old = search_lacks_leader(search) && (port->has_offline || port->has_other_role);

    for (size_t i = 0; i < search->n_nodes; i++) {
        const struct search_node *node = &search->nodes[i];
        bool is_uncertain = may_be_old && !node->says_failing;

        if (node->stored->id == holding->member_id) {
            search_add_place(
                search,
                search_add(
                    search, is_uncertain ? PROBLEM_UNKNOWN : PROBLEM_ERROR,
                    finding_topic_name(FINDING_PORT), node,
                    is_uncertain
                        ? search_say(search, "%s. It is unknown whether that still holds", cause)
                        : cause,
                    remedy),
                &holding->place);
        }
    }
}

/* A holder names its ports without a backend in its findings. The records are searched only for
 * holders whose lease is missing, unless their newer word on the link is that no clients fail. */
static void check_stored_ports(struct problem_search *search)
{
    struct traffic_closed_search closed = {
        .unstored = &search->request->roster.unstored, .data = search, .found = on_closed_port};
    const char *ids = NULL;

    for (size_t i = 0; i < search->n_nodes; i++) {
        const struct search_node *node = &search->nodes[i];

        if (node->stored->n_held > 0 && !node->is_idle && node->body == NULL &&
            (node->says_failing || !node->says_serving)) {
            ids = search_say(search, "%s%s%" PRId64, ids == NULL ? "" : ids, ids == NULL ? "" : ",",
                             node->stored->id);
        }
    }
    if (ids == NULL) {
        return;
    }
    closed.member_ids = search_say(search, "[%s]", ids);
    if (search->rv == ERROR_NONE) {
        int rv = traffic_places_closed(search->tx, &closed, search->error);

        search->rv = rv != ERROR_NONE ? rv : search->rv;
    }
    if (closed.is_incomplete) {
        search_add(
            search, PROBLEM_UNKNOWN, finding_topic_name(FINDING_PORT), NULL,
            search_say(
                search,
                "Over %d load balancers have unusable backends, so it is unknown whether each "
                "port has a usable one",
                TRAFFIC_SUSPECTS_MAX),
            "Start all members: then the holders report their ports");
    }
}

/* True: NODE may serve addresses whose backends fail, and neither the store nor this member would
 * know. Behind BGP, each node checks the backends of all addresses. */
static bool lacks_health(const struct problem_search *search, const struct search_node *node)
{
    bool asks = search->request->roster.asks_health;
    bool has_witness = false;

    for (size_t i = 0; i < search->n_nodes; i++) {
        has_witness |= search->nodes[i].seen->has_told_health;
    }
    if (asks ? node->seen->has_told_health : node->is_running) {
        return false;
    }
    return node->replaces || (node->n_assigned > 0 && !node->is_idle) ||
           (node->stored->n_held > node->n_held && !has_witness);
}

/* A member that has lost its state directory starts as a single server without records. Only its
 * lbtrafficd knows that there were some. */
static void check_empty_server(struct problem_search *search)
{
    const struct search_node *node = &search->nodes[0];

    if (strcmp(node->stored->name, "none") == 0 && node->is_running &&
        node->body->failure[0] != '\0') {
        search_add(
            search, PROBLEM_ERROR, TOPIC_HOLDER, node,
            search_say(search, "This server has no addresses, and lbtrafficd fails: %s",
                       node->body->failure),
            "If it had records, see \"A state directory is lost\" in doc/how-to/recovery.md. "
            "Otherwise `lbtrafficd --check` tests the host");
    }
}

/* -- Interface ------------------------------------------------------------- */

int problems_find(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct problems_request *r = (struct problems_request *)request;
    struct problem_search search = {.request = r, .tx = tx, .error = error};
    int rv;

    r->summary.unstored = r->roster.unstored;
    rv = store_traffic_summarize(request, tx, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    memset(&r->problems, 0, sizeof r->problems);
    search_prepare_nodes(&search);
    for (size_t i = 0; i < search.n_nodes; i++) {
        const struct search_node *node = &search.nodes[i];

        r->stand_ins[i] =
            node->is_covered && node->has_one_stand_in ? node->stand_in->stored->name : NULL;
        r->is_idle[i] = node->is_idle;
        r->lacks_health[i] = lacks_health(&search, node);
    }
    if (!r->omits_cluster) {
        problem_cluster_check(&search);
    }
    /* Without served records, a cluster needs no lbtrafficd. */
    if (r->summary.summary.n_addresses > 0) {
        search_prepare_named(&search);
        problem_unassigned_check(&search);
        problem_evacuation_check(&search);
        for (size_t i = 0; i < search.n_nodes; i++) {
            check_lbtrafficd(&search, &search.nodes[i]);
        }
        check_stored_ports(&search);
        problem_offers_check(&search);
        problem_self_tests_check(&search);
    } else {
        check_empty_server(&search);
    }
    if (r->summary.summary.n_addresses > 0 && !r->omits_cluster) {
        problem_ties_check(&search);
    }
    hash_table_close(&search.counted);
    return search.rv;
}
