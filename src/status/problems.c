#include "status/problems.h"

#include "rules/traffic/closed_ports.h"
#include "rules/traffic/refusal.h"
#include "status/problem_cluster.h"
#include "status/problem_evacuation.h"
#include "status/problem_offers.h"
#include "status/problem_search.h"
#include "status/problem_self_tests.h"
#include "status/problem_ties.h"
#include "status/problem_unassigned.h"

#include <assert.h>
#include <string.h>
#include <sys/param.h>

/* A holder names its ports without a backend in its findings. The records count only for a holder whose
 * lease is missing, unless its newer word on the link is that no clients fail. */
static bool is_judged_by_records(const struct search_node *node)
{
    return node->member->n_held > 0 && !node_is_idle(node) && node->body == NULL &&
           node->state != NODE_HEARD_SERVING;
}

static void add_closed_port(struct problem_search *search, const struct search_node *holder,
                            const struct status_closed_port *closed)
{
    struct finding_fields fields;
    enum finding_code code = closed_port_describe(&closed->port, &fields);
    /* Without a leader the stored health ages, and the holder may have seen a repair. */
    bool may_be_old = nodes_lack_leader(search->facts) &&
                      (closed->port.has_offline || closed->port.has_other_role);
    struct traffic_problem *problem;

    if (may_be_old && holder->state != NODE_HEARD_FAILING) {
        struct problem_text text = search_describe(search, code, &fields);

        text.cause = search_say(search, "%s. It is unknown whether that still holds", text.cause);
        problem = search_add_text(search, PROBLEM_UNKNOWN, holder, text);
    } else {
        problem = search_add(search, code, holder, &fields);
    }
    search_add_place(search, problem, &closed->holding.place);
}

static void problem_ports_check(struct problem_search *search)
{
    const struct status_facts *facts = search->facts;
    bool needs_records = false;

    for (size_t i = 0; i < facts->n_closed_ports; i++) {
        const struct search_node *holder =
            search_find_node(search, facts->closed_ports[i].holding.member_id);

        if (holder != NULL && is_judged_by_records(holder)) {
            add_closed_port(search, holder, &facts->closed_ports[i]);
        }
    }
    for (size_t i = 0; i < search->n_nodes; i++) {
        needs_records |= is_judged_by_records(&search->nodes[i]);
    }
    if (needs_records && facts->omits_closed_ports) {
        search_add(search, CODE_TOO_MANY_PORTS_TO_JUDGE, NULL,
                   FIELDS(.limit = TRAFFIC_SUSPECTS_MAX));
    }
}

/* What the refusals and findings of one holder have shown. */
struct own_faults {
    int64_t n_refused; /* Of its addresses that no stand-in has. */
    bool are_named;    /* A problem says why it doesn't answer for some. */
};

/* Gives PROBLEM, which may be NULL, the addresses of NODE. */
static void add_holdings(struct problem_search *search, struct traffic_problem *problem,
                         const struct search_node *node, bool only_stranded)
{
    const struct traffic_holdings holdings =
        only_stranded ? node->member->stranded : node->member->addresses;

    if (problem == NULL) {
        return;
    }
    if (!only_stranded) {
        problem_add_holder(problem, node->member->name);
    }
    for (size_t i = 0; i < holdings.n; i++) {
        search_add_place(search, problem, &holdings.all[i].place);
    }
    problem->n_addresses +=
        node->n_assigned - (only_stranded ? node->n_held : 0) - (int64_t)holdings.n;
}

/* -- One member ------------------------------------------------------------ */

/* Like search_add_text() for a fault of the holder NODE. An error is uncertain if a member without
 * a report may serve. */
