#include "records/dependents.h"

#include "entity/network.mapper.h"
#include "entity/network_frontend.mapper.h"
#include "entity/network_frontend.queries.h"
#include "entity/project.queries.h"
#include "records/addresses/source_pool_table.h"
#include "records/dependent_list.h"
#include "records/frontends/floating_targets.h"
#include "records/lookup.h"
#include "rules/keys/config_key.h"
#include "rules/keys/holder_keys.h"
#include "rules/keys/mode.h"
#include "rules/keys/restricted_subnet.h"
#include "rules/keys/staged.h"
#include "rules/records/balance_validate.h"
#include "rules/records/external_subnet.h"
#include "rules/records/network.h"
#include "rules/records/project.h"
#include "rules/records/tenant.h"
#include "rules/text.h"
#include "store/schema.h"
#include "store/upgrade.h"

#include <stdio.h>
#include <string.h>

struct frontends {
    struct network_load_balancer_list lbs;
    struct network_forward_list forwards;
};

/* The uplink or project of a network, before or after its change. The other member is NULL. */
struct parent {
    const struct network *uplink;
    const struct project *project;
};

/* -- Networks and their frontends -- */

/* True: NETWORK has a subnet in which TARGET can be a host. */
static bool has_target(const struct network *network, const struct ip *target)
{
    const char *key = target->family == 4 ? "ipv4.address" : "ipv6.address";
    struct ip_subnet subnet;

    return ip_subnet_parse(string_map_get_or_empty(&network->config, key), &subnet) &&
           ip_subnet_has_host(&subnet, target);
}

static bool same_value(const struct network *a, const struct network *b, const char *key)
{
    return strcmp(string_map_get_or_empty(&a->config, key),
                  string_map_get_or_empty(&b->config, key)) == 0;
}

/* True: the network accepts the target ADDRESS before the change, but its subnet doesn't have
 * ADDRESS afterwards. ADDRESS may be "". A network without a subnet accepts any target. */
static bool loses_target(const struct network *current, const struct network *changed,
                         const char *address)
{
    const char *key;
    struct ip target;

    if (!ip_parse(address, &target) || has_target(changed, &target)) {
        return false;
    }
    key = target.family == 4 ? "ipv4.address" : "ipv6.address";
    return !same_value(current, changed, key) &&
           (*string_map_get_or_empty(&current->config, key) == '\0' ||
            has_target(current, &target));
}

/* True: the change disables the family of ADDRESS in the network. A frontend that listens on
 * ADDRESS couldn't be created again afterwards. */
static bool loses_subnet(const struct network *current, const struct network *changed,
                         const char *address)
{
    const char *key = strchr(address, ':') == NULL ? "ipv4.address" : "ipv6.address";

    return !same_value(current, changed, key) &&
           strcmp(string_map_get_or_empty(&changed->config, key), "none") == 0;
}

/* Adds an obstacle if the network loses a target of LB, or the subnet that LB needs. */
static void check_load_balancer(const struct network_load_balancer *lb,
                                const struct network *current, const struct network *changed,
                                struct dependent_list *obstacles)
{
    for (size_t i = 0; i < lb->n_backends; i++) {
        if (loses_target(current, changed, lb->backends[i].target_address)) {
            dependent_list_add(
                obstacles,
                "Network load balancer for \"%s\" has a backend target address \"%s\" that is not "
                "within the network subnet",
                lb->frontend.listen_address, lb->backends[i].target_address);
            return;
        }
    }
    if (loses_subnet(current, changed, lb->frontend.listen_address)) {
        dependent_list_add(obstacles,
                           "Network load balancer for \"%s\" needs a subnet for its backends",
                           lb->frontend.listen_address);
    }
}

