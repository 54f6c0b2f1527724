#include "status/problem_unassigned.h"

#include <string.h>
#include <sys/param.h>

/* Returns why NODE, which runs, doesn't take ADDRESS. The reason is NULL if nothing speaks against
 * it. */
static struct lease_refusal find_obstacle(const struct search_node *node, const char *address)
{
    struct ip ip;

    if (node->state == NODE_CANNOT_SERVE) {
        return (struct lease_refusal){.reason = node->body->failure};
    }
    for (size_t i = 0; i < node->body->n_refused && ip_parse(address, &ip); i++) {
        if (ip_compare(&node->member->lease->refused[i], &ip) == 0) {
            return node->body->refused[i];
        }
    }
    return (struct lease_refusal){.reason = node->member->is_evacuated ? "It is evacuated" : NULL};
}

/* LISTED is NULL for addresses that aren't listed. */
static struct traffic_problem *explain_no_holder(struct problem_search *search,
                                                 const struct traffic_listed_address *listed)
{
    const char *address = listed != NULL ? listed->place.address : "";
    enum finding_code code = CODE_NO_HOLDER_WITHOUT_LBTRAFFICD;
    struct finding_fields fields = {.details = ""};
    const char *last_reason = "";

    if (nodes_lack_leader(search->facts)) {
        return search_add(search, CODE_NO_HOLDER_WITHOUT_LEADER, NULL, NULL);
    }
    for (size_t i = 0; i < search->n_nodes; i++) {
        const struct search_node *node = &search->nodes[i];
        const struct lease_refusal obstacle =
            node_is_running(node) ? find_obstacle(node, address) : (struct lease_refusal){0};
        const char *misread =
            listed != NULL && node_is_running(node) && node->body->level < LEASE_LEVEL
                ? listed->misread
                : NULL;

        if (obstacle.reason != NULL) {
            if (strcmp(obstacle.reason, last_reason) != 0) {
                fields.details = search_say(search, "%s. On %s: %s", fields.details, node->name,
                                            obstacle.reason);
                last_reason = obstacle.reason;
            }
            code = node->member->is_evacuated ? CODE_NO_HOLDER_WHILE_EVACUATED
                   : obstacle.by_check        ? CODE_NO_HOLDER_HAS_SERVICE
                                              : CODE_NO_HOLDER_CAN_SERVE;
        } else if (node_is_running(node) && node->body->level < LEASE_LEVEL_MIN) {
            code = CODE_NO_HOLDER_IS_NEW_ENOUGH;
            fields.member = node->name;
        } else if (misread != NULL) {
            code = CODE_NO_HOLDER_KNOWS_SETTING;
            fields.member = node->name;
            fields.setting = misread;
        } else if (node_is_running(node)) {
            return search_add(search, CODE_NO_HOLDER_YET, NULL, NULL);
        }
    }
    return search_add(search, code, NULL, &fields);
}

/* True: NODE knows that clients of an address fail that it has as a stand-in. */
static bool fails_as_stand_in(const struct search_node *node)
{
    for (size_t i = 0; node_is_running(node) && i < node->body->n_findings; i++) {
        const struct lease_finding *finding = &node->body->findings[i];

        if (finding->severity != FINDING_WARNING &&
            (finding->stands_in || finding->address[0] == '\0')) {
            return true;
        }
    }
    return node->state == NODE_CANNOT_SERVE;
}

/* Returns how many addresses NODE has in place of holders that are no longer members. Without a lease of
 * its own, the members that hear it tell. */
static int64_t count_inherited(const struct problem_search *search, const struct search_node *node,
                               bool *ret_is_failing)
{
    int64_t n_most = 0;

    *ret_is_failing = fails_as_stand_in(node);
    for (size_t i = 0; i < search->n_nodes; i++) {
        const struct search_node *witness = &search->nodes[i];
        bool counts = node_is_running(witness) && (witness == node || !node_is_running(node));
        int64_t n = 0;

        for (size_t j = 0; counts && j < witness->body->n_stand_ins; j++) {
            const struct lease_stand_in *item = &witness->body->stand_ins[j];

            if (item->member_id == node->member->id &&
                search_find_node(search, item->holder_id) == NULL) {
                n += MIN(MAX(item->addresses, 0), search->facts->n_addresses);
                *ret_is_failing |= item->failing;
            }
        }
        n_most = MAX(n_most, n);
    }
    return n_most;
}

