/* lbstated --replace-copy. */
#include "daemon/recover_state.h"
#include "node/set_aside.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static uint64_t read_flushed_index(const struct state_dir *dir)
{
    const int fd = openat(dir->fd, ENGINE_FOLDER "/" ENGINE_COMMITTED_FILE, O_RDONLY | O_CLOEXEC);
    uint64_t index = 0;

    if (fd >= 0) {
        index = engine_read_flushed(fd, ENGINE_FLUSHED_OFFSET);
        close(fd);
    }
    return index;
}

/* A log on a bad sector is as damaged as one with a wrong checksum. */
static int read_damaged_log(struct recovery *r, struct error *error)
{
    int rv = recover_read_log(r, error);

    if (rv == ERROR_IO && strstr(error->message, strerror(EIO)) != NULL) {
        printf("This node's log can't be read: %s\n", error->message);
        error_clear(error);
        r->log.flushed_index = read_flushed_index(node_state_dir(r->node));
        return ERROR_NONE;
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    recover_describe_log(r);
    if (!r->log.damaged && r->log.last_index > 0) {
        return error_set(error, ERROR_FORBIDDEN,
                         "The files of this member are intact. To replace its copy nevertheless, "
                         "start it and run `lbctl cluster replace-copy`");
    }
    return ERROR_NONE;
}

/* Also raises the node's term to the highest one in which it may have voted. */
static int find_floor(struct recovery *r, struct engine_floor *ret_floor, struct error *error)
{
    struct recover_answer *answers;
    int rv;

    if (r->directory->n_members <= 1) {
        return error_set(
            error, ERROR_FORBIDDEN,
            "This node knows no other member that could send a copy. Restore a backup, "
            "or see \"Damaged log\" in doc/how-to/recovery.md");
    }
    answers = calloc(MEMBERS_MAX, sizeof *answers);
    if (answers == NULL) {
        return error_no_memory(error);
    }
    rv = recover_ask(r, answers, error);
    if (rv == ERROR_NONE) {
        rv = recover_find_floor(&r->log, node_id(r->node), r->directory, answers, ret_floor, error);
    }
    for (size_t i = 0; rv == ERROR_NONE && i < r->directory->n_members; i++) {
        r->log.term = answers[i].term > r->log.term ? answers[i].term : r->log.term;
    }
    free(answers);
    return rv;
}

int recover_replace_copy(const struct daemon_settings *settings, struct error *error)
{
    struct recovery r = {.settings = settings};
    struct engine_floor floor = {0};
    int rv = recover_open(&r, error);

    if (rv == ERROR_NONE) {
        rv = read_damaged_log(&r, error);
    }
    if (rv == ERROR_NONE) {
        rv = find_floor(&r, &floor, error);
    }
    if (rv == ERROR_NONE) {
        rv = set_aside_at(node_state_dir(r.node), &r.log, floor, error);
    }
    if (rv == ERROR_NONE) {
        printf("\nDone. Start the service: it gets a new copy from the leader.\n"
               "The damaged files are in the newest folder %s/" SET_ASIDE_PREFIX "TIME.\n",
               node_state_dir(r.node)->path);
    }
    recover_close(&r);
    return rv;
}
