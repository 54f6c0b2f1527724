#include "traffic/net/protected_addresses.h"

#include "base/free_on_close.h"
#include "base/xalloc.h"
#include "traffic/net/route_lookup.h"

#include <stdlib.h>
#include <string.h>

#define INTERVAL_MS 1000

struct ip_list {
    struct ip all[PROTECTED_ADDRESSES_MEMBERS_MAX + 2]; /* Plus the two default gateways. */
    size_t n;
};

struct protected_addresses {
    uv_timer_t timer;
    void (*on_changed)(void *data);
    void *data;
    struct route_lookup *route_lookup;
    struct ip_list members;
    uint16_t ports[PROTECTED_ADDRESSES_MEMBERS_MAX]; /* The cluster port of each member, or 0. */
    struct ip_list gateways;
};

static bool replace(struct ip_list *list, const struct ip *addresses, size_t n)
{
    bool differs = n != list->n || memcmp(list->all, addresses, n * sizeof *addresses) != 0;

    memcpy(list->all, addresses, n * sizeof *addresses);
    list->n = n;
    return differs;
}

static void add_gateway(struct ip_list *list, struct hop hop)
{
    if (hop.gateway.family != 0) {
        list->all[list->n++] = hop.gateway;
    }
}

/* Looks the gateways up again. True: they have changed. */
static bool find_gateways(struct protected_addresses *protected_addresses)
{
    struct ip_list found = {.n = 0};

    add_gateway(&found, route_lookup_find_default(protected_addresses->route_lookup, 4));
    add_gateway(&found, route_lookup_find_default(protected_addresses->route_lookup, 6));
    for (size_t i = 0; i < protected_addresses->members.n; i++) {
        add_gateway(&found, route_lookup_find(protected_addresses->route_lookup,
                                              &protected_addresses->members.all[i]));
    }
    return replace(&protected_addresses->gateways, found.all, found.n);
}

static void on_timer(uv_timer_t *timer)
{
    struct protected_addresses *protected_addresses = timer->data;

    if (route_lookup_refresh(protected_addresses->route_lookup) != 0 &&
        find_gateways(protected_addresses)) {
        protected_addresses->on_changed(protected_addresses->data);
    }
}

int protected_addresses_open(uv_loop_t *loop, void (*on_changed)(void *data), void *data,
                             struct protected_addresses **ret_protected_addresses,
                             struct error *error)
{
    struct protected_addresses *protected_addresses = xcalloc(1, sizeof *protected_addresses);

    if (route_lookup_open(&protected_addresses->route_lookup, error) != ERROR_NONE) {
        free(protected_addresses);
        return (int)error->code;
    }
    protected_addresses->on_changed = on_changed;
    protected_addresses->data = data;
    uv_timer_init(loop, &protected_addresses->timer);
    protected_addresses->timer.data = protected_addresses;
    uv_timer_start(&protected_addresses->timer, on_timer, INTERVAL_MS, INTERVAL_MS);
    find_gateways(protected_addresses);
    *ret_protected_addresses = protected_addresses;
    return ERROR_NONE;
}

void protected_addresses_close(struct protected_addresses *protected_addresses)
{
    if (protected_addresses != NULL) {
        route_lookup_close(protected_addresses->route_lookup);
        uv_close((uv_handle_t *)&protected_addresses->timer, free_on_close);
    }
}

void protected_addresses_read_members(struct protected_addresses *protected_addresses,
                                      const json_t *metadata)
{
    const json_t *texts = json_object_get(metadata, "member_addresses");
    const json_t *ports = json_object_get(metadata, "member_ports");
    bool has_new_port = false;
    struct ip_list found = {.n = 0};

    for (size_t i = 0; i < json_array_size(texts) && found.n < PROTECTED_ADDRESSES_MEMBERS_MAX;
         i++) {
        const char *text = json_string_value(json_array_get(texts, i));
        uint16_t port = (uint16_t)json_integer_value(json_array_get(ports, i));

        /* An address with a zone doesn't parse. It is link-local, so it is no listen address. */
        if (text != NULL && ip_parse(text, &found.all[found.n])) {
            has_new_port |= protected_addresses->ports[found.n] != port;
            protected_addresses->ports[found.n++] = port;
        }
    }
    if (texts != NULL &&
        (replace(&protected_addresses->members, found.all, found.n) || has_new_port)) {
        find_gateways(protected_addresses);
        protected_addresses->on_changed(protected_addresses->data);
    }
}

const struct ip *
protected_addresses_get_members(const struct protected_addresses *protected_addresses,
                                size_t *ret_n)
{
    *ret_n = protected_addresses->members.n;
    return protected_addresses->members.all;
}

bool protected_addresses_has_port(const struct protected_addresses *protected_addresses,
                                  const struct ip *address, uint16_t port)
{
    for (size_t i = 0; i < protected_addresses->members.n; i++) {
        if (protected_addresses->ports[i] == port &&
            ip_compare(&protected_addresses->members.all[i], address) == 0) {
            return true;
        }
    }
    return false;
}

static const struct ip *find(const struct ip_list *list, const struct ip_subnet *subnet)
{
    for (size_t i = 0; i < list->n; i++) {
        if (ip_subnet_contains(subnet, &list->all[i])) {
            return &list->all[i];
        }
    }
    return NULL;
}

const struct ip *
protected_addresses_find_member(const struct protected_addresses *protected_addresses,
                                const struct ip_subnet *subnet)
{
    return find(&protected_addresses->members, subnet);
}

const struct ip *
protected_addresses_find_gateway(const struct protected_addresses *protected_addresses,
                                 const struct ip_subnet *subnet)
{
    return find(&protected_addresses->gateways, subnet);
}
