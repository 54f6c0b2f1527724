#include "traffic/control/vip/conflict_check.h"

#include "base/clock.h"

#include <string.h>

/* A holder reports a conflict each second. If it reports none for this long, it has none. */
#define BLOCK_HEARD_US UINT64_C(1500000)

/* A holder removes its floating address when keepalived adds the same one. keepalived takes that for
 * the loss of its own, and is a backup for a moment. No node may take the address meanwhile. */
#define DISPLACED_US UINT64_C(4000000)

void conflict_check_follow(struct conflict_check *conflict_check,
                           const struct catalog_record *record)
{
    uint64_t holder = record == NULL || record->is_stranded ? 0 : record->holder;

    if (holder != conflict_check->holder) {
        conflict_check->holder = holder;
        conflict_check->holder_since_us = clock_monotonic_us();
    }
}

static void note_block(struct conflict_check *conflict_check)
{
    conflict_check->usage = USAGE_BLOCKED;
    conflict_check->blocked_us = clock_monotonic_us();
}

/* Call it before note_block(), if the holder may have lost the address to another program. */
static void note_displacement(struct conflict_check *conflict_check)
{
    if (conflict_check->usage == USAGE_SERVED && !conflict_check->terms.gives_way) {
        conflict_check->waits_until_us = clock_monotonic_us() + DISPLACED_US;
    }
}

/* A public announcement may come from another program on that machine, such as keepalived. So it
 * counts only once the holder has stopped reporting a conflict. A daemon repeats it for longer. */
void conflict_check_hear(struct conflict_check *conflict_check, const struct frame *frame)
{
    if (frame->kind != FRAME_CLAIM) {
        note_displacement(conflict_check);
        note_block(conflict_check);
    } else if (frame->is_private || conflict_check->usage != USAGE_BLOCKED ||
               clock_monotonic_us() >= conflict_check->blocked_us + BLOCK_HEARD_US) {
        conflict_check->usage = USAGE_SERVED;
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

    if (conflict_check->has_acd && conflict_check->terms.is_local) {
        note_displacement(conflict_check);
    }
    conflict_check->terms.waits_until_us =
        conflict_check->terms.gives_way ? 0 : conflict_check->waits_until_us;
    if (route == NULL) {
        if (conflict_check->has_acd) {
            link_stop_acd(link, address);
        }
    } else {
        if (!conflict_check->has_acd || strcmp(conflict_check->parent, route->parent) != 0) {
            link_start_acd(link, address, route_parent(route),
                           conflict_check->terms.gives_way || !was_served(conflict_check, link));
        }
        link_set_acd_terms(link, address, conflict_check->terms);
        memcpy(conflict_check->parent, route->parent, sizeof conflict_check->parent);
        link_inspect(link, address, &report);
        conflict_check->usage = USAGE_SERVED;
    }
    /* The last result of ACD is as recent as its end. */
    if (route != NULL ? !report.is_free
                      : conflict_check->terms.is_local ||
                            (conflict_check->has_acd && conflict_check->usage == USAGE_BLOCKED)) {
        note_block(conflict_check);
    }
    conflict_check->has_conflict = report.conflict[0] != '\0';
    if (conflict_check->terms.gives_way) {
        report.conflict[0] = '\0';
    }
    conflict_check->has_acd = route != NULL;
    set_findings(&report, findings);
}

void conflict_check_probe_version(struct conflict_check *conflict_check, struct link *link,
                                  const struct ip *address, int64_t version)
{
    if (version != 0 && version != conflict_check->probed_version) {
        link_probe_soon(link, address);
    }
    conflict_check->probed_version = version;
}
