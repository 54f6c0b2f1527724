#include "api/traffic/problems.h"

#include "api/traffic/problem_cluster.h"
#include "api/traffic/problem_evacuation.h"
#include "api/traffic/problem_offers.h"
#include "api/traffic/problem_self_tests.h"
#include "api/traffic/problem_ties.h"
#include "api/traffic/problem_unassigned.h"
#include "rules/closed_ports.h"
#include "store/schema.h"

#include <inttypes.h>
#include <string.h>
#include <sys/param.h>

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

/* Like search_add_text() for a fault of the holder NODE. An error is uncertain if a member may stand
 * in. */
static struct traffic_problem *add_fault(struct problem_search *search,
                                         enum problem_severity severity,
                                         const struct search_node *node, struct problem_text text)
{
    if (severity == PROBLEM_ERROR && node->unseen_stand_in != NULL) {
        severity = PROBLEM_UNKNOWN;
        text.cause =
            search_say(search, "%s. It is unknown whether %s, which sends no report, stands in",
                       text.cause, node->unseen_stand_in->name);
    }
    return search_add_text(search, severity, node, text);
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
static void add_text_for_all(struct problem_search *search, enum problem_severity severity,
                             struct search_node *node, struct problem_text text)
{
    if (severity == PROBLEM_WARNING || node->n_assigned == 0 || node->is_idle) {
        search_add_text(search, node->replaces ? severity : PROBLEM_WARNING, node, text);
    } else {
        add_holdings(search, add_fault(search, severity, node, text), node, false);
        node->is_explained = true;
        node->fails_all = true;
    }
}

static void add_for_all(struct problem_search *search, enum finding_code code,
                        struct search_node *node, const struct finding_fields *fields)
{
    add_text_for_all(search, search_severity_of(code), node, search_describe(search, code, fields));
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

/* NODE is online and has no address, and its lbtrafficd doesn't run. */
static void check_missing_daemon(struct problem_search *search, const struct search_node *node)
{
    size_t n_with_traffic = count_with_traffic(search);
    enum finding_code code = CODE_LBTRAFFICD_STOPPED;

    if (node->seen->never_had_traffic) {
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

/* Returns false if NODE isn't known to answer for any address. */
static bool check_presence(struct problem_search *search, struct search_node *node)
{
    struct traffic_problems *problems = &search->request->problems;
    int64_t n_uncovered = node->n_assigned - node->n_covered;
    const struct finding_fields fields = {.member = node->name};
    bool is_online = node->seen->is_online;
    enum finding_code code;

    if (node->is_running && node->body->failure[0] != '\0') {
        count_unheld(search, node, n_uncovered);
        add_for_all(search, CODE_NODE_CANNOT_SERVE, node,
                    FIELDS(.member = node->name, .reason = node->body->failure));
        return false;
    }
    if (node->is_running || node->is_heard) {
        return true;
    }
    if (n_uncovered == 0) {
        if (is_online && node->seen->is_lease_known) {
            check_missing_daemon(search, node);
        }
        return false;
    }
    if (node->seen->is_new && !node->is_unheard) {
        problems->n_unknown += n_uncovered;
        add_for_all(search, CODE_LBSTATED_STARTING, node, &fields);
        return false;
    }
    if (node->is_unheard) {
        code = is_online ? CODE_HOLDER_LBTRAFFICD_UNHEARD : CODE_HOLDER_UNHEARD;
    } else if (is_online && node->seen->is_lease_known) {
        code = CODE_HOLDER_LBTRAFFICD_SILENT;
    } else if (node->n_held == 0) {
        code = is_online ? CODE_HOLDER_LBTRAFFICD_LOST : CODE_HOLDER_LOST;
    } else {
        problems->n_unknown += n_uncovered;
        add_for_all(search, CODE_HOLDER_UNKNOWN, node, &fields);
        return false;
    }
    count_unheld(search, node, n_uncovered);
    add_for_all(search, code, node, &fields);
    return false;
}

/* Refusals with the same reason get the same words, so that they share a problem. */
static struct problem_text describe_refusal(struct problem_search *search, enum finding_code code,
                                            const struct search_node *node,
                                            const struct lease_refusal *refusal)
{
    struct finding_fields fields = {
        .member = node->name, .address = refusal->address, .reason = refusal->reason};

    for (size_t i = 0; i < node->body->n_refused; i++) {
        const struct lease_refusal *other = &node->body->refused[i];

        if (other != refusal && strcmp(other->reason, refusal->reason) == 0) {
            fields.address = "the address";
            break;
        }
    }
    return search_describe(search, code, &fields);
}

static void check_refusals(struct problem_search *search, struct search_node *node)
{
    for (size_t i = 0; i < node->body->n_refused; i++) {
        const struct lease_refusal *refusal = &node->body->refused[i];
        const struct routed_address *routed = search_find_routed(search, refusal->address);
        const struct traffic_holding *holding = search_find_named(search, refusal->address);
        bool holds = routed == NULL && holding != NULL && holding->member_id == node->stored->id &&
                     !node->is_covered;

        /* A service that fails also has a finding, unless that didn't fit into the lease. */
        if (routed != NULL) {
            const struct problem_text text =
                describe_refusal(search, CODE_OFFER_REFUSED, node, refusal);
            const struct lease_finding finding = {.address = refusal->address,
                                                  .code = text.code,
                                                  .topic = text.topic,
                                                  .severity = FINDING_UNFIT,
                                                  .cause = text.cause,
                                                  .remedy = text.remedy};

            problem_offers_add_finding(search, node, &finding, routed);
        } else if (holding != NULL &&
                   (!refusal->by_check ||
                    (holds &&
                     !lease_is_unfit(node->seen->lease, &node->seen->lease->refused[i])))) {
            enum finding_code code =
                refusal->by_check ? CODE_ADDRESS_REFUSED_FOR_SERVICE : CODE_ADDRESS_REFUSED;

            search_add_place(search,
                             add_fault(search, holds ? PROBLEM_ERROR : PROBLEM_WARNING, node,
                                       describe_refusal(search, code, node, refusal)),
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

        if (strcmp(finding->address, address) == 0 &&
            lease_finding_has_trait(finding, TRAIT_CLOSES_PORT)) {
            return true;
        }
    }
    return false;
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
    const struct search_node *failing = NULL;
    struct traffic_problem *problem;
    bool fails = finding->severity != FINDING_WARNING;

    if (fails && gets_clients(search, node, finding, holding)) {
        node->is_explained |= !lease_finding_has_trait(finding, TRAIT_CLOSES_PORT);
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
    } else {
        problem = search_add_text(search, fails ? PROBLEM_ERROR : PROBLEM_WARNING,
                                  fails ? failing : node, search_quote(finding));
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
            search_add_place(search,
                             search_add_text(search, PROBLEM_ERROR, node, search_quote(finding)),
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
    const struct finding_fields fields = {
        .member = node->name, .count = n_missing, .total = node->n_assigned};
    struct traffic_problem *problem;

    count_unheld(search, node,
                 MAX(MAX(MAX(n_stranded, n_missing), node->n_refused) - node->n_covered, 0));
    if (node->is_explained) {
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

/* A leader records no move to an evacuated member, and only a leader can restore one. */
static void check_stand_ins(struct problem_search *search, const struct search_node *node)
{
    const struct finding_fields fields = {
        .member = node->name,
        .stand_in = node->stand_in->name,
        .condition = search->request->roster.has_leader ? "" : ", which needs a majority",
    };
    enum finding_code code = node->has_failing_stand_in             ? CODE_STAND_IN_SAYS_FAILING
                             : node->stand_in->stored->is_evacuated ? CODE_STAND_IN_EVACUATED
                                                                    : CODE_STAND_IN;

    add_covered(search, search_add(search, code, node, &fields), node);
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
        add_for_all(search, CODE_HOLDER_SAYS_FAILING, node, FIELDS(.member = node->name));
    } else if (!node->is_running) {
        search_add(search, CODE_LBTRAFFICD_SENDS_NO_REPORT, node, FIELDS(.member = node->name));
    } else if (node->body->level < LEASE_LEVEL && search->request->roster.is_confirmed) {
        search_add(search, CODE_LBTRAFFICD_OUTDATED, node, FIELDS(.member = node->name));
    }
}

/* -- Ports ----------------------------------------------------------------- */

static void on_closed_port(void *data, const struct traffic_holding *holding,
                           const struct closed_port *port)
{
    struct problem_search *search = data;
    struct finding_fields fields;
    enum finding_code code = closed_port_describe(port, &fields);
    /* Without a leader the stored health ages, and the holder may have seen a repair. */
    bool may_be_old = search_lacks_leader(search) && (port->has_offline || port->has_other_role);

    for (size_t i = 0; i < search->n_nodes; i++) {
        const struct search_node *node = &search->nodes[i];
        struct problem_text text;

        if (node->stored->id != holding->member_id) {
            continue;
        }
        if (may_be_old && !node->says_failing) {
            text = search_describe(search, code, &fields);
            text.cause =
                search_say(search, "%s. It is unknown whether that still holds", text.cause);
            search_add_place(search, search_add_text(search, PROBLEM_UNKNOWN, node, text),
                             &holding->place);
        } else {
            search_add_place(search, search_add(search, code, node, &fields), &holding->place);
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
        search_add(search, CODE_TOO_MANY_PORTS_TO_JUDGE, NULL,
                   FIELDS(.limit = TRAFFIC_SUSPECTS_MAX));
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
        search_add(search, CODE_EMPTY_SERVER, node, FIELDS(.reason = node->body->failure));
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
