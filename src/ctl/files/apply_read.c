/* Makes steps from the documents in the files of lbctl apply. */
#include "ctl/files/apply.h"

#include "base/guess.h"
#include "ctl/io/format.h"
#include "ctl/io/xjson.h"

#include <arpa/inet.h>
#include <stdlib.h>
#include <string.h>

#define USE_IMPORT                                                                                 \
    "For an export, a preseed or the output of Incus, use `lbctl import`. "                        \
    "`lbctl export --format yaml` writes a file for apply"

int apply_add_step(struct apply *apply, struct step *step, struct lbstate_error *error)
{
    if (apply->n_steps == APPLY_RECORDS_MAX) {
        step_close(step);
        return client_fail(error, LBSTATE_REFUSED, "There are more than %d records",
                           APPLY_RECORDS_MAX);
    }
    apply_note_advice(step);
    if (step_pack(step, &apply->spool, error) != LBSTATE_OK) {
        step_close(step);
        return (int)error->code;
    }
    if (apply->n_steps == apply->capacity) {
        apply->capacity = 2 * apply->capacity + 16;
        apply->steps = xalloc_check(reallocarray(apply->steps, apply->capacity, sizeof *step));
    }
    apply->steps[apply->n_steps++] = *step;
    return LBSTATE_OK;
}

const char *apply_key(struct buffer *key, enum file_kind_id kind, const char *project,
                      const char *network, const char *name)
{
    const struct step step = {
        .kind = kind, .project = (char *)project, .network = (char *)network, .name = (char *)name};

    buffer_reset(key);
    step_describe(&step, key);
    return xalloc_string(key);
}

bool apply_claim(struct apply *apply, const struct step *step)
{
    struct buffer place = {0};
    struct buffer key = {0};
    const json_t *other = json_object_get(
        apply->places, apply_key(&key, step->kind, step_project(step), step->network, step->name));

    if (other != NULL) {
        apply_fault_in(apply, &step->input, "", "%s is also %s%s", key.data,
                       json_is_string(other) ? "at " : "to be pruned",
                       json_is_string(other) ? json_string_value(other) : "");
    } else {
        buffer_printf(&place, "%s:%zu", step->input.file, step->input.line);
        xjson_set_nocheck(apply->places, key.data, json_string_nocheck(xalloc_string(&place)));
    }
    buffer_close(&place);
    buffer_close(&key);
    return other == NULL;
}

/* Reports a missing or unknown kind. */
static void refuse_kind(struct apply *apply, const struct input *input)
{
    const char *name = member_text(input->json, "kind");
    struct guess guess = {.word = name, .size = strlen(name)};
    struct buffer kinds = {0};

    for (size_t i = 0; i < N_FILE_KINDS; i++) {
        guess_try(&guess, file_kinds[i].name, strlen(file_kinds[i].name));
        buffer_append_string(&kinds, i == 0 ? "" : i + 1 < N_FILE_KINDS ? ", " : " or ");
        buffer_append_string(&kinds, file_kinds[i].name);
    }
    if (name[0] == '\0') {
        apply_fault_in(apply, input, "kind", "Missing; expected %s. " USE_IMPORT,
                       xalloc_string(&kinds));
    } else if (guess.best[0] != '\0') {
        apply_fault_in(apply, input, "kind", "Unknown kind \"%s\". Did you mean \"%s\"?", name,
                       guess.best);
    } else {
        apply_fault_in(apply, input, "kind", "Expected %s, found \"%s\"", xalloc_string(&kinds),
                       name);
    }
    buffer_close(&kinds);
}

static void check_fields(struct apply *apply, struct step *step)
{
    struct field fields[FILE_FIELDS_MAX];
    struct lbstate_error fault;
    json_t *unknown = xalloc_check(json_array());
    int rv;

    file_kind_list_fields(&file_kinds[step->kind], fields);
    rv = fields_check(&step->input, fields, unknown, &fault);
    for (size_t i = 0; i < json_array_size(unknown); i++) {
        apply_fault(apply, "%s", json_string_value(json_array_get(unknown, i)));
    }
    json_decref(unknown);
    if (rv != LBSTATE_OK) {
        apply_fault(apply, "%s", fault.message);
    }
}

