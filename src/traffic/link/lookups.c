#include "traffic/link/lookups.h"

#include <string.h>

#define N_TURNS 2

static void locate(struct lookup *lookup, const struct interfaces *interfaces)
{
    const struct interface *interface;

    place_locate(&lookup->place, interfaces);
    interface = lookup->place.interface;
    lookup->interface[0] = lookup->own_mac[0] = '\0';
    if (interface != NULL) {
        memcpy(lookup->interface, interface->name, sizeof lookup->interface);
        mac_format(&interface->mac, lookup->own_mac);
    }
}

void lookups_add(struct queue *lookups, struct lookup *lookup, const struct interfaces *interfaces,
                 const struct ip *address, const char *parent)
{
    *lookup = (struct lookup){.data = lookup->data,
                              .done = lookup->done,
                              .only_locates = lookup->only_locates,
                              .is_routine = lookup->is_routine,
                              .place.address = *address};
    place_set_parent(&lookup->place, parent);
    locate(lookup, interfaces);
    queue_push(lookups, &lookup->link);
}

void lookups_locate(struct queue *lookups, const struct interfaces *interfaces)
{
    QUEUE_FOR_EACH(struct lookup, i, lookups, link) {
        locate(i, interfaces);
    }
}

static void note_mac(struct lookup *lookup, const struct mac *mac)
{
    char text[MAC_TEXT_SIZE];

    mac_format(mac, text);
    for (size_t i = 0; i < lookup->n_macs; i++) {
        if (strcmp(lookup->macs[i], text) == 0) {
            return;
        }
    }
    if (lookup->n_macs < LOOKUP_MACS_MAX) {
        memcpy(lookup->macs[lookup->n_macs++], text, sizeof text);
    }
}

void lookups_hear(struct queue *lookups, const struct received_frame *received)
{
    QUEUE_FOR_EACH(struct lookup, lookup, lookups, link) {
        if (received->frame.kind == FRAME_CLAIM && !received->frame.is_by_proxy &&
            !received->frame.is_private && !mac_equal(&received->frame.sender, &lookup->proxy) &&
            place_has_frame(&lookup->place, received)) {
            note_mac(lookup, &received->frame.sender);
        }
    }
}

/* Sends LOOKUP's request, if one is due. False: a routine lookup must retry in the next turn. */
static bool ask(const struct lookup *lookup, const struct outlet *outlet)
{
    struct frame frame = place_make_frame(&lookup->place, FRAME_REQUEST);

    return (lookup->is_routine && lookup->n_turns > 0) ||
           outlet->send(outlet->data, lookup->place.interface, &frame, lookup->is_routine) ||
           !lookup->is_routine;
}

/* A callback may add and cancel lookups, so those of this turn first move to a local queue. */
void lookups_turn(struct queue *lookups, const struct outlet *outlet)
{
    struct queue waiting;

    queue_init(&waiting);
    queue_move(&waiting, lookups);
    QUEUE_FOR_EACH_POP(struct lookup, lookup, &waiting, link) {
        if (lookup->n_turns == N_TURNS || lookup->only_locates || lookup->place.interface == NULL) {
            lookup->done(lookup);
        } else {
            lookup->n_turns += ask(lookup, outlet);
            queue_push(lookups, &lookup->link);
        }
    }
}
