#include "traffic/model/judge/judge.h"

#include <sys/param.h>

/* So many failing clients are a large share of any port's clients, unless more are served. It takes
 * more if the node's firewall bans clients, as it may have banned some bots. */
#define MANY_CLIENTS      8U
#define TOO_MANY_FOR_BANS 24U

/* Fewer failing clients may be banned by one backend, or have a small MTU of their own. */
#define SEVERAL_CLIENTS 3U

/* A reported fault ends after so many served connections, or after one and this time. */
#define RECOVERY_MIN 3U
#define RECOVERY_US  UINT64_C(5000000)

/* A port is expected to answer after so many answers. A share can be compared after more. */
#define ANSWERS_MIN        4
#define ANSWERS_FOR_SHARES 16

/* A single client may be a proxy, one of whose users the service rejects. So the connections that
 * are closed or reset are a fault only if there are so many, over this time. */
#define REJECTIONS_MIN     20
#define REJECTIONS_SPAN_US UINT64_C(60000000)

/* A fault of a quiet port's backend ends after so many of the average pauses between its failures. */
#define QUIET_PAUSES 16

/* Lost handshakes are a fault from this number on, until none has become known for this time. */
#define LOSSES_MIN       4
#define LOSSES_MEMORY_US UINT64_C(8000000)

#define BACKENDS_MAX 32
#define CLIENTS_MAX  96

/* Which connections are judged together, and which of them count as failed. */
struct group {
    bool only_routed;
    bool only_large; /* The connections with large replies. */
    bool with_strangers;
    bool with_waits;
    unsigned backend; /* Its number, or 0 for all backends that aren't blamed. */
};

/* In the order of reporting. */
static const struct group backend_groups[] = {
    {.only_routed = false}, {.only_routed = true}, {.with_waits = true}};
static const struct group port_groups[] = {
    {.only_routed = false},   {.only_routed = true},
    {.only_large = true},     {.only_large = true, .only_routed = true},
    {.with_strangers = true}, {.with_strangers = true, .only_routed = true},
    {.with_waits = true}};

struct scene {
    const struct port_history *history;
    struct phase_history *phase;
    bool is_handshake;
    unsigned n_backends;
    uint64_t now_us;
};

/* The stretch of a group's latest outcomes that differs most from what is usual. */
struct period {
    struct noted_outcome *first; /* Both are failures. */
    struct noted_outcome *last;
    struct outcome_count tally;
    double limit;    /* The share of failures from which on they are unusual. */
    double evidence; /* From 0 on, chance can't explain the failures. */
};

/* Returns what NOTED adds to the tally of GROUP. */
static inline struct outcome_count weigh(const struct group *group,
                                         const struct noted_outcome *noted)
{
    const struct outcome *outcome = &noted->outcome;

    if ((group->only_routed && !outcome->is_routed) ||
        (group->backend != 0 && noted->backend != group->backend)) {
        return (struct outcome_count){0};
    }
    if (outcome_is_success(outcome->kind)) {
        return (struct outcome_count){.n_served = outcome->has_large_reply || !group->only_large};
    }
    /* A SYN-ACK that has left this node shows that the backend works. */
    return (struct outcome_count){
        .n_failed =
            (noted->is_ordinary || group->with_strangers) &&
            (!outcome_is_wait(outcome->kind) || group->with_waits) &&
            (outcome->kind == OUTCOME_LARGE_REPLY_LOST || !group->only_large) &&
            (group->backend != 0 ? outcome->kind != OUTCOME_UNFINISHED : !noted->is_blamed)};
}

static void add(struct outcome_count *sum, struct outcome_count more)
{
    sum->n_served += more.n_served;
    sum->n_failed += more.n_failed;
}

static double get_share(struct outcome_count tally)
{
    return tally.n_failed / (double)MAX(tally.n_served + tally.n_failed, 1);
}

/* Returns what NOTED says about the usual share of GROUP's failures. */
static struct outcome_count weigh_as_usual(const struct group *group,
                                           const struct noted_outcome *noted)
{
    return group->only_routed && !noted->outcome.is_routed ? (struct outcome_count){0}
                                                           : port_history_weigh_as_usual(noted);
}

/* True if PERIOD continues an earlier verdict. One on the port says nothing about a backend. */
static bool is_reported(const struct group *group, const struct period *period)
{
    return period->first->is_reported && period->first->was_blamed == (group->backend != 0);
}

