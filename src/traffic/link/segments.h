/* segments.h - whom this node reaches on each link (segment): other daemons, and other machines.
 * The leader compares these lists between the members, to find a link that is dead although it has
 * a carrier (doc/development/traffic-protocol.md). The module has no socket and no clock. */
#ifndef LBSTATE_TRAFFIC_SEGMENTS_H
#define LBSTATE_TRAFFIC_SEGMENTS_H

#include "base/json_writer.h"
#include "base/queue.h"
#include "rules/traffic/split.h"
#include "traffic/link/place.h"

/* What is known to be wrong with the link behind an interface. */
enum segment_fault {
    SEGMENT_WORKS,
    SEGMENT_SPLIT, /* Members don't hear each other; the leader can't tell whose fault it is. */
    /* No neighbour answers ARP or ND. In addition, no daemon answers, or the link is split. */
    SEGMENT_DESERTED,
    SEGMENT_CUT_OFF, /* Members don't hear each other, and the leader blames this node. */
};

/* This node's position in the line of daemons that could stand in for a holder on a link. */
struct line {
    unsigned n_others; /* The daemons that answer and are willing, without the holder. */
    /* The daemons that would stand in before this node: by rising id, starting after the holder. */
    unsigned n_before;
    bool is_behind;   /* The holder or another willing daemon has newer records than this node. */
    bool is_split;    /* Members on the link don't hear each other (SEGMENT_SPLIT). */
    bool is_isolated; /* Nobody on the link has answered this node for two seconds. */
    bool is_deserted; /* The neighbours that it knew there have stopped, too (SEGMENT_DESERTED). */
};

struct segments {
    unsigned extra_failover_ms; /* See link_set_extra_failover_ms(). */
    /* True: ADDRESS has a record. Set by the owner, and may be NULL. Gets the outlet's data. */
    bool (*is_listen_address)(void *data, const struct ip *address);
    struct queue all; /* Private. */
};

void segments_init(struct segments *segments);
void segments_close(struct segments *segments);

/* Undoes all segments_add_route() and segments_add_address(). The hellos on an interface then stop,
 * unless it leads to backends. */
void segments_clear_routes(struct segments *segments);

/* Makes the node send hellos on INTERFACE, because it answers for an address there or has a BGP
 * router there. Unlike segments_add_route(), this works while the daemon has no records. */
void segments_add_address(struct segments *segments, const struct interface *interface);

/* True: the node uses the link of the INTERFACE with that index, and sends hellos there. */
bool segments_send_hellos(const struct segments *segments, int interface);

/* Starts hellos on INTERFACE. ROUTE and PARENT form the link's name in leases. */
void segments_add_route(struct segments *segments, const struct interface *interface,
                        const struct ip_subnet *route, const char *parent);

/* Starts hellos on INTERFACE, which is in SUBNET and leads to backends. They last as long as the
 * interface. */
void segments_add_backends(struct segments *segments, const struct interface *interface,
                           const struct ip_subnet *subnet);

/* Adds ADDRESS, such as a gateway, to the machines that this node asks by ARP or ND to test the
 * link of INDEX, if no known neighbour answers. Keeps the last four. Needs segments_add_route(). */
void segments_expect(struct segments *segments, int index, const struct ip *address);

/* Updates the segments' interfaces. Call it after the interfaces have changed. */
void segments_locate(struct segments *segments, const struct interfaces *interfaces);

/* Handles a FRAME that another machine has sent to INTERFACE, and answers a hello. True: the sender
 * is a daemon that answers again, or for the first time. */
bool segments_hear(struct segments *segments, const struct interface *interface,
                   const struct frame *frame, const struct outlet *outlet);

/* True: the machine with MAC runs lbtrafficd: it has sent a frame that nothing else sends. */
bool segments_know_daemon(const struct segments *segments, int interface, const struct mac *mac);

/* Returns the sender's state in the last private frame from MAC. NULL: MAC has sent none. */
const struct speaker *segments_find_speaker(const struct segments *segments, int interface,
                                            const struct mac *mac);

/* True: the daemon with MAC answers private frames. */
bool segments_reach_daemon(const struct segments *segments, int interface, const struct mac *mac);

/* True: the daemon with MAC doesn't hear this node: it sends frames, but answers no hello. */
bool segments_is_deaf(const struct segments *segments, int interface, const struct mac *mac);

/* Returns where this node (OWN) comes among its cluster's possible stand-ins for HOLDER_ID. */
struct line segments_get_line(const struct segments *segments, int interface, uint64_t holder_id,
                              const struct speaker *own);

/* True: another willing daemon of OWN's cluster answers on INTERFACE, and says that its default
 * gateway of FAMILY answers there. */
bool segments_reach_gateway(const struct segments *segments, int interface, int family,
                            const struct speaker *own);

/* A summary of the daemons that answer on any link. */
struct link_survey {
    uint64_t whole_revision; /* The revision of their newest bgp-routes record, or 0. */
    size_t n_daemons;        /* A daemon counts once for each link on which it answers. */
    size_t n_on_one_link;    /* The most daemons that answer on a single link. */
    bool has_confirmed;      /* The store confirms at least one of the daemons. */
    size_t n_isolated;       /* The links to backends on which this node is isolated. */
    /* The newest revision of the records among the daemons that are willing, aren't confirmed, and
     * have a usable backend for each checked address behind BGP. 0: there is no such daemon. */
    uint64_t serving_revision;
};

/* Summarizes the daemons whose records have HISTORY, which are those of one cluster. */
struct link_survey segments_survey(const struct segments *segments, uint64_t history);

/* True: nobody answered this node on INTERFACE from 2.5 s to 0.5 s ago. The last 0.5 s are left
 * out, so that a node that was cut off still has a low priority just after the link's repair. */
bool segments_is_isolated(const struct segments *segments, int interface);

/* Broadcasts a hello on each link now, so that all daemons learn this node's state at once. */
void segments_broadcast_hello(const struct segments *segments, const struct outlet *outlet);

/* Stores the leader's verdict on whether the link with NAME works. It expires unless it is
 * repeated. HINT is the address of another member's neighbour, for this node to ask, or NULL. */
void segments_judge(struct segments *segments, const char *name, enum split_status verdict,
                    const struct ip *hint);

/* Sends the due hellos and requests to neighbours. Call it in each turn. HAS_HEARD_ALL: for each
 * socket, whether no frame was lost since the last turn. True: a link's fault has changed. */
bool segments_turn(struct segments *segments, const bool has_heard_all[N_FRAME_SOCKETS],
                   const struct outlet *outlet);

/* True: since the last call, a silent daemon has answered again, or a link has come back. The node
 * should announce its addresses again, because another node may have stood in meanwhile. */
bool segments_take_reunion(struct segments *segments);

enum segment_fault segments_fault(const struct segments *segments, int interface);

/* True: the node has asked its neighbours on INTERFACE, and none has answered lately. */
bool segments_are_silent(const struct segments *segments, int interface);

/* True: this node is testing a link by ARP or ND, so other ARP should leave the rate limit to the
 * test. Ignores the tests of links already found silent, except that of INTERFACE. */
bool segments_are_asking(const struct segments *segments, int interface);

/* Writes the array "links" of a lease. */
void segments_write(const struct segments *segments, struct json_writer *w);

#endif
