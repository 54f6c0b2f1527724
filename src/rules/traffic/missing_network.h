/* missing_network.h - the refusals of a node that isn't attached to a network. lbctl knows them by their
 * first words, because a leader of release 0.4.0 accepts no new member in a lease. */
#ifndef LBSTATE_RULES_MISSING_NETWORK_H
#define LBSTATE_RULES_MISSING_NETWORK_H

#define MISSING_NETWORK_PARENT "There is no interface "
#define MISSING_NETWORK_SUBNET "No Ethernet interface is in a subnet that contains "

#endif
