/* lasting_private.h - what lasting_flows.c, lasting_queue.c and lasting_dump.c share. */
#ifndef LBSTATE_TRAFFIC_LASTING_PRIVATE_H
#define LBSTATE_TRAFFIC_LASTING_PRIVATE_H

#include "traffic/dataplane/lasting/lasting_flows.h"
#include "traffic/dataplane/lasting/lasting_round.h"

#include <netinet/in.h>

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
    struct carried_counts counts;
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

static inline uint64_t get_now_ms(const struct lasting_flows *flows)
{
    return uv_now(flows->options.loop);
}

static inline uint32_t get_now_s(const struct lasting_flows *flows)
{
    return (uint32_t)(get_now_ms(flows) / 1000);
}

static inline struct following get_following(const struct lasting_flows *flows,
                                             const struct ip *address)
{
    return flows->options.get_following(flows->options.data, address);
}

static inline bool is_half_open(const struct flow *flow)
{
    return flow->is_opening || flow->awaits_client;
}

static inline bool can_follow(const struct flow *flow)
{
    return flow->is_translated &&
           (flow->protocol == IPPROTO_TCP ? flow->is_open : flow->protocol == IPPROTO_UDP);
}

/* Makes sure that a round follows: at once if something waits for it. */
void lasting_schedule_round(struct lasting_flows *flows);

/* Both queue an operation for a round. */
void lasting_enqueue(struct lasting_flows *flows, struct queued item);
void lasting_look_up(struct lasting_flows *flows, const struct flow_key *key);

void lasting_dump_init(struct dump *dump, struct lasting_flows *flows, bool includes_young);
void lasting_dump_want(struct dump *dump);

/* Call it when flows may have been missed. A dump follows. */
void lasting_dump_note_gap(struct lasting_flows *flows);

/* Ends DUMP once the flows that it has found are looked up, and starts the next one. */
void lasting_dump_advance(struct lasting_flows *flows, struct dump *dump);

#endif
