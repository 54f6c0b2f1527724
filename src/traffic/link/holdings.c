#include "traffic/link/holdings.h"

#include "base/xalloc.h"

#include <stdlib.h>
#include <sys/param.h>

struct held {
    struct hash_entry entry;
    struct place place;
    struct claim claim;            /* Valid while the address has an interface. */
    struct membership *membership; /* IPv6: the solicited-node group, joined at the first send. */
    struct claim_terms terms;      /* Passed to claims_add() once there is an interface. */
};

static struct held *find(const struct holdings *holdings, const struct ip *address)
{
    return hash_table_object(hash_table_find(&holdings->held, address, sizeof *address),
                             struct held, entry);
}

static struct claims *claims_of(struct holdings *holdings, const struct held *held)
{
    return &holdings->claims[held->place.address.family == 6];
}

/* True: the claim of HELD has the lower priority of an isolated node. */
static bool is_weak(const struct holdings *holdings, const struct held *held)
{
    return holdings->is_anonymous ||
           segments_is_isolated(holdings->segments, held->place.interface->index);
}

static bool send_frame(struct holdings *holdings, const struct held *held, struct frame frame)
{
    frame.is_router = held->place.interface->host_forwards_ipv6;
    if (frame.is_private) {
        frame.priority = claims_get_priority(claims_of(holdings, held), &held->claim,
                                             is_weak(holdings, held), holdings->now_us);
    }
    return holdings->outlet.send(holdings->outlet.data, held->place.interface, &frame, false);
}

static bool send_for_claim(void *data, struct claim *claim, enum frame_kind kind, bool is_private)
{
    struct holdings *holdings = data;
    struct held *held = queue_object(claim, struct held, claim);

    if (held->place.address.family == 6 && held->membership == NULL) {
        struct ip group = frame_group_of(&held->place.address);
        struct error error;

        if (multicast_join(&holdings->multicast, held->place.interface->index, &group,
                           &held->membership, &error) != ERROR_NONE) {
            holdings->on_unjoined(holdings->outlet.data, &error);
        }
    }
    if (kind == FRAME_CLAIM && !is_private) {
        holdings->on_announcing(holdings->outlet.data, &held->place.address);
    }
    return send_frame(holdings, held,
                      is_private ? place_make_private(&held->place, kind)
                                 : place_make_frame(&held->place, kind));
}

/* True: this node has asked neighbours on CLAIM's link, and nobody answers. A node that knows no
 * neighbour gets false, or else it would stop announcing with no way to notice a repair. */
static bool is_unanswered(void *data, const struct claim *claim)
{
    const struct segments *segments = ((const struct holdings *)data)->segments;
    int index = queue_object(claim, struct held, claim)->place.interface->index;

    return segments_is_isolated(segments, index) && segments_are_silent(segments, index);
}

static void on_verification_changed(void *data, struct claim *claim)
{
    const struct holdings *holdings = data;

    if (holdings->on_verification_changed != NULL) {
        holdings->on_verification_changed(holdings->outlet.data,
                                          &queue_object(claim, struct held, claim)->place.address,
                                          claims_is_unverified(claim));
    }
}

void holdings_init(struct holdings *holdings)
{
    for (size_t i = 0; i < 2; i++) {
        holdings->claims[i] = (struct claims){.data = holdings,
                                              .send = send_for_claim,
                                              .is_unanswered = is_unanswered,
                                              .on_verification_changed = on_verification_changed,
                                              .is_paced = i == 0};
        claims_init(&holdings->claims[i]);
    }
}

void holdings_close(struct holdings *holdings)
{
    HASH_TABLE_FOR_EACH_SAFE(struct held, held, &holdings->held, entry) {
        free(held);
    }
    hash_table_close(&holdings->held);
    multicast_close(&holdings->multicast);
}

static void end_claim(struct holdings *holdings, struct held *held)
{
    claims_remove(claims_of(holdings, held), &held->claim);
    multicast_leave(&holdings->multicast, held->membership);
    held->membership = NULL;
}

