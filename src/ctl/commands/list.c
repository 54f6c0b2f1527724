#include "ctl/commands/list.h"

#include "base/xalloc.h"
#include "ctl/commands/record.h"
#include "ctl/io/xjson.h"

#include <string.h>

/* In --columns, which may repeat a column. */
#define COLUMNS_MAX 64

/* Of parentheses in default columns. */
#define DEPTH_MAX 2

struct selection {
    const struct list_column *columns[COLUMNS_MAX];
    const char *headers[COLUMNS_MAX];
    size_t n_columns;
};

static const struct list_column *find(const struct list_column *columns, char letter)
{
    while (columns->letter != '\0' && columns->letter != letter) {
        columns++;
    }
    return columns->letter != '\0' ? columns : NULL;
}

/* Parses letters, with optional single commas between them. */
static int select_columns(const struct list_column *columns, const char *letters,
                          struct selection *ret_selection, struct lbstate_error *error)
{
    bool may_end = false;

    ret_selection->n_columns = 0;
    for (const char *p = letters; *p != '\0'; p++) {
        const struct list_column *column;

        if (*p == ',' && may_end) {
            may_end = false;
            continue;
        }
        column = find(columns, *p);
        if (column == NULL || ret_selection->n_columns == COLUMNS_MAX) {
            may_end = false;
            break;
        }
        ret_selection->headers[ret_selection->n_columns] = column->header;
        ret_selection->columns[ret_selection->n_columns++] = column;
        may_end = true;
    }
    if (!may_end) {
        char known[COLUMNS_MAX + 1];
        size_t n = 0;

        while (columns[n].letter != '\0' && n < COLUMNS_MAX) {
            known[n] = columns[n].letter;
            n++;
        }
        known[n] = '\0';
        return client_fail(error, LBSTATE_INVALID,
                           "--columns must be 1 to %d of the letters %s, not \"%s\"", COLUMNS_MAX,
                           known, letters);
    }
    return LBSTATE_OK;
}

static void add_row(struct table *table, const struct selection *selection, const json_t *record)
{
    struct buffer cells[COLUMNS_MAX] = {{0}};
    const char *texts[COLUMNS_MAX];

    for (size_t i = 0; i < selection->n_columns; i++) {
        selection->columns[i]->write(&cells[i], record);
        texts[i] = xalloc_string(&cells[i]);
    }
    table_add(table, texts);
    for (size_t i = 0; i < selection->n_columns; i++) {
        buffer_close(&cells[i]);
    }
}

/* Fills TABLE with the records of SOURCE, for table_close() or format_table(). */
static int fill(const struct ctl *ctl, const struct list_source *source,
                const struct selection *selection, struct table *table, struct lbstate_error *error)
{
    json_t *record;
    int rv;

    format_table_init(ctl, table, selection->headers, selection->n_columns);
    source->rewind(source->data);
    while ((rv = source->next(source->data, &record, error)) == LBSTATE_OK && record != NULL) {
        add_row(table, selection, record);
        json_decref(record);
    }
    if (rv != LBSTATE_OK) {
        table_close(table);
    }
    return rv;
}

/* Closes TABLE, and fills it anew with the columns of LETTERS. */
static int refill(const struct ctl *ctl, const struct list_source *source,
                  const struct list_column *columns, const char *letters,
                  struct selection *selection, struct table *table, struct lbstate_error *error)
{
    int rv = select_columns(columns, letters, selection, error);

    table_close(table);
    return rv == LBSTATE_OK ? fill(ctl, source, selection, table, error) : rv;
}

bool list_is_grid(const struct ctl *ctl)
{
    return ctl->arguments->format == FORMAT_DEFAULT || ctl->arguments->format == FORMAT_TABLE;
}

bool list_is_csv(const struct ctl *ctl)
{
    return ctl->arguments->format == FORMAT_CSV;
}

bool list_is_default_csv(const struct ctl *ctl)
{
    return list_is_csv(ctl) && ctl->arguments->values[OPTION_COLUMNS] == NULL;
}

bool list_has_columns(const struct ctl *ctl)
{
    return ctl->arguments->format != FORMAT_JSON && ctl->arguments->format != FORMAT_YAML;
}

int list_check(struct ctl *ctl, const struct list_column *columns, struct lbstate_error *error)
{
    const char *letters = ctl->arguments->values[OPTION_COLUMNS];
    struct selection selection;

    return letters != NULL ? select_columns(columns, letters, &selection, error) : LBSTATE_OK;
}

/* Returns the letters of DEFAULTS, except those in more than DEPTH_MAX parentheses. */
static const char *choose_letters(const char *defaults, int depth_max,
                                  char letters[COLUMNS_MAX + 1])
{
    int depth = 0;
    size_t n = 0;

    for (const char *p = defaults; *p != '\0' && n < COLUMNS_MAX; p++) {
        if (*p == '(' || *p == ')') {
            depth += *p == '(' ? 1 : -1;
        } else if (depth <= depth_max) {
            letters[n++] = *p;
        }
    }
    letters[n] = '\0';
    return letters;
}

