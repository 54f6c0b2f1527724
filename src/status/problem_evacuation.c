#include "status/problem_evacuation.h"

static bool has_route(const struct lease *lease, const struct ip *address)
{
    for (size_t i = 0; i < lease->body.n_routes; i++) {
        if (ip_subnet_contains(&lease->routes[i], address)) {
            return true;
        }
    }
    return false;
}

/* Returns why NODE doesn't take ADDRESS from an evacuated holder. */
static const char *find_reason(const struct problem_search *search, const struct search_node *node,
                               const struct ip *address)
{
    const char *fault;

    if (node->member->is_evacuated) {
        return "It is evacuated, too";
    }
    if (!node_is_running(node)) {
        return "Its lbtrafficd sends no report";
    }
    if (node->state == NODE_CANNOT_SERVE) {
        return node->body->failure;
    }
    if (node->body->phase != LEASE_SERVING) {
        return "Its lbtrafficd is starting or stopping";
    }
    fault = lease_find_fault(node->member->lease, address);
    if (fault != NULL) {
        return fault;
    }
    if (!has_route(node->member->lease, address)) {
        return "It has no working interface for the address";
    }
    if (node->body->omits_unfit || lease_omits_gateway(node->member->lease, address)) {
        return "It has more faults than fit into its report";
    }
    return node->body->level < search->facts->needed_level
               ? "Its lbtrafficd may be too old for the record"
               : "It reports no fault, so the address is about to move, or " TIES_WITH_KEY
                 " ties it to one that stays";
}

/* ADDRESS is NULL for those that aren't explained. */
static struct traffic_problem *warn(struct problem_search *search, const struct search_node *holder,
                                    const char *address)
{
    const char *details = "";
    struct ip ip;

    for (size_t i = 0; i < search->n_nodes && address != NULL && ip_parse(address, &ip); i++) {
        const struct search_node *node = &search->nodes[i];

        if (node != holder) {
            details = search_say(search, "%s. On %s: %s", details, node->name,
                                 find_reason(search, node, &ip));
        }
    }
    return search_add(search, CODE_EVACUATED_HOLDER, holder,
                      FIELDS(.member = holder->name, .details = details));
}

/* HOLDER doesn't serve its stranded addresses, and other problems name those. */
static bool keeps(const struct search_node *holder, const struct traffic_holding *holding)
{
    return holding->member_id == holder->member->id && !holding->is_stranded;
}

/* Addresses beyond STATUS_EVACUATED_MAX count for the cause of the last one. */
static void check_holder(struct problem_search *search, const struct search_node *holder)
{
    const struct traffic_holdings holdings = holder->member->addresses;
    struct traffic_problem *last = NULL;
    int64_t n_explained = 0;

    for (size_t i = 0; i < holdings.n + search->facts->bgp.n && n_explained < STATUS_EVACUATED_MAX;
         i++) {
        const struct traffic_holding *holding =
            i < holdings.n ? &holdings.all[i] : &search->facts->bgp.all[i - holdings.n].holding;

        if (keeps(holder, holding)) {
            last = warn(search, holder, holding->place.address);
            search_add_place(search, last, &holding->place);
            n_explained++;
        }
    }
    if (n_explained == 0) {
        last = warn(search, holder, NULL);
    }
    if (last != NULL) {
        last->n_addresses += holder->member->n_held - n_explained;
    }
}

void problem_evacuation_check(struct problem_search *search)
{
    for (size_t i = 0; i < search->n_nodes; i++) {
        const struct search_node *node = &search->nodes[i];

        /* A holder that has stopped already has other problems. */
        if (node->member->is_evacuated && node->member->n_held > 0 && !node_is_idle(node) &&
            (node_is_running(node) || node_is_heard(node))) {
            check_holder(search, node);
        }
    }
}
