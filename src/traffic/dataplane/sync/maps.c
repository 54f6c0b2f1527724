#include "traffic/dataplane/sync/maps.h"

#include "traffic/dataplane/netlink/sets.h"

#include <assert.h>
#include <linux/netfilter.h>
#include <string.h>
#include <sys/param.h>

/* The most notes in one nftables transaction. A larger one would delay changes of the rules, and
 * exceed the socket's send buffer in a user namespace. */
#define PART_NOTES 1024

/* A *stray* is an element of MAP_FLOWS made by a single packet. It has at most this time left. */
#define STRAY_MS 60000

#define READING_MAX   8192
#define DELETIONS_MAX 32

static const char *const names[] = {"flows", "kept", "ended", "closing"};

struct reader {
    const struct maps *maps;
    enum map map;
    struct buffer *out;
    size_t n_taken;
    size_t n_strays;
    bool is_enough;
};

struct part {
    const struct note *notes;
    size_t n;
};

int maps_identify(const struct maps *maps, uint64_t *ret_table, struct error *error)
{
    *ret_table = 0;
    return sets_identify_table(maps->socket, NFPROTO_NETDEV, ret_table, error);
}

static void read_element(void *data, const struct raw_element *element)
{
    struct reader *reader = data;
    struct note note = {.family = (uint8_t)element->family, .seen_s = reader->maps->now_s};

    if (reader->map == MAP_KEPT) {
        note.seen_s -= NOTE_LIFETIME_S - (int64_t)MIN(element->left_ms / 1000, NOTE_LIFETIME_S);
    }
    if (reader->map == MAP_FLOWS && element->left_ms <= STRAY_MS) {
        reader->n_strays++;
    } else if (element->key_size == sizeof note.key && element->value_size == sizeof note.target) {
        memcpy(&note.key, element->key, sizeof note.key);
        memcpy(&note.target, element->value, sizeof note.target);
        notes_add(reader->out, &note);
        reader->n_taken++;
    }
    reader->is_enough = reader->map != MAP_KEPT && reader->n_taken >= READING_MAX;
}

int maps_read(struct maps *maps, enum map map, struct buffer *out, struct map_reading *ret_reading,
              struct error *error)
{
    int rv = ERROR_NONE;

    *ret_reading = (struct map_reading){0};
    for (int family = 4; family <= 6 && rv == ERROR_NONE; family += 2) {
        struct reader reader = {.maps = maps, .map = map, .out = out};

        rv = sets_dump(&maps->socket, (struct set_name){true, names[map], family}, read_element,
                       &reader, &reader.is_enough, error);
        ret_reading->n_strays += reader.n_strays;
        ret_reading->has_more |= reader.is_enough;
    }
    /* A dump repeats elements while its map changes. */
    buffer_sort(out, sizeof(struct note), note_compare_keys);
    buffer_unique(out, sizeof(struct note), note_compare_keys);
    return rv == ERROR_NONE && buffer_failed(out) ? error_no_memory(error) : rv;
}

/* Appends PART's elements in MAP to OUT. One request a key, as a missing key aborts a request. */
static int look_up(const struct maps *maps, enum map map, struct part part, struct buffer *out,
                   struct error *error)
{
    struct reader reader = {.maps = maps, .map = map, .out = out};
    int rv = ERROR_NONE;

    for (size_t i = 0; i < part.n && rv == ERROR_NONE; i++) {
        const struct note *note = &part.notes[i];

        rv = sets_look_up(maps->socket, (struct set_name){true, names[map], note->family},
                          &note->key, sizeof note->key, read_element, &reader, error);
        rv = sets_allow_missing(rv, error);
    }
    return rv == ERROR_NONE && buffer_failed(out) ? error_no_memory(error) : rv;
}

int maps_look_up(const struct maps *maps, enum map map, const struct buffer *wanted,
                 struct buffer *out, struct error *error)
{
    if (buffer_failed(wanted)) {
        return error_no_memory(error);
    }
    return look_up(maps, map, (struct part){(const void *)wanted->data, notes_count(wanted)}, out,
                   error);
}

int maps_end_restoring(const struct maps *maps, struct error *error)
{
    const struct set_name set = {true, MAPS_RESTORING_SET, 0};

    return loader_send(maps->loader, maps->socket, sets_make_refill(set, NULL, 0, 0), error);
}

