#include "ctl/commands/edit.h"

#include "base/xalloc.h"
#include "ctl/advice.h"
#include "ctl/commands/added_fields.h"
#include "ctl/commands/frontends/backend_state.h"
#include "ctl/commands/frontends/leased.h"
#include "ctl/commands/mention.h"
#include "ctl/commands/record_input.h"
#include "ctl/io/editor.h"
#include "ctl/io/text.h"
#include "ctl/io/xjson.h"
#include "ctl/io/yaml.h"

#include <arpa/inet.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* The record that an edit replaces. */
struct original {
    char *path;
    json_t *record; /* NULL: it wasn't read. */
    char *etag;
    bool is_v2;     /* The other members are those of /2.0. */
    bool was_shown; /* The user's text was made of RECORD. */
};

static void close_original(struct original *original)
{
    free(original->path);
    json_decref(original->record);
    free(original->etag);
}

/* An IPv6 address has many spellings. */
static bool is_same_name(const char *a, const char *b)
{
    struct in6_addr x;
    struct in6_addr y;

    return strcmp(a, b) == 0 || (inet_pton(AF_INET6, a, &x) == 1 &&
                                 inet_pton(AF_INET6, b, &y) == 1 && memcmp(&x, &y, sizeof x) == 0);
}

/* The user may have taken the wrong file. It is no error, because Incus allows it. */
static void warn_of_other_name(struct ctl *ctl, const struct input *input,
                               const struct file_kind *kind)
{
    const char *name = ctl->arguments->words[record_input_name_word(kind)];
    const char *other = json_string_value(json_object_get(input->json, kind->name_field));
    struct lbstate_error warning;

    if (other != NULL && other[0] != '\0' && !is_same_name(name, other)) {
        input_fail(input, kind->name_field, &warning,
                   "The input is for \"%.200s\", but the command changes \"%.200s\"", other, name);
        text_print_line(ctl->err, "Warning", warning.message);
    }
}

/* Returns the backends of LB whose names OTHER lacks, by name, for json_decref(). */
static json_t *new_backends_only_in(const json_t *lb, const json_t *other)
{
    const json_t *backends = json_object_get(lb, "backends");
    const json_t *others = json_object_get(other, "backends");
    json_t *only = xalloc_check(json_object());

    for (size_t i = 0; i < json_array_size(backends); i++) {
        json_t *backend = json_array_get(backends, i);

        xjson_set(only, member_text(backend, "name"), json_incref(backend));
    }
    for (size_t i = 0; i < json_array_size(others); i++) {
        json_object_del(only, member_text(json_array_get(others, i), "name"));
    }
    return only;
}

/* True: RECORD has a backend that BEFORE lacks, and gives it no weight, state or backup. */
static bool adds_plain_backend(const json_t *before, const json_t *record)
{
    json_t *added = new_backends_only_in(record, before);
    bool adds = false;

    for (void *i = json_object_iter(added); i != NULL; i = json_object_iter_next(added, i)) {
        adds |= !backend_state_has_field(json_object_iter_value(i));
    }
    json_decref(added);
    return adds;
}

/* Weights and states that the text lacks are kept by name. Adds the backends to LOST that have some,
 * and whose names RECORD replaces. */
static int find_lost_states(struct ctl *ctl, const json_t *before, const json_t *record,
                            struct mention *lost, struct lbstate_error *error)
{
    json_t *removed = new_backends_only_in(before, record);
    json_t *marked = NULL;
    int rv = json_object_size(removed) > 0 && adds_plain_backend(before, record)
                 ? backend_state_of_load_balancer(ctl, &marked, error)
                 : LBSTATE_OK;

    for (void *i = json_object_iter(marked); i != NULL; i = json_object_iter_next(marked, i)) {
        if (json_object_get(removed, json_object_iter_key(i)) != NULL && mention_add(lost)) {
            buffer_printf(&lost->text, "\"%s\"", json_object_iter_key(i));
            backend_state_append(&lost->text, " (", json_object_iter_value(i), ")");
        }
    }
    json_decref(marked);
    json_decref(removed);
    return rv;
}

/* A text may be older than a registration. Adds the backends with a lease that RECORD lacks to it and to
 * KEPT. */
static void keep_leased(const json_t *before, json_t *record, struct mention *kept)
{
    json_t *lacking = leased_new_index(before);

    leased_forget_named(lacking, record);
    leased_add(record, before, lacking);
    for (void *i = json_object_iter(lacking); i != NULL; i = json_object_iter_next(lacking, i)) {
        if (mention_add(kept)) {
            buffer_printf(&kept->text, "\"%s\"", json_object_iter_key(i));
        }
    }
    json_decref(lacking);
}

