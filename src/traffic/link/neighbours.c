#include "traffic/link/neighbours.h"

#include <string.h>

/* A test of the link lasts at least so many turns, so that the members' tests overlap in time. */
#define ROUND_MIN          10
#define ROUND_REQUESTS_MIN 4
#define ROUND_HINTS_MAX    2

void neighbours_expect(struct neighbours *all, const struct ip *address)
{
    size_t at = 0;

    while (at < all->n_expected && at < NEIGHBOURS_EXPECTED_MAX - 1 &&
           ip_compare(&all->expected[at], address) != 0) {
        at++;
    }
    all->n_expected += at == all->n_expected;
    memmove(&all->expected[1], &all->expected[0], at * sizeof *all->expected);
    all->expected[0] = *address;
}

void neighbours_remove(struct neighbours *all, const struct mac *mac)
{
    for (size_t i = 0; i < all->n_known; i++) {
        if (mac_equal(&all->known[i].mac, mac)) {
            memmove(&all->known[i], &all->known[i + 1], (--all->n_known - i) * sizeof *all->known);
            return;
        }
    }
}

void neighbours_add(struct neighbours *all, const struct mac *mac, const struct ip *address)
{
    neighbours_remove(all, mac);
    all->n_known += all->n_known < NEIGHBOURS_MAX;
    memmove(&all->known[1], &all->known[0], (all->n_known - 1) * sizeof *all->known);
    all->known[0] = (struct neighbour){*mac, *address};
}

bool neighbours_is_from_expected(const struct neighbours *all, const struct frame *frame)
{
    for (size_t i = 0; i < all->n_expected; i++) {
        if (ip_compare(&all->expected[i], &frame->address) == 0) {
            return frame->kind == FRAME_CLAIM && frame->is_unicast;
        }
    }
    return false;
}

static void end_round(struct neighbours *all, enum lease_neighbours result)
{
    if (result == NEIGHBOURS_UNASKED || result == NEIGHBOURS_ANSWERING) {
        all->n_expected_requests = 0;
    }
    all->result = result;
    all->n_round_turns = 0;
    all->n_round_requests = 0;
    all->n_round_hints = 0;
    all->has_round_answer = false;
}

static bool ask_neighbour(const struct neighbours *all, const struct interface *interface,
                          const struct outlet *outlet)
{
    const struct neighbour *neighbour = &all->known[all->n_round_requests % all->n_known];
    const struct place place = {.address = neighbour->address, .interface = interface};
    struct frame frame = place_make_frame(&place, FRAME_REQUEST);

    frame.is_unicast = true;
    frame.receiver = neighbour->mac;
    return outlet->send(outlet->data, interface, &frame, true);
}

/* While no known neighbour answers, asks for an address that the leader has suggested (HINT), or
 * else one from neighbours_expect(). Whoever answers becomes known. True: a request was sent. */
static bool ask_hint(struct neighbours *all, const struct interface *interface,
                     const struct outlet *outlet)
{
    bool is_expected = all->hint.family == 0 && all->n_expected > 0;
    const struct place place = {
        .address =
            is_expected ? all->expected[all->n_expected_requests % all->n_expected] : all->hint,
        .interface = interface};
    struct frame frame = place_make_frame(&place, FRAME_REQUEST);

    if (place.address.family == 0 || (place.address.family == 6 && !place.interface->has_ipv6) ||
        all->has_round_answer || all->n_round_hints == ROUND_HINTS_MAX ||
        (all->n_known > 0 && all->result != NEIGHBOURS_SILENT) ||
        !outlet->send(outlet->data, interface, &frame, true)) {
        return false;
    }
    all->hint.family = 0;
    all->n_round_hints++;
    all->n_expected_requests++;
    return true;
}

static bool has_asked_enough(const struct neighbours *all)
{
    return all->has_round_answer || all->n_known == 0 ||
           (all->n_round_requests >= ROUND_REQUESTS_MIN && all->n_round_requests >= all->n_known);
}

bool neighbours_ask(struct neighbours *all, const struct interface *interface,
                    const struct outlet *outlet)
{
    bool is_done = has_asked_enough(all);

    if (++all->n_round_turns < ROUND_MIN || !is_done) {
        bool has_asked;

        if (ask_hint(all, interface, outlet)) {
            return true;
        }
        has_asked = !is_done && ask_neighbour(all, interface, outlet);
        all->n_round_requests += has_asked;
        return has_asked;
    }
    if (!all->has_round_answer) {
        bool has_asked = all->n_known > 0 || all->n_expected_requests >= NEIGHBOURS_EXPECTED_MAX;

        end_round(all, has_asked ? NEIGHBOURS_SILENT : NEIGHBOURS_NONE);
    } else if (all->result == NEIGHBOURS_NONE || all->result == NEIGHBOURS_SILENT) {
        /* The link works again. Report that a round later, when all members have noticed it too. */
        end_round(all, NEIGHBOURS_UNASKED);
    } else {
        end_round(all, NEIGHBOURS_ANSWERING);
    }
    return false;
}

void neighbours_rest(struct neighbours *all)
{
    end_round(all, NEIGHBOURS_UNASKED);
}

bool neighbours_are_silent(const struct neighbours *all)
{
    return !all->has_round_answer &&
           (all->result == NEIGHBOURS_SILENT || all->n_round_turns >= ROUND_MIN);
}

bool neighbours_need_pace(const struct neighbours *all)
{
    return all->n_round_turns > 0 &&
           (!has_asked_enough(all) || (!all->has_round_answer && all->n_expected > 0 &&
                                       all->n_round_hints < ROUND_HINTS_MAX));
}
