/* lbctl sql: SQL of an administrator, which bypasses the rules of records. */
#include "base/xalloc.h"
#include "client/stream.h"
#include "ctl/commands/record.h"
#include "ctl/io/text.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

/* The daemon refuses longer text. */
#define SQL_SIZE_MAX (256 * 1024)

/* The envelope before the text of a dump takes some 150 bytes. */
#define ENVELOPE_SIZE_MAX 4096

static int make_body(struct ctl *ctl, json_t **ret_body, struct lbstate_error *error)
{
    const char *word = ctl->arguments->words[0];
    char *text = NULL;
    size_t size = strlen(word);
    json_t *query;

    if (strcmp(word, "-") == 0) {
        int rv = ctl_read_input(ctl, SQL_SIZE_MAX, &text, &size, error);

        if (rv != LBSTATE_OK) {
            return rv;
        }
    }
    query = json_stringn(text != NULL ? text : word, size);
    free(text);
    if (query == NULL) {
        return client_fail(error, LBSTATE_INVALID, "The SQL isn't valid UTF-8");
    }
    *ret_body = xalloc_check(json_pack("{s:s, s:o}", "database", "global", "query", query));
    return LBSTATE_OK;
}

/* CSV has an empty text for NULL; the formats for people have the word NULL. */
static void append_value(const struct ctl *ctl, struct buffer *out, const json_t *value)
{
    switch (json_typeof(value)) {
    case JSON_NULL:
        buffer_append_string(out, ctl->arguments->format == FORMAT_CSV ? "" : "NULL");
        break;
    case JSON_STRING:
        buffer_append_string(out, json_string_value(value));
        break;
    case JSON_INTEGER:
        buffer_printf(out, "%" JSON_INTEGER_FORMAT, json_integer_value(value));
        break;
    case JSON_REAL:
        buffer_printf(out, "%.17g", json_real_value(value));
        break;
    default:
        buffer_append_string(out, json_is_true(value) ? "true" : "false");
        break;
    }
}

/* Adds ROW. TEXTS has a pointer, and CELLS a buffer, for each column. */
static void add_row(const struct ctl *ctl, struct table *table, const json_t *row,
                    const char **texts, struct buffer *cells)
{
    for (size_t i = 0; i < table->n_columns; i++) {
        buffer_reset(&cells[i]);
        append_value(ctl, &cells[i], json_array_get(row, i));
        texts[i] = xalloc_string(&cells[i]);
    }
    table_add(table, texts);
}

static bool is_select(const json_t *result)
{
    const json_t *columns = json_object_get(result, "columns");
    const json_t *rows = json_object_get(result, "rows");

    if (!json_is_array(columns) || !json_is_array(rows)) {
        return false;
    }
    for (size_t i = 0; i < json_array_size(columns); i++) {
        if (!json_is_string(json_array_get(columns, i))) {
            return false;
        }
    }
    for (size_t i = 0; i < json_array_size(rows); i++) {
        if (json_array_size(json_array_get(rows, i)) != json_array_size(columns)) {
            return false;
        }
    }
    return true;
}

static int print_rows(struct ctl *ctl, const json_t *result, struct lbstate_error *error)
{
    const json_t *columns = json_object_get(result, "columns");
    const json_t *rows = json_object_get(result, "rows");
    size_t n_columns = json_array_size(columns);
    const char **headers = xcalloc(n_columns, sizeof *headers);
    const char **texts = xcalloc(n_columns, sizeof *texts);
    struct buffer *cells = xcalloc(n_columns, sizeof *cells);
    struct table table;
    int rv;

    for (size_t i = 0; i < n_columns; i++) {
        headers[i] = json_string_value(json_array_get(columns, i));
    }
    format_table_init(ctl, &table, headers, n_columns);
    for (size_t i = 0; i < json_array_size(rows); i++) {
        add_row(ctl, &table, json_array_get(rows, i), texts, cells);
    }
    rv = format_table(ctl, &table, error);
    for (size_t i = 0; i < n_columns; i++) {
        buffer_close(&cells[i]);
    }
    free(cells);
    free(texts);
    free(headers);
    return rv;
}

