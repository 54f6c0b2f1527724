#include "api/traffic/problem_offers.h"

#include "api/traffic/problem_self_tests.h"
#include "rules/offer.h"

#include <string.h>
#include <sys/param.h>

#define TOPIC "offer"

/* Each renewal makes the kernel and the routing daemon search all offers. */
#define SINGLE_OFFERS_MAX 1000

/* What the members do for one address. The arrays are in the order of the search's nodes. */
struct offerers {
    struct ip address;
    enum offer_rank ranks[MEMBERS_MAX];
    const struct lease_offer_route *routes[MEMBERS_MAX]; /* NULL: it names none. */
    enum offer_rank best;
    const struct search_node *unknown; /* The first of which it can't be told. */
    const struct search_node *holder;  /* NULL: there is none. */
    bool is_holder_unknown;
};

static const struct lease_offer_route *find_route(const struct search_node *node,
                                                  const struct ip *address)
{
    const struct lease_offer_route *found = NULL;

    for (size_t i = 0; node->is_running && i < node->body->n_offer_routes; i++) {
        if (ip_subnet_contains(&node->seen->lease->offer_routes[i], address) &&
            (found == NULL || found->fault[0] != '\0')) {
            found = &node->body->offer_routes[i];
        }
    }
    return found;
}

/* The route of ADDRESS works at NODE. False: its lease doesn't tell. */
static bool find_rank(const struct search_node *node, const struct routed_address *routed,
                      const struct ip *address, enum offer_rank *ret_rank)
{
    const struct lease_body *body = node->body;

    for (size_t i = 0; i < body->n_offer_exceptions; i++) {
        if (ip_compare(&node->seen->lease->offer_exceptions[i], address) == 0) {
            *ret_rank = body->offer_exceptions[i].rank;
            return true;
        }
    }
    if (!body->omits_exceptions) {
        *ret_rank = offer_usual_rank(
            (struct offer_facts){.is_holder = routed->holding.member_id == node->stored->id,
                                 .is_direct = routed->is_direct,
                                 .is_willing = !body->offers_only_held,
                                 .is_stale = body->offers_stale});
    }
    return !body->omits_exceptions;
}

/* A node goes on offering without its lbstated, but not without its lbtrafficd. */
static void survey(const struct problem_search *search, const struct routed_address *routed,
                   struct offerers *out)
{
    bool is_address;

    *out = (struct offerers){0};
    is_address = ip_parse(routed->holding.place.address, &out->address);
    for (size_t i = 0; i < search->n_nodes && is_address; i++) {
        const struct search_node *node = &search->nodes[i];
        bool is_known = search_knows_daemon(node);

        out->routes[i] = find_route(node, &out->address);
        if (out->routes[i] != NULL && out->routes[i]->fault[0] == '\0' &&
            node->body->failure[0] == '\0') {
            out->ranks[i] = out->routes[i]->rank;
            is_known =
                out->routes[i]->is_whole || find_rank(node, routed, &out->address, &out->ranks[i]);
        }
        out->best = MAX(out->best, out->ranks[i]);
        out->unknown = !is_known && out->unknown == NULL ? node : out->unknown;
        if (node->stored->id == routed->holding.member_id) {
            out->holder = node;
            out->is_holder_unknown = !is_known;
        }
    }
}

/* A router that has a preferred offer uses no standby. */
static bool gets_clients(const struct offerers *offerers, size_t index)
{
    return offerers->best != OFFER_NONE && offerers->ranks[index] == offerers->best;
}

/* True: FINDING is that of traffic.withdraw, or of a neighbour that has the address. */
static bool ends_offer(const struct lease_finding *finding)
{
    return finding->severity == FINDING_UNSERVED &&
           (finding->topic == FINDING_OFFER || finding->topic == FINDING_CONFLICT);
}

/* NODE has the best known offer, and FINDING says that clients fail there. If NODE is only a standby,
 * the router may use a sound member that sends no report. */
