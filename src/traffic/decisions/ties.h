/* ties.h - the groups of addresses that the key traffic.with connects. A stand-in needs them only
 * while a holder is silent, so they are found anew each time. A part of sites.h. */
#ifndef LBSTATE_TRAFFIC_TIES_H
#define LBSTATE_TRAFFIC_TIES_H

#include "rules/ip.h"

struct site;
struct sites;

/* What holds for some address of a group. */
struct tie_facts {
    bool is_refused; /* This node can't serve it. */
    bool is_unfit;
    bool is_taken; /* This node stands in for it, because its holder is silent, */
    bool pulls;    /* and is sure that its own link isn't the dead one. */
};

/* Embedded in a site, and zeroed at first. All members are private. */
struct site_tie {
    struct ip with; /* The family 0: none. */
    struct tie_facts facts;
    struct site_tie *parent;
};

/* WITH is the address that the record of SITE names, or NULL. */
void ties_set(struct site *site, const struct ip *with);

/* Finds the groups, and sums up what DESCRIBE says of their sites. It takes time for each site. */
void ties_gather(struct sites *sites, struct tie_facts (*describe)(const struct site *site));

/* Valid after ties_gather(), until a site changes. */
struct tie_facts ties_get(struct site *site);

#endif
