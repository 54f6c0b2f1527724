/* network_frontend.h - frontends: records that listen on an address of a network's uplink. A load
 * balancer sends connections to backends, a forward to addresses in the network. A floating address
 * leaves them to the services of its holder. The fields of version 1.0 are those of Incus. */
#ifndef LBSTATE_ENTITY_NETWORK_FRONTEND_H
#define LBSTATE_ENTITY_NETWORK_FRONTEND_H

#include "base/string_map.h"
#include "mapper/entity.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

//generate-database:mapper target network_frontend.mapper
//
//generate-database:mapper json -e network_load_balancer_backend versions=1.0,2.0 *
//generate-database:mapper json -e network_load_balancer_port versions=1.0,2.0 *
//generate-database:mapper json -e network_forward_port versions=1.0,2.0 *
//generate-database:mapper json -e backend_resource versions=2.0 * ports revision
//generate-database:mapper client -e network_load_balancer_backend backend fields=7
//generate-database:mapper client -e network_load_balancer_port load_balancer_port fields=4
//generate-database:mapper client -e backend_resource backend struct=backend_resource kind=8 in=load_balancer optional=ports fields=9
//generate-database:mapper client -e network_forward_port forward_port fields=6
//
//generate-database:mapper stmt -e network_load_balancer objects table=networks_load_balancers scan=allowed
//generate-database:mapper stmt -e network_load_balancer objects-by-ID
//generate-database:mapper stmt -e network_load_balancer objects-by-NetworkID
//generate-database:mapper stmt -e network_load_balancer objects-by-NetworkID-and-ListenAddress
//generate-database:mapper stmt -e network_load_balancer names-by-NetworkID
//generate-database:mapper stmt -e network_load_balancer id
//generate-database:mapper stmt -e network_load_balancer create
//generate-database:mapper stmt -e network_load_balancer update
//generate-database:mapper stmt -e network_load_balancer delete-by-NetworkID-and-ListenAddress
//generate-database:mapper stmt -e network_load_balancer delete-by-NetworkID
//
//generate-database:mapper method -e network_load_balancer GetMany
//generate-database:mapper method -e network_load_balancer GetOne
//generate-database:mapper method -e network_load_balancer GetNames-by-NetworkID
//generate-database:mapper method -e network_load_balancer ID
//generate-database:mapper method -e network_load_balancer Exists
//generate-database:mapper method -e network_load_balancer Create
//generate-database:mapper method -e network_load_balancer Update
//generate-database:mapper method -e network_load_balancer DeleteOne-by-NetworkID-and-ListenAddress
//generate-database:mapper method -e network_load_balancer DeleteMany-by-NetworkID
//
//generate-database:mapper json -e network_load_balancer versions=1.0,2.0 first-2.0=listen_address description config backends ports *
//generate-database:mapper client -e network_load_balancer load_balancer kind=3 in=network ignored=location fields=7
//
//generate-database:mapper stmt -e network_forward objects-by-NetworkID table=networks_forwards
//generate-database:mapper stmt -e network_forward objects-by-ID
//generate-database:mapper stmt -e network_forward objects-by-NetworkID-and-ListenAddress
//generate-database:mapper stmt -e network_forward names-by-NetworkID
//generate-database:mapper stmt -e network_forward id
//generate-database:mapper stmt -e network_forward create
//generate-database:mapper stmt -e network_forward update
//generate-database:mapper stmt -e network_forward delete-by-NetworkID-and-ListenAddress
//
//generate-database:mapper method -e network_forward GetMany
//generate-database:mapper method -e network_forward GetOne
//generate-database:mapper method -e network_forward GetNames-by-NetworkID
//generate-database:mapper method -e network_forward Exists
//generate-database:mapper method -e network_forward Create
//generate-database:mapper method -e network_forward Update
//generate-database:mapper method -e network_forward DeleteOne-by-NetworkID-and-ListenAddress
//
//generate-database:mapper json -e network_forward versions=1.0,2.0 first-2.0=listen_address description config ports *
//generate-database:mapper client -e network_forward forward kind=4 in=network ignored=location fields=6
//
//generate-database:mapper stmt -e network_address objects-by-ID table=networks_addresses "label=Network floating address"
//generate-database:mapper stmt -e network_address objects-by-NetworkID-and-ListenAddress
//generate-database:mapper stmt -e network_address names-by-NetworkID
//generate-database:mapper stmt -e network_address id
//generate-database:mapper stmt -e network_address create
//generate-database:mapper stmt -e network_address update
//generate-database:mapper stmt -e network_address delete-by-NetworkID-and-ListenAddress
//
//generate-database:mapper method -e network_address GetMany
//generate-database:mapper method -e network_address GetNames-by-NetworkID
//generate-database:mapper method -e network_address Exists
//generate-database:mapper method -e network_address Create
//generate-database:mapper method -e network_address Update
//generate-database:mapper method -e network_address DeleteOne-by-NetworkID-and-ListenAddress
//
//generate-database:mapper json -e network_address versions=1.0,2.0 first-2.0=listen_address description config *
//generate-database:mapper client -e network_address address kind=7 in=network ignored=location noun=floating_address fields=5

