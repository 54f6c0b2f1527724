#include "traffic/dataplane/affinity/affinity_table.h"

#include "base/xalloc.h"
#include "traffic/dataplane/nat/affinity_rules.h"
#include "traffic/dataplane/netlink/sets.h"

#include <stdlib.h>
#include <string.h>

/* The most entries in one transaction. A large one would delay other loads, and fail as a whole. */
#define PART_ENTRIES 512

struct writer {
    struct loader *loader;
    struct mnl_socket *socket;
    bool has_skipped;
};

static void read_entry(void *data, const struct raw_element *element)
{
    struct affinity_entry entry = {.family = element->family,
                                   .left_ms = (uint32_t)element->left_ms};

    if (element->key_size == sizeof entry.key && element->value_size == sizeof entry.target) {
        memcpy(&entry.key, element->key, sizeof entry.key);
        memcpy(&entry.target, element->value, sizeof entry.target);
        buffer_append(data, &entry, sizeof entry);
    }
}

int affinity_table_read(struct buffer *out, struct error *error)
{
    struct mnl_socket *socket = NULL;
    int code = nfnetlink_open(&socket, error);

    if (code == ERROR_NONE) {
        code = sets_read_raw(socket, false, AFFINITY_TABLE_MAP, read_entry, out, error);
    }
    nfnetlink_close(socket);
    return code;
}

static int send_change(struct writer *writer, const char *name, enum raw_change change,
                       const struct raw_element *elements, size_t n, struct error *error)
{
    struct buffer batch = sets_make_raw_batch(false, name, change, elements, n);
    int code = loader_send(writer->loader, writer->socket, batch, error);

    if (code == ERROR_CONFLICT || code == ERROR_NOT_FOUND) {
        writer->has_skipped = true;
        error_clear(error);
        return ERROR_NONE;
    }
    return code;
}

static int write_entries(struct writer *writer, const struct buffer *list,
                         enum affinity_action action, enum raw_change change, struct error *error)
{
    const struct affinity_entry *entries = (const void *)list->data;
    const size_t n_entries = list->size / sizeof *entries;
    struct raw_element part[PART_ENTRIES];
    size_t n = 0;
    int code = ERROR_NONE;

    for (size_t i = 0; i < n_entries && code == ERROR_NONE; i++) {
        const struct affinity_entry *entry = &entries[i];

        if (entry->action == action) {
            part[n++] = (struct raw_element){.family = entry->family,
                                             .key = (const void *)&entry->key,
                                             .key_size = sizeof entry->key,
                                             .value = (const void *)&entry->target,
                                             .value_size = sizeof entry->target,
                                             .left_ms = change == RAW_DELETE ? 0 : entry->left_ms};
        }
        if (n == PART_ENTRIES || (n > 0 && i + 1 == n_entries)) {
            code = send_change(writer, AFFINITY_TABLE_MAP, change, part, n, error);
            n = 0;
        }
    }
    return code;
}

static int write_actions(struct writer *writer, const struct buffer *entries, struct error *error)
{
    const bool is_done =
        write_entries(writer, entries, AFFINITY_DELETE, RAW_DELETE, error) == ERROR_NONE &&
        write_entries(writer, entries, AFFINITY_RENEW, RAW_RENEW, error) == ERROR_NONE &&
        write_entries(writer, entries, AFFINITY_ADD, RAW_ADD, error) == ERROR_NONE;

    return is_done ? ERROR_NONE : (int)error->code;
}

static void note_element(void *data, const struct raw_element *element)
{
    (void)element;
    *(bool *)data = true;
}

static int write_full(struct writer *writer, const struct affinity_sweep *sweep,
                      struct error *error)
{
    const struct ip *addresses = (const void *)sweep->full.data;
    const size_t n = sweep->full.size / sizeof *addresses;
    struct raw_element *elements = xcalloc(n, sizeof *elements);
    bool has_any = n > 0;
    int code;

    for (size_t i = 0; i < n; i++) {
        elements[i] = (struct raw_element){.family = addresses[i].family,
                                           .key = addresses[i].bytes,
                                           .key_size = ip_size(&addresses[i])};
    }
    code = sets_read_raw(writer->socket, false, AFFINITY_FULL_SET, note_element, &has_any, error);
    if (code == ERROR_NONE && has_any) {
        code = send_change(writer, AFFINITY_FULL_SET, RAW_REFILL, elements, n, error);
    }
    free(elements);
    return code;
}

int affinity_table_write(const struct affinity_sweep *sweep, struct loader *loader,
                         struct error *error)
{
    struct writer writer = {.loader = loader};
    const bool is_done = nfnetlink_open(&writer.socket, error) == ERROR_NONE &&
                         write_full(&writer, sweep, error) == ERROR_NONE &&
                         write_actions(&writer, &sweep->entries, error) == ERROR_NONE;

    nfnetlink_close(writer.socket);
    return is_done ? ERROR_NONE : (int)error->code;
}

int affinity_table_change(const struct buffer *entries, struct loader *loader,
                          bool *ret_has_skipped, struct error *error)
{
    struct writer writer = {.loader = loader};
    int code = nfnetlink_open(&writer.socket, error);

    code = code != ERROR_NONE ? code : write_actions(&writer, entries, error);
    nfnetlink_close(writer.socket);
    if (code == ERROR_NONE) {
        *ret_has_skipped = writer.has_skipped;
    }
    return code;
}
