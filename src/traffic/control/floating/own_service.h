/* own_service.h - checks this node's service behind a floating address. Runs on the loop.
 *
 * Only the holder has the floating address, so the probes go to the node's own address on the same
 * link. Thus all nodes are judged alike, and a move changes no result.
 *
 * Docker's proxy accepts connections even for a dead container. So if Docker publishes the port at
 * either address, probes that need no response go directly to the container.
 *
 * The service passes only if its local checks (local_checks.h) pass, too. */
#ifndef LBSTATE_TRAFFIC_OWN_SERVICE_H
#define LBSTATE_TRAFFIC_OWN_SERVICE_H

#include "rules/traffic/finding.h"
#include "traffic/control/floating/local_checks.h"
#include "traffic/model/catalog/catalog.h"
#include "traffic/net/probe_target.h"
#include "traffic/probes/prober.h"

struct host_readings;

/* The check of one service. Its owner embeds and zeroes it, and sets the first three members. */
struct own_service {
    struct ip floating;
    void *data;
    void (*on_changed)(void *data); /* Called when the status or REASON may have changed. */

    /* Read-only. */
    struct probe_target own;        /* The checked port at the node's own address. */
    struct service_check check;     /* What is probed. Its address' family is 0 if nothing is. */
    enum check_status status;       /* What the probes of CHECK say. */
    char reason[PROBE_REASON_SIZE]; /* Why the status is CHECK_OFFLINE. */
    enum probe_cause cause;         /* The code for REASON. */
    bool asks_role;
    /* True: a socket listens at the floating address, but none at the node's own address. The
     * probes go to the latter and fail, so the socket counts as a passed check instead. */
    bool has_socket;
    /* Clients may use the checked port, and for 2 s the service has listened there at the node's
     * own address, but not at the floating one. */
    bool is_deaf;
    struct local_check *local_checks[LOCAL_CHECKS_MAX];
    size_t n_local_checks;

    /* Private. */
    struct probe_subscriber subscribers[2]; /* A changed check starts before the old one ends. */
    unsigned current;
    struct prober *prober;
    int64_t version;
    const struct host_readings *readings;
    uint64_t firewall_epoch; /* readings->firewall_epoch when CHECK's target was last chosen. */
    bool has_clients;        /* traffic.ports is unset, or lists the checked port. */
    bool trusts_socket;      /* The check only connects, so a listening socket can replace it. */
    /* Since when a socket listens at the floating address. UINT64_MAX: none. 0: since the start. */
    uint64_t opened_us;
    uint64_t time_to_fail_us; /* How long failing probes would take to set the service offline. */
    uint64_t listens_us;      /* HAS_SOCKET stays true until then, even if the socket is gone. */
    uint64_t deaf_since_us;   /* Since when a socket listens at OWN, but not at FLOATING; or 0. */
};

/* Returns the protocol of the probes for RECORD, which must have a check of its own. */
uint8_t own_service_protocol(const struct catalog_record *record);

/* Returns the ports that the clients of the floating address RECORD presumably use: those that
 * RECORD names, or else the port of its check, if it has one. */
struct client_ports own_service_list_ports(const struct catalog_record *record);

/* Starts or updates RECORD's check at the node's address OWN. An update doesn't reset the status.
 * PROBER and READINGS are borrowed. Call it again after ON_CHANGED: the probes may have to go to
 * another Docker container. */
void own_service_follow(struct own_service *service, struct prober *prober,
                        const struct host_readings *readings, const struct catalog_record *record,
                        const struct ip *own);

/* Uses the local checks that RECORD names, from SET. ON_CHANGED isn't called for their results. */
void own_service_follow_local(struct own_service *service, struct local_checks *set,
                              const struct catalog_record *record);

/* Ends the probes and the local checks, and forgets their results. */
void own_service_stop(struct own_service *service);

/* Updates HAS_SOCKET and IS_DEAF from the kernel's listening sockets. Call it about twice a second.
 * HAS_ADDRESS: the node has the floating address. ERROR_IO: the kernel can't be asked. */
MUST_CHECK int own_service_look(struct own_service *service, bool has_address, struct error *error);

/* Returns the status of the service, which is CHECK_ONLINE if it has no check. */
enum check_status own_service_status(const struct own_service *service);

/* The same, without the failures that only lower the node's rank. */
enum check_status own_service_required_status(const struct own_service *service);

/* The same, by the health check alone. */
enum check_status own_service_probed_status(const struct own_service *service);

/* Returns a local check that is offline, or NULL. One with a fault comes first. */
const struct local_check *own_service_find_failed(const struct own_service *service);

/* Sends the next probe at once, as prober_hurry_one() does. Call it when clients fail. */
void own_service_hurry(struct own_service *service);

/* True: the last probe or a local check's last run has failed, but the service isn't offline yet. */
bool own_service_is_failing(const struct own_service *service);

/* True: the status is CHECK_OFFLINE, but only because the service has another role. */
bool own_service_has_other_role(const struct own_service *service);

enum finding_code own_service_code(const struct own_service *service, enum probe_cause cause);

#endif
