/* https.h - what a member needs to serve HTTPS. Absent text is "". */
#ifndef LBSTATE_ENTITY_HTTPS_H
#define LBSTATE_ENTITY_HTTPS_H

#include <stdint.h>

//generate-database:mapper target https.mapper
//
//generate-database:mapper stmt -e https_address create-or-replace table=https_addresses metric=https.set_address
//generate-database:mapper stmt -e https_address delete-by-MemberID metric=https.unset_address
//generate-database:mapper method -e https_address CreateOrReplace
//generate-database:mapper method -e https_address DeleteMany-by-MemberID
//
//generate-database:mapper json -e https_settings *
//generate-database:mapper json -e https_certificate_body *

/* A member's core.https_address. */
struct https_address {
    int64_t member_id; //db: primary=yes
    const char *address;
};

struct https_settings {
    const char *address;        /* The member's core.https_address. */
    const char *shared_address; /* That key in the table config, which opens no port. */
    const char *certificate;    /* This and the next two are a struct server_pem. */
    const char *key;
    const char *fingerprint;
};

/* Of PUT /1.0/cluster/certificate. */
struct https_certificate_body {
    const char *cluster_certificate;
    const char *cluster_certificate_key;
};

#endif
