#include "traffic/flows/lasting_flows.h"

#include "base/random.h"
#include "base/xalloc.h"
#include "traffic/flows/lasting_round.h"
#include "traffic/sources/port_reuse.h"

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

/* A flow with at most this timeout gets no such probe. It ends soon, and the answers would prolong it. */
#define PROBED_TIMEOUT_S 60

/* A UDP flow that isn't assured, and expires within this time, is a single exchange. */
#define BRIEF_S 60

#define NEVER UINT64_MAX

/* A dump of all flows, which finds those that no hint has named. */
struct dump {
    struct flow_reader_request request;
    struct lasting_flows *flows;
    bool is_wanted;
    bool includes_young;
    uint64_t start_ms;
    uint64_t flush;       /* The latest flush at its start. */
    uint64_t n_gaps;      /* The member of that name at its start. */
    uint64_t ends_queued; /* It is over when so many operations are done. NEVER: not known yet. */
    /* Of struct flow_key. The worker thread fills them. */
    struct buffer keys;
    struct buffer young_half_open;
};

struct queued {
    struct flow_record record;
    uint8_t action;
    uint32_t left_s;
};

struct lasting_flows {
    struct lasting_flows_options options;
    struct lasting_table table;
    struct reset_queue resets;
    size_t n_addresses;

    struct buffer queue; /* Of struct queued. */
    size_t n_taken;      /* The items at the start of QUEUE that rounds have taken. */
    uint64_t n_queued;
    uint64_t n_done;
    uint64_t n_with_insertions; /* No insertion is left once so many operations are done. */
    struct buffer
        undone; /* Of struct flow: inserted, but not admitted. The next round deletes them. */

    uint64_t hints_due_ms;
    uint64_t last_flush;
    uint64_t started_flush;
    uint64_t done_flush;

    uint64_t n_gaps;        /* How often flows were missed. */
    uint64_t n_closed_gaps; /* A dump has made up for so many of them. */
    uint64_t complete_ms;   /* The table had all lasting flows at this time. 0: never. */

    struct lasting_round round;
    struct buffer
        results; /* Of struct flow_operation: those of the last round, until they are taken. */
    size_t n_in_results; /* How many items that round has taken from the queue. */
    struct dump dump;
    struct dump young_dump; /* For a flush whose hints were incomplete. */
};

static uint64_t get_now_ms(const struct lasting_flows *flows)
{
    return uv_now(flows->options.loop);
}

static uint32_t get_now_s(const struct lasting_flows *flows)
{
    return (uint32_t)(get_now_ms(flows) / 1000);
}

static struct following get_following(const struct lasting_flows *flows, const struct ip *address)
{
    return flows->options.get_following(flows->options.data, address);
}

/* Makes sure that a round follows: at once if something waits for it. */
static void schedule_round(struct lasting_flows *flows)
{
    const uint64_t now_ms = get_now_ms(flows);
    const bool is_urgent = flows->n_queued > flows->n_done ||
                           flows->last_flush > flows->started_flush || flows->undone.size > 0;
    const uint64_t delay_ms = is_urgent ? 0 : MAX(flows->hints_due_ms, now_ms) - now_ms;

    if (flows->round.request.state != FLOW_READER_RUNNING) {
        (void)flow_reader_submit(flows->options.reader, &flows->round.request, delay_ms, delay_ms);
    }
}

static void enqueue(struct lasting_flows *flows, struct queued item)
{
    buffer_append(&flows->queue, &item, sizeof item);
    xalloc_check_buffer(&flows->queue);
    if (flows->n_queued++ == flows->n_done) {
        schedule_round(flows);
    }
}

static void look_up(struct lasting_flows *flows, const struct flow_key *key)
{
    enqueue(flows, (struct queued){.record.key = *key, .action = FLOW_LOOK_UP});
}

/* -- Dumps ----------------------------------------------------------------- */

static void want_dump(struct dump *dump)
{
    dump->is_wanted = true;
    if (dump->request.state == FLOW_READER_IDLE && dump->ends_queued == NEVER) {
        (void)flow_reader_submit(dump->flows->options.reader, &dump->request, 0,
                                 dump->includes_young ? 0 : FLOW_READER_NO_LIMIT);
    }
}

static void note_gap(struct lasting_flows *flows)
{
    flows->n_gaps++;
    want_dump(&flows->dump);
}

