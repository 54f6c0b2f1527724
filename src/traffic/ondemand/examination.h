/* examination.h - tests a listen address now, for `lbctl lb check`: it asks the link who has the
 * address, and probes. All functions and callbacks run on the loop. */
#ifndef LBSTATE_TRAFFIC_EXAMINATION_H
#define LBSTATE_TRAFFIC_EXAMINATION_H

#include "traffic/decisions/vips.h"

struct examination;

enum examination_kind {
    EXAMINATION_CHECK, /* By the holder: its own state, and the way to each target. */
    EXAMINATION_VISIT, /* By another member, as a client. */
};

struct examination_options {
    uv_loop_t *loop;
    const struct vips *vips;
    enum examination_kind kind;
    struct ip address;
    struct json_writer *writer; /* Gets the members of the answer, just before DONE. */

    void *data;
    /* Called within about 4 s, but not before examination_start() returns. The examination has ended
     * by then. */
    void (*done)(void *data);
};

/* ERROR_NO_MEMORY. */
MUST_CHECK int examination_start(const struct examination_options *options,
                                 struct examination **ret_examination, struct error *error);

/* Ends an examination whose DONE wasn't called yet. It won't be called. The loop frees the memory. */
void examination_cancel(struct examination *examination);

#endif
