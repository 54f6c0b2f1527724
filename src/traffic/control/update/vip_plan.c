/* The second phase of an update: the plan follows from the state of the subjects. */
#include "traffic/control/update/vip_update.h"

#include "traffic/control/balance/single_target_sync.h"
#include "traffic/control/bgp/advertisement.h"
#include "traffic/control/floating/own_service.h"
#include "traffic/control/sources/source_pools.h"
#include "traffic/control/tenants/tenants.h"
#include "traffic/control/vip/vip_rules.h"

/* True: traffic.allow overlaps ROUTE (IPv4, with bgp-routes), which admits clients on the nodes
 * too. Records written for release 0.3.0 rely on that: there such clients had a source in ROUTE. */
static bool allows_route(const struct service *service, const struct route *route)
{
    bool is_allowed = false;

    for (size_t i = 0;
         route->is_whole && service->address.family == 4 && i < service->allowed.n_subnets; i++) {
        is_allowed |= ip_subnet_overlaps(&service->allowed.subnets[i], &route->subnet);
    }
    return is_allowed;
}

/* With traffic.other_ports=node, the kernel gives the holder's own clients the VIP as their source.
 * They are judged by the address that they would have on any other node. */
static bool allows_own_clients(const struct vip *vip, const struct route *route)
{
    const struct service *service = vip->health->service;
    struct ip own;

    if (route == NULL || service->allowed.n_subnets == 0) {
        return false;
    }
    if (!service->has_other_ports) {
        return allows_route(service, route);
    }
    own = link_find_own_address(vip->vips->link, &vip->address, route->parent);
    return allow_has(&service->allowed, &own);
}

static struct plan *make_balanced(const struct vip *vip, const struct vip_facts *facts,
                                  struct plan_inputs *inputs)
{
    const struct health *health = vip->health;
    const struct tenants *tenants = vip->vips->tenants;
    struct node_facts *node = &inputs->node;

    inputs->service = health->service;
    inputs->conditions = health->conditions;
    inputs->responses = health->responses;
    inputs->parent = facts->route != NULL ? facts->route->parent : NULL;
    inputs->places = facts->places;
    *node = facts->node;
    inputs->choices = single_target_sync_get_choices(vip, &node->switch_number);
    node->lent_source = vip->reach.service_routes.lent_source;
    node->source_pool = source_pools_get_use(vip);
    node->allows_own_clients = allows_own_clients(vip, facts->route);
    node->closes_missed = advertisement_closes_missed(vip, facts->record);
    node->gives_way = vip_facts_give_way(vip, facts);
    node->is_over_flow_limit = tenants_have_too_many_flows(tenants, health->service);
    node->is_over_retry_limit = tenants_are_over(tenants, health->service, BOUND_SECOND_TRY);
    node->balances_after_move = vip_rules_balance_after_move(vip);
    return plan_make(inputs);
}

/* The plan of a floating address has only the elements by which the kernel watches its clients. */
static struct plan *make_floating(const struct vip *vip, const struct catalog_record *record,
                                  struct plan_inputs *inputs)
{
    const struct client_ports ports = own_service_list_ports(record);
    struct plan *plan;

    inputs->service =
        service_from_floating(&vip->address, &ports, record->client_ports == NULL && ports.n > 0);
    plan = plan_make(inputs);
    service_unref(inputs->service);
    return plan;
}

struct plan *vip_plan_make(const struct vip *vip, const struct vip_facts *facts)
{
    const struct catalog_record *record = facts->record;
    struct plan_inputs inputs;

    if (!facts->is_valid) {
        return NULL;
    }
    inputs = (struct plan_inputs){.version = record->version,
                                  .is_unwatched = !record->watches_clients,
                                  .lacks_self_test = !record->has_self_test};
    return facts->has_rules ? make_balanced(vip, facts, &inputs)
                            : make_floating(vip, record, &inputs);
}
