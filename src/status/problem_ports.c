#include "status/problem_ports.h"

#include "rules/traffic/closed_ports.h"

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

void problem_ports_check(struct problem_search *search)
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
