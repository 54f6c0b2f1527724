#include "status/problem_cluster.h"

#include <stdlib.h>
#include <string.h>

/* Authorities that renew by themselves do so 30 days ahead, so they cause no warning. */
#define NOTICE_DAYS 14
#define DAY_S       INT64_C(86400)

static int get_port_number(const struct status_port *port)
{
    const char *colon = strrchr(port->address, ':');

    return colon == NULL ? 0 : (int)strtol(colon + 1, NULL, 10);
}

static bool is_port_blocked(const struct problem_search *search, const struct status_member *member)
{
    for (size_t i = 0; i < search->n_nodes; i++) {
        const struct status_member *other = search->nodes[i].member;

        for (size_t j = 0; other != member && other->is_online && j < other->faults.n_blocked;
             j++) {
            if (other->faults.blocked_ids[j] == member->id) {
                return true;
            }
        }
    }
    return false;
}

static void check_port(struct problem_search *search, const struct search_node *node)
{
    const struct status_member *member = node->member;
    const struct status_port *port = &member->port;

    if (member->is_online && member->faults.cluster_listener[0] != '\0') {
        search_add(search, CODE_CLUSTER_LISTENER_DOWN, node,
                   FIELDS(.member = node->name, .reason = member->faults.cluster_listener));
    } else if (port->address != NULL && (port->is_foreign || is_port_blocked(search, member))) {
        search_add(search, port->is_foreign ? CODE_CLUSTER_PORT_TAKEN : CODE_CLUSTER_PORT_BLOCKED,
                   node,
                   FIELDS(.member = node->name, .address = port->address,
                          .port_number = get_port_number(port)));
    }
}

static void check_faults(struct problem_search *search, const struct search_node *node)
{
    static const enum finding_code disk_codes[] = {[DISK_FAULT_LOW] = CODE_DISK_LOW,
                                                   [DISK_FAULT_FULL] = CODE_DISK_FULL,
                                                   [DISK_FAULT_READ_ONLY] = CODE_DISK_READ_ONLY};
    const struct member_faults *faults = &node->member->faults;

    if (faults->disk != DISK_FAULT_NONE) {
        search_add(search, disk_codes[faults->disk], node, FIELDS(.member = node->name));
    }
    if (faults->port_conflict[0] != '\0') {
        search_add(search, CODE_CLUSTER_PORT_CONFLICT, node,
                   FIELDS(.member = node->name, .setting = faults->port_conflict));
    }
    if (faults->metrics_listener[0] != '\0') {
        search_add(search, CODE_LBSTATED_METRICS_DOWN, node,
                   FIELDS(.member = node->name, .reason = faults->metrics_listener));
    }
}

/* Only a refused connection shows that lbstated doesn't run. A machine that is switched off looks like a
 * firewall, or like a full link. */
static const char *advise_on_silence(struct problem_search *search, const struct search_node *node)
{
    const struct status_port *port = &node->member->port;

    if (port->is_refused) {
        return "Its machine refuses connections, so start lbstated, or open its port in the "
               "firewall";
    }
    if (!port->is_filtered || port->address == NULL || node->state == NODE_UNHEARD) {
        return node_is_heard(node)
                   ? "Its machine runs, so check its load, and whether its network is broken or "
                     "full"
                   : "Check whether its machine runs, and whether its network is broken or full";
    }
    return search_say(search,
                      "%s open TCP port %d in its firewall, or check whether the network to %s is "
                      "broken or full",
                      node_is_heard(node) ? "Its machine runs, so" : "If its machine runs,",
                      get_port_number(port), port->address);
}

