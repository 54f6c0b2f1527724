/* service.h - a *service* is a load balancer or a forward, reduced to ports, targets and health
 * checks. A service is constant: an edit of the record makes a new service. What changes at run
 * time is in the plan (plan.h). Pure functions. */
#ifndef LBSTATE_TRAFFIC_SERVICE_H
#define LBSTATE_TRAFFIC_SERVICE_H

#include "base/error.h"
#include "lbstate/records.h"
#include "rules/ip.h"
#include "rules/keys/allow.h"
#include "rules/keys/balance_config.h"
#include "rules/keys/check.h"
#include "rules/keys/client_ports.h"
#include "rules/keys/source.h"
#include "rules/keys/source_pool.h"
#include "rules/traffic/target_eligibility.h"

/* The most ports plus targets in a service. A range mapped to other ports counts port by port. */
#define SERVICE_TARGETS_MAX 65536

#define SERVICE_NO_CHECK UINT32_MAX

enum target_state {
    TARGET_ACTIVE,
    TARGET_DRAIN, /* The target gets no new connections. */
    TARGET_OFF,   /* The target's open connections are ended, too. */
};

struct target {
    struct ip address; /* Has the same family as the listen address. */
    uint16_t port;     /* 0: the port that the client has connected to. */
    uint16_t weight;   /* 1 to 1000. */
    enum target_state state;
    uint32_t backend; /* An index into the record's backends. */
    uint32_t check;   /* An index into the service's checks, or SERVICE_NO_CHECK. */
    uint32_t index;   /* The position among the targets of all ports of the service. */
    bool is_backup;
};

/* A range of listen ports that have the same targets. */
struct service_port {
    uint8_t protocol; /* IPPROTO_TCP or IPPROTO_UDP. */
    uint16_t first;
    uint16_t last;
    bool continues;         /* The record's port range was split, and this isn't its first part. */
    bool is_first;          /* FIRST is the first listen port of an entry in the record's ports. */
    uint8_t balance;        /* An enum balance. */
    uint32_t index;         /* The position in the service's ports. */
    uint32_t udp_timeout_s; /* From the port's own key. 0: that of the service applies. */
    /* Backups come last. Both groups are sorted by address and port, so the record's order of
     * backends has no effect. */
    const struct target *targets;
    size_t n_targets;
};

/* A backend of the record, with one range of its target ports. Its TCP connections last on when a
 * port no longer names it, and its state still applies to them. */
struct service_backend {
    struct ip address;
    uint16_t
        first; /* 0: the backend has no target ports, so clients reach it at the listen port. */
    uint16_t last;
    uint32_t index; /* Into the record's backends. */
    enum target_state state;
    bool is_left_out; /* Not each port of the record names the backend. */
};

/* The health check for a range of target ports on one address. The probes go to the port FIRST. */
struct service_check {
    struct ip address;
    uint8_t protocol;
    uint16_t first;
    uint16_t last;
    /* If a listen port has health check settings of its own: that port. Otherwise 0. It tells apart
     * two checks of the same target port with different settings. */
    uint16_t listen_port;

    uint8_t settings;    /* An index into the service's settings. */
    bool starts_offline; /* The target gets no connections before its first result. */
    bool has_second_try;
    bool is_elsewhere; /* The probes use another port or protocol than the clients. */
};

struct service_source_pool {
    const struct ip *addresses; /* The addresses of traffic.source_pool, sorted. */
    uint8_t n;
};