/* Copies the text of FIELD, or else FALLBACK, which may be NULL. */
static void read_name(struct apply *apply, const struct step *step, const char *field,
                      const char *fallback, char **ret_name)
{
    const char *name = json_string_value(json_object_get(step->input.json, field));

    name = name != NULL ? name : fallback;
    if (name == NULL || name[0] == '\0') {
        apply_fault_in(apply, &step->input, field, "%s", name == NULL ? "Missing" : "Empty");
    } else {
        *ret_name = xstrdup(name);
    }
}

/* Gives STEP the spelling of its listen address that the daemon uses. The daemon refuses text that
 * is no address. */
static void respell_address(struct apply *apply, struct step *step)
{
    int family = strchr(step->name, ':') != NULL ? AF_INET6 : AF_INET;
    char text[INET6_ADDRSTRLEN];
    struct in6_addr address;
    const void *bytes = &address;

    if (inet_pton(family, step->name, &address) != 1) {
        return;
    }
    if (family == AF_INET6 && IN6_IS_ADDR_V4MAPPED(&address)) {
        family = AF_INET;
        bytes = &address.s6_addr[12];
    }
    if (inet_ntop(family, bytes, text, sizeof text) == NULL) {
        return;
    }
    if (strcmp(text, "0.0.0.0") == 0 || strcmp(text, "::") == 0) {
        apply_fault_in(apply, &step->input, file_kinds[step->kind].name_field,
                       "A file must name its address: with %s each run would take another", text);
        return;
    }
    free(step->name);
    step->name = xstrdup(text);
}

/* The uplinks of all projects are in the default project. */
static bool is_shared_uplink(const struct step *step)
{
    const char *type = member_text(step->input.json, "type");

    return strcmp(step->project, "default") == 0 &&
           (strcmp(type, "physical") == 0 || strcmp(type, "bridge") == 0);
}

bool apply_is_of_other_project(const struct apply *apply, const struct step *step)
{
    return apply->is_one_project && step->project != NULL &&
           strcmp(step->project, apply->project) != 0;
}

static void read_names(struct apply *apply, struct step *step)
{
    const struct file_kind *kind = &file_kinds[step->kind];

    if (kind->is_in_project) {
        read_name(apply, step, "project", apply->project, &step->project);
    }
    if (apply_is_of_other_project(apply, step) && !is_shared_uplink(step)) {
        apply_fault_in(apply, &step->input, "project",
                       "Expected \"%s\", the value of --project, found \"%s\"", apply->project,
                       step->project);
    }
    if (kind->is_in_network) {
        read_name(apply, step, "network", NULL, &step->network);
    }
    if (kind->name_field != NULL) {
        read_name(apply, step, kind->name_field, NULL, &step->name);
    }
    if (kind->is_in_network && step->name != NULL) {
        respell_address(apply, step);
    }
    json_object_del(step->input.json, "project");
    json_object_del(step->input.json, "network");
}

/* Sets all of STEP from its input, unless there is a fault. */
static void make_step(struct apply *apply, struct step *step)
{
    const size_t n_faults = json_array_size(apply->faults);
    const char *kind = member_text(step->input.json, "kind");

    while (step->kind < N_FILE_KINDS && strcmp(file_kinds[step->kind].name, kind) != 0) {
        step->kind++;
    }
    if (step->kind == N_FILE_KINDS) {
        apply->may_lack_parents = true;
        if (json_is_object(step->input.json)) {
            refuse_kind(apply, &step->input);
        } else {
            apply_fault_in(apply, &step->input, "",
                           "Expected a mapping with a `kind`, or a list of them");
        }
        return;
    }
    check_fields(apply, step);
    if (json_array_size(apply->faults) == n_faults) {
        read_names(apply, step);
    }
    if (json_array_size(apply->faults) > n_faults) {
        apply->may_lack_parents |=
            step->kind == FILE_KIND_PROJECT || step->kind == FILE_KIND_NETWORK;
        return;
    }
    step->adopts = apply->adopts && !apply_is_of_other_project(apply, step);
    apply_claim(apply, step);
}