static int print_result(struct ctl *ctl, const json_t *result, struct lbstate_error *error)
{
    if (!member_is(result, "type", "select")) {
        fprintf(ctl->out, "Rows affected: %" JSON_INTEGER_FORMAT "\n",
                member_integer(result, "rows_affected"));
        return LBSTATE_OK;
    }
    if (!is_select(result)) {
        return client_fail(error, LBSTATE_PROTOCOL, "The answer isn't the result of a query");
    }
    return print_rows(ctl, result, error);
}

static int print_results(struct ctl *ctl, const json_t *results, struct lbstate_error *error)
{
    size_t n = json_array_size(results);
    int rv = LBSTATE_OK;

    if (ctl->arguments->format == FORMAT_JSON) {
        return format_json(ctl->out, results, error);
    }
    if (ctl->arguments->format == FORMAT_YAML) {
        return format_yaml(ctl->out, results, error);
    }
    for (size_t i = 0; rv == LBSTATE_OK && i < n; i++) {
        if (n > 1) {
            fprintf(ctl->out, "=> Query %zu:\n\n", i);
        }
        rv = print_result(ctl, json_array_get(results, i), error);
        if (n > 1) {
            fputc('\n', ctl->out);
        }
    }
    return rv;
}

static int run_query(struct ctl *ctl, struct lbstate_error *error)
{
    struct lbstate_request request = {.method = "POST", .path = "/internal/sql"};
    json_t *answer;
    json_t *body = NULL;
    char *text;
    int rv = make_body(ctl, &body, error);

    if (rv != LBSTATE_OK) {
        return rv;
    }
    text = record_text(body);
    json_decref(body);
    request.body = text;
    rv = record_call(ctl, &request, &answer, error);
    free(text);
    if (rv == LBSTATE_UNKNOWN_OUTCOME && error->http_status == 0) {
        return client_fail(
            error, LBSTATE_UNKNOWN_OUTCOME,
            "No answer in time, or the connection broke. A query was stopped and changed nothing; "
            "to wait longer, use --timeout. Other statements may have been applied");
    }
    if (rv == LBSTATE_OK) {
        rv = print_results(ctl, json_object_get(answer, "Results"), error);
        json_decref(answer);
    }
    return rv;
}

/* A dump that is being received: {...,"metadata":{"text":"LINES"}}. Its last line, COMMIT, is only
 * printed when the answer is complete, so that a truncated dump never looks complete. */
struct dump {
    struct ctl *ctl;
    /* Bytes that weren't printed; once the string has begun, only its content. */
    struct buffer text;
    size_t n_scanned;                                 /* Bytes of TEXT. */
    size_t n_printable;                               /* Up to the start of the last whole line. */
    size_t n_lines;                                   /* Up to the end of the last whole line. */
    enum { BEFORE_TEXT, IN_TEXT, BEHIND_TEXT } place; /* The position of the scan. */
    struct lbstate_error error;
};

/* Appends lines with escapes for a terminal. */
static void append_for_people(struct buffer *out, const char *text, size_t size)
{
    while (size > 0) {
        const char *feed = memchr(text, '\n', size);
        size_t line_size = feed != NULL ? (size_t)(feed - text) : size;
        size_t taken = line_size + (feed != NULL);

        text_escape(out, text, line_size);
        buffer_append_char(out, '\n');
        text += taken;
        size -= taken;
    }
}

/* Decodes, prints and removes the first SIZE bytes of the text. */
static int print_text(struct dump *dump, size_t size)
{
    FILE *out = dump->ctl->out;
    struct buffer buffer = {0};
    json_t *text;

    buffer_append_char(&buffer, '"');
    buffer_append(&buffer, dump->text.data, size);
    buffer_append_char(&buffer, '"');
    xalloc_check_buffer(&buffer);
    text = json_loadb(buffer.data, buffer.size, JSON_DECODE_ANY | JSON_ALLOW_NUL, NULL);
    if (text == NULL) {
        buffer_close(&buffer);
        return client_fail(&dump->error, LBSTATE_PROTOCOL, "The answer isn't a dump");
    }
    buffer_reset(&buffer);
    if (ctl_is_terminal(out)) {
        append_for_people(&buffer, json_string_value(text), json_string_length(text));
        xalloc_check_buffer(&buffer);
        (void)fwrite(buffer.data, 1, buffer.size, out);
    } else {
        (void)fwrite(json_string_value(text), 1, json_string_length(text), out);
    }
    json_decref(text);
    buffer_close(&buffer);
    buffer_consume(&dump->text, size);
    dump->n_scanned -= size;
    dump->n_lines -= size;
    dump->n_printable = 0;
    if (ferror(out)) {
        return client_fail(&dump->error, LBSTATE_PROTOCOL, "Can't write the output: %s",
                           strerror(errno));
    }
    return LBSTATE_OK;
}

