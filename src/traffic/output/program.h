/* program.h - one run of the program of --notify. Call all functions from the same thread.
 *
 * A separate thread starts the process and waits for it, so neither a slow disk nor the program
 * blocks the loop. The process has no capabilities, default scheduling and signals, only PATH in
 * its environment, and only the daemon's standard output and error. */
#ifndef LBSTATE_TRAFFIC_PROGRAM_H
#define LBSTATE_TRAFFIC_PROGRAM_H

#include "base/buffer.h"
#include "base/error.h"

#include <stdint.h>

struct program;

/* Checks that PATH is a file that somebody may execute. ERROR_IO says why it isn't. */
MUST_CHECK int program_check(const char *path, struct error *error);

/* Runs `PATH EVENT ADDRESS...`, and kills its process group after LIMIT_MS. PATH and EVENT are
 * borrowed until the daemon exits. ADDRESSES is an array of struct ip, and is closed also after an
 * error. ERROR_IO: the thread can't start. ERROR_NO_MEMORY. */
MUST_CHECK int program_start(const char *path, const char *event, struct buffer *addresses,
                             unsigned limit_ms, struct program **ret_program, struct error *error);

/* Doesn't block. True: PROGRAM has ended, and is freed. *RET_RESULT then has ERROR_NONE,
 * ERROR_NO_MEMORY, or ERROR_IO if it couldn't start, failed or was killed. */
bool program_reap(struct program *program, struct error *ret_result);

/* Like program_reap(), but waits, and kills PROGRAM at DEADLINE_US (monotonic). False: the process
 * is stuck in the kernel. PROGRAM is then never freed, and must not be used again. */
bool program_finish(struct program *program, uint64_t deadline_us, struct error *ret_result);

#endif
