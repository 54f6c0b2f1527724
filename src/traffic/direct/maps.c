#include "traffic/direct/maps.h"

#include "traffic/kernel/ruleset.h"

#include <endian.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <stdalign.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

/* A transaction holds up changes of the rules, and must fit the send buffer of a user namespace. The
 * elements of one message must fit 64 KiB. */
#define PART_NOTES       1024
#define ELEMENT_SIZE_MAX 56

/* An element of MAP_FLOWS that expires sooner has had only one packet. */
#define STRAY_MS 60000

#define READING_MAX   8192
#define DELETIONS_MAX 32

#define NAME_SIZE 16

enum step { STEP_NONE, STEP_ADD, STEP_DELETE };

struct reader {
    const struct maps *maps;
    enum map map;
    uint8_t family;
    struct buffer *out;
    size_t n_taken;
    size_t n_strays;
    bool is_enough;
};

struct part {
    const struct note *notes;
    size_t n;
};

static struct nlmsghdr *begin_message(void *out, unsigned type, uint16_t flags, enum map map,
                                      uint8_t family)
{
    static const char *const names[] = {"flows", "kept", "ended", "closing"};
    struct nlmsghdr *message =
        nfnetlink_begin(out, NFNL_SUBSYS_NFTABLES, type, NFPROTO_NETDEV, flags);
    char name[NAME_SIZE];

    snprintf(name, sizeof name, "%s_%s", names[map], family == 4 ? "ip" : "ip6");
    mnl_attr_put_strz(message, NFTA_SET_ELEM_LIST_TABLE, RULESET_TABLE);
    mnl_attr_put_strz(message, NFTA_SET_ELEM_LIST_SET, name);
    return message;
}

static void put_data(struct nlmsghdr *message, uint16_t type, const void *data, size_t size)
{
    struct nlattr *nest = mnl_attr_nest_start(message, type);

    mnl_attr_put(message, NFTA_DATA_VALUE, size, data);
    mnl_attr_nest_end(message, nest);
}

static bool get_payload(const struct nlattr *attribute, void *out, size_t size)
{
    if (attribute == NULL || mnl_attr_get_payload_len(attribute) != size) {
        return false;
    }
    memcpy(out, mnl_attr_get_payload(attribute), size);
    return true;
}

static bool get_data(const struct nlattr *item, uint16_t type, void *out, size_t size)
{
    return get_payload(nfnetlink_find_nested(nfnetlink_find_nested(item, type), NFTA_DATA_VALUE),
                       out, size);
}

static void read_table(void *data, const struct nlmsghdr *message)
{
    (void)get_payload(nfnetlink_find(message, NFTA_TABLE_HANDLE), data, sizeof(uint64_t));
}

int maps_identify(const struct maps *maps, uint64_t *ret_table, struct error *error)
{
    alignas(struct nlmsghdr) char buffer[NFNETLINK_REQUEST_SIZE];
    struct nlmsghdr *request =
        nfnetlink_begin(buffer, NFNL_SUBSYS_NFTABLES, NFT_MSG_GETTABLE, NFPROTO_NETDEV, NLM_F_ACK);

    mnl_attr_put_strz(request, NFTA_TABLE_NAME, RULESET_TABLE);
    *ret_table = 0;
    return nfnetlink_request(maps->socket, request, read_table, ret_table, error);
}

static void read_elements(void *data, const struct nlmsghdr *message)
{
    struct reader *reader = data;
    const struct nlattr *list = nfnetlink_find(message, NFTA_SET_ELEM_LIST_ELEMENTS);
    const struct nlattr *item = NULL;

    while ((item = nfnetlink_next(list, item)) != NULL) {
        struct note note = {.family = reader->family, .seen_s = reader->maps->now_s};
        uint64_t left_ms = 0;

        (void)get_payload(nfnetlink_find_nested(item, NFTA_SET_ELEM_EXPIRATION), &left_ms,
                          sizeof left_ms);
        left_ms = be64toh(left_ms);
        if (reader->map == MAP_KEPT) {
            note.seen_s -= NOTE_LIFETIME_S - (int64_t)MIN(left_ms / 1000, NOTE_LIFETIME_S);
        }
        if (reader->map == MAP_FLOWS && left_ms <= STRAY_MS) {
            reader->n_strays++;
        } else if (get_data(item, NFTA_SET_ELEM_KEY, &note.key, sizeof note.key) &&
                   get_data(item, NFTA_SET_ELEM_DATA, &note.target, sizeof note.target)) {
            notes_add(reader->out, &note);
            reader->n_taken++;
        }
    }
    reader->is_enough = reader->map != MAP_KEPT && reader->n_taken >= READING_MAX;
}

