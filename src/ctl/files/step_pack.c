/* Moves the JSON of a step to a spool and back. A tree of jansson needs ten times the memory of its
 * text. */
#include "base/json_tree.h"
#include "base/xalloc.h"
#include "client/call.h"
#include "ctl/files/step.h"
#include "ctl/io/reader_lines.h"

#include <assert.h>

/* VALUE may be NULL, which gives an empty span. */
static void pack_value(struct spool *spool, json_t *value, struct spool_span *ret_span)
{
    struct buffer text = {0};
    struct json_writer w;

    if (value != NULL) {
        json_writer_init(&w, &text, false);
        json_write_tree(&w, value);
    }
    xalloc_check_buffer(&text);
    *ret_span = spool_add(spool, text.data, text.size);
    buffer_close(&text);
}

int step_pack(struct step *step, struct spool *spool, struct lbstate_error *error)
{
    const struct input_lines *lines = step->input.lines;

    assert(step->spool == NULL && step->action == STEP_UNCHECKED);
    if (!file_kinds[step->kind].is_in_network) {
        return LBSTATE_OK;
    }
    pack_value(spool, step->input.json, &step->packed.record);
    step->packed.lines = spool_add(spool, lines, lines != NULL ? lines->size : 0);
    step->spool = spool;
    step_unload(step);
    return spool_check(spool, error);
}

int step_pack_result(struct step *step, struct lbstate_error *error)
{
    if (step->spool == NULL) {
        return LBSTATE_OK;
    }
    pack_value(step->spool, step->before, &step->packed.before);
    pack_value(step->spool, step->after, &step->packed.after);
    step_unload(step);
    return spool_check(step->spool, error);
}

/* Leaves TEXT for buffer_close(), also after an error. */
static int load_text(struct spool *spool, struct spool_span span, struct buffer *text,
                     struct lbstate_error *error)
{
    spool_read(spool, span, text);
    xalloc_check_buffer(text);
    return spool_check(spool, error);
}

static int load_value(struct spool *spool, struct spool_span span, json_t **ret_value,
                      struct lbstate_error *error)
{
    struct buffer text = {0};
    int rv = load_text(spool, span, &text, error);

    assert(*ret_value == NULL);
    if (rv == LBSTATE_OK && text.size > 0) {
        rv = client_parse(text.data, text.size, ret_value, error);
    }
    buffer_close(&text);
    return rv;
}

int step_load(struct step *step, struct lbstate_error *error)
{
    struct buffer lines = {0};
    int rv;

    if (step->spool == NULL) {
        return LBSTATE_OK;
    }
    rv = load_text(step->spool, step->packed.lines, &lines, error);
    if (rv == LBSTATE_OK && lines.size > 0) {
        step->input.lines = (void *)buffer_detach(&lines, &(size_t){0});
    }
    buffer_close(&lines);
    if (rv == LBSTATE_OK) {
        rv = load_value(step->spool, step->packed.record, &step->input.json, error);
    }
    if (rv == LBSTATE_OK) {
        rv = load_value(step->spool, step->packed.before, &step->before, error);
    }
    if (rv == LBSTATE_OK) {
        rv = load_value(step->spool, step->packed.after, &step->after, error);
    }
    if (rv != LBSTATE_OK) {
        step_unload(step);
    }
    return rv;
}

void step_unload(struct step *step)
{
    const struct input place = {.file = step->input.file, .line = step->input.line};

    if (step->spool != NULL) {
        input_close(&step->input);
        step->input = place;
        json_decref(step->before);
        json_decref(step->after);
        step->before = step->after = NULL;
    }
}
