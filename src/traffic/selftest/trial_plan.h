/* trial_plan.h - which ports of a record the self-test trials, and what each outcome means there. Pure
 * functions. */
#ifndef LBSTATE_TRAFFIC_TRIAL_PLAN_H
#define LBSTATE_TRAFFIC_TRIAL_PLAN_H

#include "traffic/catalog/catalog.h"
#include "traffic/plan/plan.h"
#include "traffic/selftest/trial_packet.h"

#define TRIAL_PLAN_PORTS_MAX 16

#define TRIAL_PORT_TEXT_SIZE sizeof "tcp/65535"

struct vip;

struct trial_port {
    uint8_t protocol;
    uint16_t number;
    /* It may rightly be closed: no check looks at this first port of a range, or it is the checked port
     * of a floating address that doesn't name its clients' ports. */
    bool may_refuse;
    struct check_settings
        check; /* For UDP; borrows the record's texts. Zeroed: an empty datagram. */
};

struct trial_plan {
    struct trial_port ports[TRIAL_PLAN_PORTS_MAX];
    size_t n_ports;
};

/* Lists the first checked ports of RECORD that have a usable target; of a range, its first port. A
 * floating address has those of own_service_list_ports(). UDP needs a check of that very port which expects an answer. PLAN is that of RECORD with the statuses
 * of its checks, and NULL if it has none. WITH_CLOSED: ports without a usable target count, too. */
void trial_plan_make(const struct catalog_record *record, const struct plan *plan, bool with_closed,
                     struct trial_plan *ret_plan);

/* As trial_plan_make(), with the plan that VIP has for RECORD. */
void trial_plan_of_vip(const struct vip *vip, const struct catalog_record *record, bool with_closed,
                       struct trial_plan *ret_plan);

/* NULL: PLAN lacks that port. */
const struct trial_port *trial_plan_find(const struct trial_plan *plan, uint8_t protocol,
                                         uint16_t number);

/* True: clients that meet OUTCOME at a port fail. */
static inline bool trial_outcome_fails(enum trial_outcome outcome, bool may_refuse)
{
    return outcome != TRIAL_ANSWERED && outcome != TRIAL_RETURNED &&
           (outcome != TRIAL_REFUSED || !may_refuse);
}

/* Writes a text such as "tcp/80". */
void trial_port_format(uint8_t protocol, uint16_t number, char out[TRIAL_PORT_TEXT_SIZE]);

#endif
