/* failure_reports.h - the holder's side of a self-test whose tester can't reach it through lbstated. The
 * holder's status then lacks that tester's lease, so the tester reports its failures on the link. One address at a
 * time gets a finding of the topic `self_test` for that, which is enough to fail the status. On the loop. */
#ifndef LBSTATE_TRAFFIC_FAILURE_REPORTS_H
#define LBSTATE_TRAFFIC_FAILURE_REPORTS_H

#include "traffic/selftest/client_evidence.h"

/* The owner zeroes it, and sets the first two members, which are borrowed. */
struct failure_reports {
    const struct vips *vips;
    const struct client_evidence *client_evidence;
    struct ip address;
    uint64_t until_us; /* The end of the finding on ADDRESS. 0: there is none. */
};

/* Takes a FRAME_FAILURE_REPORT about VIP. */
void failure_reports_hear(struct failure_reports *failure_reports, const struct vip *vip,
                          const struct frame *frame);

/* Ends a finding that no failure report has renewed. To be called several times a second. NOW_US is
 * monotonic. */
void failure_reports_expire(struct failure_reports *failure_reports, uint64_t now_us);

#endif
