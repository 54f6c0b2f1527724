/* catalog.h - this node's view of the store: networks, and records with their holders and health.
 * The catalog is built from the watch's events. No I/O; it runs on the loop. */
#ifndef LBSTATE_TRAFFIC_CATALOG_H
#define LBSTATE_TRAFFIC_CATALOG_H

#include "base/hash_table.h"
#include "base/queue.h"
#include "lbstate/watch.h"
#include "traffic/model/catalog/catalog_record.h"
#include "traffic/model/catalog/usage_counts.h"

/* Room for an interface name and its VLAN suffix. A truncated name matches no interface. */
#define ROUTE_PARENT_SIZE 24

/* A subnet of listen addresses on one link. As a hash key, it has no padding and zeroed gaps. */
struct route {
    struct ip_subnet subnet;
    char parent[ROUTE_PARENT_SIZE]; /* The interface. "": the subnet selects the interface. */
    /* 1: this is a host route for a record that lies outside the routes of its lan network. */
    uint8_t is_stray;
    uint8_t is_notify; /* 1: the network has traffic.announce=notify. */
    uint8_t is_bgp;    /* 1: the network has traffic.announce=bgp or bgp-routes. */
    uint8_t is_whole;  /* 1: BGP announces the route as a whole (traffic.announce=bgp-routes). */
};

#define CATALOG_MEMBERS_MAX 64

struct catalog_member {
    uint64_t id;
    char name[64]; /* Used only in messages, so a longer name is truncated. */
};

/* To make an empty catalog, zero the struct and set ON_CHANGED. */
struct catalog {
    void *data;
    /* Called just before or after a change of the record or route that ADDRESS has. */
    void (*on_changed)(void *data, const struct ip *address);

    bool is_loaded;      /* The watch has delivered all records at least once. */
    bool routes_changed; /* The networks' routes need a new check. controller.c clears the flag. */
    int64_t revision;    /* The revision of the last event. */
    /* The newest revision of any record on a bgp-routes network. Other nodes compare their revision
     * with it, to learn that their records are outdated. */
    int64_t whole_revision;
    uint64_t history; /* A hash of the database's epoch. 0: the catalog isn't loaded. */

    size_t n_tenants; /* The number of networks that are tenants (usage_counts.h). */

    bool has_had_network; /* The database has had a network in its current epoch. */
    bool is_emptied;      /* A restore or a recovery has left the database without its networks. */

    /* True until the first catalog_set_level(). If this release has switches (switches.h), the
     * level affects how records are read, so events are dropped until then. */
    bool awaits_level;
    bool lacks_additions; /* Some member is too old for this release's new config keys. */
    /* The catalog needs all records again (LBSTATE_WATCH_ALL), because it has dropped events or
     * LACKS_ADDITIONS has changed. The caller clears the flag. */
    bool must_reload;

    /* Private. */
    struct hash_table networks;
    struct hash_table listings;
    struct usage_counts restricted; /* The name hashes of the projects with restricted=true. */
    int64_t last_version;
    /* The holders' names; the oldest is overwritten when the array is full. */
    struct catalog_member members[CATALOG_MEMBERS_MAX];
    size_t n_named;
};

void catalog_close(struct catalog *catalog);

/* Sets the protocol LEVEL that all members understand (entity/traffic_body.h). */
void catalog_set_level(struct catalog *catalog, int64_t level);

void catalog_apply(struct catalog *catalog, const struct lbstate_watch_event *event);

/* Returns the served record of ADDRESS, or NULL. If several networks have the address, every node
 * chooses the same record. *RET_ROUTE gets the route that contains the address, or NULL; RET_ROUTE
 * may be NULL. The record and the route are valid until the next event. */
const struct catalog_record *catalog_find(const struct catalog *catalog, const struct ip *address,
                                          const struct route **ret_route);

/* Returns the name of the member with ID, valid until the next event. NULL: the catalog hasn't seen
 * that member as a holder, or has forgotten it. */
const char *catalog_find_member(const struct catalog *catalog, uint64_t id);

/* Calls VISIT for the routes of all served networks, and then for the host routes with IS_STRAY. A
 * route may come more than once. */
void catalog_visit_routes(const struct catalog *catalog,
                          void (*visit)(void *data, const struct route *route), void *data);

/* Returns by how much the highest traffic.failover_ms of the served networks exceeds its default,
 * or 0. The result changes only with ROUTES_CHANGED. */
unsigned catalog_get_extra_failover_ms(const struct catalog *catalog);

#endif