/* Sets the limit and the evidence of PERIOD, whose earlier outcomes are BEFORE.
 *
 * Failures are unusual if they take a third of the connections that used to succeed. The evidence
 * is the number of failures beyond that limit, less a margin. The more connections usually fail,
 * the longer are the runs that chance gives, so the margin grows: three handshakes in a row suffice
 * if none usually fails, but it takes about 40 if half do. Reported failures need no margin,
 * so that a verdict doesn't flap. */
static void assess(const struct scene *scene, const struct group *group,
                   struct outcome_count before, struct period *period)
{
    const bool is_partial = period->tally.n_served > 0;
    const double n_before = before.n_served + before.n_failed;
    /* Known clients are expected to connect. For answers, few earlier outcomes leave more doubt. */
    const double usual = scene->is_handshake ? before.n_failed / (n_before + 8)
                         : is_partial        ? (before.n_failed + 3) / (n_before + 4)
                         : group->only_large ? before.n_failed / (n_before + 8)
                                             : (before.n_failed + 0.5) / (n_before + 1);
    /* Three handshakes that are minutes apart may each have a cause of their own. */
    const bool is_sparse =
        group->backend != 0 && period->last->outcome.begun_us - period->first->outcome.begun_us >
                                   (period->tally.n_failed - 1) * JUDGE_MEMORY_US;
    const double margin = (scene->is_handshake && !is_sparse ? 1.9 : 3) + (is_partial ? 2 : 0) +
                          (group->with_waits ? 3 : 0) + 24 * usual;
    const bool is_expected = scene->is_handshake || (group->only_large && !is_partial) ||
                             (scene->now_us < scene->history->expected_until_us &&
                              before.n_served >= (is_partial ? ANSWERS_FOR_SHARES : ANSWERS_MIN));

    period->limit = usual + (1 - usual) / 3;
    period->evidence = period->tally.n_failed - (is_reported(group, period) ? 0 : margin) -
                       period->limit * (period->tally.n_served + period->tally.n_failed);
    if (!is_expected) {
        period->evidence = MIN(period->evidence, 0) - HISTORY_OUTCOMES_MAX;
    }
}

/* Returns how long before the first failure of PERIOD an earlier one may have begun. */
static uint64_t get_longest_pause_us(const struct group *group, const struct period *period)
{
    return group->backend != 0 && !group->with_waits && period->tally.n_served == 0
               ? JUDGE_QUIET_MEMORY_US
               : JUDGE_MEMORY_US;
}

/* Returns how long PERIOD counts after its last failure. */
static uint64_t get_memory_us(const struct group *group, const struct period *period)
{
    const uint64_t pause_us = (period->last->outcome.begun_us - period->first->outcome.begun_us) /
                              MAX(period->tally.n_failed, 1);

    return MAX(JUDGE_MEMORY_US, MIN(QUIET_PAUSES * pause_us, get_longest_pause_us(group, period)));
}

/* Finds the period that ends with GROUP's last failure. False: no failure is recent. */
static bool find_period(const struct scene *scene, const struct group *group,
                        struct period *ret_period)
{
    struct noted_outcome *const all = scene->phase->outcomes;
    struct outcome_count before =
        group->only_routed ? scene->phase->usual_routed : scene->phase->usual;
    size_t n = scene->phase->n_outcomes;
    struct period period;

    while (n > 0 && weigh(group, &all[n - 1]).n_failed == 0) {
        n--;
    }
    if (n == 0) {
        return false;
    }
    period = (struct period){.first = &all[n - 1], .last = &all[n - 1]};
    if (scene->now_us - period.last->noted_us > get_longest_pause_us(group, &period)) {
        return false;
    }
    for (size_t i = 0; i < n; i++) {
        add(&before, weigh_as_usual(group, &all[i]));
    }
    *ret_period = period;
    for (size_t i = n; i-- > 0 && period.first->outcome.begun_us - all[i].outcome.begun_us <=
                                      get_longest_pause_us(group, &period);) {
        const struct outcome_count own = weigh(group, &all[i]);
        const struct outcome_count usual = weigh_as_usual(group, &all[i]);

        before.n_served -= usual.n_served;
        before.n_failed -= usual.n_failed;
        add(&period.tally, own);
        if (own.n_failed > 0) {
            period.first = &all[i];
            assess(scene, group, before, &period);
            if (i == n - 1 || period.evidence > ret_period->evidence) {
                *ret_period = period;
            }
        }
    }
    return scene->now_us - period.last->noted_us <= get_memory_us(group, ret_period);
}

