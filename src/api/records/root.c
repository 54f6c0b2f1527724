/* root.c - GET /2.0: the revision of the records, its history, and the client's rights. */
#include "api/handlers.h"

#include "api/query.h"
#include "api/relay/relay.h"
#include "api/response.h"
#include "api/trust.h"
#include "store/journal.h"

struct root_request {
    struct store_request base;
    char history[STORE_HISTORY_SIZE];
};

static int read_history(struct store_request *request, struct store_tx *tx, struct error *error)
{
    return journal_get_history(tx->db, ((struct root_request *)request)->history, error);
}

static void answer(struct api_call *call, int64_t revision, const char *history)
{
    static const struct rights of_reader = {.type = RIGHTS_READ_ONLY};
    const struct rights *rights = call->caller == CALLER_READER ? &of_reader : call->rights;
    struct json_writer *w = &call->response.json;

    response_begin_call(call);
    json_write_object_begin(w);
    json_write_integer_member(w, "revision", revision);
    json_write_member(w, "history", history);
    if (rights != NULL) {
        json_write_key(w, "rights");
        trust_write_rights(w, rights);
    }
    json_write_object_end(w);
    response_send(&call->response, call, NULL, revision);
}

static void finish(struct api_call *call, struct store_request *done)
{
    answer(call, done->revision, ((const struct root_request *)done)->history);
}

/* The leader doesn't know which socket the client has used. */
static void finish_relayed(struct api_call *call, const struct peer_request *relayed)
{
    const char *history = peer_header_get(relayed, "Lbstate-History");

    if (call->caller == CALLER_READER && history != NULL) {
        answer(call, relay_revision(relayed), history);
    } else {
        relay_pass_on(call, relayed);
    }
}

void handle_v2_get(struct api_call *call)
{
    static const struct request_type type = {.reads_records = true,
                                             .run = read_history,
                                             .finish = finish,
                                             .finish_relayed = finish_relayed};
    struct root_request *r = api_alloc(call, sizeof *r);
    struct error error;

    if (r == NULL) {
        return;
    }
    if (query_check(call->http, "project consistency", &error) != ERROR_NONE) {
        response_error(call, &error);
        return;
    }
    api_submit(call, &r->base, "history_get", &type);
}