static void check_forward(const struct network_forward *forward, const struct network *current,
                          const struct network *changed, struct dependent_list *obstacles)
{
    const char *target = string_map_get_or_empty(&forward->frontend.config, "target_address");

    if (loses_target(current, changed, target)) {
        dependent_list_add(
            obstacles,
            "Network forward for \"%s\" has a default target address \"%s\" that is not within the "
            "network subnet",
            forward->frontend.listen_address, target);
        return;
    }
    for (size_t i = 0; i < forward->n_ports; i++) {
        if (loses_target(current, changed, forward->ports[i].target_address)) {
            dependent_list_add(
                obstacles,
                "Network forward for \"%s\" has a port target address \"%s\" that is not within "
                "the network subnet",
                forward->frontend.listen_address, forward->ports[i].target_address);
            return;
        }
    }
    if (loses_subnet(current, changed, forward->frontend.listen_address)) {
        dependent_list_add(obstacles, "Network forward for \"%s\" needs a subnet for its targets",
                           forward->frontend.listen_address);
    }
}

/* Reads the frontends on the network with ID. */
static int load_frontends(struct store_tx *tx, int64_t id, struct frontends *ret_all,
                          struct error *error)
{
    struct network_load_balancer_selector lbs = network_load_balancer_by_network_id(id);
    struct network_forward_selector forwards = network_forward_by_network_id(id);
    int rv = network_forward_get_many(tx->db, &forwards, 1, tx->arena, &ret_all->forwards, error);

    return rv != ERROR_NONE
               ? rv
               : network_load_balancer_get_many(tx->db, &lbs, 1, tx->arena, &ret_all->lbs, error);
}