static bool start_dump(void *data)
{
    struct dump *dump = data;

    /* It would slow the insertions down, and find their flows. advance_dump() starts it later. */
    if (!dump->includes_young && dump->flows->n_done < dump->flows->n_with_insertions) {
        return false;
    }
    dump->is_wanted = false;
    dump->start_ms = get_now_ms(dump->flows);
    dump->flush = dump->flows->started_flush;
    dump->n_gaps = dump->flows->n_gaps;
    return true;
}

static bool is_half_open(const struct flow *flow)
{
    return flow->is_opening || flow->awaits_client;
}

static bool can_follow(const struct flow *flow)
{
    return flow->is_translated &&
           (flow->protocol == IPPROTO_TCP ? flow->is_open : flow->protocol == IPPROTO_UDP);
}

/* Runs in the worker thread. */
static enum flow_verdict visit_dumped(void *data, const struct flow *flow)
{
    struct dump *dump = data;
    const struct flow_key key = flow_key_of(flow);

    if (can_follow(flow) && (dump->includes_young || !is_half_open(flow))) {
        buffer_append(&dump->keys, &key, sizeof key);
    } else if (can_follow(flow) && flow->is_young) {
        buffer_append(&dump->young_half_open, &key, sizeof key);
    }
    return FLOWS_KEEP;
}

/* Queues a lookup of each flow that is only in the dump, or only in the table. */
static void compare_dump(struct lasting_flows *flows, const struct dump *dump)
{
    const struct flow_key *keys = (const void *)dump->keys.data;

    for (size_t i = 0; i < dump->keys.size / sizeof *keys; i++) {
        struct lasting *lasting = lasting_table_find(&flows->table, &keys[i]);
        const struct ip address = flow_from_key(&keys[i]).address;

        if (lasting != NULL) {
            lasting->was_dumped = true;
        } else if (get_following(flows, &address).service != NULL) {
            look_up(flows, &keys[i]);
        }
    }
    HASH_TABLE_FOR_EACH(const struct flow_group, group, &flows->table.flows.groups, in_table) {
        QUEUE_FOR_EACH(struct lasting, lasting, &group->flows, entry.in_group) {
            if (!lasting->was_dumped && !flow_key_is_affinity(&lasting->entry.record.key)) {
                look_up(flows, &lasting->entry.record.key);
            }
            lasting->was_dumped = false;
        }
    }
}

/* Their hints may have been missed, and with the label the end of their handshakes would get none. A
 * dump during a flood leaves that to the next one. */
static void unlabel_half_open(struct lasting_flows *flows, const struct dump *dump)
{
    const struct flow_key *keys = (const void *)dump->young_half_open.data;
    const size_t n = dump->n_gaps == flows->n_gaps ? dump->young_half_open.size / sizeof *keys : 0;

    for (size_t i = 0; i < n; i++) {
        enqueue(flows, (struct queued){.record.key = keys[i], .action = FLOW_UNLABEL});
        look_up(flows, &keys[i]);
    }
}

static void on_dumped(void *data, const struct error *error)
{
    struct dump *dump = data;
    struct lasting_flows *flows = dump->flows;

    if (error == NULL && !buffer_failed(&dump->keys) && !buffer_failed(&dump->young_half_open)) {
        compare_dump(flows, dump);
        unlabel_half_open(flows, dump);
        dump->ends_queued = flows->n_queued;
        schedule_round(flows);
    } else if (dump->includes_young) {
        flows->done_flush = MAX(flows->done_flush, dump->flush); /* A move can't wait for more. */
    } else {
        dump->is_wanted = true;
    }
    buffer_close(&dump->keys);
    buffer_close(&dump->young_half_open);
}

/* Ends DUMP once the flows that it has found are looked up, and starts the next one. */
static void advance_dump(struct lasting_flows *flows, struct dump *dump)
{
    if (flows->n_done >= dump->ends_queued) {
        dump->ends_queued = NEVER;
        flows->n_closed_gaps = MAX(flows->n_closed_gaps, dump->n_gaps);
        if (flows->table.flows.entries.n_entries < FLOW_TABLE_MAX) {
            flows->complete_ms = MAX(flows->complete_ms, dump->start_ms);
        }
        if (dump->includes_young) {
            flows->done_flush = MAX(flows->done_flush, dump->flush);
        }
    }
    if (dump->is_wanted) {
        want_dump(dump);
    }
}

/* -- The results of lookups and insertions ---------------------------------- */

