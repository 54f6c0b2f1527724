#include "traffic/pings.h"

#include <stdlib.h>

#define ASK_ALL_AFTER 5 /* Unanswered pings: the holder's MAC address may have changed. */

struct pinged {
    struct pinged *next;
    uint64_t member_id;
    struct place place;
    bool has_mac;
    struct mac mac;
    bool awaits_answer;
    uint64_t n_unanswered; /* In a row. Each had a whole interval for its answer. */
};

void pings_close(struct pings *pings)
{
    while (pings->first != NULL) {
        struct pinged *pinged = pings->first;

        pings->first = pinged->next;
        free(pinged);
    }
}

static void locate(struct pinged *pinged, const struct interfaces *interfaces)
{
    if (place_locate(&pinged->place, interfaces)) {
        pinged->has_mac = false;
        pinged->awaits_answer = false;
        pinged->n_unanswered = 0;
    }
}

bool pings_set(struct pings *pings, const struct interfaces *interfaces, uint64_t member_id,
               const struct ip *address, const char *parent)
{
    struct pinged **at = &pings->first;
    struct pinged *pinged;

    while (*at != NULL && (*at)->member_id != member_id) {
        at = &(*at)->next;
    }
    pinged = *at;
    if (address == NULL) {
        *at = pinged == NULL ? NULL : pinged->next;
        free(pinged);
        return true;
    }
    if (pinged == NULL) {
        pinged = calloc(1, sizeof *pinged);
        if (pinged == NULL) {
            return false;
        }
        pinged->member_id = member_id;
        *at = pinged;
    }
    if (ip_compare(&pinged->place.address, address) != 0) {
        pinged->place.address = *address;
        pinged->has_mac = false; /* The new holder of the former address may have answered. */
        pinged->awaits_answer = false;
    }
    place_set_parent(&pinged->place, parent);
    locate(pinged, interfaces);
    return true;
}

bool pings_get_silence(const struct pings *pings, uint64_t member_id, uint64_t *ret_silent_ms)
{
    const struct pinged *pinged = pings->first;

    while (pinged != NULL && pinged->member_id != member_id) {
        pinged = pinged->next;
    }
    if (pinged == NULL || pinged->place.interface == NULL) {
        return false;
    }
    *ret_silent_ms = pinged->n_unanswered * PINGS_INTERVAL_MS;
    return true;
}

void pings_locate(struct pings *pings, const struct interfaces *interfaces)
{
    for (struct pinged *pinged = pings->first; pinged != NULL; pinged = pinged->next) {
        locate(pinged, interfaces);
    }
}

void pings_hear(struct pings *pings, const struct received_frame *received)
{
    for (struct pinged *pinged = pings->first; pinged != NULL; pinged = pinged->next) {
        if (received->frame.kind == FRAME_CLAIM && place_has_frame(&pinged->place, received)) {
            pinged->has_mac = true;
            pinged->mac = received->frame.sender;
            pinged->awaits_answer = false;
            pinged->n_unanswered = 0;
        }
    }
}

void pings_send(struct pings *pings, int family, bool has_heard_all,
                bool (*send)(void *data, const struct place *place, const struct frame *frame),
                void *data)
{
    for (struct pinged *pinged = pings->first; pinged != NULL; pinged = pinged->next) {
        struct frame frame;

        if (pinged->place.address.family != family || pinged->place.interface == NULL) {
            continue;
        }
        if (pinged->awaits_answer && has_heard_all) {
            pinged->n_unanswered++;
        }
        frame = place_make_frame(&pinged->place, FRAME_PING);
        frame.is_unicast = pinged->has_mac && pinged->n_unanswered < ASK_ALL_AFTER;
        frame.receiver = pinged->mac;
        pinged->awaits_answer = send(data, &pinged->place, &frame);
    }
}
