/* external_address.h - an address that a network holds on its uplink: its own, or one on which its load
 * balancer or forward listens. Triggers of the schema delete it with its record or network. */
#ifndef LBSTATE_ENTITY_EXTERNAL_ADDRESS_H
#define LBSTATE_ENTITY_EXTERNAL_ADDRESS_H

#include "mapper/entity.h"

#include <stdbool.h>
#include <stdint.h>

//generate-database:mapper target external_address.mapper
//
//generate-database:mapper stmt -e external_address objects-by-UplinkID-and-Address table=networks_external_addresses "label=Network external address" metric=networks_external_addresses.get
//generate-database:mapper stmt -e external_address create metric=networks_external_addresses.create
//generate-database:mapper stmt -e external_address delete-by-UplinkID-and-Address metric=networks_external_addresses.delete
//
//generate-database:mapper method -e external_address GetOne
//generate-database:mapper method -e external_address Create
//generate-database:mapper method -e external_address DeleteMany-by-UplinkID-and-Address

struct external_address {
    int64_t uplink_id;   //db: primary=yes
    const char *address; //db: primary=yes
    int64_t network_id;
    struct opt_i64 network_load_balancer_id;
    struct opt_i64 network_forward_id;
};

struct external_address_filter {
    struct opt_i64 uplink_id;
    struct opt_str address;
};

static inline bool external_address_is_own(const struct external_address *address)
{
    return !address->network_load_balancer_id.set && !address->network_forward_id.set;
}

#endif
