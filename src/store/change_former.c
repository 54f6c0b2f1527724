/* A former record is four parts: the start of the new record, a text, a later part of the new record,
 * and another text. The first text holds the changed fields. The second holds the revision, which
 * always differs and comes near the end.
 *
 * The encoding is the size of the start, and the offset and size of the later part, each in decimal
 * with a blank after it. Then come the two texts, each with a NUL. */
#include "store/change_former.h"

#include <stdlib.h>
#include <string.h>

enum { START_SIZE, LATER_OFFSET, LATER_SIZE, N_NUMBERS };

/* Returns the bytes of TEXT before the value of its last field "revision"; SIZE if it has none. */
static size_t size_before_revision(const char *text, size_t size)
{
    static const char key[] = "\"revision\":";
    const size_t key_size = sizeof key - 1;

    for (size_t end = size; end >= key_size; end--) {
        if (text[end - 1] == ':' && memcmp(text + end - key_size, key, key_size) == 0) {
            return end;
        }
    }
    return size;
}

void change_former_encode(struct buffer *out, const char *former, const char *record)
{
    const size_t former_size = strlen(former);
    const size_t former_end = size_before_revision(former, former_size);
    const size_t record_end = size_before_revision(record, strlen(record));
    const size_t shorter = former_end < record_end ? former_end : record_end;
    size_t start = 0;
    size_t later = 0;

    while (start < shorter && former[start] == record[start]) {
        start++;
    }
    while (start + later < shorter &&
           former[former_end - later - 1] == record[record_end - later - 1]) {
        later++;
    }
    buffer_printf(out, "%zu %zu %zu ", start, record_end - later, later);
    buffer_append(out, former + start, former_end - later - start);
    buffer_append_char(out, '\0');
    buffer_append(out, former + former_end, former_size - former_end + 1);
}

bool change_former_next(struct changes *formers, const char *record, struct buffer *out)
{
    struct changes rest = *formers;
    size_t numbers[N_NUMBERS];
    const char *first;
    const char *second;
    size_t record_size;

    if (rest.size == 0 || !change_take_text(&rest, &first) || !change_take_text(&rest, &second)) {
        return false;
    }
    record_size = strlen(record);
    for (size_t i = 0; i < N_NUMBERS; i++) {
        char *end;

        numbers[i] = strtoul(first, &end, 10);
        if (end == first || *end != ' ' || numbers[i] > record_size) {
            return false;
        }
        first = end + 1;
    }
    if (numbers[LATER_OFFSET] + numbers[LATER_SIZE] > record_size) {
        return false;
    }
    if (out != NULL) {
        buffer_append(out, record, numbers[START_SIZE]);
        buffer_append_string(out, first);
        buffer_append(out, record + numbers[LATER_OFFSET], numbers[LATER_SIZE]);
        buffer_append_string(out, second);
    }
    *formers = rest;
    return true;
}
