/* reader_source.h - the text of a file for the reader: valid UTF-8 with line feeds, in chunks.
 *
 * The functions return the errors that reader.h lists. */
#ifndef LBSTATE_CTL_READER_SOURCE_H
#define LBSTATE_CTL_READER_SOURCE_H

#include "base/buffer.h"
#include "ctl/ctl.h"

#include <stdint.h>
#include <sys/types.h>

#define SOURCE_CHUNK_SIZE ((size_t)64 * 1024)

enum source_encoding { SOURCE_UNDETECTED, SOURCE_UTF8, SOURCE_UTF16_LE, SOURCE_UTF16_BE };

struct source {
    /* The unread part of the chunk. The caller advances AT. No character spans two chunks. */
    const char *at;
    const char *end;
    /* Bytes of text since the caller last set this to 0. Above READER_SIZE_MAX, reading fails. */
    size_t run_size;

    /* Read-only. */
    const char *name; /* For messages. */
    size_t text_size; /* Of all chunks so far. */

    /* Private: the file. */
    FILE *file;
    bool owns_file;
    off_t start; /* Where a regular file began; -1 for a pipe. */

    /* Private: the copy of a pipe. Its start is in HEAD, and the rest in SPILL. */
    struct buffer head;
    FILE *spill;
    int spill_errno; /* Not 0: the copy is incomplete. */
    size_t copy_size;
    size_t offset; /* Of the next byte to read. */

    /* Private: decoding. */
    enum source_encoding encoding;
    size_t line;       /* At the end of the chunk. */
    uint32_t previous; /* The last character, before line ends were converted. */
    size_t raw_size;
    unsigned char raw[SOURCE_CHUNK_SIZE];
    char text[SOURCE_CHUNK_SIZE / 2 * 3]; /* Two bytes of UTF-16 become at most three. */
};

/* SOURCE is zeroed. FILE is borrowed; "-" is IN. Call source_close() after an error, too. */
int source_open(struct source *source, const char *file, FILE *in, struct lbstate_error *error);
void source_close(struct source *source);

/* Replaces the chunk with the next one, which is empty only at the end of the file. */
int source_fill(struct source *source, struct lbstate_error *error);

int source_rewind(struct source *source, struct lbstate_error *error);

/* Sets ERROR to "FILE:LINE: message", and returns LBSTATE_INVALID. */
int source_fail(const struct source *source, size_t line, struct lbstate_error *error,
                const char *format, ...) __attribute__((format(printf, 4, 5)));

#endif
