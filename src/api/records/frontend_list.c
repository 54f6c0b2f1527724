#include "api/records/frontend_list.h"

#include "api/records/collection.h"
#include "api/records/frontend_text.h"
#include "api/records/list_refresh.h"
#include "api/relay/relay.h"
#include "api/response.h"
#include "api/url.h"
#include "base/log.h"
#include "records/frontends/frontends.h"

#include <stdlib.h>
#include <string.h>

/* The content of a list. */
struct items {
    enum record_kind kind;
    const char *network;
    bool recursive;
    struct text_cache *texts;
    struct frontend_versions records;
};

static struct frontend_reader reader_of(const struct items *items, struct store_tx *tx)
{
    return (struct frontend_reader){.tx = tx, .cache = items->texts, .kind = items->kind};
}

static int read_text(struct frontend_reader *reader, const struct frontend_version *version,
                     enum frontend_form form, struct error *error)
{
    return frontend_text_read(reader, version, form, error) == ERROR_NONE
               ? ERROR_NONE
               : error_prefix(error,
                              "Failed loading network %s: ", record_entity(reader->kind)->plural);
}

/* URLs in lists have no project, as in Incus. */
static int write_item(struct json_writer *w, const struct items *items,
                      struct frontend_reader *reader, const struct frontend_version *version,
                      struct error *error)
{
    struct buffer url = {0};
    bool failed;
    int rv = read_text(reader, version,
                       items->recursive ? FRONTEND_FORM_JSON : FRONTEND_FORM_ADDRESS, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    if (items->recursive) {
        json_write_raw(w, reader->text.data, reader->text.size);
    } else {
        url_append_record(&url, "/1.0", items->kind, NULL, items->network, reader->text.data);
        json_write_string_n(w, url.data, url.size);
    }
    failed = buffer_failed(&url) || buffer_failed(w->buffer);
    buffer_close(&url);
    return failed ? error_no_memory(error) : ERROR_NONE;
}

/* FILTER may be NULL. */
static int match(const struct filter *filter, struct frontend_reader *reader,
                 const struct frontend_version *version, bool *ret_matches, struct error *error)
{
    int rv;

    if (filter == NULL) {
        *ret_matches = true;
        return ERROR_NONE;
    }
    rv = read_text(reader, version, FRONTEND_FORM_JSON, error);
    return rv != ERROR_NONE
               ? rv
               : filter_match(filter, reader->text.data, reader->text.size, ret_matches, error);
}

/* -- The second pass ------------------------------------------------------- */

/* Outlives its call. Freed when neither the HTTP server nor the store has it. */
struct stream {
    struct http_source source;
    struct store_request request; /* For the next part. */
    struct store *store;
    struct db_image *image;
    struct arena arena; /* Has the memory of ITEMS. */
    struct items items;
    size_t n_sent;    /* Items in earlier parts. */
    size_t n_written; /* The same with those of PART. */
    struct response part;
    bool is_submitted; /* The store has REQUEST. */
    bool has_ended;    /* The server has given up SOURCE. */
};

static void free_stream(struct stream *stream)
{
    response_discard(&stream->part);
    db_image_unref(stream->image);
    arena_close(&stream->arena);
    free(stream);
}

/* On a thread of the store. */
static int write_part(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct stream *stream = request->data;
    const struct frontend_versions *records = &stream->items.records;
    struct frontend_reader reader = reader_of(&stream->items, tx);
    struct json_writer *w = &stream->part.json;
    struct buffer *body = &stream->part.body;
    size_t i = stream->n_sent;
    int rv = ERROR_NONE;

    response_discard(&stream->part);
    if (i == 0) {
        response_begin(&stream->part);
        json_write_array_begin(w);
    } else {
        json_writer_init(w, body, false);
        buffer_append_char(body, ',');
    }
    for (; rv == ERROR_NONE && i < records->n_versions && body->size < LIST_PART_SIZE; i++) {
        rv = write_item(w, &stream->items, &reader, &records->versions[i], error);
    }
    buffer_close(&reader.text);
    if (i == records->n_versions) {
        json_write_array_end(w);
        buffer_append_string(body, RESPONSE_END);
    }
    stream->n_written = i;
    return rv == ERROR_NONE && buffer_failed(body) ? error_no_memory(error) : rv;
}

static void on_part(struct store_request *request)
{
    struct stream *stream = request->data;

    stream->is_submitted = false;
    arena_close(&request->arena);
    if (stream->has_ended) {
        free_stream(stream);
    } else if (request->error.code != ERROR_NONE) {
        log_event(LOG_LEVEL_WARNING, "api", "A list wasn't completed",
                  LOG_TEXT("reason", request->error.message));
        http_source_fail(&stream->source);
    } else {
        stream->n_sent = stream->n_written;
        http_source_send(&stream->source, &stream->part.body);
    }
}

static void on_ready(struct http_source *source)
{
    struct stream *stream = source->data;
    struct store_request *request = &stream->request;

    store_request_init(request);
    request->data = stream;
    request->kind = STORE_LIST;
    request->name = "list_part";
    request->run = write_part;
    request->done = on_part;
    request->image = stream->image;
    stream->is_submitted = true;
    store_submit(stream->store, request);
}

static void on_end(struct http_source *source)
{
    struct stream *stream = source->data;

    stream->has_ended = true;
    if (stream->is_submitted) {
        store_cancel(&stream->request);
    } else {
        free_stream(stream);
    }
}

/* Copies ITEMS. SIZE is that of the whole body. NULL: out of memory. */
static struct stream *new_stream(struct store *store, struct db_image *image,
                                 const struct items *items, size_t size)
{
    struct stream *stream = calloc(1, sizeof *stream);

    if (stream == NULL) {
        return NULL;
    }
    stream->store = store;
    stream->image = db_image_ref(image);
    stream->items = *items;
    stream->items.network = arena_strdup(&stream->arena, items->network);
    stream->items.records.versions =
        (void *)arena_memdup(&stream->arena, items->records.versions,
                             items->records.n_versions * sizeof(struct frontend_version));
    if (stream->items.network == NULL || stream->items.records.versions == NULL) {
        free_stream(stream);
        return NULL;
    }
    stream->source = (struct http_source){
        .data = stream,
        .size = size,
        .memory = stream->arena.size,
        .on_ready = on_ready,
        .on_end = on_end,
    };
    return stream;
}

/* -- The first pass -------------------------------------------------------- */

struct list_call {
    struct store_frontend_request request;
    struct items items;
    size_t n_dropped; /* Bytes of the answer that were only counted. */
};

/* Finds the records that may match FILTER. */
static int find_records(struct list_call *l, struct store_tx *tx, const struct filter *filter,
                        struct error *error)
{
    struct ip ip;
    bool is_one = filter_requires_address(filter, "listen_address", &ip);

