/* lookups.h - asks the link who has an address, as a client would. The module has no socket and no
 * clock. */
#ifndef LBSTATE_TRAFFIC_LOOKUPS_H
#define LBSTATE_TRAFFIC_LOOKUPS_H

#include "base/queue.h"
#include "traffic/link/place.h"

#define LOOKUP_MACS_MAX 4

/* Belongs to the caller, who sets the first four members. */
struct lookup {
    void *data;
    void (*done)(struct lookup *lookup);
    bool only_locates; /* The lookup finds the interface, and asks nobody. */
    bool is_routine;   /* It asks once, and waits until the pace allows that. */

    /* The result. */
    char interface[INTERFACE_NAME_SIZE];       /* "": the address has no working interface. */
    char own_mac[MAC_TEXT_SIZE];               /* Of INTERFACE. */
    bool is_answered;                          /* This node answers for the address. */
    bool is_cut_off;                           /* INTERFACE is cut off from the other members. */
    char macs[LOOKUP_MACS_MAX][MAC_TEXT_SIZE]; /* Of the other machines that have answered. */
    size_t n_macs;

    /* Private. */
    struct queue link;
    struct place place;
    unsigned n_turns;
    struct mac proxy; /* A machine whose answers are ignored. */
};

/* LOOKUPS is a queue of struct lookup, here and below. */
void lookups_add(struct queue *lookups, struct lookup *lookup, const struct interfaces *interfaces,
                 const struct ip *address, const char *parent);

/* The interfaces have changed. */
void lookups_locate(struct queue *lookups, const struct interfaces *interfaces);

void lookups_hear(struct queue *lookups, const struct received_frame *received);

/* Sends requests, and ends the lookups that have waited for two turns. */
void lookups_turn(struct queue *lookups, const struct outlet *outlet);

static inline bool lookup_has_link(const struct lookup *lookup)
{
    return lookup->interface[0] != '\0' && !lookup->is_cut_off;
}

#endif
