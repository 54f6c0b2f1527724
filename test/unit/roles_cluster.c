#include "test/unit/roles_cluster.h"

#include "test/lib/cmocka_all.h"

#include <stdio.h>
#include <string.h>

void roles_cluster_add(struct roles_cluster *cluster, const char *word)
{
    size_t i = cluster->n_members++;
    const char *slash = strchr(word, '/');

    assert_true(i < ROLES_CLUSTER_MAX);
    snprintf(cluster->domains[i], sizeof cluster->domains[i], "%s",
             slash == NULL ? "default" : slash + 1);
    snprintf(cluster->names[i], sizeof cluster->names[i], "n%zu", i + 1);
    cluster->members[i] = (struct roles_member){.id = i + 1,
                                                .name = cluster->names[i],
                                                .role = word[0] == 'V'   ? RAFT_VOTER
                                                        : word[0] == 'B' ? RAFT_STANDBY
                                                                         : RAFT_SPARE,
                                                .online = strchr(word, '-') == NULL,
                                                .failure_domain = cluster->domains[i]};
    for (const char *mark = word + 1; *mark != '\0' && *mark != '/'; mark++) {
        cluster->members[i].evacuated |= *mark == 'e';
        cluster->members[i].is_awaited |= *mark == 'a';
        cluster->members[i].client_only |= *mark == 'c';
        cluster->members[i].leaving |= *mark == 'l';
        cluster->members[i].silent |= *mark == '?';
        cluster->members[i].disk_full |= *mark == 'f';
        cluster->members[i].stalled |= *mark == 's';
    }
}

void roles_cluster_parse(struct roles_cluster *cluster, const char *text)
{
    char copy[128];
    char *rest;

    memset(cluster, 0, sizeof *cluster);
    cluster->leader_id = 1;
    snprintf(copy, sizeof copy, "%s", text);
    for (char *word = strtok_r(copy, " ", &rest); word != NULL; word = strtok_r(NULL, " ", &rest)) {
        roles_cluster_add(cluster, word);
    }
}

struct roles_change roles_cluster_choose(const struct roles_cluster *cluster,
                                         const struct roles_config *config)
{
    return roles_choose(cluster->members, cluster->n_members, cluster->leader_id, config);
}

void roles_cluster_apply(struct roles_cluster *cluster, const struct roles_change *change)
{
    if (change->action == ROLES_TRANSFER) {
        cluster->leader_id = change->id;
    } else {
        cluster->members[change->id - 1].role = change->role;
    }
}