static void locate(struct holdings *holdings, struct held *held,
                   const struct interfaces *interfaces, uint64_t now_us)
{
    bool had_claim = held->place.epoch != 0;

    if (!place_locate(&held->place, interfaces)) {
        return;
    }
    if (had_claim) {
        end_claim(holdings, held);
    }
    if (held->place.interface != NULL) {
        segments_add_address(holdings->segments, held->place.interface);
        claims_add(claims_of(holdings, held), &held->claim, held->terms, now_us);
        held->terms = (struct claim_terms){.is_stand_in = held->terms.is_stand_in};
    }
}

void holdings_add(struct holdings *holdings, const struct interfaces *interfaces,
                  const struct ip *address, const char *parent, struct claim_terms terms,
                  uint64_t now_us)
{
    struct held *held = find(holdings, address);

    if (held == NULL) {
        held = xcalloc(1, sizeof *held);
        held->place.address = *address;
        held->terms = terms;
        hash_table_add(&holdings->held, &held->entry, &held->place.address, sizeof *address);
    }
    held->terms.is_stand_in = terms.is_stand_in;
    claims_set_stand_in(&held->claim, terms.is_stand_in);
    place_set_parent(&held->place, parent);
    locate(holdings, held, interfaces, now_us);
}

void holdings_remove(struct holdings *holdings, const struct ip *address)
{
    struct held *held = find(holdings, address);

    if (held == NULL) {
        return;
    }
    if (held->place.interface != NULL) {
        end_claim(holdings, held);
    }
    hash_table_remove(&holdings->held, &held->entry);
    free(held);
}

bool holdings_answer_for(const struct holdings *holdings, const struct ip *address)
{
    const struct held *held = find(holdings, address);

    return held != NULL && held->place.interface != NULL;
}

bool holdings_is_unverified(const struct holdings *holdings, const struct ip *address)
{
    const struct held *held = find(holdings, address);

    return held == NULL || held->place.interface == NULL || claims_is_unverified(&held->claim);
}

void holdings_locate(struct holdings *holdings, const struct interfaces *interfaces,
                     uint64_t now_us)
{
    HASH_TABLE_FOR_EACH(struct held, held, &holdings->held, entry) {
        locate(holdings, held, interfaces, now_us);
    }
}

static void answer(struct holdings *holdings, struct held *held, const struct frame *frame,
                   enum sender sender, uint64_t now_us)
{
    struct claims *claims = claims_of(holdings, held);
    struct frame reply = frame_answer(frame, &held->place.interface->mac);

    /* Ignore an ARP or ND ping from a daemon that answers hellos: its private ping gets the answer.
     * This saves many answers if pings have queued up while this process was frozen. */
    if (frame->kind == FRAME_PING && !frame->is_private && sender == SENDER_REACHED) {
        return;
    }
    if (!claims_may_answer(claims, &held->claim, frame, now_us) ||
        !send_frame(holdings, held, reply)) {
        return;
    }
    if (frame->kind == FRAME_PROBE) {
        reply.is_private = true; /* The private copy tells the asker that a daemon has answered. */
        send_frame(holdings, held, reply);
    }
    claims_answered(claims, &held->claim, frame, now_us);
    /* A member broadcasts its pings when it can't reach this node. Neighbours may have lost this
     * node too, so announce all addresses again. */
    if (frame->kind == FRAME_PING && !frame->is_unicast) {
        holdings_refresh(holdings);
    }
}

/* True: treat SENDER, which has announced HELD, as a daemon. While this node sends challenges, an
 * unknown sender may be a daemon that answers them, on a link that drops its private frames. */
static bool is_from_daemon(const struct held *held, enum sender sender)
{
    return sender == SENDER_UNKNOWN ? claims_is_unverified(&held->claim) : sender != SENDER_FOREIGN;
}