static void check_members(struct problem_search *search)
{
    size_t n_online = 0;

    for (size_t i = 0; i < search->n_nodes; i++) {
        n_online += search->nodes[i].member->is_online;
    }
    if (search->facts->is_own_view && search->n_nodes > 1) {
        search_add(search, n_online < search->n_nodes ? CODE_NO_MAJORITY : CODE_NO_LEADER, NULL,
                   FIELDS(.count = (int64_t)n_online, .total = (int64_t)search->n_nodes));
    }
    for (size_t i = 0; i < search->n_nodes; i++) {
        const struct search_node *node = &search->nodes[i];

        check_port(search, node);
        if (node->member->is_online) {
            check_faults(search, node);
        }
        if (!node->member->is_online) {
            search_add(search, CODE_LBSTATED_SILENT, node,
                       FIELDS(.member = node->name, .advice = advise_on_silence(search, node)));
        } else if (node->member->is_cloned) {
            search_add(search, CODE_MEMBER_CLONED, node, FIELDS(.member = node->name));
        } else if (node->member->is_outdated) {
            search_add(search, CODE_LBSTATED_OUTDATED, node, FIELDS(.member = node->name));
        } else if (node->member->copy_trouble != NULL) {
            search_add(search, CODE_COPY_IN_TROUBLE, node,
                       FIELDS(.reason = node->member->copy_trouble));
        } else if (node->member->stall != NULL && node->member->faults.disk < DISK_FAULT_FULL) {
            search_add(search, CODE_MEMBER_BLOCKED, node,
                       FIELDS(.member = node->name, .reason = node->member->stall));
        }
    }
}

/* A pair whose member is evacuated has one voter, which acknowledges changes alone. */
static void check_votes(struct problem_search *search)
{
    const struct search_node *voter = NULL;
    size_t n_voters = 0;

    for (size_t i = 0; i < search->n_nodes; i++) {
        if (search->nodes[i].member->votes) {
            voter = &search->nodes[i];
            n_voters++;
        }
    }
    for (size_t i = 0; i < search->n_nodes && n_voters == 1; i++) {
        const struct search_node *node = &search->nodes[i];

        if (node != voter && node->member->is_evacuated) {
            search_add(search, CODE_SINGLE_VOTER, node,
                       FIELDS(.member = node->name, .voter = voter->name));
        }
    }
}

static void check_size(struct problem_search *search)
{
    const struct status_store *store = search->facts->store;
    const double mib = 1024 * 1024;

    if (store->is_nearly_full || store->is_full) {
        search_add(
            search, store->is_full ? CODE_DATABASE_FULL : CODE_DATABASE_NEARLY_FULL, NULL,
            FIELDS(.size = search_say(search, "%.1f", (double)store->size / mib),
                   .size_limit = search_say(search, "%.0f", (double)store->size_limit / mib)));
    }
    if (store->has_stopped_shrinking) {
        search_add(search, CODE_SHRINKING_STOPPED, NULL, NULL);
    }
}

/* Clients without the right to list certificates read the status, so it names none. */
static void check_end(struct problem_search *search, int64_t end_s, enum finding_code expires,
                      enum finding_code expired)
{
    const int64_t left_s = end_s - search->facts->store->now_s;

    if (end_s != 0 && left_s < NOTICE_DAYS * DAY_S) {
        search_add(search, left_s <= 0 ? expired : expires, NULL, FIELDS(.count = NOTICE_DAYS));
    }
}

static void check_certificates(struct problem_search *search)
{
    const struct status_store *store = search->facts->store;

    check_end(search, store->server_certificate_end_s, CODE_SERVER_CERTIFICATE_EXPIRES,
              CODE_SERVER_CERTIFICATE_EXPIRED);
    check_end(search, store->client_certificate_end_s, CODE_CLIENT_CERTIFICATE_EXPIRES,
              CODE_CLIENT_CERTIFICATE_EXPIRED);
}

void problem_cluster_check(struct problem_search *search)
{
    check_members(search);
    check_votes(search);
    check_size(search);
    check_certificates(search);
}

void problem_cluster_check_leases(struct problem_search *search)
{
    const struct status_store *store = search->facts->store;

    for (size_t i = 0; i < store->n_overdue; i++) {
        struct traffic_problem *problem = search_add(search, CODE_BACKENDS_OVERDUE, NULL,
                                                     FIELDS(.details = store->overdue_backends[i]));

        search_add_place(search, problem, &store->overdue[i]);
    }
}
