/* Loads a dump into SQLite, with limits on what it may do. */
#include "ctl/files/import_dump.h"

#include "base/buffer.h"
#include "base/utf8.h"
#include "ctl/io/text.h"
#include "ctl/io/xjson.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

/* Larger than any value or statement of Incus, and than any body that lbstated accepts. */
#define VALUE_SIZE_MAX     (16 * 1024 * 1024)
#define STATEMENT_SIZE_MAX (32 * 1024 * 1024)
#define SCANS_MAX          16 /* Of one statement; see load(). */
#define DEPTH_MAX          10 /* For replace(replace('...', ...), ...). */

/* The temporary file is created only when the dump exceeds a cache of 8 MiB. */
#define SETTINGS "PRAGMA cache_size = -8192; PRAGMA journal_mode = OFF"

static bool is_one_of(const char *name, const char *const *names)
{
    for (; *names != NULL; names++) {
        if (name != NULL && strcasecmp(name, *names) == 0) {
            return true;
        }
    }
    return false;
}

/* SQLite needs the indexes that it creates for tables; others are ignored, because they would only
 * take time. */
static int authorize_index(const char *name)
{
    static const char own[] = "sqlite_autoindex_";

    return strncmp(name, own, sizeof own - 1) == 0 ? SQLITE_OK : SQLITE_IGNORE;
}

/* For sqlite3_set_authorizer(): decides what a dump may do. Triggers are ignored and views can't be
 * read, so only the dump's own INSERTs run. */
static int authorize(void *data, int action, const char *first, const char *second,
                     const char *database, const char *trigger)
{
    static const char *const functions[] = {"replace", "char", NULL};
    static const char *const pragmas[] = {"foreign_keys", NULL};
    static const char *const own_tables[] = {"sqlite_master", "sqlite_sequence", NULL};

    (void)data;
    (void)database;
    if (trigger != NULL) {
        return SQLITE_DENY;
    }
    switch (action) {
    case SQLITE_CREATE_TABLE:
    case SQLITE_CREATE_VIEW: /* A trigger is refused if what it belongs to isn't there. */
    case SQLITE_INSERT:
    case SQLITE_READ:
    case SQLITE_TRANSACTION:
        return SQLITE_OK;
    case SQLITE_CREATE_INDEX:
        return authorize_index(first);
    case SQLITE_CREATE_TRIGGER:
        return SQLITE_IGNORE;
    case SQLITE_UPDATE: /* SQLite itself does this to create a table. */
    case SQLITE_DELETE:
        return is_one_of(first, own_tables) ? SQLITE_OK : SQLITE_DENY;
    case SQLITE_FUNCTION:
        return is_one_of(second, functions) ? SQLITE_OK : SQLITE_DENY;
    case SQLITE_PRAGMA:
        return is_one_of(first, pragmas) ? SQLITE_OK : SQLITE_DENY;
    default:
        return SQLITE_DENY;
    }
}

/* Replaces each occurrence of MARK, which has two bytes, in TEXT by TO; returns their number. */
static size_t replace_marks(struct buffer *out, const char *text, size_t size, const char *mark,
                            char to)
{
    size_t n = 0;

    for (size_t i = 0; i < size; i++) {
        if (size - i >= 2 && memcmp(text + i, mark, 2) == 0) {
            buffer_append_char(out, to);
            i++;
            n++;
        } else {
            buffer_append_char(out, text[i]);
        }
    }
    return n;
}

/* Takes the place of SQLite's replace(), for the use in dumps: replaces a mark of two bytes by a
 * carriage return or a line feed. Notes texts that may differ from the original. */
