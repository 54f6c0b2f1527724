#include "ctl/io/spool.h"

#include "base/xalloc.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

FILE *spool_open_file(const char *folder)
{
    char path[PATH_MAX];
    int n = snprintf(path, sizeof path, "%s/lbctl-XXXXXX", folder);
    int fd;

    if (n < 0 || (size_t)n >= sizeof path) {
        errno = ENAMETOOLONG;
        return NULL;
    }
    fd = mkostemp(path, O_CLOEXEC);
    if (fd < 0) {
        return NULL;
    }
    unlink(path);
    return xalloc_check(fdopen(fd, "w+"));
}

const char *spool_folder(const char *fallback)
{
    const char *folder = getenv("TMPDIR");

    return folder != NULL && folder[0] != '\0' ? folder : fallback;
}

void spool_close(struct spool *spool)
{
    if (spool->file != NULL) {
        fclose(spool->file);
    }
    buffer_close(&spool->tail);
    *spool = (struct spool){0};
}

/* Moves the whole tail to the file, or nothing. So each span is in only one of them. */
static void write_tail(struct spool *spool)
{
    if (spool->file == NULL) {
        spool->file = spool_open_file(spool_folder("/var/tmp")); /* /tmp is often in memory. */
    }
    spool->lacks_file =
        spool->file == NULL || pwrite(fileno(spool->file), spool->tail.data, spool->tail.size,
                                      (off_t)spool->file_size) != (ssize_t)spool->tail.size;
    if (!spool->lacks_file) {
        spool->file_size += spool->tail.size;
        buffer_reset(&spool->tail);
    }
}

struct spool_span spool_add(struct spool *spool, const void *data, size_t size)
{
    const struct spool_span span = {.offset = spool->file_size + spool->tail.size, .size = size};

    buffer_append(&spool->tail, data, size);
    xalloc_check_buffer(&spool->tail);
    if (spool->tail.size > SPOOL_MEMORY_SIZE && !spool->lacks_file) {
        write_tail(spool);
    }
    return span;
}

void spool_read(struct spool *spool, struct spool_span span, struct buffer *out)
{
    char *to;
    ssize_t n;

    if (span.size == 0 || spool->read_errno != 0) {
        return;
    }
    if (span.offset >= spool->file_size) {
        assert(span.offset + span.size <= spool->file_size + spool->tail.size);
        buffer_append(out, spool->tail.data + (span.offset - spool->file_size), span.size);
        return;
    }
    to = xalloc_check(buffer_reserve(out, span.size));
    n = pread(fileno(spool->file), to, span.size, (off_t)span.offset);
    if (n == (ssize_t)span.size) {
        out->size += span.size;
    } else {
        spool->read_errno = n < 0 ? errno : EIO;
    }
}

int spool_check(const struct spool *spool, struct lbstate_error *error)
{
    if (spool->read_errno != 0) {
        return client_fail(error, LBSTATE_REFUSED, "Can't read a temporary file: %s",
                           strerror(spool->read_errno));
    }
    return LBSTATE_OK;
}
