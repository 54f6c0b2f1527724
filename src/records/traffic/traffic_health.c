#include "records/traffic/traffic_health.h"

#include "entity/network_frontend.mapper.h"
#include "entity/traffic.mapper.h"
#include "records/traffic/traffic_records.h"
#include "store/schema.h"

#include <stdlib.h>
#include <string.h>

int store_health_get(struct store_tx *tx, int64_t network_id, const char *address,
                     struct traffic_health *ret_health, struct error *error)
{
    int rv =
        tx->db->schema < SCHEMA_WITH_TRAFFIC
            ? ERROR_NOT_FOUND
            : traffic_health_get_one(tx->db, network_id, address, tx->arena, ret_health, error);

    if (rv == ERROR_NOT_FOUND) {
        *ret_health = (struct traffic_health){0};
        return ERROR_NONE;
    }
    return rv;
}

int store_holder_get(struct store_tx *tx, int64_t network_id, const char *address,
                     struct traffic_holder *ret_holder, struct error *error)
{
    int rv =
        tx->db->schema < SCHEMA_WITH_TRAFFIC
            ? ERROR_NOT_FOUND
            : traffic_holder_get_one(tx->db, network_id, address, tx->arena, ret_holder, error);

    if (rv == ERROR_NOT_FOUND) {
        *ret_holder = (struct traffic_holder){0};
        return ERROR_NONE;
    }
    return rv;
}

static int replace(struct store_tx *tx, const struct network *network,
                   struct traffic_health *health, struct error *error)
{
    struct traffic_health current;
    int rv;

    if (health->n_targets == 0 && health->n_drained == 0) {
        return traffic_records_delete_health(tx, network, health->listen_address, error);
    }
    rv = store_health_get(tx, network->id, health->listen_address, &current, error);
    if (rv == ERROR_CORRUPT) {
        return traffic_records_put_health(tx, network, &(struct traffic_health){0}, health, error);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    if (current.listen_address == NULL) {
        return traffic_records_put_health(tx, network, NULL, health, error);
    }
    return json_type_equal(&traffic_health_v2_0_json, &current, health)
               ? ERROR_NONE
               : traffic_records_put_health(tx, network, &current, health, error);
}

int store_health_expire(struct store_tx *tx, const struct network *network, const char *address,
                        struct error *error)
{
    struct traffic_health kept = {.network_id = network->id, .listen_address = address};
    struct traffic_health current;
    const int rv = store_health_get(tx, network->id, address, &current, error);

    if (rv == ERROR_NONE) {
        kept.record_revision = current.record_revision;
        kept.targets = current.targets;
        for (size_t i = 0; i < current.n_targets; i++) {
            if (current.targets[i].n_choices > 0) {
                kept.targets[kept.n_targets++] = current.targets[i];
            }
        }
    }
    return rv != ERROR_NONE && rv != ERROR_CORRUPT ? rv : replace(tx, network, &kept, error);
}

static int apply(struct store_tx *tx, int64_t member_id, const struct health_report *report,
                 struct error *error)
{
    struct network network = {.project_name = report->project, .name = report->network};
    struct traffic_health health = report->health;
    struct traffic_holder holder;
    bool exists;
    int rv = traffic_records_find_network(tx, report->project, report->network, &network.id, error);

    if (rv != ERROR_NONE) {
        return rv == ERROR_NOT_FOUND ? ERROR_NONE : rv;
    }
    rv = store_holder_get(tx, network.id, health.listen_address, &holder, error);
    if (rv != ERROR_NONE || holder.member_id != member_id) {
        return rv;
    }
    rv = network_load_balancer_exists(tx->db, network.id, health.listen_address, &exists, error);
    if (rv != ERROR_NONE || !exists) {
        return rv;
    }
    health.network_id = network.id;
    return replace(tx, &network, &health, error);
}

int store_health_report(struct store_request *request, struct store_tx *tx, struct error *error)
{
    const struct store_health_request *r = (const struct store_health_request *)request;
    int rv = ERROR_NONE;

    for (size_t i = 0; rv == ERROR_NONE && i < r->n_reports; i++) {
        rv = apply(tx, r->member_id, &r->reports[i], error);
    }
    return rv;
}

static int compare_to_report(const void *address, const void *report)
{
    return strcmp(address, ((const struct health_report *)report)->health.listen_address);
}

const struct health_report *unstored_health_find(const struct unstored_health *unstored,
                                                 const char *address)
{
    return unstored->n_reports == 0 ? NULL
                                    : bsearch(address, unstored->reports, unstored->n_reports,
                                              sizeof *unstored->reports, compare_to_report);
}
