#include "traffic/decisions/conflict_check.h"

#include "base/clock.h"

#include <stdio.h>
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
    char cause[FINDING_TEXT_MAX];

    if (report->conflict[0] == '\0') {
        findings_clear(findings, of, FINDING_CONFLICT);
        return;
    }
    snprintf(
        cause, sizeof cause,
        report->is_free
            ? "The machine with the MAC address %s claims this address too, so clients may reach "
              "it instead"
            : "The machine with the MAC address %s has this address, so lbstate doesn't use it",
        report->conflict);
    findings_set(findings, of, FINDING_CONFLICT, FINDING_UNSERVED, cause,
                 "Take the address from that machine, or choose another listen address");
}

static void report_link(const struct link_report *report, struct findings *findings,
                        struct address_findings *of)
{
    bool is_deserted = report->fault == SEGMENT_DESERTED;
    char cause[FINDING_TEXT_MAX];

    if (!is_deserted && report->fault != SEGMENT_SPLIT) {
        findings_clear(findings, of, FINDING_LINK);
        return;
    }
    snprintf(cause, sizeof cause,
             is_deserted ? "Neither another member nor a neighbour answers on the interface %s"
                         : "Another member doesn't answer on the interface %s",
             report->interface);
    findings_set(
        findings, of, FINDING_LINK, is_deserted ? FINDING_UNSERVED : FINDING_WARNING, cause,
        is_deserted ? "Check the switch, and the cables and VLANs of the nodes"
                    : "Check the cables, switch ports and VLANs of the nodes, and that the "
                      "link passes the EtherType 0x88b5");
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
