/* record_call.h - the part of the handlers of collection.h that is special to /2.0, for one record.
 * The functions run on the loop, and answer CALL. */
#ifndef LBSTATE_API_RECORD_CALL_H
#define LBSTATE_API_RECORD_CALL_H

#include "api/records/record_op.h"

void record_call_get(struct api_call *call);
void record_call_write(struct api_call *call, enum record_op_type type);

#endif
