/* Tokens of YAML, from libyaml. */
#include "base/confusable.h"
#include "base/xalloc.h"
#include "ctl/io/reader_token.h"

#include <string.h>

/* Of a line that is searched for the cause of an error. */
#define LINE_SIZE 1024

/* A yaml_read_handler_t. */
static int read_text(void *data, unsigned char *buffer, size_t size, size_t *ret_size)
{
    struct yaml_tokens *tokens = data;
    struct source *source = tokens->source;

    if (source->at == source->end) {
        tokens->read_rv = source_fill(source, tokens->error);
        if (tokens->read_rv != LBSTATE_OK) {
            return 0;
        }
    }
    if (size > (size_t)(source->end - source->at)) {
        size = (size_t)(source->end - source->at);
    }
    memcpy(buffer, source->at, size);
    source->at += size;
    *ret_size = size;
    return 1;
}

/* Reads the text again up to the end of LINE, or up to the offset END, whichever is first. Returns
 * the number of that line, and its start in TEXT. The caller has an error to report already, so a
 * further one only leaves TEXT short. */
static size_t find_line(struct source *source, size_t line, size_t end, char text[LINE_SIZE])
{
    struct lbstate_error unwanted;
    bool ok = source_rewind(source, &unwanted) == LBSTATE_OK;
    size_t current = 1;
    size_t size = 0;

    for (size_t offset = 0; ok && offset < end; offset++) {
        char c;

        source->run_size = 0;
        if (source->at == source->end &&
            (source_fill(source, &unwanted) != LBSTATE_OK || source->at == source->end)) {
            break;
        }
        c = *source->at++;
        if (c == '\n' && current == line) {
            break;
        }
        if (c == '\n') {
            current++;
        } else if (current == line && size < LINE_SIZE - 1) {
            text[size++] = c;
        }
    }
    text[size] = '\0';
    return current;
}

/* libyaml names what it expected. This adds the usual causes, which a user can't see. */
static int fail_on_syntax(struct yaml_tokens *tokens, struct lbstate_error *error)
{
    const yaml_parser_t *parser = &tokens->parser;
    struct source *source = tokens->source;
    size_t line = parser->problem_mark.line + 1;
    size_t start = parser->context != NULL ? parser->context_mark.line + 1 : line;
    const size_t suspects[] = {line, line - 1, start};
    char context[96] = "";
    char text[LINE_SIZE];

    tokens->problem_line = line;
    find_line(source, line, SIZE_MAX, text);
    if (memchr(text, '\t', strspn(text, " \t-")) != NULL) {
        return source_fail(source, line, error,
                           "The line is indented with a tab. YAML allows only spaces");
    }
    if (strncmp(text, "```", 3) == 0) {
        return source_fail(source, line, error, "The line is a fence of Markdown. Remove it");
    }
    if (strstr(parser->problem, "Unicode character escape") != NULL) {
        return source_fail(source, line, error,
                           "YAML has no surrogate pairs. Write the character itself, or \\U and "
                           "eight digits");
    }
    if (parser->context != NULL) {
        snprintf(context, sizeof context, ", %s from line %zu", parser->context, start);
    }
    for (size_t i = 0; i < sizeof suspects / sizeof suspects[0]; i++) {
        const char *confusable;

        find_line(source, suspects[i], suspects[i] > 0 ? SIZE_MAX : 0, text);
        confusable = confusable_find(text, strlen(text));
        if (confusable != NULL) {
            return source_fail(source, line, error, "Invalid YAML: %s%s. Line %zu has %s",
                               parser->problem, context, suspects[i], confusable);
        }
    }
    return source_fail(source, line, error, "Invalid YAML: %s%s", parser->problem, context);
}

static int fail(struct yaml_tokens *tokens, struct lbstate_error *error)
{
    const yaml_parser_t *parser = &tokens->parser;
    char text[LINE_SIZE];

    if (tokens->read_rv != LBSTATE_OK) {
        return tokens->read_rv;
    }
    if (parser->error == YAML_MEMORY_ERROR || parser->problem == NULL) {
        xalloc_die();
    }
    if (parser->error != YAML_READER_ERROR) {
        return fail_on_syntax(tokens, error);
    }
    /* The text is valid UTF-8, so this is a character that YAML forbids. */
    return source_fail(
        tokens->source, find_line(tokens->source, SIZE_MAX, parser->problem_offset, text), error,
        "YAML can't contain the control character U+%04X", (unsigned)parser->problem_value);
}

/* Returns the anchor of EVENT, or the one that an alias names; NULL: there is none. */
static const char *anchor_of(const yaml_event_t *event)
{
    switch (event->type) {
    case YAML_ALIAS_EVENT:
        return (const char *)event->data.alias.anchor;
    case YAML_SCALAR_EVENT:
        return (const char *)event->data.scalar.anchor;
    case YAML_SEQUENCE_START_EVENT:
        return (const char *)event->data.sequence_start.anchor;
    case YAML_MAPPING_START_EVENT:
        return (const char *)event->data.mapping_start.anchor;
    default:
        return NULL;
    }
}

static bool has_tag(const yaml_event_t *event)
{
    switch (event->type) {
    case YAML_SCALAR_EVENT:
        /* yq writes merge keys as "!!merge <<". */
        return event->data.scalar.tag != NULL &&
               (strcmp((const char *)event->data.scalar.tag, "tag:yaml.org,2002:merge") != 0 ||
                strcmp((const char *)event->data.scalar.value, "<<") != 0);
    case YAML_SEQUENCE_START_EVENT:
        return event->data.sequence_start.tag != NULL;
    case YAML_MAPPING_START_EVENT:
        return event->data.mapping_start.tag != NULL;
    default:
        return false;
    }
}

