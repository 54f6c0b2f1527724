/* service.h - what a node does with the packets of one listen address. It is a load balancer or a
 * forward without any text of a user. Pure functions. */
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

/* In the kernel it stands for the parent of a service with IS_BGP. No parent has such a name. */
#define SERVICE_PARENT_BGP "(bgp)"

#define SERVICE_PARENT_SIZE 16 /* The name of an interface, with the NUL. */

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
    uint32_t check;   /* For service_check_of(). */
    bool is_backup;
    bool is_diverted; /* The owner of the service sets it (diversion.h). */
    bool
        is_chosen; /* The one target of a port with BALANCE_SINGLE. The same (single_target_sync.h). */
    /* 1 to 1000: replaces WEIGHT for least connections and during a slow start; 0: WEIGHT applies.
     * The owner of the service sets it for all targets of a port, or for none. */
    uint16_t adapted_weight;

    /* Only under direct return. The owner of the service sets them (target_places.h). */
    bool is_own;
    uint32_t interface; /* The index of that on its link; 0: none. */
};

/* Listen ports that have the same targets. */
struct service_port {
    uint8_t protocol; /* IPPROTO_TCP or IPPROTO_UDP. */
    uint16_t first;
    uint16_t last;
    bool continues;     /* The range of the one before, which leads to other target ports. */
    bool is_first;      /* FIRST is the first port that its port entry names. */
    uint8_t balance;    /* An enum balance. */
    bool is_long_lived; /* Of TCP. It is set with the adapted weights (shares.h). */
    /* With BALANCE_SINGLE, the owner of the service sets these two (single_target_sync.h). */
    bool is_switching;   /* No target is in use, until only the chosen one has flows. */
    uint32_t generation; /* Of its struct single_target. */
    /* Backups come last. Each part is ordered by address and port, so that the record's order is
     * irrelevant. */
    struct target *targets;
    size_t n_targets;
};

/* What speaks against a target that isn't offline. A later one weighs more. */
enum target_symptom {
    SYMPTOM_NONE,
    SYMPTOM_SLOW,     /* Its check misses the default timeout. */
    SYMPTOM_SILENT,   /* Quick probes of its target port get no answer, */
    SYMPTOM_REFUSING, /* or an error. */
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
    enum check_status status; /* The owner of the service sets these two. */
    uint8_t symptom;          /* An enum target_symptom. */

    uint8_t settings;    /* Its index in the service's settings. */
    bool starts_offline; /* These two are as there. */
    bool has_second_try;
    bool is_elsewhere;   /* Its probes have another port or protocol. */
    bool has_other_role; /* With CHECK_OFFLINE: that is no fault. The owner sets it, too. */
    bool has_error;      /* With CHECK_OFFLINE: it answers with an error. The same. */
    bool is_too_slow;    /* It is slow and diverted, so operators see it as offline. The same. */
    bool blames_listen;  /* It has its symptom only with the listen address. The same. */
    bool stays_silent;   /* With SYMPTOM_SILENT: that is no short pause. The same. */
    bool is_chosen;      /* As a target with this check is. The same. */
};

/* The addresses of traffic.source_pool. The owner of the service sets the members after N. */
struct service_source_pool {
    struct ip *addresses; /* Ordered. */
    uint8_t n;
    bool was_unset;    /* An earlier version of the record had a pool, and this one has none. */
    bool is_elsewhere; /* This node translates the service, but another one has the addresses. */
    uint16_t held;     /* A bit for each address whose packets come to this node, */
    uint16_t used;     /* and for each of those that new connections get. */
};

