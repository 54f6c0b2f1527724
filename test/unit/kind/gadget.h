/* gadget.h - two kinds of records that only test_records_kind.c has. A gadget has a listen address in
 * a network. A badge has a name, no parent and no owner. The build replaces NEXT1 and NEXT2 by the
 * first free numbers. */
#ifndef LBSTATE_TEST_UNIT_KIND_GADGET_H
#define LBSTATE_TEST_UNIT_KIND_GADGET_H

#include "entity/network_frontend.h"

//generate-database:mapper target gadget.mapper
//
//generate-database:mapper stmt -e gadget objects-by-ID
//generate-database:mapper stmt -e gadget objects-by-NetworkID-and-ListenAddress
//generate-database:mapper stmt -e gadget names-by-NetworkID
//generate-database:mapper stmt -e gadget id
//generate-database:mapper stmt -e gadget create
//generate-database:mapper stmt -e gadget update
//generate-database:mapper stmt -e gadget delete-by-NetworkID-and-ListenAddress
//
//generate-database:mapper method -e gadget GetMany
//generate-database:mapper method -e gadget GetNames-by-NetworkID
//generate-database:mapper method -e gadget Exists
//generate-database:mapper method -e gadget Create
//generate-database:mapper method -e gadget Update
//generate-database:mapper method -e gadget DeleteOne-by-NetworkID-and-ListenAddress
//
//generate-database:mapper json -e gadget versions=1.0,2.0 listen_address description config size *
//generate-database:mapper client -e gadget test_gadget kind=NEXT1 in=network
//
//generate-database:mapper stmt -e badge objects-by-ID
//generate-database:mapper stmt -e badge create
//generate-database:mapper method -e badge GetMany
//generate-database:mapper method -e badge Create
//generate-database:mapper json -e badge versions=1.0,2.0 *
//generate-database:mapper client -e badge badge kind=NEXT2

struct gadget {
    struct network_frontend frontend; //db: embed=yes
    int64_t size;
    int64_t revision;  //db: since=2.0 readonly=yes
    const char *owner; //db: ignore since=2.0 readonly=yes omitempty=yes
};

struct gadget_filter {
    struct opt_i64 id;
    struct opt_i64 network_id;
    struct opt_str listen_address;
};

struct badge {
    int64_t id;
    const char *name; //db: primary=yes
    int64_t revision; //db: since=2.0 readonly=yes
};

struct badge_filter {
    struct opt_i64 id;
};

#endif
