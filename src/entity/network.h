/* network.h - a network: an uplink (physical), a network with an uplink (ovn), a bridge, or a pool
 * of listen addresses on the members' own link (lan). */
#ifndef LBSTATE_ENTITY_NETWORK_H
#define LBSTATE_ENTITY_NETWORK_H

#include "base/string_map.h"
#include "mapper/entity.h"

#include <stdint.h>

//generate-database:mapper target network.mapper
//
//generate-database:mapper stmt -e network objects scan=allowed
//generate-database:mapper stmt -e network objects-by-ID
//generate-database:mapper stmt -e network objects-by-ProjectID
//generate-database:mapper stmt -e network objects-by-ProjectID-and-Name
//generate-database:mapper stmt -e network objects-by-UplinkID sort=allowed
//generate-database:mapper stmt -e network id
//generate-database:mapper stmt -e network create
//generate-database:mapper stmt -e network update
//generate-database:mapper stmt -e network rename
//generate-database:mapper stmt -e network delete-by-ID
//
//generate-database:mapper method -e network GetMany references=Config
//generate-database:mapper method -e network GetOne
//generate-database:mapper method -e network ID
//generate-database:mapper method -e network Exists
//generate-database:mapper method -e network Create references=Config
//generate-database:mapper method -e network Update references=Config
//generate-database:mapper method -e network Rename
//generate-database:mapper method -e network DeleteOne-by-ID
//
//generate-database:mapper json -e network versions=1.0,2.0 name type description config project_name *
//generate-database:mapper client -e network network kind=2 in=project fixed=type ignored=used_by,managed,status,locations fields=7

/* The numbers are those of Incus. It has no lan, whose number leaves room for further types. */
enum network_type {
    NETWORK_BRIDGE = 0,
    NETWORK_OVN = 3,
    NETWORK_PHYSICAL = 4,
    NETWORK_LAN = 100,
};

enum network_state {
    NETWORK_PENDING = 0,
    NETWORK_CREATED = 1,
    NETWORK_ERRORED = 2,
};

struct network {
    int64_t id;
    int64_t project_id; //db: primary=yes json=no
    const char *name;   //db: primary=yes
    const char *description;
    enum network_state state; //db: json=no
    enum network_type type;   //db: values=bridge,ovn,physical,lan
    /* The id of the network that config names as "network". */
    struct opt_i64 uplink_id; //db: json=no
    int64_t revision;         //db: since=2.0 readonly=yes
    const char *project_name; //db: join=projects.name json=project since=2.0 readonly=yes
    struct string_map config; //db: references=Config
    /* See records/owners.h. */
    const char *owner; //db: ignore since=2.0 readonly=yes omitempty=yes
};

struct network_filter {
    struct opt_i64 id;
    struct opt_i64 project_id;
    struct opt_str name;
    struct opt_i64 uplink_id;
};

#endif
