/* single_group.h - the *group* of single ports that should lead to one server
 * (doc/reference/single-target.md). Ports of one record belong together by their hosts, and ports
 * of tied records by their backends' names. Pure functions. */
#ifndef LBSTATE_TRAFFIC_SINGLE_GROUP_H
#define LBSTATE_TRAFFIC_SINGLE_GROUP_H

#include "traffic/model/plan/single_port.h"

#define SINGLE_GROUP_MAX (2 * BALANCE_SINGLE_PORTS_MAX)

/* A port that may be in a group. It borrows all that it points to. */
struct single_member {
    struct single_port *single;
    struct single_facts facts;
    char *const *backends; /* The names of the record's backends. */
    const char *names;     /* From single_group_join_names(). */
    void *data;            /* For the caller. */
};

struct single_group {
    struct single_member *members[SINGLE_GROUP_MAX];
    size_t n;
};

/* Returns a text that is equal for ports whose backends have the same names. BACKENDS has the names
 * of the record's backends. The caller frees the result. */
char *single_group_join_names(const struct service_port *port, char *const *backends);

/* Finds the group of MEMBER, which is one of the N_ALL ports at ALL. Those are of tied records. If
 * the group would exceed SINGLE_GROUP_MAX, it has only ports of MEMBER's record. */
void single_group_find(struct single_member *all, size_t n_all, struct single_member *member,
                       struct single_group *ret_group);

/* Tells MEMBER what the others have chosen: sets `preferred` in its facts, and `is_added` in its
 * state. Call it before single_port_advance(). */
void single_group_advise(struct single_group *group, struct single_member *member);

/* Finds a chosen server that passes the checks of all ports, and stores each member's target on it
 * in OUT_TARGETS, for single_port_join(). It reorders the members. False: there is no such server,
 * or a probe of the best one is pending. */
bool single_group_choose(struct single_group *group,
                         const struct target *out_targets[SINGLE_GROUP_MAX]);

/* Returns a port that sends its clients to another server than MEMBER does, or NULL. */
const struct single_member *single_group_find_apart(const struct single_group *group,
                                                    const struct single_member *member);

#endif
