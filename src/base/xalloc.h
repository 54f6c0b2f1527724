/* xalloc.h - allocators that end the process if memory runs out, for lbctl and lbtrafficd.
 *
 * lbstated and liblbstate survive a lack of memory, so code that they link must not use this file.
 * Any thread may call these functions, except xalloc_set_end(). None returns NULL. */
#ifndef LBSTATE_BASE_XALLOC_H
#define LBSTATE_BASE_XALLOC_H

#include "base/buffer.h"

#include <stddef.h>

/* Sets how xalloc_die() ends the process on the main thread. END must not return. If it uses this
 * file, it may be called again.
 * With NULL, as at the start, it prints "Out of memory" and exits with status 1. */
void xalloc_set_end(void (*end)(void *data), void *data);

/* Ends the process. On any thread but the main one, it prints "Out of memory" and calls _exit(1). */
_Noreturn void xalloc_die(void);

/* Returns the RESULT of another allocator, unless it is NULL. */
void *xalloc_check(void *result) __attribute__((returns_nonnull));

/* The results are for free(). */
void *xmalloc(size_t size) __attribute__((returns_nonnull));
void *xcalloc(size_t count, size_t size) __attribute__((returns_nonnull));
char *xstrdup(const char *text) __attribute__((returns_nonnull));

/* Replaces *TEXT, which is for free(), by a copy of VALUE. Either may be NULL. True: it differs. */
bool xtext_set(char **text, const char *value);

/* Returns only if BUFFER hasn't failed. */
void xalloc_check_buffer(const struct buffer *buffer);

/* As buffer_append(). */
void xbuffer_append(struct buffer *buffer, const void *data, size_t size);

/* As buffer_string(). */
const char *xalloc_string(struct buffer *buffer) __attribute__((returns_nonnull));

#endif
