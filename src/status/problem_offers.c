#include "status/problem_offers.h"

#include "rules/traffic/offer.h"
#include "status/problem_self_tests.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

/* Each renewal makes the kernel and the routing daemon search all offers. */
#define SINGLE_OFFERS_MAX 1000

/* What the members do for one address. The arrays are in the order of the search's nodes. */
struct offerers {
    struct ip address;
    enum offer_rank ranks[MEMBERS_MAX];
    const struct lease_offer_route *routes[MEMBERS_MAX]; /* NULL: it names none. */
    enum offer_rank best;
    const struct search_node *unknown;         /* The first of which it can't be told. */
    const struct search_node *unknown_willing; /* The first such one that may be preferred. */
    const struct search_node *holder;          /* NULL: there is none. */
    bool is_holder_unknown;
};

static const struct lease_offer_route *find_route(const struct search_node *node,
                                                  const struct ip *address)
{
    const struct lease_offer_route *found = NULL;

    for (size_t i = 0; node_is_running(node) && i < node->body->n_offer_routes; i++) {
        if (ip_subnet_contains(&node->member->lease->offer_routes[i], address) &&
            (found == NULL || found->fault[0] != '\0')) {
            found = &node->body->offer_routes[i];
        }
    }
    return found;
}

/* The route of ADDRESS works at NODE. False: its lease doesn't tell. */
static bool find_rank(const struct search_node *node, const struct bgp_address *bgp,
                      const struct ip *address, enum offer_rank *ret_rank)
{
    const struct lease_body *body = node->body;

    for (size_t i = 0; i < body->n_offer_exceptions; i++) {
        if (ip_compare(&node->member->lease->offer_exceptions[i], address) == 0) {
            *ret_rank = body->offer_exceptions[i].rank;
            return true;
        }
    }
    if (!body->omits_exceptions) {
        *ret_rank = offer_usual_rank(
            (struct offer_facts){.is_holder = bgp->holding.member_id == node->member->id,
                                 .is_direct = bgp->is_direct,
                                 .is_willing = !body->offers_only_held,
                                 .is_stale = body->offers_stale});
    }
    return !body->omits_exceptions;
}

/* A node that was cut off before it learnt of its evacuation keeps its rank. Its last lease shows that. */
static bool is_willing(const struct search_node *node)
{
    return !node->member->is_evacuated || (node->body != NULL && !node->body->offers_only_held);
}

/* A node goes on offering without its lbstated, but not without its lbtrafficd. */
static void survey(const struct problem_search *search, const struct bgp_address *bgp,
                   struct offerers *out)
{
    bool is_address;

