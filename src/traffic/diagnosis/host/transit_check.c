#include "traffic/diagnosis/host/transit_check.h"

#include "base/clock.h"
#include "base/log.h"
#include "base/xalloc.h"
#include "traffic/control/vip/vip_rules.h"
#include "traffic/dataplane/direct/transit.h"
#include "traffic/dataplane/netlink/sets.h"
#include "traffic/net/route_lookup.h"
#include "traffic/net/sysctl.h"

#include <sys/param.h>

/* A listen address with lost replies. CAUSE was first seen at SINCE_US, and is reported only if a
 * later reply is lost too. Backends repeat SYN-ACKs, so a lasting fault is always reported. */
struct dropped {
    struct ip address;
    enum finding_code cause;
    uint64_t since_us;
};

struct reading {
    const struct vips *vips;
    const struct buffer *before; /* The losses of the previous reading. */
    struct route_lookup *routes; /* Opened when the first lost reply needs it. */
    uint64_t now_us;
    struct buffer losses;
    struct error error;
};

static const struct dropped *find_loss(const struct buffer *losses, const struct ip *address)
{
    const struct dropped *all = (const void *)losses->data;

    for (size_t i = 0; i < losses->size / sizeof *all; i++) {
        if (ip_compare(&all[i].address, address) == 0) {
            return &all[i];
        }
    }
    return NULL;
}

/* True: interface INDEX leads to a target. On any other interface, the SYN-ACK may be forged. */
static bool leads_to_targets(const struct plan *plan, uint32_t index)
{
    for (size_t i = 0; i < plan->service->n_targets; i++) {
        if (plan->targets[i].place.interface == index) {
            return true;
        }
    }
    return false;
}

/* False also if INTERFACE forwards only behind lbtrafficd's filter. For the host's switch, the first
 * interface has the tag (own_forwarding.h). */
static bool routes_ipv6(const struct interfaces *interfaces, const struct interface *interface)
{
    return interface->forwards_ipv6 && !interface_is_own(interface, 6) &&
           !interface_is_own(interfaces_next(interfaces, NULL), 6);
}

static enum finding_code find_cause(const struct reading *reading, const struct ip *address,
                                    const struct interface *interface)
{
    struct hop back;

    if (address->family == 6) {
        return routes_ipv6(link_get_interfaces(reading->vips->link), interface)
                   ? CODE_DSR_GATEWAY_DROPS
                   : CODE_DSR_GATEWAY_FORWARDING_OFF;
    }
    if (sysctl_read("ipv4/conf/%s/forwarding", interface->name) == 0 ||
        interface_is_own(interface, 4)) {
        return CODE_DSR_GATEWAY_FORWARDING_OFF;
    }
    back = route_lookup_find(reading->routes, address);
    if (back.kind == HOP_LOCAL && sysctl_read_ipv4(interface->name, "accept_local") <= 0) {
        return CODE_DSR_GATEWAY_HAS_ADDRESS;
    }
    return sysctl_read_ipv4(interface->name, "rp_filter") == 1 &&
                   back.interface.index != (uint32_t)interface->index
               ? CODE_DSR_GATEWAY_RP_FILTER
               : CODE_DSR_GATEWAY_DROPS;
}

/* Takes a lost SYN-ACK of ADDRESS that arrived on the interface INDEX, AGE_MS ago. */
static void take_answer(struct reading *reading, const struct ip *address, uint32_t index,
                        uint64_t age_ms)
{
    const struct vip *vip = vips_find(reading->vips, address);
    const struct interface *interface = link_get_interface(reading->vips->link, (int)index);
    const struct dropped *before = find_loss(reading->before, address);
    struct dropped loss = {.address = *address, .since_us = reading->now_us};

    if (vip == NULL || !vip->is_direct || vip->health == NULL || interface == NULL ||
        !leads_to_targets(vip->plan, index)) {
        return;
    }
    if (reading->routes == NULL &&
        route_lookup_open(&reading->routes, &reading->error) != ERROR_NONE) {
        return;
    }
    loss.cause = find_cause(reading, address, interface);
    if (before != NULL && before->cause == loss.cause) {
        loss.since_us = before->since_us;
    }
    xbuffer_append(&reading->losses, &loss, sizeof loss);
    /* Set the finding only if another reply was lost after the cause was first seen, so that a
     * passing fault isn't reported. The 50 ms allow for the kernel's coarse clock. */
    if (reading->now_us - loss.since_us > (age_ms + 50) * 1000) {
        findings_set(vip->findings, OWNER_TRANSIT_CHECK, loss.cause,
                     FIELDS(.interface = interface->name));
    } else {
        findings_clear(vip->findings, OWNER_TRANSIT_CHECK);
    }
}

static void read_element(void *data, const struct raw_element *element)
{
    struct ip address = {.family = element->family};
    uint32_t index;

    if (element->key_size == (element->family == 4 ? 4U : 16U) &&
        element->value_size == sizeof index) {
        memcpy(address.bytes, element->key, element->key_size);
        memcpy(&index, element->value, sizeof index);
        take_answer(data, &address, index,
                    TRANSIT_MEMORY_MS - MIN(element->left_ms, TRANSIT_MEMORY_MS));
    }
}

static void end_findings(const struct reading *reading)
{
    const struct dropped *all = (const void *)reading->before->data;

    for (size_t i = 0; i < reading->before->size / sizeof *all; i++) {
        const struct vip *vip = vips_find(reading->vips, &all[i].address);

        if (vip != NULL && find_loss(&reading->losses, &all[i].address) == NULL) {
            findings_clear(vip->findings, OWNER_TRANSIT_CHECK);
        }
    }
}

static int read_losses(struct transit_check *check, struct reading *reading)
{
    int rv = check->socket != NULL ? ERROR_NONE : nfnetlink_open(&check->socket, &reading->error);

    rv = rv != ERROR_NONE ? rv
                          : sets_read_raw(check->socket, false, "transit_lost", read_element,
                                          reading, &reading->error);
    if (rv != ERROR_NONE) {
        nfnetlink_close(check->socket); /* The socket may hold the unread rest of a dump. */
        check->socket = NULL;
    }
    route_lookup_close(reading->routes);
    return (int)reading->error.code;
}

void transit_check_run(struct transit_check *check, const struct vips *vips)
{
    struct reading reading = {
        .vips = vips, .before = &check->losses, .now_us = clock_monotonic_us()};
    bool has_failed =
        vips->rules->n_of_kind[KIND_DIRECT] > 0 && read_losses(check, &reading) != ERROR_NONE;

    if (has_failed && !check->has_failed) {
        log_event(LOG_LEVEL_WARNING, "traffic",
                  "Can't find out whether the host passes direct answers",
                  LOG_TEXT("error", reading.error.message));
    }
    check->has_failed = has_failed;
    end_findings(&reading);
    buffer_close(&check->losses);
    check->losses = reading.losses;
}

void transit_check_close(struct transit_check *check)
{
    nfnetlink_close(check->socket);
    buffer_close(&check->losses);
}
