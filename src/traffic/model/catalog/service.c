#include "traffic/model/catalog/service.h"

#include "base/compare.h"
#include "base/xalloc.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define WEIGHT_MAX 1000

const struct service_port *service_find_port(const struct service *service, uint8_t protocol,
                                             uint16_t number)
{
    size_t low = 0;
    size_t high = service->n_ports;

    while (low < high) {
        size_t middle = low + (high - low) / 2;
        const struct service_port *port = &service->ports[middle];

        if (port->protocol < protocol || (port->protocol == protocol && port->last < number)) {
            low = middle + 1;
        } else if (port->protocol > protocol || port->first > number) {
            high = middle;
        } else {
            return port;
        }
    }
    return NULL;
}

int service_compare_checks(const void *left, const void *right)
{
    const struct service_check *a = left;
    const struct service_check *b = right;
    int order = ip_compare(&a->address, &b->address);

    order = order != 0 ? order : COMPARE_NUMBERS(a->protocol, b->protocol);
    order = order != 0 ? order : COMPARE_NUMBERS(a->first, b->first);
    order = order != 0 ? order : COMPARE_NUMBERS(a->last, b->last);
    return order != 0 ? order : COMPARE_NUMBERS(a->listen_port, b->listen_port);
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

const struct service_check *service_find_check(const struct service *service,
                                               const struct service_check *key)
{
    return service->n_checks == 0 ? NULL
                                  : bsearch(key, service->checks, service->n_checks, sizeof *key,
                                            service_compare_checks);
}

static void *append(char **next, const void *data, size_t size)
{
    void *copy = *next;

    if (size > 0) {
        memcpy(copy, data, size);
    }
    *next += size;
    return copy;
}

/* Several settings may share a text. Returns the index of the first that shares INDEX's TEXT. */
static size_t find_first_user(const struct service *service, size_t index, size_t text)
{
    size_t i = 0;

    while (service->settings[i].texts[text] != service->settings[index].texts[text]) {
        i++;
    }
    return i;
}

/* Returns the total size of the texts in the settings of SERVICE; a shared text counts once. Unless
 * COPY is NULL, also copies the texts to NEXT, and points the settings in COPY at them. */
static size_t copy_texts(const struct service *service, struct check_settings *copy, char *next)
{
    size_t total_size = 0;

    for (size_t i = 0; i < service->n_settings; i++) {
        for (size_t k = 0; k < N_CHECK_TEXTS; k++) {
            const char *text = service->settings[i].texts[k];
            size_t first = find_first_user(service, i, k);
            size_t size = text != NULL && first == i ? strlen(text) + 1 : 0;

            total_size += size;
            if (copy != NULL && text != NULL) {
                copy[i].texts[k] = first == i ? append(&next, text, size) : copy[first].texts[k];
            }
        }
    }
    return total_size;
}

/* The head of a service's one allocation. The service's arrays follow. */
struct block {
    unsigned n_references;
    struct service service;
};

/* Copies the targets of the service's PORTS to *NEXT, and numbers the ports and the targets. */
static void append_targets(char **next, struct service *service, struct service_port *ports)
{
    service->n_targets = 0;
    for (uint32_t i = 0; i < service->n_ports; i++) {
        struct target *targets =
            append(next, ports[i].targets, ports[i].n_targets * sizeof *targets);

        ports[i].index = i;
        ports[i].targets = targets;
        for (size_t k = 0; k < ports[i].n_targets; k++) {
            targets[k].index = (uint32_t)service->n_targets++;
            targets[k].check = service->n_checks == 0 ? SERVICE_NO_CHECK : targets[k].check;
        }
    }
}

const struct service *service_new(const struct service *draft)
{
    size_t settings_size = draft->n_settings * sizeof *draft->settings;
    size_t ports_size = draft->n_ports * sizeof *draft->ports;
    size_t backends_size = draft->n_backends * sizeof *draft->backends;
    size_t checks_size = draft->n_checks * sizeof *draft->checks;
    size_t allowed_size = draft->allowed.n_subnets * sizeof *draft->allowed.subnets;
    size_t sources_size = draft->source_pool.n * sizeof *draft->source_pool.addresses;
    size_t size = sizeof(struct block) + allowed_size + sources_size + ports_size + backends_size +
                  checks_size + settings_size + copy_texts(draft, NULL, NULL);
    struct check_settings *settings;
    struct service_port *ports;
    struct service *service;
    struct block *block;
    char *next;

    for (size_t i = 0; i < draft->n_ports; i++) {
        size += draft->ports[i].n_targets * sizeof(struct target);
    }
    block = xmalloc(size);
    *block = (struct block){1, *draft};
    service = &block->service;
    service->n_references = &block->n_references;
    /* The arrays are laid out from the largest alignment down, so they need no padding. */
    next = (char *)(block + 1);
    service->settings = settings = append(&next, draft->settings, settings_size);
    service->ports = ports = append(&next, draft->ports, ports_size);
    append_targets(&next, service, ports);
    service->backends = append(&next, draft->backends, backends_size);
    service->allowed.subnets = append(&next, draft->allowed.subnets, allowed_size);
    service->source_pool.addresses = append(&next, draft->source_pool.addresses, sources_size);
    service->checks = append(&next, draft->checks, checks_size);
    copy_texts(draft, settings, next);
    return service;
}

const struct service *service_from_floating(const struct ip *address,
                                            const struct client_ports *ports, bool is_guessed)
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
    return service_new(&(struct service){.address = *address,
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

const struct service *service_ref(const struct service *service)
{
    ++*service->n_references;
    return service;
}

void service_unref(const struct service *service)
{
    if (service != NULL && --*service->n_references == 0) {
        free(service->n_references);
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

bool service_ports_have_same_hosts(const struct service_port *a, const struct service_port *b)
{
    bool is_same = a->n_targets == b->n_targets;

    for (size_t i = 0; is_same && i < a->n_targets; i++) {
        is_same = ip_compare(&a->targets[i].address, &b->targets[i].address) == 0;
    }
    return is_same;
}