static struct traffic_problem *add_fault(struct problem_search *search,
                                         enum problem_severity severity,
                                         const struct search_node *node, struct problem_text text)
{
    if (severity == PROBLEM_ERROR && node->unseen_server != NULL) {
        severity = PROBLEM_UNKNOWN;
        text.cause =
            node->unseen_server == node
                ? search_say(search, "%s. It is unknown whether it still serves", text.cause)
                : search_say(search,
                             "%s. It is unknown whether %s, which sends no report, stands in",
                             text.cause, node->unseen_server->name);
    }
    return search_add_text(search, severity, node, text);
}

/* The holder NODE doesn't serve N of its addresses, and no stand-in is known to. */
static void count_unheld(struct problem_search *search, const struct search_node *node, int64_t n)
{
    if (node->unseen_server != NULL) {
        search->result->problems.n_unknown += n;
    } else {
        search->result->problems.n_unheld += n;
    }
}

/* Adds a problem that concerns all addresses of NODE. If it serves none, it is a warning. */
static void add_text_for_all(struct problem_search *search, enum problem_severity severity,
                             const struct search_node *node, struct problem_text text)
{
    if (severity == PROBLEM_WARNING || node->n_assigned == 0 || node_is_idle(node)) {
        search_add_text(search, node->n_taken > 0 ? severity : PROBLEM_WARNING, node, text);
    } else {
        add_holdings(search, add_fault(search, severity, node, text), node, false);
        search->fails_all[node - search->nodes] = true;
    }
}

static void add_for_all(struct problem_search *search, enum finding_code code,
                        const struct search_node *node, const struct finding_fields *fields)
{
    add_text_for_all(search, search_severity_of(code), node, search_describe(search, code, fields));
}

/* Only a member that answers can say that it has never had an lbtrafficd. */
static size_t count_with_traffic(const struct problem_search *search)
{
    size_t n = 0;

    for (size_t i = 0; i < search->n_nodes; i++) {
        n += !search->nodes[i].member->never_had_traffic || !search->nodes[i].member->is_online;
    }
    return n;
}

/* NODE is online and has no address, and its lbtrafficd doesn't run. */
static void check_missing_daemon(struct problem_search *search, const struct search_node *node)
{
    size_t n_with_traffic = count_with_traffic(search);
    enum finding_code code = CODE_LBTRAFFICD_STOPPED;

    if (node->member->never_had_traffic) {
        /* Failover takes two members with lbtrafficd. Further ones may be there only to vote. */
        if (n_with_traffic >= 2) {
            return;
        }
        /* Beside a single node, its vote is of no use. */
        code = search->n_nodes == 2 && n_with_traffic == 1 ? CODE_LBTRAFFICD_MISSING_IN_PAIR
                                                           : CODE_LBTRAFFICD_MISSING;
    }
    search_add(search, code, node, FIELDS(.member = node->name));
}

/* NODE neither sends leases nor answers on the link. */
static enum finding_code find_absence(const struct search_node *node)
{
    bool is_online = node->member->is_online;

    if (node->state == NODE_UNHEARD) {
        return is_online ? CODE_HOLDER_LBTRAFFICD_UNHEARD : CODE_HOLDER_UNHEARD;
    }
    if (node->state == NODE_STARTING) {
        return CODE_LBSTATED_STARTING;
    }
    if (node->state == NODE_STOPPED) {
        return CODE_HOLDER_LBTRAFFICD_SILENT;
    }
    /* Only a leader that has lost the member strands all its addresses. */
    if (node->n_held == 0) {
        return is_online ? CODE_HOLDER_LBTRAFFICD_LOST : CODE_HOLDER_LOST;
    }
    return CODE_HOLDER_UNKNOWN;
}

/* Returns how many addresses the running members answer for as their own, beyond those that the records
 * give them. Such a member has missed a move, and may serve what a lost holder has got from it. */
static int64_t count_kept_addresses(const struct problem_search *search)
{
    int64_t n = 0;

    for (size_t i = 0; i < search->n_nodes; i++) {
        const struct search_node *node = &search->nodes[i];

        if (node->n_own > node->n_assigned) {
            n += MIN(node->n_own - node->n_assigned, search->facts->n_addresses);
        }
    }
    return n;
}

