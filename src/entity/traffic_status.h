/* traffic_status.h - the response to GET /internal/traffic/status, which `lbctl status --format json`
 * prints (doc/reference/status.md). A list may be cut; the number beside it counts all items. */
#ifndef LBSTATE_ENTITY_TRAFFIC_STATUS_H
#define LBSTATE_ENTITY_TRAFFIC_STATUS_H

#include "entity/traffic.h"
#include "entity/traffic_body.h"

//generate-database:mapper target traffic_status.mapper
//
//generate-database:mapper json -e held_address *
//generate-database:mapper json -e status_problem *
//generate-database:mapper json -e status_node id *
//generate-database:mapper json -e status_offer *
//generate-database:mapper json -e status_address *
//generate-database:mapper json -e status_staged *
//generate-database:mapper json -e status_target *
//generate-database:mapper json -e status_host *
//generate-database:mapper json -e status_backend *
//generate-database:mapper json -e status_marked *
//generate-database:mapper json -e status_database *
//generate-database:mapper json -e traffic_status *
//generate-database:mapper json -e status_summary versions=2.0 *

struct held_address {
    const char *project;
    const char *network;
    const char *address; //db: json=listen_address
};

enum problem_severity {
    PROBLEM_ERROR,   /* Clients fail. */
    PROBLEM_UNKNOWN, /* This member can't tell whether they do. */
    PROBLEM_WARNING, /* It doesn't keep clients from being served. */
};

#define PROBLEM_SEVERITIES (PROBLEM_WARNING + 1)

struct status_problem {
    enum problem_severity severity; //db: values=error,unknown,warning
    const char *code;
    const char *topic;
    const char *member; /* The first of MEMBERS, or "". */
    const char **members;
    size_t n_members;
    /* It concerns all addresses that these have on links. */
    const char **holders; //db: omitempty=yes
    size_t n_holders;
    int64_t n_addresses; //db: json=addresses
    struct held_address *places;
    size_t n_places;
    const char *backend; //db: omitempty=yes
    const char *cause;
    const char *remedy;
    int64_t since_s; //db: json=since omitempty=yes
};

/* A member of the cluster. A single server has the name "none". */
struct status_node {
    int64_t id;
    const char *name;
    bool evacuated;
    int64_t n_held; //db: json=held_addresses
    /* It serves addresses that the store has as stranded. */
    bool serves_stranded;   //db: omitempty=yes
    const char *stand_in;   //db: omitempty=yes
    bool health_unknown;    //db: omitempty=yes
    struct opt_bool online; //db: omitempty=yes
    /* Unset in a member's own view. */
    struct opt_bool leads; //db: omitempty=yes
    bool is_lease_known;   //db: json=no
    /* NULL: it is unknown, or no lbtrafficd runs. */
    const struct aged_lease *lease; //db: if=is_lease_known
};

struct status_offer {
    const char *member;
    const char *rank; /* "preferred" or "standby". */
};

struct status_address {
    struct held_address place; //db: embed=yes
    const char *member;        /* The holder, or "". */
    int64_t since_s;           //db: json=since
    bool stranded;
    bool floating;               //db: omitempty=yes
    const char *stand_in;        //db: omitempty=yes
    bool is_bgp;                 //db: json=no
    struct status_offer *offers; //db: if=is_bgp
    size_t n_offers;
};

struct status_staged {
    const char *project;
    const char *network;
    const char *kind;
    const char *address;
    const char *stage;
    const char *holder;
    const char *answered_by;
    /* Where another program has the address: on a member, or on another machine. */
    const char *member; //db: omitempty=yes
    struct opt_str mac; //db: omitempty=yes
};

struct status_target {
    struct held_address place; //db: embed=yes
    const struct traffic_target *target;
};

/* A backend host that has offline targets. */
struct status_host {
    int64_t n_load_balancers;   //db: json=load_balancers
    int64_t n_targets;          //db: json=targets
    int64_t n_ports;            //db: json=ports
    struct status_target first; //db: embed=yes
};

struct status_backend {
    const char *name;
    int64_t weight;
    const char *state;
    bool backup; //db: omitempty=yes
};

/* A backend whose state, weight or role isn't the default. */
struct status_marked {
    struct held_address place; //db: embed=yes
    const struct status_backend *backend;
};

struct status_database {
    int64_t size_bytes;
    int64_t limit_bytes;
    bool near_limit;
    bool full;
};

struct traffic_status {
    const char *member; /* That has answered. */
    bool own_view;      /* It isn't a confirmed leader. */
    /* The severity of the worst problem. */
    enum problem_severity verdict;   //db: values=unserved,unknown,served default=unknown
    struct status_problem *problems; /* The worst come first. */
    size_t n_problems;
    int64_t omitted_problems;
    int64_t served_addresses;
    int64_t unheld_addresses;
    int64_t unknown_addresses;
    int64_t offline_targets;
    int64_t offline_hosts;
    struct status_node *members;
    size_t n_members;
    struct status_address *addresses;
    size_t n_addresses;
    struct status_staged *staged;
    size_t n_staged;
    struct status_target *offline;
    size_t n_offline;
    struct status_host *offline_by_host;
    size_t n_offline_by_host;
    int64_t inactive_backends;
    struct status_marked *inactive;
    size_t n_inactive;
    int64_t weighted_backends;
    struct status_marked *weighted;
    size_t n_weighted;
    int64_t backup_backends;
    /* False: an earlier release has answered, which may lack the other two lists, too. */
    bool lists_backups;            //db: json=no
    struct status_marked *backups; //db: if=lists_backups
    size_t n_backups;
    const struct status_database *database;
};

/* The response to GET /2.0/status: those members of struct traffic_status that the API promises. */
struct status_summary {
    const char *member;
    bool own_view;
    enum problem_severity verdict; //db: values=unserved,unknown,served
    struct status_problem *problems;
    size_t n_problems;
    int64_t omitted_problems;
    int64_t unheld_addresses;
    int64_t unknown_addresses;
    int64_t offline_targets;
};

#endif
