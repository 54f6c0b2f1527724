/* lbctl project switch and get-current. */
#include "ctl/commands/projects/project_current.h"

#include "base/buffer.h"
#include "base/utf8.h"
#include "base/xalloc.h"
#include "client/saved.h"
#include "ctl/commands/record.h"
#include "ctl/folder.h"
#include "ctl/io/text.h"
#include "ctl/io/xjson.h"
#include "ctl/remotes.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

/* Longer than any project's name. */
#define NAME_SIZE_MAX 1024

/* Reads a project's name, with optional white space around it, from FILE. */
static int read_name(FILE *file, const char *path, char **ret_name, struct lbstate_error *error)
{
    char text[NAME_SIZE_MAX + 2];
    const size_t size = fread(text, 1, sizeof text - 1, file);
    const bool is_text = !ferror(file) && size <= NAME_SIZE_MAX &&
                         memchr(text, '\0', size) == NULL && utf8_valid(text, size);

    text[size] = '\0';
    text_strip(text);
    if (!is_text || text[0] == '\0' || strpbrk(text, "\r\n") != NULL) {
        return client_fail(
            error, LBSTATE_INVALID,
            "The file %s doesn't contain the name of a project. Remove it, or use --project", path);
    }
    *ret_name = xstrdup(text);
    return LBSTATE_OK;
}

static int read_file(const char *path, char **ret_name, struct lbstate_error *error)
{
    FILE *file = fopen(path, "re");
    int rv;

    if (file == NULL && (errno == ENOENT || errno == ENOTDIR)) {
        *ret_name = NULL;
        return LBSTATE_OK;
    }
    if (file == NULL) {
        return client_fail(error, errno == ENOMEM ? LBSTATE_NO_MEMORY : LBSTATE_INVALID,
                           "%s: %s. Give --project", path, strerror(errno));
    }
    rv = read_name(file, path, ret_name, error);
    fclose(file);
    return rv;
}

int project_current(const struct ctl *ctl, char **ret_name, struct lbstate_error *error)
{
    const char *name = getenv("LBSTATE_PROJECT");
    struct buffer path = {0};
    int rv = LBSTATE_OK;

    *ret_name = NULL;
    if (name == NULL || name[0] == '\0') {
        name = json_string_value(json_object_get(ctl->saved, "project"));
    }
    if (name != NULL) {
        *ret_name = xstrdup(name);
        return LBSTATE_OK;
    }
    if (ctl->remote == NULL && saved_append_folder(&path)) {
        buffer_append_string(&path, "/project");
        rv = read_file(xalloc_string(&path), ret_name, error);
    }
    buffer_close(&path);
    return rv;
}

int verb_project_get_current(struct ctl *ctl, struct lbstate_error *error)
{
    char *name;
    int rv = project_current(ctl, &name, error);

    if (rv == LBSTATE_OK) {
        rv = format_text(ctl, name != NULL ? name : "default", error);
        free(name);
    }
    return rv;
}

static int save_choice(struct ctl *ctl, const char *name, struct lbstate_error *error)
{
    int rv;

    if (ctl->remote != NULL) {
        xjson_set(ctl->saved, "project", json_string(name));
        return remotes_write(ctl->remote, ctl->saved, error);
    }
    rv = folder_write("project", name, error);
    if (rv == LBSTATE_INVALID) {
        return client_fail(
            error, LBSTATE_INVALID,
            "The choice can't be saved, because neither $XDG_CONFIG_HOME nor $HOME is "
            "set. Set $LBSTATE_PROJECT instead");
    }
    return rv;
}

int verb_project_switch(struct ctl *ctl, struct lbstate_error *error)
{
    const char *name = ctl->arguments->words[0];
    json_t *record;
    char *path;
    int rv = lbstate_path(&path, error, "1.0", "projects", name, NULL);

    if (rv != LBSTATE_OK) {
        return rv;
    }
    rv = record_get(ctl, path, &record, NULL, error);
    free(path);
    if (rv != LBSTATE_OK) {
        return rv;
    }
    json_decref(record);
    return save_choice(ctl, name, error);
}