/* A dump repeats elements while its map changes. */
static void drop_repeated(struct buffer *notes)
{
    size_t n = 0;

    if (notes->size == 0) {
        return;
    }
    qsort(notes->data, notes_count(notes), sizeof(struct note), note_compare_keys);
    for (size_t i = 0; i < notes_count(notes); i++) {
        if (n == 0 || note_compare_keys(notes_at(notes, n - 1), notes_at(notes, i)) != 0) {
            *notes_at(notes, n++) = *notes_at(notes, i);
        }
    }
    notes->size = n * sizeof(struct note);
}

int maps_read(struct maps *maps, enum map map, struct buffer *out, struct map_reading *ret_reading,
              struct error *error)
{
    int rv = ERROR_NONE;

    *ret_reading = (struct map_reading){0};
    for (uint8_t family = 4; family <= 6 && rv == ERROR_NONE; family += 2) {
        alignas(struct nlmsghdr) char buffer[NFNETLINK_REQUEST_SIZE];
        struct reader reader = {.maps = maps, .map = map, .family = family, .out = out};

        rv = nfnetlink_dump_set(&maps->socket,
                                begin_message(buffer, NFT_MSG_GETSETELEM, NLM_F_DUMP, map, family),
                                read_elements, &reader, &reader.is_enough, error);
        ret_reading->n_strays += reader.n_strays;
        ret_reading->has_more |= reader.is_enough;
    }
    drop_repeated(out);
    return rv == ERROR_NONE && buffer_failed(out) ? error_no_memory(error) : rv;
}

static void put_element(struct nlmsghdr *message, const struct maps *maps, enum map map,
                        const struct note *note, bool has_value)
{
    struct nlattr *nest = mnl_attr_nest_start(message, NFTA_LIST_ELEM);
    int64_t left_s = NOTE_LIFETIME_S - MAX(maps->now_s - note->seen_s, 0);

    put_data(message, NFTA_SET_ELEM_KEY, &note->key, sizeof note->key);
    if (has_value) {
        put_data(message, NFTA_SET_ELEM_DATA, &note->target, sizeof note->target);
    }
    if (has_value && map == MAP_KEPT) {
        /* It must outlast its transaction, and the kernel's rounding must keep it below the timeout. */
        left_s = MIN(MAX(left_s, 60), NOTE_LIFETIME_S - 1);
        mnl_attr_put_u64(message, NFTA_SET_ELEM_EXPIRATION, htobe64((uint64_t)left_s * 1000));
    }
    mnl_attr_nest_end(message, nest);
}

