/* user_wait.h - delays a user's first request until the user's name is known. Runs on the loop. */
#ifndef LBSTATE_API_USER_WAIT_H
#define LBSTATE_API_USER_WAIT_H

#include "api/api.h"

/* Calls PROCEED once the name of CALL's requestor is cached: usually before it returns, at the
 * latest after USER_WAIT_MS. Answers the call instead if its client disconnects meanwhile, or if
 * there is no memory. */
void user_wait(struct api_call *call, void (*proceed)(struct api_call *call));

#endif
