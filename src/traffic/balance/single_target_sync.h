/* single_target_sync.h - runs single_port.h for each port with traffic.balance=single, and exchanges
 * the choices with the other nodes. A part of vips.h; on the loop.
 *
 * A choice has three copies, because each can be missing: frames need no quorum, the stored health
 * needs no private frames, and a file (single_target_file.h) needs no other node. */
#ifndef LBSTATE_TRAFFIC_SINGLE_TARGET_SYNC_H
#define LBSTATE_TRAFFIC_SINGLE_TARGET_SYNC_H

#include "base/buffer.h"
#include "base/queue.h"
#include "traffic/catalog/catalog_record.h"
#include "traffic/link/frame.h"
#include "traffic/plan/plan.h"

struct vip;
struct vips;

struct saved_single_target {
    struct ip address;
    struct single_target choice;
};

/* Embedded in struct vips. */
struct single_target_sync {
    bool
        must_save; /* The result of single_target_sync_list() has changed. For the owner to clear. */

    /* Private. */
    struct buffer
        restored;      /* Of struct saved_single_target, ordered. Until the records are known. */
    struct queue all;  /* Of struct vip_single_ports, in the order of their repetitions. */
    struct queue news; /* Those that are told at once. */
    uint32_t last_switch;
    uint64_t next_repeat_us;
    uint64_t next_burst_us;
    size_t n_sent; /* Frames of this burst. */
};

void single_target_sync_init(struct single_target_sync *choices);
void single_target_sync_close(struct single_target_sync *choices);

/* Copies the N choices of an earlier run. To be called before the catalog is loaded. */
void single_target_sync_restore(struct single_target_sync *choices,
                                const struct saved_single_target *saved, size_t n);

/* Appends each struct saved_single_target to OUT. Check buffer_failed(). */
void single_target_sync_list(const struct single_target_sync *choices, struct buffer *out);

/* VIP has the health of RECORD. Advances the choices, and lends them to INPUTS.
 * PARENT is that of its route, or NULL if it has no working interface. */
void single_target_sync_update(struct vip *vip, const struct catalog_record *record,
                               const char *parent, struct plan_inputs *inputs);

/* Does nothing if VIP has no choices. */
void single_target_sync_forget(struct vip *vip);

/* Takes a FRAME_SINGLE_TARGET about VIP. */
void single_target_sync_hear(struct vip *vip, const struct frame *frame);

/* For on_switched() of forwarding.h. */
void single_target_sync_note_switched(struct vip *vip, uint32_t number);

/* Sends the frames that are due. To be called when all VIPs are updated, and ten times a second. */
void single_target_sync_settle(struct vips *vips);

#endif
