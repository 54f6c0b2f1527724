/* catalog.h - what the store says: networks, and records with their holders and health. The catalog
 * is made of the watch's events, and does no I/O. */
#ifndef LBSTATE_TRAFFIC_CATALOG_H
#define LBSTATE_TRAFFIC_CATALOG_H

#include "base/hash_table.h"
#include "base/queue.h"
#include "lbstate/watch.h"
#include "traffic/catalog/catalog_record.h"
#include "traffic/tenants/usage_counts.h"

/* A valid parent fits with its VLAN. No interface has so long a name, so a truncated name matches
 * none. */
#define ROUTE_PARENT_SIZE 24

/* Listen addresses on one link. Has no padding, and unused bytes are 0. */
struct route {
    struct ip_subnet subnet;
    char parent[ROUTE_PARENT_SIZE]; /* "": the interface is found by the subnet. */
    /* 1: the route is only a record's address, outside the routes of a lan network. */
    uint16_t is_stray;
    uint8_t is_bgp;   /* 1: the route's network has traffic.announce=bgp or bgp-routes. */
    uint8_t is_whole; /* 1: it has bgp-routes. */
};

#define CATALOG_MEMBERS_MAX 64

struct catalog_member {
    uint64_t id;
    char name[64]; /* Only for messages, so a longer name is cut. */
};

/* A zeroed catalog with ON_CHANGED is empty. */
struct catalog {
    void *data;
    /* What catalog_find() returns for ADDRESS is about to change, or has changed. */
    void (*on_changed)(void *data, const struct ip *address);

    bool is_loaded;         /* The catalog has had all records. */
    bool routes_changed;    /* For the owner to clear. */
    int64_t revision;       /* Of the last event. */
    int64_t whole_revision; /* Of the newest record that has had bgp-routes since the last load. */
    uint64_t history;       /* A hash of the records' history. 0: the catalog isn't loaded. */

    size_t n_tenants; /* Networks that are tenants (usage_counts.h). */

    bool has_had_network; /* In that history. */
    bool is_emptied;      /* This history has had no network, but the one before had. */

    /* For the owner to set at first: catalog_set_level() wasn't called yet. If a key of
     * rules/keys/additions.h is a switch, no record can be read meanwhile, and events are dropped. */
    bool awaits_level;
    bool lacks_additions; /* The cluster can't store those of rules/keys/additions.h yet. */
    /* For the owner to clear: events were dropped, or read with other switches. The catalog needs
     * LBSTATE_WATCH_ALL again. */
    bool must_reload;

    /* Private. */
    struct hash_table networks;
    struct hash_table listings;
    struct usage_counts restricted; /* The projects with restricted=true, by a hash of the name. */
    int64_t last_version;
    struct catalog_member members[CATALOG_MEMBERS_MAX]; /* A new member replaces the oldest. */
    size_t n_named;
};

void catalog_close(struct catalog *catalog);

/* LEVEL is what all members understand (entity/traffic_body.h). */
void catalog_set_level(struct catalog *catalog, int64_t level);

/* Applies an event of any type. */
void catalog_apply(struct catalog *catalog, const struct lbstate_watch_event *event);

/* Returns the served record of ADDRESS, or NULL. Networks with different uplinks may have the same
 * address; every node then chooses the same record. RET_ROUTE, which may be NULL, gets the route
 * that has the address, or NULL. Both are valid until the next event. */
const struct catalog_record *catalog_find(const struct catalog *catalog, const struct ip *address,
                                          const struct route **ret_route);

/* Returns the name of a member that has held an address, or NULL. The name is valid until the next
 * event. */
const char *catalog_find_member(const struct catalog *catalog, uint64_t id);

/* Calls VISIT for the routes of all served networks, and then for the stray routes. A route may
 * come more than once. */
void catalog_visit_routes(const struct catalog *catalog,
                          void (*visit)(void *data, const struct route *route), void *data);

/* Returns by how much the highest traffic.failover_ms of the served networks exceeds its default,
 * or 0. The result changes only with ROUTES_CHANGED. */
unsigned catalog_get_extra_failover_ms(const struct catalog *catalog);

static inline const char *route_parent(const struct route *route)
{
    return route->parent[0] == '\0' ? NULL : route->parent;
}

#endif
