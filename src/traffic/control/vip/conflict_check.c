#include "traffic/control/vip/conflict_check.h"

#include "base/clock.h"

#include <string.h>

/* A holder reports a conflict each second. If it reports none for this long, it has none. */
#define BLOCK_HEARD_US UINT64_C(1500000)

/* A holder removes its floating address when keepalived adds the same one. keepalived takes that for
 * the loss of its own, and is a backup for a moment. No node may take the address meanwhile. */
#define DISPLACED_US UINT64_C(4000000)

void conflict_check_follow(struct conflict_check *check, const struct catalog_record *record)
{
    uint64_t holder = record == NULL || record->is_stranded ? 0 : record->holder;

    if (holder != check->holder) {
        check->holder = holder;
        check->holder_since_us = clock_monotonic_us();
    }
}

static void note_block(struct conflict_check *check)
{
    check->usage = USAGE_BLOCKED;
    check->blocked_us = clock_monotonic_us();
}

/* Call it before note_block(), if the holder may have lost the address to another program. */
static void note_displacement(struct conflict_check *check)
{
    if (check->usage == USAGE_SERVED && !check->terms.gives_way) {
        check->waits_until_us = clock_monotonic_us() + DISPLACED_US;
    }
}

/* A public announcement may come from another program on that machine, such as keepalived. So it
 * counts only once the holder has stopped reporting a conflict. A daemon repeats it for longer. */
void conflict_check_hear(struct conflict_check *check, const struct frame *frame)
{
    if (frame->kind != FRAME_CLAIM) {
        note_displacement(check);
        note_block(check);
    } else if (frame->is_private || check->usage != USAGE_BLOCKED ||
               clock_monotonic_us() >= check->blocked_us + BLOCK_HEARD_US) {
        check->usage = USAGE_SERVED;
    }
}

/* True: the last holder has served the address, so it needs no ACD probe. If no frame has said
 * whether it did, assumes so once it has answered pings for BLOCK_HEARD_US without a conflict. */
static bool was_served(const struct conflict_check *check, const struct link *link)
{
    if (check->usage != USAGE_UNKNOWN) {
        return check->usage == USAGE_SERVED;
    }
    return check->holder != 0 &&
           link_get_heard_us(link, check->holder) >= check->holder_since_us + BLOCK_HEARD_US;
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

void conflict_check_update(struct conflict_check *check, struct link *link,
                           const struct ip *address, const struct route *route,
                           struct findings *findings)
{
    struct link_report report = {0};

    if (check->has_acd && check->terms.is_local) {
        note_displacement(check);
    }
    check->terms.waits_until_us = check->terms.gives_way ? 0 : check->waits_until_us;
    if (route == NULL) {
        if (check->has_acd) {
            link_stop_acd(link, address);
        }
    } else {
        if (!check->has_acd || strcmp(check->parent, route->parent) != 0) {
            link_start_acd(link, address, route->parent,
                           check->terms.gives_way || !was_served(check, link));
        }
        link_set_acd_terms(link, address, check->terms);
        memcpy(check->parent, route->parent, sizeof check->parent);
        link_inspect(link, address, &report);
        check->usage = USAGE_SERVED;
    }
    /* The last result of ACD is as recent as its end. */
    if (route != NULL
            ? !report.is_free
            : check->terms.is_local || (check->has_acd && check->usage == USAGE_BLOCKED)) {
        note_block(check);
    }
    check->has_conflict = report.conflict[0] != '\0';
    if (check->terms.gives_way) {
        report.conflict[0] = '\0';
    }
    check->has_acd = route != NULL;
    set_findings(&report, findings);
}

void conflict_check_probe_version(struct conflict_check *check, struct link *link,
                                  const struct ip *address, int64_t version)
{
    if (version != 0 && version != check->probed_version) {
        link_probe_soon(link, address);
    }
    check->probed_version = version;
}
