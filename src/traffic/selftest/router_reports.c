#include "traffic/selftest/router_reports.h"

#include <sys/param.h>

static uint32_t get_seconds(uint64_t time_us)
{
    return (uint32_t)(time_us / 1000000);
}

void router_reports_renew(const struct vip *vip, uint8_t protocol, uint16_t port, uint64_t now_us)
{
    vip->notes->router_report =
        (struct router_report){get_seconds(now_us) + ROUTER_REPORT_MINUTES * 60, port, protocol};
}

void router_reports_hear(const struct vip *vip, const struct frame *frame, uint64_t now_us)
{
    const struct catalog *catalog = &vip->vips->catalog;
    const struct catalog_record *record = catalog_find(catalog, &vip->address, NULL);
    uint32_t until_s =
        get_seconds(now_us) + (uint32_t)MIN(frame->minutes, ROUTER_REPORT_MINUTES) * 60;

    if (record != NULL && record->has_self_test && frame->speaker.history == catalog->history &&
        frame->speaker.revision >= (uint64_t)record->revision &&
        until_s > vip->notes->router_report.until_s) {
        vip->notes->router_report = (struct router_report){until_s, frame->port, frame->protocol};
    }
}

bool router_reports_cover(const struct vip *vip, uint8_t protocol, uint16_t port, uint64_t now_us)
{
    const struct router_report *report = &vip->notes->router_report;

    return report->until_s > get_seconds(now_us) && report->protocol == protocol &&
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

void router_reports_forget(const struct vip *vip)
{
    vip->notes->router_report = (struct router_report){0};
}
