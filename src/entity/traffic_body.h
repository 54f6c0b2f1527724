/* traffic_body.h - the body of a lease (doc/development/traffic-protocol.md). rules/traffic/traffic_body.h
 * reads it.
 *
 * The metadata of the response has:
 *     member_id, member  the sender's member
 *     revision           that the sender's watch must reach before the lease confirms it
 *     level              what every member understands
 *     evacuated
 *     members            the number of members
 *     serving            the ids of those whose leases are fresh, and have the phase `serving`
 *     member_addresses   the IP addresses of all members, which the sender must not take
 *     member_ports       the cluster port at each of those addresses
 *     links              "name", "verdict" and "hint" of each link that is split (rules/traffic/split.h) */
#ifndef LBSTATE_ENTITY_TRAFFIC_BODY_H
#define LBSTATE_ENTITY_TRAFFIC_BODY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

//generate-database:mapper target traffic_body.mapper
//
//generate-database:mapper json -e lease_refusal *
//generate-database:mapper json -e lease_silence *
//generate-database:mapper json -e lease_stand_in *
//generate-database:mapper json -e lease_behind *
//generate-database:mapper json -e lease_staged *
//generate-database:mapper json -e lease_finding *
//generate-database:mapper json -e lease_link *
//generate-database:mapper json -e lease_offer_route *
//generate-database:mapper json -e lease_offer *
//generate-database:mapper json -e lease_body *
//generate-database:mapper json -e aged_lease *

/* What an lbtrafficd understands. Release 0.6.0 has the level 4, and lacks rules/keys/additions.h. A
 * daemon below LEASE_LEVEL_MIN may misread any record. */
#define LEASE_LEVEL     5
#define LEASE_LEVEL_MIN 4

enum lease_phase {
    LEASE_STARTING, /* It keeps its addresses, but takes no others. Also while it has no watch. */
    LEASE_SERVING,
    LEASE_STOPPING, /* It expects to be back soon. */
    LEASE_LEAVING,  /* It gives them up: its machine shuts down, or its rules are removed. */
};

struct lease_refusal {
    const char *address; //db: max=64
    /* A name of rules/traffic/refusal.h, or of a later release. */
    const char *code;   //db: max=48 omitempty=yes
    const char *reason; //db: max=1024
    bool by_check;      /* Only the check of a floating address' service speaks against it. */
    /* That service has another role. */
    bool other_role; //db: omitempty=yes
};

/* For how long another holder hasn't answered the sender's pings. */
struct lease_silence {
    int64_t member_id;
    int64_t silent_ms;
    /* Negative: the silence of its kernel would mean nothing. */
    int64_t kernel_silent_ms; //db: default=-1
    /* 1: its last answer has said that its clients fail; 0: that they don't. */
    int64_t failing; //db: default=-1
    /* Its lbtrafficd has said on the link that it stops, and expects to be back soon. */
    bool stopping; //db: omitempty=yes
};

/* A member that has addresses of a holder: the sender, or one that it hears. */
struct lease_stand_in {
    int64_t holder_id;
    int64_t member_id;
    int64_t addresses; /* For which it answers. */
    bool failing;      /* It isn't the sender, and says that its clients fail. */
};

/* A holder whose open connections the sender should have copied, and hasn't yet or hasn't lately. */
struct lease_behind {
    int64_t member_id; /* 0: any, because the sender hasn't read the records yet. */
};

#define LEASE_STAGED_MAX 1024

enum lease_answerer {
    ANSWERER_LOCAL,   /* Another program, which has the address on an interface of the sender. */
    ANSWERER_FOREIGN, /* Another machine. */
    ANSWERER_LBSTATE, /* The sender. */
    ANSWERER_NOBODY,
};

/* Who answers for a staged address. Only a node that should have it knows more than `local`. */
struct lease_staged {
    const char *address;             //db: max=64
    enum lease_answerer answered_by; //db: values=local,foreign,lbstate,nobody
    /* Of a foreign machine. */
    const char *mac; //db: max=17 omitempty=yes
    /* For how long no other program or machine has had the address. */
    int64_t free_ms; //db: default=0
};

enum lease_neighbours {
    NEIGHBOURS_UNASKED,
    NEIGHBOURS_NONE, /* The node knows of none. */
    NEIGHBOURS_SILENT,
    NEIGHBOURS_ANSWERING,
};

/* Whom a node reaches through one interface. The leader only compares the texts. */
struct lease_link {
    /* Its first route. Without one, "backends" and its subnet. */
    const char *name; //db: max=128
    const char *mac;  //db: max=17
    /* The MAC addresses of the daemons that answer. */
    const char **heard; //db: max=64
    size_t n_heard;
    enum lease_neighbours neighbours; //db: values=unasked,none,silent,answering
    /* The address of one of them, which the other members may ask, too. "": none. */
    const char *hint; //db: max=64
};

enum finding_severity {
    FINDING_WARNING,  /* Clients are served, as far as the node knows. */
    FINDING_UNSERVED, /* Clients fail, and another holder wouldn't help. */
    FINDING_UNFIT,    /* Clients fail if this node holds the address. */
};