struct service {
    struct ip address;
    enum service_source source;     /* The catalog applies the network's default. */
    struct source_keys source_keys; /* Of the record itself. */
    bool is_floating;               /* See service_from_floating(). */
    bool is_guessed;                /* The same. */
    bool is_direct; /* Direct return. All ports are TCP, none changes, and SOURCE is the client. */
    bool has_own_target;   /* A port's target is this node. The owner of the service sets it. */
    bool is_local;         /* It is direct, and this node has ADDRESS. The same. */
    struct ip lent_source; /* Of struct service_routes. The same. */
    bool is_bgp;           /* Its network has traffic.announce=bgp. The catalog sets it. */
    /* The node's own clients count as coming from the listen address, although it isn't local
     * (export_routes.h). That holds behind BGP, for IPv6 and for whole routes. The catalog sets it. */
    bool lends_address;
    bool allows_route;   /* ALLOWED has a part of its whole IPv4 route. Its owner sets it. */
    bool has_affinity;   /* A client's address alone chooses the target. */
    bool closes_offline; /* Ends the flows of offline targets, and of backups that aren't in use. */
    bool closes_missed;  /* Ends only the former. See advertisement_closes_missed(). */
    bool
        balances_after_move; /* This node has just given the address up; see vips_balance_after_move(). */
    bool has_default;        /* A forward sends all other packets to DEFAULT_TARGET. */
    struct ip default_target;
    uint32_t switch_number;      /* Differs for each switch of its ports. 0: none is switching. */
    uint32_t slow_start_s;       /* 0: the record has none. */
    uint32_t affinity_timeout_s; /* The same. With one, HAS_AFFINITY is set, too. */
    uint32_t idle_timeout_s;     /* 0: the record has none. */
    bool has_long_dns;           /* See IDLE_TIMEOUT_OFF. */
    bool is_over_flow_limit; /* As its tenant is (tenants.h). The owner of the service sets it. */
    uint64_t tenant;         /* See usage_counts.h; 0: it has none. The catalog sets it. */
    struct allow_list allowed;
    struct service_source_pool source_pool;
    struct service_port *ports; /* Ordered by protocol and port; they don't overlap. */
    size_t n_ports;
    struct service_check *checks; /* Ordered, each once. None unless the record asks for them. */
    size_t n_checks;
    struct check_settings *settings;
    uint8_t n_settings;
    bool has_blind_port;              /* See service_trusts_checks(). */
    char parent[SERVICE_PARENT_SIZE]; /* See service_set_parent(). Unused bytes are 0. */
    unsigned n_shares;                /* Owners beyond the first. */
};

/* Describes the PORTS of a floating address, whose one target is that address. Nothing translates
 * it: it is only traced, and must never be held. IS_GUESSED: the one port is that of the health check,
 * which clients may not use. For free(). */
struct service *service_from_floating(const struct ip *address, const struct client_ports *ports,
                                      bool is_guessed);

/* Returns a copy in one block of memory. */
struct service *service_copy(const struct service *service);

/* Gives SERVICE another owner, and returns it. Then each owner calls service_release() instead of
 * free(); it takes NULL, too. All owners are on one thread. */
struct service *service_share(struct service *service);
void service_release(struct service *service);

/* Notes the interface on which the address is answered; "": it is found by the subnet. A name
 * counts as "" if it is too long, or if nft couldn't list it safely. True: it has changed. */
bool service_set_parent(struct service *service, const char *parent);

/* Returns the place of ADDRESS in the service's source pool, or NULL. */
const struct ip *service_find_source(const struct service *service, const struct ip *address);

/* The order of a service's checks, for qsort(). */
int service_compare_checks(const void *left, const void *right);

/* Returns the check with the address, protocol, ports and listen port of KEY, or NULL. */
struct service_check *service_find_check(const struct service *service,
                                         const struct service_check *key);

/* A state of a newer lbstated counts as drain, which neither opens nor ends a connection. */
enum target_state service_backend_state(const struct lbstate_backend *backend);
uint16_t service_backend_weight(const struct lbstate_backend *backend);

/* Returns the word that a record has for STATE. */
const char *service_state_name(enum target_state state);

/* Returns the value of KEY in a record's config; "" if it isn't there. */
const char *service_config_get(const struct lbstate_pair *config, size_t n_config, const char *key);

static inline uint16_t service_target_weight(const struct target *target)
{
    return target->adapted_weight != 0 ? target->adapted_weight : target->weight;
}

/* NULL: TARGET isn't checked. The targets of one port all are, or none is. */
static inline const struct service_check *service_check_of(const struct service *service,
                                                           const struct target *target)
{
    return service->n_checks == 0 || target->check == SERVICE_NO_CHECK
               ? NULL
               : &service->checks[target->check];
}

