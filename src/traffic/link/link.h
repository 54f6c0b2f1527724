/* link.h - this node on its Ethernet links. The module answers for the addresses that the node
 * holds, announces them, and listens for other holders (doc/development/traffic-protocol.md). It
 * follows the changes of the interfaces by itself. All functions and callbacks run on the loop. */
#ifndef LBSTATE_TRAFFIC_LINK_H
#define LBSTATE_TRAFFIC_LINK_H

#include "base/clock.h"
#include "base/error.h"
#include "rules/ip.h"
#include "traffic/link/arp_backends.h"
#include "traffic/link/claims.h"
#include "traffic/link/conflicts.h"
#include "traffic/link/gateways.h"
#include "traffic/link/lookups.h"
#include "traffic/link/pings.h"
#include "traffic/link/segments.h"

#include <uv.h>

struct link;

struct link_options {
    uv_loop_t *loop;
    void *data;

    /* The link checks these gateways in each turn. Borrowed until link_close(). NULL: no checks. */
    struct gateways *gateways;

    /* Called when an interface, its carrier, its addresses or its fault have changed.
     * link_check_*() may have other results now. */
    void (*on_interfaces)(void *data);

    /* Called when this node has yielded the address of FRAME to a daemon with a better claim. Here
     * and in on_usage(), even ARP and ND frames have speaker.member_id if the sender is known. */
    void (*on_yielded)(void *data, const struct frame *frame);

    /* Called when link_inspect() changes for ADDRESS. The callback may call no link function. */
    void (*on_acd_changed)(void *data, const struct ip *address);

    /* Called when FRAME shows that another daemon serves an address, held here or not. Also called
     * for FRAME_BLOCKED, FRAME_HANDOVER, FRAME_*_REPORT, FRAME_SINGLE_TARGET and a private
     * FRAME_CHALLENGE. The callback may call link_release(). */
    void (*on_usage)(void *data, const struct frame *frame);

    /* Called after each round of pings, because link_get_silence() may have grown. */
    void (*on_silence)(void *data);

    /* Called when a silent daemon answers again, or a link comes back. May be NULL. */
    void (*on_reunion)(void *data);

    /* Called for each private frame of another daemon. May be NULL. */
    void (*on_member)(void *data, uint64_t member_id, int interface);

    /* Called just before ADDRESS is announced. The callback may call no link function. */
    void (*on_announcing)(void *data, const struct ip *address);

    /* True: the machine with MAC, which uses ADDRESS on the link, is a backend of ADDRESS with
     * direct return. The callback may call no link function. NULL: no machine is such a backend. */
    bool (*is_backend)(void *data, const struct ip *address, const struct mac *mac);

    /* True: ADDRESS has a record. The callback may call no link function, and may be NULL. */
    bool (*is_listen_address)(void *data, const struct ip *address);

    /* Called when link_is_unverified() changes for the held ADDRESS. The callback may call no link
     * function, and may be NULL. */
    void (*on_verification_changed)(void *data, const struct ip *address, bool is_unverified);
};

struct link_report {
    bool is_free;                        /* The node may use the address (struct acd). */
    uint64_t free_since_us;              /* Since then, if IS_FREE. */
    char conflict[MAC_TEXT_SIZE];        /* The MAC of a foreign machine with the address, or "". */
    char interface[INTERFACE_NAME_SIZE]; /* "": the address has no working interface. */
    enum segment_fault fault;            /* The fault of the link behind INTERFACE. */
};

/* Opens the sockets. ERROR_FORBIDDEN: no CAP_NET_RAW. ERROR_IO, ERROR_NO_MEMORY: a call failed. */
MUST_CHECK int link_open(const struct link_options *options, struct link **ret_link,
                         struct error *error);

/* The loop must run afterwards, to free the memory. */
void link_close(struct link *link);

/* In the functions below, PARENT is the name of an interface. If it is "", the interface is the
 * one that has an address in the same subnet. */

/* Checks that ROUTE has an interface that is up, has a carrier, forwards its family, and lacks the
 * fault SEGMENT_CUT_OFF. The node sends hellos there, until segments_clear_routes(). The errors are
 * those of interfaces_check(). */
MUST_CHECK int link_check_route(struct link *link, const struct ip_subnet *route,
                                const char *parent, struct error *error);

/* A lease lists the daemons that have answered a hello within FAILOVER_SILENT_MS plus this time. */
void link_set_extra_failover_ms(struct link *link, unsigned extra_failover_ms);

/* Says for which families link_check_route() accepts an interface on which the kernel's IP
 * forwarding is off. Some records don't need it. */
void link_excuse_forwarding(struct link *link, bool for_ipv4, bool for_ipv6);

/* Returns a message if IP forwarding is off on the interface of ADDRESS, and the node accepts that
 * (link_excuse_forwarding()). Otherwise returns NULL. */
const char *link_find_excused_fault(const struct link *link, const struct ip *address,
                                    const char *parent);

/* Checks that ROUTE, which is on no shared link, has a working interface. Unlike link_check_route(),
 * it starts no hellos. The errors are those of interfaces_check(). */
MUST_CHECK int link_check_interface(const struct link *link, const struct ip_subnet *route,
                                    const char *parent, struct error *error);

/* Call it when the kernel's routes change: they choose among interfaces in the same subnet. */
void link_note_routes(struct link *link);

/* Returns the node's interfaces. The result is valid until link_close(), and always up to date. */
const struct interfaces *link_get_interfaces(const struct link *link);

/* Returns what is known of the other daemons on each link. Valid until link_close(). */
struct segments *link_get_segments(struct link *link);

