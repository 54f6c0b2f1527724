#include "daemon/damaged_start.h"

#include "base/clock.h"
#include "cluster/leadership.h"
#include "daemon/ask.h"
#include "node/set_aside.h"

#include <stdlib.h>
#include <uv.h>

#define ANSWER_TIMEOUT_US UINT64_C(1000000)
#define PAUSE_MS          100

static int connect_member(void *data, uint64_t member_id, int *ret_fd, struct error *error)
{
    return tunnel_connect(data, member_id, ret_fd, error);
}

/* Sets *RET_FOUND if another member says that it leads. */
static int find_leader(const struct bring_up *parts, const struct directory *directory,
                       bool *ret_found, struct error *error)
{
    struct peer_request *requests = calloc(directory->n_members, sizeof *requests);
    size_t n = 0;
    int rv;

    if (requests == NULL) {
        return error_no_memory(error);
    }
    for (size_t i = 0; i < directory->n_members; i++) {
        if (directory->members[i].id != node_id(parts->node)) {
            peer_request_init(&requests[n]);
            requests[n].member_id = directory->members[i].id;
            requests[n].method = "POST";
            requests[n].target = "/internal/cluster/leader";
            requests[n++].deadline_us = clock_monotonic_us() + ANSWER_TIMEOUT_US;
        }
    }
    rv = ask_members(requests, n, connect_member, parts->tunnel, error);
    for (size_t i = 0; i < n && rv == ERROR_NONE; i++) {
        uint64_t leader_id = 0;

        if (leadership_read_answer(&requests[i], &leader_id) &&
            leader_id == requests[i].member_id) {
            *ret_found = true;
        }
        arena_close(&requests[i].arena);
    }
    free(requests);
    return rv;
}

static int await_leader(const struct bring_up *parts, const struct directory *directory,
                        bool (*canceled)(void *data), void *data, struct error *error)
{
    const uint64_t deadline_us = clock_monotonic_us() + DAMAGED_START_WAIT_MS * UINT64_C(1000);

    while (!canceled(data)) {
        bool found = false;
        int rv = find_leader(parts, directory, &found, error);

        if (rv != ERROR_NONE || found) {
            return rv;
        }
        if (clock_monotonic_us() >= deadline_us) {
            return error_set(
                error, ERROR_UNAVAILABLE,
                "The log is damaged: the newest snapshot in %s/" ENGINE_FOLDER
                " can't be used, and no other member leads. Start the other members: "
                "this one then gets a new copy at its next start. If they run but need "
                "its vote, as in a pair, stop this service and run `lbstated "
                "--replace-copy` as its user. Otherwise see doc/how-to/recovery.md",
                node_state_dir(parts->node)->path);
        }
        uv_sleep(PAUSE_MS);
    }
    return error_set(error, ERROR_CANCELED, "The start was canceled");
}

int damaged_start_repair(const struct bring_up *parts, bool (*canceled)(void *data), void *data,
                         struct error *error)
{
    const struct directory *directory = directory_get(parts->directory);
    const struct state_dir *dir = node_state_dir(parts->node);
    int rv = ERROR_CORRUPT;

    if (directory->n_members > 1 && set_aside_would_repair(dir)) {
        error_clear(error);
        rv = await_leader(parts, directory, canceled, data, error);
    }
    directory_free(directory);
    return rv == ERROR_NONE ? set_aside(dir, error) : rv;
}
