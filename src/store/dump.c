#include "store/dump.h"

#include "base/json_writer.h"
#include "base/utf8.h"
#include "db/copy.h"

#include <inttypes.h>
#include <math.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

/* Limit of tables, indexes, triggers and views together, and of the columns of a table. */
#define NAMES_MAX 100000

#define PIECE_SIZE ((size_t)64 * 1024)

struct dump {
    struct store_tx *tx;
    const struct store_dump_request *request;
    struct buffer text;   /* Whole lines that weren't passed on yet. */
    struct buffer json;   /* TEXT as a JSON string. */
    struct buffer prefix; /* "INSERT INTO ... VALUES(" of the current table. */
};

static int query(struct dump *d, const char *sql, size_t max_rows, struct arena *arena,
                 struct db_rows *ret_rows, struct error *error)
{
    return db_conn_query_sql(d->tx->db->conn, d->tx->db->context, sql, max_rows, arena, ret_rows,
                             error);
}

static int pass(struct dump *d, const char *json, size_t size, struct error *error)
{
    return d->request->document.take(d->request->document.data, d->tx->db->context, json, size,
                                     error);
}

/* Passes TEXT on as a part of the JSON string. */
static int pass_text(struct dump *d, struct error *error)
{
    struct json_writer w;

    buffer_reset(&d->json);
    json_writer_init(&w, &d->json, false);
    json_write_string_n(&w, d->text.data, d->text.size);
    if (buffer_failed(&d->text) || buffer_failed(&d->json)) {
        return error_no_memory(error);
    }
    buffer_reset(&d->text);
    return pass(d, d->json.data + 1, d->json.size - 2, error); /* Without the quotes. */
}

/* Appends TEXT in QUOTE characters; those inside TEXT are doubled. */
static void append_quoted(struct buffer *out, const char *text, size_t size, char quote)
{
    buffer_append_char(out, quote);
    for (size_t i = 0; i < size; i++) {
        if (text[i] == quote) {
            buffer_append_char(out, quote);
        }
        buffer_append_char(out, text[i]);
    }
    buffer_append_char(out, quote);
}

static void append_name(struct buffer *out, const char *name)
{
    append_quoted(out, name, strlen(name), '"');
}

static void append_hex(struct buffer *out, const char *data, size_t size)
{
    static const char digits[] = "0123456789ABCDEF";

    buffer_append_string(out, "X'");
    for (size_t i = 0; i < size; i++) {
        buffer_append_char(out, digits[(unsigned char)data[i] >> 4]);
        buffer_append_char(out, digits[(unsigned char)data[i] & 15]);
    }
    buffer_append_char(out, '\'');
}

/* True: as a literal, the text passes unchanged through JSON, files and the sqlite3 command, which
 * drops a carriage return at the end of a line. */
static bool is_plain(const char *text, size_t size)
{
    for (size_t i = 0; i < size; i++) {
        unsigned char c = (unsigned char)text[i];

        if ((c < 0x20 && c != '\n' && c != '\t') || c == 0x7f) {
            return false;
        }
    }
    return utf8_valid(text, size);
}

static void append_text(struct buffer *out, const char *text, size_t size)
{
    if (is_plain(text, size)) {
        append_quoted(out, text, size, '\'');
        return;
    }
    buffer_append_string(out, "CAST(");
    append_hex(out, text, size);
    buffer_append_string(out, " AS TEXT)");
}

/* Appends VALUE with a point or an exponent, so that SQLite doesn't read it as an integer. */
static void append_real(struct buffer *out, double value)
{
    char text[40];

    if (isinf(value)) {
        buffer_append_string(out, value > 0 ? "1e999" : "-1e999");
        return;
    }
    snprintf(text, sizeof text, "%.17g", value);
    buffer_append_string(out, text);
    if (strpbrk(text, ".e") == NULL) {
        buffer_append_string(out, ".0");
    }
}

static void append_value(struct buffer *out, const struct db_value *value, bool is_text)
{
    switch (value->type) {
    case DB_NULL:
        buffer_append_string(out, "NULL");
        break;
    case DB_INTEGER:
        buffer_printf(out, "%" PRId64, value->integer);
        break;
    case DB_FLOAT:
        append_real(out, value->real);
        break;
    case DB_TEXT:
    case DB_BLOB:
        if (is_text) {
            append_text(out, value->bytes.data, value->bytes.size);
        } else {
            append_hex(out, value->bytes.data, value->bytes.size);
        }
        break;
    }
}

