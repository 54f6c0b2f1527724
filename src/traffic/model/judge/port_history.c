#include "traffic/model/judge/port_history.h"

#include "base/xalloc.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

/* An outcome only counts as usual after this time, except for the last few of a quiet port. */
#define KEPT_US  UINT64_C(90000000)
#define KEPT_MIN 32

/* The usual counts are halved at this sum, so that they follow a change. */
#define USUAL_MAX 256

#define NEW_US UINT64_C(60000000)

/* Two starts of one client that are closer than this are one connection, read twice. */
#define SAME_START_US UINT64_C(100000)

/* A summary must be this much newer than a history. Its way makes it look newer than it is. */
#define TRANSIT_US UINT64_C(1000000)

/* With BGP, several nodes serve a port at once, and each must keep its own history. So a node only
 * adopts the summary of a node that has served the port this much later. */
#define IDLE_US UINT64_C(60000000)

void port_history_close(struct port_history *history)
{
    for (enum phase phase = 0; phase < PHASES; phase++) {
        free(history->phases[phase].outcomes);
    }
}

const struct served_address *port_history_find_client(const struct served_addresses *clients,
                                                      const struct ip *address)
{
    for (unsigned i = 0; i < clients->n; i++) {
        if (ip_compare(&clients->all[i].address, address) == 0) {
            return &clients->all[i];
        }
    }
    return NULL;
}

static void add_client(struct served_addresses *clients, const struct outcome *served)
{
    const struct served_address *found = port_history_find_client(clients, &served->client);
    struct served_address *client = &clients->all[found == NULL ? 0 : found - clients->all];

    if (found == NULL) {
        clients->n += clients->n < HISTORY_CLIENTS_MAX;
        memmove(client + 1, client, (clients->n - 1) * sizeof *client);
        *client = (struct served_address){.address = served->client,
                                          .new_until_us = served->begun_us + NEW_US};
    }
    client->is_routed = served->is_routed;
    client->recent_until_us = MAX(client->recent_until_us, served->begun_us + HISTORY_US);
}

static void count_usual(struct outcome_count *usual, const struct noted_outcome *noted)
{
    const struct outcome_count own = port_history_weigh_as_usual(noted);

    usual->n_served += own.n_served;
    usual->n_failed += own.n_failed;
    if (usual->n_served + usual->n_failed >= USUAL_MAX) {
        *usual = (struct outcome_count){usual->n_served / 2, usual->n_failed / 2};
    }
}

static void remove_outcome(struct phase_history *phase, size_t place)
{
    phase->n_outcomes--;
    memmove(phase->outcomes + place, phase->outcomes + place + 1,
            (phase->n_outcomes - place) * sizeof phase->outcomes[0]);
}

/* A port stays public during a fault, although it then serves no new clients. */
static bool is_public(const struct phase_history *phase, uint64_t at_us)
{
    return phase->clients.n == HISTORY_CLIENTS_MAX &&
           (phase->fault_us != 0 ? phase->fault_us : at_us) <
               phase->clients.all[HISTORY_CLIENTS_MAX - 1].new_until_us;
}

static void insert_outcome(struct phase_history *phase, const struct outcome *outcome,
                           bool was_served, uint64_t now_us)
{
    size_t place;

    while (phase->n_outcomes >= HISTORY_OUTCOMES_MAX ||
           (phase->n_outcomes >= KEPT_MIN && now_us - phase->outcomes[0].noted_us > KEPT_US)) {
        count_usual(&phase->usual, &phase->outcomes[0]);
        if (phase->outcomes[0].outcome.is_routed) {
            count_usual(&phase->usual_routed, &phase->outcomes[0]);
        }
        remove_outcome(phase, 0);
    }
    place = phase->n_outcomes++;
    phase->outcomes =
        xalloc_check(realloc(phase->outcomes, phase->n_outcomes * sizeof phase->outcomes[0]));
    for (; place > 0 && phase->outcomes[place - 1].outcome.begun_us > outcome->begun_us; place--) {
        phase->outcomes[place] = phase->outcomes[place - 1];
    }
    phase->outcomes[place] = (struct noted_outcome){
        .outcome = *outcome,
        .noted_us = now_us,
        .is_ordinary = outcome->is_known || is_public(phase, outcome->begun_us),
        .was_served = was_served};
}

/* True if a backend has answered WAIT's connection, or a later one, so that it doesn't hang. The
 * end of a fault shows nothing of that kind. */
static inline bool is_harmless_wait(const struct phase_history *phase, const struct outcome *wait,
                                    const struct outcome *served)
{
    return outcome_is_wait(wait->kind) && served->kind == OUTCOME_SERVED && phase->fault_us == 0 &&
           wait->begun_us >= phase->repaired_us && wait->begun_us <= served->begun_us &&
           ip_compare(&wait->backend, &served->backend) == 0;
}

