#include "ctl/io/reader_anchors.h"

#include "ctl/io/reader_token.h"
#include "ctl/io/xjson.h"

#include <assert.h>
#include <string.h>

/* About the memory of a member of a JSON object, without its key. */
#define NAME_OVERHEAD_SIZE 128

/* Begins a token in the tape. The text of a scalar follows. */
struct head {
    uint32_t type;
    /* Of the text of a scalar, or of the items and the end of a list or mapping. It is 0 for a list
     * or mapping that hasn't ended. */
    uint32_t size;
};

_Static_assert(sizeof(struct head) == ANCHORS_TOKEN_SIZE, "The limits count bytes of the tape");

void anchors_close(struct anchors *anchors)
{
    buffer_close(&anchors->tape);
    buffer_close(&anchors->text);
    json_decref(anchors->starts);
    *anchors = (struct anchors){0};
}

void anchors_begin_document(struct anchors *anchors)
{
    assert(anchors->n_open == 0 && !anchors_is_in_alias(anchors));
    buffer_reset(&anchors->tape);
    json_decref(anchors->starts);
    anchors->starts = NULL;
    anchors->names_size = 0;
}

static struct head read_head(const struct anchors *anchors, size_t offset)
{
    struct head head;

    memcpy(&head, anchors->tape.data + offset, sizeof head);
    return head;
}

static bool is_collection(uint32_t type)
{
    return type == TOKEN_LIST || type == TOKEN_MAPPING;
}

/* A name that is used again stands for its latest value. */
static void add_name(struct anchors *anchors, const char *name)
{
    if (anchors->starts == NULL) {
        anchors->starts = xalloc_check(json_object());
    }
    anchors->names_size += strlen(name) + NAME_OVERHEAD_SIZE;
    xjson_set_nocheck(anchors->starts, name, json_integer((json_int_t)anchors->tape.size));
}

static void end_collection(struct anchors *anchors)
{
    const size_t start = anchors->open[--anchors->n_open];
    struct head head = read_head(anchors, start);

    head.size = (uint32_t)(anchors->tape.size - start - sizeof head);
    memcpy(anchors->tape.data + start, &head, sizeof head);
}

int anchors_record(struct anchors *anchors, const struct source *source, const struct token *token,
                   const char *name, struct lbstate_error *error)
{
    const struct head head = {.type = token->type, .size = (uint32_t)token->size};
    const size_t start = anchors->tape.size;

    if (name == NULL && anchors->n_open == 0) {
        return LBSTATE_OK;
    }
    if (name != NULL) {
        add_name(anchors, name);
    }
    if (start + sizeof head + token->size + anchors->names_size > READER_ANCHORS_SIZE_MAX) {
        return source_fail(source, token->line, error,
                           "The values with anchors (&) have more than %zu MiB when their aliases "
                           "are expanded",
                           READER_ANCHORS_SIZE_MAX >> 20);
    }
    buffer_append(&anchors->tape, &head, sizeof head);
    buffer_append(&anchors->tape, token->text, token->size);
    xalloc_check_buffer(&anchors->tape);
    if (is_collection(head.type)) {
        assert(anchors->n_open <= READER_DEPTH_MAX);
        anchors->open[anchors->n_open++] = start;
    } else if (token->type == TOKEN_END) {
        end_collection(anchors);
    }
    return LBSTATE_OK;
}

int anchors_begin_alias(struct anchors *anchors, const struct source *source, const char *name,
                        size_t line, struct lbstate_error *error)
{
    const json_t *value = json_object_get(anchors->starts, name);
    const size_t start = (size_t)json_integer_value(value);
    struct head head;

    if (value == NULL) {
        return source_fail(source, line, error,
                           "The alias *%.80s has no anchor before it. An anchor ends with its "
                           "document (---), so write records that share it as one list",
                           name);
    }
    head = read_head(anchors, start);
    if (is_collection(head.type) && head.size == 0) {
        return source_fail(source, line, error, "The alias *%.80s is within its own value", name);
    }
    anchors->repeated_size += sizeof head + head.size;
    if (anchors->repeated_size > READER_ALIASES_SIZE_MAX) {
        return source_fail(
            source, line, error,
            "The aliases (*) of the file stand for more than %zu MiB. Split the file",
            READER_ALIASES_SIZE_MAX >> 20);
    }
    anchors->at = start;
    anchors->end = start + sizeof head + head.size;
    anchors->line = line;
    return LBSTATE_OK;
}

bool anchors_is_in_alias(const struct anchors *anchors)
{
    return anchors->at < anchors->end;
}

void anchors_repeat(struct anchors *anchors, struct token *ret_token)
{
    const struct head head = read_head(anchors, anchors->at);
    const size_t size = is_collection(head.type) ? 0 : head.size;

    assert(anchors_is_in_alias(anchors));
    buffer_reset(&anchors->text);
    buffer_append(&anchors->text, anchors->tape.data + anchors->at + sizeof head, size);
    anchors->at += sizeof head + size;
    *ret_token = (struct token){.type = (enum token_type)head.type,
                                .text = xalloc_string(&anchors->text),
                                .size = size,
                                .line = anchors->line};
}
