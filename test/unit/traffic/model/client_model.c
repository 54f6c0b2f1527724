#include "test/unit/traffic/model/client_model.h"

#include "base/xalloc.h"
#include "traffic/dataplane/samples/attempts.h"
#include "traffic/dataplane/samples/trace.h"
#include "traffic/dataplane/samples/transfers.h"
#include "traffic/model/judge/reaction_rules.h"
#include "traffic/model/judge/transfer_progress.h"

#include <assert.h>
#include <math.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define CLIENT_PAUSE_S (ATTEMPTS_CLIENT_PAUSE_MS / 1000.0)
#define ATTEMPT_S      (ATTEMPTS_WAIT_MS / 1000.0)
#define FOLLOWED_S     (TRANSFERS_FOLLOW_MS / 1000.0)
#define KNOWN_S        3600.0

#define START_S      100000.0
#define CLIENTS_MAX  4096 /* Of a crowd that isn't endless. */
#define PENDING_MAX  2048
#define BACKENDS_MAX 32
#define MICROSECONDS 1e6

struct bucket {
    double n_tokens;
    double filled_s;
};

struct client {
    double sampled_s;
    double known_until_s;
    unsigned moved_to; /* From 1: a diversion has made the client stick to this backend. */
};

struct pending {
    double due_s;
    struct outcome outcome;
};

struct model {
    struct situation situation;
    unsigned short random[3];
    enum stage stage;
    double now_s;
    double next_s[CROWDS_MAX];
    unsigned n_connections[CROWDS_MAX];
    struct client clients[CROWDS_MAX][CLIENTS_MAX];
    struct bucket samples[2]; /* Of strangers, and of known clients. */
    struct bucket admitted;
    struct pending pending[PENDING_MAX];
    size_t n_pending;
    struct port_history history;

    unsigned stages[BACKENDS_MAX]; /* A bit for each enum trace_stage of the present second. */
    struct bucket errors[BACKENDS_MAX];
    struct streaks streaks;

    struct diversion_timer diversions[BACKENDS_MAX];
    double n_failures; /* As in struct look. */
    double n_plain_failures;
};

struct connection {
    unsigned crowd;
    unsigned client;
    unsigned backend;
    double begun_s;
};

static uint64_t to_us(double time_s)
{
    return (uint64_t)(time_s * MICROSECONDS);
}

static unsigned draw(struct model *model, unsigned n)
{
    return (unsigned)(erand48(model->random) * n);
}

static bool take_token(struct bucket *bucket, double per_s, double burst, double now_s)
{
    bucket->n_tokens = MIN(burst, bucket->n_tokens + (now_s - bucket->filled_s) * per_s);
    bucket->filled_s = now_s;
    if (bucket->n_tokens < 1) {
        return false;
    }
    bucket->n_tokens--;
    return true;
}

static bool selects(const struct model *model, const struct effect *effect,
                    const struct connection *which)
{
    return effect->kind != OUTCOME_OPEN &&
           (effect->kind != OUTCOME_LARGE_REPLY_LOST ||
            model->situation.crowds[which->crowd].gets_large_replies) &&
           (effect->crowd == 0 || effect->crowd == which->crowd + 1) &&
           (effect->n_clients == 0 || which->client < effect->n_clients) &&
           (effect->backends == 0 || (effect->backends >> which->backend & 1) != 0);
}

static bool hits(struct model *model, const struct effect *effect, const struct connection *which)
{
    return selects(model, effect, which) &&
           (effect->percent == 0 || draw(model, 100) < effect->percent) &&
           (effect->over_per_s <= 0 ||
            !take_token(&model->admitted, effect->over_per_s, 5, which->begun_s));
}

static struct effect choose_effect(struct model *model, const struct connection *connection)
{
    const struct situation *situation = &model->situation;

    if (model->stage == DURING && hits(model, &situation->change, connection)) {
        return situation->change;
    }
    if (model->stage == DURING && hits(model, &situation->second_change, connection)) {
        return situation->second_change;
    }
    return hits(model, &situation->usual, connection) ? situation->usual
                                                      : (struct effect){.kind = OUTCOME_SERVED};
}