/* True if more connections were served after PERIOD than its fault would allow. Failures become
 * known later than successes. So if some were always served, only those count that are as old as
 * the last failure was when it became known. */
static bool has_ended(const struct scene *scene, const struct group *group,
                      const struct period *period)
{
    const struct noted_outcome *end = scene->phase->outcomes + scene->phase->n_outcomes;
    const bool is_partial = period->tally.n_served > 0;
    const uint64_t delay_us = period->last->noted_us - period->last->outcome.begun_us;
    unsigned n_served = 0;

    for (const struct noted_outcome *i = period->last; i < end; i++) {
        if (!is_partial || i->outcome.begun_us + delay_us <= scene->now_us) {
            n_served += weigh(group, i).n_served;
        }
    }
    if (is_reported(group, period) && n_served < RECOVERY_MIN &&
        scene->now_us - period->last->noted_us < RECOVERY_US) {
        return false;
    }
    return n_served >= (is_partial ? 8 / get_share(period->tally) : 1);
}

/* Numbers the backends of the latest outcomes. Returns how many there are. */
static unsigned number_backends(struct phase_history *phase)
{
    const struct ip *backends[BACKENDS_MAX];
    unsigned n = 0;

    for (size_t i = phase->n_outcomes; i-- > 0;) {
        const struct ip *backend = &phase->outcomes[i].outcome.backend;
        unsigned k = 0;

        while (k < n && ip_compare(backends[k], backend) != 0) {
            k++;
        }
        if (k == n && n < BACKENDS_MAX && backend->family != 0) {
            backends[n++] = backend;
        }
        phase->outcomes[i].backend = k < n ? (uint8_t)(k + 1) : 0;
    }
    return n;
}

/* True if the other backends have served during PERIOD, and failed far less than that of GROUP.
 * Backends that serve nobody are left out, because several may be broken. Connections that have
 * reached no backend count, because what drops them may also drop this backend's replies. */
static bool stands_out(const struct group *group, const struct period *period)
{
    struct outcome_count tallies[1 + BACKENDS_MAX] = {0};
    struct outcome_count others;
    struct group other = *group;

    for (const struct noted_outcome *i = period->first; i <= period->last; i++) {
        other.backend = i->backend;
        add(&tallies[i->backend], weigh(&other, i));
    }
    others = tallies[0];
    for (unsigned i = 1; i <= BACKENDS_MAX; i++) {
        if (i != group->backend && (tallies[i].n_served > 0 || tallies[i].n_failed < 2)) {
            add(&others, tallies[i]);
        }
    }
    return others.n_served >= (group->with_waits ? 8 : 2) &&
           4 * get_share(others) <= get_share(period->tally);
}

/* Who has failed during a period. */
struct extent {
    const struct outcome *example;
    enum outcome_kind kind;
    unsigned n_active;  /* The clients with an outcome. */
    unsigned n_failing; /* The clients of which an unusual share has failed. */
    unsigned n_known;   /* The failing clients that are known. */
    unsigned n_proven;  /* The known ones that the port has really served. */
    unsigned n_listed;  /* The failing clients that the history lists as served. */
    uint64_t listed_us; /* The latest RECENT_UNTIL_US of those. */
    bool may_be_banned; /* The node's firewall may cause each failure on purpose. */
    bool fails_link;    /* A client on the link has failed. */
    bool serves_link;
    bool is_spread;           /* The failures aren't all at one backend. */
    bool has_other_server;    /* Another backend than that of the last failure has served. */
    bool is_served_elsewhere; /* Another backend than the group's has served a failing client. */
};

struct client {
    const struct outcome *first;
    struct outcome_count tally;
    bool is_known;
    bool is_proven;
    bool is_served_elsewhere;
};

static void add_client(const struct scene *scene, const struct period *period,
                       const struct client *client, struct extent *extent)
{
    const struct served_address *listed =
        port_history_find_client(&scene->phase->clients, &client->first->client);

    if (get_share(client->tally) < period->limit) {
        return;
    }
    /* The choice doesn't depend on the period, so that a finding's text is stable. */
    if (extent->n_failing++ == 0 ||
        ip_compare(&client->first->client, &extent->example->client) < 0) {
        extent->example = client->first;
    }
    extent->n_known += client->is_known;
    extent->n_proven += client->is_known && client->is_proven;
    extent->is_served_elsewhere |= client->is_served_elsewhere;
    if (listed != NULL) {
        extent->n_listed++;
        extent->listed_us = MAX(extent->listed_us, listed->recent_until_us);
    }
}