/* Finds the ends of lines, and the end of the string. */
static void scan_text(struct dump *dump)
{
    const struct buffer *text = &dump->text;

    while (dump->place == IN_TEXT && dump->n_scanned < text->size) {
        const char *next = text->data + dump->n_scanned;

        if (*next == '"') {
            dump->place = BEHIND_TEXT;
        } else if (*next != '\\') {
            dump->n_scanned++;
        } else if (dump->n_scanned + 1 == text->size) {
            break; /* The escape is incomplete. */
        } else {
            dump->n_scanned += 2;
            if (next[1] == 'n') {
                dump->n_printable = dump->n_lines;
                dump->n_lines = dump->n_scanned;
            }
        }
    }
}

static bool take_dump(void *data, const char *bytes, size_t size)
{
    static const char begin[] = "\"metadata\":{\"text\":\"";
    struct dump *dump = data;
    struct buffer *text = &dump->text;

    buffer_append(text, bytes, size);
    xalloc_check_buffer(text);
    if (dump->place == BEFORE_TEXT) {
        const char *found = memmem(text->data, text->size, begin, sizeof begin - 1);

        if (found == NULL) {
            return text->size < ENVELOPE_SIZE_MAX;
        }
        buffer_consume(text, (size_t)(found - text->data) + sizeof begin - 1);
        dump->place = IN_TEXT;
    }
    scan_text(dump);
    return dump->n_printable == 0 || print_text(dump, dump->n_printable) == LBSTATE_OK;
}

static int print_dump(struct ctl *ctl, const char *path, struct lbstate_error *error)
{
    struct dump dump = {.ctl = ctl};
    int rv = client_stream(ctl->client, path, take_dump, &dump, error);

    if (rv == LBSTATE_OK && dump.place != BEHIND_TEXT) {
        rv = client_fail(error, LBSTATE_PROTOCOL, "The answer isn't a dump");
    } else if (rv == LBSTATE_OK) {
        (void)print_text(&dump, dump.n_scanned);
    }
    buffer_close(&dump.text);
    if (dump.error.code != LBSTATE_OK) {
        *error = dump.error; /* The reason why the transfer was stopped. */
        rv = (int)error->code;
    }
    return rv;
}

static int run_dump(struct ctl *ctl, const char *path, struct lbstate_error *error)
{
    json_t *dump;
    int rv = format_record_check(ctl->arguments, error);

    if (rv != LBSTATE_OK) {
        return rv;
    }
    if (ctl->arguments->format == FORMAT_DEFAULT) {
        return print_dump(ctl, path, error);
    }
    rv = record_get(ctl, path, &dump, NULL, error);
    if (rv == LBSTATE_OK) {
        rv = format_record(ctl, dump, error);
        json_decref(dump);
    }
    return rv;
}

int verb_sql_run(struct ctl *ctl, struct lbstate_error *error)
{
    static const struct {
        const char *word;
        const char *path;
    } dumps[] = {
        {".dump", "/internal/sql?database=global"},
        {".schema", "/internal/sql?database=global&dump=1"},
        {".tables", "/internal/sql?database=global&dump=2"},
    };

    for (size_t i = 0; i < sizeof dumps / sizeof dumps[0]; i++) {
        if (strcmp(ctl->arguments->words[0], dumps[i].word) == 0) {
            return run_dump(ctl, dumps[i].path, error);
        }
    }
    return run_query(ctl, error);
}
