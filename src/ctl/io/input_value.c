#include "ctl/io/input_value.h"

#include "base/buffer.h"
#include "base/utf8.h"
#include "base/xalloc.h"
#include "ctl/io/text.h"

#include <stdlib.h>
#include <string.h>

/* Returns the "-" of "key=-"; NULL if WORD isn't such a pair. */
static const char *dash_of(const char *word)
{
    const char *equals = strchr(word, '=');

    return equals != NULL && equals != word && strcmp(equals + 1, "-") == 0 ? equals + 1 : NULL;
}

/* Whether there is a single pair, in the form "key -". */
static bool is_two_words(const struct arguments *arguments)
{
    char **pair = arguments->words + arguments->verb->first_pair;

    return arguments->verb->two_words && arguments->n_words == arguments->verb->first_pair + 2 &&
           strchr(pair[0], '=') == NULL && strcmp(pair[1], "-") == 0;
}

static int find(const struct arguments *arguments, size_t *ret_word, size_t *ret_before,
                struct lbstate_error *error)
{
    size_t n_found = 0;

    if (is_two_words(arguments)) {
        *ret_word = arguments->n_words - 1;
        *ret_before = 0;
        return LBSTATE_OK;
    }
    *ret_word = arguments->n_words;
    for (size_t i = arguments->verb->first_pair; i < arguments->n_words; i++) {
        const char *dash = dash_of(arguments->words[i]);

        if (dash != NULL) {
            *ret_word = i;
            *ret_before = (size_t)(dash - arguments->words[i]);
            n_found++;
        }
    }
    return n_found <= 1 ? LBSTATE_OK
                        : client_fail(error, LBSTATE_INVALID, "Cannot read the stdin twice");
}

/* Returns the size of TEXT without its line end, if it is a single line. Several lines are a file,
 * such as a certificate, and stay as they are. */
static size_t size_of_value(const char *text, size_t size)
{
    const size_t line_size = strcspn(text, "\r\n");
    const char *rest = text + line_size;

    return rest[strspn(rest, "\r\n")] == '\0' ? line_size : size;
}

/* True: KEY, which has SIZE bytes, is healthcheck.send or one of its port forms. A probe sends that
 * value as it is, and most protocols wait for the end of the line. */
static bool keeps_bytes(const char *key, size_t size)
{
    static const char send[] = "healthcheck.send";
    size_t start = 0;

    if (strncmp(key, "tcp.", 4) == 0 || strncmp(key, "udp.", 4) == 0) {
        start = 4 + strspn(key + 4, "0123456789");
        start += key[start] == '.';
    }
    return size == start + strlen(send) && memcmp(key + start, send, strlen(send)) == 0;
}

/* Returns the first BEFORE bytes of WORD and VALUE as a new string. */
static char *join(const char *word, size_t before, const char *value, size_t size)
{
    struct buffer joined = {0};

    buffer_append(&joined, word, before);
    buffer_append(&joined, value, size);
    xalloc_string(&joined);
    return buffer_detach(&joined, &size);
}

int input_value_take(struct ctl *ctl, struct arguments *arguments, char **ret_word,
                     struct lbstate_error *error)
{
    size_t word = arguments->n_words;
    size_t before = 0;
    const char *key;
    char *value;
    size_t size;
    int rv = LBSTATE_OK;

    *ret_word = NULL;
    if ((arguments->verb->first_pair == 0 && !arguments->verb->two_words) ||
        ctl_is_terminal(ctl->in)) {
        return LBSTATE_OK;
    }
    rv = find(arguments, &word, &before, error);
    if (rv != LBSTATE_OK || word == arguments->n_words) {
        return rv;
    }
    rv = ctl_read_input(ctl, INPUT_VALUE_SIZE_MAX, &value, &size, error);
    if (rv != LBSTATE_OK) {
        return rv;
    }
    key = arguments->words[before == 0 ? word - 1 : word];
    if (strlen(value) != size || !utf8_valid(value, size)) {
        rv = client_fail(error, LBSTATE_INVALID, "Standard input isn't UTF-8 text");
    } else if (keeps_bytes(key, strcspn(key, "="))) {
        *ret_word = join(arguments->words[word], before, value, size);
    } else {
        const size_t start = text_mark_size(value, size);

        *ret_word = join(arguments->words[word], before, value + start,
                         size_of_value(value + start, size - start));
    }
    free(value);
    if (rv == LBSTATE_OK) {
        arguments->words[word] = *ret_word;
    }
    return rv;
}