    return frontend_index_find(tx, l->items.kind, l->request.network_id, is_one ? &ip : NULL,
                               &l->items.records, error);
}

/* Writes or counts the records that match FILTER, and removes the others from the items. PLACES is
 * NULL, or gets the place of each record in the body. */
static int write_matches(struct list_call *l, struct json_writer *w, struct store_tx *tx,
                         const struct filter *filter, struct answer_item *places,
                         struct error *error)
{
    struct frontend_versions *records = &l->items.records;
    struct frontend_reader reader = reader_of(&l->items, tx);
    size_t n_matches = 0;
    int rv = ERROR_NONE;

    json_write_array_begin(w);
    for (size_t i = 0; rv == ERROR_NONE && i < records->n_versions; i++) {
        bool matches = false;

        rv = match(filter, &reader, &records->versions[i], &matches, error);
        if (rv == ERROR_NONE && matches) {
            rv = write_item(w, &l->items, &reader, &records->versions[i], error);
            if (places != NULL) {
                places[n_matches] = (struct answer_item){records->versions[i].id, w->buffer->size};
            }
            records->versions[n_matches++] = records->versions[i];
        }
        if (rv == ERROR_NONE && w->buffer->size > LIST_WHOLE_MAX) {
            l->n_dropped += w->buffer->size;
            buffer_reset(w->buffer);
            /* The second pass needs the request's image, which a short read doesn't have. */
            rv = store_tx_count(tx, STORE_SHORT_RECORDS + 1, error);
        }
    }
    json_write_array_end(w);
    buffer_close(&reader.text);
    records->n_versions = n_matches;
    return rv == ERROR_NONE && buffer_failed(w->buffer) ? error_no_memory(error) : rv;
}

static int write_anew(struct api_call *call, struct list_call *l, struct store_tx *tx,
                      struct error *error)
{
    const struct frontend_versions *records = &l->items.records;
    struct answer_item *places = NULL;
    struct filter *filter = NULL;
    int rv = filter_parse(http_query_get(call->http, "filter"), call->collection->v1.format.fields,
                          &filter, error);