/* What the user has written. */
struct edit {
    const struct file_kind *kind;
    const char *path; /* Of the record, in either version of the API. */
    struct input input;
    json_t *record; /* Made of INPUT. */
};

/* If ORIGINAL wasn't read, it first gets that for the warnings. */
static int replace(struct ctl *ctl, const struct edit *edit, const struct original *original,
                   struct lbstate_error *error)
{
    const bool compares = edit->kind->is_in_network && advice_is_wanted(ctl);
    json_t *before = json_incref(original->record);
    json_t *record =
        original->is_v2 ? xalloc_check(json_deep_copy(edit->record)) : json_incref(edit->record);
    struct mention lost = {0};
    struct mention kept = {0};
    int rv = LBSTATE_OK;

    /* Unlike /1.0, /2.0 would reset what the text lacks. */
    if (original->is_v2) {
        json_t *marked = backend_state_new_marked(before);

        backend_state_copy(record, marked);
        json_decref(marked);
        added_fields_copy(record, before, edit->kind->fields);
    }
    if (original->is_v2 && !original->was_shown) {
        keep_leased(before, record, &kept);
    }
    if (compares && before == NULL) {
        rv = record_get(ctl, original->path, &before, NULL, error);
    }
    if (compares && rv == LBSTATE_OK) {
        rv = find_lost_states(ctl, before, record, &lost, error);
    }
    /* The PUT reports a refusal in its own words. */
    if (rv == LBSTATE_OK || rv == LBSTATE_REFUSED) {
        rv = record_input_send(ctl, &edit->input, edit->kind, "PUT", original->path, before, record,
                               original->etag, error);
    }
    if (rv == LBSTATE_OK) {
        mention_warn(ctl, &lost,
                     "A backend with a new name is active, has the weight 1 and is no backup, "
                     "unlike the former ",
                     ". `lbctl lb backend set` renames a backend without that loss");
        mention_warn(ctl, &kept, "These backends stay, because they have a lease: ",
                     ". `lbctl lb backend remove` removes one");
    }
    buffer_close(&kept.text);
    buffer_close(&lost.text);
    json_decref(record);
    json_decref(before);
    return rv;
}

/* A record_attempt. DATA is a struct edit. */
static int replace_in_v2(struct ctl *ctl, void *data, struct lbstate_error *error)
{
    const struct edit *edit = data;
    struct original original = {.path = xstrdup(edit->path), .is_v2 = true};
    int rv;

    record_path_to_v2(original.path);
    rv = record_get(ctl, original.path, &original.record, &original.etag, error);
    if (rv == LBSTATE_OK) {
        rv = replace(ctl, edit, &original, error);
    }
    close_original(&original);
    return rv;
}

/* /1.0 lacks some fields, and can't take a backend with a lease out of a port. */
static int choose_version(struct ctl *ctl, const struct edit *edit, const struct original *original,
                          bool *ret_needs_v2, struct lbstate_error *error)
{
    json_t *stored = NULL;
    int rv = LBSTATE_OK;

    *ret_needs_v2 = fields_need_v2(edit->record, edit->kind->fields);
    if (!*ret_needs_v2 && original->record == NULL &&
        edit->kind == &file_kinds[FILE_KIND_LOAD_BALANCER]) {
        rv = backend_state_get(ctl, &stored, NULL, error);
        *ret_needs_v2 = leased_has_any(stored);
    }
    json_decref(stored);
    return rv;
}

/* Reads FILE and sends the record. */
static int put(struct ctl *ctl, const struct original *original, const struct file_kind *kind,
               const char *file, struct lbstate_error *error)
{
    struct edit edit = {.kind = kind, .path = original->path};
    bool needs_v2 = false;
    int rv = record_input_read(ctl, file, kind, &edit.input, error);

    if (rv != LBSTATE_OK) {
        return rv;
    }
    if (edit.input.json == NULL) {
        return client_fail(error, LBSTATE_INVALID, RECORD_INPUT_EMPTY);
    }
    edit.record = record_input_body(&edit.input, kind);
    if (kind->name_field != NULL) {
        warn_of_other_name(ctl, &edit.input, kind);
    }
    rv = original->is_v2 ? LBSTATE_OK : choose_version(ctl, &edit, original, &needs_v2, error);
    if (rv == LBSTATE_OK) {
        rv = needs_v2 ? record_repeat(ctl, replace_in_v2, &edit, error)
                      : replace(ctl, &edit, original, error);
    }
    json_decref(edit.record);
    input_close(&edit.input);
    return rv;
}

/* Whether the user can correct the error in the editor. */
static bool is_curable(const struct lbstate_error *error)
{
    return error->code == LBSTATE_INVALID || error->code == LBSTATE_TOO_LARGE ||
           (error->code == LBSTATE_REFUSED && error->http_status == 400) ||
           (error->code == LBSTATE_REFUSED && error->http_status == 409);
}

