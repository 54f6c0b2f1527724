/* ctl_fixture.h - a daemon in memory with a network, ovn0, and a load balancer on it. */
#ifndef LBSTATE_TEST_UNIT_CTL_FIXTURE_H
#define LBSTATE_TEST_UNIT_CTL_FIXTURE_H

#include "test/lib/fake_incus.h"

#define LB "/1.0/networks/ovn0/load-balancers/192.0.2.1"

/* No daemon listens here. */
#define NOWHERE "/nonexistent/lbstate.socket"

/* The load balancer. */
extern const char ctl_record_text[];

void start(struct fake_incus *incus);
void stop(struct fake_incus *incus);

/* Request I, counted from 0, has this method, path and body. */
void assert_body(struct fake_incus *incus, size_t i, const char *expected);

#endif
