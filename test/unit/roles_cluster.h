/* roles_cluster.h - clusters written as text, for the tests of cluster/roles.h. */
#ifndef LBSTATE_TEST_UNIT_ROLES_CLUSTER_H
#define LBSTATE_TEST_UNIT_ROLES_CLUSTER_H

#include "cluster/roles.h"

#define ROLES_CLUSTER_MAX 12

/* Written as one word a member: its role (V, B for stand-by, S), then marks: '-' offline, '?' silent
 * just now, 'f' its disk is full, 's' stalled, 'e' evacuated, 'a' awaited, 'l' leaving, 'c' client only, and its failure domain
 * after a slash. The members have the ids 1, 2, ... and the names n1, n2, ...; n1 leads. */
struct roles_cluster {
    struct roles_member members[ROLES_CLUSTER_MAX];
    char domains[ROLES_CLUSTER_MAX][8];
    char names[ROLES_CLUSTER_MAX][8];
    size_t n_members;
    uint64_t leader_id;
};

void roles_cluster_parse(struct roles_cluster *cluster, const char *text);

/* One more member. */
void roles_cluster_add(struct roles_cluster *cluster, const char *word);

/* The next change, and what becomes of it. */
struct roles_change roles_cluster_choose(const struct roles_cluster *cluster,
                                         const struct roles_config *config);
void roles_cluster_apply(struct roles_cluster *cluster, const struct roles_change *change);

#endif
