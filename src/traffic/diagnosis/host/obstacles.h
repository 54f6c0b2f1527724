/* obstacles.h - names what on this host stops a service's connections, and the remedy. The
 * functions ask the kernel only for routes, so they may run on the loop. Those that set
 * RET_OBSTACLE return true if they have found one. */
#ifndef LBSTATE_TRAFFIC_OBSTACLES_H
#define LBSTATE_TRAFFIC_OBSTACLES_H

#include "traffic/dataplane/firewall/firewall.h"
#include "traffic/diagnosis/host/losses.h"
#include "traffic/model/findings/findings.h"
#include "traffic/model/judge/judge.h"
#include "traffic/model/plan/plan.h"
#include "traffic/net/route_lookup.h"

/* The most targets of one service that are examined, spread over its ports. */
#define OBSTACLES_TARGETS_MAX 64

/* The inputs of a diagnosis. plan_find_port_index() explains a port index. */
struct obstacle_scene {
    const struct firewall *firewall;
    struct route_lookup *route_lookup;
    const struct plan *plan;
    const char *front;     /* The interface on which the node answers for the address, or "". */
    bool has_failed_probe; /* The local service of a floating address is failing its probes. */
    /* No client uses the port (host_path_is_port_unused()), so blocking it gets only a warning. */
    bool is_port_unused;
    bool has_own_forwarding; /* The daemon runs with --forwarding=own. */
};

struct obstacle {
    struct finding_text finding;
    bool is_firewall;
    bool is_at_backends; /* This host passes the packets, and the backends fail. */
    bool blames_listen;  /* The backend fails only packets from or to the listen address. */
};

/* Predicts an obstacle from the firewall and the routes, without any traffic. True: it found one.
 * LOSSES has an entry for each port index, or is NULL. A port whose targets all seem blocked is
 * skipped if LOSSES shows that it has served clients, since the prediction is then wrong. */
bool obstacles_foresee(const struct obstacle_scene *scene, const struct loss *losses,
                       struct obstacle *ret_obstacle);

/* Looks for a firewall that drops neighbour discovery, if a port's IPv6 targets are all offline. */
bool obstacles_explain_offline(const struct obstacle_scene *scene, struct obstacle *ret_obstacle);

/* Finds out why this host loses clients at PORT_INDEX; loss_is_certain() must have held for
 * LOSS. Returns false if they may fail on purpose, as banned clients do. */
bool obstacles_explain(const struct obstacle_scene *scene, size_t port_index,
                       const struct loss *loss, struct obstacle *ret_obstacle);

/* Finds out why this host loses the answers of one TARGET. Returns false without a definite cause,
 * as the clients may be forged. The finding causes no failover, since other targets work. */
bool obstacles_explain_target(const struct obstacle_scene *scene, size_t port_index,
                              const struct ip *target, struct obstacle *ret_obstacle);

/* Puts a fault from judge_streaks() at the listen PORT into words, or names a cause on this host
 * that looks like it. Returns false if the backend is no longer in use, or the port may be closed
 * on purpose. */
bool obstacles_explain_verdict(const struct obstacle_scene *scene, uint8_t protocol, uint16_t port,
                               const struct verdict *verdict, struct obstacle *ret_obstacle);

/* Looks for another program's DNAT rule that takes PORT_INDEX before lbstate's does. */
bool obstacles_name_foreign_nat(const struct obstacle_scene *scene, size_t port_index,
                                struct obstacle *ret_obstacle);

/* True if the firewall admits only some clients to PORT_INDEX, and drops each of SOURCES. */
bool obstacles_shut_out(const struct obstacle_scene *scene, size_t port_index,
                        const struct ip *sources, size_t n_sources);

/* True if the firewall may drop some clients' packets to the listen PORT, and pass those of others.
 * A floating address needn't list the port. */
bool obstacles_single_clients_out(const struct obstacle_scene *scene, uint8_t protocol,
                                  uint16_t port);

/* True if the firewall admits certain clients to PORT_INDEX, but only by rules that name no port.
 * Such rules may be meant for administrators. */
bool obstacles_admit_without_port(const struct obstacle_scene *scene, size_t port_index);

/* Reports that clients arrive to which there is no route, as FAMILY has no default route. Their
 * sources may be forged, so the finding is an error only if the node once had one (HAD_ROUTE). */
void obstacles_name_unrouted_clients(int family, bool had_route, struct obstacle *ret_obstacle);

#endif
