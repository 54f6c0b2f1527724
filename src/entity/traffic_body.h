/* traffic_body.h - the body of a lease (doc/traffic-protocol.md). rules/traffic_body.h reads it. */
#ifndef LBSTATE_ENTITY_TRAFFIC_BODY_H
#define LBSTATE_ENTITY_TRAFFIC_BODY_H

#include <stddef.h>
#include <stdint.h>

//generate-database:mapper target traffic_body.mapper
//
//generate-database:mapper json -e lease_refusal *
//generate-database:mapper json -e lease_silence *
//generate-database:mapper json -e lease_body *

enum lease_phase {
    LEASE_STARTING,
    LEASE_SERVING,
    LEASE_STOPPING,
    LEASE_LEAVING,
};

struct lease_refusal {
    const char *address; //db: max=64
    const char *reason;  //db: max=1024
};

struct lease_silence {
    int64_t member_id;
    int64_t silent_ms;
};

struct lease_body {
    enum lease_phase phase; //db: values=starting,serving,stopping,leaving
    const char **routes;    //db: max=1024
    size_t n_routes;
    const char *failure;           //db: max=1024
    struct lease_refusal *refused; //db: max=256
    size_t n_refused;
    struct lease_silence *heard; //db: max=64
    size_t n_heard;
};

#endif