/* Returns the chance that CONNECTION fails. It ignores limits of rates, which no diversion changes. */
static double get_risk(const struct model *model, const struct connection *connection)
{
    const struct effect *effects[] = {&model->situation.usual, &model->situation.second_change,
                                      &model->situation.change};
    double risk = 0;

    for (size_t i = 0; i < (model->stage == DURING ? 3 : 1); i++) {
        const double share = effects[i]->percent != 0 ? effects[i]->percent / 100.0 : 1;

        if (selects(model, effects[i], connection)) {
            risk += share * ((effects[i]->kind != OUTCOME_SERVED) - risk);
        }
    }
    return risk;
}

static bool is_diverted(const struct model *model, unsigned backend)
{
    return diversion_timer_runs(&model->diversions[backend], to_us(model->now_s));
}

/* Replaces the backend of CONNECTION as the diversions demand. */
static void avoid_diverted(struct model *model, struct connection *connection,
                           struct client *client)
{
    model->n_plain_failures += get_risk(model, connection);
    connection->backend = client->moved_to != 0 ? client->moved_to - 1 : connection->backend;
    while (is_diverted(model, connection->backend)) {
        connection->backend = draw(model, model->situation.n_backends);
        client->moved_to = model->situation.is_sticky ? connection->backend + 1 : 0;
    }
    model->n_failures += get_risk(model, connection);
}

static bool connects(const struct effect *effect)
{
    return effect->kind != OUTCOME_NOT_ACCEPTED && effect->kind != OUTCOME_UNFINISHED;
}

static void schedule(struct model *model, struct outcome outcome, enum outcome_kind kind,
                     double delay_s)
{
    assert(model->n_pending < PENDING_MAX);
    outcome.kind = kind;
    model->pending[model->n_pending++] =
        (struct pending){(double)outcome.begun_us / MICROSECONDS + delay_s, outcome};
}

/* Follows a connection after its handshake, as transfer_progress.h does. */
static void schedule_answer(struct model *model, struct outcome outcome,
                            const struct effect *effect)
{
    const bool is_quick = effect->kind == OUTCOME_SERVED || effect->kind == OUTCOME_UNCLEAR ||
                          effect->kind == OUTCOME_CLOSED || effect->kind == OUTCOME_RESET;
    const double wait_s = effect->wait_s > 0 ? effect->wait_s
                          : is_quick         ? 0.01
                                             : (double)TRANSFER_LOSS_US / MICROSECONDS;

    outcome.is_known = false; /* The handshake has just made each client known to the kernel. */
    if (to_us(wait_s) > TRANSFER_WAIT_US) {
        schedule(model, outcome,
                 effect->kind == OUTCOME_LEFT_SILENT ? OUTCOME_SILENT : OUTCOME_WAITING,
                 (double)TRANSFER_WAIT_US / MICROSECONDS);
    }
    if (effect->kind == OUTCOME_SERVED) {
        outcome.is_server_first = model->situation.is_server_first;
    } else {
        outcome.has_large_reply = false;
    }
    if (wait_s < FOLLOWED_S) {
        schedule(model, outcome, effect->kind, wait_s);
    }
}

static struct ip get_backend(unsigned number)
{
    return (struct ip){4, {192, 0, 2, (uint8_t)number}};
}

