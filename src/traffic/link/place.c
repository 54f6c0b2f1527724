#include "traffic/link/place.h"

#include <stdio.h>

void place_set_parent(struct place *place, const char *parent)
{
    snprintf(place->parent, sizeof place->parent, "%s", parent);
}

bool place_locate(struct place *place, const struct interfaces *interfaces)
{
    const struct ip_subnet host = ip_host_subnet(&place->address);
    uint64_t former_epoch = place->epoch;

    place->interface = interfaces_find(interfaces, &host, place->parent);
    place->epoch = place->interface == NULL ? 0 : place->interface->epoch;
    return place->epoch != former_epoch;
}

bool place_is_on(const struct place *place, int interface)
{
    return place->interface != NULL && place->interface->index == interface;
}

bool place_has_frame(const struct place *place, const struct received_frame *received)
{
    return (received->frame.kind == FRAME_ECHO_REPLY ? place->interface != NULL
                                                     : place_is_on(place, received->interface)) &&
           ip_compare(&place->address, &received->frame.address) == 0;
}

/* An ARP request gets the sender address 0.0.0.0, so that it changes no neighbour's cache. IPv6
 * uses the interface's address, because the source :: would mean duplicate address detection. */
struct frame place_make_frame(const struct place *place, enum frame_kind kind)
{
    return (struct frame){
        .kind = kind,
        .address = place->address,
        .asker = place->address.family == 4 ? (struct ip){.family = 4} : place->interface->ipv6,
        .sender = place->interface->mac,
    };
}

struct frame place_make_private(const struct place *place, enum frame_kind kind)
{
    return (struct frame){.kind = kind,
                          .address = place->address,
                          .sender = place->interface->mac,
                          .is_private = true};
}

bool place_send_echo(const struct place *place, const struct mac *receiver,
                     const struct outlet *outlet)
{
    const struct interface *interface = place->interface;
    const struct frame frame = {
        .kind = FRAME_ECHO_REQUEST,
        .address = place->address,
        .asker = place->address.family == 4 ? interface->ipv4 : interface->ipv6,
        .sender = interface->mac,
        .is_unicast = true,
        .receiver = *receiver,
    };

    return frame.asker.family != 0 && outlet->send(outlet->data, interface, &frame, false);
}