static struct extent measure(const struct scene *scene, const struct group *group,
                             const struct period *period)
{
    struct extent extent = {.example = &period->first->outcome, .may_be_banned = true};
    struct client clients[CLIENTS_MAX];
    unsigned counts[OUTCOME_KINDS] = {0};

    for (const struct noted_outcome *i = period->first; i <= period->last; i++) {
        const struct outcome *outcome = &i->outcome;
        const struct outcome_count own = weigh(group, i);
        unsigned k = 0;

        while (k < extent.n_active &&
               ip_compare(&clients[k].first->client, &outcome->client) != 0) {
            k++;
        }
        if (k == extent.n_active && k < CLIENTS_MAX && own.n_served + own.n_failed > 0) {
            clients[extent.n_active++] = (struct client){.first = outcome};
        }
        if (k < extent.n_active) {
            add(&clients[k].tally, own);
            clients[k].is_known |= outcome->is_known;
            clients[k].is_proven |= i->was_served;
            clients[k].is_served_elsewhere |=
                outcome_is_success(outcome->kind) && i->backend != group->backend;
        }
        if (own.n_failed > 0) {
            extent.kind =
                ++counts[outcome->kind] > counts[extent.kind] ? outcome->kind : extent.kind;
            extent.may_be_banned &= outcome->may_be_banned;
            extent.fails_link |= !outcome->is_routed;
            extent.is_spread |= i->backend != period->last->backend || i->backend == 0;
        }
        extent.has_other_server |=
            outcome_is_success(outcome->kind) && i->backend != period->last->backend;
        extent.serves_link |= own.n_served > 0 && !outcome->is_routed;
    }
    for (unsigned k = 0; k < extent.n_active; k++) {
        add_client(scene, period, &clients[k], &extent);
    }
    return extent;
}

/* Counts the failing known clients, and those that were served within the hour before them. */
static unsigned count_known(const struct scene *scene, bool only_routed,
                            const struct extent *extent)
{
    const struct served_addresses *clients = &scene->phase->clients;
    unsigned n = 0;

    for (const struct served_address *i = clients->all; i < clients->all + clients->n; i++) {
        n += (i->is_routed || !only_routed) && i->recent_until_us + HISTORY_US > extent->listed_us;
    }
    return MAX(n, extent->n_listed) + extent->n_known - MIN(extent->n_known, extent->n_listed);
}

/* True if the failing clients are a large share of the known ones. They must also be a third of the
 * clients that connect meanwhile, and two thirds for a backend or for large replies. If the node's
 * firewall may have banned them, it takes three quarters, so that fail2ban causes no fault. */
static bool are_many(const struct scene *scene, const struct group *group,
                     const struct extent *extent)
{
    /* One failing client may itself be broken, so it must be the port's only one. For large
     * replies the link doesn't count, because it may have a larger MTU. */
    const bool only_routed = group->only_routed && (extent->n_known > 1 || group->only_large);
    const unsigned n_all = count_known(scene, only_routed, extent);
    const unsigned n = extent->n_known;
    const unsigned n_served = extent->n_active - extent->n_failing;

    if (extent->may_be_banned) {
        return n >= 3 * n_served &&
               (n >= TOO_MANY_FOR_BANS || (n >= SEVERAL_CLIENTS && 4 * n >= 3 * n_all));
    }
    /* The history lists only the latest clients. If it lists none of these, it may lack others. */
    if (n < (extent->n_listed > 0 ? 1 : group->only_large ? 2 : SEVERAL_CLIENTS)) {
        return false;
    }
    if (group->backend != 0 || group->only_large) {
        return n >= 2 * n_served && n >= MIN(n_all, SEVERAL_CLIENTS);
    }
    return 2 * n >= n_served && (n >= MANY_CLIENTS || 2 * n > n_all);
}

/* True if a public port, or its backend, serves nobody. Scanners are strangers too, so a port must
 * have failed for as long as its last new clients took to come. */
