/* The stand-ins of traffic_world.h for the offers, the routers and the protected addresses. */
#include "test/unit/traffic/traffic_world.h"

#include "test/lib/cmocka_all.h"
#include "traffic/net/protected_addresses.h"
#include "traffic/net/uplinks.h"

void forwarding_note_loss(struct forwarding *forwarding, const struct ip *address)
{
    (void)forwarding;
    (void)address;
    world.n_losses++;
}

int link_check_interface(const struct link *link, const struct ip_subnet *route, const char *parent,
                         struct error *error)
{
    (void)link;
    return link_check_route(NULL, route, parent, error);
}

struct segments *link_get_segments(struct link *link)
{
    (void)link;
    return NULL;
}

void segments_add_address(struct segments *segments, const struct interface *interface)
{
    (void)segments;
    (void)interface;
}

bool segments_reach_daemon(const struct segments *segments, int interface, const struct mac *mac)
{
    (void)segments;
    (void)interface;
    (void)mac;
    return !world.is_unreached;
}

bool segments_is_deaf(const struct segments *segments, int interface, const struct mac *mac)
{
    (void)segments;
    (void)interface;
    (void)mac;
    return world.is_deaf;
}

bool segments_reach_gateway(const struct segments *segments, int interface, int family,
                            const struct speaker *own)
{
    (void)segments;
    (void)interface;
    (void)family;
    (void)own;
    return false;
}

enum segment_fault segments_fault(const struct segments *segments, int interface)
{
    (void)segments;
    (void)interface;
    return SEGMENT_WORKS;
}

struct link_survey segments_survey(const struct segments *segments, uint64_t history)
{
    (void)segments;
    (void)history;
    return world.survey;
}

bool target_routes_cross_dead_link(struct target_routes *target_routes,
                                   const struct service_routes *service_routes)
{
    (void)target_routes;
    (void)service_routes;
    return !world.avoids_dead_links;
}

const struct interfaces *link_get_interfaces(const struct link *link)
{
    (void)link;
    return NULL;
}

bool link_is_on_loopback(const struct link *link, const struct ip *address)
{
    (void)link;
    (void)address;
    return false;
}

void offers_open(uv_loop_t *loop, bool (*adopts)(void *data, const struct exported_address *shown),
                 void *data, struct offers **ret_offers)
{
    (void)loop;
    (void)data;
    world.adopts_offer = adopts;
    *ret_offers = NULL;
}

void offers_close(struct offers *offers, bool withdraws)
{
    (void)offers;
    (void)withdraws;
}

void offers_set(struct offers *offers, const struct exported_address *wanted)
{
    (void)offers;
    world.rank = wanted->rank;
    assert_true(world.has_bgp);
}

void offers_lower_routes(struct offers *offers)
{
    (void)offers;
    world.rank = OFFER_STANDBY;
}

void offers_apply(struct offers *offers)
{
    (void)offers;
}

const char *offers_get_failure(const struct offers *offers, int family, const char **ret_remedy)
{
    (void)offers;
    (void)family;
    (void)ret_remedy;
    return NULL;
}

int uplinks_open(uv_loop_t *loop, const struct interfaces *interfaces,
                 void (*on_changed)(void *data), void *data, struct uplinks **ret_uplinks,
                 struct error *error)
{
    (void)loop;
    (void)interfaces;
    (void)on_changed;
    (void)data;
    (void)error;
    *ret_uplinks = (void *)&world;
    return ERROR_NONE;
}

void uplinks_close(struct uplinks *uplinks)
{
    (void)uplinks;
}

const char *uplinks_guess_name(const struct uplinks *uplinks, int family)
{
    (void)uplinks;
    (void)family;
    return "eth0";
}

const char *uplinks_get_name(const struct uplinks *uplinks, int family, const char *parent,
                             size_t number)
{
    (void)uplinks;
    (void)family;
    (void)parent;
    (void)number;
    return NULL;
}

bool uplinks_lack_peering(const struct uplinks *uplinks)
{
    (void)uplinks;
    return false;
}

bool uplinks_know_sessions(const struct uplinks *uplinks)
{
    (void)uplinks;
    return true;
}

const char *uplinks_find_lost(const struct uplinks *uplinks)
{
    (void)uplinks;
    return NULL;
}

bool uplinks_have_frr(const struct uplinks *uplinks)
{
    (void)uplinks;
    return false;
}

enum offer_sessions uplinks_get_sessions(const struct uplinks *uplinks, int family)
{
    (void)uplinks;
    (void)family;
    return SESSIONS_OWN;
}

static const struct ip *find_in(const struct ip_subnet *subnet, const struct ip *address)
{
    return address->family != 0 && ip_subnet_contains(subnet, address) ? address : NULL;
}

const struct ip *uplinks_find_neighbour(const struct uplinks *uplinks,
                                        const struct ip_subnet *subnet)
{
    (void)uplinks;
    return find_in(subnet, &world.bgp_neighbour);
}

const struct interface *interfaces_get(const struct interfaces *interfaces, int index)
{
    (void)interfaces;
    (void)index;
    return NULL;
}

const struct interface *interfaces_find(const struct interfaces *interfaces,
                                        const struct ip_subnet *subnet, const char *parent)
{
    (void)interfaces;
    (void)subnet;
    (void)parent;
    return NULL;
}

struct ip interfaces_find_own(const struct interfaces *interfaces,
                              const struct interface *interface, const struct ip *near)
{
    (void)interfaces;
    (void)interface;
    return *near;
}

struct ip interfaces_find_within(const struct interfaces *interfaces,
                                 const struct ip_subnet *subnet)
{
    (void)interfaces;
    (void)subnet;
    return (struct ip){0};
}

bool interfaces_is_broadcast(const struct interfaces *interfaces, const struct ip *address)
{
    (void)interfaces;
    (void)address;
    return false;
}

const struct interface *interfaces_find_covered(const struct interfaces *interfaces,
                                                const struct ip_subnet *subnet)
{
    (void)interfaces;
    (void)subnet;
    return NULL;
}

int protected_addresses_open(uv_loop_t *loop, void (*on_changed)(void *data), void *data,
                             struct protected_addresses **ret_protected_addresses,
                             struct error *error)
{
    (void)loop;
    (void)data;
    (void)error;
    world.on_protected_addresses = on_changed;
    *ret_protected_addresses = NULL;
    return ERROR_NONE;
}

void protected_addresses_close(struct protected_addresses *protected_addresses)
{
    (void)protected_addresses;
}

const struct ip *
protected_addresses_find_member(const struct protected_addresses *protected_addresses,
                                const struct ip_subnet *subnet)
{
    (void)protected_addresses;
    return find_in(subnet, &world.member);
}

const struct ip *
protected_addresses_find_gateway(const struct protected_addresses *protected_addresses,
                                 const struct ip_subnet *subnet)
{
    (void)protected_addresses;
    return find_in(subnet, &world.gateway);
}

bool protected_addresses_has_port(const struct protected_addresses *protected_addresses,
                                  const struct ip *address, uint16_t port)
{
    (void)protected_addresses;
    (void)address;
    (void)port;
    return false;
}
