/* The operations of lasting_flows.h that wait for a round. */
#include "traffic/dataplane/lasting/lasting_private.h"

#include "base/xalloc.h"

#include <sys/param.h>

void lasting_schedule_round(struct lasting_flows *flows)
{
    const uint64_t now_ms = get_now_ms(flows);
    const bool is_urgent = flows->n_queued > flows->n_done ||
                           flows->last_flush > flows->started_flush || flows->undone.size > 0;
    const uint64_t delay_ms = is_urgent ? 0 : MAX(flows->hints_due_ms, now_ms) - now_ms;

    if (flows->round.request.state != FLOW_READER_RUNNING) {
        (void)flow_reader_submit(flows->options.reader, &flows->round.request, delay_ms, delay_ms);
    }
}

void lasting_enqueue(struct lasting_flows *flows, struct queued item)
{
    xbuffer_append(&flows->queue, &item, sizeof item);
    if (flows->n_queued++ == flows->n_done) {
        lasting_schedule_round(flows);
    }
}

void lasting_look_up(struct lasting_flows *flows, const struct flow_key *key)
{
    lasting_enqueue(flows, (struct queued){.record.key = *key, .action = FLOW_LOOK_UP});
}
