/* engine_segment.h - reads one segment of the engine's log without the engine.
 *
 * A segment holds a word with the format's version, then batches of entries. The name of a
 * closed segment has the numbers of its first and last entry; the file ends with its last batch.
 * An open segment ("open-3") is allocated at its full size before it is written, so zeros follow
 * its last batch. Reading uses bounded memory, whatever the file holds. */
#ifndef LBSTATE_NODE_ENGINE_SEGMENT_H
#define LBSTATE_NODE_ENGINE_SEGMENT_H

#include "base/buffer.h"
#include "base/error.h"

#include <stdbool.h>
#include <stdint.h>

enum engine_segment_end {
    SEGMENT_WHOLE,
    /* An open segment ends with an incomplete write, as after a crash. */
    SEGMENT_TORN,
    /* An open segment has zeros in place of a batch's header, and intact batches after them. Either
     * the disk stored only the later blocks of the last write, or it has lost a block. */
    SEGMENT_HOLE,
    SEGMENT_DAMAGED, /* Data after the intact entries was once written completely. */
};

struct engine_segment {
    uint64_t n_entries;            /* Intact entries from the start of the file. */
    uint64_t first_index;          /* By the entries themselves (entry_index.h); 0: unknown. */
    uint64_t last_term;            /* The term of the last intact entry; 0: there is none. */
    uint64_t size;                 /* Bytes up to the end of the last intact entry. */
    uint64_t configuration_offset; /* Of the last intact configuration; 0: there is none. */
    enum engine_segment_end end;
    char reason[96]; /* What is wrong after the intact entries; "" if SEGMENT_WHOLE. */
};

/* Reads the file NAME. Checks the headers of all batches, and the checksums of the entries only
 * if SUMS is true. ERROR_NOT_FOUND, ERROR_IO, ERROR_NO_MEMORY. */
MUST_CHECK int engine_segment_read(int folder_fd, const char *name, bool is_open, bool sums,
                                   struct engine_segment *ret_segment, struct error *error);

/* Reads as many whole batches as have at most N_ENTRIES_MAX entries together. For a file that is
 * known to have more intact ones. The same errors. */
MUST_CHECK int engine_segment_read_first(int folder_fd, const char *name, uint64_t n_entries_max,
                                         struct engine_segment *ret_segment, struct error *error);

/* Reads the term of the entry that follows N_BEFORE others in a closed segment; 0: the file has no
 * such entry, or is damaged before it. The same errors. */
MUST_CHECK int engine_segment_read_term(int folder_fd, const char *name, uint64_t n_before,
                                        uint64_t *ret_term, struct error *error);

/* Appends a batch to OUT that has the first N_ENTRIES entries of the intact batch at OFFSET. The same
 * errors, and ERROR_CORRUPT: that batch has fewer. */
MUST_CHECK int engine_segment_split(int folder_fd, const char *name, uint64_t offset,
                                    uint64_t n_entries, struct buffer *out, struct error *error);

#endif
