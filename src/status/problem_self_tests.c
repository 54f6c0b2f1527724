#include "status/problem_self_tests.h"

#include <string.h>

static bool has_finding(const struct problem_search *search, const char *address, bool is_warning)
{
    for (size_t i = 0; i < search->n_nodes; i++) {
        const struct search_node *node = &search->nodes[i];

        for (size_t j = 0; node_is_running(node) && j < node->body->n_findings; j++) {
            const struct lease_finding *finding = &node->body->findings[j];

            if (lease_finding_has_topic(finding, FINDING_SELF_TEST) &&
                (finding->severity == FINDING_WARNING) == is_warning &&
                strcmp(finding->address, address) == 0) {
                return true;
            }
        }
    }
    return false;
}

/* Behind BGP each member tests, and knows only of its own clients and the holder's. */
static bool is_excused_elsewhere(const struct problem_search *search, const char *address)
{
    return has_finding(search, address, true);
}

bool problem_self_tests_fail(const struct problem_search *search, const char *address)
{
    return has_finding(search, address, false) && !is_excused_elsewhere(search, address);
}

/* Returns the node that has the address of FINDING on its link. Without a leader the store goes on naming a
 * HOLDER that has lost it. */
static const struct search_node *find_active(const struct search_node *tester,
                                             const struct lease_finding *finding,
                                             const struct search_node *holder)
{
    if (finding->stands_in) {
        return tester;
    }
    return holder != NULL && node_is_idle(holder) && holder->n_at_stand_in >= holder->n_covered
               ? holder->stand_in
               : holder;
}

static bool is_about_real_clients(const struct traffic_problem *problem)
{
    return strcmp(problem->text.topic, finding_topic_name(FINDING_REPLIES)) == 0 ||
           strcmp(problem->text.topic, finding_topic_name(FINDING_TRANSFERS)) == 0;
}

/* An error about real clients names no cause, while a self-test that FAILS names the failed step. */
static bool is_explained(const struct problem_search *search, const struct held_address *place,
                         bool fails)
{
    const struct problem_list *errors = &search->result->problems.lists[PROBLEM_ERROR];

    for (size_t i = 0; i < errors->n_listed; i++) {
        if (search_has_place(search, errors->listed[i], place) &&
            !(fails && is_about_real_clients(errors->listed[i]))) {
            return true;
        }
    }
    return false;
}

static void add_finding(struct problem_search *search, const struct search_node *tester,
                        const struct lease_finding *finding)
{
    const struct bgp_address *bgp = search_find_bgp(search, finding->address);
    const struct traffic_holding *holding =
        bgp != NULL ? &bgp->holding : search_find_named(search, finding->address);
    const struct search_node *holder =
        holding == NULL ? NULL : search_find_node(search, holding->member_id);
    bool fails = finding->severity != FINDING_WARNING;
    /* A holder or stand-in doesn't test an address that it serves. It passes on the failure report of a
     * tester. */
    bool is_failure_report =
        bgp != NULL ? tester == holder
                    : finding->stands_in || (tester == holder && holder->n_covered == 0);
    struct problem_text text = search_quote(finding);

    if (holding == NULL || is_explained(search, &holding->place, fails) ||
        (bgp == NULL && holder != NULL && search->fails_all[holder - search->nodes]) ||
        (bgp != NULL && fails && is_excused_elsewhere(search, finding->address))) {
        return;
    }
    if (!is_failure_report) {
        text.cause = search_say(search, "The self-test fails on %s. %s", tester->name, text.cause);
    }
    search_add_finding_places(
        search,
        search_add_text(search, fails ? PROBLEM_ERROR : PROBLEM_WARNING,
                        bgp == NULL ? find_active(tester, finding, holder) : NULL, text),
        tester, finding, holding);
}

void problem_self_tests_check(struct problem_search *search)
{
    for (size_t i = 0; i < search->n_nodes; i++) {
        const struct search_node *node = &search->nodes[i];

        for (size_t j = 0; node_is_running(node) && j < node->body->n_findings; j++) {
            if (lease_finding_has_topic(&node->body->findings[j], FINDING_SELF_TEST)) {
                add_finding(search, node, &node->body->findings[j]);
            }
        }
    }
}
