#include "traffic/filter_check.h"

#include "base/clock.h"
#include "base/log.h"
#include "traffic/kernel/nfnetlink.h"
#include "traffic/kernel/trace.h"
#include "traffic/net/route_lookup.h"
#include "traffic/net/sysctl.h"

#include <string.h>

#define PAUSE_MS  1000
#define MEMORY_US UINT64_C(10000000) /* A client repeats its SYN within this time. */

struct reading {
    const struct uplinks *uplinks;
    struct route_lookup *routes; /* NULL: no note has needed it yet. */
    struct hop dropping;         /* HOP_UNKNOWN: no uplink drops clients. */
    struct error error;
};

static bool is_uplink(const struct uplinks *uplinks, const char *name)
{
    const char *uplink;

    for (size_t i = 0; (uplink = uplinks_get_name(uplinks, 4, "", i)) != NULL; i++) {
        if (strcmp(uplink, name) == 0) {
            return true;
        }
    }
    return false;
}

/* The filter is right to drop a source of the node's other links, which is probably forged. */
static void take_detour(void *data, const char *entry, const struct ip *client)
{
    struct reading *reading = data;
    struct hop hop;
    struct hop back;

    if (reading->dropping.kind != HOP_UNKNOWN || reading->error.code != ERROR_NONE ||
        !is_uplink(reading->uplinks, entry)) {
        return;
    }
    if (reading->routes == NULL &&
        route_lookup_open(&reading->routes, &reading->error) != ERROR_NONE) {
        return;
    }
    hop = route_lookup_find_interface(reading->routes, entry);
    if (!hop.has_strict_filter) {
        return;
    }
    back = route_lookup_find(reading->routes, client);
    if (back.interface.index != hop.interface.index &&
        is_uplink(reading->uplinks, back.interface.name)) {
        reading->dropping = hop;
    }
}

static int read_detours(struct filter_check *check, struct reading *reading)
{
    int rv = check->socket != NULL ? ERROR_NONE : nfnetlink_open(&check->socket, &reading->error);

    if (rv == ERROR_NONE &&
        trace_read_detours(check->socket, take_detour, reading, &reading->error) != ERROR_NONE) {
        nfnetlink_close(check->socket); /* It may have the rest of a dump. */
        check->socket = NULL;
    }
    route_lookup_close(reading->routes);
    return (int)reading->error.code;
}

/* With policy routing, the filter may see another route back than the rules do. So the kernel must
 * also count drops while an uplink IS_SUSPECT. */
static bool is_confirmed(struct filter_check *check, bool is_suspect)
{
    int64_t n_before = check->n_dropped;

    check->n_dropped = is_suspect ? sysctl_read_counter("IPReversePathFilter") : -1;
    if (n_before >= 0 && check->n_dropped > n_before) {
        check->confirmed_until_us = clock_monotonic_us() + MEMORY_US;
    }
    return is_suspect && clock_monotonic_us() < check->confirmed_until_us;
}

static void on_timer(uv_timer_t *timer)
{
    struct filter_check *check = timer->data;
    struct vips *vips = check->vips;
    struct reading reading = {.uplinks = vips->advertisements.uplinks};
    bool has_failed = reading.uplinks != NULL && read_detours(check, &reading) != ERROR_NONE;

    if (has_failed && !check->has_failed) {
        log_event(LOG_LEVEL_WARNING, "traffic", "Can't find out whether rp_filter drops clients",
                  LOG_TEXT("error", reading.error.message));
    }
    check->has_failed = has_failed;
    if (!is_confirmed(check, reading.dropping.kind != HOP_UNKNOWN)) {
        findings_clear(&vips->findings, &vips->host_findings, FINDING_PASSAGE);
        return;
    }
    /* Other nodes probably have the same setting, so a move wouldn't help. */
    findings_set(&vips->findings, &vips->host_findings,
                 reading.dropping.lacks_loose_mode ? CODE_RP_FILTER_DROPS_UPLINK_UNNUMBERED
                                                   : CODE_RP_FILTER_DROPS_UPLINK,
                 FIELDS(.interface = reading.dropping.interface.name));
}

void filter_check_start(struct filter_check *check, uv_loop_t *loop, struct vips *vips)
{
    *check = (struct filter_check){.vips = vips, .n_dropped = -1};
    uv_timer_init(loop, &check->timer);
    check->timer.data = check;
    uv_timer_start(&check->timer, on_timer, PAUSE_MS, PAUSE_MS);
}

void filter_check_stop(struct filter_check *check)
{
    if (check->vips != NULL) {
        check->vips = NULL;
        uv_close((uv_handle_t *)&check->timer, NULL);
        nfnetlink_close(check->socket);
    }
}
