/* traffic_world.h - stand-ins for the kernel, the link and the prober of lbtrafficd. They write what
 * they are told to a transcript, one line for each call. */
#ifndef LBSTATE_TEST_TRAFFIC_WORLD_H
#define LBSTATE_TEST_TRAFFIC_WORLD_H

#include "traffic/control/bgp/offers.h"
#include "traffic/control/health/target_routes.h"
#include "traffic/dataplane/firewall/host_readings.h"
#include "traffic/dataplane/forwarding/forwarding.h"
#include "traffic/link/link.h"
#include "traffic/net/addresses.h"
#include "traffic/net/subnet_routes.h"
#include "traffic/probes/prober.h"

#define WORLD_NODE_ADDRESS "192.0.2.11"

struct traffic_world {
    uint32_t recovery_ms; /* That the passes of the last new subscriber span. */
    /* Set by the test; NULL: none. */
    const char *adopted;
    const char *own_address;
    const char *route_fault;       /* Of all IPv4 routes. */
    bool lacks_interface;          /* That fault is a missing interface. */
    struct silence silence;        /* Of those that are observed without a parent, */
    bool pings_all;                /* IS_TAKEN of the last order. */
    struct silence parent_silence; /* and with one. */
    uint64_t heard_us;
    bool shows_acd; /* In the transcript. A new address is then blocked at first. */
    bool is_blocked;
    bool is_unverified;
    bool is_deaf;                   /* Each other daemon. */
    bool is_unreached;              /* The same. */
    struct placed_address floating; /* The one that the kernel has. The interface 0: none. */
    unsigned lifetime_s;            /* Its last one. */
    unsigned vouch_s;               /* The same. */
    bool can_mute;                  /* The kernel has those rules. */
    bool refuses_addresses;         /* The kernel. */
    bool lacks_ipv4;                /* The interface. */
    const char *listener;           /* The address of the only socket; "*": all. */
    struct host_readings readings;
    struct link_report report;
    unsigned n_losses;    /* Calls of forwarding_note_loss(). */
    bool has_bgp;         /* Otherwise an offer is an error. */
    uint32_t target_link; /* The index of the targets' interface; 0: they are on no link. */
    struct ip member;     /* The family 0 in these three: none. */
    struct ip gateway;
    struct ip bgp_neighbour;
    struct link_survey survey;
    bool avoids_dead_links; /* The route to each target. */

    struct buffer transcript;
    struct forwarding_options forwarding; /* The test calls the callbacks. */
    struct link_options link;
    void (*on_protected_addresses)(void *data);
    bool (*adopts_offer)(void *data, const struct exported_address *shown);
    struct held {
        struct ip address; /* The family 0: the place is free. */
        char parent[ROUTE_PARENT_SIZE];
        bool is_stand_in;
    } held[8]; /* By the link. */
    struct speaker speaker;
    uint64_t confirmed_until_us;
    struct pinged *pinged; /* A list of all that were observed. */
    enum offer_rank rank;  /* Of the latest offer. */
    uint64_t n_commits;
    int64_t last_tag;
    struct queue subscribers;
    struct service_routes *service_routes; /* The latest. */
};

extern struct traffic_world world;

struct ip world_ip(const char *text);

/* Gives the service of the last target_routes_set() the N_WAYS WAYS; NULL: the usual ones. */
void world_set_ways(const uint8_t *ways, size_t n_ways);

/* Gives each subscriber of TARGET the status, and the outcome that follows from REASON. */
void world_probe(const char *target, enum check_status status, const char *reason);
void world_fail(const char *target, enum probe_cause cause, const char *reason);

/* The link forgets ADDRESS. False: it hasn't held it. */
bool world_release(const struct ip *address);

#endif
