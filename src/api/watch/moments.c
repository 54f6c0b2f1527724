#include "api/watch/moments.h"

#include "api/relay/relay.h"
#include "api/response.h"
#include "api/url.h"
#include "api/watch/watch_lines.h"
#include "base/clock.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PAGE_TIMEOUT_US UINT64_C(10000000)

/* -- This member's moments ------------------------------------------------- */

static void end_moment(struct moment *moment)
{
    db_image_unref(moment->image);
    moment->image = NULL;
}

/* Returns a moment of READER's history with a revision from LOWEST to HIGHEST, or NULL. */
static struct moment *find(const struct moment_reader *reader, int64_t lowest, int64_t highest)
{
    for (size_t i = 0; i < MOMENTS_MAX; i++) {
        struct moment *moment = &reader->moments->slots[i];

        if (moment->image != NULL && moment->revision >= lowest && moment->revision <= highest &&
            strcmp(moment->history, reader->history) == 0) {
            return moment;
        }
    }
    return NULL;
}

/* Returns a free slot, which may be that of an old moment; NULL: there is none. */
static struct moment *make_room(struct moments *moments, uint64_t now_us)
{
    struct moment *oldest = &moments->slots[0];

    for (size_t i = 0; i < MOMENTS_MAX; i++) {
        struct moment *moment = &moments->slots[i];

        if (moment->image == NULL) {
            return moment;
        }
        oldest = moment->taken_us < oldest->taken_us ? moment : oldest;
    }
    if (now_us - oldest->taken_us < MOMENT_PATIENCE_MS * UINT64_C(1000)) {
        return NULL;
    }
    end_moment(oldest);
    return oldest;
}

