/* engine_log_internal.h - shared by the files engine_log*.c only. */
#ifndef LBSTATE_NODE_ENGINE_LOG_INTERNAL_H
#define LBSTATE_NODE_ENGINE_LOG_INTERNAL_H

#include "node/engine_log.h"

#include <stdbool.h>
#include <stdint.h>

/* In the order in which engine_log.c sorts the files. */
enum engine_file_kind { ENGINE_SNAPSHOT, ENGINE_CLOSED, ENGINE_OPEN };

struct engine_log_file {
    enum engine_file_kind kind;
    char name[80];
    /* The numbers in the name. Snapshot: term, index, time. Closed segment: first and last
     * entry. Open segment: a counter. */
    uint64_t numbers[3];

    /* The usable part. */
    uint64_t n_kept;    /* Entries; 1 for a snapshot; 0: nothing is usable. */
    uint64_t first;     /* The number of the first usable entry. */
    uint64_t size_kept; /* Bytes from the start of the file. */
    uint64_t n_split;   /* The last usable entries are in a batch that follows those bytes. */
    uint64_t configuration_offset; /* Segment: see struct engine_segment. */

    bool has_unused_end; /* Open segment: zeros or a torn first write follow size_kept. */
    /* Closed segment: a shortened copy of the next one, or a part of a log that the snapshot has
     * replaced. The engine must not start beside it. */
    bool is_obsolete;
};

/* The files metadata1 and metadata2 hold four words: format, version, term, vote. */
#define ENGINE_FORMAT         UINT64_C(1)
#define ENGINE_METADATA_WORDS 4

/* A vote for an id that no member has keeps a node from voting in that term. */
#define ENGINE_NOBODY UINT64_MAX

/* engine_log_remove.c. Deletes the obsolete files of LOG, and flushes the folder. ERROR_IO. */
MUST_CHECK int engine_log_remove_obsolete(const struct engine_log *log, int folder_fd,
                                          struct error *error);

/* engine_log_write.c. NAME is for messages. All return ERROR_IO or ERROR_NO_SPACE. */
MUST_CHECK int engine_file_create(int folder_fd, const char *name, int *ret_fd,
                                  struct error *error);
MUST_CHECK int engine_file_write(int fd, const void *bytes, size_t size, const char *name,
                                 struct error *error);

/* Syncs and closes FD. RV is the result of writing; an error is passed on. */
MUST_CHECK int engine_file_finish(int fd, int rv, const char *name, struct error *error);

MUST_CHECK int engine_file_write_metadata(uint64_t term, uint64_t vote, int folder_fd,
                                          struct error *error);

#endif
