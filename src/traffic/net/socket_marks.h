/* socket_marks.h - how the rules of kernel/inet.nft recognize the packets of this process. */
#ifndef LBSTATE_TRAFFIC_SOCKET_MARKS_H
#define LBSTATE_TRAFFIC_SOCKET_MARKS_H

/* Priorities of this process's sockets (SO_PRIORITY), which the rules act on. No other table
 * translates a probe, as none translates a client. The other three are for detours.h, and their
 * packets are dropped. A question has its number in the low 16 bits, and is put into
 * RULESET_DETOURS_SET if its packet was translated, or is for a held address. */
#define RULESET_PROBE       0xfffc0000U /* Low bits would choose a slower band of pfifo_fast. */
#define RULESET_SET_APART   0xfffc0002U
#define RULESET_UNSET_APART 0xfffc0003U
#define RULESET_QUESTION    0xfffd0000U

#define RULESET_PAUSE 0xfffc0004U /* See failover/syn_pause.h. */

/* The packet is for a backend of direct return on this node, so the table inet lets it pass. */
#define RULESET_DIRECT_LOCAL 0xfffb0000U

/* A backend that lacks the listen address may route a probe of direct return back to a node, which must
 * not pass it to another backend. A probe begins with this TTL, which is far from those of all common
 * systems, and has this window. Routers and firewalls keep both recognizable. */
#define RULESET_PROBE_HOPS   208
#define RULESET_PROBE_DETOUR 16 /* The hops after which the rules still recognize it. */
#define RULESET_PROBE_WINDOW 8191

#endif
