/* report.h - writes the query report. */
#ifndef LBSTATE_GENERATE_REPORT_H
#define LBSTATE_GENERATE_REPORT_H

#include "base/buffer.h"
#include "generate/model.h"

/* Writes a table of all statements with their costs, then the SQL and plan of each. The statements
 * must have been checked. */
void report_queries(struct generator *generator, struct buffer *out);

#endif
