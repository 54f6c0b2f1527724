/* Prints the faults, the plan and the result of lbctl apply. */
#include "ctl/files/apply.h"

#include "base/record_diff.h"
#include "ctl/advice.h"
#include "ctl/commands/frontends/leased.h"
#include "ctl/io/field_changes.h"
#include "ctl/io/format.h"
#include "ctl/io/text.h"
#include "ctl/io/xjson.h"

#include <stdarg.h>
#include <string.h>

static const struct {
    char sign;
    const char *verb;
    const char *done;
} actions[] = {
    [STEP_CREATES] = {'+', "create", "created"},
    [STEP_UPDATES] = {'~', "update", "updated"},
    [STEP_DELETES] = {'-', "delete", "deleted"},
};

/* Prints TEXT, which is closed, after PREFIX, and appends it to LIST. If PREFIX is NULL, nothing
 * is printed. */
static void tell(const struct apply *apply, const char *prefix, struct buffer *text, json_t *list)
{
    struct buffer line = {0};

    text_escape_string(&line, xalloc_string(text)); /* This makes it valid UTF-8, too. */
    xjson_append(list, json_string(xalloc_string(&line)));
    if (prefix != NULL) {
        fprintf(apply->ctl->err, "%s: %s\n", prefix, line.data);
    }
    buffer_close(&line);
    buffer_close(text);
}

void apply_fault(struct apply *apply, const char *format, ...)
{
    struct buffer text = {0};
    va_list args;

    va_start(args, format);
    buffer_vprintf(&text, format, args);
    va_end(args);
    tell(apply, "Error", &text, apply->faults);
}

void apply_warning(struct apply *apply, const char *message)
{
    struct buffer text = {0};

    buffer_append_string(&text, message);
    tell(apply, "Warning", &text, apply->warnings);
}

void apply_fault_in(struct apply *apply, const struct input *input, const char *field,
                    const char *format, ...)
{
    struct lbstate_error fault;
    struct buffer text = {0};
    va_list args;

    va_start(args, format);
    buffer_vprintf(&text, format, args);
    va_end(args);
    (void)input_fail(input, field, &fault, "%s", xalloc_string(&text));
    apply_fault(apply, "%s", fault.message);
    buffer_close(&text);
}

static void tell_warnings(struct apply *apply, const char *prefix, const struct step *step,
                          const json_t *warnings)
{
    for (size_t i = 0; i < json_array_size(warnings); i++) {
        const char *warning = json_string_value(json_array_get(warnings, i));
        struct buffer text = {0};

        step_describe(step, &text);
        buffer_printf(&text, ": %s", warning != NULL ? warning : "");
        tell(apply, prefix, &text, apply->warnings);
    }
}

void apply_note_advice(struct step *step)
{
    json_t *advice = advice_new(NULL, step->input.json, ADVICE_OF_FILE);

    step->may_get_advice = json_array_size(advice) > 0;
    json_decref(advice);
}

/* The last answer of may_be_in_lan(). The records of a network usually follow each other. */
struct known_network {
    const struct step *step; /* One of its records; NULL: none was asked for. */
    bool may_be_lan;
};

static bool is_in_network(const struct step *step, const char *project, const char *network)
{
    return strcmp(step->project, project) == 0 && strcmp(step->network, network) == 0;
}

/* The network of STEP may be a part of the plan, and not exist yet. */
static bool may_be_in_lan(const struct apply *apply, const struct step *step)
{
    for (const struct step *other = apply->steps; other < step; other++) {
        if (other->kind == FILE_KIND_NETWORK && other->after != NULL &&
            is_in_network(step, other->project, other->name)) {
            return member_is(other->after, "type", "lan");
        }
    }
    return advice_may_be_lan(apply->ctl, step->project, step->network);
}

static void fit_to_network(const struct apply *apply, const struct step *step,
                           struct known_network *known, json_t *advice)
{
    if (step->network == NULL || !advice_assumes_lan(advice)) {
        return;
    }
    if (known->step == NULL || !is_in_network(step, known->step->project, known->step->network)) {
        *known = (struct known_network){step, may_be_in_lan(apply, step)};
    }
    if (!known->may_be_lan) {
        advice_drop_lan(advice);
    }
}

/* Returns the advice for the loaded STEP. An apply keeps the backends with a lease that its file lacks. */
static json_t *new_advice(const struct step *step)
{
    json_t *record;
    json_t *kept;
    json_t *advice;

    if (step->op != STEP_APPLY || !leased_has_any(step->before)) {
        return advice_new(step->before, step->input.json, ADVICE_OF_FILE);
    }
    record = leased_new_without(step->input.json, NULL);
    kept = leased_new_index(step->before);
    leased_forget_named(kept, record);
    leased_add(record, step->before, kept);
    advice = advice_new(step->before, record, ADVICE_OF_FILE);
    json_decref(kept);
    json_decref(record);
    return advice;
}