static const char *mention_former_holder(struct problem_search *search, const char *cause)
{
    return search_say(search, "%s. It is unknown whether a former holder still serves the clients",
                      cause);
}

static void check_absent(struct problem_search *search, const struct search_node *node)
{
    int64_t n_uncovered = node->n_assigned - node->n_covered;
    enum finding_code code = find_absence(node);

    if (n_uncovered == 0) {
        if (node_has_known_daemon(node)) {
            check_missing_daemon(search, node);
        }
        return;
    }
    if (search_severity_of(code) == PROBLEM_ERROR && count_kept_addresses(search) >= n_uncovered) {
        struct problem_text text = search_describe(search, code, FIELDS(.member = node->name));

        text.cause = mention_former_holder(search, text.cause);
        search->result->problems.n_unknown += n_uncovered;
        add_text_for_all(search, PROBLEM_UNKNOWN, node, text);
        return;
    }
    if (search_severity_of(code) == PROBLEM_UNKNOWN) {
        search->result->problems.n_unknown += n_uncovered;
    } else {
        count_unheld(search, node, n_uncovered);
    }
    add_for_all(search, code, node, FIELDS(.member = node->name));
}

#define OTHER_PROGRAM_REMEDY                                                                       \
    "Stop that program, such as keepalived, or leave the address to it with `lbctl give-back`. "   \
    "If the node needs the address, choose another listen address"

static bool is_local(const struct lease_refusal *refusal)
{
    return strcmp(refusal->code, refusal_code_name(REFUSAL_LOCAL)) == 0;
}

static struct problem_text blame_program(struct problem_search *search, struct problem_text text,
                                         const struct search_node *node)
{
    text.cause = search_say(search, "%s. A program on %s has it", text.cause, node->name);
    text.remedy = OTHER_PROGRAM_REMEDY;
    return text;
}

/* A conflict only has a MAC address. The lease of another member may tell whose that is. */
static struct problem_text quote_link_finding(struct problem_search *search,
                                              const struct lease_finding *finding)
{
    const bool is_conflict = lease_finding_has_topic(finding, FINDING_CONFLICT);

    for (size_t i = 0; is_conflict && i < search->n_nodes; i++) {
        const struct search_node *node = &search->nodes[i];

        for (size_t j = 0; node_is_running(node) && j < node->body->n_refused; j++) {
            const struct lease_refusal *refusal = &node->body->refused[j];

            if (is_local(refusal) && strcmp(refusal->address, finding->address) == 0) {
                return blame_program(search, search_quote(finding), node);
            }
        }
    }
    return search_quote(finding);
}

/* Refusals with the same reason get the same words, so that they share a problem. */
static struct problem_text describe_refusal(struct problem_search *search, enum finding_code code,
                                            const struct search_node *node,
                                            const struct lease_refusal *refusal)
{
    struct finding_fields fields = {
        .member = node->name, .address = refusal->address, .reason = refusal->reason};
    struct problem_text text;

    for (size_t i = 0; i < node->body->n_refused; i++) {
        const struct lease_refusal *other = &node->body->refused[i];

        if (other != refusal && strcmp(other->reason, refusal->reason) == 0) {
            fields.address = "the address";
            break;
        }
    }
    text = search_describe(search, code, &fields);
    return is_local(refusal) ? blame_program(search, text, node) : text;
}

/* True: the addresses that neither NODE nor a stand-in has may be with a former holder. */
static bool may_be_kept(const struct problem_search *search, const struct search_node *node)
{
    int64_t n_missing = node->n_assigned - node->n_own - node->n_covered;

    return n_missing > 0 && count_kept_addresses(search) >= n_missing;
}