static bool fails_public(const struct scene *scene, const struct group *group,
                         const struct period *period, const struct extent *extent)
{
    const struct served_address *clients = scene->phase->clients.all;

    return extent->n_failing >= MANY_CLIENTS && period->tally.n_served == 0 &&
           !extent->may_be_banned &&
           (group->backend != 0 ||
            period->last->outcome.begun_us + clients[HISTORY_CLIENTS_MAX - 1].new_until_us >=
                period->first->outcome.begun_us + clients[0].new_until_us);
}

/* True if a service may cause failures of KIND on purpose, or a client by its impatience. */
static bool is_ambiguous(enum outcome_kind kind)
{
    return kind == OUTCOME_CLOSED || kind == OUTCOME_RESET || kind == OUTCOME_ABANDONED ||
           kind == OUTCOME_NO_DATAGRAM;
}

static enum verdict_level choose_level(const struct scene *scene, const struct group *group,
                                       const struct period *period, const struct extent *extent,
                                       uint64_t since_us)
{
    const bool is_partial = period->tally.n_served > 0;

    if (group->with_strangers) {
        return !is_partial && extent->kind == OUTCOME_UNFINISHED ? VERDICT_DOUBT : VERDICT_NONE;
    }
    if (!are_many(scene, group, extent) && !fails_public(scene, group, period, extent)) {
        if (extent->may_be_banned) {
            return extent->n_known >= MANY_CLIENTS ? VERDICT_DOUBT : VERDICT_NONE;
        }
        return scene->is_handshake || !is_partial ? VERDICT_DOUBT : VERDICT_NONE;
    }
    /* A client that still waits hasn't failed, unless the other backends answer it at once. */
    if (group->with_waits) {
        return group->backend != 0 && !is_partial && extent->is_served_elsewhere ? VERDICT_FAULT
                                                                                 : VERDICT_DOUBT;
    }
    if (extent->n_failing == 1 &&
        (extent->kind == OUTCOME_CLOSED || extent->kind == OUTCOME_RESET) &&
        (period->tally.n_failed < REJECTIONS_MIN ||
         period->last->outcome.begun_us - since_us < REJECTIONS_SPAN_US)) {
        return VERDICT_DOUBT;
    }
    /* While others are served, the failing clients may be the cause. Affinity can keep them all at
     * one backend, so that is at fault only if another one serves them. */
    if (is_ambiguous(extent->kind) && is_partial) {
        return group->backend != 0 && extent->is_served_elsewhere ? VERDICT_FAULT : VERDICT_DOUBT;
    }
    return VERDICT_FAULT;
}

/* Replaces WORST with the verdict on GROUP's PERIOD, if that is worse. */
static void judge_period(const struct scene *scene, const struct group *group,
                         const struct period *period, struct verdict *worst)
{
    const uint64_t first_us = period->first->outcome.begun_us;
    const uint64_t since_us =
        is_reported(group, period) ? MIN(first_us, scene->phase->fault_us) : first_us;
    struct verdict verdict = {.since_us = since_us, .last_us = period->last->outcome.begun_us};
    struct extent extent;

    if (period->evidence < 0 || has_ended(scene, group, period)) {
        return;
    }
    extent = measure(scene, group, period);
    if (verdict.last_us - since_us <
        (extent.is_spread || scene->n_backends == 1 ? JUDGE_SPAN_US : JUDGE_BACKEND_SPAN_US)) {
        return;
    }
    verdict.is_alike = extent.is_spread;
    if (group->backend == 0 && !extent.is_spread && !extent.has_other_server) {
        verdict.only_backend = period->last->outcome.backend;
    }
    verdict.level = choose_level(scene, group, period, &extent, since_us);
    /* Doubtful answers may be how the service now works, so they may become usual. */
    if (verdict.level == VERDICT_FAULT ||
        (verdict.level == VERDICT_DOUBT && scene->is_handshake && extent.n_known > 0)) {
        for (struct noted_outcome *i = period->first; i <= period->last; i++) {
            if (weigh(group, i).n_failed > 0) {
                i->is_reported = true;
                i->was_blamed = group->backend != 0;
            }
            verdict.is_alike &= !i->is_blamed;
        }
        scene->phase->fault_us = scene->phase->fault_us == 0 ? since_us : scene->phase->fault_us;
    }
    if (verdict.level > worst->level) {
        verdict.kind = extent.kind;
        verdict.client = extent.example->client;
        verdict.backend = group->backend != 0 ? period->last->outcome.backend : (struct ip){0};
        verdict.is_routed = !extent.fails_link && (group->only_routed || extent.serves_link);
        verdict.n_known = extent.n_proven;
        verdict.tally = period->tally;
        *worst = verdict;
    }
}