static int check_targets(struct store_tx *tx, const struct network *current,
                         const struct network *changed, struct error *error)
{
    struct dependent_list obstacles = {.n = 0};
    struct frontends all = {.lbs.n_objects = 0};
    int rv = load_frontends(tx, current->id, &all, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    for (size_t i = 0; i < all.forwards.n_objects; i++) {
        check_forward(&all.forwards.objects[i], current, changed, &obstacles);
    }
    for (size_t i = 0; i < all.lbs.n_objects; i++) {
        check_load_balancer(&all.lbs.objects[i], current, changed, &obstacles);
    }
    return dependent_list_refuse(&obstacles, "", error);
}

static void check_bounds(const struct tenant_targets *targets, enum record_kind kind,
                         const struct network_frontend *record, struct dependent_list *obstacles)
{
    struct error why = ERROR_INIT;

    if (tenant_check_targets(targets, kind, record, &why) != ERROR_NONE) {
        dependent_list_add(obstacles, "%s \"%s\": %s", record_entity(kind)->noun,
                           record->listen_address, why.message);
    }
}

/* Rejects TARGETS if they lack a target of the frontends on the network with ID. */
static int check_all_bounds(struct store_tx *tx, int64_t id, const struct tenant_targets *targets,
                            struct error *error)
{
    struct dependent_list obstacles = {.n = 0};
    struct frontends all = {.lbs.n_objects = 0};
    int rv = load_frontends(tx, id, &all, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    for (size_t i = 0; i < all.forwards.n_objects; i++) {
        check_bounds(targets, RECORD_FORWARD, &all.forwards.objects[i].frontend, &obstacles);
    }
    for (size_t i = 0; i < all.lbs.n_objects; i++) {
        check_bounds(targets, RECORD_LOAD_BALANCER, &all.lbs.objects[i].frontend, &obstacles);
    }
    return dependent_list_refuse(&obstacles, "Used by ", error);
}

static int check_targets_key(struct store_tx *tx, const struct network *current,
                             const struct network *changed, struct error *error)
{
    struct tenant_targets targets;
    struct tenant_targets former;
    int rv;

    if (same_value(current, changed, TENANT_TARGETS_KEY) ||
        *string_map_get_or_empty(&changed->config, TENANT_TARGETS_KEY) == '\0') {
        return ERROR_NONE;
    }
    rv = tenant_read_targets(changed, &targets, error);
    rv = rv != ERROR_NONE ? rv : tenant_read_targets(current, &former, error);
    rv = rv != ERROR_NONE ? rv : floating_targets_load(tx, current, &former, &targets, error);
    return rv != ERROR_NONE ? rv : check_all_bounds(tx, current->id, &targets, error);
}

/* -- The uplink of a network -- */

/* Rejects a change of the uplink if the network has frontends: their addresses belong to the
 * uplink. */
static int check_uplink_change(struct store_tx *tx, const struct network *current,
                               struct error *error)
{
    struct dependent_list obstacles = {.n = 0};
    struct store_user *users;
    size_t n_users;
    int rv = store_find_network_users(tx, current, &users, &n_users, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    for (size_t i = 0; i < n_users; i++) {
        dependent_list_add(&obstacles, "%s \"%s\"", record_entity(users[i].kind)->noun,
                           users[i].listen_address);
    }
    return dependent_list_refuse(&obstacles,
                                 "The uplink can't be changed, its addresses are used by ", error);
}

/* -- Uplinks and projects, and the networks that depend on them -- */

static int check_subnet(const struct ip_subnet *subnet, const struct network *network,
                        const struct parent *parent, struct error *error)
{
    if (parent->uplink != NULL) {
        return external_subnet_check_uplink(subnet, parent->uplink, error);
    }
    if (network->type == NETWORK_LAN) {
        return frontend_check_lan_project(&subnet->address, network, parent->project, error);
    }
    return external_subnet_check_project(subnet,
                                         string_map_get_or_empty(&network->config, "network"),
                                         &parent->project->config, error);
}

/* Adds an obstacle if SUBNET, which NETWORK uses on its uplink, is allowed before the change and
 * not afterwards. FRONTEND begins the text; it names the frontend that uses SUBNET, or is "". */
static int compare_subnet(const struct ip_subnet *subnet, const struct network *network,
                          const char *frontend, const struct parent *current,
                          const struct parent *changed, struct dependent_list *obstacles,
                          struct error *error)
{
    struct error why;
    int rv = check_subnet(subnet, network, changed, &why);

    if (rv == ERROR_NONE) {
        return ERROR_NONE;
    }
    if (rv != ERROR_INVALID) {
        *error = why;
        return rv;
    }
    rv = check_subnet(subnet, network, current, error);
    if (rv == ERROR_NONE) {
        dependent_list_add(obstacles, "%snetwork \"%s\" in project \"%s\": %s", frontend,
                           network->name, network->project_name, why.message);
    }
    if (rv == ERROR_INVALID) {
        error_clear(error);
        return ERROR_NONE;
    }
    return rv;
}

static int check_source_addresses(struct store_tx *tx, const struct network *network,
                                  const struct parent *current, const struct parent *changed,
                                  struct dependent_list *obstacles, struct error *error)
{
    struct source_address_list all = {0};
    int rv = source_pool_table_of_network(tx, network->id, &all, error);

    for (size_t i = 0; rv == ERROR_NONE && i < all.n_objects; i++) {
        const struct ip_subnet host = external_subnet_of_host(&all.objects[i].ip);
        char frontend[IP_TEXT_SIZE + 64];

        snprintf(frontend, sizeof frontend, "the source pool of load balancer \"%s\" of ",
                 all.objects[i].listen_address);
        rv = compare_subnet(&host, network, frontend, current, changed, obstacles, error);
    }
    return rv;
}

/* Checks the addresses on which NETWORK's frontends listen, and those of their source pools. */
static int check_listen_addresses(struct store_tx *tx, const struct network *network,
                                  const struct parent *current, const struct parent *changed,
                                  struct dependent_list *obstacles, struct error *error)
{
    struct store_user *users;
    size_t n_users;
    int rv = store_find_network_users(tx, network, &users, &n_users, error);

    for (size_t i = 0; rv == ERROR_NONE && i < n_users; i++) {
        char frontend[IP_TEXT_SIZE + 32];
        struct ip_subnet host;
        struct ip ip;

        if (ip_parse(users[i].listen_address, &ip)) {
            host = external_subnet_of_host(&ip);
            snprintf(frontend, sizeof frontend, "%s \"%s\" of ", record_entity(users[i].kind)->noun,
                     users[i].listen_address);
            rv = compare_subnet(&host, network, frontend, current, changed, obstacles, error);
        }
    }
    return rv != ERROR_NONE || network->type != NETWORK_LAN
               ? rv
               : check_source_addresses(tx, network, current, changed, obstacles, error);
}

/* Adds an obstacle if no host can have NETWORK's own address of FAMILY after the uplink's change:
 * it becomes the gateway, for example. An address may leave the subnet, so that an uplink can move. */
static void check_own_address(const struct network *network, int family,
                              const struct network *current, const struct network *changed,
                              struct dependent_list *obstacles)
{
    struct error why;
    struct ip ip;

    if (network_uplink_address(network, family, &ip) &&
        external_subnet_check_host(&ip, current, &why) == ERROR_NONE &&
        external_subnet_check_host(&ip, changed, &why) != ERROR_NONE) {
        dependent_list_add(obstacles,
                           "network \"%s\" in project \"%s\" (volatile.network.ipv%d.address): %s",
                           network->name, network->project_name, family, why.message);
    }
}

/* Checks all addresses and subnets that NETWORK uses on its uplink, except its own addresses. */
static int check_external(struct store_tx *tx, const struct network *network,
                          const struct parent *current, const struct parent *changed,
                          struct dependent_list *obstacles, struct error *error)
{
    struct ip_subnet subnets[EXTERNAL_SUBNETS_MAX];
    size_t n_subnets = external_subnets_of_network(network, subnets);

    if (!network->uplink_id.set && network->type != NETWORK_LAN) {
        return ERROR_NONE;
    }
    for (size_t i = 0; i < n_subnets; i++) {
        int rv = compare_subnet(&subnets[i], network, "", current, changed, obstacles, error);

        if (rv != ERROR_NONE) {
            return rv;
        }
    }
    return check_listen_addresses(tx, network, current, changed, obstacles, error);
}

/* Adds PROJECT if its restricted.networks.subnets, which is VALUE, has a subnet that the uplink
 * routes before the change and not afterwards. CHANGED is NULL for a deleted or renamed uplink. */
static int check_restricted_subnets(const char *project, const char *value,
                                    const struct network *current, const struct network *changed,
                                    struct dependent_list *obstacles, struct error *error)
{
    struct text_list list;
    const char *item;
    int rv = ERROR_NONE;

    if (!text_list_init(&list, value)) {
        return error_no_memory(error);
    }
    while (rv == ERROR_NONE && (item = text_list_next(&list)) != NULL) {
        struct restricted_subnet restricted;
        bool was_routed = false;
        bool is_routed = false;

        if (restricted_subnet_parse(item, &restricted, error) != ERROR_NONE ||
            strlen(current->name) != restricted.uplink_size ||
            memcmp(current->name, item, restricted.uplink_size) != 0) {
            error_clear(error);
            continue;
        }
        rv = external_subnet_is_routed(&restricted.subnet, current, &was_routed, error);
        if (rv == ERROR_NONE && changed != NULL) {
            rv = external_subnet_is_routed(&restricted.subnet, changed, &is_routed, error);
        }
        if (rv == ERROR_NONE && was_routed && !is_routed) {
            dependent_list_add(obstacles, "project \"%s\": restricted.networks.subnets has %s",
                               project, TEXT_QUOTED(item));
        }
    }
    text_list_close(&list);
    return rv;
}

static int check_projects(struct store_tx *tx, const struct network *current,
                          const struct network *changed, struct dependent_list *obstacles,
                          struct error *error)
{
    struct project_subnets_list found;
    int rv;

    if (strcmp(current->project_name, PROJECT_DEFAULT) != 0) {
        return ERROR_NONE; /* Restrictions name only networks of the default project. */
    }
    if (changed != NULL && same_value(current, changed, "ipv4.routes") &&
        same_value(current, changed, "ipv6.routes")) {
        return ERROR_NONE; /* Only the routes decide what is routed. */
    }
    rv = query_store_restricted_subnets(tx->db, current->name, tx->arena, &found, error);
    for (size_t i = 0; rv == ERROR_NONE && i < found.n_objects; i++) {
        rv = check_restricted_subnets(found.objects[i].project, found.objects[i].subnets, current,
                                      changed, obstacles, error);
    }
    return rv;
}

static int check_uplink(struct store_tx *tx, const struct network *current,
                        const struct network *changed, struct error *error)
{
    const struct parent before = {.uplink = current};
    const struct parent after = {.uplink = changed};
    struct network_selector selector = network_by_uplink_id(current->id);
    struct dependent_list obstacles = {.n = 0};
    struct network_list behind;
    int rv;

    if (string_map_equal(&current->config, &changed->config)) {
        return ERROR_NONE;
    }
    rv = network_get_many(tx->db, &selector, 1, tx->arena, &behind, error);
    for (size_t i = 0; rv == ERROR_NONE && i < behind.n_objects; i++) {
        check_own_address(&behind.objects[i], 4, current, changed, &obstacles);
        check_own_address(&behind.objects[i], 6, current, changed, &obstacles);
        rv = check_external(tx, &behind.objects[i], &before, &after, &obstacles, error);
    }
    if (rv == ERROR_NONE && current->type == NETWORK_LAN) {
        rv = check_listen_addresses(tx, current, &before, &after, &obstacles, error);
    }
    if (rv == ERROR_NONE) {
        rv = check_projects(tx, current, changed, &obstacles, error);
    }
    return rv != ERROR_NONE ? rv : dependent_list_refuse(&obstacles, "Used by ", error);
}

static int check_load_balancers(struct store_tx *tx, int64_t network_id,
                                const struct network *changed, struct error *error)
{
    struct network_load_balancer_selector selector =
        network_load_balancer_by_network_id(network_id);
    struct network_load_balancer_list lbs;
    int rv = network_load_balancer_get_many(tx->db, &selector, 1, tx->arena, &lbs, error);

    for (size_t i = 0; rv == ERROR_NONE && i < lbs.n_objects; i++) {
        struct error refusal = ERROR_INIT;

        if (balance_validate_network(&lbs.objects[i], changed, &refusal) != ERROR_NONE ||
            other_ports_check(&lbs.objects[i].frontend.config, changed, &refusal) != ERROR_NONE) {
            error_set(error, ERROR_INVALID, "Change the load balancer %s first. %s",
                      lbs.objects[i].frontend.listen_address, refusal.message);
            rv = error_in_field(error, "config." ANNOUNCE_KEY);
        }
    }
    return rv;
}

static int check_staged(struct store_tx *tx, int64_t network_id, struct error *error)
{
    const char *address = NULL;
    int rv = query_dependents_staged(tx->db, network_id, tx->arena, &address, NULL, error);

    if (address != NULL) {
        error_set(error, ERROR_INVALID, STAGED_NO_BGP ". Change %s first", address);
        rv = error_in_field(error, "config." ANNOUNCE_KEY);
    }
    return rv;
}

static int check_announce_key(struct store_tx *tx, const struct network *current,
                              const struct network *changed, struct error *error)
{
    struct store_user *users = NULL;
    size_t n_users = 0;
    int rv;

    if (!network_has_bgp(changed) || network_has_bgp(current)) {
        return ERROR_NONE;
    }
    rv = store_find_network_users(tx, current, &users, &n_users, error);
    for (size_t i = 0; rv == ERROR_NONE && i < n_users; i++) {
        if (users[i].listen_address != NULL && users[i].kind == RECORD_ADDRESS) {
            error_set(error, ERROR_INVALID, ANNOUNCE_NO_FLOATING ". Delete %s first",
                      users[i].listen_address);
            rv = error_in_field(error, "config." ANNOUNCE_KEY);
        }
    }
    rv = rv != ERROR_NONE ? rv : check_staged(tx, current->id, error);
    return rv != ERROR_NONE ? rv : check_load_balancers(tx, current->id, changed, error);
}

int store_dependents_check_network(struct store_tx *tx, const struct network *current,
                                   const struct network *changed, struct error *error)
{
    int rv = check_targets_key(tx, current, changed, error);

    rv = rv != ERROR_NONE ? rv : check_announce_key(tx, current, changed, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    if (current->type != NETWORK_OVN) {
        return check_uplink(tx, current, changed, error);
    }
    if (current->uplink_id.set &&
        (!changed->uplink_id.set || current->uplink_id.value != changed->uplink_id.value)) {
        rv = check_uplink_change(tx, current, error);
        if (rv != ERROR_NONE) {
            return rv;
        }
    }
    if (same_value(current, changed, "ipv4.address") &&
        same_value(current, changed, "ipv6.address")) {
        return ERROR_NONE;
    }
    return check_targets(tx, current, changed, error);
}

int store_dependents_check_removal(struct store_tx *tx, const struct network *network,
                                   const char *in_use, struct error *error)
{
    struct dependent_list obstacles = {.n = 0};
    bool is_used;
    int rv = store_network_is_used(tx, network, &is_used, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    if (is_used) {
        return error_set(error, ERROR_INVALID, "%s", in_use);
    }
    if (network->type != NETWORK_OVN) {
        rv = check_projects(tx, network, NULL, &obstacles, error);
    }
    return rv != ERROR_NONE ? rv : dependent_list_refuse(&obstacles, "Used by ", error);
}

/* -- Projects -- */

/* A project can't begin to share a network of "default" that has the name of one of its own. */
static int check_shared_networks(struct store_tx *tx, const struct store_project *current,
                                 const struct project *changed, struct error *error)
{
    int rv = ERROR_NONE;

    for (size_t i = 0; rv == ERROR_NONE && i < current->n_used_by; i++) {
        const char *name = current->used_by[i].network;

        if (!project_shares_network(&current->project, name)) {
            rv = store_check_not_shared(tx, changed, name, error);
        }
        if (rv == ERROR_INVALID) {
            error_set(error, ERROR_INVALID,
                      "Network \"%s\" in restricted.networks.access conflicts with an existing "
                      "project network",
                      name);
        }
    }
    return rv;
}

static int check_limit(const struct store_project *current, const struct project *changed,
                       struct error *error)
{
    if (project_allows_networks(&current->project, current->n_used_by) &&
        !project_allows_networks(changed, current->n_used_by)) {
        return error_set(error, ERROR_INVALID,
                         "\"limits.networks\" is too low: there currently are %zu networks in "
                         "project \"%s\"",
                         current->n_used_by, changed->name);
    }
    return ERROR_NONE;
}

static int check_restrictions(struct store_tx *tx, const struct network *network,
                              const struct project *current, const struct project *changed,
                              struct dependent_list *obstacles, struct error *error)
{
    const struct parent before = {.project = current};
    const struct parent after = {.project = changed};
    const char *uplink = string_map_get_or_empty(&network->config, "network");

    if (network->type == NETWORK_LAN && strcmp(current->name, PROJECT_DEFAULT) != 0) {
        return store_tx_require_schema(tx, SCHEMA_WITH_RIGHTS, error);
    }
    if (network->uplink_id.set && project_allows_uplink(current, uplink) &&
        !project_allows_uplink(changed, uplink)) {
        dependent_list_add(
            obstacles, "network \"%s\": restricted.networks.uplinks doesn't have its uplink \"%s\"",
            network->name, uplink);
        return ERROR_NONE;
    }
    return check_external(tx, network, &before, &after, obstacles, error);
}

int store_dependents_check_project(struct store_tx *tx, const struct store_project *current,
                                   const struct project *changed, struct error *error)
{
    struct network_selector selector = network_by_project_id(current->project.id);
    struct dependent_list obstacles = {.n = 0};
    struct network_list networks;
    int rv;

    rv = check_shared_networks(tx, current, changed, error);
    if (rv == ERROR_NONE) {
        rv = check_limit(current, changed, error);
    }
    if (rv != ERROR_NONE || !project_is_restricted(changed) ||
        string_map_equal(&current->project.config, &changed->config)) {
        return rv;
    }
    rv = network_get_many(tx->db, &selector, 1, tx->arena, &networks, error);
    for (size_t i = 0; rv == ERROR_NONE && i < networks.n_objects; i++) {
        rv = check_restrictions(tx, &networks.objects[i], &current->project, changed, &obstacles,
                                error);
    }
    return rv != ERROR_NONE ? rv : dependent_list_refuse(&obstacles, "Used by ", error);
}
