/* floats.h - the floating addresses of this node (doc/development/traffic-protocol.md). A part of
 * sites.h.
 *
 * The link treats one as any listen address. Instead of translation, its holder has it on the interface.
 * A kernel would answer for it without a daemon. So it expires there unless it is renewed, and the kernel
 * falls silent even earlier (kernel/mute.h). */
#ifndef LBSTATE_TRAFFIC_FLOATS_H
#define LBSTATE_TRAFFIC_FLOATS_H

#include "traffic/decisions/findings.h"
#include "traffic/decisions/own_service.h"

struct site;
struct sites;

/* What a site has while its address floats. */
struct floating {
    /* Read-only. */
    struct own_service service;
    int interface;   /* That should have the address; 0: none. */
    bool is_added;   /* It has. */
    bool is_refused; /* For another cause than the check. */

    /* Private. */
    struct site *site;
    struct queue link;
    bool is_vouched; /* It has the long lifetime, which relies on the kernel's silence. */
    int offers_on;   /* The interface on which it may be offered; 0: none. */
    uint64_t offered_us;
    unsigned patience_ms; /* What its traffic.failover_ms has above the default. */
    bool passes;
    uint64_t grace_end_us; /* Until then it still takes the address. 0: it has no such time. */
    uint64_t retry_us;     /* Until then the kernel's refusal stands. 0: there is none. */
    char refusal[FINDING_TEXT_MAX];
    char cause[FINDING_TEXT_MAX];
};

/* Embedded in the sites. All members are private. */
struct floats {
    struct queue all;
    uint64_t turn_us;    /* The next one. */
    uint64_t renewal_us; /* The same for the long lifetimes. */
    bool has_changed;    /* An address has come or gone. */
    uint64_t next_warning_us;
};

void floats_init(struct floats *floats);

/* Takes the addresses that an earlier run has left. ADOPT returns the site of each, or NULL without
 * memory. The errors are those of addresses_list(). */
MUST_CHECK int floats_adopt(struct sites *sites,
                            struct site *(*adopt)(struct sites *sites, const struct ip *address,
                                                  const char *parent),
                            struct error *error);

/* To be called first in each update of SITE, whose RECORD floats. ROUTE is NULL while the node has no
 * interface for it. ERROR_NO_MEMORY. */
MUST_CHECK int floats_follow(struct site *site, const struct catalog_record *record,
                             const struct route *route, struct error *error);

/* The address of SITE doesn't float, or no longer. */
void floats_forget(struct site *site);

/* Returns why this node takes the address of SITE from nobody, or NULL. A node that has it keeps it
 * whatever its service does, and one whose service has just failed still takes it. */
const char *floats_get_refusal(const struct site *site, bool has_other_holder);

/* False: the node must not answer for SITE, even without a refusal. */
bool floats_is_ready(const struct site *site);

/* True: the node has an interface for SITE, and its service passes now. */
bool floats_passes(const struct site *site);

/* To be called last in each update of SITE. The address gets an interface if the site is answered. ROUTE
 * is NULL unless the node should have it. Sets the finding of the topic `backends`. */
void floats_update(struct site *site, const struct route *route);

/* The node no longer answers for SITE. It may be any site, as for the next three functions. */
void floats_release(struct site *site);

/* The node has the address of SITE beyond doubt. The next floats_settle() puts it on the interface. */
void floats_on_gained(struct site *site);

/* Neighbours are about to learn that this node has the address of SITE. */
void floats_on_announcing(struct site *site);

/* True: the node has just offered the address of SITE to the other daemons. */
bool floats_is_offered(const struct site *site);

/* Changes the interfaces, and renews the addresses if that is due. Call it at least ten times a second.
 * It may mark sites. */
void floats_settle(struct sites *sites);

/* The daemon ends. The addresses stay for its restart, unless it is leaving. */
void floats_part(struct sites *sites);

#endif