static void add_fault(struct problem_search *search, const struct offerers *offerers,
                      const struct search_node *node, const struct lease_finding *finding,
                      const struct traffic_place *place)
{
    const char *topic = finding_topic_name(finding->topic);
    char cause[ERROR_MESSAGE_SIZE];

    if (search_is_common(finding) || offerers->best != OFFER_STANDBY || offerers->unknown == NULL ||
        !search_lacks_leader(search)) {
        search_add_place(
            search, search_add(search, PROBLEM_ERROR, topic, node, finding->cause, finding->remedy),
            place);
        return;
    }
    snprintf(cause, sizeof cause,
             "%s. It is unknown whether the router uses %s instead, which sends no report",
             finding->cause, offerers->unknown->name);
    search_add_place(
        search, search_add(search, PROBLEM_UNKNOWN, topic, node, cause, finding->remedy), place);
}

/* All nodes probe, so they would repeat what the holder says of the backends. */
void problem_offers_add_finding(struct problem_search *search, const struct search_node *node,
                                const struct lease_finding *finding,
                                const struct routed_address *routed)
{
    struct offerers offerers;
    bool fails;

    survey(search, routed, &offerers);
    if (offerers.best == OFFER_NONE && offerers.unknown == NULL && ends_offer(finding)) {
        return; /* explain_no_offer() names it. */
    }
    if (node != offerers.holder && search_has_finding(offerers.holder, finding) &&
        gets_clients(&offerers, (size_t)(offerers.holder - search->nodes))) {
        return;
    }
    /* Of another node than the holder, that topic only says whether it would be a better one. A node in
     * another subnet doesn't see a conflict, and takes the address from its owner. */
    fails = finding->severity != FINDING_WARNING &&
            (finding->topic != FINDING_BACKENDS || node == offerers.holder) &&
            (finding->topic == FINDING_CONFLICT ||
             gets_clients(&offerers, (size_t)(node - search->nodes)));
    if (fails) {
        add_fault(search, &offerers, node, finding, &routed->holding.place);
        return;
    }
    search_add_place(search,
                     search_add(search, PROBLEM_WARNING, finding_topic_name(finding->topic), node,
                                finding->cause, finding->remedy),
                     &routed->holding.place);
}

/* The texts of one member's problem, which usually concerns many addresses. */
struct words {
    const char *fault;
    const char *cause;
    const char *out_of_sight; /* NULL until it is needed. */
};

static void check_member(struct problem_search *search, const struct offerers *offerers,
                         size_t index, const struct routed_address *routed, struct words *words)
{
    const struct traffic_place *place = &routed->holding.place;
    const struct lease_offer_route *route = offerers->routes[index];
    const struct search_node *node = &search->nodes[index];

    if (route != NULL && route->fault[0] != '\0') {
        if (words->fault != route->fault) {
            words->fault = route->fault;
            words->cause =
                search_say(search, "%s doesn't announce the address: %s", node->name, route->fault);
        }
        search_add_place(
            search, search_add(search, PROBLEM_WARNING, TOPIC, node, words->cause, route->remedy),
            place);
    }
    for (size_t i = 0;
         !routed->is_direct && gets_clients(offerers, index) && i < node->body->n_findings; i++) {
        const struct lease_finding *finding = &node->body->findings[i];

        if (finding->address[0] != '\0') {
            break; /* Those that concern all addresses come first. */
        }
        if (finding->severity != FINDING_WARNING) {
            add_fault(search, offerers, node, finding, place);
        }
    }
}

/* Sets both texts if the lease of NODE says why it doesn't offer ADDRESS. ROUTE may be NULL. */
static bool find_obstacle(const struct search_node *node, const struct lease_offer_route *route,
                          const char *address, const char **ret_reason, const char **ret_remedy)
{
    for (size_t i = 0; i < node->body->n_findings; i++) {
        const struct lease_finding *finding = &node->body->findings[i];

        if (ends_offer(finding) && strcmp(finding->address, address) == 0) {
            *ret_reason = finding->cause;
            *ret_remedy = finding->remedy;
            return true;
        }
    }
    if (route == NULL || route->fault[0] == '\0') {
        return false;
    }
    *ret_reason = route->fault;
    *ret_remedy = route->remedy;
    return true;
}

