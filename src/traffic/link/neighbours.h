/* neighbours.h - tests one link by asking its other machines with ARP or neighbour discovery, in
 * rounds of a second or more. Only segments.c uses it. The module has no socket and no clock. */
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

/* The machines that this node knows on one link. A zeroed struct is empty. */
struct neighbours {
    /* Read-only. */
    struct neighbour known[NEIGHBOURS_MAX]; /* The most recently heard comes first. */
    size_t n_known;
    enum lease_neighbours result; /* Whether a neighbour answered in the last test. */

    /* A neighbour has answered in the running round of requests. segments.c sets it. */
    bool has_round_answer;
    struct ip hint; /* Another member's neighbour, to ask next. Its family is 0 if there is none. */

    /* Private. */
    struct ip expected[NEIGHBOURS_EXPECTED_MAX]; /* The most recently added comes first. */
    size_t n_expected;
    /* How many requests went to HINT or EXPECTED since a neighbour last answered. */
    size_t n_expected_requests;
    unsigned n_round_turns;
    unsigned n_round_requests;
    unsigned n_round_hints;
};

/* In a full list the new neighbour replaces the one that was heard longest ago. */
void neighbours_add(struct neighbours *all, const struct mac *mac, const struct ip *address);
void neighbours_remove(struct neighbours *all, const struct mac *mac);

/* Adds ADDRESS to EXPECTED, the machines to ask if no known neighbour answers. */
void neighbours_expect(struct neighbours *all, const struct ip *address);

/* True: FRAME is a unicast answer for an address that was passed to neighbours_expect(). */
bool neighbours_is_from_expected(const struct neighbours *all, const struct frame *frame);

/* In each turn, call one of these. neighbours_ask() goes on testing the link, and returns true if
 * it has sent a request. neighbours_rest() stops the test, when nobody needs its result. */
bool neighbours_ask(struct neighbours *all, const struct interface *interface,
                    const struct outlet *outlet);
void neighbours_rest(struct neighbours *all);

/* True: the neighbours were asked, and none has answered lately. */
bool neighbours_are_silent(const struct neighbours *all);

/* True: the link's test has more requests to send, so other ARP should leave it the rate limit. */
bool neighbours_need_pace(const struct neighbours *all);

#endif
