#include "daemon/removed.h"

#include "base/buffer.h"
#include "base/clock.h"
#include "base/log.h"
#include "node/state_file.h"

#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define REMOVED_FILE  "removed"
#define FILE_SIZE_MAX 32

/* The member that is asked may be starting at the same time. */
#define ASK_US  (3 * UINT64_C(1000000))
#define STEP_MS 20

int removed_mark(const struct state_dir *dir, uint64_t by_id, struct error *error)
{
    char text[FILE_SIZE_MAX];
    int size = snprintf(text, sizeof text, "%" PRIu64 "\n", by_id);

    return state_file_replace(dir, REMOVED_FILE, text, by_id == 0 ? 0 : (size_t)size, error);
}

int removed_explain(const struct state_dir *dir, struct directory_holder *holder, uint64_t by_id,
                    struct error *error)
{
    const struct directory *directory = directory_get(holder);
    const struct directory_member *by = directory_by_id(directory, by_id);
    char reason[MEMBER_NAME_MAX + 64] = "";

    if (by != NULL) {
        snprintf(reason, sizeof reason, ": member %s continues without it", by->name);
    }
    directory_free(directory);
    return error_set(
        error, ERROR_FORBIDDEN,
        "This node was removed from its cluster%s. Keep %s: after a recovery it may have writes "
        "that no other member has. %s the directory aside and join again (doc/how-to/recovery.md)",
        reason, dir->path,
        by_id == 0 ? "To return, move"
                   : "If a recovery stopped the node by mistake, run lbstated --reinstate. "
                     "Otherwise move");
}

int removed_clear(const struct state_dir *dir, struct error *error)
{
    if (unlinkat(dir->fd, REMOVED_FILE, 0) != 0 || fsync(dir->fd) != 0) {
        return error_errno(error, errno == ENOENT ? ERROR_NOT_FOUND : ERROR_IO, errno,
                           "Failed removing %s/" REMOVED_FILE, dir->path);
    }
    return ERROR_NONE;
}

static bool accepts_our_key(struct tunnel *tunnel, uint64_t member_id)
{
    uint64_t end_us = clock_monotonic_us() + ASK_US;
    struct pollfd link = {.fd = -1, .events = POLLIN};
    struct tunnel_status status = {0};
    struct error error;

    while (status.n_links == 0 && !status.refused && clock_monotonic_us() < end_us) {
        if (link.fd < 0 && tunnel_connect(tunnel, member_id, &link.fd, &error) != ERROR_NONE) {
            return false;
        }
        if (poll(&link, 1, STEP_MS) > 0) {
            close(link.fd); /* The connection failed. The tunnel delays the next one. */
            link.fd = -1;
        }
        tunnel_get_status(tunnel, member_id, &status);
    }
    if (link.fd >= 0) {
        close(link.fd);
    }
    return status.n_links > 0;
}

static int read_mark(const struct state_dir *dir, uint64_t *ret_by_id, struct error *error)
{
    struct buffer text = {0};
    int rv = state_file_read(dir, REMOVED_FILE, FILE_SIZE_MAX, &text, error);
    const char *digits = buffer_string(&text);

    *ret_by_id = digits == NULL ? 0 : strtoull(digits, NULL, 10);
    buffer_close(&text);
    return rv;
}

int removed_check(const struct state_dir *dir, struct directory_holder *holder,
                  struct tunnel *tunnel, struct error *error)
{
    uint64_t by_id;
    int rv;

    if (!state_dir_has(dir, REMOVED_FILE)) {
        return ERROR_NONE;
    }
    rv = read_mark(dir, &by_id, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    if (by_id == 0 || tunnel == NULL || !accepts_our_key(tunnel, by_id)) {
        return removed_explain(dir, holder, by_id, error);
    }
    log_event(LOG_LEVEL_INFO, "daemon", "The member that had given up this one accepts it again",
              LOG_INTEGER("id", by_id));
    return removed_clear(dir, error);
}