static void check_refusals(struct problem_search *search, const struct search_node *node,
                           struct own_faults *faults)
{
    for (size_t i = 0; i < node->body->n_refused; i++) {
        const struct lease_refusal *refusal = &node->body->refused[i];
        const struct bgp_address *bgp = search_find_bgp(search, refusal->address);
        const struct traffic_holding *holding = search_find_named(search, refusal->address);
        bool holds = bgp == NULL && holding != NULL && holding->member_id == node->member->id &&
                     !node_is_covered(node);

        /* A service that fails also has a finding, unless that didn't fit into the lease. */
        if (bgp != NULL) {
            const struct problem_text text =
                describe_refusal(search, CODE_OFFER_REFUSED, node, refusal);
            const struct lease_finding finding = {.address = refusal->address,
                                                  .code = text.code,
                                                  .topic = text.topic,
                                                  .severity = FINDING_UNFIT,
                                                  .cause = text.cause,
                                                  .remedy = text.remedy};

            problem_offers_add_finding(search, node, &finding, bgp);
        } else if (holding != NULL &&
                   (!refusal->by_check ||
                    (holds &&
                     !lease_is_unfit(node->member->lease, &node->member->lease->refused[i])))) {
            enum finding_code code =
                refusal->by_check ? CODE_ADDRESS_REFUSED_FOR_SERVICE : CODE_ADDRESS_REFUSED;
            struct problem_text text = describe_refusal(search, code, node, refusal);
            enum problem_severity severity = holds ? PROBLEM_ERROR : PROBLEM_WARNING;

            if (holds && may_be_kept(search, node)) {
                severity = PROBLEM_UNKNOWN;
                text.cause = mention_former_holder(search, text.cause);
            }
            search_add_place(search, add_fault(search, severity, node, text), &holding->place);
        }
        faults->n_refused += holds;
        faults->are_named |= holds;
    }
}

/* False: the addresses of NODE stay stranded although it may serve them, because no leader gets its
 * leases. Only another member's question shows such a lease, whose phase is `starting`. */
static bool would_end_stranding(const struct problem_search *search, const struct search_node *node)
{
    return search->facts->has_leader &&
           !(node_is_running(node) && node->body->phase == LEASE_STARTING &&
             node->body->answered >= 0);
}

/* True: NODE, which is the holder, doesn't answer for HOLDING. */
static bool has_let_go(const struct problem_search *search, const struct search_node *node,
                       const struct traffic_holding *holding)
{
    for (size_t i = 0; node->body != NULL && i < node->body->n_refused; i++) {
        if (search_find_named(search, node->body->refused[i].address) == holding) {
            return true;
        }
    }
    return holding->is_stranded && would_end_stranding(search, node);
}

static bool has_closed_port(const struct search_node *node, const char *address)
{
    for (size_t i = 0; node->body != NULL && i < node->body->n_findings; i++) {
        const struct lease_finding *finding = &node->body->findings[i];

        if (strcmp(finding->address, address) == 0 &&
            lease_finding_has_trait(finding, TRAIT_CLOSES_PORT)) {
            return true;
        }
    }
    return false;
}

/* True: clients of HOLDING go to NODE, which has FINDING about it. */
static bool gets_clients(const struct problem_search *search, const struct search_node *node,
                         const struct lease_finding *finding, const struct traffic_holding *holding)
{
    const struct search_node *holder = search_find_node(search, holding->member_id);

    if (holder == node) {
        return !node_is_idle(node) && !(node_is_covered(node) && has_let_go(search, node, holding));
    }
    /* A former holder that has missed its move doesn't say that it stands in. But other nodes count
     * it as a stand-in, and only a node that has an address reports its closed ports. */
    return holder != NULL && holder->n_covered > 0 &&
           (finding->stands_in || (node->n_taken > 0 && has_closed_port(node, finding->address)));
}

/* True: FINDING only repeats that NODE, which may be NULL, has a port without a usable backend. All
 * nodes report that their checks fail, too, so that the leader can tell whether a move would help. */
