#include "node/set_aside.h"

#include "base/log.h"
#include "node/engine_log.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

/* The folder without entries, until it takes the place of ENGINE_FOLDER. */
#define NEW_FOLDER ENGINE_FOLDER ".new"

/* The complete folder from the node's memory, until the next start. */
#define REWRITTEN_FOLDER ENGINE_FOLDER ".rewritten"

/* A part of a new copy or of REWRITTEN_FOLDER. A start deletes it. */
#define DROPPED_FOLDER ENGINE_FOLDER ".dropped"

#define NAME_FORMAT SET_ASIDE_PREFIX "%Y%m%dT%H%M%SZ"

/* The folders that were set aside. */
struct kept {
    size_t n_folders;
    time_t newest;
};

static int fail(const struct state_dir *dir, const char *what, const char *name,
                struct error *error)
{
    return error_errno(error, ERROR_IO, errno, "Failed %s %s/%s", what, dir->path, name);
}

static void format_name(time_t at, char ret_name[SET_ASIDE_NAME_SIZE])
{
    struct tm parts;

    gmtime_r(&at, &parts);
    strftime(ret_name, SET_ASIDE_NAME_SIZE, NAME_FORMAT, &parts);
}

static int find_kept(const struct state_dir *dir, struct kept *ret_kept, struct error *error)
{
    struct dirent **entries;
    int n_entries = scandirat(dir->fd, ".", &entries, NULL, alphasort);

    *ret_kept = (struct kept){0};
    if (n_entries < 0) {
        return fail(dir, "reading", ".", error);
    }
    for (int i = 0; i < n_entries; i++) {
        struct tm parts = {0};
        const char *end = strptime(entries[i]->d_name, NAME_FORMAT, &parts);

        if (end != NULL && *end == '\0') {
            ret_kept->newest = timegm(&parts);
            ret_kept->n_folders++;
        }
        free(entries[i]);
    }
    free((void *)entries);
    return ERROR_NONE;
}

int set_aside_find(const struct state_dir *dir, char ret_newest[SET_ASIDE_NAME_SIZE],
                   struct error *error)
{
    struct kept kept;
    int rv = find_kept(dir, &kept, error);

    ret_newest[0] = '\0';
    if (kept.n_folders > 0) {
        format_name(kept.newest, ret_newest);
    }
    return rv;
}

static int remove_folder(const struct state_dir *dir, const char *name, struct error *error)
{
    int rv;

    if (!state_dir_has(dir, name)) {
        return ERROR_NONE;
    }
    rv = state_dir_clear_folder(dir, name, error);
    return rv == ERROR_NONE && unlinkat(dir->fd, name, AT_REMOVEDIR) != 0
               ? fail(dir, "removing", name, error)
               : rv;
}

static int move_folder(const struct state_dir *dir, const char *from, const char *to,
                       struct error *error)
{
    return renameat(dir->fd, from, dir->fd, to) != 0 || fsync(dir->fd) != 0
               ? fail(dir, "moving", from, error)
               : ERROR_NONE;
}

/* Chooses a name that is higher than all earlier ones, whatever the clock says, and makes room. */
static int choose_name(const struct state_dir *dir, char ret_name[SET_ASIDE_NAME_SIZE],
                       struct error *error)
{
    const time_t now = time(NULL);
    struct kept kept;
    int rv = find_kept(dir, &kept, error);

    if (rv == ERROR_NONE && kept.n_folders >= SET_ASIDE_MAX) {
        format_name(kept.newest, ret_name);
        rv = remove_folder(dir, ret_name, error);
    }
    format_name(now > kept.newest ? now : kept.newest + 1, ret_name);
    return rv;
}

static int take_rewritten(const struct state_dir *dir, struct error *error)
{
    char name[SET_ASIDE_NAME_SIZE];
    int rv = ERROR_NONE;

    if (state_dir_has(dir, ENGINE_FOLDER)) {
        rv = choose_name(dir, name, error);
        if (rv == ERROR_NONE) {
            rv = move_folder(dir, ENGINE_FOLDER, name, error);
        }
    }
    return rv == ERROR_NONE ? move_folder(dir, REWRITTEN_FOLDER, ENGINE_FOLDER, error) : rv;
}

/* NEW_FOLDER is complete before ENGINE_FOLDER is moved. */
int set_aside_finish(const struct state_dir *dir, struct error *error)
{
    int rv = state_dir_has(dir, REWRITTEN_FOLDER) ? take_rewritten(dir, error) : ERROR_NONE;

    if (rv == ERROR_NONE) {
        rv = state_dir_has(dir, NEW_FOLDER) && !state_dir_has(dir, ENGINE_FOLDER)
                 ? move_folder(dir, NEW_FOLDER, ENGINE_FOLDER, error)
                 : remove_folder(dir, NEW_FOLDER, error);
    }
    return rv == ERROR_NONE ? remove_folder(dir, DROPPED_FOLDER, error) : rv;
}

