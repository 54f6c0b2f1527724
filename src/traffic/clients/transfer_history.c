#include "traffic/clients/transfer_history.h"

#include "base/xalloc.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

/* A fault needs failing clients whose weights add up to WEIGHT_NEEDED, as a service may reject one
 * client on purpose. A client that the port has served weighs more than an unknown one. */
#define WEIGHT_NEEDED   4
#define WEIGHT_SERVED   2
#define WEIGHT_STRANGER 1

/* A port that serves TRANSFER_CLIENTS_MAX new clients in this time is taken to be open to all. */
#define PUBLIC_US UINT64_C(60000000)

#define COUNTS_MAX 128

/* One run of failures raises a group's usual failure count by at most this. Otherwise one outage
 * would make the next seem usual. */
#define USUAL_IN_A_ROW_MAX 3

/* Connections without any data may just be an idle pool, so a fault needs this many in a row. */
#define SILENT_FAILURES_MIN 12

/* Another node's history replaces this node's only if it is this much newer. The time that the
 * message takes makes it look a little newer than it is. */
#define TRANSIT_US UINT64_C(1000000)

/* Another node's history of a port replaces this node's only if that node has served the port this
 * much later. With BGP, several nodes serve a port at once, and each must keep its own history. */
#define IDLE_US UINT64_C(60000000)

static_assert(TRANSFER_MANY_CLIENTS * WEIGHT_STRANGER >= WEIGHT_NEEDED, "Strangers can be enough");

static bool is_wait(enum transfer_outcome outcome)
{
    return outcome == TRANSFER_WAITING || outcome == TRANSFER_SILENT;
}

static unsigned find_client(const struct transfer_history *history, const struct ip *client)
{
    unsigned i = 0;

    while (i < history->n_clients && ip_compare(&history->clients[i].address, client) != 0) {
        i++;
    }
    return i;
}

static void add_client(struct transfer_history *history, const struct transfer_result *result)
{
    unsigned place = find_client(history, &result->client);

    if (place == history->n_clients) {
        place = 0;
        history->n_clients += history->n_clients < TRANSFER_CLIENTS_MAX;
        memmove(history->clients + 1, history->clients,
                (history->n_clients - 1) * sizeof history->clients[0]);
        history->clients[0] = (struct served_address){.address = result->client,
                                                      .is_routed = result->is_routed,
                                                      .new_until_us = result->begun_us + PUBLIC_US};
    }
    history->clients[place].recent_until_us = result->begun_us + TRANSFER_HISTORY_US;
}

/* True if the port has served just one client, so that this client's failure suffices for a fault.
 * If a routed client has lost a large reply, only routed clients are counted, as the link may have
 * a larger MTU. False if RESULT's connection carried no data, since it may just be idle. */
static bool is_only_client(const struct transfer_history *history,
                           const struct transfer_result *result)
{
    bool skips_link = result->is_routed && result->outcome == TRANSFER_LARGE_REPLY_LOST;
    unsigned n = 0;

    for (unsigned i = 0; i < history->n_clients; i++) {
        n += !skips_link || history->clients[i].is_routed;
    }
    return n == 1 && result->outcome != TRANSFER_SILENT;
}

/* Returns how much RESULT's failing client counts: a fault needs a sum of WEIGHT_NEEDED. A client
 * that was never served may be a scanner. It gets 0, unless the port has many new clients
 * (PUBLIC_US) or the failure is a lost large reply. */
static unsigned weigh(const struct transfer_history *history, const struct transfer_group *group,
                      const struct transfer_result *result)
{
    const struct transfer_failures *failures = &group->failures;
    uint64_t since_us =
        failures->state >= TRANSFERS_SUSPECT ? failures->first_us : result->begun_us;

    if (find_client(history, &result->client) < history->n_clients) {
        return is_only_client(history, result) ? WEIGHT_NEEDED : WEIGHT_SERVED;
    }
    if (result->outcome == TRANSFER_LARGE_REPLY_LOST && group->n_served < TRANSFER_SERVED_MIN) {
        if (result->has_live_client) {
            return WEIGHT_SERVED;
        }
        if (history->n_clients == 0) {
            return WEIGHT_STRANGER;
        }
    }
    return history->n_clients == TRANSFER_CLIENTS_MAX &&
                   since_us < history->clients[TRANSFER_CLIENTS_MAX - 1].new_until_us
               ? WEIGHT_STRANGER
               : 0;
}

