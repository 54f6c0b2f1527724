#include "base/xalloc.h"
#include "ctl/commands/added_fields.h"
#include "ctl/commands/create.h"
#include "ctl/commands/edit.h"
#include "ctl/commands/list.h"
#include "ctl/commands/projects/project_current.h"
#include "ctl/commands/record.h"
#include "ctl/io/xjson.h"

#include <stdlib.h>
#include <string.h>

static const struct file_kind *const kind = &file_kinds[FILE_KIND_PROJECT];

static const char edit_notes[] =
    "### This is the project as YAML. Lines that start with # are ignored.\n"
    "###\n"
    "### Only the description and the config can be changed here, for example:\n"
    "### config:\n"
    "###   features.networks: \"true\"\n"
    "### description: my own project\n";

static int project_path(struct ctl *ctl, char **ret_path, struct lbstate_error *error)
{
    return lbstate_path(ret_path, error, "1.0", "projects", ctl->arguments->words[0], NULL);
}

static void write_images(struct buffer *out, const json_t *project)
{
    list_write_feature(out, project, "features.images");
}

static void write_profiles(struct buffer *out, const json_t *project)
{
    list_write_feature(out, project, "features.profiles");
}

static void write_volumes(struct buffer *out, const json_t *project)
{
    list_write_feature(out, project, "features.storage.volumes");
}

static void write_buckets(struct buffer *out, const json_t *project)
{
    list_write_feature(out, project, "features.storage.buckets");
}

static void write_networks(struct buffer *out, const json_t *project)
{
    list_write_feature(out, project, "features.networks");
}

static void write_zones(struct buffer *out, const json_t *project)
{
    list_write_feature(out, project, "features.networks.zones");
}

static const struct list_column columns[] = {
    {'n', "NAME", list_write_name},          {'i', "IMAGES", write_images},
    {'p', "PROFILES", write_profiles},       {'v', "STORAGE VOLUMES", write_volumes},
    {'b', "STORAGE BUCKETS", write_buckets}, {'w', "NETWORKS", write_networks},
    {'z', "NETWORK ZONES", write_zones},     {'d', "DESCRIPTION", list_write_description},
    {'u', "USED BY", list_write_used_by},    {'\0', NULL, NULL},
};

/* Marks the name of the current project. */
static int mark_current(const struct ctl *ctl, json_t *projects, struct lbstate_error *error)
{
    char *current;
    size_t i;
    json_t *project;
    int rv = project_current(ctl, &current, error);

    if (rv != LBSTATE_OK) {
        return rv;
    }
    json_array_foreach(projects, i, project)
    {
        const char *name = member_text(project, "name");

        if (strcmp(name, current != NULL ? current : "default") == 0) {
            xjson_set(project, "name", json_sprintf("%s (current)", name));
            break;
        }
    }
    free(current);
    return LBSTATE_OK;
}

/* lbstate serves networks only; columns for the other features are only shown on request. */
int verb_project_list(struct ctl *ctl, struct lbstate_error *error)
{
    enum format format = ctl->arguments->format;
    struct buffer path = {0};
    json_t *projects = NULL;
    int rv = list_check(ctl, columns, error);

    if (rv == LBSTATE_OK) {
        rv = list_filter(ctl, "/1.0/projects?recursion=1", kind->fields, &path, error);
    }
    if (rv == LBSTATE_OK) {
        rv = record_list(ctl, path.data, &projects, error);
    }
    if (rv == LBSTATE_OK && format != FORMAT_JSON && format != FORMAT_YAML) {
        rv = mark_current(ctl, projects, error);
    }
    if (rv == LBSTATE_OK) {
        rv = list_print(ctl, projects, columns, "nwdu", error);
    }
    json_decref(projects);
    buffer_close(&path);
    return rv;
}

int verb_project_show(struct ctl *ctl, struct lbstate_error *error)
{
    return added_fields_show(ctl, project_path, kind, error);
}

int verb_project_get(struct ctl *ctl, struct lbstate_error *error)
{
    return record_show_key(ctl, project_path, 1, error);
}

int verb_project_create(struct ctl *ctl, struct lbstate_error *error)
{
    const char *name = ctl->arguments->words[0];
    int rv = create_record(ctl, "/1.0/projects", kind, NULL, error);

    return rv == LBSTATE_OK ? format_done(ctl, "Project ", name, " created", error) : rv;
}

static int set_project(struct ctl *ctl, json_t *project, struct lbstate_error *error)
{
    return record_set(ctl, project, 1, error);
}

int verb_project_set(struct ctl *ctl, struct lbstate_error *error)
{
    return record_modify(ctl, project_path, set_project, error);
}

static int unset_project(struct ctl *ctl, json_t *project, struct lbstate_error *error)
{
    return record_unset(ctl, project, 1, error);
}

int verb_project_unset(struct ctl *ctl, struct lbstate_error *error)
{
    return record_modify(ctl, project_path, unset_project, error);
}

int verb_project_edit(struct ctl *ctl, struct lbstate_error *error)
{
    return edit_record(ctl, project_path, kind, edit_notes, error);
}

int verb_project_rename(struct ctl *ctl, struct lbstate_error *error)
{
    return record_rename(ctl, project_path, "Project ", error);
}

static int path_of(struct ctl *ctl, const char *name, char **ret_path, struct lbstate_error *error)
{
    char *path;
    int rv = lbstate_path(&path, error, "1.0", "projects", name, NULL);

    if (rv != LBSTATE_OK) {
        return rv;
    }
    if (asprintf(ret_path, "%s%s", path,
                 ctl->arguments->values[OPTION_FORCE] != NULL ? "?force=1" : "") < 0) {
        xalloc_die();
    }
    free(path);
    return rv;
}

static int check_exists(struct ctl *ctl, const char *name, struct lbstate_error *error)
{
    struct lbstate_response response;
    char *path;
    int rv = lbstate_path(&path, error, "1.0", "projects", name, NULL);

    if (rv != LBSTATE_OK) {
        return rv;
    }
    rv = record_read(ctl, NULL, path, &response, error);
    free(path);
    if (rv == LBSTATE_OK) {
        lbstate_response_close(&response);
    } else if (rv == LBSTATE_REFUSED && error->http_status == 404) {
        client_fail(error, LBSTATE_REFUSED,
                    "There is no project \"%.200s\", so nothing was deleted. Here -f is --force. "
                    "For a format, use --format",
                    name);
    }
    return rv;
}

int verb_project_delete(struct ctl *ctl, struct lbstate_error *error)
{
    const struct arguments *arguments = ctl->arguments;
    /* In "p -f yml", the second name is a misspelt format, and the user wants no --force. */
    const bool is_doubtful = arguments->has_word_after_f && arguments->n_words > 1;
    int rv = LBSTATE_OK;

    for (size_t i = 0; is_doubtful && rv == LBSTATE_OK && i < arguments->n_words; i++) {
        rv = check_exists(ctl, arguments->words[i], error);
    }
    return rv == LBSTATE_OK ? record_delete_each(ctl, 0, path_of, "Project ", error) : rv;
}
