/* segments.h - whom this node reaches through each interface: other daemons, and their neighbours.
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
    SEGMENT_SPLIT, /* A member isn't reached, and it is unknown whose link is at fault. */
    /* The neighbours are silent, and the link is split or no daemon is reached. */
    SEGMENT_DESERTED,
    SEGMENT_CUT_OFF, /* Another member is better connected. */
};

/* This node among the daemons that could stand in for a holder on a link. */
struct line {
    unsigned n_others; /* The daemons that answer and are willing, without the holder. */
    /* Those of N_OTHERS between the holder and this node, in the circle of member ids. */
    unsigned n_before;
    bool is_behind;   /* One of the others, or the holder, has newer records. */
    bool is_split;    /* The link has the fault SEGMENT_SPLIT. */
    bool is_isolated; /* See segments_is_isolated(). */
};

struct segments {
    unsigned extra_failover_ms; /* Set by the owner: see link_set_extra_failover_ms(). */
    /* Set by the owner. Gets the data of the outlet. NULL: no address is a listen address. */
    bool (*is_listen_address)(void *data, const struct ip *address);
    struct queue all; /* Private. */
};

void segments_init(struct segments *segments);
void segments_close(struct segments *segments);

/* Forgets the routes and addresses. The node sends hellos only on an interface with a route, an
 * address or backends. */
void segments_clear_routes(struct segments *segments);

/* Notes that the node answers for an address on INTERFACE, or needs hellos on that uplink. A
 * daemon without records knows no route. */
void segments_add_address(struct segments *segments, const struct interface *interface);

/* Notes that ROUTE with PARENT, which may be "", is on INTERFACE. False: out of memory. */
MUST_CHECK bool segments_add_route(struct segments *segments, const struct interface *interface,
                                   const struct ip_subnet *route, const char *parent);

/* Notes that INTERFACE, which is in SUBNET, leads to backends. The note lasts as long as the
 * interface. False: out of memory. */
MUST_CHECK bool segments_add_backends(struct segments *segments, const struct interface *interface,
                                      const struct ip_subnet *subnet);

/* Notes that a machine with ADDRESS, such as a gateway, should answer on the interface with INDEX.
 * The last four such machines are asked while no other machine answers. An interface without a
 * route is ignored. */
void segments_expect(struct segments *segments, int index, const struct ip *address);

/* The interfaces have changed. */
void segments_locate(struct segments *segments, const struct interfaces *interfaces);

/* FRAME is from another machine, and has arrived on INTERFACE. Answers a hello. True: the sender is
 * a daemon that answers again, or for the first time. */
bool segments_hear(struct segments *segments, const struct interface *interface,
                   const struct frame *frame, const struct outlet *outlet);

/* True: MAC has sent a frame that only lbtrafficd sends. */
bool segments_know_daemon(const struct segments *segments, int interface, const struct mac *mac);

/* Returns what the last private frame of MAC has said. NULL: MAC has sent no private frame. */
const struct speaker *segments_find_speaker(const struct segments *segments, int interface,
                                            const struct mac *mac);

/* True: the daemon with MAC answers private frames. */
bool segments_reach_daemon(const struct segments *segments, int interface, const struct mac *mac);

/* True: the daemon with MAC keeps sending private frames, but answers no hello. */
bool segments_is_deaf(const struct segments *segments, int interface, const struct mac *mac);

/* OWN is this node. Only daemons with its history count. */
struct line segments_get_line(const struct segments *segments, int interface, uint64_t holder_id,
                              const struct speaker *own);

/* True: another willing daemon with the history of OWN answers on INTERFACE, and says that its default
 * gateway of FAMILY answers there. */
bool segments_reach_gateway(const struct segments *segments, int interface, int family,
                            const struct speaker *own);

/* What all links say together. */
struct link_survey {
    uint64_t whole_revision; /* The highest of the daemons that answer, or 0. */
    size_t n_daemons;        /* That answer, once for each link. */
    bool has_confirmed;      /* The store confirms one of them. */
    size_t n_isolated;       /* Of the interfaces of segments_add_backends(). */
    /* The highest revision of the willing daemons that have backends and aren't confirmed, or 0. */
    uint64_t serving_revision;
};

/* Only the daemons with HISTORY count. */
struct link_survey segments_survey(const struct segments *segments, uint64_t history);

/* True: nobody has answered on INTERFACE for two seconds. The last half second doesn't count, so
 * after a repair the result still tells whose link was dead. */
bool segments_is_isolated(const struct segments *segments, int interface);

/* Sends a hello to all daemons at once, so that they learn what private frames say of this node. */
void segments_broadcast_hello(const struct segments *segments, const struct outlet *outlet);

/* Takes the leader's verdict on the link with that NAME. The verdict lapses unless it is repeated.
 * HINT is the address of another member's neighbour, or NULL. */
void segments_judge(struct segments *segments, const char *name, enum split_status verdict,
                    const struct ip *hint);

/* To be called every PINGS_INTERVAL_MS; see pings_tick(). True: a fault has changed. */
bool segments_turn(struct segments *segments, const bool has_heard_all[N_FRAME_SOCKETS],
                   const struct outlet *outlet);

/* True: a daemon has fallen silent, and since the last call it has returned, or some machine has been
 * the first to answer. That daemon may have stood in for this node meanwhile, and may never say so. */
bool segments_take_reunion(struct segments *segments);

enum segment_fault segments_fault(const struct segments *segments, int interface);

/* True: the node has asked its neighbours on INTERFACE, and none has answered lately. */
bool segments_are_silent(const struct segments *segments, int interface);

/* True: the node needs the pace to ask a neighbour. Otherwise some link will count as silent, or
 * the link of INTERFACE will stay silent. */
bool segments_are_asking(const struct segments *segments, int interface);

/* Writes the array "links" of a lease. */
void segments_write(const struct segments *segments, struct json_writer *w);

#endif
