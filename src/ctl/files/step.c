#include "ctl/files/step.h"

#include "base/json_tree.h"
#include "base/xalloc.h"
#include "ctl/hint.h"
#include "ctl/io/format.h"
#include "ctl/io/text.h"

#include <stdlib.h>
#include <string.h>

static void forget_result(struct step *step)
{
    json_decref(step->before);
    json_decref(step->after);
    json_decref(step->warnings);
    free(step->problem);
    step->before = step->after = step->warnings = NULL;
    step->problem = NULL;
    step->packed.before = step->packed.after = (struct spool_span){0};
}

void step_set_names(struct step *step, const char *project, const char *network, const char *name)
{
    step->project = project != NULL ? xstrdup(project) : NULL;
    step->network = network != NULL ? xstrdup(network) : NULL;
    step->name = name != NULL ? xstrdup(name) : NULL;
}

void step_copy_names(struct step *step, const json_t *item)
{
    const struct file_kind *kind = &file_kinds[step->kind];

    step_set_names(step, kind->is_in_project ? member_text(item, "project") : NULL,
                   kind->is_in_network ? member_text(item, "network") : NULL,
                   kind->name_field != NULL ? member_text(item, "name") : NULL);
}

void step_close(struct step *step)
{
    forget_result(step);
    input_close(&step->input);
    free(step->project);
    free(step->network);
    free(step->name);
    *step = (struct step){0};
}

bool step_changes(const struct step *step)
{
    return !step->is_skipped && (step->action == STEP_CREATES || step->action == STEP_UPDATES ||
                                 step->action == STEP_DELETES);
}

const char *step_project(const struct step *step)
{
    return step->is_in_default ? "default" : step->project;
}

void step_describe(const struct step *step, struct buffer *out)
{
    const char *const names[] = {step_project(step), step->network, step->name};
    char separator = ' ';

    buffer_append_string(out, file_kinds[step->kind].name);
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        if (names[i] != NULL) {
            buffer_append_char(out, separator);
            buffer_append_string(out, names[i]);
            separator = '/';
        }
    }
}

static void write_name(struct json_writer *w, const char *key, const char *name)
{
    if (name != NULL) {
        json_write_member(w, key, name);
    }
}

/* OUT is the buffer of W. */
static void write_record(struct json_writer *w, const struct step *step, struct buffer *out)
{
    if (step->spool != NULL) {
        json_write_raw(w, "", 0);
        spool_read(step->spool, step->packed.record, out);
    } else if (step->input.json != NULL) {
        json_write_tree(w, step->input.json);
    } else {
        json_write_object_begin(w);
        json_write_member(w, file_kinds[step->kind].name_field, step->name);
        json_write_object_end(w);
    }
}

/* Registrations change the revision of a load balancer at any time, so the check takes the present one. */
static bool checks_revision(const struct step *step)
{
    return step->op == STEP_DELETE && step->revision != STEP_ANY_REVISION &&
           step->kind != FILE_KIND_LOAD_BALANCER;
}

void step_write(const struct step *step, const char *owner, enum step_form form, struct buffer *out)
{
    static const char *const ops[] = {
        [STEP_APPLY] = "apply", [STEP_RESTORE] = "restore", [STEP_DELETE] = "delete"};
    const bool has_owner = step->op == STEP_APPLY && step->kind >= FILE_KIND_PROJECT;
    struct json_writer w;

    json_writer_init(&w, out, false);
    json_write_object_begin(&w);
    json_write_member(&w, "op", ops[step->op]);
    json_write_member(&w, "kind", file_kinds[step->kind].name);
    write_name(&w, "project", step->project);
    write_name(&w, "network", step->network);
    if (has_owner) {
        write_name(&w, "owner", step->owner != NULL ? step->owner : owner);
    }
    if (has_owner && step->adopts) {
        json_write_bool_member(&w, "adopt", true);
    }
    if (form == STEP_FORM_REPEATED) {
        json_write_bool_member(&w, "checked", true);
    }
    if (form == STEP_FORM_COMMIT || checks_revision(step)) {
        json_write_integer_member(&w, "if_revision", step->revision);
    }
    if (step->op == STEP_DELETE) {
        json_write_member(&w, "name", step->name);
    } else {
        json_write_key(&w, "record");
        write_record(&w, step, out);
    }
    json_write_object_end(&w);
    buffer_append_char(out, ',');
}