/* Gets the columns that an INSERT sets: all except generated ones. */
static int get_columns(struct dump *d, const char *table, struct arena *arena,
                       struct db_rows *ret_columns, struct error *error)
{
    struct buffer sql = {0};
    int rv;

    buffer_append_string(&sql, "SELECT name FROM pragma_table_xinfo(");
    append_quoted(&sql, table, strlen(table), '\'');
    buffer_append_string(&sql, ") WHERE hidden = 0 ORDER BY cid");
    rv = buffer_string(&sql) == NULL ? error_no_memory(error)
                                     : query(d, sql.data, NAMES_MAX, arena, ret_columns, error);
    buffer_close(&sql);
    return rv;
}

/* Selects two values for each column: whether it is text, and the value. Texts are read as blobs,
 * because the engine ends a text at its first NUL. */
static void write_select(struct buffer *sql, const char *table, const struct db_rows *columns,
                         bool has_rowid)
{
    buffer_append_string(sql, "SELECT ");
    for (size_t i = 0; i < columns->n_rows; i++) {
        const char *name = columns->values[i].bytes.data;

        buffer_append_string(sql, i == 0 ? "typeof(" : ", typeof(");
        append_name(sql, name);
        buffer_append_string(sql, ") = 'text', CASE typeof(");
        append_name(sql, name);
        buffer_append_string(sql, ") WHEN 'text' THEN CAST(");
        append_name(sql, name);
        buffer_append_string(sql, " AS BLOB) ELSE ");
        append_name(sql, name);
        buffer_append_string(sql, " END");
    }
    buffer_append_string(sql, " FROM ");
    append_name(sql, table);
    if (has_rowid) {
        buffer_append_string(sql, " ORDER BY rowid");
    }
}

/* Called for each row of a table. */
static int take_row(void *data, const struct db_value *row, size_t n_columns, struct error *error)
{
    struct dump *d = data;

    buffer_append(&d->text, d->prefix.data, d->prefix.size);
    for (size_t i = 0; i < n_columns; i += 2) {
        buffer_append_string(&d->text, i == 0 ? "" : ",");
        append_value(&d->text, &row[i + 1], row[i].integer != 0);
    }
    buffer_append_string(&d->text, ");\n");
    return d->text.size < PIECE_SIZE ? ERROR_NONE : pass_text(d, error);
}

static void write_insert(struct buffer *insert, const char *table, const struct db_rows *columns)
{
    buffer_append_string(insert, "INSERT INTO ");
    append_name(insert, table);
    for (size_t i = 0; i < columns->n_rows; i++) {
        buffer_append_char(insert, i == 0 ? '(' : ',');
        append_name(insert, columns->values[i].bytes.data);
    }
    buffer_append_string(insert, ") VALUES(");
}

static int dump_rows(struct dump *d, const char *table, bool has_rowid, struct error *error)
{
    const struct db_copy_reader reader = {.data = d, .row = take_row};
    struct arena arena = {0};
    struct buffer select = {0};
    struct db_rows columns;
    int rv;

    rv = get_columns(d, table, &arena, &columns, error);
    if (rv == ERROR_NONE) {
        write_select(&select, table, &columns, has_rowid);
        buffer_reset(&d->prefix);
        write_insert(&d->prefix, table, &columns);
        rv = buffer_string(&select) == NULL || buffer_failed(&d->prefix)
                 ? error_no_memory(error)
                 : db_copy_each(d->tx->db->conn, d->tx->db->context, select.data, &reader, error);
    }
    buffer_close(&select);
    arena_close(&arena);
    return rv;
}

/* SQL may end in a comment, so the semicolon gets a line of its own. SQLite quotes the name of a
 * renamed table, which may exist already when the dump is read: like the sqlite3 command, this
 * function adds IF NOT EXISTS. */
static void write_schema(struct buffer *out, const char *sql)
{
    static const char quoted[] = "CREATE TABLE \"";
    const char *last_line = strrchr(sql, '\n');

    if (strncmp(sql, quoted, sizeof quoted - 1) == 0) {
        buffer_append_string(out, "CREATE TABLE IF NOT EXISTS ");
        sql += sizeof quoted - 2;
    }
    buffer_append_string(out, sql);
    buffer_append_string(out, strstr(last_line != NULL ? last_line : sql, "--") != NULL ? "\n;\n"
                                                                                        : ";\n");
}

