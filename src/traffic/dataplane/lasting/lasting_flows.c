#include "traffic/dataplane/lasting/lasting_private.h"

#include "base/random.h"
#include "base/xalloc.h"

#include <assert.h>
#include <linux/netfilter/nf_conntrack_tcp.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <sys/param.h>

/* The pause between two readings of the hints. */
#define TICK_MS 100

/* Clients wait for insertions, so those delay the hints this long. Later hints would be incomplete. */
#define INSERTING_MS 700

/* The most queued operations in one round. More would delay the loop, and the thread's other users. */
#define ROUND_MAX 8192

/* The most lookups of due flows in one round, which limits them to 40,000 a second. */
#define DUE_MAX 4096

/* A flow is looked up again this long after it was found or has changed. No hint may name its next
 * change. A carried flow that has been silent so long gets a probe. */
#define SETTLE_S 5

/* A UDP flow that isn't assured, and expires within this time, is a single exchange. */
#define BRIEF_S 60

/* -- The results of lookups and insertions ---------------------------------- */

/* True: an end of this connection may wait for the other. */
static bool needs_reset(const struct flow_record *record)
{
    return record->tcp_state >= TCP_CONNTRACK_ESTABLISHED &&
           record->tcp_state <= TCP_CONNTRACK_CLOSE_WAIT;
}

/* For a flow of an address that this node serves, or is about to. */
static void reset_both(struct lasting_flows *flows, const struct flow_record *record)
{
    reset_queue_add(&flows->resets, record, RESET_BOTH, true);
}

static void end_flow(struct lasting_flows *flows, struct lasting *lasting, enum carried_end how)
{
    carried_counts_note_end(&flows->counts, how, lasting->inserted_s, get_now_s(flows));
    lasting_table_end(&flows->table, lasting, get_now_s(flows));
}

static void end_and_reset(struct lasting_flows *flows, struct lasting *lasting)
{
    if (needs_reset(&lasting->entry.record)) {
        reset_both(flows, &lasting->entry.record);
    }
    end_flow(flows, lasting, needs_reset(&lasting->entry.record) ? CARRIED_RESET : CARRIED_CLOSED);
}

/* Puts FLOW into the table. NULL: there is no room. */
static struct lasting *put(struct lasting_flows *flows, const struct flow *flow,
                           struct following following)
{
    const struct flow_record record = flow_record_of(flow);
    const struct lasting_facts facts = {.tenant = following.service->tenant,
                                        .is_brief = flow->protocol == IPPROTO_UDP &&
                                                    !flow->is_assured && flow->left_s <= BRIEF_S &&
                                                    !following.is_leaving,
                                        .is_published = following.is_published};
    struct lasting *lasting = NULL;
    struct error error;

    /* The other nodes report a full table, because it shows in the lag. */
    if (lasting_table_put(&flows->table, &record, facts, &lasting, &error) != ERROR_NONE) {
        lasting_dump_note_gap(flows);
    }
    return lasting;
}

/* Applies the record's timeouts to the carried FLOW, and schedules its next lookup within
 * LIMIT_S. May end LASTING. */
static void apply_timeouts(struct lasting_flows *flows, struct lasting *lasting,
                           const struct flow *flow, const struct service *service, uint32_t limit_s)
{
    const struct carried_verdict verdict = carried_timeout_check(
        &lasting->timeout, flows->options.timeouts, service, flow, get_now_ms(flows));

    if (verdict.has_expired) {
        lasting_flows_delete(flows, &lasting->entry.record);
        end_and_reset(flows, lasting);
        return;
    }
    if (verdict.new_left_s != 0) {
        lasting_enqueue(
            flows, (struct queued){lasting->entry.record, FLOW_SET_TIMEOUT, verdict.new_left_s});
    }
    lasting_table_schedule(&flows->table, lasting, get_now_s(flows),
                           MIN(verdict.check_in_s, limit_s));
}

static void probe_if_silent(struct lasting_flows *flows, struct lasting *lasting,
                            const struct flow *flow, const struct service *service)
{
    const struct silence_facts facts = {
        .left_s = flow->left_s,
        .full_s = carried_timeout_first_s(flows->options.timeouts, service, flow),
        .now_s = get_now_s(flows),
        .has_backlog = flows->resets.has_backlog};
    enum reset_ends ends;

    if (!silent_flow_check(&lasting->silence, facts, &ends)) {
        return;
    }
    if (!flow->is_loose) {
        /* Otherwise the kernel ignores the reset of an end that has closed long ago. */
        lasting_enqueue(flows,
                        (struct queued){.record = lasting->entry.record, .action = FLOW_LOOSEN});
    }
    reset_queue_add(&flows->resets, &lasting->entry.record, ends, false);
}

