/* problem.h - the errors of /2.0: problem details (RFC 9457). */
#ifndef LBSTATE_API_PROBLEM_H
#define LBSTATE_API_PROBLEM_H

#include "base/buffer.h"

#define PROBLEM_CONTENT_TYPE "application/problem+json"

/* Appends the details to BODY. FIELD is "" if no single field is the cause. A field in
 * "operations[N]" also yields the member "operation". */
void problem_write(struct buffer *body, unsigned status, const char *message, const char *field);

#endif
