/* buffer.h - a growing sequence of bytes.
 *
 * Callers needn't check each append. If memory runs out, the buffer ignores further appends, and
 * buffer_failed() returns true. A zeroed struct buffer is a valid empty one. */
#ifndef LBSTATE_BASE_BUFFER_H
#define LBSTATE_BASE_BUFFER_H

#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>

struct buffer {
    char *data;      /* No NUL at the end; may be NULL if the buffer is empty. */
    size_t size;     /* Bytes in use. */
    size_t capacity; /* Private. */
    bool failed;     /* Private: out of memory. */
};

void buffer_init(struct buffer *buffer);
void buffer_close(struct buffer *buffer);

/* Empties the buffer, keeps its memory and clears a failure. */
void buffer_reset(struct buffer *buffer);

/* Makes room for SIZE more bytes and returns their start. The caller writes there and adds the
 * written bytes to buffer->size. NULL: out of memory; the buffer has failed. */
char *buffer_reserve(struct buffer *buffer, size_t size);

void buffer_append(struct buffer *buffer, const void *data, size_t size);
void buffer_append_string(struct buffer *buffer, const char *string);
void buffer_append_char(struct buffer *buffer, char c);
void buffer_printf(struct buffer *buffer, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
void buffer_vprintf(struct buffer *buffer, const char *format, va_list args)
    __attribute__((format(printf, 2, 0)));

/* Removes the first SIZE bytes. The buffer must have as many. */
void buffer_consume(struct buffer *buffer, size_t size);

/* Frees unused memory. */
void buffer_trim(struct buffer *buffer);

/* These three treat the buffer as an array of items of ITEM_SIZE bytes, which may be empty. They
 * allocate nothing. COMPARE is as for qsort(). */
void buffer_sort(struct buffer *buffer, size_t item_size,
                 int (*compare)(const void *, const void *));

/* Keeps only the first of each run of equal items. */
void buffer_unique(struct buffer *buffer, size_t item_size,
                   int (*compare)(const void *, const void *));

/* Returns an item of the sorted BUFFER that equals KEY, or NULL. */
void *buffer_search(const struct buffer *buffer, const void *key, size_t item_size,
                    int (*compare)(const void *, const void *));

bool buffer_failed(const struct buffer *buffer);

/* Adds a NUL, which size doesn't include, and returns the data, which the buffer still owns. NULL:
 * the buffer has failed. */
const char *buffer_string(struct buffer *buffer);

/* Passes ownership of the data to the caller, for free(). The buffer is empty afterwards. */
char *buffer_detach(struct buffer *buffer, size_t *ret_size);

#endif
