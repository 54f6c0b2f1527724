/* visit.h - a visit is the part of `lbctl lb check` in which a member other than the holder makes
 * test connections to the listen ports, as the self-test does. On the loop. */
#ifndef LBSTATE_TRAFFIC_VISIT_H
#define LBSTATE_TRAFFIC_VISIT_H

#include "traffic/diagnosis/selftest/client_evidence.h"
#include "traffic/diagnosis/selftest/trial_series.h"

/* Whether the holder serves real clients. It is asked only after a failed visit; else zeroed. */
struct real_clients {
    enum clients clients;
    struct client_evidence_question question;
    struct visit *visit; /* Private. NULL: no answer of the holder is awaited. */
};

struct visited_port {
    struct trial_port port;
    bool needs_answer; /* False: the port gets an empty datagram, and may stay silent. */
    struct trial_series series;
    struct error error; /* Why the test connections couldn't start. */
    char text[TRIAL_PORT_TEXT_SIZE];
    struct real_clients real;
};

/* Embedded in its owner, who zeroes it and sets the first two members. */
struct visit {
    void *data;
    void (*done)(void *data);

    /* Read-only. */
    bool has_begun;
    enum trial_obstacle obstacle;
    struct ip source; /* With TRIAL_DENIED: this node's address, which traffic.allow lacks. */
    struct visited_port ports[TRIAL_PLAN_PORTS_MAX];
    size_t n_ports;
    bool has_more; /* The record has more ports than PORTS can hold. */
    struct real_clients at_any_port;
    size_t n_open;
    struct client_evidence *client_evidence;
};

/* Connects to each port of RECORD, VIP's record, that has a usable target. True: DONE is called
 * within TRIAL_LIMIT_MS. False: the visit has ended already. */
bool visit_start(struct visit *visit, struct trials *trials, const struct vip *vip,
                 const struct catalog_record *record);

/* Asks the holder, MEMBER_ID, whether it serves real clients at each port whose test failed. If
 * nobody answered ARP (IS_UNHEARD), it also asks about any port. True: DONE is called later. */
bool visit_ask_about_clients(struct visit *visit, struct client_evidence *client_evidence,
                             const struct ip *address, uint64_t member_id, bool is_unheard);

/* Stops the test connections and the requests to the holder. DONE isn't called any more. */
void visit_cancel(struct visit *visit);

/* True: a test connection to the listen address was answered. */
bool visit_has_reached(const struct visit *visit);

#endif
