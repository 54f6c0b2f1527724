#include "ctl/io/reader_source.h"

#include "base/utf8.h"
#include "base/xalloc.h"
#include "ctl/io/reader.h"
#include "ctl/io/spool.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* A pipe up to this size needs no temporary file. */
#define HEAD_SIZE_MAX ((size_t)5 * 1024 * 1024)

#define CHARACTER_SIZE_MAX 4
#define BYTE_ORDER_MARK    0xfeff

int source_fail(const struct source *source, size_t line, struct lbstate_error *error,
                const char *format, ...)
{
    char message[sizeof error->message];
    va_list args;

    va_start(args, format);
    if (vsnprintf(message, sizeof message, format, args) < 0) {
        message[0] = '\0';
    }
    va_end(args);
    return client_fail(error, LBSTATE_INVALID, "%s:%zu: %s", source->name, line, message);
}

static int fail_to_read(const struct source *source, struct lbstate_error *error)
{
    if (errno == ENOMEM) {
        xalloc_die();
    }
    return client_fail(error, LBSTATE_REFUSED, "%s: %s", source->name, strerror(errno));
}

static void reset(struct source *source)
{
    source->at = source->end = source->text;
    source->run_size = source->text_size = source->offset = source->raw_size = 0;
    source->encoding = SOURCE_UNDETECTED;
    source->line = 1;
    source->previous = '\n';
}

int source_open(struct source *source, const char *file, FILE *in, struct lbstate_error *error)
{
    struct stat status;

    source->owns_file = strcmp(file, "-") != 0;
    source->name = source->owns_file ? file : "standard input";
    source->file = source->owns_file ? fopen(file, "re") : in;
    if (source->file == NULL) {
        return fail_to_read(source, error);
    }
    source->start = -1;
    if (fstat(fileno(source->file), &status) == 0 && S_ISREG(status.st_mode)) {
        source->start = ftello(source->file);
    }
    reset(source);
    return LBSTATE_OK;
}

void source_close(struct source *source)
{
    if (source->owns_file && source->file != NULL) {
        fclose(source->file);
    }
    if (source->spill != NULL) {
        fclose(source->spill);
    }
    buffer_close(&source->head);
}

static const char *temporary_folder(void)
{
    return spool_folder("/tmp");
}

/* Adds to the copy of a pipe. A failure of the temporary file matters only to source_rewind(). */
static void copy(struct source *source, const void *data, size_t size)
{
    source->copy_size += size;
    if (source->copy_size <= HEAD_SIZE_MAX) {
        buffer_append(&source->head, data, size);
        xalloc_check_buffer(&source->head);
        return;
    }
    if (source->spill_errno != 0) {
        return;
    }
    if (source->spill == NULL) {
        source->spill = spool_open_file(temporary_folder());
    }
    if (source->spill == NULL || fseeko(source->spill, 0, SEEK_END) != 0 ||
        fwrite(data, 1, size, source->spill) != size || fflush(source->spill) != 0) {
        source->spill_errno = errno;
    }
}

/* Appends to source->raw from the copy or the file. RET_SIZE is 0 only at the end of the file. */
static int read_raw(struct source *source, size_t *ret_size, struct lbstate_error *error)
{
    unsigned char *to = source->raw + source->raw_size;
    size_t size = sizeof source->raw - source->raw_size;
    int rv = LBSTATE_OK;

    if (source->offset < source->head.size) {
        if (size > source->head.size - source->offset) {
            size = source->head.size - source->offset;
        }
        memcpy(to, source->head.data + source->offset, size);
    } else {
        FILE *from = source->offset < source->copy_size ? source->spill : source->file;

        size = feof(from) ? 0 : fread(to, 1, size, from);
        if (ferror(from)) {
            rv = fail_to_read(source, error);
        } else if (from == source->file && source->start < 0 && size > 0) {
            copy(source, to, size);
        }
    }
    source->offset += size;
    source->raw_size += size;
    *ret_size = size;
    return rv;
}

int source_rewind(struct source *source, struct lbstate_error *error)
{
    if (source->spill_errno != 0) {
        return client_fail(error, LBSTATE_REFUSED,
                           "Can't copy %s to a temporary file in %s: %s. Set $TMPDIR to another "
                           "directory, or name a file",
                           source->name, temporary_folder(), strerror(source->spill_errno));
    }
    if ((source->start >= 0 && fseeko(source->file, source->start, SEEK_SET) != 0) ||
        (source->spill != NULL && fseeko(source->spill, 0, SEEK_SET) != 0)) {
        return fail_to_read(source, error);
    }
    reset(source);
    return LBSTATE_OK;
}

static bool begins_with(const struct source *source, const char *bytes, size_t size)
{
    return source->raw_size >= size && memcmp(source->raw, bytes, size) == 0;
}

