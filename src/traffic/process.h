/* process.h - the privileges and the scheduling of lbtrafficd. */
#ifndef LBSTATE_TRAFFIC_PROCESS_H
#define LBSTATE_TRAFFIC_PROCESS_H

#include "base/error.h"

/* Drops all capabilities but CAP_NET_ADMIN and CAP_NET_RAW for good. Root then no longer passes the
 * permissions of files, so it first joins the group of SOCKET. The process must have one thread.
 * ERROR_IO. */
MUST_CHECK int process_drop_privileges(const char *socket, struct error *error);

/* Lets this thread, and those that it starts, interrupt other programs when it wakes. It gets no
 * larger share of the processors. It is a hint, which Linux ignores before 6.12. */
void process_shorten_time_slice(void);

/* Leaves the calling thread, and the processes that it starts, no capability and no precedence over other
 * programs. The other threads keep theirs, so the process can no longer be traced, and dumps no core. ERROR_IO. */
MUST_CHECK int process_demote_thread(struct error *error);

#endif