    *out = (struct offerers){0};
    is_address = ip_parse(bgp->holding.place.address, &out->address);
    for (size_t i = 0; i < search->n_nodes && is_address; i++) {
        const struct search_node *node = &search->nodes[i];
        bool is_known = node_has_known_daemon(node);

        out->routes[i] = find_route(node, &out->address);
        if (out->routes[i] != NULL && out->routes[i]->fault[0] == '\0' &&
            node->body->failure[0] == '\0') {
            out->ranks[i] = out->routes[i]->rank;
            is_known =
                out->routes[i]->is_whole || find_rank(node, bgp, &out->address, &out->ranks[i]);
        }
        out->best = MAX(out->best, out->ranks[i]);
        out->unknown = !is_known && out->unknown == NULL ? node : out->unknown;
        if (!is_known && is_willing(node) && out->unknown_willing == NULL) {
            out->unknown_willing = node;
        }
        if (node->member->id == bgp->holding.member_id) {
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

/* NODE has the best known offer, and FINDING says that clients fail there. If NODE is only a standby,
 * the router may use a sound member that sends no report. Such a member keeps its rank in a whole route,
 * even if the others have a leader, unless it is evacuated. */
static struct traffic_problem *add_fault(struct problem_search *search,
                                         const struct offerers *offerers,
                                         const struct search_node *node,
                                         const struct lease_finding *finding)
{
    const struct lease_offer_route *route = offerers->routes[node - search->nodes];
    const struct search_node *other = nodes_lack_leader(search->facts)   ? offerers->unknown
                                      : route != NULL && route->is_whole ? offerers->unknown_willing
                                                                         : NULL;
    struct problem_text text = search_quote(finding);
    char cause[ERROR_MESSAGE_SIZE];

    if (offerers->best != OFFER_STANDBY || other == NULL ||
        lease_finding_has_trait(finding, TRAIT_AT_EVERY_NODE)) {
        return search_add_text(search, PROBLEM_ERROR, node, text);
    }
    snprintf(cause, sizeof cause,
             "%s. It is unknown whether the router uses %s instead, which sends no report",
             finding->cause, other->name);
    text.cause = cause;
    return search_add_text(search, PROBLEM_UNKNOWN, node, text);
}

/* All nodes probe, so they would repeat what the holder says of the backends. */
void problem_offers_add_finding(struct problem_search *search, const struct search_node *node,
                                const struct lease_finding *finding, const struct bgp_address *bgp)
{
    struct traffic_problem *problem;
    struct offerers offerers;
    bool fails;

    survey(search, bgp, &offerers);
    if (offerers.best == OFFER_NONE && offerers.unknown == NULL &&
        lease_finding_has_trait(finding, TRAIT_ENDS_OFFER)) {
        return; /* explain_no_offer() names it. */
    }
    if (node != offerers.holder && search_has_finding(offerers.holder, finding) &&
        gets_clients(&offerers, (size_t)(offerers.holder - search->nodes))) {
        return;
    }
    /* Of another node than the holder, the topic `backends` only says whether it would be a better one.
     * A node in another subnet doesn't see a conflict, and takes the address from its owner. */
    fails = finding->severity != FINDING_WARNING &&
            (!lease_finding_has_topic(finding, FINDING_BACKENDS) || node == offerers.holder) &&
            (lease_finding_has_topic(finding, FINDING_CONFLICT) ||
             gets_clients(&offerers, (size_t)(node - search->nodes)));
    problem = fails ? add_fault(search, &offerers, node, finding)
                    : search_add_text(search, PROBLEM_WARNING, node, search_quote(finding));
    search_add_finding_places(search, problem, node, finding, &bgp->holding);
}

static void check_member(struct problem_search *search, const struct offerers *offerers,
                         size_t index, const struct bgp_address *bgp)
{
    const struct held_address *place = &bgp->holding.place;
    const struct lease_offer_route *route = offerers->routes[index];
    const struct search_node *node = &search->nodes[index];

    if (route != NULL && route->fault[0] != '\0') {
        const struct finding_fields fields = {
            .member = node->name, .reason = route->fault, .advice = route->remedy};

        search_add_place(search, search_add(search, CODE_OFFER_NOT_ANNOUNCED, node, &fields),
                         place);
    }
    for (size_t i = 0;
         !bgp->is_direct && gets_clients(offerers, index) && i < node->body->n_findings; i++) {
        const struct lease_finding *finding = &node->body->findings[i];

        if (finding->address[0] != '\0') {
            break; /* Those that concern all addresses come first. */
        }
        if (finding->severity != FINDING_WARNING) {
            search_add_place(search, add_fault(search, offerers, node, finding), place);
        }
    }
}

/* Sets both texts if the lease of NODE says why it doesn't offer ADDRESS. ROUTE may be NULL. */
static bool find_obstacle(const struct search_node *node, const struct lease_offer_route *route,
                          const char *address, const char **ret_reason, const char **ret_remedy)
{
    for (size_t i = 0; i < node->body->n_findings; i++) {
        const struct lease_finding *finding = &node->body->findings[i];

        if (strcmp(finding->address, address) == 0 &&
            lease_finding_has_trait(finding, TRAIT_ENDS_OFFER)) {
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
    enum finding_code code = CODE_NO_OFFER_WITHOUT_LBTRAFFICD;
    struct finding_fields fields = {0};

    if (offerers->unknown != NULL) {
        code =
            offerers->unknown->member->is_new ? CODE_OFFER_UNKNOWN_AFTER_START : CODE_OFFER_UNKNOWN;
        return search_add(search, code, offerers->unknown, NULL);
    }
    for (size_t i = 0; i < search->n_nodes; i++) {
        if (!node_is_running(&search->nodes[i])) {
            continue;
        }
        if (find_obstacle(&search->nodes[i], offerers->routes[i], address, &fields.reason,
                          &fields.advice)) {
            code = CODE_NO_OFFER;
            break;
        }
        code = CODE_NO_OFFER_IS_READY;
    }
    search->result->problems.n_unheld++;
    return search_add(search, code, NULL, &fields);
}

/* A standby gets no clients while the holder may be preferred. Without checks it can't tell how they
 * fare, and without a leader the holder stays. */
static bool is_out_of_sight(const struct problem_search *search, const struct offerers *offerers,
                            const struct bgp_address *bgp)
{
    return offerers->best == OFFER_STANDBY && offerers->is_holder_unknown &&
           nodes_lack_leader(search->facts) && !bgp->is_direct && !bgp->is_checked;
}

/* A session over the other family may carry the address, too, and no node can tell. So this is a warning
 * until a self-test or a client has got through. It is an error if the self-test fails, or if a member
 * has lost such a session. Beside a member that offers the address over one, the warning stays. */
static void check_sessions(struct problem_search *search, const struct offerers *offerers,
                           const struct held_address *place)
{
    enum finding_code code = CODE_BGP_SESSION_MISSING;
    bool has[SESSIONS_PROVEN + 1] = {false};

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
        code = CODE_BGP_SESSION_NEEDED;
    } else if (!has[SESSIONS_OWN] && has[SESSIONS_LOST]) {
        bool is_uncertain = offerers->unknown != NULL && nodes_lack_leader(search->facts);

        code = is_uncertain ? CODE_BGP_SESSION_MAYBE_LOST : CODE_BGP_SESSION_LOST;
    }
    for (size_t i = 0; i < search->n_nodes; i++) {
        if (offerers->ranks[i] != OFFER_NONE && offerers->routes[i]->sessions != SESSIONS_OWN) {
            search_add_place(search,
                             search_add(search, code, &search->nodes[i],
                                        FIELDS(.family = offerers->address.family)),
                             place);
        }
    }
}

static void check_address(struct problem_search *search, const struct bgp_address *bgp)
{
    const struct held_address *place = &bgp->holding.place;
    struct offerers offerers;

    survey(search, bgp, &offerers);
    for (size_t i = 0; i < search->n_nodes; i++) {
        check_member(search, &offerers, i, bgp);
    }
    check_sessions(search, &offerers, place);
    if (offerers.best == OFFER_NONE) {
        search_add_place(search, explain_no_offer(search, &offerers, place->address), place);
    } else if (is_out_of_sight(search, &offerers, bgp)) {
        search_add_place(search,
                         search_add(search, CODE_OFFER_OF_HOLDER_UNKNOWN, offerers.holder,
                                    FIELDS(.member = offerers.holder->name)),
                         place);
    } else if (offerers.best == OFFER_STANDBY && !search->facts->is_own_view &&
               offerers.holder != offerers.unknown) {
        search_add_place(search, search_add(search, CODE_ONLY_STANDBYS_OFFER, NULL, NULL), place);
    }
    search->result->problems.n_unknown += search_has_problem(search, PROBLEM_UNKNOWN, place);
}

void problem_offers_check(struct problem_search *search)
{
    size_t n_single = 0;

    for (size_t i = 0; i < search->facts->bgp.n; i++) {
        check_address(search, &search->facts->bgp.all[i]);
        n_single += !search->facts->bgp.all[i].is_whole;
    }
    if (n_single > SINGLE_OFFERS_MAX) {
        search_add(search, CODE_TOO_MANY_SINGLE_OFFERS, NULL, FIELDS(.limit = SINGLE_OFFERS_MAX));
    }
    for (size_t i = 0; i < search->n_nodes && search->facts->bgp.n > 0; i++) {
        const struct search_node *node = &search->nodes[i];

        if (!node->member->is_online && !search->facts->is_own_view) {
            search_add(search, CODE_OFFERS_MAY_BE_STALE, node, FIELDS(.member = node->name));
        }
    }
    for (size_t i = 0; i < search->facts->n_listed; i++) {
        const struct bgp_address *bgp =
            traffic_bgp_find(&search->facts->bgp, search->facts->listed[i].place.address);
        struct offerers offerers = {0};

        if (bgp != NULL) {
            survey(search, bgp, &offerers);
        }
        for (size_t j = 0; j < search->n_nodes; j++) {
            search->result->listed_ranks[i][j] = (uint8_t)offerers.ranks[j];
        }
    }
}
