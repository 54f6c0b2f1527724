/* survey.h - what the kernel's routes say about the way to the targets of services. It follows the
 * changes of routes and interfaces by itself. It asks for a few targets at a time, so that nothing
 * waits for it. All functions and callbacks run on the loop. */
#ifndef LBSTATE_TRAFFIC_SURVEY_H
#define LBSTATE_TRAFFIC_SURVEY_H

#include "base/queue.h"
#include "traffic/decisions/catalog.h"

#include <uv.h>

enum way {
    WAY_USUAL,      /* Through the interface of the listen address, to this node, or unknown. */
    WAY_OTHER_LINK, /* Through another interface. */
    WAY_BROADCAST,
    WAY_ROUTED, /* Only with direct return: through a gateway, or in no subnet of the node. */
    WAY_NO_ROUTE,
    WAY_NO_CARRIER,
    WAY_CUT_OFF, /* Through another interface, whose link is dead. Only without health checks. */
};

struct link;
struct mac;
struct prober;
struct survey;

/* Embedded in its owner, who zeroes it. */
struct surveyed {
    void *data;
    void (*on_changed)(void *data); /* The ways have changed. It must not call these functions. */

    /* Read-only. NULL: all are WAY_USUAL. Otherwise an enum way for each target, port by port, and
     * then one for the default target. */
    uint8_t *ways;
    char parent[ROUTE_PARENT_SIZE]; /* Read-only. */

    /* Read-only. 0: with direct return, each target on a link is in a subnet of that link's interface.
     * Otherwise a hash of the others' interfaces, which only survey_find_link() tells. */
    uint64_t odd_links;

    /* Private. */
    const struct service *service;
    struct queue link;
};

/* LINK and PROBER are borrowed. The link is told which machines should answer on it, and the prober
 * when a rule or a setting has changed. ERROR_IO, ERROR_NO_MEMORY. */
MUST_CHECK int survey_open(uv_loop_t *loop, struct link *link, struct prober *prober,
                           struct survey **ret_survey, struct error *error);

/* Nothing must be surveyed. The loop frees the memory. SURVEY may be NULL. */
void survey_close(struct survey *survey);

/* Surveys SERVICE, which is borrowed, instead of an earlier one. PARENT is that of its route. If a
 * way was unusual, the ways are those of SERVICE when this returns. Otherwise they follow soon.
 * ERROR_NO_MEMORY. */
MUST_CHECK int survey_set(struct survey *survey, struct surveyed *surveyed,
                          const struct service *service, const char *parent, struct error *error);

/* Tells the link that the default gateway of FAMILY should answer, if that is behind the interface with
 * INDEX. survey_set() does so by itself. */
void survey_expect_gateway(struct survey *survey, int family, uint32_t index);

/* The link's interfaces or their faults have changed. */
void survey_repeat(struct survey *survey);

/* Returns the index of the interface through which TARGET is reached without a gateway; 0: none. */
uint32_t survey_find_link(struct survey *survey, const struct ip *target);

/* True: TARGET is on a link of this node, and has one of the N MACS. The kernel asks for an unknown
 * one. */
bool survey_has_mac(struct survey *survey, const struct ip *target, const struct mac *macs,
                    size_t n);

/* Does nothing unless it is surveyed. */
void survey_remove(struct surveyed *surveyed);

#endif
