#include "api/records/export.h"

#include "api/response.h"
#include "api/sql_copy.h"
#include "store/export.h"

struct export_call {
    struct sql_copy copy;
    struct store_export_request export;
    struct response response;
};

static int run_export(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct response *response = &((struct export_call *)request->data)->response;
    int rv;

    response_begin(response);
    rv = store_export(request, tx, error);
    if (rv != ERROR_NONE) {
        response_discard(response);
    }
    return rv;
}

static void on_exported(struct sql_copy *copy, struct store_request *done)
{
    struct response response =
        /* A copy, because the answer frees COPY. */
        ((struct export_call *)copy)->response;

    sql_copy_end(copy);
    response_send(&response, &copy->call, NULL, done->revision);
}

static void begin_export(struct sql_copy *copy)
{
    struct export_call *e = (struct export_call *)copy;

    e->export.json = &e->response.json;
    sql_copy_run(copy, &e->export.base, STORE_QUERY, run_export, on_exported);
}

void handle_export_get(struct api_call *call)
{
    struct export_call *e = api_alloc(call, sizeof *e);

    if (e != NULL) {
        e->copy.name = "export";
        e->copy.ready = begin_export;
        sql_copy_begin(&e->copy, call);
    }
}
