/* The ways back from a recovery: --undo-recovery on the recovered member, and --reinstate on a
 * member that it stopped. */
#include "daemon/recover.h"

#include "base/buffer.h"
#include "daemon/removed.h"
#include "node/recovery.h"
#include "node/set_aside.h"
#include "node/state_file.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>

#define PATH_SIZE          (RECOVERY_BACKUP_SIZE + 32)
#define DIRECTORY_SIZE_MAX ((size_t)1024 * 1024)

static int open_dir(const char *path, struct state_dir *ret_dir, struct error *error)
{
    int rv;

    /* state_dir_open() would create it. */
    if (access(path, F_OK) != 0) {
        return error_errno(error, ERROR_INVALID, errno, "Can't open the state directory %s", path);
    }
    rv = state_dir_open(path, ret_dir, error);
    return rv == ERROR_CONFLICT ? error_prefix(error, "Stop the service first. ") : rv;
}

/* Reads the member directory in FOLDER. That of a standalone node has no members. */
static int read_members(const struct state_dir *dir, const char *folder,
                        struct directory **ret_directory, struct error *error)
{
    struct buffer text = {0};
    char path[PATH_SIZE];
    int rv;

    snprintf(path, sizeof path, "%s/" DIRECTORY_FILE, folder);
    if (!state_dir_has(dir, path)) {
        return directory_new(0, 0, ret_directory, error);
    }
    rv = state_file_read(dir, path, DIRECTORY_SIZE_MAX, &text, error);
    if (rv == ERROR_NONE) {
        rv = directory_decode_file(text.data, text.size, ret_directory, error);
    }
    buffer_close(&text);
    return rv;
}

static int describe(const struct state_dir *dir, const char *title, const char *folder,
                    const struct directory *directory, struct error *error)
{
    char path[PATH_SIZE];
    struct engine_log log;
    int rv;

    snprintf(path, sizeof path, "%s/" ENGINE_FOLDER, folder);
    rv = engine_log_read(dir->fd, path, ENGINE_LOG_START, &log, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    printf("%s: the log goes to entry %" PRIu64 "%s", title, log.last_index,
           log.damaged ? " and is damaged" : "");
    for (size_t i = 0; i < directory->n_members; i++) {
        printf("%s%s", i == 0 ? "; members: " : ", ", directory->members[i].name);
    }
    printf("\n");
    engine_log_close(&log);
    return ERROR_NONE;
}

/* A backup of version 0.1.0 has no key, so the members BEFORE must know the current one. */
static int check_key(const struct state_dir *dir, const char *backup,
                     const struct directory *before, struct error *error)
{
    const struct directory_member *member;
    const struct directory_token *token;
    struct certificate *certificate;
    char path[PATH_SIZE];
    uint8_t pin[PIN_SIZE];
    int rv;

    snprintf(path, sizeof path, "%s/" MEMBER_KEY_FILE, backup);
    if (before->n_members == 0 || state_dir_has(dir, path)) {
        return ERROR_NONE;
    }
    rv = certificate_load(dir, MEMBER_KEY_FILE, &certificate, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    certificate_pin(certificate, pin);
    certificate_free(certificate);
    if (!directory_by_pin(before, pin, &member, &token)) {
        return error_set(error, ERROR_FORBIDDEN,
                         "The key of this member was replaced after the recovery, so the old "
                         "members would refuse it. Restore the earlier key from a backup as %s/%s",
                         dir->path, path);
    }
    return ERROR_NONE;
}

/* Prints both states, and checks that the node can return to BACKUP. */
static int compare(const struct state_dir *dir, const char *backup, bool accept_loss,
                   struct error *error)
{
    struct directory *now = NULL;
    struct directory *before = NULL;
    int rv = read_members(dir, ".", &now, error);

    if (rv == ERROR_NONE) {
        rv = read_members(dir, backup, &before, error);
    }
    if (rv == ERROR_NONE) {
        rv = describe(dir, "now", ".", now, error);
    }
    if (rv == ERROR_NONE) {
        rv = describe(dir, backup, backup, before, error);
    }
    if (rv == ERROR_NONE) {
        rv = check_key(dir, backup, before, error);
    }
    if (rv == ERROR_NONE && now->n_members > 1 && !accept_loss) {
        rv = error_set(error, ERROR_FORBIDDEN,
                       "Members have joined since the recovery, and would continue as a second "
                       "cluster. Remove them first, or stop them for good and add --accept-loss");
    }
    directory_free(before);
    directory_free(now);
    return rv;
}

static int undo_newest(const struct state_dir *dir, const struct daemon_settings *settings,
                       char ret_kept[RECOVERY_BACKUP_SIZE], struct error *error)
{
    char backup[RECOVERY_BACKUP_SIZE];
    int rv = recovery_find_backup(dir, backup, error);

    if (rv == ERROR_NONE) {
        rv = compare(dir, backup, settings->recover_accept_loss, error);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    printf(
        "\nThis node returns to its state before the recovery. That state lacks all writes since\n"
        "the recovery. They are kept in a folder of their own, but no longer served.\n");
    rv = recover_confirm(settings, "undo the recovery", error);
    return rv == ERROR_NONE ? recovery_undo(dir, backup, ret_kept, error) : rv;
}

int recover_undo(const struct daemon_settings *settings, struct error *error)
{
    char kept[RECOVERY_BACKUP_SIZE];
    struct state_dir dir = {0};
    int rv = open_dir(settings->state_dir, &dir, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    /* Repeating an interrupted command must not undo a second recovery. */
    rv = set_aside_finish(&dir, error);
    if (rv == ERROR_NONE) {
        rv = recovery_finish_undo(&dir, kept, error);
    }
    if (rv == ERROR_NONE && kept[0] == '\0') {
        rv = undo_newest(&dir, settings, kept, error);
    }
    if (rv == ERROR_NONE) {
        printf("\nDone. Start the service here, then on the old members.\n"
               "The state with the writes since the recovery is in %s/%s.\n",
               dir.path, kept);
    }
    state_dir_close(&dir);
    return rv;
}

int recover_reinstate(const struct daemon_settings *settings, struct error *error)
{
    struct state_dir dir = {0};
    int rv = open_dir(settings->state_dir, &dir, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    rv = removed_clear(&dir, error);
    if (rv == ERROR_NOT_FOUND) {
        printf("This node isn't marked as removed. Nothing was changed.\n");
        error_clear(error);
        rv = ERROR_NONE;
    } else if (rv == ERROR_NONE) {
        printf("Done. This node can start again. It stops again if it reaches a member that was\n"
               "recovered without it.\n");
    }
    state_dir_close(&dir);
    return rv;
}
