#include "records/addresses/allocations.h"

#include "entity/network.mapper.h"
#include "entity/project.mapper.h"
#include "records/lookup.h"
#include "rules/records/network.h"
#include "rules/records/project.h"
#include "rules/records/rights.h"

#include <stdlib.h>

/* Appends a struct store_network to FOUND for each network that USER may use. OWNER is the project
 * of the networks; NULL: any. */
static int add_networks(struct store_tx *tx, const struct project *user,
                        const struct project *owner, struct buffer *found, struct error *error)
{
    const struct network_selector selector = network_by_project_id(owner != NULL ? owner->id : 0);
    struct network_list list;
    int rv = network_get_many(tx->db, &selector, owner != NULL ? 1 : 0, tx->arena, &list, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    rv = store_tx_count(tx, list.n_objects, error);
    for (size_t i = 0; i < list.n_objects && rv == ERROR_NONE; i++) {
        struct store_network item = {.network = list.objects[i]};

        if (!project_allows_network(user, item.network.name)) {
            continue;
        }
        if (network_type_has_frontends(item.network.type)) {
            rv = store_find_network_users(tx, &item.network, &item.used_by, &item.n_used_by, error);
        }
        buffer_append(found, &item, sizeof item);
    }
    return rv;
}

/* The same for the own networks of each project in tx->rights. */
static int add_granted(struct store_tx *tx, struct buffer *found, struct error *error)
{
    int rv = ERROR_NONE;

    for (size_t i = 0; i < tx->rights->n_projects && rv == ERROR_NONE; i++) {
        struct project project;

        rv = project_get_one(tx->db, tx->rights->projects[i], tx->arena, &project, error);
        if (rv == ERROR_NONE) {
            rv = add_networks(tx, &project, &project, found, error);
        }
    }
    return rv;
}

static int add_requested(const struct store_allocations_request *r, struct store_tx *tx,
                         struct buffer *found, struct error *error)
{
    struct store_projects projects;
    int rv = store_find_projects(tx, r->project, &projects, error);

    return rv != ERROR_NONE
               ? rv
               : add_networks(tx, &projects.requested, r->all_projects ? NULL : &projects.effective,
                              found, error);
}

int store_allocations_find(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct store_allocations_request *r = (struct store_allocations_request *)request;
    struct buffer found = {0};
    int rv = r->all_projects && rights_are_restricted(tx->rights)
                 ? add_granted(tx, &found, error)
                 : add_requested(r, tx, &found, error);

    r->networks = NULL;
    r->n_networks = 0;
    if (rv == ERROR_NONE && buffer_failed(&found)) {
        rv = error_no_memory(error);
    }
    if (rv == ERROR_NONE && found.size > 0) {
        r->networks = (void *)arena_memdup(tx->arena, found.data, found.size);
        rv = r->networks == NULL ? error_no_memory(error) : ERROR_NONE;
    }
    if (r->networks != NULL) {
        r->n_networks = found.size / sizeof *r->networks;
        qsort(r->networks, r->n_networks, sizeof *r->networks, store_network_compare);
    }
    buffer_close(&found);
    return rv;
}
