#include "api/records/export.h"

#include "api/document.h"
#include "records/backup/export.h"

#include <string.h>

void handle_export_get(struct api_call *call)
{
    /* Not "project": released versions of `lbctl import` send that, and expect all records. */
    const char *given = http_query_get(call->http, "only-project");
    const char *project = given == NULL ? "" : given;
    const size_t size = sizeof(struct store_export_request) + strlen(project) + 1;
    struct store_export_request *r = api_alloc(call, size);

    if (r == NULL) {
        return;
    }
    memcpy(r->project, project, strlen(project) + 1);
    document_send(call, "export", store_export, &r->document, size);
}
