#include "traffic/diagnosis/host/sysctl_files.h"

#include <fnmatch.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* A file overrides files of the same name in the later folders. */
#define FILES "{/etc,/run,/usr/local/lib,/usr/lib,/lib}/sysctl.d/*.conf"

/* The last assignments to NAMES so far, by exact name and by glob. An empty path means none. */
struct search {
    const char *const *names;
    struct sysctl_assignment by_name;
    struct sysctl_assignment by_pattern;
    bool ignores_patterns; /* True once a line has the exact name: globs then don't apply to it. */
};

static void read_line(struct search *search, const char *path, const char *line)
{
    char key[128];
    char value[32];
    int n_fields = sscanf(line + strspn(line, " \t-"), "%127[^= \t\n] = %31s", key, value);

    if (n_fields < 1) {
        return;
    }
    for (char *slash = strchr(key, '/'); slash != NULL; slash = strchr(slash, '/')) {
        *slash = '.';
    }
    for (const char *const *name = search->names; *name != NULL; name++) {
        bool is_exact = strcmp(key, *name) == 0;
        struct sysctl_assignment *last = is_exact ? &search->by_name : &search->by_pattern;

        search->ignores_patterns |= is_exact;
        if (n_fields == 2 && fnmatch(key, *name, 0) == 0) {
            snprintf(last->path, sizeof last->path, "%s", path);
            last->value = strtol(value, NULL, 0);
        }
    }
}

static void read_file(struct search *search, const char *path)
{
    FILE *file = fopen(path, "re");
    char *line = NULL;
    size_t size = 0;

    if (file == NULL) {
        return;
    }
    while (getline(&line, &size, file) > 0) {
        read_line(search, path, line);
    }
    free(line);
    fclose(file);
}

static bool is_before(const char *path, const char *other)
{
    return strcmp(strrchr(path, '/'), strrchr(other, '/')) < 0;
}

/* Returns the file that is applied after PREVIOUS, or NULL. PREVIOUS is "/" for the first file. */
static const char *next_file(const glob_t *files, const char *previous)
{
    const char *next = NULL;

    for (size_t i = 0; i < files->gl_pathc; i++) {
        const char *path = files->gl_pathv[i];

        if (is_before(previous, path) && (next == NULL || is_before(path, next))) {
            next = path;
        }
    }
    return next;
}

bool sysctl_files_find(const char *root, const char *const *names,
                       struct sysctl_assignment *ret_assignment)
{
    struct search search = {.names = names};
    const struct sysctl_assignment *winner;
    char pattern[PATH_MAX];
    glob_t files = {0};

    snprintf(pattern, sizeof pattern, "%s" FILES, root);
    if (glob(pattern, GLOB_BRACE | GLOB_NOSORT, NULL, &files) == 0) {
        for (const char *i = next_file(&files, "/"); i != NULL; i = next_file(&files, i)) {
            read_file(&search, i);
        }
    }
    globfree(&files);
    winner = search.ignores_patterns ? &search.by_name : &search.by_pattern;
    if (winner->path[0] == '\0') {
        return false;
    }
    *ret_assignment = *winner;
    return true;
}