static struct traffic_problem *explain_no_offer(struct problem_search *search,
                                                const struct offerers *offerers,
                                                const char *address)
{
    const char *remedy = "Install lbstate-traffic, and run `systemctl start lbtrafficd`";
    const char *reason = "no lbtrafficd runs";
    char cause[ERROR_MESSAGE_SIZE];

    if (offerers->unknown != NULL) {
        return search_add(search, PROBLEM_UNKNOWN,
                          offerers->unknown->seen->is_new ? "start" : TOPIC, offerers->unknown,
                          "It is unknown whether this member offers the address, and no other one "
                          "is known to",
                          "Run `lbctl status` on that member, and see the other problems");
    }
    for (size_t i = 0; i < search->n_nodes; i++) {
        if (!search->nodes[i].is_running) {
            continue;
        }
        if (find_obstacle(&search->nodes[i], offerers->routes[i], address, &reason, &remedy)) {
            break;
        }
        reason = "each is evacuated, can't serve it, or hasn't loaded it yet";
        remedy = "See the other problems; `lbctl lb check` tests each member";
    }
    search->request->problems.n_unheld++;
    snprintf(cause, sizeof cause, "No member announces the address: %s", reason);
    return search_add(search, PROBLEM_ERROR, TOPIC, NULL, cause, remedy);
}

/* A standby gets no clients while the holder may be preferred. Without checks it can't tell how they
 * fare, and without a leader the holder stays. */
static bool is_out_of_sight(const struct problem_search *search, const struct offerers *offerers,
                            const struct routed_address *routed)
{
    return offerers->best == OFFER_STANDBY && offerers->is_holder_unknown &&
           search_lacks_leader(search) && !routed->is_direct && !routed->is_checked;
}

static struct traffic_problem *explain_out_of_sight(struct problem_search *search,
                                                    const struct search_node *holder,
                                                    struct words *words)
{
    if (words->out_of_sight == NULL) {
        words->out_of_sight =
            search_say(search,
                       "It is unknown whether the holder, %s, serves: it sends no report, and the "
                       "address has no health checks",
                       holder->name);
    }
    return search_add(search, PROBLEM_UNKNOWN, TOPIC, holder, words->out_of_sight,
                      "Run `lbctl status` on that member, or test the address from a client");
}

/* A session over the other family may carry the address, too, and no node can tell. So this is a warning
 * until a self-test or a client has got through. It is an error if the self-test fails, or if a member
 * has lost such a session. Beside a member that offers the address over one, the warning stays. */
static void check_sessions(struct problem_search *search, const struct offerers *offerers,
                           const struct traffic_place *place)
{
    enum { DOUBTED, UNSEEN, LOST, FAILING } verdict = DOUBTED;
    static const char *const causes[][2] = {
        [DOUBTED] = {"There is no BGP session over IPv4, so the router may lack the address",
                     "There is no BGP session over IPv6, so the router may lack the address"},
        [UNSEEN] =
            {"There is no BGP session over IPv4 any more, unless a member without a report has one",
             "There is no BGP session over IPv6 any more, unless a member without a report has "
             "one"},
        [LOST] = {"There is no BGP session over IPv4 any more, and no client gets through",
                  "There is no BGP session over IPv6 any more, and no client gets through"},
        [FAILING] = {
            "There is no BGP session over IPv4, and the self-test through the router fails",
            "There is no BGP session over IPv6, and the self-test through the router fails"}};
    bool has[SESSIONS_PROVEN + 1] = {false};
    enum problem_severity severity = PROBLEM_WARNING;

    for (size_t i = 0; i < search->n_nodes; i++) {
        const struct lease_offer_route *route = offerers->routes[i];

        if (route != NULL && route->fault[0] == '\0') {
            has[route->sessions] |=
                offerers->ranks[i] != OFFER_NONE || route->sessions == SESSIONS_PROVEN;
        }
    }
    if (!has[SESSIONS_OWN] && has[SESSIONS_PROVEN]) {
        return;
    }
    if (!has[SESSIONS_OWN] && problem_self_tests_fail(search, place->address)) {
        verdict = FAILING;
        severity = PROBLEM_ERROR;
    } else if (!has[SESSIONS_OWN] && has[SESSIONS_LOST]) {
        bool is_uncertain = offerers->unknown != NULL && search_lacks_leader(search);

        verdict = is_uncertain ? UNSEEN : LOST;
        severity = is_uncertain ? PROBLEM_UNKNOWN : PROBLEM_ERROR;
    }
    for (size_t i = 0; i < search->n_nodes; i++) {
        if (offerers->ranks[i] != OFFER_NONE && offerers->routes[i]->sessions != SESSIONS_OWN) {
            search_add_place(
                search,
                search_add(search, severity, TOPIC, &search->nodes[i],
                           causes[verdict][offerers->address.family == 6],
                           "Repair that session. If one session carries both families, a client or "
                           "a passed self-test ends this problem; see doc/how-to/bgp.md"),
                place);
        }
    }
}

