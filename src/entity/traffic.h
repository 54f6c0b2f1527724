/* traffic.h - the holder of a listen address, and the health of a load balancer's targets
 * (doc/development/traffic-protocol.md). Clients can only read them. */
#ifndef LBSTATE_ENTITY_TRAFFIC_H
#define LBSTATE_ENTITY_TRAFFIC_H

#include "mapper/entity.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

//generate-database:mapper target traffic.mapper
//
//generate-database:mapper stmt -e traffic_holder objects-by-ID table=traffic_holders
//generate-database:mapper stmt -e traffic_holder objects-by-NetworkID-and-ListenAddress
//generate-database:mapper stmt -e traffic_holder create-or-replace
//generate-database:mapper stmt -e traffic_holder delete-by-NetworkID-and-ListenAddress
//
//generate-database:mapper method -e traffic_holder GetMany
//generate-database:mapper method -e traffic_holder GetOne
//generate-database:mapper method -e traffic_holder CreateOrReplace
//generate-database:mapper method -e traffic_holder DeleteOne-by-NetworkID-and-ListenAddress
//
//generate-database:mapper json -e traffic_holder versions=2.0 *
//generate-database:mapper client -e traffic_holder holder kind=5 in=network calls=no
//
//generate-database:mapper stmt -e open_problem create table=traffic_problems metric=traffic_problem.create
//generate-database:mapper method -e open_problem Create
//
//generate-database:mapper json -e traffic_choice versions=2.0 *
//generate-database:mapper client -e traffic_choice health_choice
//
//generate-database:mapper json -e traffic_target versions=2.0 *
//generate-database:mapper client -e traffic_target health_target
//
//generate-database:mapper stmt -e traffic_health objects-by-ID table=traffic_health
//generate-database:mapper stmt -e traffic_health objects-by-NetworkID-and-ListenAddress
//generate-database:mapper stmt -e traffic_health create-or-replace
//generate-database:mapper stmt -e traffic_health delete-by-NetworkID-and-ListenAddress
//
//generate-database:mapper method -e traffic_health GetMany
//generate-database:mapper method -e traffic_health GetOne
//generate-database:mapper method -e traffic_health CreateOrReplace
//generate-database:mapper method -e traffic_health DeleteOne-by-NetworkID-and-ListenAddress
//
//generate-database:mapper json -e traffic_health versions=2.0 *
//generate-database:mapper client -e traffic_health health kind=6 in=network calls=no
//
//generate-database:mapper json -e checked_backend versions=2.0 *
//generate-database:mapper json -e health_summary versions=2.0 *

struct traffic_holder {
    int64_t id;
    int64_t network_id;         //db: primary=yes json=no
    const char *listen_address; //db: primary=yes json=no
    int64_t member_id;
    const char *member;
    int64_t since;
    /* The member is lost or can't serve the address, and no other one can take it. */
    bool stranded;
    int64_t revision; //db: readonly=yes
};

struct traffic_holder_filter {
    struct opt_i64 id;
    struct opt_i64 network_id;
    struct opt_str listen_address;
};

enum health_status {
    HEALTH_ONLINE,
    HEALTH_OFFLINE,
};

/* A port with traffic.balance=single that has chosen a target. */
struct traffic_choice {
    int64_t listen_port; //db: range=0..65535
    /* It rises with each choice for that port. */
    int64_t generation; //db: range=0..4294967295
};

struct traffic_target {
    const char *address;  //db: max=64
    const char *protocol; //db: max=3
    int64_t port;
    int64_t last_port;
    enum health_status status; //db: values=online,offline
    const char *reason;        //db: max=256
    int64_t since;
    /* The port in the keys of its check, as in tcp.443.healthcheck.type. 0: the general keys. */
    int64_t listen_port; //db: omitempty=yes range=0..65535
    /* It is offline only because it hasn't the role that its check asks for. That is no fault. */
    bool other_role; //db: omitempty=yes
    /* The code of REASON, such as "refused". "": it is online, or release 0.3.0 has stored it. */
    const char *cause;              //db: omitempty=yes max=32
    struct traffic_choice *choices; //db: omitempty=yes
    size_t n_choices;
    /* It is online, although its answers miss the default timeout. */
    bool late; //db: omitempty=yes
};

struct traffic_health {
    int64_t id;
    int64_t network_id;             //db: primary=yes json=no
    const char *listen_address;     //db: primary=yes json=no
    int64_t n_offline;              //db: json=no
    struct traffic_target *targets; //db: marshal=json
    size_t n_targets;
    const char **drained; //db: marshal=json
    size_t n_drained;
    int64_t record_revision;
    int64_t revision; //db: readonly=yes
};

struct traffic_health_filter {
    struct opt_i64 id;
    struct opt_i64 network_id;
    struct opt_str listen_address;
};

struct checked_backend {
    const char *name;
    const char *status; /* A word of backend_health_word(). */
    /* No target is offline, but none has the role that its check asks for. */
    bool other_role; //db: omitempty=yes
};

/* The response to GET .../load-balancers/ADDRESS/health of /2.0. */
struct health_summary {
    bool served;        /* By lbtrafficd. Otherwise nobody checks the backends. */
    const char *member; /* This and the next are those of the holder; "": there is none. */
    bool stranded;
    struct checked_backend *backends;
    size_t n_backends;
    /* The rest is that of the stored health; empty or 0 if there is none. */
    struct traffic_target *targets;
    size_t n_targets;
    const char **drained;
    size_t n_drained;
    int64_t record_revision;
};

/* A problem of the status that has begun and not ended. traffic.sql reads and deletes it, also if an
 * administrator's SQL has given it values of other types. */
struct open_problem {
    const char *subject; //db: primary=yes
    int64_t since_s;     //db: sql=traffic_problems.since
    const char *record;  /* What the history shows of it, as JSON, or "". */
};

#endif
