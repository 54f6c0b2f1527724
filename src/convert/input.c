#include "convert/input.h"

#include "base/utf8.h"
#include "base/xalloc.h"

#include <string.h>

#define TOO_LARGE "The input is larger than %zu MiB"

/* Replaces UTF-16 with a byte order mark by UTF-8. Only comments have surrogates. */
static void decode_utf16(struct buffer *bytes)
{
    const unsigned char *data = (const unsigned char *)xalloc_string(bytes);
    const size_t high = data[0] == 0xff;
    struct buffer text = {0};

    if (bytes->size < 2 || data[high] != 0xfe || data[1 - high] != 0xff) {
        return;
    }
    for (size_t i = 2; i + 1 < bytes->size; i += 2) {
        uint32_t unit = (uint32_t)data[i + high] << 8 | data[i + 1 - high];
        char encoded[4];

        buffer_append(&text, encoded,
                      utf8_encode((unit & 0xf800) == 0xd800 ? 0xfffd : unit, encoded));
    }
    buffer_close(bytes);
    *bytes = text;
}

/* Returns what the character or line end at *TEXT stands for, or NUL for nothing. Advances *TEXT. */
static char next_character(const char **text)
{
    static const struct {
        const char *saved;
        char meant;
    } forms[] = {
        {"\r\r\n", '\n'},       {"\r\n", '\n'}, {"\r", '\n'}, {"\t", ' '}, {"\f", ' '}, {"\v", ' '},
        {"\xc2\xa0", ' '},      /* No-break space. */
        {"\xe3\x80\x80", ' '},  /* Ideographic space. */
        {"\xe2\x80\x8b", '\0'}, /* Zero-width space. */
        {"\xef\xbb\xbf", '\0'}, /* Byte order mark. */
        {"\x1a", '\0'},         /* The end of a file of DOS. */
    };

    for (size_t i = 0; i < sizeof forms / sizeof forms[0]; i++) {
        const char *saved = forms[i].saved;

        if (**text == saved[0] && strncmp(*text, saved, strlen(saved)) == 0) {
            *text += strlen(saved);
            return forms[i].meant;
        }
    }
    return *(*text)++;
}

/* Changes the SIZE bytes of TEXT in place. */
static int normalise(char *text, size_t size, const char *path, struct error *error)
{
    struct place place = {path, 1};
    const char *line = text;
    char *out = text;

    for (const char *in = text; in < text + size;) {
        char character;

        if (*in == '\0') {
            return place_error(place, error,
                               "The line has a NUL byte. Save the file as text in UTF-8");
        }
        character = next_character(&in);
        if (character != '\0') {
            *out++ = character;
        }
        if (character == '\n') {
            line = out;
            place.line++;
        } else if (out - line > CONVERT_LINE_MAX) {
            return place_error(place, error, "The line is longer than %d bytes", CONVERT_LINE_MAX);
        }
    }
    *out = '\0';
    return ERROR_NONE;
}

int input_file_load(struct conversion *c, const char *path, struct input_file *ret_file,
                    struct error *error)
{
    struct input_file file = {.place = {.file = conversion_copy(c, path, strlen(path))}};
    struct buffer identity = {0};
    struct buffer bytes = {0};
    int rv;

    if (++c->n_files > CONVERT_FILES_MAX) {
        return error_set(error, ERROR_INVALID, "%s: There are more than %d files", path,
                         CONVERT_FILES_MAX);
    }
    rv = c->io->read(c->io->data, path, &bytes, &identity, error);
    c->input_size += bytes.size;
    if (rv != ERROR_NONE) {
        error->code = ERROR_INVALID;
        rv = error_prefix(error, "Can't read %s: ", path);
    } else if (c->input_size > CONVERT_SIZE_MAX) {
        rv = error_set(error, ERROR_INVALID, "%s: " TOO_LARGE, path, CONVERT_SIZE_MAX >> 20);
    } else {
        decode_utf16(&bytes);
        file.rest = conversion_copy(c, xalloc_string(&bytes), bytes.size);
        buffer_printf(&identity, " %u", c->node);
        file.is_repeated = conversion_get(c, &c->n_files, xalloc_string(&identity)) != NULL;
        conversion_put(c, &c->n_files, identity.data, file.rest);
        rv = normalise(file.rest, bytes.size, path, error);
    }
    if (rv == ERROR_NONE) {
        *ret_file = file;
    }
    buffer_close(&identity);
    buffer_close(&bytes);
    return rv;
}

char *input_file_next(struct input_file *file)
{
    file->place.line++;
    return strsep(&file->rest, "\n");
}

int input_count_value(struct conversion *c, size_t size, struct place place, struct error *error)
{
    c->input_size += size;
    if (c->input_size > CONVERT_SIZE_MAX) {
        return place_error(place, error, TOO_LARGE " with the values of its variables",
                           CONVERT_SIZE_MAX >> 20);
    }
    return ERROR_NONE;
}

const char *input_base_name(const char *path)
{
    return strrchr(path, '/') != NULL ? strrchr(path, '/') + 1 : path;
}

void input_append_to_pattern(struct buffer *pattern, const char *text, size_t size)
{
    for (size_t i = 0; i < size; i++) {
        buffer_printf(pattern, "%s%c", strchr("*?[{\\", text[i]) != NULL ? "\\" : "", text[i]);
    }
}
