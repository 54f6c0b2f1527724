/* The functions of the replaced modules that have nothing to do in the simulation. */
#include "traffic/bgp/offers.h"
#include "traffic/bgp/uplinks.h"
#include "traffic/decisions/host_path.h"
#include "traffic/decisions/second_try.h"
#include "traffic/decisions/target_routes.h"
#include "traffic/kernel/forwarding.h"
#include "traffic/link/multicast.h"
#include "traffic/net/inventory.h"
#include "traffic/net/lifelines.h"

#pragma GCC diagnostic ignored "-Wunused-parameter"

// clang-format off
void inventory_watch_close(struct inventory_watch *watch) {}

int multicast_join(struct multicast *multicast, int interface, const struct ip *group,
                   struct membership **ret_membership, struct error *error) { return ERROR_NONE; }
void multicast_leave(struct multicast *multicast, struct membership *membership) {}
void multicast_close(struct multicast *multicast) {}

void forwarding_set(struct forwarding *forwarding, const struct service *service, int64_t tag) {}
void forwarding_set_bridges(struct forwarding *forwarding, const struct bridges *bridges) {}
void forwarding_set_entrances(struct forwarding *forwarding, const struct entrances *entrances) {}
void forwarding_expect_floating(struct forwarding *forwarding) {}
void forwarding_doubt_adopted(struct forwarding *forwarding) {}
void forwarding_note_loss(struct forwarding *forwarding, const struct ip *address) {}

void offers_apply(struct offers *offers) {}
void offers_lower_routes(struct offers *offers) {}
const char *offers_get_failure(const struct offers *offers, int family) { return NULL; }
const char *uplinks_get_name(const struct uplinks *uplinks, int family, const char *parent,
                             size_t number) { return NULL; }
const char *uplinks_find_lost(const struct uplinks *uplinks) { return NULL; }
bool uplinks_have_frr(const struct uplinks *uplinks) { return false; }
enum offer_sessions uplinks_get_sessions(const struct uplinks *uplinks,
                                         int family) { return SESSIONS_OWN; }
const struct ip *uplinks_find_neighbour(const struct uplinks *uplinks,
                                        const struct ip_subnet *subnet) { return NULL; }
void uplinks_close(struct uplinks *uplinks) {}

int lifelines_open(uv_loop_t *loop, void (*on_changed)(void *data), void *data,
                   struct lifelines **ret_lifelines, struct error *error) { return ERROR_NONE; }
void lifelines_read_members(struct lifelines *lifelines, const json_t *metadata) {}
const struct ip *lifelines_find_member(const struct lifelines *lifelines,
                                       const struct ip_subnet *subnet) { return NULL; }
const struct ip *lifelines_find_gateway(const struct lifelines *lifelines,
                                        const struct ip_subnet *subnet) { return NULL; }
void lifelines_close(struct lifelines *lifelines) {}

uint32_t target_routes_find_link(struct target_routes *target_routes,
                                 const struct ip *target) { return 0; }
bool target_routes_cross_dead_link(struct target_routes *target_routes,
                                   const struct service_routes *service_routes) { return false; }
bool target_routes_has_mac(struct target_routes *target_routes, const struct ip *target,
                           const struct mac *macs, size_t n) { return false; }
void target_routes_repeat(struct target_routes *target_routes) {}
void target_routes_remove(struct service_routes *service_routes) {}
void target_routes_close(struct target_routes *target_routes) {}

int host_path_open(uv_loop_t *loop, struct vips *vips, struct host_path **ret_host_path,
                   struct error *error) { return ERROR_NONE; }
void host_path_follow(struct host_path *host_path, struct vip *vip, const char *parent) {}
void host_path_forget(struct vip *vip) {}
void host_path_close(struct host_path *host_path) {}
int second_try_open(struct vips *vips, struct second_try **ret_second_try, struct error *error) { return ERROR_NONE; }
void second_try_follow(struct vip *vip) {}
void second_try_forget(struct vip *vip) {}
void second_try_close(struct second_try *second_try) {}
// clang-format on
