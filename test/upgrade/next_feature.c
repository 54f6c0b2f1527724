/* The new feature of lbstated-next: POST /1.0/next-notes, which writes to the new table.
 * /internal/next-notes does the same, as a route that only daemons use. */
#include "api/response.h"
#include "api/route.h"
#include "store/schema.h"
#include "api/relay/relay.h"
#include "api/dispatch.h"

#include <string.h>

static int add_note(struct store_request *request, struct store_tx *tx, struct error *error)
{
    static const struct db_stmt insert = {.name = "next_notes.create",
                                          .sql = "INSERT INTO next_notes (note) VALUES ('')"};
    int64_t revision;
    int rv = store_tx_unwatched(tx, &revision, error);

    (void)request;
    return rv == ERROR_NONE ? db_exec(tx->db, &insert, NULL, NULL, error) : rv;
}

static void finish(struct api_call *call, struct store_request *done)
{
    response_empty(call, done->revision);
}

static void handle_notes_post(struct api_call *call)
{
    static const struct request_type type = {.is_write = true, .run = add_note, .finish = finish};
    struct store_request *request = api_alloc(call, sizeof *request);

    if (request != NULL) {
        call->min_schema = schema_of_program.version;
        api_submit(call, request, "next_note_create", &type);
    }
}

/* The linker's --wrap gives these names. */
__typeof__(route_find) find_product_route __asm__("__real_route_find");
__typeof__(route_find) find_route __asm__("__wrap_route_find");

enum route_result find_route(const struct route *routes, size_t n_routes, const char *method,
                             const char *path, struct arena *arena,
                             const char *params[API_PARAMS_MAX], api_handler *ret_handler,
                             const struct route **ret_route)
{
    static const struct route notes[] = {
        {.pattern = "/1.0/next-notes",
         .callers = CALLER_ADMIN | CALLER_MEMBER | CALLER_REMOTE_ADMIN | CALLER_TENANT,
         .post = handle_notes_post},
        {.pattern = "/internal/next-notes",
         .callers = CALLER_ADMIN | CALLER_MEMBER,
         .post = handle_notes_post},
    };

    if (strstr(path, "/next-notes") != NULL) {
        routes = notes;
        n_routes = sizeof notes / sizeof notes[0];
    }
    return find_product_route(routes, n_routes, method, path, arena, params, ret_handler,
                              ret_route);
}