/* Returns the problem of N addresses without a holder, if stand-ins serve them all, or may do so. NULL:
 * they don't, or the list is full. */
static struct traffic_problem *add_inherited(struct problem_search *search, int64_t n)
{
    const struct search_node *stand_in = NULL;
    const struct search_node *silent = NULL;
    int64_t n_served = 0;
    bool has_failing = false;

    for (size_t i = 0; i < search->n_nodes; i++) {
        const struct search_node *node = &search->nodes[i];
        bool is_failing;
        int64_t n_inherited = count_inherited(search, node, &is_failing);

        if (n_inherited > 0 && !is_failing) {
            stand_in = node;
            n_served += n_inherited;
        }
        has_failing |= n_inherited > 0 && is_failing;
        if (silent == NULL && !node_has_known_daemon(node) && node->state != NODE_UNHEARD &&
            node->state != NODE_STARTING) {
            silent = node;
        }
    }
    if (stand_in != NULL && n_served >= n) {
        return search_add(search, CODE_STAND_IN_FOR_REMOVED, stand_in,
                          FIELDS(.stand_in = stand_in->name));
    }
    /* An address that has never had a holder has no stand-in. */
    if (silent == NULL || has_failing || search->facts->n_of_removed < n) {
        return NULL;
    }
    search->result->problems.n_unknown += n - n_served;
    return search_add(search, CODE_STAND_IN_FOR_REMOVED_UNKNOWN, silent,
                      FIELDS(.member = silent->name));
}

/* The lbtrafficd of a new lbstated may be such a stand-in. NULL: no member is new, or the list is full. */
static struct traffic_problem *add_start(struct problem_search *search)
{
    for (size_t i = 0; i < search->n_nodes; i++) {
        const struct search_node *node = &search->nodes[i];

        if (node->member->is_new && !node_is_running(node) && !node->member->never_had_traffic) {
            return search_add(search, CODE_LBSTATED_STARTING, node, FIELDS(.member = node->name));
        }
    }
    return NULL;
}

/* A holder that shuts down may give up addresses for which a member without a report stands in. NULL: an
 * lbtrafficd reports, all are known to be stopped, or the list is full. */
static struct traffic_problem *add_unseen_stand_in(struct problem_search *search)
{
    const struct search_node *silent = NULL;
    struct problem_text text;

    for (size_t i = 0; i < search->n_nodes; i++) {
        const struct search_node *node = &search->nodes[i];

        if (node_is_running(node)) {
            return NULL;
        }
        if (silent == NULL && !node_has_known_daemon(node) && !node->member->never_had_traffic) {
            silent = node;
        }
    }
    if (silent == NULL || nodes_lack_leader(search->facts)) {
        return NULL;
    }
    text = search_describe(search, CODE_NO_HOLDER_WITHOUT_LBTRAFFICD, FIELDS(.details = ""));
    text.cause = search_say(
        search,
        "No member holds the address. It is unknown whether %s, which sends no report, stands in",
        silent->name);
    return search_add_text(search, PROBLEM_UNKNOWN, NULL, text);
}

/* Addresses beyond the list of the facts count for the cause of the last one in it. */
void problem_unassigned_check(struct problem_search *search)
{
    const struct status_facts *facts = search->facts;
    struct traffic_problems *problems = &search->result->problems;
    int64_t n = facts->n_addresses - (int64_t)facts->bgp.n;
    struct traffic_problem *problem = NULL;
    struct traffic_problem *shared;

    for (size_t i = 0; i < search->n_nodes; i++) {
        n -= search->nodes[i].n_assigned;
    }
    if (n <= 0) {
        return;
    }
    shared = add_inherited(search, n);
    if (shared == NULL) {
        shared = add_start(search);
        shared = shared != NULL ? shared : add_unseen_stand_in(search);
        problems->n_unknown += shared != NULL ? n : 0;
        problems->n_unheld += shared != NULL ? 0 : n;
    }
    for (size_t i = 0; i < facts->n_listed; i++) {
        const struct traffic_listed_address *listed = &facts->listed[i];

        if (listed->member[0] == '\0' && !listed->is_bgp) {
            problem = shared != NULL ? shared : explain_no_holder(search, listed);
            search_add_place(search, problem, &listed->place);
            n--;
        }
    }
    if (n > 0 && problem == NULL) {
        problem = shared != NULL ? shared : explain_no_holder(search, NULL);
    }
    if (n > 0 && problem != NULL) {
        problem->n_addresses += n;
    }
}
