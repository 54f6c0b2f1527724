/* failure_reports.h - lets the holder show the failed trials of a node that can't reach it through
 * lbstated. `lbctl status` on the holder lacks that node's findings, so the node reports its
 * failures in frames on the link. The holder then sets a finding of the topic `self_test`, for only
 * one address at a time: one finding is enough to make `lbctl status` fail. Runs on the loop. */
#ifndef LBSTATE_TRAFFIC_FAILURE_REPORTS_H
#define LBSTATE_TRAFFIC_FAILURE_REPORTS_H

#include "traffic/diagnosis/selftest/client_evidence.h"

/* The caller zeroes this struct, and sets the first two members, which are borrowed. */
struct failure_reports {
    const struct vips *vips;
    const struct client_evidence *client_evidence;
    struct ip address;
    uint64_t until_us; /* When the finding on ADDRESS expires, or 0 without a finding. */
};

void failure_reports_hear(struct failure_reports *failure_reports, const struct vip *vip,
                          const struct frame *frame);

/* Clears a finding that no report has renewed. Call several times a second; NOW_US is monotonic. */
void failure_reports_expire(struct failure_reports *failure_reports, uint64_t now_us);

#endif