static bool repeats_closed_port(const struct search_node *node, const struct lease_finding *finding)
{
    return node != NULL && lease_finding_has_trait(finding, TRAIT_FOLLOWS_CLOSED_PORT) &&
           has_closed_port(node, finding->address);
}

/* Returns a running node to which clients of HOLDING go, and that has a fault with it. NULL: there is
 * none. */
static const struct search_node *find_failing(const struct problem_search *search,
                                              const struct traffic_holding *holding,
                                              const char *address)
{
    for (size_t i = 0; i < search->n_nodes; i++) {
        const struct search_node *node = &search->nodes[i];

        for (size_t j = 0; node->state == NODE_REPORTING && j < node->body->n_findings; j++) {
            const struct lease_finding *finding = &node->body->findings[j];

            if (finding->severity != FINDING_WARNING && strcmp(finding->address, address) == 0 &&
                gets_clients(search, node, finding, holding)) {
                return node;
            }
        }
    }
    return NULL;
}

/* True: FINDING of another node than the holder is all that is known of the backends of HOLDING now. */
static bool is_only_check(const struct problem_search *search, const struct lease_finding *finding,
                          const struct traffic_holding *holding)
{
    const struct search_node *holder = search_find_node(search, holding->member_id);
    bool follows_port = lease_finding_has_trait(finding, TRAIT_FOLLOWS_CLOSED_PORT);

    if (holder == NULL || !node_is_heard(holder)) {
        return false;
    }
    /* The holder may be heard for other addresses, and have yielded this one. */
    if (finding->stands_in && finding->severity != FINDING_WARNING) {
        return follows_port || lease_finding_has_trait(finding, TRAIT_CLOSES_PORT);
    }
    return holder->state == NODE_HEARD && follows_port;
}

/* If the clients of HOLDING fail for a cause that NODE has, too, both nodes share the error. */
static void add_link_finding(struct problem_search *search, const struct search_node *node,
                             const struct lease_finding *finding,
                             const struct traffic_holding *holding, struct own_faults *faults)
{
    const struct search_node *failing = NULL;
    struct traffic_problem *problem;
    bool fails = finding->severity != FINDING_WARNING;

    if (fails && gets_clients(search, node, finding, holding)) {
        faults->are_named |= !lease_finding_has_trait(finding, TRAIT_CLOSES_PORT);
        failing = node;
    } else if (fails) {
        failing = find_failing(search, holding, finding->address);
        fails = search_has_finding(failing, finding);
    }
    if (repeats_closed_port(failing, finding)) {
        return;
    }
    if (fails && !lease_finding_has_trait(finding, TRAIT_AT_EVERY_NODE)) {
        problem = add_fault(search, PROBLEM_ERROR, failing, search_quote(finding));
    } else if (!fails && failing == NULL && is_only_check(search, finding, holding)) {
        struct problem_text text = search_quote(finding);

        text.cause =
            search_say(search, "%s. It is unknown whether the holder reaches one", text.cause);
        problem = search_add_text(search, PROBLEM_UNKNOWN, node, text);
    } else {
        problem = search_add_text(search, fails ? PROBLEM_ERROR : PROBLEM_WARNING,
                                  fails ? failing : node, quote_link_finding(search, finding));
    }
    if (problem != NULL) {
        problem_add_member(problem, node->member->name);
    }
    search_add_finding_places(search, problem, node, finding, holding);
}