/* Prints the error. Returns false if the user wants to stop. */
static bool ask(struct ctl *ctl, const struct lbstate_error *error)
{
    int c;

    text_print_line(ctl->err, "Config parsing error", error->message);
    fputs("Press enter to open the editor again or ctrl+c to abort change\n", ctl->err);
    fflush(ctl->err);
    do {
        c = getc(ctl->in);
    } while (c != '\n' && c != EOF);
    return c == '\n';
}

/* Runs the editor on FILE until the record was put, or the user stops. */
static int edit_file(struct ctl *ctl, const struct original *original, const struct file_kind *kind,
                     const char *file, const char *shown, struct lbstate_error *error)
{
    for (;;) {
        bool is_changed;
        int rv = editor_run(file, shown, &is_changed, error);

        if (rv != LBSTATE_OK) {
            return rv;
        }
        if (!is_changed) {
            fputs("Nothing was changed\n", ctl->err);
            return LBSTATE_OK;
        }
        rv = put(ctl, original, kind, file, error);
        if (rv == LBSTATE_OK || !is_curable(error) || !ask(ctl, error)) {
            return rv;
        }
    }
}

/* After a failure the file stays, because it has the user's text. */
static int end_file(const char *file, int rv, struct lbstate_error *error)
{
    struct lbstate_error why = *error;

    if (rv == LBSTATE_OK) {
        unlink(file);
        return rv;
    }
    if (why.code == LBSTATE_REFUSED && why.http_status == 412) {
        snprintf(why.message, sizeof why.message,
                 "Another client changed the record in the meantime. Edit it again");
        error->http_status = 0; /* The message is complete: no hint is needed. */
    }
    snprintf(error->message, sizeof error->message, "%.800s%s Your text is in %.200s", why.message,
             text_full_stop(why.message), file);
    return rv;
}

/* Reads ORIGINAL, which has its path in /1.0. A record with fields that only /2.0 has comes from there
 * if that is served, because only that ETag changes with them. */
static int read_original(struct ctl *ctl, const struct file_kind *kind, struct original *original,
                         struct lbstate_error *error)
{
    int rv = LBSTATE_OK;

    if (kind == &file_kinds[FILE_KIND_LOAD_BALANCER] || fields_have_added(kind->fields)) {
        char *path = xstrdup(original->path);

        record_path_to_v2(path);
        rv = record_get_v2(ctl, NULL, path, &original->record, &original->etag, error);
        free(path);
    }
    if (rv != LBSTATE_OK) {
        return rv;
    }
    if (original->record == NULL) {
        return record_get(ctl, original->path, &original->record, &original->etag, error);
    }
    json_object_del(original->record, "revision");
    json_object_del(original->record, "owner");
    backend_state_add_defaults(original->record);
    original->is_v2 = true;
    original->was_shown = true;
    record_path_to_v2(original->path);
    return LBSTATE_OK;
}

struct text_file {
    FILE *err;
    char path[EDITOR_PATH_SIZE];
};

static void name_file(void *data)
{
    const struct text_file *file = data;

    fprintf(file->err, "Your text is in %s\n", file->path);
}

static int edit_on_terminal(struct ctl *ctl, struct original *original,
                            const struct file_kind *kind, const char *notes,
                            struct lbstate_error *error)
{
    struct text_file file = {.err = ctl->err};
    struct buffer text = {0};
    int rv = read_original(ctl, kind, original, error);

    if (rv != LBSTATE_OK) {
        return rv;
    }
    fields_keep(original->record, kind->fields);
    buffer_append_string(&text, notes);
    buffer_append_char(&text, '\n');
    yaml_write(&text, original->record);
    rv = editor_file(xalloc_string(&text), text.size, file.path, error);
    if (rv == LBSTATE_OK) {
        ctl->exit_hook = (struct ctl_exit_hook){name_file, &file};
        rv = edit_file(ctl, original, kind, file.path, text.data, error);
        ctl->exit_hook.run = NULL;
        rv = end_file(file.path, rv, error);
    }
    buffer_close(&text);
    return rv;
}

int edit_record(struct ctl *ctl, record_path make_path, const struct file_kind *kind,
                const char *notes, struct lbstate_error *error)
{
    struct original original = {0};
    int rv = make_path(ctl, &original.path, error);

    if (rv == LBSTATE_OK) {
        rv = ctl_is_terminal(ctl->in) ? edit_on_terminal(ctl, &original, kind, notes, error)
                                      : put(ctl, &original, kind, "-", error);
    }
    close_original(&original);
    return rv;
}
