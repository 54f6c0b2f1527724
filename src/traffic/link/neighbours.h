/* neighbours.h - the other machines on one link, and whether they answer. They are asked in rounds of a
 * second or more. A part of segments.h. The module has no socket and no clock. */
#ifndef LBSTATE_TRAFFIC_NEIGHBOURS_H
#define LBSTATE_TRAFFIC_NEIGHBOURS_H

#include "rules/traffic/traffic_body.h"
#include "traffic/link/place.h"

#define NEIGHBOURS_MAX          8
#define NEIGHBOURS_EXPECTED_MAX 4

struct neighbour {
    struct mac mac;
    struct ip address;
};

/* Zeroed at first. */
struct neighbours {
    /* Read-only. */
    struct neighbour known[NEIGHBOURS_MAX]; /* The last one heard comes first. */
    size_t n_known;
    enum lease_neighbours result; /* Of the last round. */

    /* Set by the owner. */
    bool has_round_answer;
    struct ip hint; /* The family 0: no hint is left to ask for. */

    /* Private. */
    struct ip expected[NEIGHBOURS_EXPECTED_MAX]; /* The last one named comes first. */
    size_t n_expected;
    /* Requests for EXPECTED and for hints, since the last answer of any neighbour. */
    size_t n_expected_requests;
    unsigned n_round_turns;
    unsigned n_round_requests;
    unsigned n_round_hints;
};

/* In a full list the new neighbour replaces the one that was heard longest ago. */
void neighbours_add(struct neighbours *all, const struct mac *mac, const struct ip *address);
void neighbours_remove(struct neighbours *all, const struct mac *mac);

/* See segments_expect(). */
void neighbours_expect(struct neighbours *all, const struct ip *address);

/* True: FRAME is the answer of an expected machine. */
bool neighbours_is_from_expected(const struct neighbours *all, const struct frame *frame);

/* The first goes on with the round for one turn, and returns true if it has sent a request. The second
 * is for a turn in which nobody needs a result. */
bool neighbours_ask(struct neighbours *all, const struct interface *interface,
                    const struct outlet *outlet);
void neighbours_rest(struct neighbours *all);

/* True: they were asked, and none has answered lately. */
bool neighbours_are_silent(const struct neighbours *all);

/* True: the round has requests left to send. */
bool neighbours_need_pace(const struct neighbours *all);

#endif
