/* single_target_file.h - keeps the chosen targets (single_target_sync.h) across restarts and
 * reboots. The file is in $STATE_DIRECTORY, which systemd sets; without that variable there is no
 * file. All functions run on the loop, and log their errors. libuv's thread pool does the
 * writing. */
#ifndef LBSTATE_TRAFFIC_SINGLE_TARGET_FILE_H
#define LBSTATE_TRAFFIC_SINGLE_TARGET_FILE_H

#include "traffic/control/balance/single_target_sync.h"

#include <uv.h>

/* The members are private. A zeroed struct is stopped. */
struct single_target_file {
    struct single_target_sync *choices; /* NULL: the module is stopped. */
    uv_loop_t *loop;
    const char *folder;
    uint64_t retry_ms; /* The loop's time for the next attempt. 0: the last write has succeeded. */
    struct buffer next_text;

    bool is_writing; /* While this is set, the writing thread owns the members below. */
    uv_work_t work;
    struct buffer text;
    int errno_value;
};

/* Reads the file into CHOICES, and borrows CHOICES until the stop. The call blocks. */
void single_target_file_start(struct single_target_file *file, uv_loop_t *loop,
                              struct single_target_sync *choices);

/* Begins a write if the choices have changed. */
void single_target_file_advance(struct single_target_file *file);

/* The loop must run afterwards, to finish the last write. */
void single_target_file_stop(struct single_target_file *file);

#endif