struct source {
    struct apply *apply;
    struct reader *reader;
    size_t n_records;
    int rv; /* Of the reader. An error ends the file. */
    struct lbstate_error fault;
};

static bool read_next(struct source *source, struct reader_item *ret_item)
{
    if (source->rv == LBSTATE_OK) {
        source->rv = reader_next(source->reader, ret_item, &source->fault);
    }
    return source->rv == LBSTATE_OK && ret_item->type != READER_END;
}

static int take_record(struct source *source, struct lbstate_error *error)
{
    struct apply *apply = source->apply;
    const size_t n_faults = json_array_size(apply->faults);
    struct step step = {.op = STEP_APPLY};

    source->rv = reader_take(source->reader, &step.input, &source->fault);
    if (source->rv != LBSTATE_OK) {
        return LBSTATE_OK;
    }
    source->n_records++;
    make_step(apply, &step);
    if (json_array_size(apply->faults) > n_faults) {
        step_close(&step);
        return LBSTATE_OK;
    }
    return apply_add_step(apply, &step, error);
}

static bool is_member_of_export(const char *key)
{
    for (size_t i = 0; i < N_FILE_KINDS; i++) {
        if (strcmp(key, file_kinds[i].member) == 0) {
            return true;
        }
    }
    return false;
}

/* Looks at the first keys only, because an export can be too large to be read whole. */
static void refuse_export(struct source *source, const char *file)
{
    struct reader_item item;
    size_t line = 0;

    if (read_next(source, &item) && item.type == READER_MAPPING) {
        reader_enter(source->reader);
        while (line == 0 && read_next(source, &item) && strcmp(item.key, "kind") != 0) {
            line = is_member_of_export(item.key) ? item.line : 0;
        }
    }
    if (line != 0) {
        source->rv = client_fail(&source->fault, LBSTATE_INVALID,
                                 "%s:%zu: `lbctl apply` needs documents with a `kind`. " USE_IMPORT,
                                 file, line);
    } else if (source->rv == LBSTATE_OK) {
        source->rv = reader_rewind(source->reader, &source->fault);
    }
}

static int read_documents(struct source *source, struct lbstate_error *error)
{
    struct reader_item item;
    int rv = LBSTATE_OK;

    while (rv == LBSTATE_OK && read_next(source, &item)) {
        if (item.type != READER_LIST) {
            rv = take_record(source, error);
        } else {
            reader_enter(source->reader);
            while (rv == LBSTATE_OK && read_next(source, &item)) {
                rv = take_record(source, error);
            }
        }
    }
    return rv;
}

int apply_read(struct apply *apply, const char *file, struct lbstate_error *error)
{
    const char *name = strcmp(file, "-") == 0 ? "standard input" : file;
    struct source source = {.apply = apply};
    int rv;

    source.rv = reader_new(apply->ctl, file, &source.reader, &source.fault);
    refuse_export(&source, name);
    rv = read_documents(&source, error);
    reader_free(source.reader);
    if (rv != LBSTATE_OK) {
        return rv;
    }
    if (source.rv != LBSTATE_OK) {
        apply->may_lack_parents = true;
        apply_fault(apply, "%s", source.fault.message);
    } else if (source.n_records == 0 && apply->prunes) {
        /* A program that failed may have left the file empty. */
        apply->may_lack_parents = true;
        apply_fault(apply, "%s has no records, which --prune doesn't accept", name);
    }
    return LBSTATE_OK;
}
