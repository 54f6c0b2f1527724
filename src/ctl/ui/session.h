/* session.h - one connection of a browser. It has one request; lbstated's response is passed on as
 * bytes until lbstated closes its connection. So a watch needs nothing special. */
#ifndef LBSTATE_CTL_UI_SESSION_H
#define LBSTATE_CTL_UI_SESSION_H

#include "ctl/ui/gate.h"
#include "lbstate/lbstate.h"

#include <poll.h>

#define SESSION_FDS 2

struct session;

/* The session owns the non-blocking socket FD, and borrows GATE and CLIENT. NULL: out of memory, and
 * FD is closed. */
struct session *session_new(int fd, const struct gate *gate, struct lbstate_client *client);

/* SESSION may be NULL. */
void session_free(struct session *session);

/* Sets what the session waits for. True: it has more to do without waiting. */
bool session_prepare(const struct session *session, struct pollfd ret_fds[SESSION_FDS]);

/* Does a bounded amount of work. It blocks only to connect to lbstated and to send the request, for
 * at most the client's timeout each. The browser gets the errors. False: the session is over. */
bool session_step(struct session *session);

/* True: the gate has passed the request, and its response isn't complete. */
bool session_is_relaying(const struct session *session);

#endif
