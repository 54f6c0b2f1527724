/* lookups.h - asks by ARP or ND who has an address, as a client would. Has no socket or clock. */
#ifndef LBSTATE_TRAFFIC_LOOKUPS_H
#define LBSTATE_TRAFFIC_LOOKUPS_H

#include "base/queue.h"
#include "traffic/link/place.h"

#define LOOKUP_MACS_MAX 4

/* One query for who answers for an address. The caller owns it, and sets the first four members. */
struct lookup {
    void *data;
    void (*done)(struct lookup *lookup);
    bool only_locates; /* Only find the interface, and send no request. */
    bool is_routine;   /* Send only one request, and keep to the ARP rate limit. */

    /* The result, which is complete when DONE is called. */
    char interface[INTERFACE_NAME_SIZE]; /* "": the address has no working interface. */
    char own_mac[MAC_TEXT_SIZE];
    bool is_answered;                          /* This node answers for the address. */
    bool is_cut_off;                           /* INTERFACE is cut off from the other members. */
    char macs[LOOKUP_MACS_MAX][MAC_TEXT_SIZE]; /* The other machines that have answered. */
    size_t n_macs;

    /* Private. */
    struct queue link;
    struct place place;
    unsigned n_turns;
    struct mac proxy; /* A known ARP proxy, whose answers are ignored. */
};

/* Starts LOOKUP. In all these functions, LOOKUPS is a queue of struct lookup. */
void lookups_add(struct queue *lookups, struct lookup *lookup, const struct interfaces *interfaces,
                 const struct ip *address, const char *parent);

/* Finds the interface of each lookup again. Call it after the interfaces have changed. */
void lookups_locate(struct queue *lookups, const struct interfaces *interfaces);

void lookups_hear(struct queue *lookups, const struct received_frame *received);

/* Sends requests, and ends the lookups that have waited for two turns. */
void lookups_turn(struct queue *lookups, const struct outlet *outlet);

static inline bool lookup_has_link(const struct lookup *lookup)
{
    return lookup->interface[0] != '\0' && !lookup->is_cut_off;
}

#endif