struct service {
    unsigned *n_references;
    struct ip address;
    enum service_source source;     /* The source that targets see, by record and network. */
    struct source_keys source_keys; /* The record's own keys that choose SOURCE. */
    bool is_floating;               /* The service comes from service_from_floating(). */
    bool is_guessed;                /* A floating address' client port is guessed from its check. */
    bool is_direct; /* Direct return. It implies only TCP ports, no NAT, and SOURCE_CLIENT. */
    bool is_bgp;    /* The network announces the address by BGP. The catalog sets the flag. */
    /* The listen address is put on a bridge for BGP (export_routes.h), so a client on this node can
     * have it as its source. True with bgp-routes, and for an IPv6 address with bgp. */
    bool lends_address;
    bool has_affinity;    /* A client's address alone chooses the target. */
    bool closes_offline;  /* The flows to offline targets and to unused backups are ended. */
    bool closes_dead;     /* Only the flows to dead targets are ended (plan_target.is_dead). */
    bool has_other_ports; /* traffic.other_ports=node: the unlisted ports are the holder's own. */
    bool has_default;     /* A forward sends the packets for unlisted ports to DEFAULT_TARGET. */
    /* The NAT flows are copied to the other nodes, whatever SOURCE is. False with direct return, for
     * a floating address, and while the cluster has the previous schema (switches.h). */
    bool keeps_connections;
    bool keeps_ports; /* traffic.port_reuse is false, or the cluster has the previous schema. */
    struct ip default_target;
    uint32_t slow_start_s;       /* 0: there is no slow start. */
    uint32_t affinity_timeout_s; /* 0: there is none. A timeout implies HAS_AFFINITY. */
    uint32_t idle_timeout_s;     /* 0: the record sets no idle timeout. */
    uint32_t udp_timeout_s;      /* For UDP ports without their own. 0: the record sets none. */
    uint64_t tenant;             /* The network's id for quotas, from the catalog, or 0. */
    struct allow_list allowed;
    struct service_source_pool source_pool;
    const struct service_port *ports; /* Sorted by protocol and port, without overlaps. */
    size_t n_ports;
    size_t n_targets;                       /* The sum over all ports. */
    const struct service_backend *backends; /* In the order of the record. */
    size_t n_backends;
    const struct service_check *checks; /* Sorted, without duplicates. There may be none. */
    size_t n_checks;
    const struct check_settings *settings;
    uint8_t n_settings;
    bool has_blind_port; /* Some target can fail its clients without failing a probe. */
};

/* Returns a service, with one reference, for the PORTS of a floating ADDRESS. The only target is
 * ADDRESS itself. The service is only for observing clients; no rule may translate its packets.
 * IS_GUESSED: PORTS has just the port of the health check, which clients might not use. */
const struct service *service_from_floating(const struct ip *address,
                                            const struct client_ports *ports, bool is_guessed);

/* Returns a copy of DRAFT in one block of memory, with one reference. The function sets N_TARGETS
 * and the indexes of the ports and targets, so DRAFT needn't have them. */
const struct service *service_new(const struct service *draft);

/* service_ref() returns SERVICE, and service_unref() accepts NULL. Only the loop may call them. */
const struct service *service_ref(const struct service *service);
void service_unref(const struct service *service);

/* Returns the element of the service's source pool that equals ADDRESS, or NULL. */
const struct ip *service_find_source(const struct service *service, const struct ip *address);

/* Returns the port whose range has the listen port NUMBER, or NULL. */
const struct service_port *service_find_port(const struct service *service, uint8_t protocol,
                                             uint16_t number);

int service_compare_checks(const void *left, const void *right);

/* Returns the check with the address, protocol, ports and listen port of KEY, or NULL. */
const struct service_check *service_find_check(const struct service *service,
                                               const struct service_check *key);

/* Returns the state of BACKEND. An unknown value counts as TARGET_DRAIN, which does least harm. */
enum target_state service_backend_state(const struct lbstate_backend *backend);
uint16_t service_backend_weight(const struct lbstate_backend *backend);

/* Returns STATE as a record spells it: "active", "drain" or "off". */
const char *service_state_name(enum target_state state);

/* Returns the value of KEY in a record's config, or "" if the key is unset. */
const char *service_config_get(const struct lbstate_pair *config, size_t n_config, const char *key);

/* Returns the health check of TARGET, or NULL. All targets of a port have a check, or none has. */
static inline const struct service_check *service_check_of(const struct service *service,
                                                           const struct target *target)
{
    return target->check == SERVICE_NO_CHECK ? NULL : &service->checks[target->check];
}

static inline bool service_port_is_checked(const struct service *service,
                                           const struct service_port *port)
{
    return port->n_targets > 0 && service_check_of(service, port->targets) != NULL;
}

/* True: the probes notice at once each target that fails its clients. That needs checks on the
 * clients' own ports, the second try, and a source address that probes can use. */
static inline bool service_trusts_checks(const struct service *service)
{
    return service->n_checks > 0 && !service->has_blind_port &&
           (service->source != SOURCE_CLIENT || service->is_direct);
}

/* True: the targets of the two ports have the same addresses, whatever their ports are. */
bool service_ports_have_same_hosts(const struct service_port *a, const struct service_port *b);

#endif