static void follow(struct model *model, const struct connection *connection, struct client *client,
                   const struct effect *effect)
{
    const struct situation *situation = &model->situation;
    const struct crowd *crowd = &situation->crowds[connection->crowd];
    const unsigned number = connection->client;
    struct outcome outcome = {
        .begun_us = to_us(connection->begun_s),
        .client = {4,
                   {(uint8_t)(10 + connection->crowd), (uint8_t)(number >> 16),
                    (uint8_t)(number >> 8), (uint8_t)number}},
        .is_routed = !crowd->is_on_link,
        .is_known = connection->begun_s < client->known_until_s,
        .is_live = !crowd->is_forged && !situation->is_udp,
        .may_be_banned = effect->is_at_node,
        .has_large_reply = crowd->gets_large_replies};

    if (!situation->is_floating && !effect->is_at_node) {
        outcome.backend = get_backend(connection->backend);
    }
    if (situation->is_udp) {
        const bool is_served = effect->kind == OUTCOME_SERVED;

        schedule(model, outcome, is_served ? OUTCOME_SERVED : OUTCOME_NO_DATAGRAM, ATTEMPT_S);
        if (is_served) {
            client->known_until_s = connection->begun_s + ATTEMPTS_UDP_KNOWN_S;
        }
    } else if (!connects(effect)) {
        client->known_until_s = outcome.is_known ? connection->begun_s + KNOWN_S : 0;
        schedule(model, outcome, situation->is_direct ? OUTCOME_PASSED_ON : effect->kind,
                 ATTEMPT_S);
    } else {
        schedule(model, outcome, OUTCOME_CONNECTED, ATTEMPT_S);
        schedule_answer(model, outcome, effect);
    }
}

/* Returns the stages of trace.h that a connection reaches. Linux sends one ICMP error a second. */
static unsigned trace(struct model *model, const struct connection *connection,
                      const struct effect *effect)
{
    const bool is_udp = model->situation.is_udp;
    const unsigned passed = 1U << TRACE_ARRIVED | 1U << TRACE_PASSED;

    if (effect->is_at_node) {
        return 1U << TRACE_ARRIVED;
    }
    if (is_udp ? effect->kind == OUTCOME_SERVED : effect->kind != OUTCOME_NOT_ACCEPTED) {
        return passed | 1U << TRACE_ANSWERED | 1U << TRACE_DELIVERED;
    }
    if (effect->is_refusal &&
        (!is_udp || take_token(&model->errors[connection->backend], 1, 6, connection->begun_s))) {
        return passed | 1U << TRACE_REFUSED;
    }
    return passed;
}

static void connect_one(struct model *model, unsigned index)
{
    const struct situation *situation = &model->situation;
    const struct crowd *crowd = &situation->crowds[index];
    const unsigned turn = model->n_connections[index]++;
    struct connection connection = {.crowd = index, .begun_s = model->next_s[index]};
    struct client stranger = {0};
    struct client *client = &stranger;
    struct effect effect;

    connection.client = turn;
    if (crowd->n != ENDLESS) {
        assert(crowd->n <= CLIENTS_MAX);
        connection.client = crowd->is_steady ? turn % crowd->n : draw(model, crowd->n);
        client = &model->clients[index][connection.client];
    }
    connection.backend = situation->is_sticky ? connection.client % situation->n_backends
                                              : draw(model, situation->n_backends);
    avoid_diverted(model, &connection, client);
    effect = choose_effect(model, &connection);
    model->stages[connection.backend] |=
        situation->is_direct ? 0 : trace(model, &connection, &effect);
    if (!situation->is_unwatched && connection.begun_s - client->sampled_s >= CLIENT_PAUSE_S &&
        take_token(&model->samples[connection.begun_s < client->known_until_s], ATTEMPTS_PORT_RATE,
                   ATTEMPTS_PORT_RATE, connection.begun_s)) {
        client->sampled_s = connection.begun_s;
        follow(model, &connection, client, &effect);
    }
    if (!situation->is_udp && connects(&effect)) {
        client->known_until_s = connection.begun_s + KNOWN_S;
    }
}

static double draw_interval_s(struct model *model, const struct crowd *crowd)
{
    return (crowd->is_steady ? 1 : -log(1 - erand48(model->random))) / crowd->per_s;
}

/* Lets the clients connect until NOW_S, in the order of time. */
static void connect_all(struct model *model)
{
    for (;;) {
        const struct crowd *crowd;
        unsigned next = 0;

        for (unsigned i = 1; i < CROWDS_MAX; i++) {
            next = model->next_s[i] < model->next_s[next] ? i : next;
        }
        if (model->next_s[next] > model->now_s) {
            return;
        }
        crowd = &model->situation.crowds[next];
        if (crowd->stages == 0 || (crowd->stages & model->stage) != 0) {
            connect_one(model, next);
        }
        model->next_s[next] += draw_interval_s(model, crowd);
    }
}

