#include "api/watch/change_transfer.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

void change_transfer_encode(struct buffer *out, const struct change_page *page)
{
    for (size_t i = 0; i < page->n_entries; i++) {
        const struct change_entry *entry = &page->entries[i];

        buffer_printf(out, "%" PRId64 " %zu %zu\n", entry->revision, entry->events_size,
                      entry->changes.size);
        buffer_append(out, entry->events, entry->events_size);
        buffer_append(out, entry->changes.data, entry->changes.size);
    }
}

/* Parses the number at *CURSOR, which END must follow, and moves the cursor behind both. */
static bool take_number(const char **cursor, char end, int64_t *ret_number)
{
    char *rest;

    if (**cursor < '0' || **cursor > '9') {
        return false;
    }
    errno = 0;
    *ret_number = strtoll(*cursor, &rest, 10);
    *cursor = rest + 1;
    return errno == 0 && *rest == end;
}

bool change_parse_revision(const char *text, int64_t *ret_revision)
{
    return text != NULL && take_number(&text, '\0', ret_revision);
}

/* A NUL follows END. */
static bool take_entry(const char **cursor, const char *end, struct change_entry *ret_entry)
{
    int64_t events_size;
    int64_t changes_size;

    if (!take_number(cursor, ' ', &ret_entry->revision) ||
        !take_number(cursor, ' ', &events_size) || !take_number(cursor, '\n', &changes_size) ||
        events_size > end - *cursor || changes_size > end - *cursor - events_size) {
        return false;
    }
    ret_entry->events = *cursor;
    ret_entry->events_size = (size_t)events_size;
    ret_entry->changes = (struct changes){*cursor + events_size, (size_t)changes_size};
    *cursor += events_size + changes_size;
    return true;
}

int change_transfer_decode(struct peer_request *request, int64_t after,
                           struct change_position *ret_position, struct change_page *ret_page,
                           struct error *error)
{
    struct change_page page = {.n_entries = 0};
    const char *history;
    const char *end;

    if (request->error.code != ERROR_NONE) {
        *error = request->error;
        return (int)error->code;
    }
    if (request->status != 200) {
        return error_set(error, ERROR_UNAVAILABLE, "The member answered with status %u",
                         request->status);
    }
    history = peer_header_get(request, "Lbstate-History");
    if (history == NULL || strlen(history) != STORE_HISTORY_SIZE - 1 ||
        !change_parse_revision(peer_header_get(request, "Lbstate-Revision"),
                               &ret_position->revision)) {
        return error_set(error, ERROR_PROTOCOL, "A page of the change log has no position");
    }
    memcpy(ret_position->history, history, STORE_HISTORY_SIZE);
    page.entries = arena_calloc(&request->arena, CHANGE_PAGE_ENTRIES_MAX, sizeof *page.entries);
    if (page.entries == NULL) {
        return error_no_memory(error);
    }
    end = request->response_body + request->response_size;
    for (const char *cursor = request->response_body; cursor < end; page.n_entries++) {
        struct change_entry *entry = &page.entries[page.n_entries];

        if (page.n_entries == CHANGE_PAGE_ENTRIES_MAX || !take_entry(&cursor, end, entry) ||
            entry->revision != after + 1 + (int64_t)page.n_entries) {
            return error_set(error, ERROR_PROTOCOL, "A page of the change log doesn't decode");
        }
    }
    *ret_page = page;
    return ERROR_NONE;
}
