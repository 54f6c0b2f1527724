#include "traffic/failover/conflict_check.h"

#include "base/clock.h"

#include <string.h>

/* A holder that is blocked says so once a second. */
#define BLOCK_HEARD_US UINT64_C(1500000)

void conflict_check_follow(struct conflict_check *conflict_check,
                           const struct catalog_record *record)
{
    uint64_t holder = record == NULL || record->is_stranded ? 0 : record->holder;

    if (holder != conflict_check->holder) {
        conflict_check->holder = holder;
        conflict_check->holder_since_us = clock_monotonic_us();
    }
}

/* This node may have started after the announcements. */
static bool was_served(const struct conflict_check *conflict_check, const struct link *link)
{
    if (conflict_check->usage != USAGE_UNKNOWN) {
        return conflict_check->usage == USAGE_SERVED;
    }
    return conflict_check->holder != 0 && link_get_heard_us(link, conflict_check->holder) >=
                                              conflict_check->holder_since_us + BLOCK_HEARD_US;
}

static void report_conflict(const struct link_report *report, struct findings *findings,
                            struct address_findings *of)
{
    if (report->conflict[0] == '\0') {
        findings_clear(findings, of, FINDING_CONFLICT);
        return;
    }
    findings_set(findings, of, report->is_free ? CODE_ADDRESS_CLAIMED : CODE_ADDRESS_IN_USE,
                 FIELDS(.mac = report->conflict));
}

static void report_link(const struct link_report *report, struct findings *findings,
                        struct address_findings *of)
{
    bool is_deserted = report->fault == SEGMENT_DESERTED;

    if (!is_deserted && report->fault != SEGMENT_SPLIT) {
        findings_clear(findings, of, FINDING_LINK);
        return;
    }
    findings_set(findings, of, is_deserted ? CODE_LINK_SILENT : CODE_LINK_SPLIT,
                 FIELDS(.interface = report->interface));
}

void conflict_check_update(struct conflict_check *conflict_check, struct link *link,
                           const struct route *route, struct findings *findings,
                           struct address_findings *of)
{
    struct link_report report = {0};

    if (route == NULL) {
        if (conflict_check->has_acd) {
            link_stop_acd(link, &of->address);
        }
    } else {
        if (!conflict_check->has_acd || strcmp(conflict_check->parent, route->parent) != 0) {
            link_start_acd(link, &of->address, route_parent(route),
                           !was_served(conflict_check, link));
        }
        memcpy(conflict_check->parent, route->parent, sizeof conflict_check->parent);
        link_inspect(link, &of->address, &report);
        conflict_check->usage = report.is_free ? USAGE_SERVED : USAGE_BLOCKED;
    }
    conflict_check->has_acd = route != NULL;
    report_conflict(&report, findings, of);
    report_link(&report, findings, of);
}