static void check_findings(struct problem_search *search, const struct search_node *node,
                           struct own_faults *faults)
{
    for (size_t i = 0; i < node->body->n_findings; i++) {
        const struct lease_finding *finding = &node->body->findings[i];
        const struct traffic_holding *holding = search_find_named(search, finding->address);
        const struct bgp_address *bgp = search_find_bgp(search, finding->address);
        bool fails = finding->severity != FINDING_WARNING;
        bool fails_on_standby = fails && lease_finding_has_trait(finding, TRAIT_ALSO_ON_STANDBY);

        if (lease_finding_has_topic(finding, FINDING_SELF_TEST)) {
            continue;
        }
        if (finding->address[0] == '\0' && fails_on_standby) {
            search_add_text(search, PROBLEM_ERROR, node, search_quote(finding));
        } else if (finding->address[0] == '\0') {
            add_text_for_all(search, fails ? PROBLEM_ERROR : PROBLEM_WARNING, node,
                             search_quote(finding));
        } else if (fails_on_standby && holding != NULL) {
            search_add_finding_places(
                search, search_add_text(search, PROBLEM_ERROR, node, search_quote(finding)), node,
                finding, holding);
        } else if (bgp != NULL && !repeats_closed_port(node, finding)) {
            problem_offers_add_finding(search, node, finding, bgp);
        } else if (bgp == NULL && holding != NULL) {
            add_link_finding(search, node, finding, holding, faults);
        }
    }
}

static bool has_error(const struct problem_search *search, const struct search_node *node)
{
    const struct problem_list *errors = &search->result->problems.lists[PROBLEM_ERROR];

    for (size_t i = 0; i < errors->n_listed; i++) {
        for (size_t j = 0; j < errors->listed[i]->n_members; j++) {
            if (errors->listed[i]->members[j] == node->member->name) {
                return true;
            }
        }
    }
    return false;
}

/* The findings that have fit show whether NODE gets the clients. */
static void check_omitted(struct problem_search *search, const struct search_node *node)
{
    const struct finding_fields fields = {.member = node->name, .count = node->body->more_failing};
    struct traffic_problem *problem;

    if (fields.count == 0 || search->fails_all[node - search->nodes]) {
        return;
    }
    problem = search_add_text(search, has_error(search, node) ? PROBLEM_ERROR : PROBLEM_WARNING,
                              node, search_describe(search, CODE_FINDINGS_OMITTED, &fields));
    if (problem != NULL) {
        problem->n_addresses = fields.count;
    }
}

/* Returns how many addresses NODE, which runs, has as a stand-in although they have left their holder. It
 * hasn't learnt of that, so they may be its own by now. */
static int64_t count_unnoticed_moves(const struct problem_search *search,
                                     const struct search_node *node)
{
    int64_t n = 0;

    for (size_t i = 0; i < node->body->n_stand_ins; i++) {
        const struct lease_stand_in *item = &node->body->stand_ins[i];
        const struct search_node *holder = search_find_node(search, item->holder_id);

        if (item->member_id == node->member->id && holder != NULL &&
            item->addresses > holder->n_assigned) {
            n += MIN(item->addresses - holder->n_assigned, search->facts->n_addresses);
        }
    }
    return n;
}

/* Names the addresses that NODE doesn't answer for, if its lease gives no reason. */
static void check_answers(struct problem_search *search, const struct search_node *node,
                          const struct own_faults *faults)
{
    bool trusts_store = would_end_stranding(search, node) || !node_is_running(node);
    int64_t n_stranded = trusts_store ? node->n_assigned - node->n_held : 0;
    int64_t n_missing = node_is_running(node) && node->body->answered >= 0
                            ? node->n_assigned - node->body->answered
                            : 0;
    const struct finding_fields fields = {
        .member = node->name, .count = n_missing, .total = node->n_assigned};
    struct traffic_problem *problem;

    if (n_missing > 0 && n_stranded == 0 && faults->n_refused == 0 &&
        count_unnoticed_moves(search, node) >= n_missing) {
        struct problem_text text = search_describe(search, CODE_ADDRESSES_NOT_ANSWERED, &fields);

        text.cause =
            search_say(search, "%s. It is unknown whether it has them as a stand-in", text.cause);
        problem = search_add_text(search, PROBLEM_UNKNOWN, node, text);
        if (problem != NULL) {
            problem->n_addresses = n_missing;
        }
        search->result->problems.n_unknown += n_missing;
        return;
    }
    if (faults->n_refused > 0 && may_be_kept(search, node)) {
        search->result->problems.n_unknown += node->n_assigned - node->n_own - node->n_covered;
        return;
    }
    count_unheld(search, node,
                 MAX(MAX(MAX(n_stranded, n_missing), faults->n_refused) - node->n_covered, 0));
    if (faults->are_named || search->fails_all[node - search->nodes]) {
        return;
    }
    if (n_stranded > 0) {
        problem = add_fault(search, PROBLEM_ERROR, node,
                            search_describe(search, CODE_ADDRESS_STRANDED, &fields));
        add_holdings(search, problem, node, true);
    } else if (n_missing > 0) {
        problem = add_fault(search, PROBLEM_ERROR, node,
                            search_describe(search, CODE_ADDRESSES_NOT_ANSWERED, &fields));
        if (problem != NULL) {
            problem->n_addresses = n_missing;
        }
    }
}

