#include "test/simulation/failover/polls.h"

#include "base/clock.h"
#include "test/simulation/failover/clients.h"
#include "test/simulation/failover/store.h"
#include "traffic/control/copies/copies.h"
#include "traffic/control/copies/exchange.h"
#include "traffic/control/vip/vips.h"

#include <sys/param.h>

#define IDLE_MS     4000 /* Between two questions that the copies don't need. */
#define DEADLINE_MS (RPC_ANSWER_MS + 500)
#define REPEAT_MS   200 /* TCP repeats a lost request after this time, and then doubles it. */
#define THAW_MS     25
#define SLOW_MS_MAX 350

struct poll {
    struct wakeup wakeup; /* First, for the callbacks. Set while a request is under way. */
    struct node *partner;
    char question[RPC_COPIES_QUESTION_SIZE];
    uint64_t sent_ms;
    uint64_t idle_due_ms;
    unsigned repeat_ms;
    json_t *answer;
    bool is_lost; /* Its answer is. The asker sends no other request before the deadline. */
};

static struct poller {
    const struct vips *vips; /* NULL: it is closed. */
    bool has_list;
    struct poll polls[NODES_MAX];
    struct wakeup timer;
    struct wakeup question; /* The loop takes a turn after it has answered. */
} pollers[NODES_MAX];

static struct poller *own(void)
{
    return &pollers[running->node->index];
}

void polls_open(const struct vips *vips)
{
    *own() = (struct poller){.vips = vips};
}

void polls_close(void)
{
    FOR_NODES(node) {
        wakeup_cancel(&own()->polls[node->index].wakeup);
        json_decref(own()->polls[node->index].answer);
    }
    wakeup_cancel(&own()->timer);
    wakeup_cancel(&own()->question);
    *own() = (struct poller){0};
}

static unsigned get_lost_percent(void)
{
    return world.has_cluster_link ? 0 : wires[0].lost_percent;
}

bool polls_have_contact(const struct node *asker, const struct node *partner)
{
    const struct member *member = &replicas.members[asker->index];

    return process_is_awake(&asker->lbtrafficd) && process_is_awake(&partner->lbtrafficd) &&
           store_calls(asker, partner) && !member->loses_answers && !member->is_slow &&
           !replicas.members[partner->index].is_slow && get_lost_percent() == 0 &&
           !pollers[asker->index].polls[partner->index].is_lost;
}

static void wake(struct wakeup *wakeup)
{
    (void)wakeup;
}

static void on_answer(struct wakeup *wakeup)
{
    struct poll *poll = (struct poll *)wakeup;

    poll->idle_due_ms = world.now_ms + IDLE_MS;
    poll->is_lost = false;
    copies_take_answer(own()->vips->copies, (uint64_t)poll->partner->id, poll->answer);
    json_decref(poll->answer);
    poll->answer = NULL;
}

static void note_sent(const json_t *answer)
{
    struct exchange_answer read;
    const struct flow_record *records;
    struct error error;

    must(exchange_read_answer(json_object_get(answer, "copies"), &read, &error), &error);
    records = (const void *)read.records.data;
    for (size_t i = 0; i < read.records.size / sizeof *records; i++) {
        clients_find(records[i].key.client_port)->was_sent = true;
    }
    buffer_close(&read.records);
}

static json_t *get_answer(const struct poll *poll)
{
    struct process *caller = running;
    struct buffer text = {0};
    struct json_writer w;
    json_t *answer;

    running = &poll->partner->lbtrafficd;
    json_writer_init(&w, &text, false);
    json_write_object_begin(&w);
    copies_answer(own()->vips->copies, poll->question, &w);
    json_write_object_end(&w);
    wakeup_set(&own()->question, 0, wake);
    running = caller;
    if (world.traces_frames) {
        TRACE("    %s -> %s: flows %s: %.*s", running->node->name, poll->partner->name,
              poll->question, (int)text.size, text.data);
    }
    answer = json_loadb(text.data, text.size, 0, NULL);
    buffer_close(&text);
    note_sent(answer);
    return answer;
}

/* True: a kernel or an lbstated says at once that the request fails. */
static bool is_refused(const struct node *node, const struct node *partner)
{
    const bool is_reached =
        partner->has_power && !partner->is_stalled && process_is_awake(&node->lbstated) &&
        (world.has_cluster_link || wire_connects(wire_port(node, 0), wire_port(partner, 0)));

    return !node->lbstated.runs || replicas.members[node->index].is_emptied ||
           (is_reached &&
            (!partner->lbstated.runs || replicas.members[partner->index].is_emptied)) ||
           (store_calls(node, partner) && pollers[partner->index].vips == NULL);
}

static void on_request(struct wakeup *wakeup)
{
    struct poll *poll = (struct poll *)wakeup;
    const struct node *node = running->node;
    const struct node *partner = poll->partner;
    const uint64_t left_ms = MAX(poll->sent_ms + DEADLINE_MS, world.now_ms) - world.now_ms;

    if (left_ms == 0 || is_refused(node, partner)) {
        wakeup_set(wakeup, 1, on_answer);
    } else if (!store_calls(node, partner) || clients_random_below(100) < get_lost_percent()) {
        wakeup_set(wakeup, MIN(poll->repeat_ms, left_ms), on_request);
        poll->repeat_ms *= 2;
    } else if (!process_is_awake(&partner->lbtrafficd)) {
        wakeup_set(wakeup, THAW_MS, on_request);
    } else if (replicas.members[node->index].loses_answers) {
        json_decref(get_answer(poll));
        poll->is_lost = true;
        wakeup_set(wakeup, left_ms, on_answer);
    } else {
        const bool is_slow =
            replicas.members[node->index].is_slow || replicas.members[partner->index].is_slow;

        poll->answer = get_answer(poll);
        wakeup_set(wakeup, 1 + clients_random_below(is_slow ? SLOW_MS_MAX : 3), on_answer);
    }
}

void polls_ask(void)
{
    struct poller *poller = own();
    uint64_t next_ms = NEVER;

    poller->has_list |= store_calls(running->node, running->node);
    if (!poller->has_list || poller->vips->table.n_entries == 0) {
        return;
    }
    FOR_NODES(partner) {
        struct poll *poll = &poller->polls[partner->index];
        uint64_t due_ms;

        if (partner == running->node || poll->wakeup.due_ms != 0) {
            continue;
        }
        due_ms = MIN(poll->idle_due_ms,
                     copies_get_due_us(poller->vips->copies, (uint64_t)partner->id) / 1000);
        if (due_ms > world.now_ms) {
            next_ms = MIN(next_ms, due_ms);
            continue;
        }
        *poll = (struct poll){.partner = partner, .sent_ms = world.now_ms, .repeat_ms = REPEAT_MS};
        copies_ask(poller->vips->copies, (uint64_t)partner->id, poll->question);
        wakeup_set(&poll->wakeup, 1, on_request);
    }
    if (next_ms != NEVER && next_ms != poller->timer.due_ms) {
        wakeup_set(&poller->timer, next_ms - world.now_ms, wake);
    }
}