/* Removes an earlier outcome of OUTCOME's connection, and learns whether long waits are usual. */
static void compare_with_earlier(struct port_history *history, struct phase_history *phase,
                                 const struct outcome *outcome, uint64_t now_us)
{
    for (size_t i = phase->n_outcomes; i-- > 0;) {
        const struct outcome *other = &phase->outcomes[i].outcome;

        if (is_harmless_wait(phase, other, outcome) || is_harmless_wait(phase, outcome, other)) {
            history->waits_until_us = now_us + HISTORY_US;
        }
        if (MAX(other->begun_us, outcome->begun_us) - MIN(other->begun_us, outcome->begun_us) <
                SAME_START_US &&
            ip_compare(&other->client, &outcome->client) == 0) {
            remove_outcome(phase, i);
        }
    }
}

/* Decides what a connection without data means. If the port's server usually speaks first, the
 * client has waited for it. Otherwise a client that leaves is taken for a mere TCP monitor. */
static enum outcome_kind interpret(const struct port_history *history, enum outcome_kind kind)
{
    if (kind == OUTCOME_LEFT_SILENT) {
        return history->is_server_first ? OUTCOME_ABANDONED : OUTCOME_UNCLEAR;
    }
    return kind == OUTCOME_SILENT && history->is_server_first ? OUTCOME_WAITING : kind;
}

enum familiarity { CLIENT_STRANGE, CLIENT_REAL, CLIENT_SERVED };

/* Tells whether the failure OUTCOME is that of a real client, as far as the port has shown. Nobody
 * intends the loss of large replies, so that needs no earlier success. */
static enum familiarity find_familiarity(const struct port_history *history,
                                         const struct phase_history *phase,
                                         const struct outcome *outcome)
{
    bool is_real = outcome->kind == OUTCOME_LARGE_REPLY_LOST &&
                   (outcome->is_live || history->expected_until_us == 0);

    if (outcome->is_known || port_history_find_client(&phase->clients, &outcome->client) != NULL) {
        return CLIENT_SERVED;
    }
    for (size_t i = 0; i < phase->n_outcomes; i++) {
        const struct noted_outcome *other = &phase->outcomes[i];

        if (ip_compare(&other->outcome.client, &outcome->client) != 0) {
            continue;
        }
        if (other->was_served) {
            return CLIENT_SERVED;
        }
        is_real |= other->outcome.is_known;
    }
    return is_real ? CLIENT_REAL : CLIENT_STRANGE;
}

void port_history_add(struct port_history *history, const struct outcome *outcome, uint64_t now_us)
{
    /* OUTCOME_UNCLEAR may end a wait. */
    struct phase_history *phase =
        &history->phases[outcome->kind == OUTCOME_UNCLEAR ? PHASE_ANSWER
                                                          : outcome_get_phase(outcome->kind)];
    struct outcome meant = *outcome;
    enum familiarity familiarity = CLIENT_SERVED;

    assert(outcome->kind != OUTCOME_OPEN);
    meant.kind = interpret(history, outcome->kind);
    compare_with_earlier(history, phase, &meant, now_us);
    if (outcome_is_success(meant.kind)) {
        add_client(&phase->clients, &meant);
        history->served_until_us = now_us + HISTORY_US;
        history->routed_until_us = meant.is_routed ? now_us + HISTORY_US : history->routed_until_us;
    } else {
        familiarity = find_familiarity(history, phase, &meant);
        meant.is_known = familiarity != CLIENT_STRANGE;
        /* A SYN that isn't repeated may have a forged source. */
        if (meant.kind == OUTCOME_UNCLEAR || meant.begun_us < phase->repaired_us ||
            (!meant.is_known && !meant.is_live && meant.kind <= OUTCOME_NO_DATAGRAM)) {
            return;
        }
        history->failed_us = now_us;
    }
    if (meant.kind == OUTCOME_SERVED) {
        history->is_server_first = meant.is_server_first;
        history->expected_until_us =
            MAX(history->expected_until_us,
                meant.begun_us + (history->is_udp ? HISTORY_UDP_US : HISTORY_US));
    }
    insert_outcome(phase, &meant, familiarity == CLIENT_SERVED, now_us);
}

/* Removes the failures at BACKEND, or at any if it is NULL. */
static void remove_failures(struct phase_history *phase, bool only_reported,
                            const struct ip *backend)
{
    size_t n_kept = 0;

    for (size_t i = 0; i < phase->n_outcomes; i++) {
        const struct noted_outcome *noted = &phase->outcomes[i];

        if (outcome_is_success(noted->outcome.kind) || (only_reported && !noted->is_reported) ||
            (backend != NULL && ip_compare(&noted->outcome.backend, backend) != 0)) {
            phase->outcomes[n_kept++] = *noted;
        }
    }
    phase->n_outcomes = n_kept;
}

