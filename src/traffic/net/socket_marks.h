/* socket_marks.h - how the rules of inet.nft recognize the packets of this process. */
#ifndef LBSTATE_TRAFFIC_SOCKET_MARKS_H
#define LBSTATE_TRAFFIC_SOCKET_MARKS_H

#include "base/error.h"
#include "rules/ip.h"

/* The values of SO_PRIORITY by which the rules recognize this process's packets. RULESET_PROBE
 * marks a health check, which other tables' NAT must not change. The others are for detours.h:
 * two turn a target's own conntrack zone on and off, and RULESET_QUESTION marks a test for NAT. */
#define RULESET_PROBE       0xfffc0000U /* Ends in 0: pfifo_fast picks a queue by the low bits. */
#define RULESET_SET_APART   0xfffc0002U
#define RULESET_UNSET_APART 0xfffc0003U
#define RULESET_QUESTION    0xfffd0000U

#define RULESET_PAUSE    0xfffc0004U /* Makes the rules drop SYNs (syn_pause.h). */
#define RULESET_PATIENCE 0xfffc0005U /* Makes them drop packets without a flow (screen.nft). */
#define RULESET_EXPECT   0xfffc0006U /* The same for one address (expected_flows.h). */
#define RULESET_UNEXPECT 0xfffc0007U

#define RULESET_RESET 0xfffc0010U /* Provokes the end of a connection (resets.h). */

#define RULESET_GATEWAY_PATIENCE 0xfffc0008U /* For TCP to other machines (patience.h). */

/* The netdev table sets this priority on a packet for a direct-return backend on this node. */
#define RULESET_DIRECT_LOCAL 0xfffb0000U

/* A backend that lacks the listen address may route a probe of direct return back to a node, whose
 * rules must not pass it to another backend. They recognize it by this initial TTL, which no common
 * system uses, and by this TCP window. Unlike a priority, both survive routers. */
#define RULESET_PROBE_HOPS   208
#define RULESET_PROBE_DETOUR 16 /* The most routers that a recognized probe may have passed. */
#define RULESET_PROBE_WINDOW 8191

/* Sends the rules, if they are loaded, a packet to ADDRESS with PRIORITY, which they act on and drop.
 * That takes effect at once, unlike a transaction. Doesn't block. ERROR_IO: it couldn't be sent. */
MUST_CHECK int socket_marks_send(const struct ip *address, uint32_t priority, struct error *error);

#endif