/* The fields that all have. The revision isn't here, because the fields must have the order of the
 * table's columns. */
struct network_frontend {
    int64_t id;
    /* The key never changes. An update that named it would write the page of its index, too. */
    int64_t network_id;         //db: primary=yes json=no omit=update
    const char *listen_address; //db: primary=yes omit=update
    const char *description;
    struct string_map config; //db: marshal=json
    const char *location;     //db: ignore until=2.0 readonly=yes
};

enum backend_state {
    BACKEND_ACTIVE,
    BACKEND_DRAIN, /* Gets no new connections. */
    BACKEND_OFF,   /* Has no connections. */
};

struct network_load_balancer_backend {
    const char *name; //db: primary=yes
    const char *description;
    const char *target_port;
    const char *target_address;
    int64_t weight;           //db: since=2.0 range=1..1000 default=1
    enum backend_state state; //db: since=2.0 values=active,drain,off default=active
    /* It gets connections only while no other backend of its port is usable. */
    bool backup; //db: since=2.0 omitempty=yes
    /* Seconds of its lease (rules/records/backend_lease.h). 0: it has none. */
    int64_t ttl; //db: schema=9 range=0..86400
    /* The fingerprint of the certificate for registration that may change it; else "". */
    const char *registered_by; //db: schema=9 max=64
};

/* A backend by itself, as .../backends/NAME of /2.0 has it. */
struct backend_resource {
    const char **ports; /* That lead to it, such as "tcp:80,443". */
    size_t n_ports;
    /* A checksum of the other members, so that a change of another backend breaks no condition. */
    int64_t revision; //db: readonly=yes
    /* Last, so that a new field of a backend moves no other field of the library's struct. */
    struct network_load_balancer_backend backend; //db: embed=yes
};

struct network_load_balancer_port {
    const char *description;
    const char *protocol;    //db: primary=yes
    const char *listen_port; //db: primary=yes
    const char **target_backend;
    size_t n_target_backend;
};

struct network_load_balancer {
    struct network_frontend frontend;               //db: embed=yes
    struct network_load_balancer_backend *backends; //db: marshal=json
    size_t n_backends;
    struct network_load_balancer_port *ports; //db: marshal=json
    size_t n_ports;
    int64_t revision; //db: since=2.0 readonly=yes
    /* See records/owners.h. */
    const char *owner; //db: ignore since=2.0 readonly=yes omitempty=yes
};

struct network_load_balancer_filter {
    struct opt_i64 id;
    struct opt_i64 network_id;
    struct opt_str listen_address;
};

struct network_forward_port {
    const char *description;
    const char *protocol;    //db: primary=yes
    const char *listen_port; //db: primary=yes
    const char *target_port; /* "": the same as the listen port. */
    const char *target_address;
    bool snat;
};

struct network_forward {
    struct network_frontend frontend;   //db: embed=yes
    struct network_forward_port *ports; //db: marshal=json
    size_t n_ports;
    int64_t revision; //db: since=2.0 readonly=yes
    /* See records/owners.h. */
    const char *owner; //db: ignore since=2.0 readonly=yes omitempty=yes
};

struct network_forward_filter {
    struct opt_i64 id;
    struct opt_i64 network_id;
    struct opt_str listen_address;
};

/* A floating address. */
struct network_address {
    struct network_frontend frontend; //db: embed=yes
    int64_t revision;                 //db: since=2.0 readonly=yes
    /* See records/owners.h. */
    const char *owner; //db: ignore since=2.0 readonly=yes omitempty=yes
};

struct network_address_filter {
    struct opt_i64 id;
    struct opt_i64 network_id;
    struct opt_str listen_address;
};

#endif
