#include "api/records/explanation.h"

#include "api/problem.h"

#include <string.h>

static int keep(struct explainer *explainer, const char *text, size_t size, const char **ret_text,
                struct error *error)
{
    explainer->size += size;
    if (explainer->size > EXPLANATIONS_SIZE_MAX) {
        return error_set(error, ERROR_TOO_LARGE,
                         "The plan has more than %zu MiB: send fewer operations at a time",
                         EXPLANATIONS_SIZE_MAX >> 20);
    }
    *ret_text = arena_memdup(explainer->arena, text, size);
    return *ret_text == NULL ? error_no_memory(error) : ERROR_NONE;
}

/* As keep(), and closes TEXT. */
static int keep_buffer(struct explainer *explainer, struct buffer *text, const char **ret_text,
                       struct error *error)
{
    int rv = buffer_failed(text) ? error_no_memory(error)
                                 : keep(explainer, text->data, text->size, ret_text, error);

    buffer_close(text);
    return rv;
}

static int keep_record(struct explainer *explainer, const struct record_op *op,
                       const struct record_view *view, const char **ret_text, struct error *error)
{
    struct buffer text = {0};
    struct json_writer w;

    json_writer_init(&w, &text, false);
    record_op_write(&w, op, view);
    return keep_buffer(explainer, &text, ret_text, error);
}

static int keep_after(struct explainer *explainer, const struct record_op *op,
                      struct changes changes, struct store_tx *tx, const char **ret_text,
                      struct error *error)
{
    struct record_view view;
    struct change change;
    int rv;

    if (op->ref.backend == NULL && change_next(&changes, &change) && change.record[0] != '\0') {
        return keep(explainer, change.record, strlen(change.record), ret_text, error);
    }
    rv = record_op_find(op, tx, &view, error);
    return rv != ERROR_NONE ? rv : keep_record(explainer, op, &view, ret_text, error);
}

static int keep_warnings(struct explainer *explainer, const struct buffer *texts,
                         const char **ret_text, struct error *error)
{
    struct buffer text = {0};
    struct json_writer w;

    json_writer_init(&w, &text, false);
    json_write_array_begin(&w);
    for (size_t i = 0; i < texts->size; i += strlen(texts->data + i) + 1) {
        json_write_string(&w, texts->data + i);
    }
    json_write_array_end(&w);
    return keep_buffer(explainer, &text, ret_text, error);
}

int explain_success(struct explainer *explainer, const struct record_op *op,
                    const struct record_view *before, struct changes changes,
                    const struct warnings *warnings, struct store_tx *tx,
                    struct explanation *explanation, struct error *error)
{
    int rv = buffer_failed(&warnings->texts) ? error_no_memory(error) : ERROR_NONE;

    if (rv == ERROR_NONE && warnings->texts.size > 0) {
        rv = keep_warnings(explainer, &warnings->texts, &explanation->warnings, error);
    }
    if (rv == ERROR_NONE && changes.size > 0 && before != NULL) {
        rv = keep_record(explainer, op, before, &explanation->before, error);
    }
    if (rv == ERROR_NONE && changes.size > 0 && op->type != RECORD_OP_DELETE &&
        !(explainer->omits_after && record_kind_is_frontend(op->collection->kind))) {
        rv = keep_after(explainer, op, changes, tx, &explanation->after, error);
    }
    return rv;
}

int explain_refusal(struct explainer *explainer, const struct error *refusal,
                    struct explanation *explanation, struct error *error)
{
    struct buffer text = {0};

    problem_write(&text, (unsigned)error_http_status(refusal->code), refusal->message,
                  refusal->field);
    if (!buffer_failed(&text)) {
        text.size--; /* The line feed. */
    }
    return keep_buffer(explainer, &text, &explanation->problem, error);
}

static void write_member(struct json_writer *w, const char *key, const char *text)
{
    if (text != NULL) {
        json_write_key(w, key);
        json_write_raw(w, text, strlen(text));
    }
}

void explanation_write(struct json_writer *w, const struct explanation *explanation)
{
    json_write_integer_member(w, "revision", explanation->revision);
    write_member(w, "before", explanation->before);
    write_member(w, "after", explanation->after);
    write_member(w, "warnings", explanation->warnings);
    write_member(w, "error", explanation->problem);
}