/* Returns the rest of TEXT if it begins with PREFIX; else TEXT. */
static const char *skip(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0 ? text + strlen(prefix) : text;
}

/* Returns the name that a file has for PATH, "operations[1].record.backends[0].weight". */
static const char *field_in_file(const struct step *step, const char *path)
{
    const char *name_field = file_kinds[step->kind].name_field;

    if (skip(path, "operations[") != path) {
        path = skip(skip(path + strcspn(path, "]"), "]"), ".");
    }
    if (strcmp(path, "name") == 0 && name_field != NULL) {
        return name_field;
    }
    return strcmp(path, "record") == 0 || strcmp(path, "owner") == 0 ? "" : skip(path, "record.");
}

int step_refuse(struct step *step, const char *detail, const char *field,
                struct lbstate_error *error)
{
    const bool lacks_type = step->kind == FILE_KIND_NETWORK && step->op == STEP_APPLY &&
                            member_text(step->input.json, "type")[0] == '\0';
    const char *hint = hint_of_network_type(detail, lacks_type, true);
    const char *reason = skip(detail, field);
    struct buffer text = {0};

    field = field_in_file(step, field);
    step->blames_parent = strcmp(field, "project") == 0 || strcmp(field, "network") == 0 ||
                          strcmp(field, "config.network") == 0;
    reason = skip(reason, ": ") != reason ? skip(reason, ": ") : detail;
    forget_result(step);
    if (step->input.file != NULL) {
        struct lbstate_error located;

        if (step_load(step, error) != LBSTATE_OK) {
            return (int)error->code;
        }
        if (fields_is_stray_key(&step->input, field, reason)) {
            (void)input_fail(&step->input, field, &located, "%s%s " READER_HINT_AT_QUOTES, reason,
                             text_full_stop(reason));
        } else {
            (void)input_fail(&step->input, field, &located, "%s", reason);
        }
        step_unload(step);
        buffer_append_string(&text, located.message);
    } else {
        step_describe(step, &text);
        buffer_printf(&text, ": %s", reason);
    }
    if (hint != NULL) {
        buffer_printf(&text, ". %s", hint);
    }
    xalloc_string(&text);
    step->problem = buffer_detach(&text, &(size_t){0});
    step->action = STEP_REFUSED;
    return LBSTATE_OK;
}

int step_read_result(struct step *step, const json_t *result, struct lbstate_error *error)
{
    const json_t *problem = json_object_get(result, "error");

    step->is_in_default = step->project != NULL && strcmp(step->project, "default") != 0 &&
                          member_is(result, "project", "default");
    if (!checks_revision(step)) {
        step->revision = member_integer(result, "revision");
    }
    step->is_not_found = member_integer(problem, "status") == 404;
    if (problem != NULL) {
        return step_refuse(step, member_text(problem, "detail"), member_text(problem, "field"),
                           error);
    }
    if (step->op == STEP_DELETE && step->owner != NULL &&
        !member_is(json_object_get(result, "before"), "owner", step->owner)) {
        return step_refuse(step, "Another client has taken it out of the set", "", error);
    }
    forget_result(step);
    step->before = json_incref(json_object_get(result, "before"));
    step->after = json_incref(json_object_get(result, "after"));
    step->warnings = json_incref(json_object_get(result, "warnings"));
    if (!member_flag(result, "changed")) {
        step->action = STEP_KEEPS;
    } else if (step->op == STEP_DELETE) {
        step->action = STEP_DELETES;
    } else {
        step->action = step->before != NULL ? STEP_UPDATES : STEP_CREATES;
    }
    return LBSTATE_OK;
}
