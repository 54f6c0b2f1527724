/* lock.h - makes a process the only lbtrafficd of its network namespace. */
#ifndef LBSTATE_TRAFFIC_LOCK_H
#define LBSTATE_TRAFFIC_LOCK_H

#include "base/error.h"

struct lock {
    /* Private. */
    int group_fd;
    int name_fd; /* -1: another user has the name. */
};

/* The lock lasts until lock_release() or the end of the process. A user without CAP_NET_RAW can't
 * keep it from anybody. ERROR_CONFLICT names the other lbtrafficd. ERROR_FORBIDDEN: the process
 * lacks CAP_NET_RAW. ERROR_IO. */
MUST_CHECK int lock_take(struct lock *ret_lock, struct error *error);
void lock_release(struct lock *lock);

/* True: an lbtrafficd is known to run. Unlike an attempt to take the lock, this can't make a start
 * fail. */
bool lock_is_taken(void);

#endif
