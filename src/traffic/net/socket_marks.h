/* socket_marks.h - how the rules of kernel/inet.nft recognize the packets of this process. */
#ifndef LBSTATE_TRAFFIC_SOCKET_MARKS_H
#define LBSTATE_TRAFFIC_SOCKET_MARKS_H

/* The values of SO_PRIORITY by which the rules recognize this process's packets. No other table may
 * translate a health check (RULESET_PROBE), because none translates a client. The next three mark
 * requests of host/detours.h, which the rules note and drop. They add a RULESET_QUESTION's low 16
 * bits to the set of detours if the packet was translated, or is for a held address. */
#define RULESET_PROBE       0xfffc0000U /* Low bits would choose a slower band of pfifo_fast. */
#define RULESET_SET_APART   0xfffc0002U
#define RULESET_UNSET_APART 0xfffc0003U
#define RULESET_QUESTION    0xfffd0000U

#define RULESET_PAUSE 0xfffc0004U /* Makes the rules drop SYNs (failover/syn_pause.h). */

/* The packet is for a backend of direct return on this node, so the table inet lets it pass. */
#define RULESET_DIRECT_LOCAL 0xfffb0000U

/* A backend that lacks the listen address may route a probe of direct return back to a node, which
 * must not pass it to another backend. The rules recognize a probe by this initial TTL, which no
 * common system uses, and by this TCP window. Both stay recognizable behind routers. */
#define RULESET_PROBE_HOPS   208
#define RULESET_PROBE_DETOUR 16 /* The rules recognize a probe for so many hops. */
#define RULESET_PROBE_WINDOW 8191

#endif
