/* export.h - GET /internal/export: all records, from one image. */
#ifndef LBSTATE_API_EXPORT_H
#define LBSTATE_API_EXPORT_H

#include "api/api.h"

/* Answers with the document of records/backup/export.h. With consistency=local the document is read from
 * this member's database without waiting for changes, which needs no majority. */
void handle_export_get(struct api_call *call);

#endif