/* Makes READER a reader of a moment that is new enough. ERROR_UNAVAILABLE: the replica isn't. */
static int join(struct moment_reader *reader, struct error *error)
{
    struct change_reader *replica = api_change_log(reader->moments->api);
    struct moment *moment = find(reader, reader->min_revision, INT64_MAX);
    uint64_t now_us = clock_monotonic_us();
    struct db_image *image = NULL;
    int rv = moment != NULL ? ERROR_NONE : change_reader_update(replica, &image, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    if (moment == NULL) {
        if (replica->position.revision < reader->min_revision ||
            strcmp(replica->position.history, reader->history) != 0) {
            db_image_unref(image);
            return error_set(error, ERROR_UNAVAILABLE, "This node's copy of the database lags");
        }
        moment = make_room(reader->moments, now_us);
        if (moment == NULL) {
            db_image_unref(image);
            return error_set(error, ERROR_BUSY, "Too many watchers read all records");
        }
        *moment = (struct moment){
            .image = image, .revision = replica->position.revision, .taken_us = now_us};
        memcpy(moment->history, replica->position.history, sizeof moment->history);
    }
    moment->n_readers++;
    reader->revision = moment->revision;
    reader->has_begun = true;
    return ERROR_NONE;
}

void moment_leave(struct moment_reader *reader)
{
    struct moment *moment = reader->has_begun && reader->member_id == 0
                                ? find(reader, reader->revision, reader->revision)
                                : NULL;

    if (moment != NULL && --moment->n_readers == 0) {
        end_moment(moment);
    }
    reader->has_begun = false;
}

bool moments_expire(struct moments *moments, uint64_t before_us)
{
    bool has_any = false;

    for (size_t i = 0; i < MOMENTS_MAX; i++) {
        if (moments->slots[i].used_us < before_us) {
            end_moment(&moments->slots[i]);
        }
        has_any = has_any || moments->slots[i].image != NULL;
    }
    return has_any;
}

static bool add_line(const struct change *change, void *data)
{
    struct moment_reader *reader = data;

    watch_lines_change(&reader->lines, reader->revision, change);
    return reader->lines.size < MOMENT_PAGE_SIZE && !buffer_failed(&reader->lines);
}

/* On a thread of the store. */
static int make_page(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct moment_reader *reader = request->data;
    int rv;

    reader->next = reader->cursor;
    buffer_reset(&reader->lines);
    rv = record_scan(tx, &reader->filter, &reader->next, add_line, reader, error);
    if (reader->lines.size == 0 && reader->next.kind < RECORD_N_KINDS) {
        /* A client gives a silent stream up. */
        watch_lines_mark(&reader->lines, reader->revision, "searching");
    }
    return rv == ERROR_NONE && buffer_failed(&reader->lines) ? error_no_memory(error) : rv;
}

static void on_page_made(struct store_request *request)
{
    struct moment_reader *reader = request->data;

    db_image_unref(request->image);
    arena_close(&request->arena);
    reader->error = request->error;
    if (reader->error.code == ERROR_NONE) {
        reader->cursor = reader->next;
    } else if (error_may_retry(reader->error.code)) {
        reader->error.code = ERROR_BUSY;
    }
    reader->done(reader);
}

static int read_here(struct moment_reader *reader, struct error *error)
{
    struct store_request *request = &reader->request;
    int rv = reader->has_begun ? ERROR_NONE : join(reader, error);
    struct moment *moment = find(reader, reader->revision, reader->revision);

    if (rv != ERROR_NONE) {
        return rv;
    }
    if (moment == NULL) {
        return error_set(error, ERROR_GONE,
                         "The records of revision %" PRId64 " are no longer kept",
                         reader->revision);
    }
    moment->used_us = clock_monotonic_us();
    store_request_init(request);
    request->data = reader;
    request->kind = STORE_LIST;
    request->name = "watch_records";
    request->run = make_page;
    request->done = on_page_made;
    request->deadline_us = moment->used_us + PAGE_TIMEOUT_US;
    request->image = db_image_ref(moment->image);
    store_submit(reader->moments->api->store, request);
    return ERROR_NONE;
}

/* -- The leader's moments -------------------------------------------------- */

/* Parses N numbers with blanks between them. TEXT may be NULL. */
static bool parse_numbers(const char *text, int64_t *numbers, size_t n)
{
    for (size_t i = 0; text != NULL && i < n; i++) {
        char *end;

        errno = 0;
        numbers[i] = strtoll(text, &end, 10);
        if (errno != 0 || end == text || *end != (i + 1 < n ? ' ' : '\0')) {
            return false;
        }
        text = end;
    }
    return text != NULL;
}

/* The KIND of a cursor after the last page. Members of different releases exchange cursors, so
 * it stays fixed when kinds are added. The kinds from this number on are sent plus one. */
#define CURSOR_END 6

static unsigned encode_kind(unsigned kind)
{
    return kind == RECORD_N_KINDS ? CURSOR_END : kind < CURSOR_END ? kind : kind + 1;
}

static unsigned decode_kind(unsigned number)
{
    return number == CURSOR_END ? RECORD_N_KINDS : number < CURSOR_END ? number : number - 1;
}

/* TEXT is "REVISION KIND ID", or NULL. */
static bool parse_cursor(const char *text, struct moment_reader *reader)
{
    int64_t numbers[3];

    if (!parse_numbers(text, numbers, 3) || numbers[1] < 0 || numbers[1] > RECORD_N_KINDS) {
        return false;
    }
    reader->has_begun = true;
    reader->revision = numbers[0];
    reader->cursor = (struct record_cursor){
        .kind = decode_kind((unsigned)numbers[1]), .has_id = true, .id = numbers[2]};
    return true;
}

#define CURSOR_SIZE 64

static void format_cursor(const struct moment_reader *reader, char out[CURSOR_SIZE])
{
    snprintf(out, CURSOR_SIZE, "%" PRId64 " %u %" PRId64, reader->revision,
             encode_kind(reader->cursor.kind), reader->cursor.id);
}

static void on_page_fetched(struct peer_request *peer)
{
    struct moment_reader *reader = peer->data;
    bool is_answered = peer->error.code == ERROR_NONE;

    error_clear(&reader->error);
    if (!is_answered || peer->status != 200 ||
        !watch_lines_copy(&reader->lines, peer->response_body, peer->response_size,
                          reader->filter.rights) ||
        !parse_cursor(peer_header_get(peer, "Lbstate-Cursor"), reader)) {
        error_set(&reader->error, reader->has_begun ? ERROR_GONE : ERROR_BUSY,
                  "The leader didn't send the records");
    }
    arena_close(&peer->arena);
    buffer_close(&reader->target);
    reader->done(reader);
}

static int read_there(struct moment_reader *reader, struct error *error)
{
    struct peer_request *peer = &reader->peer;
    struct buffer *target = &reader->target;
    char cursor[CURSOR_SIZE];

    buffer_printf(target, "/internal/cluster/records?history=%s&min=%" PRId64 "&kinds=%u",
                  reader->history, reader->min_revision, reader->filter.kinds);
    url_append_parameter(target, "project", reader->filter.project);
    url_append_parameter(target, "network", reader->filter.network);
    if (reader->filter.target.family != 0) {
        char address[IP_TEXT_SIZE];

        ip_format(&reader->filter.target, address);
        url_append_parameter(target, "target_address", address);
    }
    if (reader->has_begun) {
        format_cursor(reader, cursor);
        url_append_parameter(target, "cursor", cursor);
    }
    peer_request_init(peer);
    peer->target = buffer_string(target);
    if (peer->target == NULL) {
        buffer_close(target);
        return error_no_memory(error);
    }
    peer->data = reader;
    peer->member_id = reader->member_id;
    peer->method = "GET";
    peer->deadline_us = clock_monotonic_us() + PAGE_TIMEOUT_US;
    peer->done = on_page_fetched;
    peers_submit(reader->moments->api->peers, peer);
    return ERROR_NONE;
}

int moment_read(struct moment_reader *reader, struct error *error)
{
    int rv;

    if (reader->has_begun) {
        return reader->member_id == 0 ? read_here(reader, error) : read_there(reader, error);
    }
    reader->cursor = (struct record_cursor){.kind = 0};
    reader->member_id = 0;
    rv = read_here(reader, error);
    if (rv != ERROR_UNAVAILABLE) {
        return rv;
    }
    reader->member_id = relay_other_leader(reader->moments->api);
    if (reader->member_id == 0) {
        error->code = ERROR_BUSY;
        return ERROR_BUSY;
    }
    return read_there(reader, error);
}

void moment_cancel(struct moment_reader *reader)
{
    if (reader->member_id == 0) {
        store_cancel(&reader->request);
    } else {
        peer_cancel(reader->moments->api->peers, &reader->peer);
    }
}

/* -- For another member ---------------------------------------------------- */

static void send_page(struct moment_reader *reader)
{
    struct api_call *call = reader->data;
    char cursor[CURSOR_SIZE];
    const struct http_header header = {"Lbstate-Cursor", cursor};
    struct buffer lines = reader->lines;

    format_cursor(reader, cursor);
    if (reader->error.code != ERROR_NONE || reader->cursor.kind == RECORD_N_KINDS) {
        moment_leave(reader);
    }
    if (reader->error.code != ERROR_NONE) {
        buffer_close(&lines);
        response_error(call, &reader->error);
    } else {
        http_respond_take(call->http, 200, &header, 1, &lines);
    }
}

void moments_serve(struct moments *moments, struct api_call *call)
{
    const struct http_request *http = call->http;
    const char *cursor = http_query_get(http, "cursor");
    const char *target = http_query_get(http, "target_address");
    struct moment_reader *reader = api_alloc(call, sizeof *reader);
    struct error error;
    int64_t kinds;

    if (reader == NULL) {
        return;
    }
    reader->history = http_query_get(http, "history");
    if (reader->history == NULL || !parse_numbers(http_query_get(http, "kinds"), &kinds, 1) ||
        !parse_numbers(http_query_get(http, "min"), &reader->min_revision, 1) ||
        (cursor != NULL && !parse_cursor(cursor, reader)) ||
        (target != NULL && !ip_parse(target, &reader->filter.target))) {
        api_fail(call, ERROR_INVALID, "A parameter is missing or malformed");
        return;
    }
    reader->data = call;
    reader->moments = moments;
    reader->filter = (struct record_filter){.kinds = (unsigned)kinds & RECORD_KINDS_ALL,
                                            .project = http_query_get(http, "project"),
                                            .network = http_query_get(http, "network"),
                                            .target = reader->filter.target};
    reader->done = send_page;
    if (read_here(reader, &error) != ERROR_NONE) {
        response_error(call, &error);
    }
}
