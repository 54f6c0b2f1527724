#include "traffic/diagnosis/ondemand/visit.h"

#include "base/clock.h"
#include "traffic/control/floating/own_service.h"
#include "traffic/diagnosis/selftest/failure_level.h"

#include <sys/param.h>

/* Test connections for each target. With a few equal targets, each is hit in 99% of visits. */
#define TRIALS_PER_TARGET 4

static void on_part_done(void *data)
{
    struct visit *visit = data;

    if (--visit->n_open == 0) {
        visit->done(visit->data);
    }
}

static size_t count_trials(const struct plan *plan, const struct service_port *port)
{
    size_t n = plan_count_usable(plan, port);
    size_t n_least = plan->service->is_bgp ? TRIALS_PER_SERIES : 1;

    if (n == 0 || port->continues) {
        return 0;
    }
    if (n == 1 || port->protocol != IPPROTO_TCP) {
        return n_least;
    }
    return MIN(MAX(n * TRIALS_PER_TARGET, n_least), TRIAL_SERIES_MAX);
}

/* Starts N_TRIALS test connections to PORT, with the self-test's settings if PLAN has the port. */
static void add_port(struct visit *visit, struct trials *trials, const struct vip *vip,
                     const struct trial_plan *plan, struct trial_port port, size_t n_trials)
{
    const struct trial_port *planned = trial_plan_find(plan, port.protocol, port.number);
    struct visited_port *visited = &visit->ports[visit->n_ports++];
    /* TURN selects the source ports, so that each visit uses different ones. */
    unsigned turn = (unsigned)clock_monotonic_us();

    visited->port = planned != NULL ? *planned : port;
    trial_port_format(port.protocol, port.number, visited->text);
    visited->needs_answer = planned != NULL || port.protocol == IPPROTO_TCP;
    visited->series =
        (struct trial_series){.data = visit, .done = on_part_done, .wants_other_way = true};
    visit->n_open += trial_series_start(&visited->series, trials, vip, &visited->port,
                                        (unsigned)n_trials, turn, &visited->error) == ERROR_NONE;
}

bool visit_start(struct visit *visit, struct trials *trials, const struct vip *vip,
                 const struct catalog_record *record)
{
    const struct service *service = record->service;
    const struct plan *plan;
    const struct client_ports floating = own_service_list_ports(record);
    struct trial_plan checked;
    struct trial_way way;

    visit->has_begun = true;
    visit->obstacle = trial_ways_find(vip, 0, &way);
    visit->source = way.source;
    if (visit->obstacle != TRIAL_POSSIBLE) {
        return false;
    }
    plan = vip_ref_plan(vip, record);
    trial_plan_make(record, plan, false, &checked);
    for (size_t i = 0; i < floating.n; i++) {
        const struct trial_port port = {.protocol = floating.all[i].protocol,
                                        .number = floating.all[i].number,
                                        .may_refuse = record->client_ports == NULL};

        add_port(visit, trials, vip, &checked, port, 1);
    }
    for (size_t i = 0; service != NULL && i < service->n_ports && !visit->has_more; i++) {
        const struct service_port *port = &service->ports[i];
        size_t n_trials = count_trials(plan, port);

        visit->has_more = n_trials > 0 && visit->n_ports == TRIAL_PLAN_PORTS_MAX;
        if (n_trials > 0 && !visit->has_more) {
            add_port(visit, trials, vip, &checked,
                     (struct trial_port){.protocol = port->protocol, .number = port->first},
                     n_trials);
        }
    }
    plan_unref(plan);
    return visit->n_open > 0;
}

static void on_answer(void *data, enum clients clients)
{
    struct real_clients *real = data;
    struct visit *visit = real->visit;

    real->clients = clients;
    real->visit = NULL;
    on_part_done(visit);
}

static void ask(struct visit *visit, struct real_clients *real,
                struct client_evidence_question question)
{
    real->visit = visit;
    real->question = question;
    real->question.data = real;
    real->question.done = on_answer;
    visit->n_open++;
    client_evidence_ask(visit->client_evidence, &real->question);
}

bool visit_ask_about_clients(struct visit *visit, struct client_evidence *client_evidence,
                             const struct ip *address, uint64_t member_id, bool is_unheard)
{
    struct client_evidence_question question = {.address = *address, .member_id = member_id};

    visit->client_evidence = client_evidence;
    visit->n_open++; /* Held during this call, so that an immediate answer doesn't call DONE. */
    if (is_unheard) {
        ask(visit, &visit->at_any_port, question);
    }
    for (size_t i = 0; i < visit->n_ports; i++) {
        if (visit->ports[i].series.tally.n_failed > 0) {
            question.port = visit->ports[i].text;
            ask(visit, &visit->ports[i].real, question);
        }
    }
    return --visit->n_open > 0;
}

static void cancel_question(struct real_clients *real)
{
    if (real->visit != NULL) {
        client_evidence_cancel(real->visit->client_evidence, &real->question);
        real->visit = NULL;
    }
}

void visit_cancel(struct visit *visit)
{
    cancel_question(&visit->at_any_port);
    for (size_t i = 0; i < visit->n_ports; i++) {
        trial_series_cancel(&visit->ports[i].series);
        cancel_question(&visit->ports[i].real);
    }
}

bool visit_has_reached(const struct visit *visit)
{
    for (size_t i = 0; i < visit->n_ports; i++) {
        if (visit->ports[i].series.tally.n_answered > 0) {
            return true;
        }
    }
    return false;
}