static bool applies(const struct scene *scene, const struct group *group)
{
    return scene->is_handshake
               ? !group->only_large && !group->with_waits
               : !group->with_strangers &&
                     (!group->with_waits || scene->now_us >= scene->history->waits_until_us);
}

/* Marks a backend's failures before they suffice for a verdict, so that a diversion can end early. */
static void mark_unusual(const struct scene *scene, const struct group *group,
                         const struct period *period)
{
    if (period->evidence >= 0 && !has_ended(scene, group, period) &&
        measure(scene, group, period).n_failing > 1) {
        for (struct noted_outcome *i = period->first; i <= period->last; i++) {
            i->is_unusual |= weigh(group, i).n_failed > 0;
        }
    }
}

/* Judges BACKEND. If it stands out, its failures no longer count against the whole port. */
static void judge_backend(const struct scene *scene, unsigned backend, struct verdict *worst)
{
    for (size_t k = 0; k < sizeof backend_groups / sizeof backend_groups[0]; k++) {
        struct group group = backend_groups[k];
        struct period period;

        group.backend = backend;
        if (!applies(scene, &group) || !find_period(scene, &group, &period)) {
            continue;
        }
        mark_unusual(scene, &group, &period);
        if (period.tally.n_failed > 2 && stands_out(&group, &period)) {
            for (struct noted_outcome *i = period.first; i <= period.last; i++) {
                i->is_blamed |= weigh(&group, i).n_failed > 0;
            }
            judge_period(scene, &group, &period, worst);
        }
    }
}

/* Replaces WORST if, within JUDGE_LOSS_WINDOW_US, several backends have ignored a tenth of the known
 * clients' SYNs. No backend is to blame then. One of them must have accepted a SYN between two that it
 * has ignored, unlike backends that restart in turn. */
static void judge_losses(const struct scene *scene, struct verdict *worst)
{
    struct verdict verdict = {.level = VERDICT_FAULT, .kind = OUTCOME_NOT_ACCEPTED};
    const struct noted_outcome *last = NULL;
    unsigned n_lost = 0;
    uint64_t lose_later = 0; /* A bit for each number of a backend. */
    uint64_t serve_before_loss = 0;
    bool is_partial = false;

    for (size_t i = scene->phase->n_outcomes; i-- > 0;) {
        const struct noted_outcome *noted = &scene->phase->outcomes[i];
        const struct outcome *outcome = &noted->outcome;
        const bool is_served = outcome_is_success(outcome->kind);
        const uint64_t backend = UINT64_C(1) << noted->backend;

        /* A success lacks IS_KNOWN, but makes its client known. */
        if ((!outcome->is_known && !is_served) ||
            outcome->begun_us + JUDGE_LOSS_WINDOW_US < scene->now_us) {
            continue;
        }
        add(&verdict.tally, (struct outcome_count){.n_served = is_served, .n_failed = !is_served});
        serve_before_loss |= is_served ? backend & lose_later : 0;
        if (outcome->kind != OUTCOME_NOT_ACCEPTED || outcome->backend.family == 0) {
            continue;
        }
        if (n_lost++ == 0) {
            last = noted;
            verdict.client = outcome->client;
            verdict.last_us = outcome->begun_us;
        }
        if (ip_compare(&outcome->client, &verdict.client) < 0) {
            verdict.client = outcome->client;
        }
        verdict.n_known = MAX(verdict.n_known,
                              ip_compare(&outcome->client, &last->outcome.client) != 0 ? 2U : 1U);
        verdict.is_alike |= noted->backend != last->backend;
        verdict.since_us = outcome->begun_us;
        is_partial |= (serve_before_loss & backend) != 0;
        lose_later |= backend;
    }
    if (is_partial && verdict.is_alike && verdict.n_known > 1 &&
        n_lost >= MAX(LOSSES_MIN, (verdict.tally.n_served + verdict.tally.n_failed) / 10) &&
        verdict.last_us - verdict.since_us >= JUDGE_SPAN_US &&
        scene->now_us - last->noted_us <= LOSSES_MEMORY_US) {
        *worst = verdict;
    }
}