static void take_open_flow(struct lasting_flows *flows, const struct flow *flow,
                           struct following following, const struct lasting *known)
{
    const bool is_new = known == NULL;
    const bool has_changed = is_new || known->entry.record.tcp_state != flow->tcp_state;
    struct lasting *lasting = put(flows, flow, following);
    uint32_t limit_s = has_changed ? SETTLE_S : UINT32_MAX;

    if (lasting == NULL) {
        return;
    }
    if (is_new) {
        lasting->found_s = get_now_s(flows);
    }
    /* An earlier run of the daemon may have inserted the flow. Only TCP shows that. */
    lasting->is_carried |= is_new && (flow->protocol == IPPROTO_TCP
                                          ? flow->is_inserted
                                          : flows->options.is_restart && flows->complete_ms == 0);
    lasting->is_shared |=
        is_new && (flow->is_inserted || (flows->options.is_restart && flows->complete_ms == 0));
    probe_if_silent(flows, lasting, flow, following.service);
    limit_s = lasting->silence.due_s != 0 ? MIN(limit_s, SETTLE_S) : limit_s;
    if (lasting->is_carried && !following.is_leaving) {
        apply_timeouts(flows, lasting, flow, following.service, limit_s);
    } else {
        lasting_table_schedule(&flows->table, lasting, get_now_s(flows),
                               MIN(flow->left_s + 1, limit_s));
    }
}

/* Gives a closed FLOW the usual timeout if its port must not be reused yet. Its next packet undoes
 * that, but causes another lookup. True: the timeout is changed. */
static bool keep_port(struct lasting_flows *flows, const struct flow *flow,
                      const struct service *service, const struct lasting *known)
{
    if (!timeouts_is_reuse_too_early(flow, known == NULL ? 0 : get_now_s(flows) - known->found_s)) {
        return false;
    }
    lasting_enqueue(flows, (struct queued){flow_record_of(flow), FLOW_SET_TIMEOUT,
                                           timeouts_of_port(flows->options.timeouts, service,
                                                            flow->port, TIMEOUT_TIME_WAIT)});
    return true;
}

static void take_lookup(struct lasting_flows *flows, const struct flow_operation *lookup)
{
    const struct flow *flow = &lookup->flow;
    const struct following following = get_following(flows, &flow->address);
    const struct flow_key key = flow_key_of(flow);
    struct lasting *known = lasting_table_find(&flows->table, &key);

    if (following.service == NULL || lookup->result == FLOW_REFUSED) {
        return;
    }
    if (lookup->result == FLOW_MISSING || !flow->is_translated) {
        if (known != NULL && !following.is_leaving) {
            end_and_reset(flows, known);
        }
        return;
    }
    if (known != NULL && flow->is_provoked && flow->tcp_state == TCP_CONNTRACK_CLOSE &&
        !following.is_leaving) {
        /* The client's answer to a probe has a number that the backend ignores. */
        lasting_flows_delete(flows, &known->entry.record);
        end_and_reset(flows, known);
        return;
    }
    /* A leaving address has all its young flows looked up, and its move waits for the queue. */
    if ((keep_port(flows, flow, following.service, known) || can_follow(flow)) && flow->is_young &&
        !following.is_leaving) {
        lasting_enqueue(flows, (struct queued){.record.key = key, .action = FLOW_UNLABEL});
    }
    if (can_follow(flow) && (!is_half_open(flow) || following.is_leaving)) {
        take_open_flow(flows, flow, following, known);
    } else if (known != NULL) {
        end_flow(flows, known,
                 flow->tcp_state == TCP_CONNTRACK_TIME_WAIT ? CARRIED_CLOSED : CARRIED_RESET);
    }
}