static void check_address(struct problem_search *search, const struct routed_address *routed,
                          struct words words[MEMBERS_MAX])
{
    const struct traffic_place *place = &routed->holding.place;
    struct offerers offerers;

    survey(search, routed, &offerers);
    for (size_t i = 0; i < search->n_nodes; i++) {
        check_member(search, &offerers, i, routed, &words[i]);
    }
    check_sessions(search, &offerers, place);
    if (offerers.best == OFFER_NONE) {
        search_add_place(search, explain_no_offer(search, &offerers, place->address), place);
    } else if (is_out_of_sight(search, &offerers, routed)) {
        search_add_place(
            search,
            explain_out_of_sight(search, offerers.holder, &words[offerers.holder - search->nodes]),
            place);
    } else if (offerers.best == OFFER_STANDBY && !search->request->is_own_view &&
               offerers.holder != offerers.unknown) {
        search_add_place(search,
                         search_add(search, PROBLEM_WARNING, TOPIC, NULL,
                                    "Only standbys offer the address, so the router chooses",
                                    "See the other problems. A leader will name another holder"),
                         place);
    }
    search->request->problems.n_unknown += search_has_problem(search, PROBLEM_UNKNOWN, place);
}

void problem_offers_check(struct problem_search *search)
{
    const struct traffic_summary *summary = &search->request->summary.summary;
    struct words words[MEMBERS_MAX] = {0};
    size_t n_single = 0;

    for (size_t i = 0; i < search->routed.n; i++) {
        check_address(search, &search->routed.all[i], words);
        n_single += !search->routed.all[i].is_whole;
    }
    if (n_single > SINGLE_OFFERS_MAX) {
        search_add(search, PROBLEM_WARNING, TOPIC, NULL,
                   search_say(search,
                              "More than %d addresses are announced singly, so a busy node may "
                              "fail to renew their offers",
                              SINGLE_OFFERS_MAX),
                   "Set traffic.announce=bgp-routes for the large networks; see doc/how-to/bgp.md");
    }
    for (size_t i = 0; i < search->n_nodes && search->routed.n > 0; i++) {
        const struct search_node *node = &search->nodes[i];

        if (!node->seen->is_online && !search->request->is_own_view) {
            search_add(
                search, PROBLEM_WARNING, TOPIC, node,
                search_say(search, "%s may still announce addresses, with old records", node->name),
                "If it runs, and its lbstated can't be repaired soon, stop its lbtrafficd");
        }
    }
    for (size_t i = 0; i < summary->n_listed_addresses; i++) {
        const struct routed_address *routed =
            traffic_routed_find(&search->routed, summary->addresses[i].place.address);
        struct offerers offerers = {0};

        if (routed != NULL) {
            survey(search, routed, &offerers);
        }
        for (size_t j = 0; j < search->n_nodes; j++) {
            search->request->listed_ranks[i][j] = (uint8_t)offerers.ranks[j];
        }
    }
}
