/* single_target_sync.h - runs single_port.h for each port with traffic.balance=single, and
 * exchanges the chosen targets with the other nodes. Runs on the loop.
 *
 * A choice is passed on in three ways, as each can fail. Frames work without a quorum, the stored
 * health works if frames are filtered, and a file (single_target_file.h) needs no other node. */
#ifndef LBSTATE_TRAFFIC_SINGLE_TARGET_SYNC_H
#define LBSTATE_TRAFFIC_SINGLE_TARGET_SYNC_H

#include "base/buffer.h"
#include "base/queue.h"
#include "traffic/control/vip/vips.h"

struct saved_single_target {
    struct ip address;
    struct single_target choice;
};

/* The state for the single ports of all VIPs. */
struct single_target_sync {
    bool must_save; /* The choices have changed. single_target_file.c saves them and clears it. */

    /* Private. */
    struct buffer restored; /* Sorted struct saved_single_target, until the records are loaded. */
    struct queue all;  /* All struct vip_single_ports. They take turns to resend their choices. */
    struct queue news; /* The struct vip_single_ports whose choices are to be sent at once. */
    uint32_t last_switch;
    uint64_t next_repeat_us;
    uint64_t next_burst_us;
    size_t n_sent; /* The frames sent since NEXT_BURST_US was set, to limit their rate. */
};

/* The caller frees the result after the last single_target_sync_forget(). CHOICES may be NULL. */
struct single_target_sync *single_target_sync_new(void);
void single_target_sync_free(struct single_target_sync *choices);

/* Copies the N choices that the previous daemon saved. Call it before the catalog is loaded. */
void single_target_sync_restore(struct single_target_sync *choices,
                                const struct saved_single_target *saved, size_t n);

/* Appends a struct saved_single_target to OUT for each choice. Check buffer_failed(). */
void single_target_sync_list(const struct single_target_sync *choices, struct buffer *out);

/* Updates the chosen targets of VIP's single ports. Tied VIPs may follow, and are marked then. VIP
 * must have the health of RECORD. PARENT is the interface of its route, or NULL if none works. */
void single_target_sync_update(struct vip *vip, const struct catalog_record *record,
                               const char *parent);

/* Returns the choices for VIP's plan, one for each port, and the number of the change of target that
 * is ending flows. NULL and 0: VIP has no single port. Valid until the next update. */
const struct port_choice *single_target_sync_get_choices(const struct vip *vip,
                                                         uint32_t *ret_switch_number);

void single_target_sync_forget(struct vip *vip);

void single_target_sync_hear(struct vip *vip, const struct frame *frame);

/* Call it when the flows to the former targets have ended; the ports then accept clients again.
 * Does nothing unless NUMBER is the switch_number of the latest change of target. */
void single_target_sync_note_switched(struct vip *vip, uint32_t number);

/* Sends the frames that are due. Call it after the updates of the VIPs, and ten times a second. */
void single_target_sync_settle(struct vips *vips);

#endif
