/* kernel.h - what a node's kernel has of each address, also while lbtrafficd is away. It takes the place
 * of the modules that talk to the kernel about the rules, the interfaces and floating addresses. Firewalls
 * never fail. */
#ifndef LBSTATE_TEST_FAILOVER_KERNEL_H
#define LBSTATE_TEST_FAILOVER_KERNEL_H

#include "test/simulation/failover/world.h"

/* The kernel of NODE has nothing, as after a boot. */
void kernel_reset(const struct node *node);

/* As `nft flush ruleset`. lbtrafficd must not run. */
void kernel_flush_rules(const struct node *node);

void kernel_set_carrier(struct node *node, unsigned link, bool has_carrier);

/* The other program of staging.h has added or removed its addresses on NODE. */
void kernel_note_addresses(struct node *node);

/* Sets whether the second link of a bond is dead. The bond keeps its carrier. */
void kernel_set_bond_fault(struct node *node, unsigned link, bool has_fault);
bool kernel_has_bond_fault(const struct node *node, unsigned link);

/* True: packets of clients that arrive at NODE are translated, or delivered to its own service. */
bool kernel_serves(const struct node *node, const struct address *address);

/* True: the kernel itself answers neighbours for the floating ADDRESS. */
bool kernel_answers_for(const struct node *node, const struct address *address);

#endif