static void add_counts(struct transfer_group *group, unsigned n_served, unsigned n_failed)
{
    group->n_served += n_served;
    group->n_failed += n_failed;
    if (group->n_served + group->n_failed >= COUNTS_MAX) {
        group->n_served /= 2;
        group->n_failed /= 2;
    }
}

static void expect_waits(struct transfer_group *group, uint64_t now_us)
{
    group->waits_until_us = now_us + TRANSFER_HISTORY_US;
}

static void forgive(struct transfer_group *group, uint64_t now_us)
{
    group->failures = (struct transfer_failures){.state = TRANSFERS_WORK};
    group->repaired_us = now_us;
}

static bool are_current(const struct transfer_failures *failures, uint64_t now_us)
{
    return now_us - failures->noted_us < TRANSFER_FAILURE_MEMORY_US;
}

/* Ends GROUP's run of failures. A run that was no fault is added to the group's usual failures. */
static void end_failures(struct transfer_group *group, uint64_t now_us)
{
    const struct transfer_failures *failures = &group->failures;

    if (failures->state == TRANSFERS_FAULTY) {
        forgive(group, now_us);
        return;
    }
    if (failures->counts[TRANSFER_WAITING] > 0 || failures->counts[TRANSFER_SILENT] > 0) {
        expect_waits(group, now_us);
    }
    add_counts(group, 0, failures->n < USUAL_IN_A_ROW_MAX ? failures->n : USUAL_IN_A_ROW_MAX);
    group->failures = (struct transfer_failures){.state = TRANSFERS_WORK};
}

static void add_success(struct transfer_group *group, const struct transfer_result *result,
                        uint64_t now_us)
{
    if (result->is_late) {
        expect_waits(group, now_us);
    }
    if (result->begun_us >= group->failures.first_us) {
        end_failures(group, now_us);
    }
    if (result->begun_us > group->served_us) {
        group->served_us = result->begun_us;
    }
    group->expected_until_us =
        MAX(group->expected_until_us, result->begun_us + TRANSFER_HISTORY_US);
    add_counts(group, 1, 0);
}

/* Returns how many failures in a row make a fault. The more connections usually fail, the longer
 * are the runs that chance gives. So 5 suffice if none usually fail, but it takes 37 if half do. */
static unsigned count_needed(const struct transfer_group *group)
{
    unsigned n =
        group->failures.outcome == TRANSFER_SILENT ? SILENT_FAILURES_MIN : TRANSFER_FAILURES_MIN;

    if (group->n_served < TRANSFER_SERVED_MIN) {
        n += TRANSFER_FAILURES_MIN;
    }
    return n +
           (group->n_failed == 0 ? 0 : 64 * group->n_failed / (group->n_served + group->n_failed));
}

/* True if GROUP's failures can be a fault. That needs one of: GROUP has served enough connections
 * before; it keeps losing large replies; it is a backend, and its port still serves clients. */
static bool should_serve(const struct transfer_history *history, const struct transfer_group *group,
                         uint64_t now_us)
{
    if (group->n_served >= TRANSFER_SERVED_MIN && now_us < group->expected_until_us) {
        return true;
    }
    if (group->n_served < TRANSFER_SERVED_MIN &&
        group->failures.counts[TRANSFER_LARGE_REPLY_LOST] >= TRANSFER_FAILURES_MIN) {
        return true;
    }
    return group->backend.family != 0 &&
           history->groups[GROUP_ALL].n_served >= TRANSFER_SERVED_MIN &&
           history->groups[GROUP_ALL].served_us > group->failures.first_us;
}

