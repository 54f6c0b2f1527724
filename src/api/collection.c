#include "api/collection.h"

#include "api/lifecycle.h"
#include "api/response.h"

static void submit(struct api_call *call, enum store_kind kind, const struct collection_step *step,
                   void (*finish)(struct api_call *call, struct store_request *done))
{
    struct store_request *request = call->collection->begin(call);
    struct error error;

    if (request == NULL) {
        return;
    }
    if (step->prepare != NULL && step->prepare(call, request, &error) != ERROR_NONE) {
        response_error(call, &error);
        return;
    }
    api_submit(call, request, kind, step->name, step->run, finish);
}

static int write_list(struct api_call *call, struct store_request *done, struct store_tx *tx,
                      struct error *error)
{
    const struct collection *collection = call->collection;

    (void)tx;
    return list_write(call, &collection->format, done, collection->count(done), error);
}

void collection_list(struct api_call *call)
{
    call->reads_records = true;
    call->is_kept = true;
    list_read_query(call);
    if (call->collection->submit_list != NULL) {
        call->collection->submit_list(call);
        return;
    }
    call->write = write_list;
    submit(call, STORE_READ, &call->collection->list, response_send_written);
}

static int write_one(struct api_call *call, struct store_request *done, struct store_tx *tx,
                     struct error *error)
{
    const struct collection *collection = call->collection;
    int rv = collection->etag(done, call->etag, error);

    (void)tx;
    if (rv != ERROR_NONE) {
        return rv;
    }
    if (collection->write_whole != NULL) {
        collection->write_whole(&call->response.json, done);
    } else {
        collection->format.write_record(&call->response.json, done, 0);
    }
    return ERROR_NONE;
}

void collection_get(struct api_call *call)
{
    call->reads_records = true;
    call->is_kept = true;
    if (call->collection->submit_get != NULL) {
        call->collection->submit_get(call);
        return;
    }
    call->write = write_one;
    submit(call, STORE_READ, &call->collection->get, response_send_written);
}

/* Publishes the event of a change. OLD_NAME is NULL unless the record was renamed. */
static void publish(struct api_call *call, const struct store_request *done, const char *event,
                    const char *name, const char *old_name)
{
    const struct collection *collection = call->collection;
    struct buffer url = {0};

    collection->append_url(&url, done, name);
    if (collection->publish != NULL) {
        collection->publish(call, done, event, name, &url, old_name);
    } else {
        lifecycle_publish(call, done, event, done->result, &url, old_name);
    }
}

/* Answers 201 with the URL of the record's new name. */
static void answer_created(struct api_call *call, const struct store_request *done)
{
    const struct collection *collection = call->collection;
    struct buffer url = {0};

    collection->append_url(&url, done, collection->new_name(done));
    response_created(call, &url, done->revision);
}

static void finish_create(struct api_call *call, struct store_request *done)
{
    const struct collection *collection = call->collection;

    publish(call, done, collection->create.event, collection->new_name(done), NULL);
    answer_created(call, done);
}

void collection_create(struct api_call *call)
{
    submit(call, STORE_WRITE, &call->collection->create, finish_create);
}

/* Returns the name of the record in the path. */
static const char *own_name(const struct api_call *call)
{
    size_t i = API_PARAMS_MAX - 1;

    while (i > 0 && call->params[i] == NULL) {
        i--;
    }
    return call->params[i];
}

static void finish_rename(struct api_call *call, struct store_request *done)
{
    const struct collection *collection = call->collection;

    publish(call, done, collection->rename.event, collection->new_name(done), own_name(call));
    if (collection->answer_rename != NULL) {
        collection->answer_rename(call, done->revision);
    } else {
        answer_created(call, done);
    }
}

void collection_rename(struct api_call *call)
{
    submit(call, STORE_WRITE, &call->collection->rename, finish_rename);
}

static void finish_update(struct api_call *call, struct store_request *done)
{
    publish(call, done, call->collection->update.event, own_name(call), NULL);
    response_empty(call, done->revision);
}

void collection_update(struct api_call *call)
{
    submit(call, STORE_WRITE, &call->collection->update, finish_update);
}

static void finish_delete(struct api_call *call, struct store_request *done)
{
    publish(call, done, call->collection->delete.event, own_name(call), NULL);
    response_empty(call, done->revision);
}

void collection_delete(struct api_call *call)
{
    submit(call, STORE_WRITE, &call->collection->delete, finish_delete);
}
