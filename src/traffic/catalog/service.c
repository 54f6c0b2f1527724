#include "traffic/catalog/service.h"

#include "base/xalloc.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define WEIGHT_MAX 1000

static int compare_numbers(size_t a, size_t b)
{
    return (a > b) - (a < b);
}

int service_compare_checks(const void *left, const void *right)
{
    const struct service_check *a = left;
    const struct service_check *b = right;
    int order = ip_compare(&a->address, &b->address);

    order = order != 0 ? order : compare_numbers(a->protocol, b->protocol);
    order = order != 0 ? order : compare_numbers(a->first, b->first);
    order = order != 0 ? order : compare_numbers(a->last, b->last);
    return order != 0 ? order : compare_numbers(a->listen_port, b->listen_port);
}

const char *service_config_get(const struct lbstate_pair *config, size_t n_config, const char *key)
{
    for (size_t i = 0; i < n_config; i++) {
        if (strcmp(config[i].key, key) == 0) {
            return config[i].value;
        }
    }
    return "";
}

struct service_check *service_find_check(const struct service *service,
                                         const struct service_check *key)
{
    return service->n_checks == 0 ? NULL
                                  : bsearch(key, service->checks, service->n_checks, sizeof *key,
                                            service_compare_checks);
}

struct service_port service_port_in_use(const struct service *service,
                                        const struct service_port *port)
{
    struct service_port in_use = *port;
    bool has_usable = false;
    size_t n = 0;

    if (port->balance == BALANCE_SINGLE) {
        struct target *chosen = port->is_switching ? NULL : service_port_find_chosen(port);

        in_use.targets = chosen != NULL ? chosen : port->targets;
        in_use.n_targets = chosen != NULL;
        return in_use;
    }
    if (port->n_targets == 0 || !port->targets[port->n_targets - 1].is_backup) {
        return in_use;
    }
    for (; !port->targets[n].is_backup; n++) {
        has_usable |= service_target_is_usable(service, &port->targets[n]);
    }
    in_use.targets += has_usable ? 0 : n;
    in_use.n_targets = has_usable ? n : port->n_targets - n;
    return in_use;
}

/* Copies SIZE bytes to *NEXT, which it advances. Returns the copy. */
static void *append(char **next, const void *data, size_t size)
{
    void *copy = *next;

    if (size > 0) {
        memcpy(copy, data, size);
    }
    *next += size;
    return copy;
}