static void add_due_outcomes(struct model *model)
{
    size_t n_kept = 0;

    for (size_t i = 0; i < model->n_pending; i++) {
        if (model->pending[i].due_s <= model->now_s) {
            port_history_add(&model->history, &model->pending[i].outcome, to_us(model->now_s));
        } else {
            model->pending[n_kept++] = model->pending[i];
        }
    }
    model->n_pending = n_kept;
}

/* Passes this second's traces on as host_samples.c does. */
static void add_traces(struct model *model)
{
    const struct situation *situation = &model->situation;
    const uint8_t protocol = situation->is_udp ? IPPROTO_UDP : IPPROTO_TCP;
    unsigned of_port = 0;

    for (unsigned i = 0; i < situation->n_backends; i++) {
        const struct ip backend = get_backend(i);

        if ((model->stages[i] & 1U << TRACE_PASSED) != 0 && !situation->is_floating &&
            (situation->is_udp || situation->is_unchecked)) {
            streaks_add(&model->streaks, &backend, trace_get_outcome(protocol, model->stages[i]),
                        to_us(model->now_s));
        }
        of_port |= model->stages[i];
        model->stages[i] = 0;
    }
    streaks_add(&model->streaks, &(struct ip){0}, trace_get_outcome(protocol, of_port),
                to_us(model->now_s));
}

static struct verdict judge_traces(const struct model *model)
{
    const struct port_history *history =
        model->situation.sees_clients && !model->situation.is_unchecked ? &model->history : NULL;
    const struct verdict of_port =
        judge_streaks(&model->streaks, false, history, to_us(model->now_s));

    return of_port.level != VERDICT_NONE
               ? of_port
               : judge_streaks(&model->streaks, true, history, to_us(model->now_s));
}

/* Keeps what answered_ports_save() keeps. The kernel's known clients stay, too. */
static void restart(struct model *model)
{
    const struct port_summary summary = port_history_summarize(&model->history);

    port_history_close(&model->history);
    model->history = (struct port_history){.is_udp = model->situation.is_udp};
    if (summary.expected_until_us > to_us(model->now_s)) {
        port_history_adopt(&model->history, &summary);
    }
    model->streaks = (struct streaks){0};
    model->n_pending = 0;
}

/* Acts on VERDICT as client_watch.c and reactions.c do. */
static void react(struct model *model, const struct verdict *verdict)
{
    const unsigned n = model->situation.n_backends;
    const uint64_t now_us = to_us(model->now_s);
    struct diversion_census census = {0};

    if (verdict->backend.family != 0 && is_diverted(model, verdict->backend.bytes[3])) {
        port_history_forgive_backend(&model->history, &verdict->backend);
        verdict = NULL;
    } else if (reaction_choose(verdict, n > 1) != REACTION_DIVERSION) {
        verdict = NULL;
    }
    for (unsigned i = 0; i < n; i++) {
        const struct ip backend = get_backend(i);

        diversion_census_add(&census, &model->history, &backend, &model->diversions[i],
                             reaction_accuses(verdict, &backend), now_us);
    }
    for (unsigned i = 0; i < n; i++) {
        const struct ip backend = get_backend(i);

        if (diversion_census_must_end(&census)) {
            diversion_timer_stop(&model->diversions[i], now_us);
        } else if (diversion_census_has_room(&census) && reaction_accuses(verdict, &backend)) {
            diversion_timer_start(&model->diversions[i], verdict, now_us);
        }
    }
}