struct verdict judge_port(struct port_history *history, enum phase phase, uint64_t now_us)
{
    struct scene scene = {history, &history->phases[phase], phase == PHASE_HANDSHAKE, 0, now_us};
    struct verdict worst = {.level = VERDICT_NONE};
    bool has_failure = false;

    for (size_t i = 0; i < scene.phase->n_outcomes; i++) {
        struct noted_outcome *noted = &scene.phase->outcomes[i];

        noted->is_blamed = noted->is_unusual = false;
        has_failure |= !outcome_is_success(noted->outcome.kind) &&
                       now_us - noted->noted_us <= JUDGE_QUIET_MEMORY_US;
    }
    if (has_failure) {
        scene.n_backends = number_backends(scene.phase);
        for (unsigned backend = 1; backend <= scene.n_backends; backend++) {
            judge_backend(&scene, backend, &worst);
        }
        for (size_t k = 0; k < sizeof port_groups / sizeof port_groups[0]; k++) {
            struct period period;

            if (applies(&scene, &port_groups[k]) && find_period(&scene, &port_groups[k], &period)) {
                judge_period(&scene, &port_groups[k], &period, &worst);
            }
        }
        if (scene.is_handshake && history->were_most_silent) {
            judge_losses(&scene, &worst);
        }
    }
    if (worst.level == VERDICT_NONE && scene.phase->fault_us != 0) {
        port_history_end_fault(scene.phase, now_us);
    }
    return worst;
}

static bool is_running(const struct streak *streak, uint64_t now_us)
{
    return streak->n_failed > 0 && now_us <= streak->last_us + JUDGE_MEMORY_US;
}

/* Returns BACKEND's running streak, or else a free entry, or else NULL. */
static struct streak *find_streak(struct streaks *streaks, const struct ip *backend,
                                  uint64_t now_us)
{
    struct streak *unused = NULL;

    if (backend->family == 0) {
        return &streaks->of_port;
    }
    for (size_t i = STREAK_BACKENDS_MAX; i-- > 0;) {
        struct streak *streak = &streaks->of_backends[i];

        if (!is_running(streak, now_us)) {
            unused = streak;
        } else if (ip_compare(&streak->backend, backend) == 0) {
            return streak;
        }
    }
    return unused;
}

bool streaks_add(struct streaks *streaks, const struct ip *backend, enum outcome_kind kind,
                 uint64_t now_us)
{
    struct streak *streak = find_streak(streaks, backend, now_us);

    if (streak == NULL) {
        return false;
    }
    if (!is_running(streak, now_us)) {
        *streak = (struct streak){.backend = *backend};
    }
    if (streaks_count(kind)) {
        streak->n_failed = (uint8_t)MIN(streak->n_failed + 1, STREAK_READINGS);
        streak->n_quiet = 0;
        streak->has_refused |= kind == OUTCOME_REFUSED; /* An unreachable host is often silent. */
        streak->last_us = now_us;
    } else if (kind == OUTCOME_NO_DATAGRAM) {
        /* UDP needs no answer. But hosts limit their ICMP errors, so one reading shows nothing. */
        streak->n_failed = ++streak->n_quiet < STREAK_READINGS ? streak->n_failed : 0;
    } else if (kind != OUTCOME_OPEN) {
        streak->n_failed = 0;
    }
    return streak->n_failed > 0;
}

bool streaks_have_ended(const struct streaks *streaks, uint64_t now_us)
{
    bool has_running = is_running(&streaks->of_port, now_us);

    for (size_t i = 0; i < STREAK_BACKENDS_MAX; i++) {
        has_running |= is_running(&streaks->of_backends[i], now_us);
    }
    return !has_running;
}

struct verdict judge_streaks(const struct streaks *streaks, bool of_backend,
                             const struct port_history *history, uint64_t now_us)
{
    const struct streak *all = of_backend ? streaks->of_backends : &streaks->of_port;
    const bool has_better_evidence =
        history != NULL && port_history_has_served(history, false, now_us);

    for (size_t i = 0; i < (of_backend ? STREAK_BACKENDS_MAX : 1) && !has_better_evidence; i++) {
        if (all[i].n_failed == STREAK_READINGS && is_running(&all[i], now_us)) {
            return (struct verdict){.level = VERDICT_FAULT,
                                    .kind =
                                        all[i].has_refused ? OUTCOME_REFUSED : OUTCOME_NOT_ACCEPTED,
                                    .backend = all[i].backend};
        }
    }
    return (struct verdict){.level = VERDICT_NONE};
}
