/* lbctl export: writes all records in the format that `lbctl import` reads. */
#include "base/buffer.h"
#include "base/json_skip.h"
#include "base/xalloc.h"
#include "client/path.h"
#include "client/stream.h"
#include "ctl/args.h"
#include "ctl/commands/record.h"
#include "ctl/files/export_file.h"
#include "ctl/files/export_yaml.h"
#include "ctl/io/format.h"

#include <errno.h>
#include <string.h>

#define TEXT_SIZE 32

/* Finds the document in the response, whose bytes come in pieces. It holds none of them. */
struct scan {
    bool is_complete; /* The document has ended. */
    bool has_server;  /* The document has "changed_at", a member of "server". */
    char changed_at[TEXT_SIZE];

    struct json_skip skip; /* Its depth counts the envelope. */
    bool in_document;
    char text[TEXT_SIZE]; /* The beginning of the last string. */
    size_t text_size;
    char key[TEXT_SIZE]; /* Of the value that comes next; else "". */
};

struct download {
    struct scan scan;
    FILE *out;          /* NULL: the document goes to TEXT. */
    struct buffer text; /* For a terminal. */
    int write_errno;    /* Not 0: a write has failed, and has ended the transfer. */
};

static void scan_string(struct scan *scan, char c)
{
    if (scan->skip.in_string) {
        if (scan->text_size < sizeof scan->text - 1) {
            scan->text[scan->text_size++] = c;
        }
        return;
    }
    scan->text[scan->text_size] = '\0';
    if (strcmp(scan->key, "changed_at") == 0) {
        scan->has_server = true;
        memcpy(scan->changed_at, scan->text, sizeof scan->changed_at);
    }
}

static void scan_structure(struct scan *scan, char c)
{
    if (c == '"') {
        scan->text_size = 0;
    } else if (c == ':') {
        memcpy(scan->key, scan->text, sizeof scan->key);
    } else if (c == ',') {
        scan->key[0] = '\0';
    } else if (c == '{' || c == '[') {
        scan->in_document |=
            c == '{' && scan->skip.depth == 2 && strcmp(scan->key, "metadata") == 0;
        scan->key[0] = '\0';
    } else if (c == '}' || c == ']') {
        scan->is_complete = scan->in_document && scan->skip.depth == 1;
    }
}

/* Scans the next SIZE BYTES. Returns how many of them belong to the document, and sets *RET_START to
 * the first of these. */
static size_t scan_piece(struct scan *scan, const char *bytes, size_t size, const char **ret_start)
{
    size_t start = 0;
    size_t end = 0;

    while (end < size && !scan->is_complete) {
        bool was_in_string = scan->skip.in_string;
        char c = bytes[end++];

        json_skip_byte(&scan->skip, c);
        if (was_in_string) {
            scan_string(scan, c);
        } else {
            scan_structure(scan, c);
        }
        if (!scan->in_document) {
            start = end;
        }
    }
    *ret_start = bytes + start;
    return end - start;
}

/* Suggests --local for errors that it helps with: there is no majority, or a timeout, which may
 * have that reason. Other errors, such as "Too many connections", would also affect --local. */
static void suggest_local(struct ctl *ctl, struct lbstate_error *error)
{
    size_t size = strlen(error->message);
    const char *hint = "";

    if (error->code == LBSTATE_TIMEOUT) {
        hint = ". If the cluster has no leader, use --local to save this member's own copy";
    } else if (error->http_status == 503 && record_can_read(ctl, true)) {
        hint = ". Use --local to save this member's own copy";
    }
    snprintf(error->message + size, sizeof error->message - size, "%s", hint);
}

static bool take(void *data, const char *bytes, size_t size)
{
    struct download *d = data;
    const char *start;
    size_t n = scan_piece(&d->scan, bytes, size, &start);

    if (d->out == NULL) {
        buffer_append(&d->text, start, n);
        d->write_errno = buffer_failed(&d->text) ? ENOMEM : 0;
    } else if (fwrite(start, 1, n, d->out) != n) {
        d->write_errno = errno;
    }
    return d->write_errno == 0;
}

static int download(struct ctl *ctl, struct download *d, struct lbstate_error *error)
{
    const bool local = ctl->arguments->values[OPTION_LOCAL] != NULL;
    struct buffer path = {0};
    int rv;

    buffer_append_string(&path, "/internal/export");
    path_add_query(&path, "consistency", local ? "local" : NULL);
    path_add_query(&path, "only-project", ctl->arguments->values[OPTION_PROJECT]);
    rv = client_stream(ctl->client, xalloc_string(&path), take, d, error);
    buffer_close(&path);
    if (rv != LBSTATE_OK && !local) {
        suggest_local(ctl, error);
    }
    if (rv == LBSTATE_OK && !d->scan.is_complete) {
        return client_fail(error, LBSTATE_PROTOCOL, "The answer isn't a complete export");
    }
    if (rv == LBSTATE_OK && d->out != NULL && fputc('\n', d->out) == EOF) {
        d->write_errno = errno;
    }
    return rv;
}