static void note_failure(struct transfer_failures *failures, const struct transfer_result *result,
                         unsigned weight, uint64_t now_us)
{
    bool is_new_client = failures->n_clients < TRANSFER_MANY_CLIENTS;

    for (unsigned i = 0; i < failures->n_clients; i++) {
        is_new_client &= ip_compare(&failures->clients[i], &result->client) != 0;
    }
    if (is_new_client) {
        failures->clients[failures->n_clients++] = result->client;
        failures->weight += weight;
    }
    if (failures->counts[result->outcome] < UINT16_MAX) {
        failures->counts[result->outcome]++;
        failures->n++;
    }
    if (failures->counts[result->outcome] > failures->counts[failures->outcome]) {
        failures->outcome = result->outcome;
    }
    if (failures->state == TRANSFERS_WORK || result->begun_us < failures->first_us) {
        failures->first_us = result->begun_us;
    }
    if (result->begun_us > failures->last_us) {
        failures->last_us = result->begun_us;
    }
    failures->noted_us = now_us;
    failures->state = TRANSFERS_FAILING;
}

/* True if FAILURES are certainly a fault. Silent connections don't count: they may just be idle. */
static bool are_certain(const struct transfer_failures *failures, uint64_t now_us)
{
    unsigned n_waiting = failures->counts[TRANSFER_WAITING];
    unsigned n_ended = failures->counts[TRANSFER_CLOSED] + failures->counts[TRANSFER_RESET];
    unsigned n_failed =
        failures->n - failures->counts[TRANSFER_SILENT] - n_waiting + failures->n_given_up;

    if (failures->n_clients == 1 &&
        (n_ended < TRANSFER_MANY_FAILURES ||
         failures->last_us - failures->first_us < TRANSFER_LONG_SPAN_US)) {
        n_failed -= n_ended;
    }
    return n_failed >= TRANSFER_FAILURES_MIN ||
           (now_us - failures->first_us >= TRANSFER_LONG_WAIT_US &&
            n_waiting >= (failures->n_clients == TRANSFER_MANY_CLIENTS ? TRANSFER_FAILURES_MIN
                                                                       : TRANSFER_MANY_FAILURES));
}

static void judge_failures(const struct transfer_history *history, struct transfer_group *group,
                           uint64_t now_us)
{
    struct transfer_failures *failures = &group->failures;

    if (failures->n >= count_needed(group) && failures->weight >= WEIGHT_NEEDED &&
        failures->last_us - failures->first_us >= TRANSFER_SPAN_US &&
        should_serve(history, group, now_us)) {
        failures->state = are_certain(failures, now_us) ? TRANSFERS_FAULTY : TRANSFERS_SUSPECT;
    }
}

/* Counts a connection that was waiting for an answer as failed, if its client has given up. */
static void add_end_of_wait(const struct transfer_history *history, struct transfer_group *group,
                            const struct transfer_result *result, uint64_t now_us)
{
    struct transfer_failures *failures = &group->failures;

    if (result->outcome == TRANSFER_ABANDONED && result->begun_us >= failures->first_us &&
        failures->n_given_up < failures->counts[TRANSFER_WAITING] &&
        failures->state != TRANSFERS_FAULTY) {
        failures->n_given_up++;
        failures->noted_us = now_us;
        judge_failures(history, group, now_us);
    }
}

static void add_failure(const struct transfer_history *history, struct transfer_group *group,
                        const struct transfer_result *result, uint64_t now_us)
{
    struct transfer_failures *failures = &group->failures;
    bool is_among_served = result->begun_us < group->served_us;
    unsigned weight;

    if (failures->state != TRANSFERS_WORK && !are_current(failures, now_us)) {
        end_failures(group, now_us);
    }
    weight = weigh(history, group, result);
    if (weight == 0 || result->begun_us < group->repaired_us) {
        return;
    }
    if (result->is_late) {
        add_end_of_wait(history, group, result, now_us);
    } else if (is_wait(result->outcome) && (is_among_served || now_us < group->waits_until_us)) {
        expect_waits(group, now_us);
    } else if (is_among_served) {
        add_counts(group, 0, 1);
    } else if (failures->state == TRANSFERS_FAULTY) {
        failures->noted_us = now_us;
    } else {
        note_failure(failures, result, weight, now_us);
        judge_failures(history, group, now_us);
    }
}

static uint64_t get_last_use_us(const struct transfer_group *group)
{
    return group->served_us > group->failures.noted_us ? group->served_us
                                                       : group->failures.noted_us;
}