static void sql_replace(sqlite3_context *context, int n_values, sqlite3_value **values)
{
    json_t *ambiguous = sqlite3_user_data(context);
    const char *text = (const char *)sqlite3_value_text(values[0]);
    const char *mark = (const char *)sqlite3_value_text(values[1]);
    const char *to = (const char *)sqlite3_value_text(values[2]);
    size_t size = (size_t)sqlite3_value_bytes(values[0]);
    struct buffer out = {0};
    bool unsure;

    (void)n_values;
    if (text == NULL || mark == NULL || to == NULL || strlen(mark) != 2 ||
        (strcmp(to, "\n") != 0 && strcmp(to, "\r") != 0)) {
        sqlite3_result_error(
            context, "replace() must replace two characters by a line end, as in a dump", -1);
        return;
    }
    unsure = json_object_getn(ambiguous, text, size) != NULL;
    unsure = replace_marks(&out, text, size, mark, to[0]) > 1 || unsure;
    xalloc_string(&out);
    /* Invalid UTF-8 can't be a key; it is refused later. */
    if (unsure && utf8_valid(out.data, out.size) &&
        json_object_setn_new(ambiguous, out.data, out.size, json_true()) != 0) {
        xalloc_die();
    }
    sqlite3_result_text64(context, out.data, out.size, SQLITE_TRANSIENT, SQLITE_UTF8);
    buffer_close(&out);
}

static int fail_sql(const char *file, const struct import_dump *dump, struct lbstate_error *error)
{
    if (sqlite3_errcode(dump->db) == SQLITE_NOMEM) {
        xalloc_die();
    }
    return client_fail(error, LBSTATE_REFUSED, "%s: %s", file, sqlite3_errmsg(dump->db));
}

static int harden(const char *file, struct import_dump *dump, struct lbstate_error *error)
{
    static const int off[] = {SQLITE_DBCONFIG_ENABLE_TRIGGER, SQLITE_DBCONFIG_ENABLE_VIEW,
                              SQLITE_DBCONFIG_ENABLE_FKEY, SQLITE_DBCONFIG_TRUSTED_SCHEMA,
                              SQLITE_DBCONFIG_ENABLE_LOAD_EXTENSION};
    sqlite3 *db = dump->db;

    for (size_t i = 0; i < sizeof off / sizeof off[0]; i++) {
        if (sqlite3_db_config(db, off[i], 0, NULL) != SQLITE_OK) {
            return fail_sql(file, dump, error);
        }
    }
    if (sqlite3_exec(db, SETTINGS, NULL, NULL, NULL) != SQLITE_OK ||
        sqlite3_db_config(db, SQLITE_DBCONFIG_DEFENSIVE, 1, NULL) != SQLITE_OK ||
        sqlite3_create_function(db, "replace", 3, SQLITE_UTF8, dump->ambiguous, sql_replace, NULL,
                                NULL) != SQLITE_OK ||
        sqlite3_set_authorizer(db, authorize, NULL) != SQLITE_OK) {
        return fail_sql(file, dump, error);
    }
    sqlite3_limit(db, SQLITE_LIMIT_LENGTH, VALUE_SIZE_MAX);
    sqlite3_limit(db, SQLITE_LIMIT_SQL_LENGTH, STATEMENT_SIZE_MAX);
    sqlite3_limit(db, SQLITE_LIMIT_EXPR_DEPTH, DEPTH_MAX);
    sqlite3_limit(db, SQLITE_LIMIT_ATTACHED, 0);
    sqlite3_limit(db, SQLITE_LIMIT_WORKER_THREADS, 0);
    return LBSTATE_OK;
}

static size_t count_lines(const char *text, const char *end)
{
    size_t n = 0;

    for (; text < end; text++) {
        n += *text == '\n';
    }
    return n;
}

/* Runs a statement, and sets *RET_REST to the text after it. */
static int run_one(sqlite3 *db, const char *sql, const char **ret_rest)
{
    sqlite3_stmt *stmt = NULL;
    int rv = sqlite3_prepare_v2(db, sql, -1, &stmt, ret_rest);

    if (rv == SQLITE_OK && stmt != NULL) {
        do {
            rv = sqlite3_step(stmt);
        } while (rv == SQLITE_ROW);
        rv = rv == SQLITE_DONE ? SQLITE_OK : rv;
    }
    if (sqlite3_finalize(stmt) != SQLITE_OK && rv == SQLITE_OK) {
        rv = SQLITE_ERROR;
    }
    return rv;
}

/* Runs the statements of TEXT, which begins in line *LINE, and moves *LINE to its end. */
static int run_all(const char *file, struct buffer *text, size_t *line, struct import_dump *dump,
                   struct lbstate_error *error)
{
    const char *rest = xalloc_string(text);