static void take_insertion(struct lasting_flows *flows, const struct flow_operation *insertion)
{
    const struct flow *flow = &insertion->flow;
    const struct following following = get_following(flows, &flow->address);
    const struct flow_record record = flow_record_of(flow);
    const bool is_tcp = flow->protocol == IPPROTO_TCP;
    struct flow inserted = *flow;
    struct lasting *lasting;

    if (insertion->result != FLOW_DONE) {
        flows->counts.n_carried++;
        flows->counts.n_ended[CARRIED_REFUSED]++;
        if (is_tcp && insertion->result == FLOW_CLASHES) {
            /* The backend's connection belongs to the flow that has stayed. But at the end of a
             * split brain, the copy may come before the contest. The delay lets this node lose that
             * first, or it would reset a client of the winner. */
            reset_queue_add_delayed(&flows->resets, &record, get_now_ms(flows));
        } else if (is_tcp) {
            reset_both(flows, &record);
        }
        return;
    }
    if (following.service == NULL || !flows->options.admits(flows->options.data, flow)) {
        xbuffer_append(&flows->undone, flow, sizeof *flow);
        if (is_tcp && following.service != NULL) {
            reset_both(flows, &record);
        }
        return;
    }
    /* The kernel has even a half-open copy as established. Published as half-open, it wouldn't
     * replace the outdated flow of the node that has seen only the SYN. */
    inserted.tcp_state = is_tcp ? MAX(flow->tcp_state, TCP_CONNTRACK_ESTABLISHED) : 0;
    lasting = put(flows, &inserted, following);
    if (lasting != NULL) {
        flows->counts.n_carried += lasting->inserted_s == 0;
        lasting->inserted_s = get_now_s(flows);
        lasting->is_carried = true;
        lasting->is_shared = true;
        lasting->timeout = (struct carried_timeout){0};
        lasting->silence = (struct silent_flow){.due_s = is_tcp ? get_now_s(flows) + SETTLE_S : 0};
        apply_timeouts(flows, lasting, flow, following.service, SETTLE_S);
    }
}

/* The reader's one try to reset both ends doesn't count if the rules drop their answers now. */
static void on_deleted(void *data, const struct flow *flow, bool was_reset)
{
    struct lasting_flows *flows = data;
    const struct following following = get_following(flows, &flow->address);
    const struct flow_record record = flow_record_of(flow);
    struct lasting *known = lasting_table_find(&flows->table, &record.key);

    if (following.is_leaving || !flow->is_translated) {
        return;
    }
    if (known != NULL && following.service != NULL) {
        end_flow(flows, known, CARRIED_RESET);
    }
    if (was_reset && needs_reset(&record)) {
        const bool was_empty = reset_queue_is_empty(&flows->resets);

        if (get_now_ms(flows) < flows->resets.held_until_ms) {
            reset_both(flows, &record);
        } else {
            reset_queue_add_sent(&flows->resets, &record, get_now_ms(flows));
        }
        if (was_empty) {
            lasting_schedule_round(flows);
        }
    }
}

/* -- Rounds ---------------------------------------------------------------- */

static void add_insertion(struct lasting_flows *flows, const struct flow_record *record)
{
    struct flow flow = flow_from_record(record);
    const struct following following = get_following(flows, &flow.address);

    if (following.service == NULL) {
        return;
    }
    if (flows->options.admits(flows->options.data, &flow)) {
        flow.left_s = carried_timeout_first_s(flows->options.timeouts, following.service, &flow);
        lasting_round_add(&flows->round, flow, following.is_held ? FLOW_INSERT : FLOW_REPLACE);
    } else if (needs_reset(record)) {
        reset_both(flows, record);
    }
}

static void take_queued(struct lasting_flows *flows, struct lasting_round *round)
{
    const struct flow *undone = (const void *)flows->undone.data;
    const struct queued *queue = (const void *)flows->queue.data;
    const size_t n_left = flows->queue.size / sizeof *queue - flows->n_taken;

    for (size_t i = 0; i < flows->undone.size / sizeof *undone; i++) {
        lasting_round_add(round, undone[i], FLOW_DELETE);
    }
    buffer_close(&flows->undone);
    round->n_queued = MIN(n_left, ROUND_MAX);
    for (size_t i = 0; i < round->n_queued; i++) {
        const struct queued *item = &queue[flows->n_taken++];
        struct flow flow = flow_from_record(&item->record);

        flow.left_s = item->left_s;
        if (item->action == FLOW_INSERT) {
            add_insertion(flows, &item->record);
        } else {
            lasting_round_add(round, flow, item->action);
        }
    }
    xalloc_check_buffer(&round->operations);
    if (flows->n_taken >= n_left - round->n_queued) {
        buffer_consume(&flows->queue, flows->n_taken * sizeof *queue);
        buffer_trim(&flows->queue);
        flows->n_taken = 0;
    }
}

/* A due flow is scheduled again at once, in case its lookup fails. */
static void queue_due_flows(struct lasting_flows *flows)
{
    const uint32_t now_s = get_now_s(flows);
    struct lasting *lasting;

    lasting_table_expire(&flows->table, now_s);
    for (size_t n = 0;
         n < DUE_MAX && (lasting = lasting_table_take_due(&flows->table, now_s)) != NULL; n++) {
        lasting_table_schedule(&flows->table, lasting, now_s, 2 * SETTLE_S);
        lasting_look_up(flows, &lasting->entry.record.key);
    }
}