    if (rv == ERROR_NONE) {
        rv = find_records(l, tx, filter, error);
    }
    /* With a filter, an update may add a record to the list, or remove it. */
    if (rv == ERROR_NONE && filter == NULL && records->n_versions <= LIST_REFRESH_RECORDS_MAX) {
        places = arena_calloc(tx->arena, records->n_versions, sizeof *places);
        rv = places == NULL ? error_no_memory(error) : ERROR_NONE;
    }
    if (rv == ERROR_NONE) {
        rv = write_matches(l, &call->response.json, tx, filter, places, error);
    }
    call->items = places;
    call->n_items = places == NULL ? 0 : records->n_versions;
    filter_close(filter);
    return rv;
}

/* For list_refresh(). */
static int write_updated(void *data, struct json_writer *w, struct store_tx *tx,
                         const struct frontend_version *version, struct error *error)
{
    const struct items *items = data;
    struct frontend_reader reader = reader_of(items, tx);
    int rv = write_item(w, items, &reader, version, error);

    buffer_close(&reader.text);
    return rv;
}

static int write_list(struct api_call *call, struct store_request *done, struct store_tx *tx,
                      struct error *error)
{
    struct list_call *l = (struct list_call *)done;
    const struct list_source source = {.kind = l->items.kind,
                                       .network_id = l->request.network_id,
                                       .data = &l->items,
                                       .write = write_updated};
    bool is_refreshed = false;
    int rv = list_refresh(call, &source, tx, &is_refreshed, error);

    l->n_dropped = 0;
    if (rv == ERROR_NONE && !is_refreshed) {
        rv = write_anew(call, l, tx, error);
    }
    call->is_partial = l->n_dropped > 0;
    return rv;
}

static void finish_list(struct api_call *call, struct store_request *done)
{
    const struct list_call *l = (const struct list_call *)done;
    struct stream *stream;
    struct error error;

    if (l->n_dropped == 0) {
        response_send_written(call, done);
        return;
    }
    stream = new_stream(call->api->store, done->image, &l->items,
                        l->n_dropped + call->response.body.size + strlen(RESPONSE_END));
    response_discard(&call->response);
    if (stream == NULL) {
        error_no_memory(&error);
        response_error(call, &error);
    } else {
        response_send_from(&stream->source, call, done->revision);
    }
}

void frontend_list_submit(struct api_call *call)
{
    static const struct request_type type = {.reads_records = true,
                                             .is_cached = true,
                                             .run = store_frontend_list,
                                             .write = write_list,
                                             .finish = finish_list};
    struct list_call *l = api_alloc(call, sizeof *l);

    if (l == NULL) {
        return;
    }
    l->request.kind = call->collection->kind;
    l->request.project = call->project;
    l->request.network = call->params[0];
    l->items = (struct items){
        .kind = call->collection->kind,
        .network = call->params[0],
        .recursive = api_is_recursive(call),
        .texts = call->api->texts,
    };
    call->topic = answer_topic(call->collection->kind, call->params[0], "");
    api_submit(call, &l->request.base, call->collection->list.name, &type);
}
