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
#include "traffic/link/gateways.h"
#include "traffic/link/lookups.h"
#include "traffic/link/pings.h"
#include "traffic/link/segments.h"

#include <uv.h>

struct link;

struct link_options {
    uv_loop_t *loop;
    void *data;

    /* The link has them asked, until link_close(). Borrowed. NULL: no gateway is asked. */
    struct gateways *gateways;

    /* An interface, its carrier, its addresses or its fault have changed: results of the checks below may
     * differ now. */
    void (*on_interfaces)(void *data);

    /* Another lbtrafficd has the better right to the address of FRAME, and this node no longer
     * holds the address. Here and below, a public frame has the member's id too, if its sender is
     * known. */
    void (*on_yielded)(void *data, const struct frame *frame);

    /* link_inspect() has another result for ADDRESS. The callback may call no function of the
     * link. */
    void (*on_acd_changed)(void *data, const struct ip *address);

    /* Another lbtrafficd serves the address of FRAME, which may be any address. With FRAME_BLOCKED
     * that daemon says that it may not serve the address. With FRAME_HANDOVER it says that its
     * clients fail. Reports and choices come here, too. The callback may call link_release(). */
    void (*on_usage)(void *data, const struct frame *frame);

    /* Pings were sent, so silences may have grown. */
    void (*on_silence)(void *data);

    /* The held ADDRESS is about to be announced. The callback may call no function of the link. */
    void (*on_announcing)(void *data, const struct ip *address);

    /* The machine with MAC has taken ADDRESS, which is under ACD. True: that machine is a backend
     * of ADDRESS with direct return. The callback may call no function of the link. NULL: no
     * machine is such a backend. */
    bool (*is_backend)(void *data, const struct ip *address, const struct mac *mac);

    /* True: ADDRESS has a record. The callback may call no function of the link, and may be NULL. */
    bool (*is_listen_address)(void *data, const struct ip *address);

    /* The result of link_is_unverified() has changed for the held ADDRESS. The callback may call no
     * function of the link, and may be NULL. */
    void (*on_verification_changed)(void *data, const struct ip *address, bool is_unverified);
};

struct link_report {
    bool is_free;                 /* The node may use the address. Once true, this stays true. */
    char conflict[MAC_TEXT_SIZE]; /* A foreign machine that has the address; "": none. */
    char interface[INTERFACE_NAME_SIZE]; /* "": the address has no working interface. */
    enum segment_fault fault;            /* Of INTERFACE. */
};

/* ERROR_FORBIDDEN: the process lacks CAP_NET_RAW. ERROR_IO, ERROR_NO_MEMORY. */
MUST_CHECK int link_open(const struct link_options *options, struct link **ret_link,
                         struct error *error);
void link_close(struct link *link, void (*closed)(void *data), void *data);

/* PARENT is the name of an interface, here and below. NULL: the interface that has an address in
 * the same subnet. */

/* Checks that ROUTE has an interface that is up, has a carrier, forwards its family and isn't cut
 * off. The node sends hellos there, until link_forget_routes(). The errors are those of
 * interfaces_check(), and ERROR_NO_MEMORY. */
MUST_CHECK int link_check_route(struct link *link, const struct ip_subnet *route,
                                const char *parent, struct error *error);
void link_forget_routes(struct link *link);

/* A daemon that has fallen silent stays in the "links" of a lease for so much longer. */
void link_set_extra_failover_ms(struct link *link, unsigned extra_failover_ms);

/* Not every record needs the host's forwarding. link_check_route() doesn't demand it for an excused
 * family. */
void link_excuse_forwarding(struct link *link, bool for_ipv4, bool for_ipv6);

/* Returns what was excused for the route of ADDRESS, or NULL. PARENT may be "". */
const char *link_find_excused_fault(const struct link *link, const struct ip *address,
                                    const char *parent);

/* Checks only the interface, for a route whose addresses aren't on its link. ERROR_UNAVAILABLE. */
MUST_CHECK int link_check_interface(const struct link *link, const struct ip_subnet *route,
                                    const char *parent, struct error *error);

/* To be called after the kernel's routes have changed. They may choose between two interfaces. */
void link_note_routes(struct link *link);

/* The result is valid until link_close(), and always up to date. */
const struct interfaces *link_get_interfaces(const struct link *link);

/* For whole routes, which need only the hellos. The result is valid until link_close(). */
struct segments *link_get_segments(struct link *link);

/* Says whether the interface with INDEX, which leads to backends, is cut off. The node sends hellos
 * there from now on. False: out of memory. */
MUST_CHECK bool link_check_backends(struct link *link, int index, bool *ret_is_cut_off);

/* The first writes the array "links" of a lease. The second takes the leader's verdict on one link;
 * see segments_judge(). */
void link_write_segments(const struct link *link, struct json_writer *w);
void link_judge(struct link *link, const char *name, enum split_status verdict,
                const struct ip *hint);

