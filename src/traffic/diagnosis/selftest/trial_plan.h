/* trial_plan.h - chooses the ports of a record that the self-test tries, and says which outcomes
 * are failures there. Pure functions. */
#ifndef LBSTATE_TRAFFIC_TRIAL_PLAN_H
#define LBSTATE_TRAFFIC_TRIAL_PLAN_H

#include "traffic/diagnosis/selftest/trial_pace.h"
#include "traffic/diagnosis/selftest/trial_packet.h"
#include "traffic/model/catalog/catalog.h"
#include "traffic/model/plan/plan.h"

#define TRIAL_PLAN_PORTS_MAX 16

#define TRIAL_PORT_TEXT_SIZE sizeof "tcp/65535"

struct vip;

struct trial_port {
    uint8_t protocol;
    uint16_t number;
    /* A refusal is no failure, as the port may be closed on purpose. It is a range's first port
     * that isn't probed, or the probed port of a floating address without traffic.ports. */
    bool may_refuse;
    /* The port's health check, or zeros. Its interval bounds the trials, and a UDP trial sends its
     * request. A floating address' other ports have only the interval. The strings are borrowed. */
    struct check_settings check;
};

struct trial_plan {
    struct trial_port ports[TRIAL_PLAN_PORTS_MAX];
    size_t n_ports;
};

/* Lists the ports of RECORD that get trials: up to TRIAL_PLAN_PORTS_MAX with a health check and,
 * unless WITH_CLOSED, a usable target. Of a range only the first port is listed; of a floating
 * address, those of own_service_list_ports(). A UDP port is listed only if its check uses that very
 * port, and expects an answer. PLAN says which targets are usable; with NULL, none is. */
void trial_plan_make(const struct catalog_record *record, const struct plan *plan, bool with_closed,
                     struct trial_plan *ret_plan);

/* As trial_plan_make(), with the plan that VIP has for RECORD. */
void trial_plan_of_vip(const struct vip *vip, const struct catalog_record *record, bool with_closed,
                       struct trial_plan *ret_plan);

/* An address with a self-test. It is valid until the records or the VIPs change. */
struct trial_subject {
    const struct vip *vip;
    const struct catalog_record *record;
    struct trial_plan plan;
};

/* False: VIP has no record with a self-test. WITH_CLOSED is for trial_plan_make(). */
bool trial_plan_find_subject(const struct vip *vip, bool with_closed,
                             struct trial_subject *ret_subject);

/* Returns what bounds the trials of PORT, a port of VIP. */
struct trial_pace trial_plan_get_pace(const struct vip *vip, const struct trial_port *port);

const struct trial_port *trial_plan_find(const struct trial_plan *plan, uint8_t protocol,
                                         uint16_t number);

/* True if OUTCOME means that the port's clients fail. MAY_REFUSE is from struct trial_port. */
static inline bool trial_outcome_fails(enum trial_outcome outcome, bool may_refuse)
{
    return outcome != TRIAL_ANSWERED && outcome != TRIAL_RETURNED &&
           (outcome != TRIAL_REFUSED || !may_refuse);
}

/* Writes a text such as "tcp/80". */
void trial_port_format(uint8_t protocol, uint16_t number, char out[TRIAL_PORT_TEXT_SIZE]);

#endif
