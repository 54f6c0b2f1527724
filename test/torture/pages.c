#include "test/torture/pages.h"

#include "test/torture/call.h"
#include "test/torture/record.h"

#include <string.h>

struct reader {
    struct call call;
    unsigned limit;
    unsigned next_key; /* The first one that no page has spanned. */
    struct pages *pages;
};

/* False if CURSOR is too long. */
static bool set_path(struct reader *reader, const char *cursor)
{
    char *path = reader->call.path;
    size_t size = (size_t)sprintf(path, RECORD_PAGES "?limit=%u%s", reader->limit,
                                  *cursor == '\0' ? "" : "&cursor=");

    for (; *cursor != '\0' && size + 3 < CALL_PATH_SIZE; cursor++) {
        size += (size_t)sprintf(path + size, "%%%02X", (unsigned char)*cursor);
    }
    return *cursor == '\0';
}

/* Takes the records of PAGE, and prepares the request for the next one. False if it is malformed. */
static bool take_page(struct reader *reader, json_t *page, int64_t *ret_revision)
{
    unsigned n_keys = reader->call.client->plan->n_keys;
    json_int_t revision;
    const char *cursor;
    json_t *items;
    json_t *item;
    size_t i;

    if (json_unpack(page, "{s:o, s:I, s:s}", "items", &items, "revision", &revision, "next",
                    &cursor) != 0 ||
        !json_is_array(items) || json_array_size(items) > reader->limit ||
        (*cursor != '\0' && json_array_size(items) == 0)) {
        return false;
    }
    json_array_foreach(items, i, item)
    {
        unsigned key;

        if (!record_key(json_string_value(json_object_get(item, "listen_address")), n_keys, &key) ||
            key < reader->next_key) {
            return false;
        }
        reader->pages->values[key] = record_value_of(item);
        reader->pages->revisions[key] = json_integer_value(json_object_get(item, "revision"));
        reader->next_key = key + 1;
    }
    if (*cursor == '\0') {
        reader->next_key = n_keys;
    }
    *ret_revision = revision;
    return set_path(reader, cursor);
}

static bool read_page(struct reader *reader, unsigned node)
{
    struct client *client = reader->call.client;
    struct operation o = {
        .kind = HISTORY_LIST, .client = client->number, .node = node, .key = reader->next_key};
    struct http_answer answer;
    bool is_ours = true;

    if (call_send(&reader->call, &o, &answer)) {
        json_t *page = json_loads(answer.body, 0, NULL);

        if (answer.status != 200) {
            call_note_error(&reader->call, &o, &answer);
        } else if (!take_page(reader, page, &o.revision)) {
            o.outcome = HISTORY_FAILED;
            call_set_error(client, &o, "the page is malformed, too long or out of order");
        }
        json_decref(page);
        http_answer_close(&answer);
    }
    if (o.outcome != HISTORY_OK) {
        call_note(client, &o);
        return false;
    }
    for (; o.key < reader->next_key; o.key++) {
        o.value = reader->pages->values[o.key];
        is_ours = is_ours && o.value != HISTORY_FOREIGN;
        call_note(client, &o);
    }
    return is_ours;
}

bool pages_read(struct client *client, unsigned node, struct pages *ret_pages)
{
    const struct client_plan *plan = client->plan;
    struct reader reader = {
        .call = {.client = client, .timeout_ms = plan->timeout_ms, .method = "GET"},
        .limit = 1 + rng_below(&client->rng, 2 * plan->n_keys),
        .pages = ret_pages,
    };

    memset(ret_pages, 0, sizeof *ret_pages);
    set_path(&reader, "");
    for (; reader.next_key < plan->n_keys; node = call_next_node(client, node)) {
        if (!read_page(&reader, node)) {
            return false;
        }
    }
    return true;
}
