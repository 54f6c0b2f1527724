/* failure_reports.h - receives, on the holder, the failed trials of a node that can't reach the
 * holder through lbstated. The status read on the holder then lacks that node's findings, so the
 * node sends its failures in frames on the link. One address at a time gets a finding of the topic
 * `self_test`, which is enough to fail the status. Runs on the loop. */
#ifndef LBSTATE_TRAFFIC_FAILURE_REPORTS_H
#define LBSTATE_TRAFFIC_FAILURE_REPORTS_H

#include "traffic/selftest/client_evidence.h"

/* The caller zeroes this struct, and sets the first two members, which are borrowed. */
struct failure_reports {
    const struct vips *vips;
    const struct client_evidence *client_evidence;
    struct ip address;
    uint64_t until_us; /* When the finding on ADDRESS expires, or 0 without a finding. */
};

/* Handles a FRAME_FAILURE_REPORT about VIP. */
void failure_reports_hear(struct failure_reports *failure_reports, const struct vip *vip,
                          const struct frame *frame);

/* Clears a finding that no report has renewed. Call several times a second; NOW_US is monotonic. */
void failure_reports_expire(struct failure_reports *failure_reports, uint64_t now_us);

#endif
