#include "node/recovery.h"

#include "base/buffer.h"
#include "node/engine.h"
#include "node/raft.h"
#include "node/state_file.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

/* This file marks the copy as committed. It holds the name of the backup folder. */
#define READY_NAME "ready"
#define READY_FILE RECOVERY_FOLDER "/" READY_NAME

#define BACKUP_PREFIX "before-recovery-"
#define UNDONE_PREFIX "undone-recovery-"
#define TIME_FORMAT   "%Y%m%dT%H%M%SZ"

/* Size of the path of a file in a backup. */
#define PATH_SIZE (RECOVERY_BACKUP_SIZE + 64)

/* The files that belong to the engine's folder, and are exchanged with it. */
static const struct {
    const char *name;
    bool is_identity;  /* A copy without the file continues with the current one. */
    bool stops_others; /* A node with the file stops the abandoned members. */
} files[] = {
    {IDENTITY_FILE, true, false},     {MEMBER_KEY_FILE, true, false},
    {DIRECTORY_FILE, false, false},   {RECOVERY_FORMER_FILE, false, true},
    {RECOVERY_KEY_FILE, false, true},
};
#define N_FILES (sizeof files / sizeof files[0])

static bool has_prefix(const char *name, const char *prefix)
{
    return strncmp(name, prefix, strlen(prefix)) == 0;
}

static int fail(const struct state_dir *dir, const char *what, const char *name,
                struct error *error)
{
    return error_errno(error, ERROR_IO, errno, "Failed %s %s/%s", what, dir->path, name);
}

