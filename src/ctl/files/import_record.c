/* Makes steps from what the readers find: decides whether a record is restored or applied, and
 * when. */
#include "ctl/files/import_record.h"

#include "ctl/args.h"
#include "ctl/commands/frontends/port_list.h"
#include "ctl/files/import_report.h"
#include "ctl/io/format.h"
#include "ctl/io/xjson.h"

#include <stdlib.h>
#include <string.h>

/* Who wrote a record. */
enum origin {
    ORIGIN_USER,  /* The daemon completes and checks it like a new one. */
    ORIGIN_INCUS, /* The API of Incus or a dump, which may have fields that lbstate lacks. */
    ORIGIN_BACKUP
};

/* Members that show that an API wrote a record. */
static const char *const api_members[] = {"used_by", "managed", "status", "locations", "location"};

static bool has(const json_t *object, const char *key)
{
    return json_object_get(object, key) != NULL;
}

static enum origin origin_of(struct import_file *file, enum file_kind_id kind, const json_t *json)
{
    if (member_flag(json, "exact") || member_is(json, "exact", "true")) {
        file->is_backup = true;
        return ORIGIN_BACKUP;
    }
    /* An export marks only its projects and networks. */
    if (file->is_backup && kind != FILE_KIND_PROJECT && kind != FILE_KIND_NETWORK) {
        return ORIGIN_BACKUP;
    }
    for (size_t i = 0; i < sizeof api_members / sizeof api_members[0]; i++) {
        if (has(json, api_members[i])) {
            return ORIGIN_INCUS;
        }
    }
    return file->dump != NULL ? ORIGIN_INCUS : ORIGIN_USER;
}

/* True: NETWORK looks like the output of Incus, but lacks what Incus gives to each network. */
static bool is_incomplete(const json_t *network)
{
    const json_t *config = json_object_get(network, "config");

    if (member_is(network, "type", "physical") || member_is(network, "type", "lan")) {
        return false;
    }
    if (!has(network, "type") || (!has(config, "ipv4.address") && !has(config, "ipv6.address"))) {
        return true;
    }
    return member_is(network, "type", "ovn") &&
           (!has(config, "network") ||
            (!has(network, "status") && !has(config, "volatile.network.ipv4.address") &&
             !has(config, "volatile.network.ipv6.address")));
}

static enum step_op op_of(const struct import_file *file, enum file_kind_id kind,
                          enum origin origin, const json_t *json)
{
    const json_t *config = json_object_get(json, "config");

    if (kind == FILE_KIND_NETWORK &&
        (member_is(config, "ipv4.address", "auto") || member_is(config, "ipv6.address", "auto") ||
         (origin == ORIGIN_INCUS && file->dump == NULL && is_incomplete(json)))) {
        return STEP_APPLY;
    }
    return origin == ORIGIN_USER ? STEP_APPLY : STEP_RESTORE;
}

static enum file_kind_id kind_of(enum import_stage stage)
{
    switch (stage) {
    case STAGE_CLUSTER_GROUPS:
        return FILE_KIND_CLUSTER_GROUP;
    case STAGE_CERTIFICATES:
        return FILE_KIND_CERTIFICATE;
    case STAGE_PROJECTS:
    case STAGE_RESTRICTED_PROJECTS:
        return FILE_KIND_PROJECT;
    case STAGE_UPLINKS:
        return FILE_KIND_NETWORK;
    case STAGE_SERVER:
        return FILE_KIND_SERVER;
    default:
        return (enum file_kind_id)(FILE_KIND_NETWORK + (stage - STAGE_NETWORKS));
    }
}