static bool start_round(void *data)
{
    struct lasting_flows *flows = data;
    struct lasting_round *round = &flows->round;

    round->start_ms = get_now_ms(flows);
    round->flush = flows->last_flush > flows->started_flush ? flows->last_flush : 0;
    round->reads_hints =
        round->flush != 0 ||
        round->start_ms >=
            flows->hints_due_ms + (flows->n_done < flows->n_with_insertions ? INSERTING_MS : 0);
    round->has_all_hints = false;
    flows->started_flush = flows->last_flush;
    if (round->reads_hints) {
        flows->hints_due_ms = round->start_ms + TICK_MS;
    }
    take_queued(flows, round);
    reset_queue_take(&flows->resets, round->start_ms, round->resets);
    return true;
}

static int run_round(void *data, struct error *error)
{
    return lasting_round_run(&((struct lasting_flows *)data)->round, error);
}

static void take_hints(struct lasting_flows *flows, const struct lasting_round *round, bool has_all)
{
    if (!has_all) {
        lasting_dump_note_gap(flows);
    } else if (flows->n_closed_gaps == flows->n_gaps) {
        flows->complete_ms = round->start_ms;
    }
    if (round->flush != 0 && flows->n_closed_gaps == flows->n_gaps) {
        flows->done_flush = round->flush;
    } else if (round->flush != 0) {
        lasting_dump_want(&flows->young_dump);
    }
}

void lasting_flows_take_results(struct lasting_flows *flows)
{
    const struct flow_operation *operations = (const void *)flows->results.data;

    for (size_t i = 0; i < flows->results.size / sizeof *operations; i++) {
        if (operations[i].action == FLOW_LOOK_UP) {
            take_lookup(flows, &operations[i]);
        } else if (flow_operation_inserts(&operations[i])) {
            take_insertion(flows, &operations[i]);
        }
    }
    buffer_close(&flows->results);
    flows->n_done += flows->n_in_results;
    flows->n_in_results = 0;
}

static void on_round_done(void *data, const struct error *error)
{
    struct lasting_flows *flows = data;
    struct lasting_round *round = &flows->round;

    if (error != NULL && error->code == ERROR_CANCELED) {
        return;
    }
    lasting_flows_take_results(flows);
    if (error != NULL) {
        buffer_close(&round->operations);
    }
    flows->results = round->operations;
    flows->n_in_results = round->n_queued;
    round->operations = (struct buffer){0};
    if (error == NULL && !round->reads_hints &&
        flows->n_done + round->n_queued < flows->n_with_insertions) {
        /* Clients wait for the insertions, so the next round runs while the loop takes these results. */
        lasting_schedule_round(flows);
        return;
    }
    lasting_flows_take_results(flows);
    if (round->reads_hints || error != NULL) {
        take_hints(flows, round, error == NULL && round->has_all_hints);
        queue_due_flows(flows);
    }
    lasting_dump_advance(flows, &flows->dump);
    lasting_dump_advance(flows, &flows->young_dump);
    if (flows->n_addresses > 0 || flows->n_queued > flows->n_done || flows->undone.size > 0 ||
        flows->last_flush > flows->started_flush || !reset_queue_is_empty(&flows->resets)) {
        lasting_schedule_round(flows);
    }
}

/* -- The interface --------------------------------------------------------- */

int lasting_flows_open(const struct lasting_flows_options *options,
                       struct lasting_flows **ret_flows, struct error *error)
{
    struct lasting_flows *flows;
    struct flow_hints *hints;
    uint64_t seeds[2];

    if (random_bytes(seeds, sizeof seeds, error) != ERROR_NONE ||
        flow_hints_open(&hints, error) != ERROR_NONE) {
        return (int)error->code;
    }
    flows = xcalloc(1, sizeof *flows);
    flows->options = *options;
    flows->round =
        (struct lasting_round){.request = {.data = flows,
                                           .thread = FLOW_THREAD_LOOKUPS,
                                           .failure = "Can't follow the open connections",
                                           .start = start_round,
                                           .before = run_round,
                                           .done = on_round_done},
                               .hints = hints};
    lasting_table_init(&flows->table, seeds, get_now_s(flows));
    lasting_dump_init(&flows->dump, flows, false);
    lasting_dump_init(&flows->young_dump, flows, true);
    flow_reader_observe(options->reader, on_deleted, flows);
    *ret_flows = flows;
    return ERROR_NONE;
}