/* JSON and YAML begin with a byte order mark or with ASCII, so zero bytes show the encoding. */
static int detect(struct source *source, struct lbstate_error *error)
{
    const unsigned char *raw = source->raw;
    bool has_two = source->raw_size >= 2;

    if (begins_with(source, "\x1f\x8b", 2) || begins_with(source, "\x28\xb5\x2f\xfd", 4) ||
        begins_with(source, "\xfd\x37zXZ", 5) || begins_with(source, "PK\3\4", 4)) {
        return source_fail(source, 1, error, "The file is compressed. Unpack it first");
    }
    if (begins_with(source, "\xff\xfe\0\0", 4) || begins_with(source, "\0\0\xfe\xff", 4) ||
        (source->raw_size >= 4 && raw[1] == 0 && raw[2] == 0 && (raw[0] == 0) != (raw[3] == 0))) {
        return source_fail(source, 1, error, "The text is in UTF-32. Save it as UTF-8");
    }
    if (begins_with(source, "\xff\xfe", 2) || (has_two && raw[0] != 0 && raw[1] == 0)) {
        source->encoding = SOURCE_UTF16_LE;
    } else if (begins_with(source, "\xfe\xff", 2) || (has_two && raw[0] == 0 && raw[1] != 0)) {
        source->encoding = SOURCE_UTF16_BE;
    } else {
        source->encoding = SOURCE_UTF8;
    }
    return LBSTATE_OK;
}

static uint32_t utf16_unit(const struct source *source, const unsigned char *raw)
{
    size_t high = source->encoding == SOURCE_UTF16_LE;

    return (uint32_t)raw[high] << 8 | raw[1 - high];
}

/* Returns the bytes of the character at RAW; 0 if there is no valid one. */
static size_t decode_character(const struct source *source, const unsigned char *raw, size_t size,
                               uint32_t *ret_character)
{
    uint32_t high;
    uint32_t low;

    if (source->encoding == SOURCE_UTF8) {
        return utf8_decode((const char *)raw, size, ret_character);
    }
    if (size < 2) {
        return 0;
    }
    high = utf16_unit(source, raw);
    if (high < 0xd800 || high > 0xdfff) {
        *ret_character = high;
        return 2;
    }
    low = size >= 4 ? utf16_unit(source, raw + 2) : 0;
    if (high > 0xdbff || low < 0xdc00 || low > 0xdfff) {
        return 0;
    }
    *ret_character = 0x10000 + ((high - 0xd800) << 10) + (low - 0xdc00);
    return 4;
}

static int fail_to_decode(const struct source *source, unsigned char byte,
                          struct lbstate_error *error)
{
    if (source->encoding != SOURCE_UTF8) {
        return source_fail(source, source->line, error, "The UTF-16 text is damaged or cut off");
    }
    return source_fail(source, source->line, error,
                       "The byte 0x%02X isn't UTF-8. If the text is in Latin-1 or Windows-1252, "
                       "save it as UTF-8",
                       byte);
}

/* Appends CHARACTER to the chunk. A byte order mark is dropped at the start of any line, because
 * files may have been concatenated. */
static int put(struct source *source, uint32_t character, struct lbstate_error *error)
{
    char *to = source->text + (source->end - source->text);
    uint32_t previous = source->previous;

    if (character == BYTE_ORDER_MARK && (previous == '\n' || previous == '\r')) {
        return LBSTATE_OK;
    }
    source->previous = character;
    if (character == '\r' || (character == '\n' && previous != '\r')) {
        *to = '\n';
        source->end++;
        source->line++;
    } else if (character >= ' ' || character == '\t') {
        source->end += utf8_encode(character, to);
    } else if (character != '\n') {
        return source_fail(source, source->line, error,
                           "Text can't contain the control character U+%04X", (unsigned)character);
    }
    return LBSTATE_OK;
}

/* Appends the printable ASCII at the start of RAW, which is most of any file. Returns its size. */
static size_t put_ascii(struct source *source, const unsigned char *raw, size_t size)
{
    size_t n = 0;

    while (n < size && raw[n] >= ' ' && raw[n] < 0x80) {
        n++;
    }
    if (n > 0) {
        memcpy(source->text + (source->end - source->text), raw, n);
        source->end += n;
        source->previous = raw[n - 1];
    }
    return n;
}

/* Moves source->raw to the chunk. Unless IS_LAST, the start of a split character stays. */
static int decode(struct source *source, bool is_last, struct lbstate_error *error)
{
    const unsigned char *raw = source->raw;
    const unsigned char *end = raw + source->raw_size;

    while (raw < end) {
        uint32_t character;
        size_t size;
        int rv;

        if (source->encoding == SOURCE_UTF8) {
            raw += put_ascii(source, raw, (size_t)(end - raw));
        }
        size = decode_character(source, raw, (size_t)(end - raw), &character);
        if (size == 0 && (raw == end || (!is_last && end - raw < CHARACTER_SIZE_MAX))) {
            break;
        }
        rv = size == 0 ? fail_to_decode(source, *raw, error) : put(source, character, error);
        if (rv != LBSTATE_OK) {
            return rv;
        }
        raw += size;
    }
    assert(source->end <= source->text + sizeof source->text);
    source->raw_size = (size_t)(end - raw);
    memmove(source->raw, raw, source->raw_size);
    return LBSTATE_OK;
}

int source_fill(struct source *source, struct lbstate_error *error)
{
    size_t size;
    int rv;

    source->at = source->end = source->text;
    do {
        if (source->run_size > READER_SIZE_MAX) {
            return source_fail(source, source->line, error,
                               "A value or comment has more than %zu MiB", READER_SIZE_MAX >> 20);
        }
        rv = read_raw(source, &size, error);
        if (rv == LBSTATE_OK && source->encoding == SOURCE_UNDETECTED) {
            rv = detect(source, error);
        }
        if (rv == LBSTATE_OK) {
            rv = decode(source, size == 0, error);
        }
        source->run_size += source->end > source->at ? (size_t)(source->end - source->at) : size;
    } while (rv == LBSTATE_OK && source->at == source->end && size > 0);
    source->text_size += (size_t)(source->end - source->at);
    return rv;
}
