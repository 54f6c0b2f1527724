/* complaints.h - the holder's side of a self-test whose tester can't reach it through lbstated. The
 * holder's status then lacks that tester's lease, so the tester complains on the link. One address at a
 * time gets a finding of the topic `self_test` for that, which is enough to fail the status. On the loop. */
#ifndef LBSTATE_TRAFFIC_COMPLAINTS_H
#define LBSTATE_TRAFFIC_COMPLAINTS_H

#include "traffic/selftest/witness.h"

/* Private. */
struct complaints {
    struct vips *vips;
    const struct witness *witness;
    struct ip address;
    uint64_t until_us; /* The end of the finding on ADDRESS. 0: there is none. */
};

/* VIPS and WITNESS are borrowed until complaints_stop(). */
void complaints_start(struct complaints *complaints, struct vips *vips,
                      const struct witness *witness);
void complaints_stop(struct complaints *complaints);

/* Ends a finding that no complaint has renewed. To be called several times a second. NOW_US is
 * monotonic. */
void complaints_expire(struct complaints *complaints, uint64_t now_us);

#endif