void lasting_flows_free(struct lasting_flows *flows)
{
    if (flows == NULL) {
        return;
    }
    lasting_round_close(&flows->round);
    buffer_close(&flows->queue);
    buffer_close(&flows->undone);
    buffer_close(&flows->results);
    reset_queue_close(&flows->resets);
    lasting_table_close(&flows->table);
    free(flows);
}

/* The dump finds the flows that the kernel has kept from an earlier time as the holder. */
void lasting_flows_begin(struct lasting_flows *flows)
{
    lasting_dump_want(&flows->dump);
    if (flows->n_addresses++ == 0) {
        flows->complete_ms = flows->complete_ms == 0 ? 0 : get_now_ms(flows);
        lasting_schedule_round(flows);
    }
}

void lasting_flows_cease(struct lasting_flows *flows)
{
    assert(flows->n_addresses > 0);
    flows->n_addresses--;
}

const struct carried_counts *lasting_flows_get_counts(const struct lasting_flows *flows)
{
    return &flows->counts;
}

struct lasting_table *lasting_flows_get_table(struct lasting_flows *flows)
{
    return &flows->table;
}

void lasting_flows_reset(struct lasting_flows *flows, const struct flow_record *record,
                         enum reset_ends ends)
{
    /* The handshake of a half-open RECORD may have ended since its lookup. */
    if (record->key.protocol == IPPROTO_TCP && record->tcp_state <= TCP_CONNTRACK_CLOSE_WAIT) {
        const bool was_empty = reset_queue_is_empty(&flows->resets);

        reset_queue_add(&flows->resets, record, ends, false);
        if (was_empty) {
            lasting_schedule_round(flows);
        }
    }
}

void lasting_flows_hold_resets(struct lasting_flows *flows, uint64_t duration_ms)
{
    flows->resets.held_until_ms = MAX(flows->resets.held_until_ms, get_now_ms(flows) + duration_ms);
}

void lasting_flows_insert(struct lasting_flows *flows, const struct flow_record *record)
{
    lasting_enqueue(flows, (struct queued){.record = *record, .action = FLOW_INSERT});
    flows->n_with_insertions = flows->n_queued;
}

void lasting_flows_delete(struct lasting_flows *flows, const struct flow_record *record)
{
    lasting_enqueue(flows, (struct queued){.record = *record, .action = FLOW_DELETE});
}

void lasting_flows_recheck(struct lasting_flows *flows, const struct ip *address)
{
    const struct flow_group *group = flow_table_find_group(&flows->table.flows, address);

    if (group != NULL) {
        QUEUE_FOR_EACH(struct lasting, lasting, &group->flows, entry.in_group) {
            if (!flow_key_is_affinity(&lasting->entry.record.key)) {
                lasting_table_schedule(&flows->table, lasting, get_now_s(flows), SETTLE_S);
            }
        }
    }
}

void lasting_flows_probe(struct lasting_flows *flows, const struct ip *address)
{
    const struct flow_group *group = flow_table_find_group(&flows->table.flows, address);

    if (group != NULL) {
        QUEUE_FOR_EACH(struct lasting, lasting, &group->flows, entry.in_group) {
            if (needs_reset(&lasting->entry.record) && lasting->silence.due_s == 0) {
                lasting->silence.due_s = get_now_s(flows);
                lasting_table_schedule(&flows->table, lasting, get_now_s(flows), 0);
            }
        }
    }
}

void lasting_flows_forget(struct lasting_flows *flows, const struct ip *address)
{
    const struct flow_group *group = flow_table_find_group(&flows->table.flows, address);

    /* The group is freed with its last flow. */
    for (size_t n = group == NULL ? 0 : group->n_flows; n > 0; n--) {
        lasting_table_end(&flows->table,
                          queue_object(group->flows.next, struct lasting, entry.in_group),
                          get_now_s(flows));
    }
}

uint64_t lasting_flows_count_queued(const struct lasting_flows *flows)
{
    return flows->n_queued;
}

uint64_t lasting_flows_count_done(const struct lasting_flows *flows)
{
    return flows->n_done;
}

uint64_t lasting_flows_flush(struct lasting_flows *flows)
{
    if (flows->last_flush == flows->started_flush) {
        flows->last_flush++;
        lasting_schedule_round(flows);
    }
    return flows->last_flush;
}

bool lasting_flows_have_flushed(const struct lasting_flows *flows, uint64_t number)
{
    return flows->done_flush >= number;
}

uint64_t lasting_flows_get_lag_ms(const struct lasting_flows *flows)
{
    if (flows->n_addresses == 0) {
        return 0;
    }
    return flows->complete_ms == 0 ? UINT64_MAX : get_now_ms(flows) - flows->complete_ms;
}
