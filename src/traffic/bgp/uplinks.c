#include "traffic/bgp/uplinks.h"

#include "base/log.h"
#include "base/xalloc.h"
#include "traffic/bgp/peerings.h"
#include "traffic/net/route_lookup.h"

#include <stdlib.h>
#include <string.h>

#define INTERVAL_MS 1000

struct uplinks {
    uv_timer_t timer;
    void (*on_changed)(void *data);
    void *data;
    struct route_lookup *route_lookup;
    char names[2][IF_NAMESIZE];
    bool lack_peering;
    bool have_frr;
};

/* The name outlasts the route, which may have come from the router. True: it has changed. */
static bool find_name(struct uplinks *uplinks, int family)
{
    const struct hop hop = route_lookup_find_default(uplinks->route_lookup, family);
    char *name = uplinks->names[family == 6];

    if (hop.kind != HOP_INTERFACE || strcmp(name, hop.interface.name) == 0) {
        return false;
    }
    memcpy(name, hop.interface.name, IF_NAMESIZE);
    return true;
}

static bool look(struct uplinks *uplinks)
{
    bool lack_peering = peerings_are_missing(4) && peerings_are_missing(6);
    bool have_frr = !lack_peering && peerings_have_frr();
    bool has_changed = have_frr != uplinks->have_frr;

    uplinks->have_frr = have_frr;
    if (lack_peering != uplinks->lack_peering) {
        uplinks->lack_peering = lack_peering;
        log_event(lack_peering ? LOG_LEVEL_WARNING : LOG_LEVEL_INFO, "traffic",
                  lack_peering ? "No routing daemon has a BGP session"
                               : "A routing daemon has a BGP session");
    }
    route_lookup_refresh(uplinks->route_lookup);
    has_changed |= find_name(uplinks, 4);
    return find_name(uplinks, 6) || has_changed;
}

static void on_timer(uv_timer_t *timer)
{
    struct uplinks *uplinks = timer->data;

    if (look(uplinks)) {
        uplinks->on_changed(uplinks->data);
    }
}

int uplinks_open(uv_loop_t *loop, void (*on_changed)(void *data), void *data,
                 struct uplinks **ret_uplinks, struct error *error)
{
    struct uplinks *uplinks = xcalloc(1, sizeof *uplinks);

    if (route_lookup_open(&uplinks->route_lookup, error) != ERROR_NONE) {
        free(uplinks);
        return (int)error->code;
    }
    uplinks->on_changed = on_changed;
    uplinks->data = data;
    uv_timer_init(loop, &uplinks->timer);
    uplinks->timer.data = uplinks;
    uv_timer_start(&uplinks->timer, on_timer, INTERVAL_MS, INTERVAL_MS);
    look(uplinks);
    *ret_uplinks = uplinks;
    return ERROR_NONE;
}

static void on_closed(uv_handle_t *handle)
{
    free(handle->data);
}

void uplinks_close(struct uplinks *uplinks)
{
    if (uplinks != NULL) {
        route_lookup_close(uplinks->route_lookup);
        uv_close((uv_handle_t *)&uplinks->timer, on_closed);
    }
}

const char *uplinks_get_name(const struct uplinks *uplinks, int family)
{
    return uplinks->names[family == 6];
}

bool uplinks_lack_peering(const struct uplinks *uplinks)
{
    return uplinks->lack_peering;
}

bool uplinks_have_frr(const struct uplinks *uplinks)
{
    return uplinks->have_frr;
}