void port_history_end_fault(struct phase_history *phase, uint64_t now_us)
{
    remove_failures(phase, true, NULL);
    phase->repaired_us = now_us;
    phase->fault_us = 0;
}

void port_history_forgive(struct port_history *history, enum phase phase, uint64_t now_us)
{
    remove_failures(&history->phases[phase], false, NULL);
    port_history_end_fault(&history->phases[phase], now_us);
}

void port_history_forgive_backend(struct port_history *history, const struct ip *backend)
{
    for (enum phase phase = 0; phase < PHASES; phase++) {
        remove_failures(&history->phases[phase], false, backend);
    }
}

bool port_history_has_served(const struct port_history *history, bool only_routed, uint64_t now_us)
{
    return now_us < (only_routed ? history->routed_until_us : history->served_until_us);
}

bool port_history_is_idle(const struct port_history *history, uint64_t for_us, uint64_t now_us)
{
    return history->served_until_us + for_us <= now_us + HISTORY_US &&
           (history->failed_us == 0 || now_us - history->failed_us > KEPT_US);
}

/* Returns how many of PHASE's outcomes come before the failures at its end, which may be a fault. */
static size_t count_settled(const struct phase_history *phase)
{
    size_t n = phase->n_outcomes;

    while (n > 0 && !outcome_is_success(phase->outcomes[n - 1].outcome.kind)) {
        n--;
    }
    return n;
}

struct port_summary port_history_summarize(const struct port_history *history)
{
    const struct phase_history *answers = &history->phases[PHASE_ANSWER];
    const size_t n_settled = count_settled(answers);
    const uint64_t fault_us = MAX(answers->fault_us, history->phases[PHASE_HANDSHAKE].fault_us);
    struct port_summary summary = {.expected_until_us = history->expected_until_us,
                                   .waits_until_us = history->waits_until_us,
                                   .usual = answers->usual,
                                   .is_server_first = history->is_server_first,
                                   .clients = answers->clients};

    for (size_t i = 0; i < n_settled; i++) {
        count_usual(&summary.usual, &answers->outcomes[i]);
    }
    /* The time of a fault without a new client doesn't count, so that the port stays public as in
     * is_public(). The first client is the newest. */
    for (unsigned i = 0; i < summary.clients.n && fault_us != 0; i++) {
        const uint64_t until_us = MAX(fault_us + NEW_US, answers->clients.all[0].new_until_us);

        summary.clients.all[i].new_until_us +=
            MAX(history->failed_us + NEW_US, until_us) - until_us;
    }
    return summary;
}

static bool is_news(const struct port_history *history, const struct port_summary *summary)
{
    const struct phase_history *answers = &history->phases[PHASE_ANSWER];
    const unsigned n_served = port_history_summarize(history).usual.n_served;

    if (n_served < HISTORY_CLIENTS_MAX && summary->usual.n_served > n_served &&
        answers->usual.n_served < summary->usual.n_served && count_settled(answers) == 0) {
        return true;
    }
    return answers->fault_us == 0 &&
           summary->expected_until_us >
               history->expected_until_us + (count_settled(answers) == 0 ? TRANSIT_US : IDLE_US);
}

bool port_history_adopt(struct port_history *history, const struct port_summary *summary)
{
    struct phase_history *answers = &history->phases[PHASE_ANSWER];

    assert(summary->clients.n <= HISTORY_CLIENTS_MAX);
    history->waits_until_us = MAX(history->waits_until_us, summary->waits_until_us);
    if (!is_news(history, summary)) {
        return false;
    }
    while (count_settled(answers) > 0) { /* SUMMARY replaces what this node saw earlier. */
        remove_outcome(answers, 0);
    }
    history->expected_until_us = MAX(history->expected_until_us, summary->expected_until_us);
    history->served_until_us =
        MAX(history->served_until_us,
            summary->expected_until_us + (history->is_udp ? HISTORY_US - HISTORY_UDP_US : 0));
    history->is_server_first = summary->is_server_first;
    answers->usual = summary->usual;
    answers->usual_routed = (struct outcome_count){0};
    for (unsigned i = 0; i < summary->clients.n; i++) {
        if (summary->clients.all[i].is_routed) {
            answers->usual_routed = summary->usual;
        }
    }
    for (enum phase phase = 0; phase < PHASES; phase++) {
        history->phases[phase].clients = summary->clients;
    }
    return true;
}
