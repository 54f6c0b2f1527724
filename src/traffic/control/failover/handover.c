#include "traffic/control/failover/handover.h"

#include "base/clock.h"
#include "rules/traffic/failover.h"

#include <sys/param.h>

/* The time between two hand-over requests for one address. It grows with the number of addresses,
 * because the requests are broadcasts, and one fault can concern thousands of addresses. */
#define GAP_US             (FAILOVER_HANDOVER_GAP_MS * UINT64_C(1000))
#define GAP_PER_ADDRESS_US UINT64_C(1000)
#define BURST              128

/* How long a received request stays valid: three gaps between requests, so one may get lost. */
#define ASKED_US (3 * GAP_US)

_Static_assert(GAP_PER_ADDRESS_US *BURST > PINGS_INTERVAL_MS * UINT64_C(1000),
               "One burst in each turn keeps up with the requests");

void handovers_init(struct handovers *all)
{
    *all = (struct handovers){0};
    queue_init(&all->own);
    queue_init(&all->asked);
}

void handover_init(struct handover *handover, struct handovers *all, struct vip *vip)
{
    *handover = (struct handover){.vip = vip, .all = all};
    queue_init(&handover->link);
}

static bool is_own(const struct handover *handover)
{
    return handover->state == HANDOVER_WANTED || handover->state == HANDOVER_REQUESTED;
}

/* Enters STATE and restarts its wait, also if HANDOVER is in STATE already. */
static void enter(struct handover *handover, enum handover_state state)
{
    struct handovers *all = handover->all;

    queue_remove(&handover->link);
    all->n_own -= is_own(handover);
    handover->state = state;
    if (is_own(handover)) {
        all->n_own++;
        handover->due_us = clock_monotonic_us() + MAX(GAP_US, all->n_own * GAP_PER_ADDRESS_US);
        queue_push(&all->own, &handover->link);
    } else if (state == HANDOVER_ASKED) {
        handover->due_us = clock_monotonic_us() + ASKED_US +
                           handover->vip->vips->table.n_entries * GAP_PER_ADDRESS_US;
        queue_push(&all->asked, &handover->link);
    }
}

void handover_want(struct handover *handover, int interface, bool needs_gateway)
{
    handover->needs_gateway = needs_gateway;
    handover->interface = interface;
    if (is_own(handover) != (interface != 0)) {
        enter(handover, interface != 0 ? HANDOVER_WANTED : HANDOVER_NONE);
    }
}

void handover_note_request(struct handover *handover, const struct frame *request)
{
    handover->requester = request->sender;
    enter(handover, HANDOVER_ASKED);
    vips_mark(handover->vip);
}

/* Only a daemon that hears this node can have granted the request. One that hears nobody, or has
 * just been cut off, announces the address because it takes this node for dead. */
bool handover_is_granted(const struct handover *handover, const struct frame *frame)
{
    const struct segments *segments = link_get_segments(handover->vip->vips->link);
    const int interface = handover->interface;

    return handover->state == HANDOVER_REQUESTED && frame->kind == FRAME_CLAIM &&
           !frame->is_private && segments_reach_daemon(segments, interface, &frame->sender) &&
           !segments_is_deaf(segments, interface, &frame->sender);
}

void handover_forget(struct handover *handover)
{
    enter(handover, HANDOVER_NONE);
}

static struct handover *find_due(const struct queue *queue, uint64_t now_us)
{
    struct handover *first = queue_object_after(queue, NULL, offsetof(struct handover, link));

    return first != NULL && first->due_us <= now_us ? first : NULL;
}

/* Counts the daemons that answer hellos. True: there are more than at the last request. */
static bool note_daemons(struct handover *handover)
{
    const struct vips *vips = handover->vip->vips;
    size_t n_before = handover->n_daemons;

    handover->n_daemons =
        segments_survey(link_get_segments(vips->link), vips->catalog.history).n_daemons;
    return handover->n_daemons > n_before;
}

static void request(struct handover *handover)
{
    const struct vip *vip = handover->vip;
    bool is_sent;

    /* A daemon has appeared since the last request. If it was frozen, its health results are old,
     * and it would grant at once. So probe first: the backends may work here again by now. */
    if (note_daemons(handover) && handover->state == HANDOVER_REQUESTED && vip->health != NULL &&
        vip->reach.lacks_port) {
        health_repeat_failed(vip->health);
        enter(handover, HANDOVER_WANTED);
        return;
    }
    is_sent = link_request_handover(vip->vips->link, &vip->address, handover->interface,
                                    handover->needs_gateway);
    /* The request makes the other nodes probe the backends. This node probes them too, so that it
     * doesn't notice a recovery later than they do. */
    if (is_sent && handover->state == HANDOVER_WANTED && vip->health != NULL) {
        health_repeat_failed(vip->health);
    }
    enter(handover, is_sent ? HANDOVER_REQUESTED : HANDOVER_WANTED);
}

void handovers_settle(struct handovers *all)
{
    uint64_t now_us = clock_monotonic_us();
    struct handover *handover;

    for (unsigned n = 0; n < BURST && (handover = find_due(&all->own, now_us)) != NULL; n++) {
        request(handover);
    }
    while ((handover = find_due(&all->asked, now_us)) != NULL) {
        enter(handover, HANDOVER_NONE);
        vips_mark(handover->vip);
    }
}
