/* half_dead.h - samples of the clients for the real judge, which may cause a move or a diversion
 * (control/reactions/reactions.h). It takes the place of diagnosis/clients/client_watch.c, and has the rules for both. */
#ifndef LBSTATE_TEST_FAILOVER_HALF_DEAD_H
#define LBSTATE_TEST_FAILOVER_HALF_DEAD_H

#include "test/simulation/failover/world.h"

/* True if ADDRESS has SINGLE_PORT, with both backends, also without --single. */
bool half_dead_has_shared_port(const struct address *address);

/* Frees the nodes' histories, too. */
void half_dead_reset(void);

/* Takes the samples and verdicts that are due. Fails the run if a node requests a needless move. */
void half_dead_tick(void);

/* Lets one node or all lose half of the connections, which no probe notices, and then repairs that.
 * Fails the run unless each address moves as it should. RUN_FOR lets the time pass. */
void half_dead_run(void (*run_for)(unsigned ms));

/* Lets the second backend fail each client of SINGLE_PORT for some minutes, although its probes pass.
 * Then the first one does instead. Fails the run unless they are diverted as they should be. */
void half_dead_freeze_backend(void (*run_for)(unsigned ms));

#endif