static int advise(struct apply *apply, struct step *step, struct known_network *known,
                  struct lbstate_error *error)
{
    /* With --quiet, only the report for programs has the advice. */
    const char *prefix = advice_is_wanted(apply->ctl) ? "Warning" : NULL;
    struct buffer text = {0};
    json_t *advice;
    int rv = step_load(step, error);

    if (rv != LBSTATE_OK) {
        return rv;
    }
    advice = new_advice(step);
    step_unload(step);
    fit_to_network(apply, step, known, advice);
    apply->n_advised += json_array_size(advice) > 0;
    if (apply->n_advised <= APPLY_ADVICE_MAX) {
        tell_warnings(apply, prefix, step, advice);
    } else {
        buffer_append_string(&text, "More records have warnings like these");
        tell(apply, prefix, &text, apply->warnings);
    }
    json_decref(advice);
    return rv;
}

static int warn_of_step(struct apply *apply, struct step *step, struct known_network *known,
                        struct lbstate_error *error)
{
    tell_warnings(apply, "Warning", step, step->warnings);
    return (step->may_get_advice || step->action == STEP_UPDATES) &&
                   apply->n_advised <= APPLY_ADVICE_MAX
               ? advise(apply, step, known, error)
               : LBSTATE_OK;
}

void apply_warn_of_unchanged(struct apply *apply)
{
    size_t n = 0;

    for (size_t i = 0; i < apply->n_steps; i++) {
        const struct step *step = &apply->steps[i];

        if (step->action == STEP_KEEPS && json_array_size(step->warnings) > 0 &&
            n++ < APPLY_ADVICE_MAX) {
            tell_warnings(apply, "Warning", step, step->warnings);
        }
    }
    if (n > APPLY_ADVICE_MAX) {
        apply_warning(apply, "More unchanged records have warnings like these");
    }
}

int apply_warn(struct apply *apply, struct lbstate_error *error)
{
    struct known_network known = {0};
    int rv = LBSTATE_OK;

    for (size_t i = 0; rv == LBSTATE_OK && i < apply->n_steps; i++) {
        rv = warn_of_step(apply, &apply->steps[i], &known, error);
    }
    if (rv == LBSTATE_OK && apply->outsiders.size > 0) {
        tell(apply, "Warning", &apply->outsiders, apply->warnings);
    }
    return rv;
}

/* A failed run reports only what was done. */
static bool is_reported(const struct apply *apply, const struct step *step)
{
    return step->is_done ||
           (apply->is_dry_run && step_changes(step) && json_array_size(apply->faults) == 0);
}

static size_t count(const struct apply *apply, enum step_action action)
{
    size_t n = 0;

    for (size_t i = 0; i < apply->n_steps; i++) {
        n += apply->steps[i].action == action && is_reported(apply, &apply->steps[i]);
    }
    return n;
}

/* Returns the result of record_diff(). */
static int find_fields(struct step *step, json_t **ret_fields, struct lbstate_error *error)
{
    int rv = step_load(step, error);

    if (rv != LBSTATE_OK) {
        return rv;
    }
    *ret_fields = xalloc_check(record_diff(step->before, step->after, step->input.json));
    step_unload(step);
    return LBSTATE_OK;
}

/* NAME is for this function's use. */
static int append_step(const struct apply *apply, struct step *step, struct buffer *name,
                       struct buffer *out, struct lbstate_error *error)
{
    json_t *changes = NULL;
    int rv;

    buffer_reset(name);
    step_describe(step, name);
    xalloc_check_buffer(name);
    if (!apply->is_dry_run) {
        text_escape(out, name->data, name->size);
        buffer_printf(out, " %s\n", actions[step->action].done);
        return LBSTATE_OK;
    }
    buffer_printf(out, "%c ", actions[step->action].sign);
    text_escape(out, name->data, name->size);
    buffer_append_char(out, '\n');
    rv = find_fields(step, &changes, error);
    field_changes_append(out, changes);
    json_decref(changes);
    return rv;
}

/* Returns the lowest revision after PREVIOUS that has committed a step; 0: there is none. */
static int64_t next_revision(const struct apply *apply, int64_t previous)
{
    int64_t next = 0;

    for (size_t i = 0; i < apply->n_steps; i++) {
        const int64_t revision = apply->steps[i].done_revision;

        next = revision > previous && (next == 0 || revision < next) ? revision : next;
    }
    return next;
}