static inline bool service_port_is_checked(const struct service *service,
                                           const struct service_port *port)
{
    return port->n_targets > 0 && service_check_of(service, port->targets) != NULL;
}

static inline bool service_target_is_offline(const struct service *service,
                                             const struct target *target)
{
    const struct service_check *check = service_check_of(service, target);

    return check != NULL && check->status == CHECK_OFFLINE;
}

/* True: TARGET is offline, but may still serve its open connections, as a full server does. */
static inline bool service_target_has_error(const struct service *service,
                                            const struct target *target)
{
    const struct service_check *check = service_check_of(service, target);

    return check != NULL && check->has_error;
}

static inline bool service_target_has_other_role(const struct service *service,
                                                 const struct target *target)
{
    const struct service_check *check = service_check_of(service, target);

    return check != NULL && check->has_other_role;
}

static inline struct target_facts service_target_facts(const struct service *service,
                                                       const struct target *target)
{
    const struct service_check *check = service_check_of(service, target);
    struct target_facts facts = {.is_active = target->state == TARGET_ACTIVE};

    if (check != NULL) {
        facts.status = check->status;
        facts.starts_offline = check->starts_offline;
        facts.has_other_role = check->has_other_role;
    }
    return facts;
}

/* True: its check keeps new connections from TARGET. It is offline, or must pass a probe first. */
static inline bool service_target_has_failed(const struct service *service,
                                             const struct target *target)
{
    struct target_facts facts = service_target_facts(service, target);

    facts.is_active = true;
    return target_eligibility_of(facts) != ELIGIBILITY_USABLE;
}

/* True: direct return has no interface that leads to TARGET. */
static inline bool service_target_is_away(const struct service *service,
                                          const struct target *target)
{
    return service->is_direct && !target->is_own && target->interface == 0;
}

/* True: a target that fails its clients is probed at once, and fails that probe and its checks, too.
 * That needs a check of the very port, the second try, and a source that probes can have. */
static inline bool service_trusts_checks(const struct service *service)
{
    return service->n_checks > 0 && !service->has_blind_port &&
           (service->source != SOURCE_CLIENT || service->is_direct);
}

static inline bool service_target_is_usable(const struct service *service,
                                            const struct target *target)
{
    return target_eligibility_of(service_target_facts(service, target)) == ELIGIBILITY_USABLE;
}

/* True: TARGET gets new connections, if it is in use. */
static inline bool service_target_gets_clients(const struct service *service,
                                               const struct target *target)
{
    return service_target_is_usable(service, target) && !target->is_diverted;
}

static inline enum target_symptom service_target_symptom(const struct service *service,
                                                         const struct target *target)
{
    const struct service_check *check = service_check_of(service, target);

    return check == NULL ? SYMPTOM_NONE : (enum target_symptom)check->symptom;
}

/* Returns PORT with only the targets that are in use: its backups if it has some and no other target
 * is usable, and else the others. With BALANCE_SINGLE that is the chosen target, or none. */
struct service_port service_port_in_use(const struct service *service,
                                        const struct service_port *port);

/* IN_USE is a result of service_port_in_use() for the port of TARGET. */
static inline bool service_port_has_target(const struct service_port *in_use,
                                           const struct target *target)
{
    return target >= in_use->targets && target < in_use->targets + in_use->n_targets;
}

/* NULL: PORT hasn't BALANCE_SINGLE, or no target is chosen. */
static inline struct target *service_port_find_chosen(const struct service_port *port)
{
    for (size_t i = 0; port->balance == BALANCE_SINGLE && i < port->n_targets; i++) {
        if (port->targets[i].is_chosen) {
            return &port->targets[i];
        }
    }
    return NULL;
}

/* Returns how many targets of PORT are in use and usable. */
size_t service_port_count_usable(const struct service *service, const struct service_port *port);

/* IN_USE is a result of service_port_in_use(). True: it has the backups. */
static inline bool service_port_has_backups(const struct service_port *in_use)
{
    return in_use->n_targets > 0 && in_use->targets[0].is_backup;
}

/* True: a port has BALANCE_LEAST_CONNECTIONS. */
bool service_has_least_connections(const struct service *service);

#endif