/* Leases only count the addresses of a stand-in. So PROBLEM, which may be NULL, gets those that NODE
 * doesn't serve, if stand-ins have all of them. */
static void add_covered(struct problem_search *search, struct traffic_problem *problem,
                        const struct search_node *node)
{
    if (node->n_covered == node->n_assigned) {
        add_holdings(search, problem, node, false);
    } else if (node_is_covered(node) && node->n_covered == node->n_assigned - node->n_held) {
        add_holdings(search, problem, node, true);
    } else if (node_is_covered(node) && node->body != NULL) {
        for (size_t i = 0; i < node->body->n_refused; i++) {
            const char *address = node->body->refused[i].address;
            const struct traffic_holding *holding = search_find_named(search, address);

            if (holding != NULL && holding->member_id == node->member->id &&
                search_find_bgp(search, address) == NULL) {
                search_add_place(search, problem, &holding->place);
            }
        }
    }
    if (problem != NULL) {
        problem->n_addresses = node->n_covered;
    }
}

/* A leader records no move to an evacuated member, and only a leader can restore one. */
static void check_stand_ins(struct problem_search *search, const struct search_node *node)
{
    const struct finding_fields fields = {
        .member = node->name,
        .stand_in = node->stand_in->name,
        .condition = search->facts->has_leader ? "" : ", which needs a majority",
    };
    enum finding_code code = node->failing_stand_in != NULL         ? CODE_STAND_IN_SAYS_FAILING
                             : node->stand_in->member->is_evacuated ? CODE_STAND_IN_EVACUATED
                                                                    : CODE_STAND_IN;

    add_covered(search, search_add(search, code, node, &fields), node);
}

/* Judges the addresses of NODE by its last lease, if there is one, and by the records. */
static void check_addresses(struct problem_search *search, const struct search_node *node)
{
    struct own_faults faults = {0};

    assert(node->body != NULL || !node_is_running(node));
    if (node->body != NULL) {
        check_refusals(search, node, &faults);
        check_findings(search, node, &faults);
        check_omitted(search, node);
    }
    if (!node_is_covered(node)) {
        check_answers(search, node, &faults);
    }
}

static void check_lbtrafficd(struct problem_search *search, const struct search_node *node)
{
    const struct finding_fields fields = {.member = node->name};

    if (node->stand_in != NULL) {
        check_stand_ins(search, node);
    }
    switch (node->state) {
    case NODE_CANNOT_SERVE:
        count_unheld(search, node, node->n_assigned - node->n_covered);
        add_for_all(search, CODE_NODE_CANNOT_SERVE, node,
                    FIELDS(.member = node->name, .reason = node->body->failure));
        break;
    case NODE_REPORTING:
        check_addresses(search, node);
        if (node->body->level < LEASE_LEVEL && search->facts->is_confirmed) {
            search_add(search, CODE_LBTRAFFICD_OUTDATED, node, &fields);
        }
        break;
    case NODE_HEARD_FAILING:
        check_addresses(search, node);
        add_for_all(search, CODE_HOLDER_SAYS_FAILING, node, &fields);
        break;
    case NODE_HEARD_SERVING: /* Its word on the link is newer than its last lease. */
        search_add(search, CODE_LBTRAFFICD_SENDS_NO_REPORT, node, &fields);
        break;
    case NODE_HEARD:
        check_addresses(search, node);
        search_add(search, CODE_LBTRAFFICD_SENDS_NO_REPORT, node, &fields);
        break;
    case NODE_UNHEARD:
    case NODE_STARTING:
    case NODE_STOPPED:
    case NODE_UNREACHABLE:
        check_absent(search, node);
        break;
    }
}

