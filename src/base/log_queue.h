/* log_queue.h - writes the entries of the log on a thread of their own. Thread-safe.
 *
 * The log may be on a disk that hangs, or in a pipe that nobody reads. That must not stop the
 * threads that log. A caller waits until its entry is written, so that a crash loses none. If that
 * takes longer than LOG_QUEUE_WAIT_MS, no caller waits until the queue is empty again. Entries
 * beyond LOG_QUEUE_SIZE_MAX are dropped, and their number is logged afterwards. */
#ifndef LBSTATE_BASE_LOG_QUEUE_H
#define LBSTATE_BASE_LOG_QUEUE_H

#include "base/error.h"

#include <sys/uio.h>

#define LOG_QUEUE_WAIT_MS  100
#define LOG_QUEUE_SIZE_MAX ((size_t)1 << 20) /* Bytes. */

/* Starts the thread. ERROR_IO. */
MUST_CHECK int log_queue_start(struct error *error);

/* Writes the remaining entries and ends the thread, if it runs. Blocks. */
void log_queue_stop(void);

/* Has the thread call EMIT with a copy of PARTS. Without the thread, calls EMIT itself. */
void log_queue_write(void (*emit)(const struct iovec *parts, int n_parts),
                     const struct iovec *parts, int n_parts);

#endif
