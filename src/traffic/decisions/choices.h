/* choices.h - runs single_port.h for each port with traffic.balance=single, and exchanges the choices
 * with the other nodes. A part of vips.h; on the loop.
 *
 * A choice has three copies, because each can be missing: frames need no quorum, the stored health
 * needs no private frames, and a file (choices_file.h) needs no other node. */
#ifndef LBSTATE_TRAFFIC_CHOICES_H
#define LBSTATE_TRAFFIC_CHOICES_H

#include "base/buffer.h"
#include "base/queue.h"
#include "traffic/decisions/catalog_record.h"
#include "traffic/link/frame.h"

struct vip;
struct vips;

struct saved_choice {
    struct ip address;
    struct choice choice;
};

/* Embedded in struct vips. */
struct choices {
    bool must_save; /* The result of choices_list() has changed. For the owner to clear. */

    /* Private. */
    struct buffer restored; /* Of struct saved_choice, ordered. Until the records are known. */
    struct queue all;       /* Of struct vip_choices, in the order of their repetitions. */
    struct queue news;      /* Those that are told at once. */
    uint32_t last_switch;
    uint64_t next_repeat_us;
    uint64_t next_burst_us;
    size_t n_sent; /* Frames of this burst. */
};

void choices_init(struct choices *choices);
void choices_close(struct choices *choices);

/* Copies the N choices of an earlier run. To be called before the catalog is loaded. */
void choices_restore(struct choices *choices, const struct saved_choice *saved, size_t n);

/* Appends each struct saved_choice to OUT. Check buffer_failed(). */
void choices_list(const struct choices *choices, struct buffer *out);

/* Returns why no one node could choose for SERVICE, or NULL. Only SQL can store such a record. */
const char *choices_find_refusal(const struct service *service);

/* VIP has the health of RECORD. Sets the choices in its service, and notes if that outdates its rules.
 * PARENT is that of its route, or NULL if it has no working interface. */
void choices_update(struct vip *vip, const struct catalog_record *record, const char *parent);

/* Does nothing if VIP has no choices. */
void choices_forget(struct vip *vip);

/* Takes a FRAME_CHOICE about VIP. */
void choices_hear(struct vip *vip, const struct frame *frame);

/* For on_switched() of forwarding.h. */
void choices_note_switched(struct vip *vip, uint32_t number);

/* Sends the frames that are due. To be called when all VIPs are updated, and ten times a second. */
void choices_settle(struct vips *vips);

#endif
