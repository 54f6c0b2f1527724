/* process.h - the privileges and the scheduling of lbtrafficd. */
#ifndef LBSTATE_TRAFFIC_PROCESS_H
#define LBSTATE_TRAFFIC_PROCESS_H

#include "base/error.h"

/* Permanently drops all capabilities but CAP_NET_ADMIN and CAP_NET_RAW. File permissions then bind
 * root, too, so the process first joins the group of lbstated's SOCKET. The process must have only
 * one thread. ERROR_IO: the kernel refused. */
MUST_CHECK int process_drop_privileges(const char *socket, struct error *error);

/* Asks for a short time slice, so that the calling thread and its future threads preempt other
 * programs on waking. Their share of CPU time doesn't grow. Linux before 6.12 ignores the hint. */
void process_shorten_time_slice(void);

/* Takes all capabilities and any raised priority from the calling thread and its future children.
 * Forbids tracing and core dumps, so no child can use other threads' rights. ERROR_IO: refused. */
MUST_CHECK int process_demote_thread(struct error *error);

#endif
