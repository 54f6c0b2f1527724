/* own_service.h - checks this node's service behind a floating address. On the loop.
 *
 * Only the holder has the floating address, so the probes go to the node's own address on the same
 * link. Thus all nodes are judged alike, and a move changes no result.
 *
 * Docker's proxy accepts connections for a dead container, too. So if Docker publishes the port at either
 * address, probes that need no response go to the container. */
#ifndef LBSTATE_TRAFFIC_OWN_SERVICE_H
#define LBSTATE_TRAFFIC_OWN_SERVICE_H

#include "rules/traffic/finding.h"
#include "traffic/catalog/catalog.h"
#include "traffic/net/probe_target.h"
#include "traffic/probes/prober.h"

struct host_readings;

/* Embedded in its owner, who zeroes it and sets the first three members. */
struct own_service {
    struct ip floating;
    void *data;
    void (*on_changed)(void *data); /* The status or the reason may have changed. */

    /* Read-only. */
    struct probe_target own;        /* The checked port at the node's own address. */
    struct service_check check;     /* Its family is 0 while nothing is probed. */
    char reason[PROBE_REASON_SIZE]; /* Of CHECK_OFFLINE. */
    enum probe_cause cause;         /* Of REASON. */
    bool asks_role;
    /* The service passes, because a socket listens at the floating address alone. */
    bool has_socket;
    bool is_deaf; /* For some seconds, the port has been open only at the node's own address. */

    /* Private. */
    struct probe_subscriber subscribers[2]; /* A new one is added before the old one is removed. */
    unsigned current;
    struct prober *prober;
    int64_t version;
    const struct host_readings *readings;
    uint64_t firewall_epoch; /* Of the rules by which CHECK was chosen. */
    bool trusts_socket;      /* The probes only connect, and not to a container. */
    /* Of the socket at the floating address. 0: before the first look. UINT64_MAX: it is closed. */
    uint64_t opened_us;
    uint64_t time_to_fail_us; /* The time that the failures in a row take. */
    uint64_t listens_us;      /* Until then a socket at the floating address counts. */
    uint64_t deaf_since_us;   /* 0: the port is open at both addresses, or at none. */
};

/* Returns the protocol of the probes for RECORD, which must have a check of its own. */
uint8_t own_service_protocol(const struct catalog_record *record);

/* Returns the ports that the clients of RECORD, whose address floats, are taken to use: those that it
 * names, or else that of its check, if it has one. */
struct client_ports own_service_list_ports(const struct catalog_record *record);

/* Probes OWN as RECORD says, whose address floats. The status survives a change of OWN or RECORD.
 * PROBER and READINGS are borrowed. To be called again after ON_CHANGED. */
void own_service_follow(struct own_service *service, struct prober *prober,
                        const struct host_readings *readings, const struct catalog_record *record,
                        const struct ip *own);

/* Ends the probes, and forgets their results. */
void own_service_stop(struct own_service *service);

/* Looks at the sockets of the port. To be called about twice a second. HAS_ADDRESS: the node has
 * the floating address. ERROR_IO. */
MUST_CHECK int own_service_look(struct own_service *service, bool has_address, struct error *error);

/* CHECK_ONLINE if nothing is probed. */
enum check_status own_service_status(const struct own_service *service);

/* Clients fail, so the next probe comes at once, as with prober_hurry_one(). */
void own_service_hurry(struct own_service *service);

/* True: the last probe has failed, but the service isn't offline yet. */
bool own_service_is_failing(const struct own_service *service);

/* True: the status is CHECK_OFFLINE, but only because the service has another role. */
bool own_service_has_other_role(const struct own_service *service);

/* Returns the code of a check of SERVICE that fails for CAUSE. */
enum finding_code own_service_code(const struct own_service *service, enum probe_cause cause);

#endif