static int sync_folder(const struct state_dir *dir, const char *name, struct error *error)
{
    int rv = ERROR_NONE;
    int fd = openat(dir->fd, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    if (fd < 0 || fsync(fd) != 0) {
        rv = fail(dir, "syncing", name, error);
    }
    if (fd >= 0) {
        close(fd);
    }
    return rv;
}

/* -- Making the copy ----------------------------------------------------------- */

static int remove_copy(const struct state_dir *dir, struct error *error)
{
    int rv;

    if (!state_dir_has(dir, RECOVERY_FOLDER)) {
        return ERROR_NONE;
    }
    rv = state_dir_clear_folder(dir, RECOVERY_FOLDER "/" ENGINE_FOLDER, error);
    if (rv == ERROR_NONE &&
        unlinkat(dir->fd, RECOVERY_FOLDER "/" ENGINE_FOLDER, AT_REMOVEDIR) != 0 &&
        errno != ENOENT) {
        rv = fail(dir, "removing", RECOVERY_FOLDER "/" ENGINE_FOLDER, error);
    }
    if (rv == ERROR_NONE) {
        rv = state_dir_clear_folder(dir, RECOVERY_FOLDER, error);
    }
    if (rv == ERROR_NONE && unlinkat(dir->fd, RECOVERY_FOLDER, AT_REMOVEDIR) != 0) {
        rv = fail(dir, "removing", RECOVERY_FOLDER, error);
    }
    return rv;
}

/* Makes the node IDENTITY the only server in Raft's configuration: appends a new configuration to
 * the copy's log. */
static int reconfigure(const struct state_dir *copy, const struct identity *identity,
                       struct error *error)
{
    struct engine_node_info_ext self = {
        .size = sizeof self,
        .id = identity->id,
        .address = (uint64_t)(uintptr_t)identity->address,
        .engine_role = RAFT_VOTER,
    };
    engine_node *engine;
    char *path;
    int rv = ERROR_NONE;

    if (asprintf(&path, "%s/" ENGINE_FOLDER, copy->path) < 0) {
        return error_no_memory(error);
    }
    if (engine_node_create(identity->id, identity->address, path, &engine) != 0 ||
#ifdef ENGINE_HAS_AUTO_RECOVERY
        engine_node_set_auto_recovery(engine, false) != 0 ||
#endif
        engine_node_recover_ext(engine, &self, 1) != 0) {
        rv = error_set(error, ERROR_IO, "The engine can't be made a cluster of one: %s",
                       engine_node_errmsg(engine));
    }
    engine_node_destroy(engine);
    free(path);
    return rv;
}

static int fill_copy(const struct state_dir *copy, const struct identity *identity,
                     struct error *error)
{
    struct identity own = *identity;
    int rv;

    own.bootstrapped = true;
    rv = identity_save(copy, &own, error);
    return rv == ERROR_NONE ? reconfigure(copy, &own, error) : rv;
}

int recovery_prepare(const struct state_dir *dir, const struct identity *identity,
                     const struct engine_log *log, struct error *error)
{
    struct state_dir copy;
    char *path;
    int rv = remove_copy(dir, error);

    if (rv == ERROR_NONE) {
        rv = state_dir_make_folder(dir, RECOVERY_FOLDER, error);
    }
    if (rv == ERROR_NONE) {
        rv = state_dir_make_folder(dir, RECOVERY_FOLDER "/" ENGINE_FOLDER, error);
    }
    if (rv == ERROR_NONE) {
        rv = engine_log_copy(log, dir->fd, ENGINE_FOLDER, RECOVERY_FOLDER "/" ENGINE_FOLDER, error);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    if (asprintf(&path, "%s/" RECOVERY_FOLDER, dir->path) < 0) {
        return error_no_memory(error);
    }
    rv = state_dir_open(path, &copy, error);
    free(path);
    if (rv == ERROR_NONE) {
        rv = fill_copy(&copy, identity, error);
        state_dir_close(&copy);
    }
    return rv;
}

/* -- Replacing the original ------------------------------------------------------ */

/* Links the file NAME, if there is one, into BACKUP. */
static int keep_file(const struct state_dir *dir, const char *name, const char *backup,
                     struct error *error)
{
    char kept[PATH_SIZE];

    snprintf(kept, sizeof kept, "%s/%s", backup, name);
    if (linkat(dir->fd, name, dir->fd, kept, 0) != 0 && errno != EEXIST && errno != ENOENT) {
        return fail(dir, "keeping", name, error);
    }
    return ERROR_NONE;
}

/* Keeps the original files in BACKUP. An undo also removes them, because the earlier state may not
 * have had them. */
static int keep_files(const struct state_dir *dir, const char *backup, struct error *error)
{
    bool is_undo = has_prefix(backup, UNDONE_PREFIX);
    int rv = ERROR_NONE;

    for (size_t i = 0; i < N_FILES && rv == ERROR_NONE; i++) {
        if (!is_undo || !files[i].stops_others) {
            rv = keep_file(dir, files[i].name, backup, error);
        }
    }
    if (rv == ERROR_NONE) {
        rv = sync_folder(dir, backup, error);
    }
    for (size_t i = 0; i < N_FILES && rv == ERROR_NONE && is_undo; i++) {
        if (!files[i].is_identity && unlinkat(dir->fd, files[i].name, 0) != 0 && errno != ENOENT) {
            rv = fail(dir, "removing", files[i].name, error);
        }
    }
    return rv == ERROR_NONE ? sync_folder(dir, ".", error) : rv;
}

/* Keeps the files, moves the engine's folder to BACKUP, and the copy's folder to its place. Skips the
 * steps that an interrupted call has already completed. */
static int replace_engine(const struct state_dir *dir, const char *backup, struct error *error)
{
    char kept[RECOVERY_BACKUP_SIZE + sizeof ENGINE_FOLDER];
    int rv;

    if (!state_dir_has(dir, RECOVERY_FOLDER "/" ENGINE_FOLDER)) {
        return ERROR_NONE;
    }
    rv = keep_files(dir, backup, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    snprintf(kept, sizeof kept, "%s/" ENGINE_FOLDER, backup);
    if (state_dir_has(dir, ENGINE_FOLDER) && renameat(dir->fd, ENGINE_FOLDER, dir->fd, kept) != 0) {
        return fail(dir, "moving", ENGINE_FOLDER, error);
    }
    if (renameat(dir->fd, RECOVERY_FOLDER "/" ENGINE_FOLDER, dir->fd, ENGINE_FOLDER) != 0) {
        return fail(dir, "moving", RECOVERY_FOLDER "/" ENGINE_FOLDER, error);
    }
    /* If a power cut lost this move but not that of a file, keep_files() would remove that file. */
    rv = sync_folder(dir, RECOVERY_FOLDER, error);
    return rv == ERROR_NONE ? sync_folder(dir, ".", error) : rv;
}

/* Replaces the file NAME with the copy's, if there is one, and keeps the original in BACKUP. Skips
 * completed steps, too. */
static int replace_file(const struct state_dir *dir, const char *name, const char *backup,
                        struct error *error)
{
    char copy[PATH_SIZE];
    int rv;

    snprintf(copy, sizeof copy, RECOVERY_FOLDER "/%s", name);
    if (!state_dir_has(dir, copy)) {
        return ERROR_NONE;
    }
    /* An exchange that version 0.1.0 began hasn't kept the file yet. */
    rv = keep_file(dir, name, backup, error);
    if (rv == ERROR_NONE && renameat(dir->fd, copy, dir->fd, name) != 0) {
        rv = fail(dir, "moving", copy, error);
    }
    return rv;
}

/* Replaces all parts of the original, then removes what is left of the copy. */
static int replace_original(const struct state_dir *dir, const char *backup, struct error *error)
{
    int rv = state_dir_make_folder(dir, backup, error);

    if (rv == ERROR_NONE) {
        rv = replace_engine(dir, backup, error);
    }
    for (size_t i = 0; i < N_FILES && rv == ERROR_NONE; i++) {
        rv = replace_file(dir, files[i].name, backup, error);
    }
    if (rv == ERROR_NONE) {
        rv = sync_folder(dir, backup, error);
    }
    if (rv == ERROR_NONE) {
        rv = sync_folder(dir, ".", error);
    }
    if (rv == ERROR_NONE && unlinkat(dir->fd, READY_FILE, 0) != 0) {
        rv = fail(dir, "removing", READY_FILE, error);
    }
    return rv == ERROR_NONE ? remove_copy(dir, error) : rv;
}

/* Finds the highest time in the names of the folders with PREFIX that hold an engine's folder; -1:
 * there is none. */
static int find_newest(const struct state_dir *dir, const char *prefix, time_t *ret_time,
                       struct error *error)
{
    struct dirent **entries;
    int n_entries = scandirat(dir->fd, ".", &entries, NULL, NULL);

    *ret_time = -1;
    if (n_entries < 0) {
        return fail(dir, "reading", ".", error);
    }
    for (int i = 0; i < n_entries; i++) {
        const char *name = entries[i]->d_name;
        char engine[sizeof entries[i]->d_name + sizeof ENGINE_FOLDER];
        struct tm parts = {0};
        const char *end =
            has_prefix(name, prefix) ? strptime(name + strlen(prefix), TIME_FORMAT, &parts) : NULL;

        snprintf(engine, sizeof engine, "%s/" ENGINE_FOLDER, name);
        if (end != NULL && *end == '\0' && state_dir_has(dir, engine) &&
            timegm(&parts) > *ret_time) {
            *ret_time = timegm(&parts);
        }
        free(entries[i]);
    }
    free(entries);
    return ERROR_NONE;
}

static void format_name(const char *prefix, time_t at, char ret_name[RECOVERY_BACKUP_SIZE])
{
    char text[32];
    struct tm parts;

    gmtime_r(&at, &parts);
    strftime(text, sizeof text, TIME_FORMAT, &parts);
    snprintf(ret_name, RECOVERY_BACKUP_SIZE, "%s%s", prefix, text);
}

/* Chooses the name of a backup with PREFIX, and writes it to the mark in FOLDER. The name is higher
 * than all earlier ones, even within one second or after the clock was set back. */
static int mark_ready(const struct state_dir *dir, const char *folder, const char *prefix,
                      char ret_backup[RECOVERY_BACKUP_SIZE], struct error *error)
{
    char mark[PATH_SIZE];
    time_t now = time(NULL);
    time_t newest;
    int rv = find_newest(dir, prefix, &newest, error);

    if (rv == ERROR_NONE) {
        rv = sync_folder(dir, folder, error); /* The mark must not outlive a file of the copy. */
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    format_name(prefix, now > newest ? now : newest + 1, ret_backup);
    snprintf(mark, sizeof mark, "%s/" READY_NAME, folder);
    rv = state_file_replace(dir, mark, ret_backup, strlen(ret_backup), error);
    return rv == ERROR_NONE ? sync_folder(dir, folder, error) : rv;
}

int recovery_commit(const struct state_dir *dir, char ret_backup[RECOVERY_BACKUP_SIZE],
                    struct error *error)
{
    int rv = mark_ready(dir, RECOVERY_FOLDER, BACKUP_PREFIX, ret_backup, error);

    return rv == ERROR_NONE ? replace_original(dir, ret_backup, error) : rv;
}

int recovery_find_backup(const struct state_dir *dir, char ret_backup[RECOVERY_BACKUP_SIZE],
                         struct error *error)
{
    time_t newest;
    int rv = find_newest(dir, BACKUP_PREFIX, &newest, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    if (newest < 0) {
        return error_set(error, ERROR_NOT_FOUND,
                         "There is nothing to undo: %s has no folder " BACKUP_PREFIX "TIME",
                         dir->path);
    }
    format_name(BACKUP_PREFIX, newest, ret_backup);
    return ERROR_NONE;
}

int recovery_undo(const struct state_dir *dir, const char *backup,
                  char ret_kept[RECOVERY_BACKUP_SIZE], struct error *error)
{
    /* The mark comes first, because a start deletes a copy that has none. */
    int rv = mark_ready(dir, backup, UNDONE_PREFIX, ret_kept, error);

    if (rv == ERROR_NONE && renameat(dir->fd, backup, dir->fd, RECOVERY_FOLDER) != 0) {
        rv = fail(dir, "moving", backup, error);
    }
    if (rv == ERROR_NONE) {
        rv = sync_folder(dir, ".", error);
    }
    return rv == ERROR_NONE ? replace_original(dir, ret_kept, error) : rv;
}

int recovery_finish_undo(const struct state_dir *dir, char ret_kept[RECOVERY_BACKUP_SIZE],
                         struct error *error)
{
    struct buffer name = {0};
    const char *backup;
    int rv;

    ret_kept[0] = '\0';
    if (!state_dir_has(dir, READY_FILE)) {
        return remove_copy(dir, error);
    }
    rv = state_file_read(dir, READY_FILE, RECOVERY_BACKUP_SIZE - 1, &name, error);
    if (rv == ERROR_NONE) {
        backup = buffer_string(&name);
        if (backup == NULL) {
            rv = error_no_memory(error);
        } else if (!(has_prefix(backup, BACKUP_PREFIX) || has_prefix(backup, UNDONE_PREFIX)) ||
                   strchr(backup, '/') != NULL) {
            rv = error_set(error, ERROR_CORRUPT, "%s/" READY_FILE " doesn't name a folder",
                           dir->path);
        } else {
            rv = replace_original(dir, backup, error);
            snprintf(ret_kept, RECOVERY_BACKUP_SIZE, "%s",
                     has_prefix(backup, UNDONE_PREFIX) ? backup : "");
        }
    }
    buffer_close(&name);
    return rv;
}

int recovery_finish(const struct state_dir *dir, struct error *error)
{
    char kept[RECOVERY_BACKUP_SIZE];

    return recovery_finish_undo(dir, kept, error);
}
