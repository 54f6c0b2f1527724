/* plan.h - the VIPs and their ports: what the translators make, and the records are made of. */
#ifndef LBSTATE_CONVERT_PLAN_H
#define LBSTATE_CONVERT_PLAN_H

#include "convert/pool.h"
#include "rules/ip.h"
#include "rules/port.h"

struct plan_listener {
    struct directive *origin;
    struct port_range ports;
    const struct pool *pool;
    struct plan_listener *next;
};

struct plan_vip {
    struct ip ip;
    char text[IP_TEXT_SIZE];
    struct directive *origin;        /* NULL: only --vip names it so far. */
    struct plan_listener *listeners; /* NULL: it is a floating address. */
    struct string_map config;
    struct plan_vip *tie;          /* Leads to the first VIP with the same active node, or NULL. */
    struct directive *proxy_cause; /* The reason why HAProxy keeps serving it, or NULL. */
    uint16_t proxy_port;           /* The first port at which HAProxy has served it, or 0. */
};

/* NULL: IP is no VIP. */
struct plan_vip *plan_find_vip(const struct conversion *c, const struct ip *ip);

/* Finds or adds a VIP. ORIGIN is NULL for --vip. NULL: it is left out, and ORIGIN has a note. */
struct plan_vip *plan_add_vip(struct conversion *c, struct directive *origin, const struct ip *ip);

/* Gives both VIPs the same active node. */
void plan_tie(struct plan_vip *a, struct plan_vip *b);

/* Returns the first of the VIPs that are tied to VIP, which may be itself. */
struct plan_vip *plan_first_tied(struct plan_vip *vip);

/* True: a limit of listeners or targets was exceeded and has its note, so translators stop. */
bool plan_is_full(const struct conversion *c);

/* Lets the finished POOL serve PORTS of VIP, unless an earlier listener has one of them. */
void plan_add_listener(struct conversion *c, struct plan_vip *vip, struct directive *origin,
                       struct port_range ports, const struct pool *pool);

#endif