static void classify(const struct ctl *ctl, struct import_record *record)
{
    const struct step *step = &record->step;
    const json_t *config = json_object_get(step->input.json, "config");

    record->label.row = step->kind;
    record->stage = 0;
    while (kind_of(record->stage) != step->kind) {
        record->stage++;
    }
    if (step->kind == FILE_KIND_PROJECT && has(config, "restricted.networks.subnets")) {
        record->stage = STAGE_RESTRICTED_PROJECTS;
    } else if (step->kind == FILE_KIND_NETWORK && member_is(step->input.json, "type", "ovn")) {
        record->stage = STAGE_NETWORKS;
    } else if (step->kind == FILE_KIND_NETWORK) {
        /* Programs that read the JSON know lan networks as uplinks. */
        if (!member_is(step->input.json, "type", "lan") || ctl->arguments->format == FORMAT_JSON) {
            record->label.row = IMPORT_UPLINKS;
        }
        record->stage = strcmp(step->project, "default") == 0 ? STAGE_UPLINKS : STAGE_NETWORKS;
    }
}

bool import_wants(const struct import_walk *walk, enum file_kind_id kind)
{
    return walk->n_left > 0 && (walk->report != NULL || kind_of(walk->stage) == kind);
}

/* Returns the text of a member; NULL if it is absent or empty. */
static const char *name_of(const json_t *object, const char *member)
{
    const char *name = member_text(object, member);

    return name[0] != '\0' ? name : NULL;
}

static int set_project(const struct import_walk *walk, const struct import_source *source,
                       struct import_record *record, struct lbstate_error *error)
{
    const char *only = walk->ctl->arguments->values[OPTION_PROJECT];
    const struct input *input = &record->step.input;
    const json_t *member = json_object_get(input->json, "project");
    const char *project = source->project;

    if (source->kind == FILE_KIND_NETWORK && member != NULL && !json_is_null(member)) {
        project = name_of(input->json, "project");
        if (project == NULL && (!json_is_string(member) || json_string_length(member) > 0)) {
            return input_fail(input, "project", error, "expected the name of a project");
        }
    }
    if (only != NULL && project != NULL && strcmp(only, project) != 0) {
        return client_fail(error, LBSTATE_REFUSED,
                           "%s: the record belongs to project \"%s\", but --project is \"%s\"",
                           record->label.place, project, only);
    }
    record->label.names_project = project != NULL;
    step_set_names(&record->step, project != NULL ? project : walk->project, source->network, NULL);
    return LBSTATE_OK;
}

static int set_name(struct step *step, struct lbstate_error *error)
{
    const struct file_kind *kind = &file_kinds[step->kind];
    const char *name = name_of(step->input.json, kind->name_field);

    if (name == NULL) {
        return input_fail(&step->input, "", error, "a %s must have a %s", kind->name,
                          kind->name_field);
    }
    step->name = xstrdup(name);
    return LBSTATE_OK;
}

/* Returns why NETWORK can't be imported; NULL if it can. */
static const char *reason_to_leave_out(const json_t *network)
{
    if (member_is(network, "type", "macvlan") || member_is(network, "type", "sriov")) {
        return "lbstate has no macvlan and sriov networks";
    }
    if (member_is(network, "status", "Pending") || member_is(network, "status", "Errored")) {
        return "Incus hasn't completed the network, so it and its records aren't imported";
    }
    return NULL;
}

static int leave_out(struct import_walk *walk, struct import_record *record, const char *reason,
                     struct lbstate_error *error)
{
    int rv = set_name(&record->step, error);

    if (rv == LBSTATE_OK) {
        import_report_note(walk->report, NOTE_SKIPPED, record->label.place, record->step.name,
                           reason);
    }
    record->is_left_out = true;
    return rv == LBSTATE_OK ? walk->visit(walk->data, record, error) : rv;
}

/* The operation `apply` would keep the stored state of a backend that names none. */
static void add_states(json_t *backends)
{
    for (size_t i = 0; i < json_array_size(backends); i++) {
        json_t *backend = json_array_get(backends, i);

        if (!has(backend, "state")) {
            xjson_set(backend, "state", json_string("active"));
        }
    }
}

/* Incus stores ports as they were typed. An import gives them the spelling of lbstate's new
 * records, and a restore wouldn't. */
static void respell_ports(json_t *items)
{
    static const char *const keys[] = {"listen_port", "target_port"};
    struct buffer ports = {0};

    for (size_t i = 0; i < json_array_size(items); i++) {
        json_t *item = json_array_get(items, i);

        for (size_t j = 0; j < sizeof keys / sizeof keys[0]; j++) {
            buffer_reset(&ports);
            port_list_append(&ports, member_text(item, keys[j]));
            if (!member_is(item, keys[j], xalloc_string(&ports))) {
                xjson_set(item, keys[j], json_string(ports.data));
            }
        }
    }
    buffer_close(&ports);
}