static int transact(const struct maps *maps, enum map map, enum raw_change change, struct part part,
                    struct error *error)
{
    struct raw_element elements[PART_NOTES];

    assert(part.n > 0 && part.n <= PART_NOTES);
    for (size_t i = 0; i < part.n; i++) {
        const struct note *note = &part.notes[i];
        int64_t left_s = NOTE_LIFETIME_S - MAX(maps->now_s - note->seen_s, 0);

        /* Give the element at least 60 s, so that it doesn't expire during this transaction. Give
         * it less than the map's timeout, with a second to spare, as the kernel rounds up. */
        left_s = MIN(MAX(left_s, 60), NOTE_LIFETIME_S - 1);
        elements[i] =
            (struct raw_element){.family = note->family,
                                 .key = (const void *)&note->key,
                                 .key_size = sizeof note->key,
                                 .value = (const void *)&note->target,
                                 .value_size = sizeof note->target,
                                 .left_ms = map == MAP_KEPT ? (uint64_t)left_s * 1000 : 0};
    }
    return loader_send(maps->loader, maps->socket,
                       sets_make_raw_batch(true, names[map], change, elements, part.n), error);
}

static struct part part_at(const struct buffer *notes, size_t first)
{
    return (struct part){notes_at(notes, first), MIN(notes_count(notes) - first, PART_NOTES)};
}

int maps_keep(const struct maps *maps, const struct buffer *notes, bool renews, struct error *error)
{
    int rv = buffer_failed(notes) ? error_no_memory(error) : ERROR_NONE;

    for (size_t i = 0; i < notes_count(notes) && rv == ERROR_NONE; i += PART_NOTES) {
        rv = transact(maps, MAP_KEPT, renews ? RAW_RENEW : RAW_ADD, part_at(notes, i), error);
    }
    return rv;
}

/* Deletes PART from MAP. Deleting a missing element would fail the transaction, so RAW_DELETE adds
 * each element first. Adding fails if the map is full, or has the key with another target. In that
 * case this function looks the elements up, and deletes only those that exist. */
static int delete_part(const struct maps *maps, enum map map, struct part part, struct error *error)
{
    struct buffer present = {0};
    int rv = transact(maps, map, RAW_DELETE, part, error);

    if (rv == ERROR_NONE) {
        return rv;
    }
    error_clear(error);
    rv = look_up(maps, map, part, &present, error);
    if (rv == ERROR_NONE && present.size > 0) {
        rv = transact(maps, map, RAW_DELETE_PRESENT, part_at(&present, 0), error);
    }
    buffer_close(&present);
    return rv;
}

/* Deletes PART from MAP_KEPT, and repeats that for the elements that are still there. A packet that
 * arrives during the transaction may add its element again. Each attempt has fewer elements, and so
 * gives packets less time for that. */
static int delete_kept_part(const struct maps *maps, struct part part, struct error *error)
{
    struct buffer left = {0};
    int rv = ERROR_NONE;

    for (unsigned i = 0; i < DELETIONS_MAX && part.n > 0 && rv == ERROR_NONE; i++) {
        struct buffer present = {0};

        rv = delete_part(maps, MAP_KEPT, part, error);
        rv = rv != ERROR_NONE ? rv : look_up(maps, MAP_KEPT, part, &present, error);
        buffer_close(&left);
        left = present;
        part = (struct part){(const void *)left.data, notes_count(&left)};
    }
    buffer_close(&left);
    return rv == ERROR_NONE && part.n > 0
               ? error_set(error, ERROR_CONFLICT,
                           "Packets keep %zu ended connections in the kernel", part.n)
               : rv;
}

int maps_delete(const struct maps *maps, enum map map, const struct buffer *notes,
                struct error *error)
{
    int rv = buffer_failed(notes) ? error_no_memory(error) : ERROR_NONE;

    for (size_t i = 0; i < notes_count(notes) && rv == ERROR_NONE; i += PART_NOTES) {
        rv = map == MAP_KEPT ? delete_kept_part(maps, part_at(notes, i), error)
                             : delete_part(maps, map, part_at(notes, i), error);
    }
    return rv;
}
