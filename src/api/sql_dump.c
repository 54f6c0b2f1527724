/* sql_dump.c - GET /internal/sql: the database as SQL text. */
#include "api/handlers.h"

#include "api/document.h"
#include "store/dump.h"

#include <stdlib.h>
#include <string.h>

/* Reads the kind of dump: dump= is 0, 1 or 2, as in Incus 7, or schema= is 1, as in Incus 6. Text
 * that isn't a number counts as 0. Returns false for an unknown kind. */
static bool read_dump_kind(struct api_call *call, enum store_dump_kind *ret_kind)
{
    const char *text = http_query_get(call->http, "dump");
    const char *schema = http_query_get(call->http, "schema");
    char *end = NULL;
    long value = text == NULL ? 0 : strtol(text, &end, 10);

    if (text == NULL || *end != '\0') {
        value = schema != NULL && strcmp(schema, "1") == 0 ? STORE_DUMP_SCHEMA : STORE_DUMP_ALL;
    }
    if (value < STORE_DUMP_ALL || value > STORE_DUMP_NAMES) {
        return false;
    }
    *ret_kind = (enum store_dump_kind)value;
    return true;
}

void handle_sql_get(struct api_call *call)
{
    struct store_dump_request *dump = api_alloc(call, sizeof *dump);
    const char *database = http_query_get(call->http, "database");

    if (dump == NULL) {
        return;
    }
    if (database == NULL || strcmp(database, "global") != 0) {
        api_fail(call, ERROR_INVALID, "Invalid database");
    } else if (!read_dump_kind(call, &dump->kind)) {
        api_fail(call, ERROR_INVALID, "dump must be 0 (all), 1 (the schema) or 2 (the names)");
    } else {
        document_send(call, "sql_dump", store_dump, &dump->document, sizeof *dump);
    }
}