/* Makes the record of STEP mean to the daemon what it means in its file. */
static void adapt(struct step *step, enum origin origin)
{
    json_t *backends = json_object_get(step->input.json, "backends");

    if (origin == ORIGIN_INCUS) {
        respell_ports(backends);
        respell_ports(json_object_get(step->input.json, "ports"));
    } else if (step->op == STEP_APPLY) {
        add_states(backends);
    }
}

static int check_fields(const struct import_walk *walk, struct import_record *record,
                        enum origin origin, struct lbstate_error *error)
{
    struct step *step = &record->step;
    json_t *unknown = origin == ORIGIN_INCUS ? xalloc_check(json_array()) : NULL;
    int rv = fields_check(&step->input, file_kinds[step->kind].fields, unknown, error);

    if (rv == LBSTATE_OK && step->kind != FILE_KIND_SERVER) {
        rv = set_name(step, error);
    }
    for (size_t i = 0; rv == LBSTATE_OK && walk->report != NULL && i < json_array_size(unknown);
         i++) {
        import_report_unknown_field(walk->report, step, &record->label,
                                    json_string_value(json_array_get(unknown, i)));
    }
    json_decref(unknown);
    if (rv == LBSTATE_OK) {
        adapt(step, origin);
    }
    return rv;
}

static int offer(struct import_walk *walk, const struct import_source *source,
                 struct import_record *record, struct lbstate_error *error)
{
    const json_t *json = record->step.input.json;
    const bool is_network = source->kind == FILE_KIND_NETWORK;
    const char *reason = is_network ? reason_to_leave_out(json) : NULL;
    const enum origin origin = origin_of(walk->file, source->kind, json);
    int rv;

    if (is_network &&
        (json_is_false(json_object_get(json, "managed")) || member_is(json, "managed", "false"))) {
        if (walk->report != NULL) {
            walk->report->n_unmanaged++;
        }
        return LBSTATE_OK;
    }
    if (file_kinds[source->kind].is_in_project &&
        set_project(walk, source, record, error) != LBSTATE_OK) {
        return (int)error->code;
    }
    if (reason != NULL) {
        return walk->report != NULL ? leave_out(walk, record, reason, error) : LBSTATE_OK;
    }
    record->step.op = op_of(walk->file, source->kind, origin, json);
    rv = check_fields(walk, record, origin, error);
    if (rv != LBSTATE_OK) {
        return rv;
    }
    classify(walk->ctl, record);
    if (walk->report != NULL) {
        walk->file->n_records[record->stage]++;
    } else if (record->stage == walk->stage) {
        walk->n_left--;
    } else {
        return LBSTATE_OK;
    }
    return walk->visit(walk->data, record, error);
}

int import_offer(struct import_walk *walk, const struct import_source *source, struct input *input,
                 struct lbstate_error *error)
{
    struct import_record record = {.step = {.kind = source->kind, .input = *input}};
    struct buffer place = {0};
    int rv = LBSTATE_OK;

    *input = (struct input){0};
    buffer_printf(&place, "%s: %s", walk->file->name, source->path);
    record.label.place = xstrdup(xalloc_string(&place));
    if (import_wants(walk, source->kind)) {
        rv = offer(walk, source, &record, error);
    }
    /* A row of a dump has no line. */
    if (rv == LBSTATE_INVALID && walk->file->dump != NULL) {
        const struct lbstate_error cause = *error;

        rv = client_fail(error, LBSTATE_REFUSED, "%s: %s: %s", walk->file->name, source->path,
                         import_split_message(cause.message, walk->file->name, &(size_t){0}));
    }
    buffer_close(&place);
    import_record_close(&record);
    return rv;
}

void import_record_close(struct import_record *record)
{
    step_close(&record->step);
    free(record->label.place);
    record->label.place = NULL;
}
