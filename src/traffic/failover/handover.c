#include "traffic/failover/handover.h"

#include "base/clock.h"
#include "rules/traffic/failover.h"
#include "traffic/core/vips.h"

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

void handovers_init(struct handovers *handovers)
{
    *handovers = (struct handovers){0};
    queue_init(&handovers->own);
    queue_init(&handovers->asked);
}

static bool is_own(const struct handover *handover)
{
    return handover->state == HANDOVER_WANTED || handover->state == HANDOVER_REQUESTED;
}

/* Enters STATE and restarts its wait, also if VIP is in STATE already. */
static void enter(struct vip *vip, enum handover_state state)
{
    struct handovers *all = &vip->vips->handovers;
    struct handover *handover = &vip->handover;

    queue_remove(&handover->link);
    all->n_own -= is_own(handover);
    handover->state = state;
    if (is_own(handover)) {
        all->n_own++;
        handover->due_us = clock_monotonic_us() + MAX(GAP_US, all->n_own * GAP_PER_ADDRESS_US);
        queue_push(&all->own, &handover->link);
    } else if (state == HANDOVER_ASKED) {
        handover->due_us =
            clock_monotonic_us() + ASKED_US + vip->vips->table.n_entries * GAP_PER_ADDRESS_US;
        queue_push(&all->asked, &handover->link);
    }
}

void handover_want(struct vip *vip, int interface, bool needs_gateway)
{
    vip->handover.needs_gateway = needs_gateway;
    vip->handover.interface = interface;
    if (is_own(&vip->handover) != (interface != 0)) {
        enter(vip, interface != 0 ? HANDOVER_WANTED : HANDOVER_NONE);
    }
}

void handover_note_request(struct vip *vip, const struct frame *request)
{
    vip->handover.requester = request->sender;
    enter(vip, HANDOVER_ASKED);
    vips_mark(vip);
}

/* Only a daemon that hears this node can have granted the request. One that hears nobody, or has
 * just been cut off, announces the address because it takes this node for dead. */
bool handover_is_granted(const struct vip *vip, const struct frame *frame)
{
    const struct segments *segments = link_get_segments(vip->vips->link);
    const int interface = vip->handover.interface;

    return vip->handover.state == HANDOVER_REQUESTED && frame->kind == FRAME_CLAIM &&
           !frame->is_private && segments_reach_daemon(segments, interface, &frame->sender) &&
           !segments_is_deaf(segments, interface, &frame->sender);
}

void handover_forget(struct vip *vip)
{
    enter(vip, HANDOVER_NONE);
}

static struct vip *find_due(const struct queue *queue, uint64_t now_us)
{
    struct vip *first =
        queue_empty(queue) ? NULL : queue_object(queue->next, struct vip, handover.link);

    return first != NULL && first->handover.due_us <= now_us ? first : NULL;
}

/* Counts the daemons that answer hellos. True: there are more than at VIP's last request. */
static bool note_daemons(struct vip *vip)
{
    size_t n_before = vip->handover.n_daemons;

    vip->handover.n_daemons =
        segments_survey(link_get_segments(vip->vips->link), vip->vips->catalog.history).n_daemons;
    return vip->handover.n_daemons > n_before;
}

static void request(struct vip *vip)
{
    bool is_sent;

    /* A daemon has appeared since the last request. If it was frozen, its health results are old,
     * and it would grant at once. So probe first: the backends may work here again by now. */
    if (note_daemons(vip) && vip->handover.state == HANDOVER_REQUESTED && vip->health != NULL &&
        vip->reach.lacks_port) {
        health_repeat_failed(vip->health);
        enter(vip, HANDOVER_WANTED);
        return;
    }
    is_sent = link_request_handover(vip->vips->link, &vip->address, vip->handover.interface,
                                    vip->handover.needs_gateway);
    /* The request makes the other nodes probe the backends. This node probes them too, so that it
     * doesn't notice a recovery later than they do. */
    if (is_sent && vip->handover.state == HANDOVER_WANTED && vip->health != NULL) {
        health_repeat_failed(vip->health);
    }
    enter(vip, is_sent ? HANDOVER_REQUESTED : HANDOVER_WANTED);
}

void handovers_settle(struct vips *vips)
{
    uint64_t now_us = clock_monotonic_us();
    struct vip *vip;

    for (unsigned n = 0; n < BURST && (vip = find_due(&vips->handovers.own, now_us)) != NULL; n++) {
        request(vip);
    }
    while ((vip = find_due(&vips->handovers.asked, now_us)) != NULL) {
        enter(vip, HANDOVER_NONE);
        vips_mark(vip);
    }
}
