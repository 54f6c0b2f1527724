/* obstacles.h - says what on this host stops the connections of a service, with the remedy. The
 * functions ask only for routes, and so may run on the loop. */
#ifndef LBSTATE_TRAFFIC_OBSTACLES_H
#define LBSTATE_TRAFFIC_OBSTACLES_H

#include "traffic/plan/plan.h"
#include "traffic/clients/losses.h"
#include "traffic/core/findings.h"
#include "traffic/host/firewall.h"
#include "traffic/net/route_lookup.h"

/* So many targets of one service are looked at, spread over its ports. */
#define OBSTACLES_TARGETS_MAX 64

/* A *port index* is an index into the service's ports. N_PORTS stands for the default target. */
struct obstacle_scene {
    const struct firewall *firewall;
    struct route_lookup *route_lookup;
    const struct plan *plan;
    const char *front;     /* The interface on which the node answers for the address. "": none. */
    bool has_failed_probe; /* The service of a floating address has, and isn't offline yet. */
    bool is_port_unused; /* See host_path_is_port_unused(). A closed port is then only a warning. */
    bool has_own_forwarding; /* As in options.h. */
};

struct obstacle {
    struct finding_text finding;
    bool is_firewall;
    bool is_at_backends; /* This host passes the packets. */
    bool blames_listen;  /* The backend works without the listen address. */
};

/* Finds the port index of a listen port. False: the port has no target that gets connections. */
bool obstacles_find_port_index(const struct plan *plan, uint8_t protocol, uint16_t port,
                               size_t *ret_port_index);

/* Looks for what is certain without any traffic. LOSSES has an entry for each port index, or is
 * NULL. A port that has served clients is blamed only if just some of its targets are blocked. If
 * all seem blocked, the packets are right, and the rules were misread. */
bool obstacles_foresee(const struct obstacle_scene *scene, const struct loss *losses,
                       struct obstacle *ret_obstacle);

/* Looks on this host for the reason why all targets of a port are offline. */
bool obstacles_explain_offline(const struct obstacle_scene *scene, struct obstacle *ret_obstacle);

/* Looks for the cause of the LOSS at PORT_INDEX. The loss must be certain. False: the loss may be
 * intended. */
bool obstacles_explain(const struct obstacle_scene *scene, size_t port_index,
                       const struct loss *loss, struct obstacle *ret_obstacle);

/* True: the firewall admits certain clients to PORT_INDEX, and surely none of SOURCES. */
bool obstacles_shut_out(const struct obstacle_scene *scene, size_t port_index,
                        const struct ip *sources, size_t n_sources);

/* True: the firewall may drop the packets of certain clients to that listen port, and pass others. A
 * floating address needn't list the port. */
bool obstacles_single_clients_out(const struct obstacle_scene *scene, uint8_t protocol,
                                  uint16_t port);

/* True: the firewall admits certain clients on the way of PORT_INDEX, but only by rules that name no
 * port. Such rules may be meant for administrators. */
bool obstacles_admit_without_port(const struct obstacle_scene *scene, size_t port_index);

/* Names the missing default route, for whose lack clients certainly fail. Their sources may be forged,
 * so it is an error only if the node has HAD_ROUTE. */
void obstacles_name_unrouted_clients(int family, bool had_route, struct obstacle *ret_obstacle);

/* Names a target whose loss is certain. False: the target gets no connections, or nothing explains why its
 * answers don't leave the node. */
bool obstacles_name_suspect(const struct obstacle_scene *scene, const struct suspect *suspect,
                            struct obstacle *ret_obstacle);

#endif