static struct transfer_group *get_backend(struct transfer_history *history,
                                          const struct ip *backend)
{
    unsigned oldest = 0;

    for (unsigned i = 0; i < history->n_backends; i++) {
        if (ip_compare(&history->backends[i].backend, backend) == 0) {
            return &history->backends[i];
        }
        if (get_last_use_us(&history->backends[i]) < get_last_use_us(&history->backends[oldest])) {
            oldest = i;
        }
    }
    if (history->n_backends < TRANSFER_BACKENDS_MAX) {
        oldest = history->n_backends++;
        history->backends = xalloc_check(
            realloc(history->backends, history->n_backends * sizeof history->backends[0]));
    }
    history->backends[oldest] = (struct transfer_group){
        .backend = *backend, .repaired_us = history->groups[GROUP_ALL].repaired_us};
    return &history->backends[oldest];
}

static void forgive_backends(struct transfer_history *history, uint64_t now_us)
{
    for (unsigned i = 0; i < history->n_backends; i++) {
        forgive(&history->backends[i], now_us);
    }
}

/* Ends the backends' failures when their port works again, since a backend may get no further
 * client to show that it works. PORT_STATE is the port's state before it recovered. */
static void end_failures_of_backends(struct transfer_history *history,
                                     enum transfer_state port_state, uint64_t now_us)
{
    if (port_state == TRANSFERS_FAULTY) {
        forgive_backends(history, now_us);
    }
    for (unsigned i = 0; i < history->n_backends && port_state == TRANSFERS_SUSPECT; i++) {
        if (history->backends[i].failures.state != TRANSFERS_FAULTY) {
            end_failures(&history->backends[i], now_us);
        }
    }
}

/* Decides what a connection without data means. If the port's server usually speaks first, the
 * client has waited for it. Otherwise a client that leaves is taken for a mere TCP monitor. */
static enum transfer_outcome interpret(const struct transfer_history *history,
                                       enum transfer_outcome outcome)
{
    if (outcome == TRANSFER_LEFT_SILENT) {
        return history->is_server_first ? TRANSFER_ABANDONED : TRANSFER_UNCLEAR;
    }
    return outcome == TRANSFER_SILENT && history->is_server_first ? TRANSFER_WAITING : outcome;
}

void transfer_history_close(struct transfer_history *history)
{
    free(history->backends);
}

void transfer_history_add(struct transfer_history *history, const struct transfer_result *result,
                          uint64_t now_us)
{
    struct transfer_result meant = *result;
    struct transfer_group *groups[TRANSFER_GROUPS + 1] = {&history->groups[GROUP_ALL]};
    size_t n_groups = 1;

    assert(result->outcome != TRANSFER_OPEN);
    meant.outcome = interpret(history, result->outcome);
    if (meant.outcome == TRANSFER_UNCLEAR) {
        return;
    }
    if (meant.outcome == TRANSFER_SERVED) {
        add_client(history, result);
        history->is_server_first = result->is_server_first;
    }
    if (result->is_routed) {
        groups[n_groups++] = &history->groups[GROUP_ROUTED];
    }
    if (meant.outcome == TRANSFER_LARGE_REPLY_LOST ||
        (meant.outcome == TRANSFER_SERVED && result->has_large_reply)) {
        groups[n_groups++] = &history->groups[GROUP_LARGE_REPLIES];
        if (result->is_routed) {
            groups[n_groups++] = &history->groups[GROUP_LARGE_ROUTED_REPLIES];
        }
    }
    if (result->backend.family != 0) {
        groups[n_groups++] = get_backend(history, &result->backend);
    }
    for (size_t i = 0; i < n_groups; i++) {
        if (meant.outcome == TRANSFER_SERVED) {
            enum transfer_state former = groups[i]->failures.state;

            add_success(groups[i], &meant, now_us);
            if (groups[i]->failures.state == TRANSFERS_WORK && groups[i]->backend.family == 0) {
                end_failures_of_backends(history, former, now_us);
            }
        } else {
            add_failure(history, groups[i], &meant, now_us);
        }
    }
}

