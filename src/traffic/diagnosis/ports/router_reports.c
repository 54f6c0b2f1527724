#include "traffic/diagnosis/ports/router_reports.h"

#include "traffic/control/failover/vip_failover.h"

#include <sys/param.h>

static uint32_t get_seconds(uint64_t time_us)
{
    return (uint32_t)(time_us / 1000000);
}

static const struct catalog_record *find_record(const struct vip *vip)
{
    return catalog_find(&vip->vips->catalog, &vip->address, NULL);
}

static bool has_port(const struct router_report *report, uint64_t now_us)
{
    return router_report_is_valid(report, now_us) && report->protocol != 0;
}

void router_reports_note_client(const struct vip *vip, const struct ip *client, uint64_t now_us)
{
    if (vip_get_gateway(vip) != NULL && !has_port(&vip->notes->router_report, now_us) &&
        (ip_compare(client, &vip_get_gateway(vip)->address) == 0 ||
         link_find_place(vip->vips->link, client, "") == NULL)) {
        router_reports_renew(vip, 0, 0, now_us);
    }
}

bool router_reports_expect_clients(const struct vip *vip, uint64_t now_us)
{
    const struct catalog_record *record = find_record(vip);

    return routed_clients_are_expected(&vip->notes->router_report,
                                       record == NULL || record->watches_clients, now_us);
}

void router_reports_renew(const struct vip *vip, uint8_t protocol, uint16_t port, uint64_t now_us)
{
    vip->notes->router_report =
        (struct router_report){get_seconds(now_us) + ROUTER_REPORT_MINUTES * 60, port, protocol};
}

void router_reports_hear(const struct vip *vip, const struct frame *frame, uint64_t now_us)
{
    const struct catalog *catalog = &vip->vips->catalog;
    const struct catalog_record *record = find_record(vip);
    const struct router_report heard = {
        get_seconds(now_us) + (uint32_t)MIN(frame->minutes, ROUTER_REPORT_MINUTES) * 60,
        frame->port, frame->protocol};
    struct router_report *own = &vip->notes->router_report;
    /* A report with a port says more than one without, even if it ends earlier. */
    const bool is_better = has_port(&heard, now_us) == has_port(own, now_us)
                               ? heard.until_s > own->until_s
                               : has_port(&heard, now_us);

    if (record != NULL && frame->speaker.history == catalog->history &&
        frame->speaker.revision >= (uint64_t)record->revision && is_better) {
        *own = heard;
        router_reports_follow_record(vip);
    }
}

bool router_reports_cover(const struct vip *vip, uint8_t protocol, uint16_t port, uint64_t now_us)
{
    const struct router_report *report = &vip->notes->router_report;

    return router_report_is_valid(report, now_us) && report->protocol == protocol &&
           report->port == port;
}

/* Rounds the remaining time down, so that nodes which repeat a report don't prolong it. */
struct frame router_reports_make(const struct vip *vip, uint64_t now_us)
{
    const struct router_report *report = &vip->notes->router_report;
    uint32_t left_s = report->until_s - MIN(report->until_s, get_seconds(now_us) + 1);

    return (struct frame){.kind = FRAME_ROUTER_REPORT,
                          .address = vip->address,
                          .protocol = report->protocol,
                          .port = report->port,
                          .minutes = (uint16_t)(left_s / 60)};
}

void router_reports_follow_record(const struct vip *vip)
{
    const struct catalog_record *record = find_record(vip);
    struct router_report *report = &vip->notes->router_report;

    if (record == NULL || !record->has_self_test) {
        *report = (struct router_report){
            .until_s = record != NULL && record->watches_clients ? report->until_s : 0};
    }
}
