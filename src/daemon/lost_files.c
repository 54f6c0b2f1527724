#include "daemon/lost_files.h"

#include "base/log.h"
#include "cluster/cluster.h"
#include "node/engine_log.h"
#include "node/identity.h"
#include "node/state_file.h"
#include "tunnel/certificate.h"
#include "tunnel/directory.h"

#include <errno.h>
#include <stdio.h>
#include <unistd.h>

/* An empty file: the engine has run as a member. Without it, a member that has lost node.json and
 * the engine's folder would look like one that has just joined. */
#define STARTED_FILE "started"

/* What the files say about this node. */
struct evidence {
    bool has_key;
    uint8_t pin[PIN_SIZE];
    size_t n_members;         /* In cluster.json. */
    struct identity identity; /* id 0: unknown. */
};

static int read_key(const struct state_dir *dir, struct evidence *evidence, struct error *error)
{
    struct certificate *certificate;
    int rv = certificate_load(dir, MEMBER_KEY_FILE, &certificate, error);

    if (rv == ERROR_NOT_FOUND) {
        error_clear(error);
        return ERROR_NONE;
    }
    if (rv != ERROR_NONE) {
        return state_file_advise(error);
    }
    evidence->has_key = true;
    certificate_pin(certificate, evidence->pin);
    certificate_free(certificate);
    return ERROR_NONE;
}

static int read_directory(const struct state_dir *dir, struct evidence *evidence,
                          struct error *error)
{
    const struct directory_member *own = NULL;
    const struct directory_token *token = NULL;
    const struct directory *directory;
    struct directory_holder *holder;

    if (directory_holder_open(dir, &holder, error) != ERROR_NONE) {
        return state_file_advise(error);
    }
    directory = directory_get(holder);
    evidence->n_members = directory->n_members;
    if (!evidence->has_key || !directory_by_pin(directory, evidence->pin, &own, &token)) {
        own = !evidence->has_key && directory->n_members == 1 ? directory->members : NULL;
    }
    if (own != NULL) {
        evidence->identity.id = own->id;
        snprintf(evidence->identity.address, sizeof evidence->identity.address, "%s",
                 own->raft_address);
    }
    directory_free(directory);
    directory_holder_close(holder);
    return ERROR_NONE;
}

/* Without cluster.json a node can reach no other, so it must be alone in Raft's configuration. */
static int check_alone(const struct state_dir *dir, struct evidence *evidence, struct error *error)
{
    struct engine_log log;
    bool lags;
    int rv = engine_log_read(dir->fd, ENGINE_FOLDER, ENGINE_LOG_MEMBERS, &log, error);

    if (rv != ERROR_NONE) {
        return error_prefix(error, "%s/" ENGINE_FOLDER ": ", dir->path);
    }
    /* The log of a node that joined may be empty, or end before its joining. */
    lags =
        state_dir_has(dir, ENGINE_FOLDER "/" MEMBER_MARK) && log.first_member.id <= FIRST_NODE_ID;
    if (log.n_members > 1 || lags) {
        rv = error_set(error, ERROR_CORRUPT,
                       "%s/" DIRECTORY_FILE " is missing, but this node is a member of a cluster. "
                       "Copy the file from another member, give it the owner of the state "
                       "directory, and start again",
                       dir->path);
    } else if (state_dir_has(dir, STARTED_FILE) && unlinkat(dir->fd, STARTED_FILE, 0) != 0) {
        rv = error_errno(error, ERROR_IO, errno, "Failed removing %s/" STARTED_FILE, dir->path);
    } else {
        evidence->identity = log.first_member;
    }
    engine_log_close(&log);
    return rv;
}

static int check_key(const struct state_dir *dir, const struct evidence *evidence,
                     struct error *error)
{
    if (evidence->has_key || evidence->n_members == 0) {
        return ERROR_NONE;
    }
    if (evidence->n_members > 1) {
        return error_set(
            error, ERROR_CORRUPT,
            "%s/" MEMBER_KEY_FILE " is missing, and the other members accept no other "
            "key. Restore the file from a copy of this state directory. Or remove this "
            "member from the cluster with --force, move its state directory aside and join again",
            dir->path);
    }
    log_event(LOG_LEVEL_WARNING, "daemon",
              MEMBER_KEY_FILE
              " is missing: making a new key. Run lbctl cluster rotate-key before you add a member",
              LOG_TEXT("state_dir", dir->path));
    return ERROR_NONE;
}

static int rebuild_identity(const struct state_dir *dir, struct identity *identity,
                            bool *has_new_identity, struct error *error)
{
    bool is_empty;
    int rv = state_dir_folder_is_empty(dir, ENGINE_FOLDER, &is_empty, error);

    if (rv == ERROR_NONE && is_empty &&
        (identity->id == FIRST_NODE_ID || state_dir_has(dir, STARTED_FILE))) {
        /* With its old id it could elect a leader that lacks writes which it has confirmed. */
        return error_set(error, ERROR_CORRUPT,
                         "%s has lost " IDENTITY_FILE " and the log of this member. Remove the "
                         "member from the cluster with --force, move its state directory aside "
                         "and join again. If it was the only member, restore a backup",
                         dir->path);
    }
    if (rv != ERROR_NONE || is_empty) {
        return rv; /* A node that has just joined has no node.json yet. */
    }
    identity->bootstrapped = true;
    rv = identity_save(dir, identity, error);
    if (rv == ERROR_NONE) {
        log_event(LOG_LEVEL_WARNING, "daemon",
                  IDENTITY_FILE " was missing: rebuilt it from the other files",
                  LOG_TEXT("state_dir", dir->path), LOG_INTEGER("id", identity->id));
        *has_new_identity = true;
    }
    return rv;
}

void lost_files_mark_started(const struct state_dir *dir)
{
    struct error error;

    if (state_dir_has(dir, DIRECTORY_FILE) && !state_dir_has(dir, STARTED_FILE) &&
        state_file_replace(dir, STARTED_FILE, "", 0, &error) != ERROR_NONE) {
        log_event(LOG_LEVEL_WARNING, "daemon", "Failed saving that this member has started",
                  LOG_TEXT("reason", error.message));
    }
}

int lost_files_check(const struct state_dir *dir, bool *has_new_identity, struct error *error)
{
    struct evidence evidence = {0};
    int rv = read_key(dir, &evidence, error);

    if (rv == ERROR_NONE) {
        rv = state_dir_has(dir, DIRECTORY_FILE) ? read_directory(dir, &evidence, error)
                                                : check_alone(dir, &evidence, error);
    }
    if (rv == ERROR_NONE) {
        rv = check_key(dir, &evidence, error);
    }
    if (rv == ERROR_NONE && evidence.identity.id != 0 && !state_dir_has(dir, IDENTITY_FILE)) {
        rv = rebuild_identity(dir, &evidence.identity, has_new_identity, error);
    }
    return rv;
}
