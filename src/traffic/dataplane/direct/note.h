/* note.h - a *note* is what a node knows about one connection of direct return. This module also
 * encodes notes for other nodes (doc/development/direct-return.md). */
#ifndef LBSTATE_TRAFFIC_NOTE_H
#define LBSTATE_TRAFFIC_NOTE_H

#include "base/buffer.h"
#include "base/error.h"

#include <stdint.h>

/* A connection is forgotten after this much silence, which is also conntrack's default. */
#define NOTE_LIFETIME_S (5 * 24 * 3600)

#define NOTES_PAGE_MAX 4096 /* The most notes in one answer to another node. */
#define NOTE_TEXT_SIZE 44

/* The key of a connection in the kernel's maps. The addresses are results of direct_key_address().
 * The ports are in network order. */
struct map_key {
    uint8_t client[4];
    uint16_t client_port;
    uint16_t zero_1;
    uint8_t address[4];
    uint16_t port;
    uint16_t zero_2;
};

struct note {
    struct map_key key;
    uint8_t family; /* 4 or 6. */
    bool is_closed;
    uint32_t target;  /* A result of direct_target_id(). */
    uint64_t version; /* Of two notes with the same key, the higher version wins. Below 2^63. */
    int64_t seen_s;   /* The time of the last known packet, by this node's note_clock_s(). */
};

/* Returns the monotonic clock in seconds, as used for SEEN_S and NOW_S. */
int64_t note_clock_s(void);

/* Returns the length of a list of notes, which is a struct buffer of struct note. */
static inline size_t notes_count(const struct buffer *notes)
{
    return notes->size / sizeof(struct note);
}

static inline struct note *notes_at(const struct buffer *notes, size_t i)
{
    return (struct note *)(void *)notes->data + i;
}

static inline void notes_add(struct buffer *notes, const struct note *note)
{
    buffer_append(notes, note, sizeof *note);
}

int note_compare_keys(const void *a, const void *b);

/* Appends NOTE to TEXT, as NOTE_TEXT_SIZE characters of base64. */
void note_write(const struct note *note, int64_t now_s, struct buffer *text);

/* Decodes TEXT, and appends to NOTES all or nothing. ERROR_INVALID: malformed. ERROR_NO_MEMORY. */
MUST_CHECK int notes_read(const char *text, size_t size, int64_t now_s, struct buffer *notes,
                          struct error *error);

#endif
