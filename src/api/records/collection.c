#include "api/records/collection.h"

#include "api/records/page.h"
#include "api/records/record_call.h"
#include "api/relay/answer_cache.h"
#include "rules/ip.h"

#define LIST_COLLECTION(NAME, word, ...) [RECORD_##NAME] = &api_##word,

const struct collection *const api_collections[RECORD_N_NUMBERS] = {
    [RECORD_SERVER] = &api_settings,          [RECORD_CLUSTER_GROUP] = &api_cluster_groups,
    [RECORD_CERTIFICATE] = &api_certificates, [RECORD_PROJECT] = &api_projects,
    [RECORD_NETWORK] = &api_networks,         FRONTEND_KINDS(LIST_COLLECTION)};

/* Makes the operation for the record or list in the path, and leaves the rest to the version. */
static void begin(struct api_call *call, enum record_op_type type)
{
    const struct collection *collection = call->collection;
    struct record_call *r = api_alloc(call, sizeof *r);

    if (r == NULL) {
        return;
    }
    r->op.type = type;
    r->op.collection = collection;
    r->op.ref.project = call->project;
    r->op.ref.network = record_kind_is_frontend(collection->kind) ? call->params[0] : NULL;
    r->op.ref.name = call->params[record_kind_is_frontend(collection->kind) ? 1 : 0];
    if (call->is_v2) {
        call_v2_submit(call, r);
    } else {
        call_v1_submit(call, r);
    }
}

void collection_list(struct api_call *call)
{
    if (call->is_v2) {
        page_submit(call);
    } else if (call->collection->v1.submit_list != NULL) {
        call->collection->v1.submit_list(call);
    } else {
        begin(call, RECORD_OP_LIST);
    }
}

void collection_get(struct api_call *call)
{
    char address[IP_TEXT_SIZE];
    struct ip ip;

    /* Projects and networks show their users, so any change may outdate their responses. */
    if (record_kind_is_frontend(call->collection->kind) && ip_parse(call->params[1], &ip)) {
        ip_format(&ip, address);
        call->topic = answer_topic(call->collection->kind, call->params[0], address);
    }
    begin(call, RECORD_OP_CHECK);
}

void collection_create(struct api_call *call)
{
    begin(call, RECORD_OP_CREATE);
}

void collection_rename(struct api_call *call)
{
    begin(call, RECORD_OP_RENAME);
}

void collection_update(struct api_call *call)
{
    begin(call, api_is_patch(call) ? RECORD_OP_PATCH : RECORD_OP_UPDATE);
}

void collection_delete(struct api_call *call)
{
    begin(call, RECORD_OP_DELETE);
}