/* Returns the working interface of ROUTE, or NULL. The result is valid until the loop goes on. */
const struct interface *link_find_interface(const struct link *link, const struct ip_subnet *route,
                                            const char *parent);

/* As link_find_interface(), for one address. PARENT may be "", too. */
const struct interface *link_find_place(const struct link *link, const struct ip *address,
                                        const char *parent);

/* See interfaces_locate() and interfaces_next(). The results are valid until the loop goes on. */
const struct interface *link_locate(const struct link *link, const struct ip_subnet *subnet,
                                    const char *parent);
const struct interface *link_next_interface(const struct link *link,
                                            const struct interface *previous);

/* See segments_expect(). */
void link_expect_neighbour(struct link *link, int index, const struct ip *address);

/* NULL: no interface has INDEX. The result is valid until the loop goes on. */
const struct interface *link_get_interface(const struct link *link, int index);

/* Returns this node's own address on the link of ADDRESS; see interfaces_find_own(). PARENT may be "". */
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

/* ADDRESS must be under ACD. */
void link_inspect(const struct link *link, const struct ip *address,
                  struct link_report *ret_report);

/* Gets the backends that take ADDRESS on the link, and returns their number. ADDRESS must be under
 * ACD. ON_ACD_CHANGED follows a change. */
size_t link_get_arp_backends(const struct link *link, const struct ip *address,
                             struct mac out[ARP_BACKENDS_MAX]);

/* Makes ADDRESS the next address that is probed. ADDRESS must be under ACD. */
void link_probe_soon(struct link *link, const struct ip *address);

/* Answers for ADDRESS from now on, whenever the address has an interface, and announces it several
 * times. A further call changes only the parent and IS_STAND_IN. */
void link_hold(struct link *link, const struct ip *address, const char *parent,
               struct claim_terms terms);

/* Does nothing unless ADDRESS is held. */
void link_release(struct link *link, const struct ip *address);

/* Announces ADDRESS once more, within about a second. Does nothing unless ADDRESS is held. */
void link_repeat(struct link *link, const struct ip *address);

/* True: the node doesn't answer neighbours for ADDRESS now, because another node may have the
 * address. */
bool link_is_unverified(struct link *link, const struct ip *address);

/* Sends a FRAME_HANDOVER on the interface with INDEX. False: the frame wasn't sent. None is sent
 * while the store confirms this node, because the leader then moves ADDRESS. See struct frame for
 * NEEDS_GATEWAY. */
bool link_request_handover(struct link *link, const struct ip *address, int index,
                           bool needs_gateway);

/* Sends a FRAME_FAILURE_REPORT on the interface with INDEX, if that exists and is Ethernet. */
void link_send_failure_report(struct link *link, const struct ip *address, int index,
                              uint8_t protocol, uint16_t port);

/* Sends a FRAME_ROUTER_REPORT with the address, port and minutes of REPORT. INTERFACE must be Ethernet. */
void link_send_router_report(struct link *link, const struct interface *interface,
                             const struct frame *report);

/* Sends a FRAME_SINGLE_TARGET on the interface with INDEX, if that exists and is Ethernet. */
void link_send_single_target(struct link *link, const struct ip *address, int index,
                             const struct single_target *choice);

/* The store confirms this node's addresses until UNTIL_US (monotonic). If they weren't confirmed
 * just before, they are announced again, because a neighbour may remember another holder. */
void link_confirm(struct link *link, uint64_t until_us);

/* Returns the last UNTIL_US, or 0. */
uint64_t link_get_confirmed_until_us(const struct link *link);

static inline bool link_is_confirmed(const struct link *link)
{
    return clock_monotonic_us() < link_get_confirmed_until_us(link);
}

/* Sets what private frames say of this node, except for IS_CONFIRMED and REACHES_GATEWAY. */
void link_set_speaker(struct link *link, const struct speaker *speaker);

/* Keeps asking for an address, to learn whether a member is alive. *PINGED is NULL at first; later
 * calls change the address. The link owns *PINGED. */
void link_observe(struct link *link, struct pinged **pinged, const struct ping_order *order);

/* Frees PINGED, which may be NULL. */
void link_unobserve(struct pinged *pinged);

/* Gets for how long this node has asked without an answer. Time in which the node couldn't ask
 * doesn't count. False: PINGED is NULL, or has no working interface. */
bool link_get_silence(const struct link *link, const struct pinged *pinged,
                      struct silence *ret_silence);

/* Returns when the member has last answered (monotonic). 0: never, or the member isn't observed. */
uint64_t link_get_heard_us(const struct link *link, uint64_t member_id);

/* Asks the link who has ADDRESS. LOOKUP's callback follows within 0.3 s of the request, never from this call, and
 * not after link_cancel_lookup() or link_close(). */
void link_look_up(struct link *link, struct lookup *lookup, const struct ip *address,
                  const char *parent);

/* LOOKUP must have been started. Does nothing after LOOKUP's callback. To be called before
 * link_close(). */
void link_cancel_lookup(struct lookup *lookup);

#endif