/* True: an end of this connection may wait for the other. */
static bool needs_reset(const struct flow_record *record)
{
    return record->tcp_state >= TCP_CONNTRACK_ESTABLISHED &&
           record->tcp_state <= TCP_CONNTRACK_CLOSE_WAIT;
}

static void end_and_reset(struct lasting_flows *flows, struct lasting *lasting)
{
    if (needs_reset(&lasting->entry.record)) {
        reset_queue_add(&flows->resets, &lasting->entry.record, RESET_BOTH);
    }
    lasting_table_end(&flows->table, lasting, get_now_s(flows));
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
        note_gap(flows);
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
        enqueue(flows,
                (struct queued){lasting->entry.record, FLOW_SET_TIMEOUT, verdict.new_left_s});
    }
    lasting_table_schedule(&flows->table, lasting, get_now_s(flows),
                           MIN(verdict.check_in_s, limit_s));
}

/* Probes both ends of a connection that has been silent for some seconds. An end that has closed it
 * answers the other's ACK with a reset, which ends the flow and the other end. */
static void probe_if_silent(struct lasting_flows *flows, struct lasting *lasting,
                            const struct flow *flow, const struct service *service)
{
    const uint32_t first_s = carried_timeout_first_s(flows->options.timeouts, service, flow);

    if (lasting->probe_s != 0 && get_now_s(flows) >= lasting->probe_s) {
        lasting->probe_s = 0;
        if (flow->left_s + SETTLE_S / 2 < first_s && first_s > PROBED_TIMEOUT_S) {
            if (!flow->is_loose) {
                /* Otherwise the kernel ignores the reset of an end that has closed long ago. */
                enqueue(flows,
                        (struct queued){.record = lasting->entry.record, .action = FLOW_LOOSEN});
            }
            reset_queue_add(&flows->resets, &lasting->entry.record, RESET_UNLESS_ALIVE);
        }
    }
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
    probe_if_silent(flows, lasting, flow, following.service);
    limit_s = lasting->probe_s != 0 ? MIN(limit_s, SETTLE_S) : limit_s;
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
    if (!port_reuse_is_too_early(flow, known == NULL ? 0 : get_now_s(flows) - known->found_s)) {
        return false;
    }
    enqueue(flows, (struct queued){flow_record_of(flow), FLOW_SET_TIMEOUT,
                                   timeouts_of_port(flows->options.timeouts, service, flow->port,
                                                    TIMEOUT_TIME_WAIT)});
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
    /* A leaving address has all its young flows looked up, and its move waits for the queue. */
    if ((keep_port(flows, flow, following.service, known) || can_follow(flow)) && flow->is_young &&
        !following.is_leaving) {
        enqueue(flows, (struct queued){.record.key = key, .action = FLOW_UNLABEL});
    }
    if (can_follow(flow) && (!is_half_open(flow) || following.is_leaving)) {
        take_open_flow(flows, flow, following, known);
    } else if (known != NULL) {
        lasting_table_end(&flows->table, known, get_now_s(flows));
    }
}

static void take_insertion(struct lasting_flows *flows, const struct flow_operation *insertion)
{
    const struct flow *flow = &insertion->flow;
    const struct following following = get_following(flows, &flow->address);
    const struct flow_record record = flow_record_of(flow);
    const bool is_tcp = flow->protocol == IPPROTO_TCP;
    struct lasting *lasting;

    if (insertion->result != FLOW_DONE) {
        if (is_tcp && insertion->result == FLOW_CLASHES) {
            /* The backend's connection belongs to the flow that has stayed. But at the end of a
             * split brain, the copy may come before the contest. The delay lets this node lose that
             * first, or it would reset a client of the winner. */
            reset_queue_add_delayed(&flows->resets, &record, RESET_CLIENT, get_now_ms(flows));
        } else if (is_tcp) {
            reset_queue_add(&flows->resets, &record, RESET_BOTH);
        }
        return;
    }
    if (following.service == NULL || !flows->options.admits(flows->options.data, flow)) {
        buffer_append(&flows->undone, flow, sizeof *flow);
        xalloc_check_buffer(&flows->undone);
        if (is_tcp && following.service != NULL) {
            reset_queue_add(&flows->resets, &record, RESET_BOTH);
        }
        return;
    }
    lasting = put(flows, flow, following);
    if (lasting != NULL) {
        lasting->is_carried = true;
        lasting->timeout = (struct carried_timeout){0};
        lasting->probe_s = is_tcp ? get_now_s(flows) + SETTLE_S : 0;
        apply_timeouts(flows, lasting, flow, following.service, SETTLE_S);
    }
}

