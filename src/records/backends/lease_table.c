#include "records/backends/lease_table.h"

#include "rules/records/leased_backends.h"

#include <stdlib.h>
#include <string.h>

static uint64_t to_us(int64_t seconds)
{
    return (uint64_t)seconds * 1000000;
}

static void free_leases(struct backend_lease *leases, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        free(leases[i].name);
    }
    free(leases);
}

void lease_table_remove(struct lease_table *table, struct lease_group *group)
{
    hash_table_remove(&table->groups, &group->in_table);
    free_leases(group->leases, group->n_leases);
    free(group);
}

void lease_table_close(struct lease_table *table)
{
    HASH_TABLE_FOR_EACH_SAFE(struct lease_group, group, &table->groups, in_table) {
        lease_table_remove(table, group);
    }
    hash_table_close(&table->groups);
}

struct lease_group *lease_table_find(const struct lease_table *table, int64_t id)
{
    return hash_table_object(hash_table_find(&table->groups, &id, sizeof id), struct lease_group,
                             in_table);
}

struct lease_group *lease_table_get(struct lease_table *table, int64_t id)
{
    struct lease_group *group = lease_table_find(table, id);

    if (group != NULL) {
        return group;
    }
    group = calloc(1, sizeof *group);
    if (group != NULL) {
        group->id = id;
        hash_table_add(&table->groups, &group->in_table, &group->id, sizeof group->id);
    }
    return group;
}

/* The search begins at the index FIRST. */
static struct backend_lease *find(const struct lease_group *group, const char *name, size_t first)
{
    for (size_t i = 0; i < group->n_leases; i++) {
        struct backend_lease *lease = &group->leases[(first + i) % group->n_leases];

        if (strcmp(lease->name, name) == 0) {
            return lease;
        }
    }
    return NULL;
}

/* Returns a lease that has only its name. NULL: out of memory. */
static struct backend_lease *add(struct lease_group *group, const char *name)
{
    struct backend_lease *leases =
        reallocarray(group->leases, group->n_leases + 1, sizeof *group->leases);

    if (leases == NULL) {
        return NULL;
    }
    group->leases = leases;
    leases[group->n_leases].name = strdup(name);
    group->is_current = false;
    return leases[group->n_leases].name == NULL ? NULL : &leases[group->n_leases++];
}

/* NOLINTBEGIN(clang-analyzer-unix.Malloc): the table owns GROUP. */
bool lease_table_renew(struct lease_table *table, int64_t id, const char *name, int64_t ttl_s,
                       uint64_t now_us)
{
    struct lease_group *group = lease_table_get(table, id);
    struct backend_lease *lease = group == NULL ? NULL : find(group, name, 0);

    if (lease != NULL) {
        /* The write of another ttl may yet fail. */
        group->is_current &= lease->ttl_us == to_us(ttl_s);
        backend_lease_renew(lease, to_us(ttl_s), now_us);
        return true;
    }
    lease = group == NULL ? NULL : add(group, name);
    if (lease != NULL) {
        backend_lease_grant(lease, to_us(ttl_s), now_us);
    }
    return lease != NULL;
}
/* NOLINTEND(clang-analyzer-unix.Malloc) */

void lease_table_lead(struct lease_table *table, uint64_t leads_since_us, uint64_t now_us)
{
    if (table->leads_since_us == leads_since_us) {
        return;
    }
    table->leads_since_us = leads_since_us;
    HASH_TABLE_FOR_EACH(struct lease_group, group, &table->groups, in_table) {
        for (size_t i = 0; i < group->n_leases; i++) {
            struct backend_lease *lease = &group->leases[i];

            if (lease->renewed_us < leads_since_us) {
                backend_lease_grant(lease, lease->ttl_us, now_us);
            }
        }
    }
}

bool lease_group_follow(struct lease_group *group, const struct network_load_balancer *lb,
                        uint64_t now_us)
{
    struct backend_lease *leases = calloc(leased_backends_count(lb) + 1, sizeof *leases);
    size_t n = 0;

    if (leases == NULL) {
        return false;
    }
    for (size_t i = 0; i < lb->n_backends; i++) {
        const struct network_load_balancer_backend *backend = &lb->backends[i];
        const struct backend_lease *known;

        if (backend->ttl <= 0) {
            continue;
        }
        known = find(group, backend->name, n);
        if (known != NULL && known->ttl_us == to_us(backend->ttl)) {
            leases[n] = *known;
        } else {
            backend_lease_grant(&leases[n], to_us(backend->ttl), now_us);
        }
        leases[n].name = strdup(backend->name);
        if (leases[n++].name == NULL) {
            free_leases(leases, n);
            return false;
        }
    }
    free_leases(group->leases, group->n_leases);
    group->leases = leases;
    group->n_leases = n;
    group->revision = lb->revision;
    group->is_current = true;
    return true;
}