/* Dumps the last ids of AUTOINCREMENT, so that no id is used twice. */
static int dump_sequences(struct dump *d, struct error *error)
{
    static const char exists[] = "SELECT 1 FROM sqlite_master WHERE name = 'sqlite_sequence'";
    struct arena arena = {0};
    struct db_rows rows;
    int rv = query(d, exists, 1, &arena, &rows, error);

    if (rv == ERROR_NONE && rows.n_rows > 0) {
        buffer_append_string(&d->text, "DELETE FROM sqlite_sequence;\n");
        rv = dump_rows(d, "sqlite_sequence", true, error);
    }
    arena_close(&arena);
    return rv;
}

/* The columns of objects_sql. */
enum { NAME, TYPE, SQL, IS_VIRTUAL, HAS_ROWID };

/* Ordered by creation, so a table comes before its triggers. The dump has a table's rows right
 * after the table, so that they fire no trigger. */
static const char objects_sql[] =
    "SELECT m.name, m.type, m.sql, coalesce(l.type IN ('virtual', 'shadow'), 0),"
    " coalesce(l.wr = 0, 0)"
    " FROM sqlite_master AS m LEFT JOIN pragma_table_list AS l"
    " ON m.type = 'table' AND l.schema = 'main' AND l.name = m.name"
    " WHERE lower(substr(m.name, 1, 7)) <> 'sqlite_' ORDER BY m.rowid";

static int dump_object(struct dump *d, enum store_dump_kind kind, const struct db_value *object,
                       struct error *error)
{
    const char *name = object[NAME].bytes.data;
    int rv = ERROR_NONE;

    if (kind == STORE_DUMP_NAMES) {
        buffer_append_string(&d->text, name);
        buffer_append_char(&d->text, '\n');
        return ERROR_NONE;
    }
    if (object[IS_VIRTUAL].integer != 0) {
        return error_set(error, ERROR_NOT_IMPLEMENTED, "\"%s\" is of a virtual table", name);
    }
    write_schema(&d->text, object[SQL].bytes.data);
    /* The change log would be larger than all records of most databases. The key is secret. */
    if (kind == STORE_DUMP_ALL && strcmp(object[TYPE].bytes.data, "table") == 0 &&
        strcmp(name, "store_changes") != 0 && strcmp(name, "store_https_key") != 0) {
        rv = dump_rows(d, name, object[HAS_ROWID].integer != 0, error);
    }
    return rv;
}

static int dump_all(struct dump *d, enum store_dump_kind kind, struct error *error)
{
    struct arena arena = {0};
    struct db_rows objects;
    int rv = query(d, objects_sql, NAMES_MAX, &arena, &objects, error);

    if (kind != STORE_DUMP_NAMES) {
        buffer_append_string(&d->text, "PRAGMA foreign_keys=OFF;\nBEGIN TRANSACTION;\n");
    }
    for (size_t i = 0; rv == ERROR_NONE && i < objects.n_rows; i++) {
        rv = dump_object(d, kind, &objects.values[i * objects.n_columns], error);
    }
    if (rv == ERROR_NONE && kind == STORE_DUMP_ALL) {
        rv = dump_sequences(d, error);
    }
    if (kind != STORE_DUMP_NAMES) {
        buffer_append_string(&d->text, "COMMIT;\n");
    }
    arena_close(&arena);
    return rv == ERROR_NONE ? pass_text(d, error) : rv;
}

int store_dump(struct store_request *request, struct store_tx *tx, struct error *error)
{
    static const char begin[] = "{\"text\":\"";
    static const char end[] = "\"}";
    struct dump d = {.tx = tx, .request = (const struct store_dump_request *)request};
    int rv = pass(&d, begin, sizeof begin - 1, error);

    if (rv == ERROR_NONE) {
        rv = dump_all(&d, d.request->kind, error);
    }
    if (rv == ERROR_NONE) {
        rv = pass(&d, end, sizeof end - 1, error);
    }
    if (rv != ERROR_NONE) {
        error_prefix(error, "Failed to dump the database: ");
    }
    buffer_close(&d.text);
    buffer_close(&d.json);
    buffer_close(&d.prefix);
    return rv;
}
