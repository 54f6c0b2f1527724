#include "traffic/net/lifelines.h"

#include "base/xalloc.h"
#include "traffic/net/route_lookup.h"

#include <stdlib.h>
#include <string.h>

#define INTERVAL_MS 1000

struct ip_list {
    struct ip all[LIFELINES_MEMBERS_MAX + 2]; /* With room for the two default gateways. */
    size_t n;
};

struct lifelines {
    uv_timer_t timer;
    void (*on_changed)(void *data);
    void *data;
    struct route_lookup *route_lookup;
    struct ip_list members;
    struct ip_list gateways;
};

/* True: LIST had other addresses. */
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

/* True: they have changed. */
static bool find_gateways(struct lifelines *lifelines)
{
    struct ip_list found = {.n = 0};

    add_gateway(&found, route_lookup_find_default(lifelines->route_lookup, 4));
    add_gateway(&found, route_lookup_find_default(lifelines->route_lookup, 6));
    for (size_t i = 0; i < lifelines->members.n; i++) {
        add_gateway(&found, route_lookup_find(lifelines->route_lookup, &lifelines->members.all[i]));
    }
    return replace(&lifelines->gateways, found.all, found.n);
}

static void on_timer(uv_timer_t *timer)
{
    struct lifelines *lifelines = timer->data;

    if (route_lookup_refresh(lifelines->route_lookup) != 0 && find_gateways(lifelines)) {
        lifelines->on_changed(lifelines->data);
    }
}

int lifelines_open(uv_loop_t *loop, void (*on_changed)(void *data), void *data,
                   struct lifelines **ret_lifelines, struct error *error)
{
    struct lifelines *lifelines = xcalloc(1, sizeof *lifelines);

    if (route_lookup_open(&lifelines->route_lookup, error) != ERROR_NONE) {
        free(lifelines);
        return (int)error->code;
    }
    lifelines->on_changed = on_changed;
    lifelines->data = data;
    uv_timer_init(loop, &lifelines->timer);
    lifelines->timer.data = lifelines;
    uv_timer_start(&lifelines->timer, on_timer, INTERVAL_MS, INTERVAL_MS);
    find_gateways(lifelines);
    *ret_lifelines = lifelines;
    return ERROR_NONE;
}

static void on_closed(uv_handle_t *handle)
{
    free(handle->data);
}

void lifelines_close(struct lifelines *lifelines)
{
    if (lifelines != NULL) {
        route_lookup_close(lifelines->route_lookup);
        uv_close((uv_handle_t *)&lifelines->timer, on_closed);
    }
}

void lifelines_read_members(struct lifelines *lifelines, const json_t *metadata)
{
    const json_t *texts = json_object_get(metadata, "member_addresses");
    struct ip_list found = {.n = 0};

    for (size_t i = 0; i < json_array_size(texts) && found.n < LIFELINES_MEMBERS_MAX; i++) {
        const char *text = json_string_value(json_array_get(texts, i));

        /* An address with a zone is link-local, and no listen address. */
        found.n += text != NULL && ip_parse(text, &found.all[found.n]);
    }
    if (texts != NULL && replace(&lifelines->members, found.all, found.n)) {
        find_gateways(lifelines);
        lifelines->on_changed(lifelines->data);
    }
}

const struct ip *lifelines_get_members(const struct lifelines *lifelines, size_t *ret_n)
{
    *ret_n = lifelines->members.n;
    return lifelines->members.all;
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

const struct ip *lifelines_find_member(const struct lifelines *lifelines,
                                       const struct ip_subnet *subnet)
{
    return find(&lifelines->members, subnet);
}

const struct ip *lifelines_find_gateway(const struct lifelines *lifelines,
                                        const struct ip_subnet *subnet)
{
    return find(&lifelines->gateways, subnet);
}
