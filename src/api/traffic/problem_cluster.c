#include "api/traffic/problem_cluster.h"

#include "base/clock.h"
#include "records/https.h"

/* Authorities that renew by themselves do so 30 days ahead, so they cause no warning. */
#define NOTICE_DAYS 14
#define DAY_S       INT64_C(86400)

static void check_members(struct problem_search *search)
{
    size_t n_online = 0;

    for (size_t i = 0; i < search->n_nodes; i++) {
        n_online += search->nodes[i].seen->is_online;
    }
    if (search->request->is_own_view && search->n_nodes > 1) {
        search_add(
            search, PROBLEM_WARNING, "cluster", NULL,
            search_say(
                search,
                "No leader answered in time, and this member reaches %zu of %zu members. Without a "
                "%s no record can change, and addresses leave only a holder that is silent or has "
                "lost its backends",
                n_online, search->n_nodes, n_online < search->n_nodes ? "majority" : "leader"),
            n_online < search->n_nodes
                ? "Start the missing members, or ask them for the status if they are only cut off. "
                  "See doc/how-to/recovery.md if they are lost for good"
                : "Ask again in a moment. If it lasts, look at the members' logs, load and disks");
    }
    for (size_t i = 0; i < search->n_nodes; i++) {
        const struct search_node *node = &search->nodes[i];

        if (!node->seen->is_online) {
            search_add(
                search, PROBLEM_WARNING, TOPIC_MEMBER, node,
                search_say(search, "lbstated on %s doesn't answer", node->name),
                "Start it, or repair its network; `lbctl cluster list` has details. If it is lost "
                "for good, or has lost its state, see doc/how-to/replace-node.md");
        } else if (node->seen->is_cloned) {
            search_add(
                search, PROBLEM_WARNING, TOPIC_MEMBER, node,
                search_say(search, "Two servers run as %s, which can lose writes", node->name),
                "Stop the clone, and move its state directory aside. The leader's log has "
                "both addresses");
        } else if (node->seen->copy_trouble != COPY_TROUBLE_NONE) {
            search_add(search, PROBLEM_WARNING, "copy", node,
                       copy_trouble_describe(node->seen->copy_trouble),
                       "Run `lbctl cluster verify`, and see doc/how-to/damage.md");
        }
    }
}

/* A pair whose member is evacuated has one voter, which acknowledges changes alone. */
static void check_votes(struct problem_search *search)
{
    const struct search_node *voter = NULL;
    size_t n_voters = 0;

    for (size_t i = 0; i < search->n_nodes; i++) {
        if (search->nodes[i].seen->votes) {
            voter = &search->nodes[i];
            n_voters++;
        }
    }
    for (size_t i = 0; i < search->n_nodes && n_voters == 1; i++) {
        const struct search_node *node = &search->nodes[i];

        if (node != voter && node->stored->is_evacuated) {
            search_add(search, PROBLEM_WARNING, TOPIC_MEMBER, node,
                       search_say(search,
                                  "%s is evacuated and has no vote, so %s alone confirms changes. "
                                  "Those that %s hasn't copied yet are on one disk",
                                  node->name, voter->name, node->name),
                       search_say(search, "Run `lbctl cluster restore %s` after the maintenance",
                                  node->name));
        }
    }
}

static void check_size(struct problem_search *search)
{
    const struct store_size *size = &search->request->size;
    const double mib = 1024 * 1024;

    if (size->fill >= STORE_FILL_HIGH) {
        search_add(search, PROBLEM_WARNING, "database", NULL,
                   search_say(search, "The database has %.1f MiB, and its limit is %.0f MiB. %s",
                              (double)size->size / mib, (double)size->limit / mib,
                              size->fill == STORE_FILL_FULL ? "It is full: new records are refused"
                                                            : "It is nearly full"),
                   "Delete records, or raise database-size-limit in lbstated.conf");
    }
}

/* Clients without the right to list certificates read the status, so it names none. */
static void check_end(struct problem_search *search, const char *subject, int64_t end_s,
                      const char *remedy)
{
    const int64_t left_s = end_s - clock_wall_s();

    if (end_s != 0 && left_s < NOTICE_DAYS * DAY_S) {
        search_add(search, PROBLEM_WARNING, "certificate", NULL,
                   left_s <= 0
                       ? search_say(search, "%s has expired", subject)
                       : search_say(search, "%s expires within %d days", subject, NOTICE_DAYS),
                   remedy);
    }
}

static void check_certificates(struct problem_search *search)
{
    struct https_ends ends = {0};

    if (search->rv == ERROR_NONE) {
        search->rv = store_https_read_ends(search->tx, &ends, search->error);
    }
    check_end(search, "The server's certificate", ends.server_s,
              "Renew it with the same key, and run `lbctl cluster update-certificate`");
    check_end(search, "The certificate of a client", ends.client_s,
              "Find it with `lbctl trust list`. Trust a new one, and remove the old one");
}

void problem_cluster_check(struct problem_search *search)
{
    check_members(search);
    check_votes(search);
    check_size(search);
    check_certificates(search);
}
