#include "traffic/failover/conflict_check.h"

#include "base/clock.h"

#include <string.h>

/* A holder reports a conflict each second. If it reports none for this long, it has none. */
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

/* True: the last holder has served the address, so it needs no ACD probe. If no frame has said
 * whether it did, assumes so once it has answered pings for BLOCK_HEARD_US without a conflict. */
static bool was_served(const struct conflict_check *conflict_check, const struct link *link)
{
    if (conflict_check->usage != USAGE_UNKNOWN) {
        return conflict_check->usage == USAGE_SERVED;
    }
    return conflict_check->holder != 0 && link_get_heard_us(link, conflict_check->holder) >=
                                              conflict_check->holder_since_us + BLOCK_HEARD_US;
}

static void set_findings(const struct link_report *report, struct findings *findings)
{
    const enum finding_code conflict = report->is_free ? CODE_ADDRESS_CLAIMED : CODE_ADDRESS_IN_USE;
    const enum finding_code fault = report->fault == SEGMENT_DESERTED ? CODE_LINK_SILENT
                                    : report->fault == SEGMENT_SPLIT  ? CODE_LINK_SPLIT
                                                                      : CODE_NONE;

    findings_set(findings, OWNER_CONFLICT_CHECK, report->conflict[0] == '\0' ? CODE_NONE : conflict,
                 FIELDS(.mac = report->conflict));
    findings_set(findings, OWNER_LINK_REPORT, fault, FIELDS(.interface = report->interface));
}

void conflict_check_update(struct conflict_check *conflict_check, struct link *link,
                           const struct ip *address, const struct route *route,
                           struct findings *findings)
{
    struct link_report report = {0};

    if (route == NULL) {
        if (conflict_check->has_acd) {
            link_stop_acd(link, address);
        }
    } else {
        if (!conflict_check->has_acd || strcmp(conflict_check->parent, route->parent) != 0) {
            link_start_acd(link, address, route_parent(route), !was_served(conflict_check, link));
        }
        memcpy(conflict_check->parent, route->parent, sizeof conflict_check->parent);
        link_inspect(link, address, &report);
        conflict_check->usage = report.is_free ? USAGE_SERVED : USAGE_BLOCKED;
    }
    conflict_check->has_acd = route != NULL;
    set_findings(&report, findings);
}
