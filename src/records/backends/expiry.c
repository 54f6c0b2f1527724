#include "records/backends/expiry.h"

#include "base/clock.h"
#include "entity/backend_lease.queries.h"
#include "records/frontends/frontends.h"
#include "records/traffic/traffic_health.h"
#include "records/traffic/traffic_records.h"
#include "rules/records/backend.h"
#include "rules/text.h"
#include "rules/traffic/health.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#define EXAMINED_MAX 16                 /* Load balancers that one run reads. */
#define RETRY_US     UINT64_C(10000000) /* After an error with one of them. */
#define NAMES_MAX    5 /* Overdue backends of a load balancer that the status names. */

/* Gives LEASES a group for each load balancer of the index, and no other. Marks those whose record or
 * health has changed. */
static int read_index(struct lease_table *leases, struct store_tx *tx, struct error *error)
{
    struct leased_row_list rows;
    int rv = query_lease_index_all(tx->db, tx->arena, &rows, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    for (size_t i = 0; i < rows.n_objects; i++) {
        const struct leased_row *row = &rows.objects[i];
        struct lease_group *group = lease_table_get(leases, row->id);

        if (group == NULL) {
            return error_no_memory(error);
        }
        group->is_listed = true;
        group->is_current &= group->revision == row->revision;
        group->examined_us =
            group->health_revision == row->health_revision ? group->examined_us : 0;
        group->health_revision = row->health_revision;
    }
    HASH_TABLE_FOR_EACH_SAFE(struct lease_group, group, &leases->groups, in_table) {
        if (group->is_listed) {
            group->is_listed = false;
        } else {
            lease_table_remove(leases, group);
        }
    }
    return ERROR_NONE;
}

/* True: the record of GROUP has changed, or one of its backends may have to go. */
static bool is_due(const struct lease_group *group, uint64_t now_us)
{
    if (now_us < group->retry_us) {
        return false;
    }
    for (size_t i = 0; i < group->n_leases; i++) {
        const struct backend_lease *lease = &group->leases[i];
        const uint64_t end_us = backend_lease_end_us(lease);

        if ((group->examined_us < end_us && end_us <= now_us) ||
            backend_lease_is_abandoned(lease, group->leases, group->n_leases, now_us)) {
            return true;
        }
    }
    return !group->is_current;
}

/* Makes the names of the backends that must go keys of NAMES. GROUP has the leases of LB. */
static int find_expired(const struct lease_group *group, const struct network_load_balancer *lb,
                        uint64_t now_us, struct store_tx *tx, struct string_map *names,
                        struct error *error)
{
    const struct backend_lease *lease = group->leases;
    struct traffic_health health;
    int rv =
        store_health_get(tx, lb->frontend.network_id, lb->frontend.listen_address, &health, error);

    for (size_t i = 0; rv == ERROR_NONE && i < lb->n_backends; i++) {
        const struct network_load_balancer_backend *backend = &lb->backends[i];

        if (backend->ttl <= 0) {
            continue;
        }
        assert(strcmp(lease->name, backend->name) == 0);
        if (backend_lease_end_us(lease) <= now_us &&
            (backend_lease_is_abandoned(lease, group->leases, group->n_leases, now_us) ||
             backend_fails_all_checks(lb, backend, &health)) &&
            !string_map_set(names, tx->arena, backend->name, "")) {
            rv = error_no_memory(error);
        }
        lease++;
    }
    return rv;
}

static int log_reason(const struct string_map *names, struct store_tx *tx, struct error *error)
{
    const char *first = names->pairs[0].key;
    const char *reason =
        names->n_pairs == 1
            ? arena_printf(tx->arena, "The lease of backend %s has expired", TEXT_QUOTED(first))
            : arena_printf(tx->arena, "The leases of backend %s and %zu more have expired",
                           TEXT_QUOTED(first), names->n_pairs - 1);
    const struct change change = change_of_reason(reason);

    return reason == NULL ? error_no_memory(error) : store_tx_log(tx, &change, error);
}

static int remove_backends(struct store_expiry_request *r, struct store_tx *tx,
                           const struct frontend_record *current, const struct string_map *names,
                           struct error *error)
{
    struct frontend_record record = *current;
    struct network network;
    int rv = traffic_records_get_network(tx, current->frontend.network_id, &network, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    if (network.name == NULL) {
        return error_set(error, ERROR_CORRUPT, "Load balancer %s has no network",
                         current->frontend.listen_address);
    }
    r->changed =
        (struct held_address){network.project_name, network.name, current->frontend.listen_address};
    rv = backend_remove(&record.lb, names, tx->arena, error);
    rv = rv != ERROR_NONE ? rv : log_reason(names, tx, error);
    return rv != ERROR_NONE ? rv
                            : store_frontend_replace(tx, &network, current, &record, false, error);
}

/* The decision is made on the record as it is now, whatever GROUP has seen before. */
static int examine(struct store_expiry_request *r, struct store_tx *tx, struct lease_group *group,
                   uint64_t now_us, struct error *error)
{
    struct frontend_record record = {.kind = RECORD_LOAD_BALANCER};
    struct string_map names = {0};
    int rv = record_load(tx, record.kind, group->id, tx->arena, &record.lb, error);

    if (rv == ERROR_NOT_FOUND) {
        error_clear(error);
        lease_table_remove(r->leases, group);
        return ERROR_NONE;
    }
    if (rv == ERROR_NONE) {
        rv = lease_group_follow(group, &record.lb, now_us)
                 ? find_expired(group, &record.lb, now_us, tx, &names, error)
                 : error_no_memory(error);
    }
    if (rv == ERROR_NONE && names.n_pairs > 0) {
        rv = remove_backends(r, tx, &record, &names, error);
    }
    /* The next run sees whether the removal was committed. */
    group->examined_us = rv == ERROR_NONE && names.n_pairs == 0 ? now_us : 0;
    group->retry_us = rv == ERROR_NONE ? 0 : now_us + RETRY_US;
    return rv;
}

static void name_overdue(const struct lease_group *group, uint64_t now_us,
                         char out[OVERDUE_NAMES_SIZE])
{
    const size_t room = OVERDUE_NAMES_SIZE - sizeof ",  and 18446744073709551615 more";
    size_t size = 0;
    size_t n_named = 0;
    size_t n_more = 0;

    out[0] = '\0';
    for (size_t i = 0; i < group->n_leases; i++) {
        const struct backend_lease *lease = &group->leases[i];
        struct text_quoted name;

        if (now_us < backend_lease_end_us(lease)) {
            continue;
        }
        if (n_named < NAMES_MAX && size + strlen(text_quote(&name, lease->name)) <= room) {
            size += (size_t)snprintf(out + size, OVERDUE_NAMES_SIZE - size, "%s %s",
                                     n_named++ == 0 ? ":" : ",", name.text);
        } else {
            n_more++;
        }
    }
    if (n_named > 0 && n_more > 0) {
        snprintf(out + size, OVERDUE_NAMES_SIZE - size, " and %zu more", n_more);
    }
}

static void find_overdue(const struct lease_table *leases, uint64_t now_us,
                         struct overdue_leases *overdue)
{
    overdue->n_ids = 0;
    HASH_TABLE_FOR_EACH(const struct lease_group, group, &leases->groups, in_table) {
        size_t i = 0;

        while (i < group->n_leases && now_us < backend_lease_end_us(&group->leases[i])) {
            i++;
        }
        if (i < group->n_leases && overdue->n_ids < OVERDUE_LISTED_MAX) {
            if (overdue->n_ids < OVERDUE_NAMED_MAX) {
                name_overdue(group, now_us, overdue->names[overdue->n_ids]);
            }
            overdue->ids[overdue->n_ids++] = group->id;
        }
    }
}

int store_expiry_run(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct store_expiry_request *r = (struct store_expiry_request *)request;
    const uint64_t now_us = clock_monotonic_us();
    size_t n_examined = 0;
    int rv = r->is_sequel ? ERROR_NONE : read_index(r->leases, tx, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    lease_table_lead(r->leases, r->leads_since_us, now_us);
    r->changed = (struct held_address){0};
    r->has_more = true;
    HASH_TABLE_FOR_EACH_SAFE(struct lease_group, group, &r->leases->groups, in_table) {
        if (is_due(group, now_us)) {
            rv = examine(r, tx, group, now_us, error);
            if (rv != ERROR_NONE || r->changed.address != NULL || ++n_examined == EXAMINED_MAX) {
                return rv;
            }
        }
    }
    r->has_more = false;
    r->has_leases = r->leases->groups.n_entries > 0;
    find_overdue(r->leases, now_us, &r->overdue);
    return ERROR_NONE;
}