    rest += text_mark_size(text->data, text->size);
    while (*rest != '\0') {
        const char *sql = rest + strspn(rest, " \t\r\n");

        if (run_one(dump->db, sql, &rest) != SQLITE_OK) {
            if (sqlite3_errcode(dump->db) == SQLITE_NOMEM) {
                xalloc_die();
            }
            return client_fail(error, LBSTATE_REFUSED, "%s: line %zu: %s", file,
                               *line + count_lines(text->data, sql), sqlite3_errmsg(dump->db));
        }
    }
    *line += count_lines(text->data, rest);
    return LBSTATE_OK;
}

/* Appends the bytes of IN up to the next semicolon. Returns false at the end of IN, at a NUL, or if
 * TEXT is too long. */
static bool read_part(FILE *in, struct buffer *text)
{
    char bytes[4096];
    size_t size = 0;
    int c = 0;

    while (c != ';' && text->size <= 2 * STATEMENT_SIZE_MAX && !buffer_failed(text) &&
           (c = getc_unlocked(in)) != EOF && c != '\0') {
        bytes[size++] = (char)c;
        if (size == sizeof bytes) {
            buffer_append(text, bytes, size);
            size = 0;
        }
    }
    buffer_append(text, bytes, size);
    return c == ';';
}

static int check_end(const char *file, FILE *in, const struct buffer *text, size_t line,
                     struct lbstate_error *error)
{
    if (ferror(in)) {
        return client_fail(error, LBSTATE_REFUSED, "%s: %s", file, strerror(errno));
    }
    if (feof(in) || buffer_failed(text)) {
        return LBSTATE_OK;
    }
    return text->size > 2 * STATEMENT_SIZE_MAX
               ? client_fail(error, LBSTATE_REFUSED, "%s: line %zu: the statement is too long",
                             file, line)
               : client_fail(error, LBSTATE_REFUSED,
                             "%s contains a NUL byte, so it isn't a dump in UTF-8", file);
}

static int load(const char *file, FILE *in, struct import_dump *dump, struct lbstate_error *error)
{
    struct buffer text = {0};
    size_t n_scans = 0;
    size_t scanned_size = 0;
    size_t line = 1;
    int rv = LBSTATE_OK;

    while (rv == LBSTATE_OK && read_part(in, &text) && buffer_string(&text) != NULL) {
        /* Scanning the text at each semicolon within a string would take quadratic time. After
         * many scans, wait until it has grown by an eighth and seems to end with a row. */
        if (n_scans >= SCANS_MAX &&
            (text.size < scanned_size + scanned_size / 8 || text.data[text.size - 2] != ')')) {
            continue;
        }
        n_scans++;
        scanned_size = text.size;
        if (sqlite3_complete(text.data)) {
            rv = run_all(file, &text, &line, dump, error);
            buffer_reset(&text);
            n_scans = 0;
        }
    }
    if (rv == LBSTATE_OK) {
        rv = check_end(file, in, &text, line, error);
    }
    if (rv == LBSTATE_OK) {
        rv = run_all(file, &text, &line, dump, error);
    }
    buffer_close(&text);
    if (rv == LBSTATE_OK && sqlite3_get_autocommit(dump->db) == 0) {
        return client_fail(error, LBSTATE_REFUSED, "%s is incomplete: it ends before COMMIT", file);
    }
    return rv;
}

int import_dump_new(const char *file, FILE *in, struct import_dump **ret_dump,
                    struct lbstate_error *error)
{
    struct import_dump *dump = xcalloc(1, sizeof *dump);
    int rv;

    dump->ambiguous = xalloc_check(json_object());
    if (sqlite3_open("", &dump->db) != SQLITE_OK) {
        xalloc_die();
    }
    rv = harden(file, dump, error);
    if (rv == LBSTATE_OK) {
        rv = load(file, in, dump, error);
    }
    if (rv != LBSTATE_OK) {
        import_dump_free(dump);
        return rv;
    }
    /* From now on only lbctl's own queries run. */
    sqlite3_set_authorizer(dump->db, NULL, NULL);
    *ret_dump = dump;
    return LBSTATE_OK;
}

void import_dump_free(struct import_dump *dump)
{
    if (dump != NULL) {
        sqlite3_close(dump->db);
        json_decref(dump->ambiguous);
        free(dump);
    }
}

bool import_dump_is_ambiguous(const struct import_dump *dump, const char *text, size_t size)
{
    return json_object_getn(dump->ambiguous, text, size) != NULL;
}
