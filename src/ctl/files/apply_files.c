/* Finds the files of lbctl apply in directories. */
#include "ctl/files/apply.h"

#include "ctl/io/xjson.h"

#include <dirent.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>

/* Omits hidden files, and the backups and locks of editors. */
static int is_visible(const struct dirent *entry)
{
    const char *name = entry->d_name;

    return strchr(".#~", name[0]) == NULL && name[strlen(name) - 1] != '~';
}

/* alphasort() would depend on the locale. */
static int compare_names(const struct dirent **a, const struct dirent **b)
{
    return strcmp((*a)->d_name, (*b)->d_name);
}

static bool has_known_suffix(const char *path)
{
    const char *suffix = strrchr(path, '.');

    return suffix != NULL && (strcasecmp(suffix, ".yaml") == 0 || strcasecmp(suffix, ".yml") == 0 ||
                              strcasecmp(suffix, ".json") == 0);
}

static void refuse(struct apply *apply, const char *path, const char *reason)
{
    apply->may_lack_parents = true;
    apply_fault(apply, "Can't read %s: %s", path, reason);
}

static void add_file(struct apply *apply, const char *path)
{
    xjson_append(apply->files, json_string_nocheck(path));
}

static int add_directory(struct apply *apply, const char *path, size_t depth,
                         struct lbstate_error *error);

static int add_entry(struct apply *apply, const char *path, size_t depth,
                     struct lbstate_error *error)
{
    struct stat status;

    /* A dangling link of any name may stand for a directory, whose records would be pruned. */
    if (stat(path, &status) != 0) {
        refuse(apply, path, strerror(errno));
    } else if (S_ISDIR(status.st_mode)) {
        return add_directory(apply, path, depth + 1, error);
    } else if (has_known_suffix(path) && S_ISREG(status.st_mode)) {
        add_file(apply, path);
    } else if (has_known_suffix(path)) {
        refuse(apply, path, "It isn't a regular file");
    }
    return LBSTATE_OK;
}

static int add_directory(struct apply *apply, const char *path, size_t depth,
                         struct lbstate_error *error)
{
    const char *slash = path[strlen(path) - 1] == '/' ? "" : "/";
    struct buffer inner = {0};
    struct dirent **entries;
    int rv = LBSTATE_OK;
    int n;

    if (depth > APPLY_DEPTH_MAX) {
        return client_fail(
            error, LBSTATE_REFUSED,
            "%s is more than %d directories deep. Does a link lead back to a parent?", path,
            APPLY_DEPTH_MAX);
    }
    n = scandir(path, &entries, is_visible, compare_names);
    if (n < 0) {
        refuse(apply, path, strerror(errno));
        return LBSTATE_OK;
    }
    for (int i = 0; i < n; i++) {
        if (rv == LBSTATE_OK) {
            buffer_reset(&inner);
            buffer_printf(&inner, "%s%s%s", path, slash, entries[i]->d_name);
            rv = add_entry(apply, xalloc_string(&inner), depth, error);
        }
        free(entries[i]);
    }
    free(entries);
    buffer_close(&inner);
    return rv;
}

int apply_find_files(struct apply *apply, const char *word, struct lbstate_error *error)
{
    const size_t n_files = json_array_size(apply->files);
    const size_t n_faults = json_array_size(apply->faults);
    struct stat status;
    int rv;

    if (strcmp(word, "-") == 0 || stat(word, &status) != 0 || !S_ISDIR(status.st_mode)) {
        add_file(apply, word); /* The reader reports a missing file. */
        return LBSTATE_OK;
    }
    rv = add_directory(apply, word, 0, error);
    if (rv == LBSTATE_OK && json_array_size(apply->files) == n_files &&
        json_array_size(apply->faults) == n_faults) {
        apply->may_lack_parents = true;
        apply_fault(apply, "%s has no files named *.yaml, *.yml or *.json", word);
    }
    return rv;
}
