#include "traffic/diagnosis/selftest/trial_fault.h"

#include "base/clock.h"
#include "traffic/diagnosis/selftest/trial_ways.h"

#include <sys/param.h>

/* The pause between failure reports on the link. The holder forgets one that isn't repeated. */
#define REPORT_PAUSE_US (4 * 1000 * 1000)

/* This node is taken to be banned if none of its trials has ever passed, while the holder has said
 * this many times that it serves real clients. The failed trials then give only a warning. */
#define LASTING_EXCUSES 8

/* If the holder doesn't answer, as during a restart, its last answer is used for this long,
 * besides the pause between two series. */
#define LAST_ANSWER_US (30 * 1000 * 1000)

/* True if routed clients get through, as the extra trial on the other way was answered. Behind BGP
 * it's false if the holder's default gateway, which carries replies, is on the bad uplink. */
static bool passes_routed_clients(const struct trial_fault *fault, const struct vip *vip)
{
    const struct ip *gateway = &fault->question.gateway;

    return fault->has_other_way &&
           (fault->lost_way.interface == 0 || gateway->family == 0 || vip == NULL ||
            !trial_ways_share_link(vip, &fault->lost_way, gateway));
}

static enum trial_excuse find_excuse(const struct trial_fault *fault, const struct vip *vip,
                                     const struct trial_fault_answer *answer)
{
    return trial_excuse_find(
        &(struct trial_evidence){.clients = answer->clients,
                                 .is_guarded = answer->is_guarded,
                                 .is_unused = answer->is_unused,
                                 .has_wrong_source = fault->has_wrong_source,
                                 .has_other_way = passes_routed_clients(fault, vip),
                                 .was_singled_out = fault->n_excuses == LASTING_EXCUSES &&
                                                    vip != NULL && !vip->notes->was_reached,
                                 .hits_clients = fault->n_inexcusable > 0});
}

void trial_fault_report(struct trial_fault *fault, const struct vip *vip)
{
    trial_ways_report_failure(vip, fault->protocol, fault->port);
    fault->report_us = clock_monotonic_us() + REPORT_PAUSE_US;
}

/* If the holder hasn't answered, this uses its previous answer, and sends it a failure report. */
static void on_answer(void *data, enum clients clients)
{
    struct trial_fault *fault = data;
    const struct client_evidence_question *question = &fault->question;
    const struct ip *address = &question->address;
    const struct vip *vip = vips_find(fault->client_evidence->vips, address);
    const struct trial_fault_answer answer = {question->member_id, clients, question->is_guarded,
                                              question->is_unused, clock_monotonic_us()};
    bool lacks_answer;

    fault->is_asking = false;
    fault->is_set = true;
    fault->n_excuses = MIN(fault->n_excuses + (clients == CLIENTS_SERVED), LASTING_EXCUSES);
    fault->excuse = find_excuse(fault, vip, &answer);
    lacks_answer = fault->excuse == EXCUSE_NONE && !question->is_answered;
    if (question->is_answered) {
        fault->last_answer = answer;
    } else if (lacks_answer && fault->last_answer.member_id == question->member_id &&
               answer.time_us - fault->last_answer.time_us < LAST_ANSWER_US + fault->pause_us) {
        fault->excuse = find_excuse(fault, vip, &fault->last_answer);
    }
    fault->on_changed(fault->data, address);
    fault->report_us = 0;
    if (lacks_answer && vip != NULL) {
        trial_fault_report(fault, vip);
    }
}

void trial_fault_raise(struct trial_fault *fault, const struct trial_subject *subject)
{
    if (!fault->is_asking) {
        fault->is_asking = true;
        fault->question = (struct client_evidence_question){
            .address = subject->vip->address,
            .member_id = client_evidence_choose_member(subject->vip, subject->record),
            .port = fault->port != 0 ? fault->port_text : NULL,
            .data = fault,
            .done = on_answer};
        client_evidence_ask(fault->client_evidence, &fault->question);
    }
}

void trial_fault_end(struct trial_fault *fault)
{
    if (fault->is_asking) {
        client_evidence_cancel(fault->client_evidence, &fault->question);
        fault->is_asking = false;
    }
    if (fault->is_set) {
        fault->is_set = false;
        fault->n_excuses = 0;
        fault->report_us = 0;
        fault->last_answer = (struct trial_fault_answer){0};
        fault->on_changed(fault->data, &fault->question.address);
    }
}