int list_print_source(struct ctl *ctl, const struct list_source *source,
                      const struct list_column *columns, const char *defaults,
                      struct lbstate_error *error)
{
    const char *wanted = ctl->arguments->values[OPTION_COLUMNS];
    char letters[COLUMNS_MAX + 1];
    struct selection selection;
    struct table table;
    int rv = select_columns(columns,
                            wanted != NULL ? wanted : choose_letters(defaults, DEPTH_MAX, letters),
                            &selection, error);

    if (rv == LBSTATE_OK && !list_has_columns(ctl)) {
        source->rewind(source->data);
        return format_list(ctl, source->next, source->data, error);
    }
    if (rv == LBSTATE_OK) {
        rv = fill(ctl, source, &selection, &table, error);
    }
    for (int depth = DEPTH_MAX - 1;
         depth >= 0 && rv == LBSTATE_OK && wanted == NULL && !table_fits(&table); depth--) {
        rv = refill(ctl, source, columns, choose_letters(defaults, depth, letters), &selection,
                    &table, error);
    }
    if (rv == LBSTATE_OK && wanted == NULL && table_is_turned(&table)) {
        rv = refill(ctl, source, columns, choose_letters(defaults, DEPTH_MAX, letters), &selection,
                    &table, error);
    }
    return rv == LBSTATE_OK ? format_table(ctl, &table, error) : rv;
}

struct array_cursor {
    const json_t *records;
    size_t index; /* Of the next record. */
};

static void rewind_array(void *data)
{
    struct array_cursor *cursor = data;

    cursor->index = 0;
}

static int next_of_array(void *data, json_t **ret_record, struct lbstate_error *error)
{
    struct array_cursor *cursor = data;

    (void)error;
    *ret_record = json_incref(json_array_get(cursor->records, cursor->index++));
    return LBSTATE_OK;
}

int list_print(struct ctl *ctl, const json_t *records, const struct list_column *columns,
               const char *defaults, struct lbstate_error *error)
{
    struct array_cursor cursor = {.records = records};
    const struct list_source source = {rewind_array, next_of_array, &cursor};

    return list_print_source(ctl, &source, columns, defaults, error);
}

int list_show(struct ctl *ctl, const char *path, const struct list_column *columns,
              const char *defaults, struct lbstate_error *error)
{
    json_t *records;
    int rv = list_check(ctl, columns, error);

    if (rv == LBSTATE_OK) {
        rv = record_list(ctl, path, &records, error);
    }
    if (rv == LBSTATE_OK) {
        rv = list_print(ctl, records, columns, defaults, error);
        json_decref(records);
    }
    return rv;
}

void list_write_feature(struct buffer *out, const json_t *record, const char *key)
{
    buffer_append_string(out,
                         member_is_true(json_object_get(record, "config"), key) ? "YES" : "NO");
}

void list_write_texts(struct buffer *out, const json_t *record, const char *member)
{
    const json_t *texts = json_object_get(record, member);

    for (size_t i = 0; i < json_array_size(texts); i++) {
        const char *text = json_string_value(json_array_get(texts, i));

        buffer_printf(out, "%s%s", i > 0 ? " " : "", text != NULL ? text : "");
    }
}

void list_write_count(struct buffer *out, const json_t *record, const char *member)
{
    buffer_printf(out, "%zu", json_array_size(json_object_get(record, member)));
}

void list_count_word(json_t *counts, const char *word)
{
    xjson_set(counts, word, json_integer(member_integer(counts, word) + 1));
}

void list_write_words(struct buffer *out, json_t *counts)
{
    const char *before = "";

    for (void *i = json_object_iter(counts); i != NULL; i = json_object_iter_next(counts, i)) {
        if (json_object_size(counts) > 1) {
            buffer_printf(out, "%s%" JSON_INTEGER_FORMAT " ", before,
                          json_integer_value(json_object_iter_value(i)));
        }
        buffer_append_string(out, json_object_iter_key(i));
        before = ", ";
    }
}

void list_write_project(struct buffer *out, const json_t *record)
{
    buffer_append_string(out, member_text(record, "project"));
}

void list_write_network(struct buffer *out, const json_t *record)
{
    buffer_append_string(out, member_text(record, "network"));
}

void list_write_name(struct buffer *out, const json_t *record)
{
    buffer_append_string(out, member_text(record, "name"));
}

void list_write_description(struct buffer *out, const json_t *record)
{
    buffer_append_string(out, member_text(record, "description"));
}

void list_write_used_by(struct buffer *out, const json_t *record)
{
    list_write_count(out, record, "used_by");
}
