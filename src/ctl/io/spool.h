/* spool.h - keeps bytes for later in a temporary file, so that they need no memory.
 *
 * The first SPOOL_MEMORY_SIZE bytes need no file. If the file can't be made or written, all further
 * bytes stay in memory. Callers needn't check each call: after a failed read the spool reads
 * nothing, and spool_check() returns the error. */
#ifndef LBSTATE_CTL_SPOOL_H
#define LBSTATE_CTL_SPOOL_H

#include "base/buffer.h"
#include "ctl/ctl.h"

#define SPOOL_MEMORY_SIZE ((size_t)4 * 1024 * 1024)

/* All members are private, and zero at first. */
struct spool {
    FILE *file;
    size_t file_size;
    struct buffer tail; /* The bytes after those of FILE. */
    bool lacks_file;    /* FILE takes no more bytes. */
    int read_errno;
};

/* Where some bytes are in a spool. */
struct spool_span {
    size_t offset;
    size_t size;
};

void spool_close(struct spool *spool);

struct spool_span spool_add(struct spool *spool, const void *data, size_t size);

/* Appends the bytes of SPAN to OUT. */
void spool_read(struct spool *spool, struct spool_span span, struct buffer *out);

/*  LBSTATE_REFUSED: the file couldn't be read. */
int spool_check(const struct spool *spool, struct lbstate_error *error);

/* Returns $TMPDIR, or else FALLBACK. */
const char *spool_folder(const char *fallback);

/* Returns a file without a name in FOLDER, for fclose(); NULL with errno. */
FILE *spool_open_file(const char *folder);

#endif