bool service_set_parent(struct service *service, const char *parent)
{
    static const char safe[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-+@";
    size_t size = strlen(parent);

    if (size >= sizeof service->parent || strspn(parent, safe) != size) {
        parent = "";
        size = 0;
    }
    if (strcmp(service->parent, parent) == 0) {
        return false;
    }
    memset(service->parent, 0, sizeof service->parent);
    memcpy(service->parent, parent, size);
    return true;
}

/* Returns the index of the first settings that have the very text of those at INDEX. */
static size_t find_first_user(const struct service *service, size_t index, size_t text)
{
    size_t i = 0;

    while (service->settings[i].texts[text] != service->settings[index].texts[text]) {
        i++;
    }
    return i;
}

/* Copies the texts of the settings to NEXT for COPY, unless that is NULL. Returns their size. That of
 * a general key counts once for all ports. */
static size_t copy_texts(const struct service *service, struct service *copy, char *next)
{
    size_t total_size = 0;

    for (size_t i = 0; i < service->n_settings; i++) {
        for (size_t k = 0; k < N_CHECK_TEXTS; k++) {
            const char *text = service->settings[i].texts[k];
            size_t first = find_first_user(service, i, k);
            size_t size = text != NULL && first == i ? strlen(text) + 1 : 0;

            total_size += size;
            if (copy != NULL && text != NULL) {
                copy->settings[i].texts[k] =
                    first == i ? append(&next, text, size) : copy->settings[first].texts[k];
            }
        }
    }
    return total_size;
}

struct service *service_copy(const struct service *service)
{
    size_t settings_size = service->n_settings * sizeof *service->settings;
    size_t ports_size = service->n_ports * sizeof *service->ports;
    size_t checks_size = service->n_checks * sizeof *service->checks;
    size_t allowed_size = service->allowed.n_subnets * sizeof *service->allowed.subnets;
    size_t sources_size = service->source_pool.n * sizeof *service->source_pool.addresses;
    size_t size = sizeof *service + allowed_size + sources_size + ports_size + checks_size +
                  settings_size + copy_texts(service, NULL, NULL);
    struct service *copy;
    char *next;

    for (size_t i = 0; i < service->n_ports; i++) {
        size += service->ports[i].n_targets * sizeof(struct target);
    }
    next = xmalloc(size);
    /* The parts are in the order of their alignment. */
    copy = append(&next, service, sizeof *service);
    copy->n_shares = 0;
    copy->settings = append(&next, service->settings, settings_size);
    copy->ports = append(&next, service->ports, ports_size);
    for (size_t i = 0; i < service->n_ports; i++) {
        const struct service_port *port = &service->ports[i];

        copy->ports[i].targets =
            append(&next, port->targets, port->n_targets * sizeof *port->targets);
    }
    copy->allowed.subnets = append(&next, service->allowed.subnets, allowed_size);
    copy->source_pool.addresses = append(&next, service->source_pool.addresses, sources_size);
    copy->checks = append(&next, service->checks, checks_size);
    copy_texts(service, copy, next);
    return copy;
}

struct service *service_from_floating(const struct ip *address, const struct client_ports *ports,
                                      bool is_guessed)
{
    struct target target = {.address = *address, .weight = 1, .check = SERVICE_NO_CHECK};
    struct service_port all[CLIENT_PORTS_MAX];

    for (size_t i = 0; i < ports->n; i++) {
        all[i] = (struct service_port){.protocol = ports->all[i].protocol,
                                       .first = ports->all[i].number,
                                       .last = ports->all[i].number,
                                       .targets = &target,
                                       .n_targets = 1};
    }
    return service_copy(&(struct service){.address = *address,
                                          .is_floating = true,
                                          .is_guessed = is_guessed,
                                          .source = SOURCE_LISTEN,
                                          .ports = all,
                                          .n_ports = ports->n});
}

const struct ip *service_find_source(const struct service *service, const struct ip *address)
{
    for (size_t i = 0; i < service->source_pool.n; i++) {
        if (ip_compare(&service->source_pool.addresses[i], address) == 0) {
            return &service->source_pool.addresses[i];
        }
    }
    return NULL;
}

struct service *service_share(struct service *service)
{
    service->n_shares++;
    return service;
}

void service_release(struct service *service)
{
    if (service != NULL && service->n_shares > 0) {
        service->n_shares--;
    } else {
        free(service);
    }
}

enum target_state service_backend_state(const struct lbstate_backend *backend)
{
    if (backend->state == LBSTATE_BACKEND_STATE_DEFAULT ||
        backend->state == LBSTATE_BACKEND_STATE_ACTIVE) {
        return TARGET_ACTIVE;
    }
    return backend->state == LBSTATE_BACKEND_STATE_OFF ? TARGET_OFF : TARGET_DRAIN;
}

uint16_t service_backend_weight(const struct lbstate_backend *backend)
{
    return (uint16_t)MIN(MAX(backend->weight, 1), WEIGHT_MAX);
}

const char *service_state_name(enum target_state state)
{
    return state == TARGET_ACTIVE ? "active" : state == TARGET_DRAIN ? "drain" : "off";
}

size_t service_port_count_usable(const struct service *service, const struct service_port *port)
{
    const struct service_port in_use = service_port_in_use(service, port);
    size_t n = 0;

    for (size_t i = 0; i < in_use.n_targets; i++) {
        n += service_target_is_usable(service, &in_use.targets[i]);
    }
    return n;
}

bool service_has_least_connections(const struct service *service)
{
    for (size_t i = 0; i < service->n_ports; i++) {
        if (service->ports[i].balance == BALANCE_LEAST_CONNECTIONS) {
            return true;
        }
    }
    return false;
}