int set_aside_rewrite(const struct state_dir *dir, const struct engine_contents *contents,
                      const struct db_image *image, struct error *error)
{
    struct error ignored; /* The next start removes the folder, too. */
    int rv = state_dir_make_folder(dir, DROPPED_FOLDER, error);

    if (rv == ERROR_NONE) {
        rv = engine_log_write(contents, image, dir->fd, DROPPED_FOLDER, error);
    }
    if (rv == ERROR_NONE) {
        rv = move_folder(dir, DROPPED_FOLDER, REWRITTEN_FOLDER, error);
    }
    if (rv != ERROR_NONE) {
        /* The node goes on, so the folder would be outdated at the next start. */
        (void)renameat(dir->fd, REWRITTEN_FOLDER, dir->fd, DROPPED_FOLDER);
        (void)remove_folder(dir, DROPPED_FOLDER, &ignored);
    }
    return rv;
}

/* Moves ENGINE_FOLDER to NAME, and puts a folder with FLOOR in its place. */
static int replace(const struct state_dir *dir, const struct engine_log *log,
                   struct engine_floor floor, const char *name, struct error *error)
{
    /* Without ENGINE_FOLDER, an incomplete NEW_FOLDER would pass for a complete one. */
    int rv = state_dir_make_folder(dir, ENGINE_FOLDER, error);

    if (rv == ERROR_NONE) {
        rv = state_dir_make_folder(dir, NEW_FOLDER, error);
    }
    if (rv == ERROR_NONE) {
        rv = engine_log_make_empty(log, floor, dir->fd, NEW_FOLDER, error);
    }
    if (rv == ERROR_NONE) {
        rv = move_folder(dir, ENGINE_FOLDER, name, error);
    }
    return rv == ERROR_NONE ? set_aside_finish(dir, error) : rv;
}

/* Spares an ordinary start another reading of its log. */
static bool has_floor(const struct state_dir *dir)
{
    int fd =
        openat(dir->fd, ENGINE_FOLDER "/" ENGINE_COMMITTED_FILE, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
    bool has;

    if (fd < 0) {
        return errno != ENOENT;
    }
    has = engine_read_floor(fd).term != 0;
    close(fd);
    return has;
}

/* RET_LOG is to be closed if this succeeds. */
static int read_end(const struct state_dir *dir, struct engine_log *ret_log, struct error *error)
{
    int rv = engine_log_read(dir->fd, ENGINE_FOLDER, ENGINE_LOG_ENTRIES, ret_log, error);

    if (rv == ERROR_NONE && ret_log->damaged) {
        engine_log_close(ret_log);
        return error_set(
            error, ERROR_CORRUPT,
            "The log is damaged, so this member can't get a new copy by itself. Run "
            "`lbstated --replace-copy`. See \"Damaged log\" in doc/how-to/recovery.md");
    }
    return rv;
}

bool set_aside_would_repair(const struct state_dir *dir)
{
    struct engine_log log;
    struct error error; /* The start has failed already, and reports its own. */

    if (engine_log_read(dir->fd, ENGINE_FOLDER, ENGINE_LOG_START, &log, &error) != ERROR_NONE) {
        return false;
    }
    engine_log_close(&log);
    if (!log.damaged || read_end(dir, &log, &error) != ERROR_NONE) {
        return false;
    }
    engine_log_close(&log);
    return true;
}

int set_aside_at(const struct state_dir *dir, const struct engine_log *log,
                 struct engine_floor floor, struct error *error)
{
    char name[SET_ASIDE_NAME_SIZE];
    int rv = choose_name(dir, name, error);

    if (rv == ERROR_NONE) {
        rv = replace(dir, log, floor, name, error);
    }
    if (rv == ERROR_NONE) {
        log_event(LOG_LEVEL_WARNING, "node",
                  "Set this member's copy of the database aside: getting a new one from the leader",
                  LOG_TEXT("state_dir", dir->path), LOG_TEXT("folder", name));
    }
    return rv;
}

int set_aside(const struct state_dir *dir, struct error *error)
{
    struct engine_log log;
    int rv = read_end(dir, &log, error);

    if (rv == ERROR_NONE) {
        const struct engine_floor end = {log.last_term, log.last_index};

        rv = set_aside_at(dir, &log, log.floor.term != 0 ? log.floor : end, error);
        engine_log_close(&log);
    }
    return rv;
}

int set_aside_resume(const struct state_dir *dir, bool *ret_is_pending, struct error *error)
{
    struct engine_log log;
    int rv;

    *ret_is_pending = false;
    if (!has_floor(dir)) {
        return ERROR_NONE;
    }
    rv = read_end(dir, &log, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    *ret_is_pending = log.floor.term != 0;
    if (*ret_is_pending && log.last_index > 0) {
        rv = replace(dir, &log, log.floor, DROPPED_FOLDER, error);
    }
    engine_log_close(&log);
    return rv;
}
