/* kernel.h - what a node's kernel has of each address, also while lbtrafficd is away. It takes the place
 * of the modules that talk to the kernel: the rules, the interfaces, floating addresses and offers. Routes
 * and firewalls never fail. */
#ifndef LBSTATE_TEST_FAILOVER_KERNEL_H
#define LBSTATE_TEST_FAILOVER_KERNEL_H

#include "entity/traffic_body.h"
#include "test/simulation/failover/world.h"

/* The kernel of NODE has nothing, as after a boot. */
void kernel_reset(const struct node *node);

/* As `nft flush ruleset`. lbtrafficd must not run. */
void kernel_flush_rules(const struct node *node);

void kernel_set_carrier(struct node *node, unsigned link, bool has_carrier);

/* True: packets of clients that arrive at NODE are translated, or delivered to its own service. */
bool kernel_serves(const struct node *node, const struct address *address);

/* True: the kernel itself answers neighbours for the floating ADDRESS. */
bool kernel_answers_for(const struct node *node, const struct address *address);

/* Returns what the node's routing daemon sees of ADDRESS. */
enum offer_rank kernel_offer(const struct node *node, const struct address *address);

#endif
