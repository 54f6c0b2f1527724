#include "traffic/diagnosis/host/host_warnings.h"

#include "rules/keys/close_offline.h"
#include "rules/keys/holder_keys.h"
#include "rules/keys/idle_timeout.h"
#include "rules/keys/udp_timeout.h"
#include "traffic/control/vip/vip_rules.h"
#include "traffic/control/vip/vips.h"
#include "traffic/dataplane/forwarding/forwarding.h"
#include "traffic/diagnosis/host/host_routing.h"

#define JUDGE_AGAIN_US UINT64_C(5000000)

static void check_ipv6(struct host_warnings *warnings, const struct vips *vips,
                       const struct host_readings *readings, bool has_new_firewall)
{
    const struct interfaces *interfaces = link_get_interfaces(vips->link);
    struct finding_text lost_router;

    /* Otherwise the administrator has switched forwarding on for something else. */
    if (!vips->options.own_forwarding.has_ipv4 || vips->rules->n_of_kind[KIND_IPV6_NAT] == 0) {
        findings_clear(vips->findings, OWNER_HOST_IPV6);
        return;
    }
    if (has_new_firewall || readings->started_us >= warnings->judged_us + JUDGE_AGAIN_US) {
        warnings->judged_us = readings->started_us;
        if (!host_routing_find_open_ipv6(interfaces, &readings->firewall, &warnings->open_way)) {
            warnings->open_way.code = CODE_NONE;
        }
    }
    if (host_routing_find_lost_router(interfaces, &lost_router)) {
        findings_put(vips->findings, OWNER_HOST_IPV6, &lost_router);
    } else {
        findings_put(vips->findings, OWNER_HOST_IPV6, &warnings->open_way);
    }
}

/* Returns a key by which SERVICE, which may be NULL, asks for a timeout; or NULL. */
static const char *find_timeout_key(const struct service *service)
{
    if (service == NULL || service->is_direct) {
        return NULL;
    }
    for (size_t i = 0; i < service->n_ports; i++) {
        if (service->udp_timeout_s != 0 || service->ports[i].udp_timeout_s != 0) {
            return UDP_TIMEOUT_KEY;
        }
    }
    return service->idle_timeout_s != 0 ? IDLE_TIMEOUT_KEY : NULL;
}

static void check_record(const struct vip *vip, bool lacks_timeouts, bool lacks_labels)
{
    const struct service *service = vip->plan != NULL ? vip->plan->service : NULL;
    const bool needs_warning = lacks_labels && service != NULL && !service->is_direct;
    const char *key = lacks_timeouts ? find_timeout_key(service) : NULL;

    if (key != NULL) {
        findings_set(vip->findings, OWNER_KERNEL_FEATURES, CODE_TIMEOUTS_IGNORED,
                     FIELDS(.setting = key));
    } else if (needs_warning && service->has_other_ports) {
        findings_set(
            vip->findings, OWNER_KERNEL_FEATURES, CODE_LABELS_MISSING,
            FIELDS(.setting = OTHER_PORTS_KEY,
                   .effect = "a container's published port may not see the clients' addresses"));
    } else if (needs_warning && service->closes_offline) {
        findings_set(vip->findings, OWNER_KERNEL_FEATURES, CODE_LABELS_MISSING,
                     FIELDS(.setting = CLOSE_OFFLINE_KEY,
                            .effect = "a firewall may keep the resets from the backends"));
    } else {
        findings_clear(vip->findings, OWNER_KERNEL_FEATURES);
    }
}

static void check_features(struct host_warnings *warnings, const struct vips *vips)
{
    const bool lacks_timeouts = forwarding_get_gaps(vips->forwarding).lacks_timeouts;
    const bool lacks_labels = forwarding_get_gaps(vips->forwarding).lacks_labels;

    if (!lacks_timeouts && !lacks_labels && !warnings->lacked_timeouts) {
        return;
    }
    warnings->lacked_timeouts = lacks_timeouts;
    HASH_TABLE_FOR_EACH(const struct vip, vip, &vips->table, entry) {
        check_record(vip, lacks_timeouts, lacks_labels);
    }
}

void host_warnings_check(struct host_warnings *warnings, const struct vips *vips,
                         const struct host_readings *readings, const struct host_reading *reading)
{
    const struct unforwarded *dropped = &reading->unforwarded;
    const bool drops = dropped->from[0] != '\0';

    findings_set(vips->findings, OWNER_FORWARD_FILTER, drops ? CODE_FILTER_DROPS_ROUTED : CODE_NONE,
                 FIELDS(.interface = dropped->from, .other_interface = dropped->to));
    check_ipv6(warnings, vips, readings, reading->has_new_firewall);
    check_features(warnings, vips);
}
