/* Reads the frames that have arrived, and passes each one to the modules of the link. */
#include "traffic/link/link_internal.h"

uint64_t link_wake_up(struct link *link)
{
    uint64_t now_us = clock_monotonic_us();

    if (now_us - link->last_awake_us > FAILOVER_FROZEN_MS * UINT64_C(1000)) {
        holdings_verify_again(&link->holdings, now_us);
    }
    link->last_awake_us = now_us;
    return now_us;
}

/* Classifies the sender of a frame, and adds its member id to a public frame if that is known. */
static enum sender identify(const struct link *link, struct received_frame *received)
{
    const struct mac *mac = &received->frame.sender;
    const struct speaker *speaker =
        segments_find_speaker(&link->segments, received->interface, mac);
    const struct acd *acd;

    if (speaker != NULL) {
        received->frame.speaker.member_id = speaker->member_id;
        return segments_reach_daemon(&link->segments, received->interface, mac) ? SENDER_REACHED
                                                                                : SENDER_PRIVATE;
    }
    if (received->frame.is_private ||
        segments_know_daemon(&link->segments, received->interface, mac)) {
        return SENDER_DAEMON;
    }
    acd = conflicts_find(&link->conflicts, &received->frame.address);
    return acd != NULL && acd->has_conflict && mac_equal(&acd->conflict.mac, mac) ? SENDER_FOREIGN
                                                                                  : SENDER_UNKNOWN;
}

/* Passes a daemon's FRAME to ON_USAGE if it tells who has an address, or is a report. A unicast ARP
 * or ND answer isn't passed: it may come from the kernel of the daemon's machine. */
static void note_usage(struct link *link, const struct frame *frame)
{
    if (frame->kind == FRAME_BLOCKED || frame->kind == FRAME_HANDOVER ||
        frame->kind == FRAME_FAILURE_REPORT || frame->kind == FRAME_ROUTER_REPORT ||
        frame->kind == FRAME_MOVE_REPORT || frame->kind == FRAME_SINGLE_TARGET ||
        (frame->kind == FRAME_CHALLENGE && frame->is_private) ||
        (frame->kind == FRAME_CLAIM && (frame->is_private || !frame->is_unicast))) {
        link->options.on_usage(link->options.data, frame);
    }
}

/* Sends a hello reply in answer to a PING for an address that this node no longer holds. The asker
 * may not know of the move yet, and would otherwise take this node for dead. */
static void excuse(struct link *link, const struct interface *interface, const struct frame *ping)
{
    const struct frame hello = {
        .kind = FRAME_HELLO, .address = {.family = 4}, .sender = ping->sender, .is_private = true};
    const struct frame answer = frame_answer(&hello, &interface->mac);

    if (!holdings_answer_for(&link->holdings, &ping->address)) {
        link->holdings.outlet.send(link, interface, &answer, false);
    }
}

static void handle_frame(struct link *link, struct received_frame *received, uint64_t now_us)
{
    const struct interface *interface = interfaces_get(link->interfaces, received->interface);
    const struct frame *frame = &received->frame;
    enum sender sender = SENDER_UNKNOWN;

    if (frame->kind != FRAME_ECHO_REPLY) {
        /* A switch or a second interface may bring this node's own frames back. */
        if (interface == NULL || mac_equal(&interface->mac, &frame->sender) ||
            interfaces_have_mac(link->interfaces, &frame->sender)) {
            return;
        }
        /* keepalived's macvlan gets a copy of each broadcast, which must get no answer there. */
        if (mac_is_vrrp(&interface->mac) &&
            !segments_send_hellos(&link->segments, interface->index)) {
            return;
        }
        if (segments_hear(&link->segments, interface, frame, &link->holdings.outlet)) {
            holdings_compare(&link->holdings);
        }
        if (frame->kind == FRAME_PING && frame->is_private && frame->is_unicast) {
            excuse(link, interface, frame);
        }
        if (frame->is_private && link->options.on_member != NULL) {
            link->options.on_member(link->options.data, frame->speaker.member_id, interface->index);
        }
        sender = identify(link, received);
    }
    pings_hear(&link->pings, received, now_us);
    lookups_hear(&link->lookups, received);
    if (link->options.gateways != NULL) {
        gateways_hear(link->options.gateways, received);
    }
    conflicts_hear(&link->conflicts, received, sender >= SENDER_DAEMON, now_us);
    if (sender >= SENDER_DAEMON) {
        note_usage(link, frame);
    }
    if (!holdings_hear(&link->holdings, received, sender, now_us)) {
        link->options.on_yielded(link->options.data, frame);
    }
}

bool link_receive(struct link *link, int fd, unsigned n_batches)
{
    struct frame_batch batch = {.is_last = fd < 0};
    struct error error;

    for (; n_batches > 0 && !batch.is_last && !link->is_closing; n_batches--) {
        uint64_t now_us;

        if (frame_socket_receive(fd, &batch, &error) != ERROR_NONE) {
            link_warn(link, "Could not receive from the link", LOG_TEXT("error", error.message));
            return false;
        }
        now_us = link_wake_up(link);
        for (size_t i = 0; i < batch.n_frames && !link->is_closing; i++) {
            handle_frame(link, &batch.frames[i], now_us);
        }
    }
    return batch.is_last;
}