#define FINDING_SEVERITIES (FINDING_UNFIT + 1)

struct lease_finding {
    /* "": it concerns all addresses. */
    const char *address; //db: max=64
    /* Names of rules/traffic/finding.h, or of a later release. */
    const char *code;               //db: max=48 omitempty=yes
    const char *topic;              //db: max=48
    enum finding_severity severity; //db: values=warning,unserved,unfit
    const char *cause;              //db: max=400
    const char *remedy;             //db: max=400
    /* The address of the backend that CAUSE names. */
    const char *backend; //db: max=64 omitempty=yes
    /* The node serves the address in place of its holder. */
    bool stands_in;
    /* Further addresses with this cause, of which no finding has fit into the lease. */
    int64_t more; //db: omitempty=yes range=0..1000000000
};

enum offer_rank {
    OFFER_NONE,
    OFFER_STANDBY,   /* On lbstate1. */
    OFFER_PREFERRED, /* On lbstate0. */
};

/* Over which family a node has BGP sessions, compared with that of a route. */
enum offer_sessions {
    SESSIONS_OWN,    /* Over the same, or the node doesn't say. */
    SESSIONS_OTHER,  /* Only over the other one. Such a session may carry both families. */
    SESSIONS_LOST,   /* The same, but this run of lbtrafficd has seen one over the same family. */
    SESSIONS_PROVEN, /* One of these two, and a self-test or a client has got through meanwhile. */
};

/* A route of a network with traffic.announce=bgp. */
struct lease_offer_route {
    const char *route; //db: max=64
    /* Why no router learns of its addresses from this node. "": nothing is known. */
    const char *fault;  //db: max=1024
    const char *remedy; //db: max=400
    /* It is offered as a whole, with RANK. */
    bool is_whole;
    enum offer_rank rank;         //db: values=none,standby,preferred
    enum offer_sessions sessions; //db: values=own,other,lost,proven
};

struct lease_offer {
    const char *address;  //db: max=64
    enum offer_rank rank; //db: values=none,standby,preferred
};

/* Readers pass over what they don't know. */
struct lease_body {
    enum lease_phase phase; //db: values=starting,serving,stopping,leaving
    /* Those for which the node has a working interface. */
    const char **routes; //db: max=1024
    size_t n_routes;
    /* Why it can serve no address at all. "": it can. */
    const char *failure;           //db: max=1024
    struct lease_refusal *refused; //db: max=256
    size_t n_refused;
    struct lease_silence *heard; //db: max=64
    size_t n_heard;
    /* Another member holds addresses of a network with traffic.announce=notify, where nobody can
     * hear it. */
    bool has_unlinked_holder; //db: omitempty=yes
    int64_t level;
    /* Of the records that the lease is about. 0: the sender hasn't said it. */
    int64_t revision; //db: omitempty=yes
    /* What their highest traffic.failover_ms has above the default. The leader takes it off each
     * silence in HEARD. */
    int64_t patience_ms;              //db: omitempty=yes
    struct lease_stand_in *stand_ins; //db: max=64
    size_t n_stand_ins;
    struct lease_link *links; //db: max=256
    size_t n_links;
    struct lease_finding *findings; //db: max=256
    size_t n_findings;
    /* Findings of the severity unfit didn't fit into the lease. Those of the next member don't count. */
    bool omits_unfit;
    /* The routes of the addresses whose unfit findings of the topic `router` didn't fit. */
    const char **omitted_gateway_routes; //db: max=1024 omitempty=yes
    size_t n_omitted_gateway_routes;
    /* Its own addresses with a finding above a warning that FINDINGS neither name nor count. */
    int64_t more_failing; //db: omitempty=yes range=0..1000000000
    /* How many of its addresses the node answers for, leaves to another program because they are
     * staged, or has yielded to a machine that isn't in STAND_INS. -1: it doesn't say. */
    int64_t answered;                   //db: default=-1
    struct lease_behind *copies_behind; //db: max=64 omitempty=yes
    size_t n_copies_behind;
    /* The node will answer for an address as soon as its kernel has the flows and the rules. */
    bool taking; //db: omitempty=yes
    /* At most LEASE_STAGED_MAX. */
    struct lease_staged *staged; //db: max=1024 omitempty=yes
    size_t n_staged;

    /* Only with a network that has BGP. The addresses of these routes have their usual ranks
     * (rules/traffic/offer.h), but for the exceptions. */
    struct lease_offer_route *offer_routes; //db: max=1024
    size_t n_offer_routes;
    bool offers_only_held;                /* The node is evacuated or leaving. */
    bool offers_stale;                    /* No leader has confirmed it for a while. */
    struct lease_offer *offer_exceptions; //db: max=256
    size_t n_offer_exceptions;
    bool omits_exceptions; /* So the ranks of the other addresses are unknown. */
};

/* A lease as lbstated shows it to other members and to lbctl. */
struct aged_lease {
    struct lease_body body; //db: embed=yes
    int64_t age_ms;
    bool fresh;
};

#endif