/* True: NODE may serve addresses whose backends fail, and neither the store nor this member would
 * know. Behind BGP, each node checks the backends of all addresses. */
static bool lacks_health(const struct problem_search *search, const struct search_node *node)
{
    bool asks = search->facts->asks_health;
    bool has_witness = false;

    for (size_t i = 0; i < search->n_nodes; i++) {
        has_witness |= search->nodes[i].member->has_told_health;
    }
    if (asks ? node->member->has_told_health : node_is_running(node)) {
        return false;
    }
    return node->n_taken > 0 || (node->n_assigned > 0 && !node_is_idle(node)) ||
           (node->member->n_held > node->n_held && !has_witness);
}

/* A member that has lost its state directory starts as a single server without records. Only its
 * lbtrafficd knows that there were some. */
static void check_empty_server(struct problem_search *search)
{
    const struct search_node *node = &search->nodes[0];

    if (strcmp(node->member->name, "none") == 0 && node->state == NODE_CANNOT_SERVE) {
        search_add(search, CODE_EMPTY_SERVER, node, FIELDS(.reason = node->body->failure));
    }
}

/* -- Interface ------------------------------------------------------------- */

static struct judged_member judge_member(const struct problem_search *search,
                                         const struct search_node *node)
{
    bool has_one_stand_in = node_is_covered(node) && node->n_at_stand_in >= node->n_covered;
    bool answers_all = !would_end_stranding(search, node) && node_is_running(node) &&
                       node->n_covered == 0 && node->body->answered >= node->n_assigned;

    return (struct judged_member){
        .stand_in = has_one_stand_in ? node->stand_in->member->name : NULL,
        .is_idle = node_is_idle(node),
        .answers_all = answers_all,
        .n_held = node->member->n_held + (answers_all ? node->n_assigned - node->n_held : 0),
        .lacks_health = lacks_health(search, node)};
}

int problems_judge(const struct status_facts *facts, struct arena *arena,
                   struct status_result *result, struct error *error)
{
    struct problem_search search = {
        .facts = facts, .result = result, .arena = arena, .n_nodes = facts->n_members};

    assert(facts->n_members > 0 && facts->n_members <= MEMBERS_MAX);
    assert(facts->n_listed <= TRAFFIC_LISTED_MAX);
    memset(result, 0, sizeof *result);
    nodes_derive(facts, search.nodes);
    for (size_t i = 0; i < search.n_nodes; i++) {
        result->members[i] = judge_member(&search, &search.nodes[i]);
    }
    if (facts->store != NULL) {
        problem_cluster_check(&search);
    }
    /* Without served records, a cluster needs no lbtrafficd. */
    if (facts->n_addresses > 0) {
        problem_unassigned_check(&search);
        problem_evacuation_check(&search);
        for (size_t i = 0; i < search.n_nodes; i++) {
            check_lbtrafficd(&search, &search.nodes[i]);
        }
        problem_ports_check(&search);
        problem_offers_check(&search);
        problem_self_tests_check(&search);
        problem_ties_check(&search);
        problem_ties_judge_staged(&search);
        search_sum_up(&search);
    } else {
        check_empty_server(&search);
    }
    if (facts->store != NULL) {
        problem_cluster_check_leases(&search);
    }
    hash_table_close(&search.counted);
    return search.lacks_memory ? error_no_memory(error) : ERROR_NONE;
}
