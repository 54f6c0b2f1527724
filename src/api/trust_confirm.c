#include "api/trust_confirm.h"

#include "api/handlers.h"
#include "api/relay/relay.h"
#include "api/response.h"
#include "api/trust.h"
#include "base/clock.h"
#include "base/json_read.h"
#include "records/cluster/certificates.h"
#include "store/schema.h"

#include <jansson.h>

struct rights_request {
    struct store_request base;
    const char *fingerprint;
    const struct rights *rights;
    void (*proceed)(struct api_call *call);
};

static int run(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct rights_request *r = (struct rights_request *)request;

    return store_rights_read(tx->db, r->fingerprint, clock_wall_s(), tx->arena, &r->rights, error);
}

/* RIGHTS is NULL if they couldn't be read. */
static void proceed_with(struct api_call *call, const struct rights *rights, int64_t revision)
{
    const struct rights_request *r = call->data;

    if (rights == NULL || !trust_note(call->api, call->fingerprint, rights, revision)) {
        api_fail(call, ERROR_UNAVAILABLE, "This member can't check the certificate now");
        return;
    }
    call->rights = rights;
    call->data = NULL;
    call->type = NULL;
    call->relay_target = NULL;
    r->proceed(call);
}

static void finish(struct api_call *call, struct store_request *done)
{
    proceed_with(call, ((const struct rights_request *)done)->rights, done->revision);
}

static void finish_relayed(struct api_call *call, const struct peer_request *answer)
{
    json_t *json = json_read(answer->response_body, answer->response_size, 0, NULL);
    const struct rights *rights =
        trust_read_rights(json_object_get(json, "metadata"), &call->http->arena);

    json_decref(json);
    proceed_with(call, rights, relay_revision(answer));
}

void trust_confirm(struct api_call *call, void (*proceed)(struct api_call *call))
{
    static const struct request_type type = {.reads_records = true,
                                             .is_of_member = true,
                                             .run = run,
                                             .finish = finish,
                                             .finish_relayed = finish_relayed};
    struct rights_request *r = api_alloc(call, sizeof *r);

    if (r == NULL) {
        return;
    }
    call->relay_target = arena_printf(&call->http->arena, TRUST_PATH "/%s", call->fingerprint);
    if (call->relay_target == NULL) {
        api_fail(call, ERROR_NO_MEMORY, "Out of memory");
        return;
    }
    r->fingerprint = call->fingerprint;
    r->proceed = proceed;
    call->data = r;
    api_submit(call, &r->base, "rights_get", &type);
}

static void finish_for_member(struct api_call *call, struct store_request *done)
{
    struct response response;

    response_begin(&response);
    trust_write_rights(&response.json, ((const struct rights_request *)done)->rights);
    response_send(&response, call, NULL, done->revision);
}

void handle_internal_cluster_rights_get(struct api_call *call)
{
    static const struct request_type type = {
        .reads_records = true, .run = run, .finish = finish_for_member};
    struct rights_request *r = api_alloc(call, sizeof *r);

    if (r != NULL) {
        r->fingerprint = call->params[0];
        call->min_schema = SCHEMA_WITH_RIGHTS;
        api_submit(call, &r->base, "rights_get", &type);
    }
}
