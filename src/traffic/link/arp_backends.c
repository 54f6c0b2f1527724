#include "traffic/link/arp_backends.h"

#define PROBE_GAP_US UINT64_C(1000000)

/* A backend is removed from the table after so many probes without a frame from it. One that
 * answers no probes shows itself only by its own rare requests, so it gets the higher limit. */
#define GONE_AFTER      3
#define MUTE_GONE_AFTER 10

static uint64_t bit(size_t index)
{
    return UINT64_C(1) << index;
}

static size_t find(const struct arp_backends *arp_backends, const struct mac *mac, int family)
{
    for (size_t i = 0; i < ARP_BACKENDS_MAX; i++) {
        if ((arp_backends->used & bit(i)) != 0 && arp_backends->all[i].address.family == family &&
            mac_equal(&arp_backends->all[i].mac, mac)) {
            return i;
        }
    }
    return ARP_BACKENDS_MAX;
}

uint64_t arp_backends_find(const struct arp_backends *arp_backends, const struct frame *frame)
{
    size_t i = find(arp_backends, &frame->sender, frame->address.family);

    return i == ARP_BACKENDS_MAX ? 0 : bit(i);
}

uint64_t arp_backends_note(struct arp_backends *arp_backends, const struct place *place,
                           const struct mac *mac, bool is_answer, uint64_t now_us)
{
    size_t i = find(arp_backends, mac, place->address.family);

    if (i == ARP_BACKENDS_MAX) {
        if (arp_backends->used == UINT64_MAX) {
            return 0;
        }
        i = (size_t)__builtin_ctzll(~arp_backends->used);
        arp_backends->used |= bit(i);
        arp_backends->all[i] = (struct arp_backend){.mac = *mac, .due_us = now_us + PROBE_GAP_US};
    }
    arp_backends->all[i].address = place->address;
    arp_backends->all[i].interface = place->interface->index;
    arp_backends->all[i].has_answered |= is_answer;
    arp_backends->all[i].n_missed = 0;
    return bit(i);
}

uint64_t arp_backends_turn(struct arp_backends *arp_backends, const struct interfaces *interfaces,
                           const struct outlet *outlet, uint64_t now_us)
{
    struct arp_backend *first = NULL;
    struct place place = {0};
    struct frame frame;

    for (size_t i = 0; i < ARP_BACKENDS_MAX; i++) {
        if ((arp_backends->used & bit(i)) != 0 &&
            arp_backends->all[i].due_us <= (first == NULL ? now_us : first->due_us)) {
            first = &arp_backends->all[i];
        }
    }
    if (first == NULL) {
        return 0;
    }
    place.address = first->address;
    place.interface = interfaces_get(interfaces, first->interface);
    if (place.interface == NULL ||
        first->n_missed >= (first->has_answered ? GONE_AFTER : MUTE_GONE_AFTER)) {
        uint64_t gone = bit((size_t)(first - arp_backends->all));

        arp_backends->used &= ~gone;
        return gone;
    }
    frame = place_make_frame(&place, FRAME_PROBE);
    frame.is_unicast = true;
    frame.receiver = first->mac;
    if (outlet->send(outlet->data, place.interface, &frame, true)) {
        first->n_missed++;
        first->due_us = now_us + PROBE_GAP_US;
    }
    return 0;
}
