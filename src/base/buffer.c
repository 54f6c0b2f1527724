#include "base/buffer.h"

#include <assert.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SMALLEST_CAPACITY 256

void buffer_init(struct buffer *buffer)
{
    *buffer = (struct buffer){0};
}

void buffer_close(struct buffer *buffer)
{
    free(buffer->data);
    buffer_init(buffer);
}

void buffer_reset(struct buffer *buffer)
{
    buffer->size = 0;
    buffer->failed = false;
}

char *buffer_reserve(struct buffer *buffer, size_t size)
{
    size_t capacity = buffer->capacity < SMALLEST_CAPACITY ? SMALLEST_CAPACITY : buffer->capacity;
    char *data;

    if (buffer->failed) {
        return NULL;
    }
    if (buffer->data != NULL && buffer->capacity - buffer->size >= size) {
        return buffer->data + buffer->size;
    }
    while (capacity - buffer->size < size) {
        if (capacity > SIZE_MAX / 2) {
            buffer->failed = true;
            return NULL;
        }
        capacity *= 2;
    }
    data = realloc(buffer->data, capacity);
    if (data == NULL) {
        buffer->failed = true;
        return NULL;
    }
    buffer->data = data;
    buffer->capacity = capacity;
    return data + buffer->size;
}

void buffer_append(struct buffer *buffer, const void *data, size_t size)
{
    char *end = buffer_reserve(buffer, size);

    if (end != NULL && size > 0) {
        memcpy(end, data, size);
        buffer->size += size;
    }
}

void buffer_append_string(struct buffer *buffer, const char *string)
{
    buffer_append(buffer, string, strlen(string));
}

void buffer_append_char(struct buffer *buffer, char c)
{
    if (buffer->size < buffer->capacity && !buffer->failed) {
        buffer->data[buffer->size++] = c;
    } else {
        buffer_append(buffer, &c, 1);
    }
}

void buffer_vprintf(struct buffer *buffer, const char *format, va_list args)
{
    char *end = buffer_reserve(buffer, 1);
    size_t room = buffer->capacity - buffer->size;
    va_list first;
    int size;

    if (end == NULL) {
        return;
    }
    va_copy(first, args);
    size = vsnprintf(end, room, format, first);
    va_end(first);
    if (size < 0) {
        buffer->failed = true;
        return;
    }
    if ((size_t)size >= room) {
        end = buffer_reserve(buffer, (size_t)size + 1);
        if (end == NULL) {
            return;
        }
        vsnprintf(end, (size_t)size + 1, format, args);
    }
    buffer->size += (size_t)size;
}

void buffer_printf(struct buffer *buffer, const char *format, ...)
{
    va_list args;

    va_start(args, format);
    buffer_vprintf(buffer, format, args);
    va_end(args);
}

void buffer_consume(struct buffer *buffer, size_t size)
{
    assert(size <= buffer->size);
    if (size > 0) {
        memmove(buffer->data, buffer->data + size, buffer->size - size);
        buffer->size -= size;
    }
}

void buffer_trim(struct buffer *buffer)
{
    char *data = buffer->size > 0 ? realloc(buffer->data, buffer->size) : NULL;

    if (data != NULL) {
        buffer->data = data;
        buffer->capacity = buffer->size;
    }
}

void buffer_sort(struct buffer *buffer, size_t item_size,
                 int (*compare)(const void *, const void *))
{
    if (buffer->size > 0) {
        qsort(buffer->data, buffer->size / item_size, item_size, compare);
    }
}

void buffer_unique(struct buffer *buffer, size_t item_size,
                   int (*compare)(const void *, const void *))
{
    size_t end = 0;

    for (size_t at = 0; at < buffer->size; at += item_size) {
        if (end == 0 || compare(buffer->data + end - item_size, buffer->data + at) != 0) {
            memmove(buffer->data + end, buffer->data + at, item_size);
            end += item_size;
        }
    }
    buffer->size = end;
}

void *buffer_search(const struct buffer *buffer, const void *key, size_t item_size,
                    int (*compare)(const void *, const void *))
{
    return buffer->size == 0
               ? NULL
               : bsearch(key, buffer->data, buffer->size / item_size, item_size, compare);
}

bool buffer_failed(const struct buffer *buffer)
{
    return buffer->failed;
}

const char *buffer_string(struct buffer *buffer)
{
    char *end = buffer_reserve(buffer, 1);

    if (end == NULL) {
        return NULL;
    }
    *end = '\0';
    return buffer->data;
}

char *buffer_detach(struct buffer *buffer, size_t *ret_size)
{
    char *data = buffer->data;

    *ret_size = buffer->size;
    buffer_init(buffer);
    return data;
}
