/* router_test.h - the self-test's way through the default gateway, if that is on the listen
 * address' link. self_test.c schedules its trials, one at a time. Runs on the loop.
 *
 * The router sends the holder's trial back to the holder, unless it has a wrong ARP entry or a
 * filter. The other nodes send trials only until one has passed, so that after a failover they know
 * that the path once worked. A router report (router_reports.h) also tells a new holder that. The
 * holder's finding has the topic `self_test`, and causes no failover. */
#ifndef LBSTATE_TRAFFIC_ROUTER_TEST_H
#define LBSTATE_TRAFFIC_ROUTER_TEST_H

#include "traffic/diagnosis/ports/answered_ports.h"
#include "traffic/diagnosis/selftest/client_evidence.h"
#include "traffic/diagnosis/selftest/trial_plan.h"
#include "traffic/diagnosis/selftest/trials.h"

/* Where the self-test learns of real clients. Both are borrowed. */
struct client_sources {
    struct client_evidence *evidence;
    const struct answered_ports *answered_ports;
};

/* Call it when it is VIP's turn. True if VIP then needs a trial. */
bool router_test_is_due(const struct client_sources *clients, const struct vip *vip);

/* True while VIP keeps the turn, because its trials fail and real clients may, too. */
bool router_test_is_failing(const struct vip *vip);

/* Fills RET_PORT and RET_WAY for a trial of VIP. False: it must wait, or has no way any more. */
bool router_test_begin(const struct client_sources *clients, const struct vip *vip,
                       struct trial_port *ret_port, struct trial_way *ret_way);

/* Judges the trial that router_test_begin() has described. RESULT is NULL if it wasn't sent. */
void router_test_end(const struct client_sources *clients, const struct vip *vip,
                     const struct trial_result *result);

/* Renews and sends VIP's router report. False if there was nothing to do. */
bool router_test_report(const struct client_sources *clients, const struct vip *vip);

#endif