bool holdings_hear(struct holdings *holdings, const struct received_frame *received,
                   enum sender sender, uint64_t now_us)
{
    const struct frame *frame = &received->frame;
    bool is_announcement = frame->kind == FRAME_CLAIM && !frame->is_unicast && !frame->is_by_proxy;
    struct held *held = frame_has_asker(frame) ? find(holdings, &frame->asker) : NULL;

    holdings->now_us = now_us;
    /* The unknown machine that announced a held address turns out to be a daemon. So send now the
     * announcements that were delayed by 10 s, as RFC 5227 demands against foreign machines. */
    if (frame->is_private && mac_equal(&frame->sender, &holdings->stranger)) {
        holdings->stranger = (struct mac){0};
        claims_hurry_defences(&holdings->claims[0], now_us);
        claims_hurry_defences(&holdings->claims[1], now_us);
    }
    /* Another machine asks with a held address as its source, so neighbours cache its MAC. */
    if (held != NULL && place_is_on(&held->place, received->interface)) {
        claims_defend(claims_of(holdings, held), &held->claim, now_us);
    }
    held = find(holdings, &frame->address);
    if (held == NULL || !place_has_frame(&held->place, received)) {
        return true;
    }
    if (frame->kind == FRAME_CHALLENGE || (frame->kind == FRAME_CLAIM && frame->is_private) ||
        (is_announcement && is_from_daemon(held, sender))) {
        const struct contest contest = {
            .own = held->place.interface->mac,
            .is_isolated = is_weak(holdings, held),
            .tells_priority = sender >= SENDER_PRIVATE,
            .is_deaf = segments_is_deaf(holdings->segments, received->interface, &frame->sender)};

        /* The sender may claim more of this node's addresses, so send challenges for them, too. */
        if (frame->is_private) {
            holdings_compare(holdings);
        }
        if (!claims_contest(claims_of(holdings, held), &held->claim, frame, &contest, now_us)) {
            holdings_remove(holdings, &frame->address);
            return false;
        }
    } else if (is_announcement) {
        holdings->stranger = frame->sender;
        claims_defend(claims_of(holdings, held), &held->claim, now_us);
    } else if (frame->kind == FRAME_REQUEST || frame->kind == FRAME_PING ||
               frame->kind == FRAME_PROBE) {
        answer(holdings, held, frame, sender, now_us);
    } else if (frame->kind == FRAME_BLOCKED) {
        /* The kernel answers probes for a floating address, so the next holder may take this node
         * for a foreign machine. A challenge tells it otherwise. */
        claims_answered(claims_of(holdings, held), &held->claim, frame, now_us);
    }
    return true;
}

void holdings_repeat(struct holdings *holdings, const struct ip *address, uint64_t now_us)
{
    struct held *held = find(holdings, address);

    if (held != NULL && held->place.interface != NULL) {
        claims_repeat(claims_of(holdings, held), &held->claim, now_us);
    }
}

void holdings_compare(struct holdings *holdings)
{
    claims_compare(&holdings->claims[0]);
    claims_compare(&holdings->claims[1]);
}

void holdings_refresh(struct holdings *holdings)
{
    claims_refresh(&holdings->claims[0]);
    claims_refresh(&holdings->claims[1]);
}

void holdings_confirm(struct holdings *holdings, uint64_t until_us, uint64_t now_us)
{
    claims_confirm(&holdings->claims[0], until_us, now_us);
    claims_confirm(&holdings->claims[1], until_us, now_us);
}

void holdings_verify_again(struct holdings *holdings, uint64_t now_us)
{
    claims_verify_again(&holdings->claims[0], now_us);
    claims_verify_again(&holdings->claims[1], now_us);
}

void holdings_run(struct holdings *holdings, uint64_t now_us)
{
    holdings->now_us = now_us;
    claims_run(&holdings->claims[0], now_us);
    claims_run(&holdings->claims[1], now_us);
}

uint64_t holdings_due_us(const struct holdings *holdings)
{
    uint64_t ipv4_us = claims_due_us(&holdings->claims[0]);
    uint64_t ipv6_us = claims_due_us(&holdings->claims[1]);

    return MIN(ipv4_us, ipv6_us);
}
