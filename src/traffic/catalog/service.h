/* service.h - a load balancer or a forward as ports, targets and health checks, without any text of
 * a user. A service is constant: an edit of the record makes a new one, and all that changes
 * meanwhile is in the plan (plan/plan.h). Pure functions. */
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

/* Ports and targets of one service. Each port of a range that maps to other ports counts. */
#define SERVICE_TARGETS_MAX 65536

#define SERVICE_NO_CHECK UINT32_MAX

enum target_state {
    TARGET_ACTIVE,
    TARGET_DRAIN, /* Gets no new connections. */
    TARGET_OFF,   /* Its connections are ended. */
};

struct target {
    struct ip address; /* Of the service's family. */
    uint16_t port;     /* 0: the port that the client has connected to. */
    uint16_t weight;   /* 1 to 1000. */
    enum target_state state;
    uint32_t backend; /* Its index in the record's backends. */
    uint32_t check;   /* Its index in the service's checks, or SERVICE_NO_CHECK. */
    uint32_t index;   /* Among all targets of the service, port by port. */
    bool is_backup;
};

/* Listen ports that have the same targets. */
struct service_port {
    uint8_t protocol; /* IPPROTO_TCP or IPPROTO_UDP. */
    uint16_t first;
    uint16_t last;
    bool continues;  /* The range of the one before, which leads to other target ports. */
    bool is_first;   /* FIRST is the first port that its port entry names. */
    uint8_t balance; /* An enum balance. */
    uint32_t index;  /* In the service's ports. */
    /* Backups come last. Each part is ordered by address and port, so that the record's order is
     * irrelevant. */
    const struct target *targets;
    size_t n_targets;
};

/* A range of target ports of one address, with one check. FIRST is probed. */
struct service_check {
    struct ip address;
    uint8_t protocol;
    uint16_t first;
    uint16_t last;
    /* That in the keys of its port entry; 0: the entry has the general keys. Two entries may lead to
     * one port, and check it differently. */
    uint16_t listen_port;

    uint8_t settings;    /* Its index in the service's settings. */
    bool starts_offline; /* These two are as there. */
    bool has_second_try;
    bool is_elsewhere; /* Its probes have another port or protocol. */
};

struct service_source_pool {
    const struct ip *addresses; /* Of traffic.source_pool; ordered. */
    uint8_t n;
};

struct service {
    unsigned *n_references;
    struct ip address;
    enum service_source source;     /* The catalog applies the network's default. */
    struct source_keys source_keys; /* Of the record itself. */
    bool is_floating;               /* See service_from_floating(). */
    bool is_guessed;                /* The same. */
    bool is_direct; /* Direct return. All ports are TCP, none changes, and SOURCE is the client. */
    bool is_bgp;    /* Its network has traffic.announce=bgp. The catalog sets it. */
    /* The node's own clients count as coming from the listen address, although it isn't local
     * (export_routes.h). That holds behind BGP, for IPv6 and for whole routes. The catalog sets it. */
    bool lends_address;
    bool has_affinity;   /* A client's address alone chooses the target. */
    bool closes_offline; /* Ends the flows of offline targets, and of backups that aren't in use. */
    bool has_default;    /* A forward sends all other packets to DEFAULT_TARGET. */
    struct ip default_target;
    uint32_t slow_start_s;       /* 0: the record has none. */
    uint32_t affinity_timeout_s; /* The same. With one, HAS_AFFINITY is set, too. */
    uint32_t idle_timeout_s;     /* 0: the record has none. */
    bool has_long_dns;           /* See IDLE_TIMEOUT_OFF. */
    uint64_t tenant;             /* See usage_counts.h; 0: it has none. The catalog sets it. */
    struct allow_list allowed;
    struct service_source_pool source_pool;
    const struct service_port *ports; /* Ordered by protocol and port; they don't overlap. */
    size_t n_ports;
    size_t n_targets; /* Of all ports. */
    const struct service_check
        *checks; /* Ordered, each once. None unless the record asks for them. */
    size_t n_checks;
    const struct check_settings *settings;
    uint8_t n_settings;
    bool has_blind_port; /* See service_trusts_checks(). */
};

/* Describes the PORTS of a floating address, whose one target is that address. Nothing translates
 * it: it is only traced, and must never be held. IS_GUESSED: the one port is that of the health check,
 * which clients may not use. The result has one reference. */
const struct service *service_from_floating(const struct ip *address,
                                            const struct client_ports *ports, bool is_guessed);

/* Returns a copy of DRAFT in one block of memory, with one reference. It sets N_TARGETS and the
 * indexes of the ports and targets, which DRAFT may lack. */
const struct service *service_new(const struct service *draft);

/* The first function returns SERVICE, and the second one takes NULL. Only the loop may call them. */
const struct service *service_ref(const struct service *service);
void service_unref(const struct service *service);

/* Returns the place of ADDRESS in the service's source pool, or NULL. */
const struct ip *service_find_source(const struct service *service, const struct ip *address);

/* The order of a service's checks, for qsort(). */
int service_compare_checks(const void *left, const void *right);

/* Returns the check with the address, protocol, ports and listen port of KEY, or NULL. */
const struct service_check *service_find_check(const struct service *service,
                                               const struct service_check *key);

/* A state of a newer lbstated counts as drain, which neither opens nor ends a connection. */
enum target_state service_backend_state(const struct lbstate_backend *backend);
uint16_t service_backend_weight(const struct lbstate_backend *backend);

/* Returns the word that a record has for STATE. */
const char *service_state_name(enum target_state state);

/* Returns the value of KEY in a record's config; "" if it isn't there. */
const char *service_config_get(const struct lbstate_pair *config, size_t n_config, const char *key);

/* NULL: TARGET isn't checked. The targets of one port all are, or none is. */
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

/* True: a target that fails its clients is probed at once, and fails that probe and its checks, too.
 * That needs a check of the very port, the second try, and a source that probes can have. */
static inline bool service_trusts_checks(const struct service *service)
{
    return service->n_checks > 0 && !service->has_blind_port &&
           (service->source != SOURCE_CLIENT || service->is_direct);
}

#endif