/* Writes to d->out, through a temporary file with the export. */
static int download_as_yaml(struct ctl *ctl, struct download *d, struct lbstate_error *error)
{
    FILE *out = d->out;
    FILE *export = tmpfile();
    int rv = LBSTATE_OK;

    if (export != NULL) {
        d->out = export;
        rv = download(ctl, d, error);
        d->out = out;
    }
    if (export == NULL || d->write_errno != 0 ||
        (rv == LBSTATE_OK && fseek(export, 0, SEEK_SET) != 0)) {
        rv = client_fail(error, LBSTATE_REFUSED, "Can't write a temporary file: %s",
                         strerror(d->write_errno != 0 ? d->write_errno : errno));
        d->write_errno = 0;
    }
    if (rv == LBSTATE_OK) {
        rv = export_yaml_write(ctl, export, out, error);
    }
    if (rv == LBSTATE_OK && ferror(out)) {
        d->write_errno = errno != 0 ? errno : EIO;
    }
    if (export != NULL) {
        fclose(export);
    }
    return rv;
}

static bool is_saved_as_yaml(const struct arguments *arguments, const char *path)
{
    const char *suffix = strrchr(path, '.');

    if (arguments->format != FORMAT_DEFAULT) {
        return arguments->format == FORMAT_YAML;
    }
    return suffix != NULL && (strcmp(suffix, ".yaml") == 0 || strcmp(suffix, ".yml") == 0);
}

static void discard(void *file)
{
    export_file_close(file);
}

static int save(struct ctl *ctl, const char *path, struct download *d, struct lbstate_error *error)
{
    struct export_file file;
    int rv = export_file_open(&file, path, error);

    ctl->exit_hook = (struct ctl_exit_hook){discard, &file};
    if (rv == LBSTATE_OK) {
        d->out = file.out;
        rv = (is_saved_as_yaml(ctl->arguments, path) ? download_as_yaml : download)(ctl, d, error);
    }
    if (d->write_errno != 0) {
        errno = d->write_errno;
        rv = export_file_fail(&file, error);
    }
    if (rv == LBSTATE_OK) {
        rv = export_file_commit(&file, error);
    }
    ctl->exit_hook.run = NULL;
    export_file_close(&file);
    return rv;
}

/* A terminal gets escapes for the characters that would act on it. */
static int print(struct ctl *ctl, struct download *d, struct lbstate_error *error)
{
    struct lbstate_response response = {0};
    const bool is_yaml = ctl->arguments->format == FORMAT_YAML; /* It always has them. */
    json_t *records;
    int rv;

    d->out = !is_yaml && ctl_is_terminal(ctl->out) ? NULL : ctl->out;
    rv = is_yaml ? download_as_yaml(ctl, d, error) : download(ctl, d, error);
    if (d->write_errno != 0) {
        return client_fail(error, LBSTATE_PROTOCOL, "Can't write the output: %s",
                           strerror(d->write_errno));
    }
    if (rv != LBSTATE_OK || d->out != NULL) {
        return rv;
    }
    response.metadata = d->text.data;
    response.metadata_size = d->text.size;
    rv = record_decode(&response, JSON_OBJECT, &records, error);
    if (rv == LBSTATE_OK) {
        rv = format_json(ctl->out, records, error);
        json_decref(records);
    }
    return rv;
}

static void print_notes(const struct ctl *ctl, const struct scan *scan)
{
    const char *const *values = ctl->arguments->values;

    if (values[OPTION_PROJECT] != NULL && scan->has_server) {
        fprintf(ctl->err, "Warning: this version of lbstated ignores --project, so the export has "
                          "all projects\n");
    }
    if (values[OPTION_LOCAL] != NULL && values[OPTION_QUIET] == NULL) {
        fprintf(ctl->err,
                "Saved this member's own copy. Its newest change is from %s; later changes may "
                "be missing\n",
                scan->changed_at[0] != '\0' ? scan->changed_at : "an unknown time");
    }
}

int verb_export_records(struct ctl *ctl, struct lbstate_error *error)
{
    const char *path = arguments_word(ctl->arguments, 0);
    struct download d = {0};
    int rv;

    if (ctl->arguments->format != FORMAT_DEFAULT && ctl->arguments->format != FORMAT_JSON &&
        ctl->arguments->format != FORMAT_YAML) {
        return client_fail(error, LBSTATE_INVALID, "--format must be json or yaml");
    }
    rv =
        path == NULL || strcmp(path, "-") == 0 ? print(ctl, &d, error) : save(ctl, path, &d, error);
    if (rv == LBSTATE_OK) {
        print_notes(ctl, &d.scan);
    }
    buffer_close(&d.text);
    return rv;
}
