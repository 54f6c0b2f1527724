/* program.h - one run of the program of --notify.
 *
 * A thread of its own starts the process and waits for it, so neither a slow disk nor the program can hold
 * up the loop. The process has no capability, the usual scheduling and signals, only PATH in its
 * environment, and of the daemon's descriptors only standard output and error. The functions are for one
 * thread. */
#ifndef LBSTATE_TRAFFIC_PROGRAM_H
#define LBSTATE_TRAFFIC_PROGRAM_H

#include "base/buffer.h"
#include "base/error.h"

#include <stdint.h>

struct program;

/* Checks that PATH is a file that somebody may execute. ERROR_IO says why it isn't. */
MUST_CHECK int program_check(const char *path, struct error *error);

/* Runs `PATH EVENT ADDRESS...`, and kills its process group after LIMIT_MS. PATH and EVENT must last as long
 * as the daemon. ADDRESSES has a struct ip for each, and is closed in any case. ERROR_IO: no thread.
 * ERROR_NO_MEMORY. */
MUST_CHECK int program_start(const char *path, const char *event, struct buffer *addresses,
                             unsigned limit_ms, struct program **ret_program, struct error *error);

/* Doesn't block. True: PROGRAM has ended, and is freed. *RET_RESULT then has ERROR_NONE, ERROR_NO_MEMORY, or
 * ERROR_IO if it couldn't start, failed or was killed. */
bool program_reap(struct program *program, struct error *ret_result);

/* Blocks until PROGRAM ends, and kills it at DEADLINE_US of clock_monotonic_us(). Then it is as
 * program_reap(). False: the process is stuck in the kernel, and PROGRAM is left to its thread for good. */
bool program_finish(struct program *program, uint64_t deadline_us, struct error *ret_result);

#endif
