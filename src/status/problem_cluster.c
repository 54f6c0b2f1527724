#include "status/problem_cluster.h"

/* Authorities that renew by themselves do so 30 days ahead, so they cause no warning. */
#define NOTICE_DAYS 14
#define DAY_S       INT64_C(86400)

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

        if (!node->member->is_online) {
            search_add(search, CODE_LBSTATED_SILENT, node, FIELDS(.member = node->name));
        } else if (node->member->is_cloned) {
            search_add(search, CODE_MEMBER_CLONED, node, FIELDS(.member = node->name));
        } else if (node->member->is_outdated) {
            search_add(search, CODE_LBSTATED_OUTDATED, node, FIELDS(.member = node->name));
        } else if (node->member->copy_trouble != NULL) {
            search_add(search, CODE_COPY_IN_TROUBLE, node,
                       FIELDS(.reason = node->member->copy_trouble));
        } else if (node->member->stall != NULL) {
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
