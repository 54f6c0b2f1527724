/* The dumps of lasting_flows.h, which find the flows that no hint has named. */
#include "traffic/dataplane/lasting/lasting_private.h"

#include <sys/param.h>

void lasting_dump_want(struct dump *dump)
{
    dump->is_wanted = true;
    if (dump->request.state == FLOW_READER_IDLE && dump->ends_queued == NEVER) {
        (void)flow_reader_submit(dump->flows->options.reader, &dump->request, 0,
                                 dump->includes_young ? 0 : FLOW_READER_NO_LIMIT);
    }
}

void lasting_dump_note_gap(struct lasting_flows *flows)
{
    flows->n_gaps++;
    lasting_dump_want(&flows->dump);
}

static bool start_dump(void *data)
{
    struct dump *dump = data;

    /* It would slow the insertions down, and find their flows. lasting_dump_advance() starts it later. */
    if (!dump->includes_young && dump->flows->n_done < dump->flows->n_with_insertions) {
        return false;
    }
    dump->is_wanted = false;
    dump->start_ms = get_now_ms(dump->flows);
    dump->flush = dump->flows->started_flush;
    dump->n_gaps = dump->flows->n_gaps;
    return true;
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
            lasting_look_up(flows, &keys[i]);
        }
    }
    HASH_TABLE_FOR_EACH(const struct flow_group, group, &flows->table.flows.groups, in_table) {
        QUEUE_FOR_EACH(struct lasting, lasting, &group->flows, entry.in_group) {
            if (!lasting->was_dumped && !flow_key_is_affinity(&lasting->entry.record.key)) {
                lasting_look_up(flows, &lasting->entry.record.key);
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
        lasting_enqueue(flows, (struct queued){.record.key = keys[i], .action = FLOW_UNLABEL});
        lasting_look_up(flows, &keys[i]);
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
        lasting_schedule_round(flows);
    } else if (dump->includes_young) {
        flows->done_flush = MAX(flows->done_flush, dump->flush); /* A move can't wait for more. */
    } else {
        dump->is_wanted = true;
    }
    buffer_close(&dump->keys);
    buffer_close(&dump->young_half_open);
}

void lasting_dump_advance(struct lasting_flows *flows, struct dump *dump)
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
        lasting_dump_want(dump);
    }
}

void lasting_dump_init(struct dump *dump, struct lasting_flows *flows, bool includes_young)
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