void transfer_history_forgive(struct transfer_history *history, uint64_t now_us)
{
    for (unsigned i = 0; i < TRANSFER_GROUPS; i++) {
        forgive(&history->groups[i], now_us);
    }
    forgive_backends(history, now_us);
}

static bool find_group(const struct transfer_history *history, enum transfer_state state,
                       uint64_t now_us, struct transfer_fault *ret_fault)
{
    for (unsigned i = 0; i < TRANSFER_GROUPS + history->n_backends; i++) {
        const struct transfer_group *group =
            i < TRANSFER_GROUPS ? &history->groups[i] : &history->backends[i - TRANSFER_GROUPS];

        if (group->failures.state == state && are_current(&group->failures, now_us) &&
            should_serve(history, group, now_us)) {
            *ret_fault = (struct transfer_fault){.outcome = group->failures.outcome,
                                                 .client = group->failures.clients[0],
                                                 .backend = group->backend,
                                                 .is_routed = i == GROUP_ROUTED ||
                                                              i == GROUP_LARGE_ROUTED_REPLIES,
                                                 .is_certain = state == TRANSFERS_FAULTY};
            return true;
        }
    }
    return false;
}

bool transfer_history_find_fault(const struct transfer_history *history, uint64_t now_us,
                                 struct transfer_fault *ret_fault)
{
    return find_group(history, TRANSFERS_FAULTY, now_us, ret_fault) ||
           find_group(history, TRANSFERS_SUSPECT, now_us, ret_fault);
}

uint64_t transfer_history_get_age_us(const struct transfer_history *history, uint64_t now_us)
{
    const struct transfer_group *all = &history->groups[GROUP_ALL];

    return all->expected_until_us != 0 ? now_us + TRANSFER_HISTORY_US - all->expected_until_us
                                       : now_us - all->failures.noted_us;
}

bool transfer_history_knows_client(const struct transfer_history *history, const struct ip *client,
                                   uint64_t now_us)
{
    unsigned place = find_client(history, client);

    return place < history->n_clients && now_us < history->clients[place].recent_until_us;
}

unsigned transfer_history_count_clients(const struct transfer_history *history, bool only_routed,
                                        uint64_t now_us)
{
    unsigned n = 0;

    for (unsigned i = 0; i < history->n_clients; i++) {
        n += now_us < history->clients[i].recent_until_us &&
             (history->clients[i].is_routed || !only_routed);
    }
    return n;
}

struct transfer_summary transfer_history_summarize(const struct transfer_history *history)
{
    const struct transfer_group *all = &history->groups[GROUP_ALL];
    struct transfer_summary summary = {.expected_until_us = all->expected_until_us,
                                       .waits_until_us = all->waits_until_us,
                                       .n_served = all->n_served,
                                       .n_failed = all->n_failed,
                                       .is_server_first = history->is_server_first,
                                       .n_clients = history->n_clients};

    memcpy(summary.clients, history->clients, sizeof summary.clients);
    return summary;
}

static bool is_news(const struct transfer_group *all, const struct transfer_summary *summary)
{
    if (all->n_served < TRANSFER_SERVED_MIN && summary->n_served > all->n_served) {
        return true;
    }
    return all->failures.state < TRANSFERS_SUSPECT &&
           summary->expected_until_us > all->expected_until_us + TRANSIT_US &&
           (all->served_us == 0 ||
            summary->expected_until_us > all->served_us + IDLE_US + TRANSFER_HISTORY_US);
}

bool transfer_history_adopt(struct transfer_history *history,
                            const struct transfer_summary *summary)
{
    struct transfer_group *all = &history->groups[GROUP_ALL];

    assert(summary->n_clients <= TRANSFER_CLIENTS_MAX);
    all->waits_until_us = MAX(all->waits_until_us, summary->waits_until_us);
    if (!is_news(all, summary)) {
        return false;
    }
    all->expected_until_us = MAX(all->expected_until_us, summary->expected_until_us);
    all->n_served = summary->n_served;
    all->n_failed = summary->n_failed;
    history->is_server_first = summary->is_server_first;
    history->n_clients = summary->n_clients;
    memcpy(history->clients, summary->clients, sizeof history->clients);
    return true;
}
