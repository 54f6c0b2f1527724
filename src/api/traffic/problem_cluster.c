#include "api/traffic/problem_cluster.h"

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
                "%s no record can change, and only a silent holder's addresses move",
                n_online, search->n_nodes, n_online < search->n_nodes ? "majority" : "leader"),
            n_online < search->n_nodes
                ? "Start the missing members, or ask them for the status if they are only cut off. "
                  "See doc/recovery.md if they are lost for good"
                : "Ask again in a moment. If it lasts, look at the members' logs, load and disks");
    }
    for (size_t i = 0; i < search->n_nodes; i++) {
        const struct search_node *node = &search->nodes[i];

        if (!node->seen->is_online) {
            search_add(
                search, PROBLEM_WARNING, TOPIC_MEMBER, node,
                search_say(search, "lbstated on %s doesn't answer", node->name),
                "Start it, or repair its network; `lbctl cluster list` has details. If it runs but "
                "has lost its state, it must join anew: see doc/recovery.md");
        } else if (node->seen->copy_trouble != COPY_TROUBLE_NONE) {
            search_add(search, PROBLEM_WARNING, "copy", node,
                       copy_trouble_describe(node->seen->copy_trouble),
                       "Run `lbctl cluster verify`, and see doc/damage.md");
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

void problem_cluster_check(struct problem_search *search)
{
    check_members(search);
    check_votes(search);
    check_size(search);
}
