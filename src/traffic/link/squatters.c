#include "traffic/link/squatters.h"

#define PROBE_GAP_US UINT64_C(1000000)

/* Missed probes after which one has left. One that has never answered needs time to speak. */
#define GONE_AFTER      3
#define MUTE_GONE_AFTER 10

static uint64_t bit(size_t index)
{
    return UINT64_C(1) << index;
}

/* SQUATTERS_MAX: there is none. */
static size_t find(const struct squatters *squatters, const struct mac *mac, int family)
{
    for (size_t i = 0; i < SQUATTERS_MAX; i++) {
        if ((squatters->used & bit(i)) != 0 && squatters->all[i].address.family == family &&
            mac_equal(&squatters->all[i].mac, mac)) {
            return i;
        }
    }
    return SQUATTERS_MAX;
}

uint64_t squatters_find(const struct squatters *squatters, const struct frame *frame)
{
    size_t i = find(squatters, &frame->sender, frame->address.family);

    return i == SQUATTERS_MAX ? 0 : bit(i);
}

uint64_t squatters_note(struct squatters *squatters, const struct place *place,
                        const struct mac *mac, bool is_answer, uint64_t now_us)
{
    size_t i = find(squatters, mac, place->address.family);

    if (i == SQUATTERS_MAX) {
        if (squatters->used == UINT64_MAX) {
            return 0;
        }
        i = (size_t)__builtin_ctzll(~squatters->used);
        squatters->used |= bit(i);
        squatters->all[i] = (struct squatter){.mac = *mac, .due_us = now_us + PROBE_GAP_US};
    }
    squatters->all[i].address = place->address;
    squatters->all[i].interface = place->interface->index;
    squatters->all[i].has_answered |= is_answer;
    squatters->all[i].n_missed = 0;
    return bit(i);
}

uint64_t squatters_turn(struct squatters *squatters, const struct interfaces *interfaces,
                        const struct outlet *outlet, uint64_t now_us)
{
    struct squatter *first = NULL;
    struct place place = {0};
    struct frame frame;

    for (size_t i = 0; i < SQUATTERS_MAX; i++) {
        if ((squatters->used & bit(i)) != 0 &&
            squatters->all[i].due_us <= (first == NULL ? now_us : first->due_us)) {
            first = &squatters->all[i];
        }
    }
    if (first == NULL) {
        return 0;
    }
    place.address = first->address;
    place.interface = interfaces_get(interfaces, first->interface);
    if (place.interface == NULL ||
        first->n_missed >= (first->has_answered ? GONE_AFTER : MUTE_GONE_AFTER)) {
        uint64_t gone = bit((size_t)(first - squatters->all));

        squatters->used &= ~gone;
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