/* The reader has reset both ends. If the rules drop their answers now, that must be repeated. */
static void on_deleted(void *data, const struct flow *flow)
{
    struct lasting_flows *flows = data;
    const struct following following = get_following(flows, &flow->address);
    const struct flow_record record = flow_record_of(flow);
    struct lasting *known = lasting_table_find(&flows->table, &record.key);

    if (following.service == NULL || following.is_leaving || !flow->is_translated) {
        return;
    }
    if (known != NULL) {
        lasting_table_end(&flows->table, known, get_now_s(flows));
    }
    if (needs_reset(&record) && get_now_ms(flows) < flows->resets.held_until_ms) {
        reset_queue_add(&flows->resets, &record, RESET_BOTH);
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
        reset_queue_add(&flows->resets, record, RESET_BOTH);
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
        look_up(flows, &lasting->entry.record.key);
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
        note_gap(flows);
    } else if (flows->n_closed_gaps == flows->n_gaps) {
        flows->complete_ms = round->start_ms;
    }
    if (round->flush != 0 && flows->n_closed_gaps == flows->n_gaps) {
        flows->done_flush = round->flush;
    } else if (round->flush != 0) {
        want_dump(&flows->young_dump);
    }
}

void lasting_flows_take_results(struct lasting_flows *flows)
{
    const struct flow_operation *operations = (const void *)flows->results.data;

    for (size_t i = 0; i < flows->results.size / sizeof *operations; i++) {
        if (operations[i].action == FLOW_LOOK_UP) {
            take_lookup(flows, &operations[i]);
        } else if (operations[i].action == FLOW_INSERT || operations[i].action == FLOW_REPLACE) {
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
        schedule_round(flows);
        return;
    }
    lasting_flows_take_results(flows);
    if (round->reads_hints || error != NULL) {
        take_hints(flows, round, error == NULL && round->has_all_hints);
        queue_due_flows(flows);
    }
    advance_dump(flows, &flows->dump);
    advance_dump(flows, &flows->young_dump);
    if (flows->n_addresses > 0 || flows->n_queued > flows->n_done || flows->undone.size > 0 ||
        flows->last_flush > flows->started_flush || !reset_queue_is_empty(&flows->resets)) {
        schedule_round(flows);
    }
}

/* -- The interface --------------------------------------------------------- */

static void init_dump(struct dump *dump, struct lasting_flows *flows, bool includes_young)
{
    *dump = (struct dump){
        .request = {.data = dump,
                    .thread = includes_young ? FLOW_THREAD_URGENT : FLOW_THREAD_GENERAL,
                    .failure = "Can't read the open connections",
                    .scope.has_all = true,
                    .start = start_dump,
                    .visit = visit_dumped,
                    .done = on_dumped},
        .flows = flows,
        .includes_young = includes_young,
        .ends_queued = NEVER};
}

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
    init_dump(&flows->dump, flows, false);
    init_dump(&flows->young_dump, flows, true);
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
    want_dump(&flows->dump);
    if (flows->n_addresses++ == 0) {
        flows->complete_ms = flows->complete_ms == 0 ? 0 : get_now_ms(flows);
        schedule_round(flows);
    }
}

void lasting_flows_cease(struct lasting_flows *flows)
{
    assert(flows->n_addresses > 0);
    flows->n_addresses--;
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

        reset_queue_add(&flows->resets, record, ends);
        if (was_empty) {
            schedule_round(flows);
        }
    }
}

void lasting_flows_hold_resets(struct lasting_flows *flows, uint64_t duration_ms)
{
    flows->resets.held_until_ms = MAX(flows->resets.held_until_ms, get_now_ms(flows) + duration_ms);
}

void lasting_flows_insert(struct lasting_flows *flows, const struct flow_record *record)
{
    enqueue(flows, (struct queued){.record = *record, .action = FLOW_INSERT});
    flows->n_with_insertions = flows->n_queued;
}

void lasting_flows_delete(struct lasting_flows *flows, const struct flow_record *record)
{
    enqueue(flows, (struct queued){.record = *record, .action = FLOW_DELETE});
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
            if (needs_reset(&lasting->entry.record) && lasting->probe_s == 0) {
                lasting->probe_s = get_now_s(flows);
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
        schedule_round(flows);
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