static enum token_type scalar_type(const yaml_event_t *event)
{
    static const char *const nulls[] = {"", "~", "null", "Null", "NULL"};

    if (event->data.scalar.style != YAML_PLAIN_SCALAR_STYLE) {
        return TOKEN_QUOTED;
    }
    for (size_t i = 0; i < sizeof nulls / sizeof nulls[0]; i++) {
        if (strcmp((const char *)event->data.scalar.value, nulls[i]) == 0) {
            return TOKEN_NULL;
        }
    }
    return TOKEN_PLAIN;
}

/* Parses up to the next event that is a token or an alias. An empty document has none. */
static int next_event(struct yaml_tokens *tokens, struct lbstate_error *error)
{
    yaml_event_t *event = &tokens->event;
    bool is_root = false;

    for (;;) {
        yaml_event_delete(event);
        if (yaml_parser_parse(&tokens->parser, event) != 1) {
            return fail(tokens, error);
        }
        if (has_tag(event)) {
            return source_fail(tokens->source, event->start_mark.line + 1, error,
                               "Tags (!) aren't supported");
        }
        if (event->type == YAML_DOCUMENT_START_EVENT) {
            anchors_begin_document(&tokens->anchors);
            is_root = true;
        } else if (event->type == YAML_SCALAR_EVENT) {
            if (!is_root || event->data.scalar.length > 0 || scalar_type(event) != TOKEN_NULL) {
                return LBSTATE_OK;
            }
        } else if (event->type != YAML_STREAM_START_EVENT &&
                   event->type != YAML_DOCUMENT_END_EVENT) {
            return LBSTATE_OK;
        }
    }
}

/* Makes a token from the last event, which is no alias. */
static int make_token(const struct yaml_tokens *tokens, struct token *ret_token,
                      struct lbstate_error *error)
{
    const yaml_event_t *event = &tokens->event;
    struct token token = {.type = TOKEN_END, .text = "", .line = event->start_mark.line + 1};

    if (event->type == YAML_MAPPING_START_EVENT) {
        token.type = TOKEN_MAPPING;
    } else if (event->type == YAML_SEQUENCE_START_EVENT) {
        token.type = TOKEN_LIST;
    } else if (event->type == YAML_SCALAR_EVENT) {
        token.type = scalar_type(event);
        token.text = (const char *)event->data.scalar.value;
        token.size = event->data.scalar.length;
        if (strlen(token.text) != token.size) {
            return source_fail(tokens->source, token.line, error,
                               "Text can't contain a NUL character");
        }
    }
    *ret_token = token;
    return LBSTATE_OK;
}

/* Parses the next token, or the first one of an alias. *RET_ANCHOR is NULL if it has none. */
static int parse_token(struct yaml_tokens *tokens, struct token *ret_token, const char **ret_anchor,
                       struct lbstate_error *error)
{
    const yaml_event_t *event = &tokens->event;
    int rv = next_event(tokens, error);

    if (rv != LBSTATE_OK) {
        return rv;
    }
    if (event->type != YAML_ALIAS_EVENT) {
        *ret_anchor = anchor_of(event);
        return make_token(tokens, ret_token, error);
    }
    *ret_anchor = NULL;
    rv = anchors_begin_alias(&tokens->anchors, tokens->source, anchor_of(event),
                             event->start_mark.line + 1, error);
    if (rv == LBSTATE_OK) {
        anchors_repeat(&tokens->anchors, ret_token);
    }
    return rv;
}

/* To YAML, {a: 1,2} has the key "2", and {a:1} has the key "a:1", each with the value null. The
 * events are those of {"2": }, so only the state of the parser shows that there was no colon. */
static bool lacks_colon(const struct yaml_tokens *tokens, const struct token *token)
{
    return tokens->parser.state == YAML_PARSE_FLOW_MAPPING_EMPTY_VALUE_STATE &&
           token->type != TOKEN_LIST && token->type != TOKEN_MAPPING;
}

int yaml_tokens_next(struct yaml_tokens *tokens, struct source *source, struct token *ret_token,
                     struct lbstate_error *error)
{
    const char *anchor = NULL;
    struct token token = {.text = ""};
    int rv = LBSTATE_OK;

    if (!tokens->is_started) {
        if (yaml_parser_initialize(&tokens->parser) != 1) {
            xalloc_die();
        }
        yaml_parser_set_input(&tokens->parser, read_text, tokens);
        yaml_parser_set_encoding(&tokens->parser, YAML_UTF8_ENCODING);
        tokens->is_started = true;
    }
    tokens->source = source;
    tokens->error = error;
    if (anchors_is_in_alias(&tokens->anchors)) {
        anchors_repeat(&tokens->anchors, &token);
    } else {
        rv = parse_token(tokens, &token, &anchor, error);
    }
    if (rv != LBSTATE_OK) {
        return rv;
    }
    if (lacks_colon(tokens, &token)) {
        const char *confusable = confusable_find(token.text, token.size);

        return source_fail(source, token.line, error,
                           "\"%.80s\" is read as a key without a value. %s%s", token.text,
                           confusable != NULL ? "The line has " : READER_HINT_AT_QUOTES,
                           confusable != NULL ? confusable : "");
    }
    rv = anchors_record(&tokens->anchors, source, &token, anchor, error);
    if (rv == LBSTATE_OK) {
        *ret_token = token;
    }
    return rv;
}

void yaml_tokens_close(struct yaml_tokens *tokens)
{
    if (tokens->is_started) {
        yaml_event_delete(&tokens->event);
        yaml_parser_delete(&tokens->parser);
    }
    anchors_close(&tokens->anchors);
    *tokens = (struct yaml_tokens){0};
}
