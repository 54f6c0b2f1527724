#include "api/traffic/problem_unassigned.h"

#include "records/traffic_records.h"

#include <string.h>

/* Returns why NODE, which runs, doesn't take ADDRESS. The reason is NULL if nothing speaks against
 * it. */
static struct lease_refusal find_obstacle(const struct search_node *node, const char *address)
{
    struct ip ip;

    if (node->body->failure[0] != '\0') {
        return (struct lease_refusal){.reason = node->body->failure};
    }
    for (size_t i = 0; i < node->body->n_refused && ip_parse(address, &ip); i++) {
        if (ip_compare(&node->seen->lease->refused[i], &ip) == 0) {
            return node->body->refused[i];
        }
    }
    return (struct lease_refusal){.reason = node->stored->is_evacuated ? "It is evacuated" : NULL};
}

/* Returns what the lbtrafficd of the previous release would misread at PLACE. NULL: nothing. */
static const char *find_misread(struct problem_search *search, const struct traffic_place *place)
{
    const char *name = NULL;
    struct network network;
    int64_t id = 0;

    if (search->rv == ERROR_NONE) {
        search->rv = traffic_records_find_network(search->tx, place->project, place->network, &id,
                                                  search->error);
    }
    if (search->rv == ERROR_NONE) {
        search->rv = traffic_records_get_network(search->tx, id, &network, search->error);
    }
    if (search->rv == ERROR_NONE) {
        search->rv = traffic_records_find_misread(search->tx, &network, place->address, &name,
                                                  search->error);
    }
    return name;
}

/* PLACE is NULL for addresses that aren't listed. */
static struct traffic_problem *explain_no_holder(struct problem_search *search,
                                                 const struct traffic_place *place)
{
    const char *address = place != NULL ? place->address : "";
    enum finding_code code = CODE_NO_HOLDER_WITHOUT_LBTRAFFICD;
    struct finding_fields fields = {.details = ""};
    const char *last_reason = "";

    if (search_lacks_leader(search)) {
        return search_add(search, CODE_NO_HOLDER_WITHOUT_LEADER, NULL, NULL);
    }
    for (size_t i = 0; i < search->n_nodes; i++) {
        const struct search_node *node = &search->nodes[i];
        const struct lease_refusal obstacle =
            node->is_running ? find_obstacle(node, address) : (struct lease_refusal){0};
        const char *misread = place != NULL && node->is_running && node->body->level < LEASE_LEVEL
                                  ? find_misread(search, place)
                                  : NULL;

        if (obstacle.reason != NULL) {
            if (strcmp(obstacle.reason, last_reason) != 0) {
                fields.details = search_say(search, "%s. On %s: %s", fields.details, node->name,
                                            obstacle.reason);
                last_reason = obstacle.reason;
            }
            code = node->stored->is_evacuated ? CODE_NO_HOLDER_WHILE_EVACUATED
                   : obstacle.by_check        ? CODE_NO_HOLDER_HAS_SERVICE
                                              : CODE_NO_HOLDER_CAN_SERVE;
        } else if (node->is_running && node->body->level < LEASE_LEVEL_MIN) {
            code = CODE_NO_HOLDER_IS_NEW_ENOUGH;
            fields.member = node->name;
        } else if (misread != NULL) {
            code = CODE_NO_HOLDER_KNOWS_SETTING;
            fields.member = node->name;
            fields.setting = misread;
        } else if (node->is_running) {
            return search_add(search, CODE_NO_HOLDER_YET, NULL, NULL);
        }
    }
    return search_add(search, code, NULL, &fields);
}

static bool is_member(const struct problem_search *search, int64_t id)
{
    for (size_t i = 0; i < search->n_nodes; i++) {
        if (search->nodes[i].stored->id == id) {
            return true;
        }
    }
    return false;
}

/* Returns how many addresses NODE serves in place of holders that are no longer members. 0 also if it
 * knows that clients of a stand-in's address fail. */
static int64_t count_inherited(const struct problem_search *search, const struct search_node *node)
{
    int64_t n = 0;

    if (!node->is_running || node->body->failure[0] != '\0') {
        return 0;
    }
    for (size_t i = 0; i < node->body->n_findings; i++) {
        const struct lease_finding *finding = &node->body->findings[i];

        if (finding->severity != FINDING_WARNING &&
            (finding->stands_in || finding->address[0] == '\0')) {
            return 0;
        }
    }
    for (size_t i = 0; i < node->body->n_stand_ins; i++) {
        const struct lease_stand_in *item = &node->body->stand_ins[i];

        if (item->member_id == node->stored->id && !is_member(search, item->holder_id)) {
            n += item->addresses;
        }
    }
    return n;
}

/* Returns the warning for N addresses without a holder, if stand-ins serve them all. NULL: they don't,
 * or the list is full. */
static struct traffic_problem *add_inherited(struct problem_search *search, int64_t n)
{
    const struct search_node *stand_in = NULL;

    for (size_t i = 0; i < search->n_nodes; i++) {
        int64_t n_inherited = count_inherited(search, &search->nodes[i]);

        stand_in = n_inherited > 0 ? &search->nodes[i] : stand_in;
        n -= n_inherited;
    }
    if (stand_in == NULL || n > 0) {
        return NULL;
    }
    return search_add(search, CODE_STAND_IN_FOR_REMOVED, stand_in,
                      FIELDS(.stand_in = stand_in->name));
}

/* The lbtrafficd of a new lbstated may be such a stand-in. NULL: no member is new, or the list is full. */
static struct traffic_problem *add_start(struct problem_search *search)
{
    for (size_t i = 0; i < search->n_nodes; i++) {
        const struct search_node *node = &search->nodes[i];

        if (node->seen->is_new && !node->is_running && !node->seen->never_had_traffic) {
            return search_add(search, CODE_LBSTATED_STARTING, node, FIELDS(.member = node->name));
        }
    }
    return NULL;
}

/* Addresses beyond the summary's list count for the cause of the last one in it. */
void problem_unassigned_check(struct problem_search *search)
{
    const struct traffic_summary *summary = &search->request->summary.summary;
    struct traffic_problems *problems = &search->request->problems;
    int64_t n = summary->n_addresses - summary->n_routed;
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
        problems->n_unknown += shared != NULL ? n : 0;
        problems->n_unheld += shared != NULL ? 0 : n;
    }
    for (size_t i = 0; i < summary->n_listed_addresses; i++) {
        const struct traffic_listed_address *listed = &summary->addresses[i];

        if (listed->member[0] == '\0' && !listed->is_routed) {
            problem = shared != NULL ? shared : explain_no_holder(search, &listed->place);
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