static void run_stage(struct model *model, enum stage stage, unsigned duration_s,
                      void (*on_look)(void *data, const struct look *look), void *data)
{
    model->stage = stage;
    for (unsigned second = 1; second <= duration_s; second++) {
        struct look look = {.stage = stage, .stage_s = second};

        model->now_s++;
        model->n_failures = model->n_plain_failures = 0;
        connect_all(model);
        look.n_failures = model->n_failures;
        look.n_plain_failures = model->n_plain_failures;
        model->history.were_most_silent =
            model->situation.loses_probes &&
            (stage == DURING || (stage == AFTER && to_us(second) < JUDGE_LOSS_WINDOW_US));
        add_due_outcomes(model);
        add_traces(model);
        look.traced = judge_traces(model);
        if (stage == DURING && second == model->situation.restart_s) {
            restart(model);
        }
        for (enum phase phase = 0; phase < PHASES; phase++) {
            const struct verdict verdict = judge_port(&model->history, phase, to_us(model->now_s));

            look.verdict = verdict.level > look.verdict.level ? verdict : look.verdict;
            if (model->situation.reacts) {
                react(model, &verdict);
            }
        }
        on_look(data, &look);
    }
}

static void pause_clients(struct model *model)
{
    for (unsigned i = 0; i < CROWDS_MAX; i++) {
        model->next_s[i] += model->situation.pause_s;
    }
    for (unsigned second = 0; second < model->situation.pause_s; second++) {
        model->now_s++;
        add_due_outcomes(model);
    }
}

static void change_holder(struct model *model)
{
    const struct port_summary summary = port_history_summarize(&model->history);

    port_history_close(&model->history);
    model->history = (struct port_history){.is_udp = model->situation.is_udp};
    model->n_pending = 0;
    memset(model->clients, 0, sizeof model->clients);
    if (model->situation.memory == HAS_SUMMARY) {
        port_history_adopt(&model->history, &summary);
    }
}

static struct situation add_defaults(struct situation situation)
{
    situation.n_backends = situation.n_backends != 0 ? situation.n_backends : 3;
    situation.before_s = situation.before_s != 0 ? situation.before_s : 60;
    situation.during_s = situation.during_s != 0 ? situation.during_s : 60;
    situation.after_s = situation.after_s != 0 ? situation.after_s : 45;
    return situation;
}

unsigned client_model_estimate_samples(const struct situation *situation)
{
    const struct situation full = add_defaults(*situation);
    double per_s = 0;

    for (unsigned i = 0; i < CROWDS_MAX; i++) {
        per_s += full.crowds[i].per_s;
    }
    return (unsigned)(MIN(per_s, ATTEMPTS_PORT_RATE) *
                      (full.before_s + (1 + full.n_repeats) * (full.during_s + full.after_s)));
}

void client_model_run(const struct situation *situation, unsigned seed,
                      void (*on_look)(void *data, const struct look *look), void *data)
{
    struct model *model = xcalloc(1, sizeof *model);
    const uint32_t mixed = seed * UINT32_C(2654435761);

    model->situation = add_defaults(*situation);
    assert(model->situation.n_backends <= BACKENDS_MAX);
    model->random[1] = (unsigned short)mixed;
    model->random[2] = (unsigned short)(mixed >> 16);
    model->now_s = START_S;
    model->history.is_udp = situation->is_udp;
    for (unsigned i = 0; i < CROWDS_MAX; i++) {
        const struct crowd *crowd = &situation->crowds[i];

        model->next_s[i] =
            crowd->n == 0 ? HUGE_VAL : START_S + erand48(model->random) / crowd->per_s;
    }
    run_stage(model, BEFORE, model->situation.before_s, on_look, data);
    pause_clients(model);
    if (situation->memory != KEEPS_ALL) {
        change_holder(model);
    }
    for (unsigned i = 0; i <= situation->n_repeats; i++) {
        run_stage(model, DURING, model->situation.during_s, on_look, data);
        run_stage(model, AFTER, model->situation.after_s, on_look, data);
        if (situation->rolls) {
            const uint32_t hit = model->situation.change.backends;

            model->situation.change.backends =
                (hit << 1 | hit >> (model->situation.n_backends - 1)) &
                (UINT32_MAX >> (BACKENDS_MAX - model->situation.n_backends));
        }
    }
    port_history_close(&model->history);
    free(model);
}

uint32_t client_model_get_blamed(const struct verdict *verdict)
{
    return verdict->backend.family == 0 ? 0 : UINT32_C(1) << verdict->backend.bytes[3];
}
