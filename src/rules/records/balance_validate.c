#include "rules/records/balance_validate.h"

#include "rules/port.h"
#include "rules/keys/balance_config.h"
#include "rules/keys/mode.h"
#include "rules/text.h"

static bool is_set(const struct network_load_balancer *lb, const char *key)
{
    return *string_map_get_or_empty(&lb->frontend.config, key) != '\0';
}

static int refuse(const char *key, const char *reason, struct error *error)
{
    error_set(error, ERROR_INVALID, "%s", reason);
    return check_key_blame(key, error);
}

/* Returns a key with METHOD as its value, or NULL. */
static const char *find_key(const struct balance_config *config, enum balance method)
{
    for (size_t i = 0; i < config->n_ports; i++) {
        if (config->ports[i].method == method) {
            return config->ports[i].key;
        }
    }
    return config->general.method == method ? config->general.key : NULL;
}

/* Returns a key that lets lbtrafficd adapt the backends' shares, or NULL. */
static const char *find_adapting_key(const struct network_load_balancer *lb,
                                     const struct balance_config *config)
{
    return is_set(lb, SLOW_START_KEY) ? SLOW_START_KEY
                                      : find_key(config, BALANCE_LEAST_CONNECTIONS);
}

/* OWN, a port form in CONFIG, must be the only one of a port entry. */
static int check_port_form(const struct network_load_balancer *lb,
                           const struct balance_config *config, const struct balance_setting *own,
                           struct error *error)
{
    for (size_t i = 0; i < lb->n_ports; i++) {
        const struct network_load_balancer_port *port = &lb->ports[i];
        const struct balance_setting *first;

        if (!balance_setting_names(own, port->protocol, port->listen_port)) {
            continue;
        }
        first = balance_config_find(config, port->protocol, port->listen_port);
        if (first == own) {
            return ERROR_NONE;
        }
        error_set(error, ERROR_INVALID,
                  "The listen ports %u and %u are in one port specification, which has one "
                  "balancing method. Name only one of them, or give each its own specification",
                  first->listen_port, own->listen_port);
        return check_key_blame(own->key, error);
    }
    return check_key_refuse_port(own->key, error);
}

static size_t count_ranges(const char *list)
{
    size_t n = 0;

    for (struct port_range range; port_list_next(&list, &range);) {
        n++;
    }
    return n;
}

static int check_single_ports(const struct network_load_balancer *lb,
                              const struct balance_config *config,
                              const struct check_config *checks, struct error *error)
{
    size_t n_ranges = 0;

    for (size_t i = 0; i < lb->n_ports; i++) {
        const char *protocol = lb->ports[i].protocol;
        const char *list = lb->ports[i].listen_port;
        const struct balance_setting *setting = balance_config_find(config, protocol, list);

        if (setting->method != BALANCE_SINGLE) {
            continue;
        }
        if (!check_config_is_on(checks, check_config_find(checks, protocol, list, NULL))) {
            error_set(error, ERROR_INVALID,
                      "Without a health check, \"single\" would never leave a dead backend. Set "
                      "healthcheck=true for the %s port %s",
                      protocol, TEXT_QUOTED(list));
            return check_key_blame(setting->key, error);
        }
        n_ranges += count_ranges(list);
        if (n_ranges > BALANCE_SINGLE_PORTS_MAX) {
            error_set(error, ERROR_INVALID, "At most %d listen ports or ranges can have \"single\"",
                      BALANCE_SINGLE_PORTS_MAX);
            return check_key_blame(setting->key, error);
        }
    }
    return ERROR_NONE;
}

static int check_affinity(const struct network_load_balancer *lb,
                          const struct balance_config *config, struct error *error)
{
    const char *affinity = string_map_get(&lb->frontend.config, AFFINITY_KEY);
    const char *adapting = find_adapting_key(lb, config);
    const bool has_timeout = is_set(lb, AFFINITY_TIMEOUT_KEY);

    if (has_timeout && config_is_false(affinity)) {
        return refuse(AFFINITY_TIMEOUT_KEY,
                      "It switches affinity on, but " AFFINITY_KEY " is false. Unset one of them",
                      error);
    }
    if (!has_timeout && config_is_true(affinity) && adapting != NULL) {
        return refuse(
            adapting,
            "It changes the backends' shares, which would move the clients of " AFFINITY_KEY
            ". Set " AFFINITY_TIMEOUT_KEY ", too, or unset " AFFINITY_KEY,
            error);
    }
    return ERROR_NONE;
}

static int check_direct(const struct network_load_balancer *lb, const struct balance_config *config,
                        struct error *error)
{
    const char *adapting = find_adapting_key(lb, config);
    const char *single = find_key(config, BALANCE_SINGLE);

    if (single != NULL) {
        return refuse(single,
                      "\"single\" needs " MODE_KEY
                      "=nat. With direct return, several nodes can pass connections, so none could "
                      "end all those of the former backend",
                      error);
    }
    if (is_set(lb, AFFINITY_TIMEOUT_KEY)) {
        return refuse(AFFINITY_TIMEOUT_KEY,
                      "It needs " MODE_KEY "=nat. With direct return, all nodes must choose the "
                      "same backend for a client. Use " AFFINITY_KEY "=true",
                      error);
    }
    if (adapting != NULL) {
        return refuse(adapting,
                      "It needs " MODE_KEY
                      "=nat. With direct return, all nodes must choose the same backend for a "
                      "connection, so no node can adapt the shares",
                      error);
    }
    return ERROR_NONE;
}

static int check_network(const struct balance_config *config, const struct network *network,
                         struct error *error)
{
    const char *key = find_key(config, BALANCE_SINGLE);

    if (key == NULL || !network_has_bgp(network)) {
        return ERROR_NONE;
    }
    return refuse(key,
                  "\"single\" needs a network with " ANNOUNCE_KEY "=arp. Behind BGP, several nodes "
                  "can get clients, and each would choose a backend",
                  error);
}

int balance_validate(const struct network_load_balancer *lb, const struct check_config *checks,
                     const struct network *network, struct error *error)
{
    struct balance_config config;
    int rv;

    balance_config_of_map(&config, &lb->frontend.config);
    if (config.excess_key != NULL) {
        error_set(error, ERROR_INVALID, "At most %d ports can have a balancing method of their own",
                  BALANCE_PORTS_MAX);
        return check_key_blame(config.excess_key, error);
    }
    rv = check_network(&config, network, error);
    if (rv == ERROR_NONE &&
        mode_is_direct(string_map_get_or_empty(&lb->frontend.config, MODE_KEY))) {
        rv = check_direct(lb, &config, error);
    }
    for (size_t i = 0; rv == ERROR_NONE && i < config.n_ports; i++) {
        rv = check_port_form(lb, &config, &config.ports[i], error);
    }
    rv = rv != ERROR_NONE ? rv : check_single_ports(lb, &config, checks, error);
    return rv != ERROR_NONE ? rv : check_affinity(lb, &config, error);
}

int balance_validate_network(const struct network_load_balancer *lb, const struct network *network,
                             struct error *error)
{
    struct balance_config config;

    balance_config_of_map(&config, &lb->frontend.config);
    return check_network(&config, network, error);
}