/* The kernel ends a request at the first key that it lacks, so each key has its own. */
static int look_up(const struct maps *maps, enum map map, struct part part, struct buffer *out,
                   struct error *error)
{
    for (size_t i = 0; i < part.n; i++) {
        alignas(struct nlmsghdr) char buffer[NFNETLINK_REQUEST_SIZE];
        struct reader reader = {
            .maps = maps, .map = map, .family = part.notes[i].family, .out = out};
        struct nlmsghdr *request =
            begin_message(buffer, NFT_MSG_GETSETELEM, NLM_F_ACK, map, reader.family);
        struct nlattr *list = mnl_attr_nest_start(request, NFTA_SET_ELEM_LIST_ELEMENTS);
        int rv;

        put_element(request, maps, map, &part.notes[i], false);
        mnl_attr_nest_end(request, list);
        rv = nfnetlink_request(maps->socket, request, read_elements, &reader, error);
        if (rv == ERROR_NOT_FOUND) {
            error_clear(error);
        } else if (rv != ERROR_NONE) {
            return rv;
        }
    }
    return buffer_failed(out) ? error_no_memory(error) : ERROR_NONE;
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

static void put_mark(struct buffer *batch, unsigned type)
{
    char *room = buffer_reserve(batch, NFNETLINK_REQUEST_SIZE);

    if (room != NULL) {
        batch->size += nfnetlink_begin(room, NFNL_SUBSYS_NONE, type, NFPROTO_UNSPEC, 0)->nlmsg_len;
    }
}

int maps_end_restoring(const struct maps *maps, struct error *error)
{
    alignas(struct nlmsghdr) char buffer[NFNETLINK_REQUEST_SIZE];
    struct nlmsghdr *message =
        nfnetlink_begin(buffer, NFNL_SUBSYS_NFTABLES, NFT_MSG_DELSETELEM, NFPROTO_NETDEV, 0);
    struct buffer batch = {0};
    int rv;

    mnl_attr_put_strz(message, NFTA_SET_ELEM_LIST_TABLE, RULESET_TABLE);
    mnl_attr_put_strz(message, NFTA_SET_ELEM_LIST_SET, MAPS_RESTORING_SET);
    put_mark(&batch, NFNL_MSG_BATCH_BEGIN);
    buffer_append(&batch, message, message->nlmsg_len);
    put_mark(&batch, NFNL_MSG_BATCH_END);
    rv = loader_send(maps->loader, maps->socket, &batch, error);
    buffer_close(&batch);
    return rv;
}

/* A deletion without elements would empty the map, so that message is left out. */
static void put_step(struct buffer *batch, const struct maps *maps, enum map map, enum step step,
                     uint8_t family, struct part part)
{
    char *room = buffer_reserve(batch, NFNETLINK_REQUEST_SIZE + part.n * ELEMENT_SIZE_MAX);
    struct nlmsghdr *message;
    struct nlattr *list;
    bool has_element = false;

    if (room == NULL) {
        return;
    }
    message = step == STEP_ADD ? begin_message(room, NFT_MSG_NEWSETELEM, NLM_F_CREATE, map, family)
                               : begin_message(room, NFT_MSG_DELSETELEM, 0, map, family);
    list = mnl_attr_nest_start(message, NFTA_SET_ELEM_LIST_ELEMENTS);
    for (size_t i = 0; i < part.n; i++) {
        if (part.notes[i].family == family) {
            put_element(message, maps, map, &part.notes[i], step == STEP_ADD);
            has_element = true;
        }
    }
    mnl_attr_nest_end(message, list);
    batch->size += has_element ? message->nlmsg_len : 0;
}

/* Takes STEPS, up to STEP_NONE, for each note in one transaction. */
static int transact(const struct maps *maps, enum map map, const enum step *steps, struct part part,
                    struct error *error)
{
    struct buffer batch = {0};
    int rv;

    put_mark(&batch, NFNL_MSG_BATCH_BEGIN);
    for (; *steps != STEP_NONE; steps++) {
        put_step(&batch, maps, map, *steps, 4, part);
        put_step(&batch, maps, map, *steps, 6, part);
    }
    put_mark(&batch, NFNL_MSG_BATCH_END);
    rv = loader_send(maps->loader, maps->socket, &batch, error);
    buffer_close(&batch);
    return rv;
}

static struct part part_at(const struct buffer *notes, size_t first)
{
    return (struct part){notes_at(notes, first), MIN(notes_count(notes) - first, PART_NOTES)};
}

int maps_keep(const struct maps *maps, const struct buffer *notes, bool renews, struct error *error)
{
    static const enum step add[] = {STEP_ADD, STEP_NONE};
    static const enum step renew[] = {STEP_ADD, STEP_DELETE, STEP_ADD, STEP_NONE};
    int rv = buffer_failed(notes) ? error_no_memory(error) : ERROR_NONE;

    for (size_t i = 0; i < notes_count(notes) && rv == ERROR_NONE; i += PART_NOTES) {
        rv = transact(maps, MAP_KEPT, renews ? renew : add, part_at(notes, i), error);
    }
    return rv;
}

/* One missing element fails a deletion, and packets delete elements at any time. So each is added
 * first. That fails if the map is full, or has another target; then only the present ones are deleted. */
static int delete_part(const struct maps *maps, enum map map, struct part part, struct error *error)
{
    static const enum step add_and_delete[] = {STEP_ADD, STEP_DELETE, STEP_NONE};
    static const enum step only_delete[] = {STEP_DELETE, STEP_NONE};
    struct buffer present = {0};
    int rv = transact(maps, map, add_and_delete, part, error);

    if (rv == ERROR_NONE) {
        return rv;
    }
    error_clear(error);
    rv = look_up(maps, map, part, &present, error);
    if (rv == ERROR_NONE && present.size > 0) {
        rv = transact(maps, map, only_delete, part_at(&present, 0), error);
    }
    buffer_close(&present);
    return rv;
}

/* During a transaction, a lookup and an update of the rules don't see the same elements. So a packet that
 * passes then adds its element again: after a deletion, or as a second one beside an addition. Each
 * attempt has fewer elements, and so leaves packets less time. */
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
