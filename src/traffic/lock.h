/* lock.h - makes a process the only lbtrafficd of its network namespace. */
#ifndef LBSTATE_TRAFFIC_LOCK_H
#define LBSTATE_TRAFFIC_LOCK_H

#include "base/error.h"

struct lock {
    /* Private. */
    int group_fd;
    int name_fd; /* The abstract socket that reveals the PID; -1 if another user has bound it. */
};

/* Takes the lock until lock_release() or the end of the process. Users without CAP_NET_RAW can't
 * block the lock. ERROR_CONFLICT: another lbtrafficd runs, and the message names its process if
 * possible. ERROR_FORBIDDEN: CAP_NET_RAW is missing. ERROR_IO: a socket call failed. */
MUST_CHECK int lock_take(struct lock *ret_lock, struct error *error);
void lock_release(struct lock *lock);

/* True: an lbtrafficd is known to run. This test takes no lock, so it can't make a start fail. */
bool lock_is_taken(void);

#endif
