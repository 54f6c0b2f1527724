#include "traffic/dataplane/direct/note.h"

#include "base/clock.h"

#include <assert.h>
#include <endian.h>
#include <openssl/evp.h>
#include <string.h>
#include <sys/param.h>

#define CLOSED 0x80U /* A flag in KIND, whose other bits are the family. */

/* A note as sent to other nodes, before base64. The numbers are in network order. */
struct __attribute__((packed)) wire {
    uint8_t kind;
    struct map_key key;
    uint32_t target;
    uint64_t version;
    uint32_t age_s; /* An age instead of a time, so the nodes' clocks needn't agree. */
};

static_assert(sizeof(struct wire) * 4 == NOTE_TEXT_SIZE * 3, "base64 without padding");

int64_t note_clock_s(void)
{
    return (int64_t)(clock_monotonic_us() / 1000000);
}

int note_compare_keys(const void *a, const void *b)
{
    const struct note *x = a;
    const struct note *y = b;

    return x->family != y->family ? x->family - y->family : memcmp(&x->key, &y->key, sizeof x->key);
}

void note_write(const struct note *note, int64_t now_s, struct buffer *text)
{
    const struct wire wire = {
        .kind = (uint8_t)(note->family | (note->is_closed ? CLOSED : 0)),
        .key = note->key,
        .target = htobe32(note->target),
        .version = htobe64(note->version),
        .age_s = htobe32((uint32_t)MIN(MAX(now_s - note->seen_s, 0), NOTE_LIFETIME_S)),
    };
    unsigned char out[NOTE_TEXT_SIZE + 1];

    EVP_EncodeBlock(out, (const void *)&wire, sizeof wire);
    buffer_append(text, out, NOTE_TEXT_SIZE);
}

static bool read_note(const char *text, int64_t now_s, struct note *ret_note)
{
    struct wire wire;

    if (memchr(text, '=', NOTE_TEXT_SIZE) != NULL ||
        EVP_DecodeBlock((void *)&wire, (const void *)text, NOTE_TEXT_SIZE) != (int)sizeof wire) {
        return false;
    }
    *ret_note = (struct note){.key = wire.key,
                              .family = (uint8_t)(wire.kind & ~CLOSED),
                              .is_closed = (wire.kind & CLOSED) != 0,
                              .target = be32toh(wire.target),
                              .version = be64toh(wire.version),
                              .seen_s = now_s - be32toh(wire.age_s)};
    return (ret_note->family == 4 || ret_note->family == 6) && wire.key.zero_1 == 0 &&
           wire.key.zero_2 == 0 && ret_note->version <= INT64_MAX &&
           be32toh(wire.age_s) <= NOTE_LIFETIME_S;
}

int notes_read(const char *text, size_t size, int64_t now_s, struct buffer *notes,
               struct error *error)
{
    size_t size_before = notes->size;

    if (size % NOTE_TEXT_SIZE != 0 || size / NOTE_TEXT_SIZE > NOTES_PAGE_MAX) {
        return error_set(error, ERROR_INVALID, "A list of flows can't have %zu bytes", size);
    }
    for (size_t i = 0; i < size / NOTE_TEXT_SIZE; i++) {
        struct note note;

        if (!read_note(text + i * NOTE_TEXT_SIZE, now_s, &note)) {
            notes->size = size_before;
            return error_set(error, ERROR_INVALID, "Flow %zu of a list is malformed", i + 1);
        }
        notes_add(notes, &note);
    }
    if (buffer_failed(notes)) {
        notes->size = size_before;
        return error_no_memory(error);
    }
    return ERROR_NONE;
}
