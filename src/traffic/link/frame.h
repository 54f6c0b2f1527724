/* frame.h - ARP, IPv6 neighbour discovery, echoes and the private frames of lbtrafficd as one kind
 * of message (doc/development/traffic-protocol.md). Pure functions. */
#ifndef LBSTATE_TRAFFIC_FRAME_H
#define LBSTATE_TRAFFIC_FRAME_H

#include "rules/ip.h"
#include "traffic/net/mac.h"
#include "traffic/net/single_target.h"

#define FRAME_SIZE_MAX 101 /* Of the frames that frame_write() makes. */

/* In ARP and neighbour discovery, pings, challenges and probes are ordinary requests. They have a
 * mark in a field that other software ignores: the target hardware address, or a nonce option. */
enum frame_kind {
    FRAME_REQUEST,   /* A neighbour asks who has the address. Never private. */
    FRAME_PING,      /* A member asks whether the holder's daemon is alive. */
    FRAME_CHALLENGE, /* A holder that isn't confirmed asks whether there is another holder. */
    FRAME_PROBE,     /* A holder asks whether a foreign machine has the address. Never private. */
    FRAME_CLAIM,     /* An answer or an announcement: the sender has the address. */

    /* Only private. */
    FRAME_BLOCKED,        /* The address is assigned to the sender, which may not use it. */
    FRAME_HANDOVER,       /* The sender's clients fail, and it asks for a successor. */
    FRAME_FAILURE_REPORT, /* The sender's self-test of the address fails, and no RPC tells that. */
    FRAME_ROUTER_REPORT,  /* The router has brought routed clients of the address to a holder. */
    FRAME_SINGLE_TARGET,  /* The target that the sender knows for a port of the address. */
    FRAME_HELLO,          /* Asks daemons whether they hear the sender. Has no address. */
    FRAME_HELLO_REPLY,    /* The answer to a hello. Has no address. */

    /* ICMP. A reply has only an address. */
    FRAME_ECHO_REQUEST, /* Asks the kernel of the receiver. */
    FRAME_ECHO_REPLY,
};

/* How good a daemon's right to an address is. Of two daemons that have the address, the daemon with
 * the lower priority yields. */
enum claim_priority {
    PRIORITY_UNVERIFIED_STAND_IN, /* These two haven't answered a neighbour yet. */
    PRIORITY_UNVERIFIED_HOLDER,
    PRIORITY_ISOLATED_STAND_IN, /* Nobody has answered these two on the link lately. */
    PRIORITY_ISOLATED_HOLDER,
    PRIORITY_STAND_IN,
    PRIORITY_HOLDER,
    PRIORITY_PULLED, /* A stand-in that has an address to which the claimed one is tied. */
    PRIORITY_CONFIRMED,
};

/* What each private frame says of its sender. Clusters may share a link, so ids and revisions mean
 * something only within one history. */
struct speaker {
    uint64_t history;        /* A hash of its records' history. 0: the sender has no records. */
    uint64_t member_id;      /* 0: unknown. */
    uint64_t revision;       /* Of the sender's records. */
    uint64_t whole_revision; /* Of its newest record with bgp-routes. 0: it knows none. */
    bool is_failing;         /* Clients of one of the sender's addresses fail. */
    bool is_willing;         /* The sender would stand in for a holder. */
    bool is_stopping;        /* The sender expects to be back soon. */
    bool is_confirmed;       /* By the store. */
    bool has_backends;       /* It offers each checked address, with a usable backend. */
    bool reaches_gateway
        [2]; /* Its default gateway answers on the frame's link, for IPv4 and IPv6. */
};

struct frame {
    enum frame_kind kind;
    struct ip address; /* What is asked for, or claimed. */
    /* Who asks, or who is answered; of the same family. All zeros: a machine without an address. */
    struct ip asker;
    struct mac sender;
    bool is_unicast;        /* A claim that isn't unicast is an announcement, and has no asker. */
    struct mac receiver;    /* Only if IS_UNICAST. */
    bool is_private;        /* The frame has FRAME_PRIVATE_TYPE, and no asker. */
    bool is_by_proxy;       /* A claim in IPv6 that gives way to any other. Only parsed. */
    bool is_router;         /* A claim in IPv6 of a node that forwards. Only written. */
    struct speaker speaker; /* Only private. */
    enum claim_priority priority; /* Only in a private claim or challenge. */
    bool needs_gateway; /* In a hand-over: only a successor that reaches its gateway would help. */
    uint8_t protocol;   /* This and the next only in the two reports. 0: it concerns no port. */
    uint16_t port;
    uint16_t minutes;            /* For so long a router report counts. */
    struct single_target choice; /* Only in FRAME_SINGLE_TARGET. */
};

/* Parses an Ethernet frame without a VLAN tag. False: the frame is of another kind, or invalid. */
bool frame_parse(const uint8_t *data, size_t size, struct frame *ret_frame);

/* Parses what a raw socket has got from SOURCE: an IPv4 packet, or an ICMPv6 message. False: DATA
 * isn't the reply to a FRAME_ECHO_REQUEST. */
bool frame_parse_echo(const uint8_t *data, size_t size, const struct ip *source,
                      struct frame *ret_frame);

/* Returns the size. */
size_t frame_write(const struct frame *frame, uint8_t out[FRAME_SIZE_MAX]);

/* Returns the answer of the interface with the address OWN to REQUEST. */
struct frame frame_answer(const struct frame *request, const struct mac *own);

/* True: the frame says from which address it comes. */
bool frame_has_asker(const struct frame *frame);

/* Returns the solicited-node group, to which requests for the IPv6 ADDRESS are sent. */
struct ip frame_group_of(const struct ip *address);

#endif
