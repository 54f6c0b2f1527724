/* backend_reply_check.h - the part of reply_check.h that finds a backend whose clients fail, while
 * the other backends of its port serve. All functions run on the loop. */
#ifndef LBSTATE_TRAFFIC_BACKEND_REPLY_CHECK_H
#define LBSTATE_TRAFFIC_BACKEND_REPLY_CHECK_H

#include "traffic/clients/answered_ports.h"
#include "traffic/clients/replies.h"
#include "traffic/core/vips.h"

struct backend_reply_check;

/* VIPS and ANSWERED_PORTS are borrowed. */
struct backend_reply_check *backend_reply_check_new(const struct vips *vips,
                                                    const struct answered_ports *answered_ports);
void backend_reply_check_free(struct backend_reply_check *check);

/* Keeps ATTEMPT, read at NOW_US, for the next backend_reply_check_judge(), if it has just failed.
 * Sends no netlink request, so it may be called during a netlink dump. */
void backend_reply_check_take(struct backend_reply_check *check, const struct open_attempt *attempt,
                              uint64_t now_us);

/* Adds each attempt from backend_reply_check_take() to the failures of the backend that got it, and
 * updates the findings. Returns errors of nfnetlink.h. */
MUST_CHECK int backend_reply_check_judge(struct backend_reply_check *check,
                                         struct mnl_socket *socket, uint64_t now_us,
                                         struct error *error);

/* True if CHECK tracks no failures, and so needn't run while the node gets no clients. */
bool backend_reply_check_is_idle(const struct backend_reply_check *check);

#endif
