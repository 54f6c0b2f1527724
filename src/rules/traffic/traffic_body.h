/* traffic_body.h - reads and checks what lbtrafficd sends (doc/development/traffic-protocol.md).
 * Results are in ARENA. ERROR_INVALID names the field. ERROR_NO_MEMORY. */
#ifndef LBSTATE_RULES_TRAFFIC_BODY_H
#define LBSTATE_RULES_TRAFFIC_BODY_H

#include "base/arena.h"
#include "base/error.h"
#include "entity/traffic.h"
#include "entity/traffic_body.h"
#include "rules/ip.h"

#define HEALTH_REPORTS_MAX 1000

struct json_t;

struct lease {
    struct lease_body body;   /* Its links are sorted by name. */
    struct ip_subnet *routes; /* Those of BODY, parsed. */
    struct ip *refused;       /* The same. */
    /* The addresses of the findings that are unfit, sorted. The family 0 stands for all. */
    struct ip *unfit;
    size_t n_unfit;
    /* The same for the topic `router`, whose findings aren't in UNFIT. Clients on the link are served. */
    struct ip *without_gateway;
    size_t n_without_gateway;
    /* The same for the topic `move`. Clients have failed at the node, but it knows no cause. */
    struct ip *suspected;
    size_t n_suspected;
    /* The staged addresses that another program has on the node, sorted. */
    struct ip *local;
    size_t n_local;
    struct ip_subnet *omitted_gateway_routes; /* Those of BODY, parsed. */
    struct ip_subnet *offer_routes;           /* Those of BODY, parsed. */
    struct ip *offer_exceptions;              /* The same. */
    struct ip_subnet *unannounced;            /* The offer routes that have a fault. */
    size_t n_unannounced;
};

struct health_report {
    const char *project;
    const char *network;
    struct traffic_health health; /* With its canonical listen address. */
    /* Only in an answer to the RPC `health`. Not 0: the sender probes beside that holder, as nodes
     * behind BGP do. */
    int64_t standby_for;
};

/* What probes have found, and the store lacks. */
struct unstored_health {
    struct health_report *reports;
    size_t n_reports;
};

/* Passes over members that it doesn't know. An unknown severity, rank or state counts as missing, but an
 * unknown phase is refused. */
MUST_CHECK int traffic_body_lease(const char *text, size_t size, struct arena *arena,
                                  struct lease *ret_lease, struct error *error);

MUST_CHECK int traffic_body_reports(const char *text, size_t size, struct arena *arena,
                                    struct health_report **ret_reports, size_t *ret_n_reports,
                                    struct error *error);

/* Reads an answer to the RPC `health`, which may be NULL. *RET_IS_COMPLETE: all reports fit into it. */
MUST_CHECK int traffic_body_unstored(struct json_t *answer, struct arena *arena,
                                     struct unstored_health *ret_unstored, bool *ret_is_complete,
                                     struct error *error);

/* True: LEASE says that no router learns of ADDRESS. */
bool lease_is_unannounced(const struct lease *lease, const struct ip *address);

/* Which clients of an address a node would serve, by the findings of the severity unfit. */
enum lease_fitness {
    LEASE_UNFIT,       /* Also if no router learns of the address. */
    LEASE_FIT_ON_LINK, /* Only those on its link, while another node reaches the gateway. */
    LEASE_SUSPECTED,   /* Perhaps all, but many have failed there. */
    LEASE_FIT,
};

enum lease_fitness lease_get_fitness(const struct lease *lease, const struct ip *address);

/* True: LEASE may have had no room to say that the node lacks the gateway of ADDRESS. */
bool lease_omits_gateway(const struct lease *lease, const struct ip *address);

/* True: LEASE has a finding of the severity unfit that concerns ADDRESS, or says that no router learns
 * of ADDRESS. */
bool lease_is_unfit(const struct lease *lease, const struct ip *address);

/* True: LEASE says that another program has the staged ADDRESS on the node. */
bool lease_has_local(const struct lease *lease, const struct ip *address);

/* NULL: LEASE has no link with that NAME. */
const struct lease_link *lease_find_link(const struct lease *lease, const char *name);

/* PHASE may be JSON_ENUM_UNKNOWN, which is "unknown". */
const char *lease_phase_name(enum lease_phase phase);
const char *lease_answerer_name(enum lease_answerer answerer);
const char *lease_neighbours_name(enum lease_neighbours neighbours);
const char *offer_rank_name(enum offer_rank rank);
const char *finding_severity_name(enum finding_severity severity);

#endif