static void print_revisions(const struct apply *apply)
{
    for (int64_t r = next_revision(apply, 0); r != 0; r = next_revision(apply, r)) {
        fprintf(apply->ctl->out, "Revision %lld committed\n", (long long)r);
    }
}

static json_t *new_revisions(const struct apply *apply)
{
    json_t *revisions = xalloc_check(json_array());

    for (int64_t r = next_revision(apply, 0); r != 0; r = next_revision(apply, r)) {
        xjson_append(revisions, json_integer(r));
    }
    return revisions;
}

static void print_counts(const struct apply *apply)
{
    const size_t n_created = count(apply, STEP_CREATES);
    const size_t n_updated = count(apply, STEP_UPDATES);
    const size_t n_deleted = count(apply, STEP_DELETES);
    const size_t n_changed = n_created + n_updated + n_deleted;

    if (json_array_size(apply->faults) > 0 || (n_changed == 0 && apply->n_steps > 0)) {
        return;
    }
    if (apply->is_dry_run) {
        /* As with diff(1), no output means no difference. */
        fprintf(n_changed > 0 ? apply->ctl->out : apply->ctl->err,
                "%zu to create, %zu to update, %zu to delete, %zu unchanged\n", n_created,
                n_updated, n_deleted, apply->n_unchanged);
    } else {
        fprintf(apply->ctl->out, "%zu created, %zu updated, %zu deleted, %zu unchanged\n",
                n_created, n_updated, n_deleted, apply->n_unchanged);
    }
}

static int print_text(const struct apply *apply, struct lbstate_error *error)
{
    struct buffer name = {0};
    struct buffer text = {0};
    int rv = LBSTATE_OK;

    for (size_t i = 0; rv == LBSTATE_OK && i < apply->n_steps; i++) {
        if (is_reported(apply, &apply->steps[i])) {
            buffer_reset(&text);
            rv = append_step(apply, &apply->steps[i], &name, &text, error);
            fputs(rv == LBSTATE_OK ? xalloc_string(&text) : "", apply->ctl->out);
        }
    }
    buffer_close(&name);
    buffer_close(&text);
    if (rv == LBSTATE_OK) {
        print_revisions(apply);
        print_counts(apply);
    }
    return rv;
}

struct cursor {
    const struct apply *apply;
    size_t index; /* Of the next step. */
};

/* A format_next for the changes of the report. */
static int next_change(void *data, json_t **ret_item, struct lbstate_error *error)
{
    struct cursor *cursor = data;
    const struct apply *apply = cursor->apply;
    json_t *fields = NULL;
    struct step *step;
    int rv;

    while (cursor->index < apply->n_steps && !is_reported(apply, &apply->steps[cursor->index])) {
        cursor->index++;
    }
    if (cursor->index == apply->n_steps) {
        *ret_item = NULL;
        return LBSTATE_OK;
    }
    step = &apply->steps[cursor->index++];
    rv = find_fields(step, &fields, error);
    if (rv != LBSTATE_OK) {
        return rv;
    }
    *ret_item = json_pack("{s:s, s:s, s:s*, s:s*, s:s*, s:O}", "action", actions[step->action].verb,
                          "kind", file_kinds[step->kind].name, "project", step_project(step),
                          "network", step->network, "name", step->name, "fields", fields);
    json_decref(fields);
    xalloc_check(*ret_item);
    return LBSTATE_OK;
}

static int print_record(const struct apply *apply, struct lbstate_error *error)
{
    struct cursor cursor = {.apply = apply};
    json_t *report = json_pack("{s:b, s:I, s:I, s:I, s:I, s:[], s:O, s:O}", "dry_run",
                               apply->is_dry_run, "created", (json_int_t)count(apply, STEP_CREATES),
                               "updated", (json_int_t)count(apply, STEP_UPDATES), "deleted",
                               (json_int_t)count(apply, STEP_DELETES), "unchanged",
                               (json_int_t)apply->n_unchanged, "changes", "warnings",
                               apply->warnings, "errors", apply->faults);
    int rv;

    xalloc_check(report);
    if (!apply->is_dry_run) {
        xjson_set(report, "revisions", new_revisions(apply));
    }
    rv = format_record_with_list(apply->ctl, report, "changes", next_change, &cursor, error);
    json_decref(report);
    return rv;
}

int apply_report(const struct apply *apply, struct lbstate_error *error)
{
    const struct arguments *arguments = apply->ctl->arguments;

    if (arguments->format != FORMAT_DEFAULT) {
        return print_record(apply, error);
    }
    return arguments->values[OPTION_QUIET] == NULL ? print_text(apply, error) : LBSTATE_OK;
}
