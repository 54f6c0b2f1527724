/* rules.h - what must hold, and from when on. README.md explains the rules. */
#ifndef LBSTATE_TEST_FAILOVER_RULES_H
#define LBSTATE_TEST_FAILOVER_RULES_H

#include "test/simulation/failover/world.h"

void rules_reset(void);

/* A fault has begun or ended, or an order was given. The times of the rules count from now. */
void rules_note_change(void);

/* Returns how often rules_note_change() was called in this run. */
unsigned rules_count_changes(void);

/* Announcements may have been lost or late on LINK until now, and no node could notice it. */
void rules_note_bad_frames(unsigned link);

/* The last change is a plain fault of one node in a calm cluster. */
void rules_expect_quick_failover(void);

/* True: no node has had a fault lately, and nothing has changed for some seconds. */
bool rules_are_calm(void);

/* True: nothing has changed for MS, and the excess of traffic.failover_ms. */
bool rules_have_waited(uint64_t ms);

/* Fails the run if a rule is broken after its time. True: all rules hold. Call it often. */
bool rules_check(void);

#endif