/* Starts hellos on the interface with INDEX, which leads to backends. True: its link has the fault
 * SEGMENT_CUT_OFF. */
bool link_check_backends(struct link *link, int index);

/* Returns the working interface of ADDRESS, or NULL. The result is valid until the loop goes on. */
const struct interface *link_find_place(const struct link *link, const struct ip *address,
                                        const char *parent);

/* See interfaces_locate(). The result is valid until the loop goes on. */
const struct interface *link_locate(const struct link *link, const struct ip_subnet *subnet,
                                    const char *parent);

/* Returns the interface with INDEX, or NULL. The result is valid until the loop goes on. */
const struct interface *link_get_interface(const struct link *link, int index);

/* Returns this node's address on the link of ADDRESS (interfaces_find_own()). */
struct ip link_find_own_address(const struct link *link, const struct ip *address,
                                const char *parent);

/* True: ADDRESS is on an interface of this machine, and not as a floating address. */
bool link_is_own_address(const struct link *link, const struct ip *address);

/* True: ADDRESS is on the loopback interface, and on no other interface. */
bool link_is_on_loopback(const struct link *link, const struct ip *address);

/* Starts address conflict detection (ACD): watches for foreign machines that have ADDRESS. With
 * IS_NEW the address isn't free before a probe of 0.2 s has found no such machine. A further call
 * changes only the parent. */
void link_start_acd(struct link *link, const struct ip *address, const char *parent, bool is_new);
void link_stop_acd(struct link *link, const struct ip *address);

/* Sets the TERMS of ADDRESS, which must be under ACD. The link stops answering for an address as
 * soon as that gives way to a machine, without waiting for link_release(). */
void link_set_acd_terms(struct link *link, const struct ip *address, struct acd_terms terms);

/* Gets the result of conflict detection for ADDRESS. Call link_start_acd() first. */
void link_inspect(const struct link *link, const struct ip *address,
                  struct link_report *ret_report);

/* Gets the backends that wrongly answer ARP or ND for ADDRESS, and returns their number. ADDRESS
 * must be under ACD. ON_ACD_CHANGED is called when the list changes. */
size_t link_get_arp_backends(const struct link *link, const struct ip *address,
                             struct mac out[ARP_BACKENDS_MAX]);

/* Makes ADDRESS the next one to be probed for conflicts. It must be under link_start_acd(). */
void link_probe_soon(struct link *link, const struct ip *address);

/* Answers for ADDRESS from now on, whenever the address has an interface, and announces it several
 * times. A further call changes only PARENT and terms.is_stand_in. */
void link_hold(struct link *link, const struct ip *address, const char *parent,
               struct claim_terms terms);

/* Stops answering for ADDRESS. Does nothing unless ADDRESS is held. */
void link_release(struct link *link, const struct ip *address);

/* Announces ADDRESS once more, within about a second. Does nothing unless ADDRESS is held. */
void link_repeat(struct link *link, const struct ip *address);

/* True: the node doesn't answer neighbours for ADDRESS now, because another node may have it. */
bool link_is_unverified(struct link *link, const struct ip *address);

/* Asks the other daemons on the interface with INDEX to take ADDRESS. False: no frame was sent. A
 * confirmed node sends none: it reaches the leader, so the leader can move ADDRESS instead.
 * NEEDS_GATEWAY: only a node that reaches its gateway should take ADDRESS. */
bool link_request_handover(struct link *link, const struct ip *address, int index,
                           bool needs_gateway);

/* Sends REPORT, a FRAME_*_REPORT or FRAME_SINGLE_TARGET, on the interface with INDEX, if that exists
 * and is Ethernet. */
void link_send_report(struct link *link, int index, const struct frame *report);

/* Call it when the leader has confirmed this node's addresses until UNTIL_US (monotonic). After a
 * gap in the confirmations they are announced again: a neighbour may remember another holder. */
void link_confirm(struct link *link, uint64_t until_us);

/* Returns until when the store confirms this node's addresses (monotonic), or 0 if it never has. */
uint64_t link_get_confirmed_until_us(const struct link *link);

static inline bool link_is_confirmed(const struct link *link)
{
    return clock_monotonic_us() < link_get_confirmed_until_us(link);
}

/* Sets the node's state for its private frames. The link adds IS_CONFIRMED and REACHES_GATEWAY. */
void link_set_speaker(struct link *link, const struct speaker *speaker);

/* Pings ORDER's address regularly, to learn whether its holder is alive. *PINGED is NULL in the
 * first call, which sets it. Later calls update it from ORDER. The link owns *PINGED, until pings_remove(). */
void link_observe(struct link *link, struct pinged **pinged, const struct ping_order *order);

/* Gets for how long the pings have gone unanswered. Time in which the node couldn't send them
 * doesn't count. False: PINGED is NULL, or has no working interface. */
bool link_get_silence(const struct link *link, const struct pinged *pinged,
                      struct silence *ret_silence);

/* Returns when the member has last answered (monotonic). 0: never, or the member isn't observed. */
uint64_t link_get_heard_us(const struct link *link, uint64_t member_id);

/* Asks the link who has ADDRESS. LOOKUP's callback follows within 0.3 s of the request, never from
 * this call, and not after link_cancel_lookup() or link_close(). */
void link_look_up(struct link *link, struct lookup *lookup, const struct ip *address,
                  const char *parent);

/* Cancels a started LOOKUP. Does nothing after its callback. Call it before link_close(). */
void link_cancel_lookup(struct lookup *lookup);

#endif
