/* trial_fault.h - a *fault*: a port whose trials fail, or an address that doesn't answer ARP or ND.
 * The holder is asked about its real clients, which may excuse the fault. Runs on the loop. */
#ifndef LBSTATE_TRAFFIC_TRIAL_FAULT_H
#define LBSTATE_TRAFFIC_TRIAL_FAULT_H

#include "traffic/diagnosis/selftest/client_evidence.h"
#include "traffic/diagnosis/selftest/trial_excuse.h"
#include "traffic/diagnosis/selftest/trial_plan.h"
#include "traffic/diagnosis/selftest/trials.h"

/* What a member has answered about its real clients (client_evidence.h). */
struct trial_fault_answer {
    uint64_t member_id; /* 0 if no member has answered. */
    enum clients clients;
    bool is_guarded;
    bool is_unused;
    uint64_t time_us;
};

/* The owner zeroes this struct, and sets the members of the first group. */
struct trial_fault {
    struct client_evidence *client_evidence;
    void *data;
    void (*on_changed)(void *data, const struct ip *address); /* IS_SET or EXCUSE may be new. */
    uint8_t protocol;
    uint16_t port; /* 0 for a fault of ARP or ND. */
    char port_text[TRIAL_PORT_TEXT_SIZE];

    /* What the owner has found, before trial_fault_raise(). */
    enum finding_code code;
    struct finding_fields fields;
    char text[160];         /* Storage for the reason or the interface name in FIELDS. */
    unsigned n_inexcusable; /* For this many more failed series, excuses are ignored. */
    bool has_other_way;     /* The trials fail, but one on another way was answered. */
    bool has_wrong_source;
    /* Behind BGP: the way whose source address gets no answers. Its interface is 0 if none. */
    struct trial_way lost_way;
    uint64_t pause_us; /* The pause that has come before the last failure. */

    /* When trial_fault_report() is due again, or 0. The owner clears it when trials pass. */
    uint64_t report_us;

    /* Read-only. */
    bool is_set;
    enum trial_excuse excuse; /* An excuse turns the finding into a warning. */

    /* Private. */
    unsigned n_excuses;
    bool is_asking;
    struct client_evidence_question question;
    struct trial_fault_answer last_answer;
};

/* Asks the holder of SUBJECT whether real clients are served, and then sets the fault. */
void trial_fault_raise(struct trial_fault *fault, const struct trial_subject *subject);

/* Sends a failure report (failure_reports.h), so that VIP's holder can show the fault itself. */
void trial_fault_report(struct trial_fault *fault, const struct vip *vip);

/* Cancels the question to the holder, and clears the fault. */
void trial_fault_end(struct trial_fault *fault);

#endif
