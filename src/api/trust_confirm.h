/* trust_confirm.h - reads a client's rights linearizably, before its call is admitted. */
#ifndef LBSTATE_API_TRUST_CONFIRM_H
#define LBSTATE_API_TRUST_CONFIRM_H

#include "api/api.h"

/* Sets call->rights to those of call->fingerprint, and calls PROCEED. After an error it answers CALL
 * instead. On the loop. */
void trust_confirm(struct api_call *call, void (*proceed)(struct api_call *call));

#endif
