#include "daemon/recover_state.h"

#include "base/clock.h"
#include "base/json_read.h"
#include "daemon/ask.h"
#include "daemon/removed.h"

#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

/* For the answers of all other members. */
#define ASK_TIMEOUT_US (5 * UINT64_C(1000000))

static int explain_no_identity(const struct state_dir *dir, struct error *error)
{
    bool is_empty;
    int rv = state_dir_folder_is_empty(dir, ENGINE_FOLDER, &is_empty, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    return error_set(error, ERROR_FORBIDDEN,
                     is_empty ? "%s is empty: there is nothing to recover"
                              : "%s/" IDENTITY_FILE " is missing. Start the service, which "
                                "rebuilds the file. Then stop it, and repeat this command",
                     dir->path);
}

static int load_key(struct recovery *r, struct error *error)
{
    const struct state_dir *dir = node_state_dir(r->node);

    r->has_new_key = !state_dir_has(dir, MEMBER_KEY_FILE);
    return r->has_new_key ? certificate_new("lbstate", &r->certificate, error)
                          : certificate_load(dir, MEMBER_KEY_FILE, &r->certificate, error);
}

int recover_open(struct recovery *r, struct error *error)
{
    const char *path = r->settings->state_dir;
    int rv;

    signal(SIGPIPE, SIG_IGN); /* Another member may close its connection. */
    /* node_open() would create it. */
    if (access(path, F_OK) != 0) {
        return error_errno(error, ERROR_INVALID, errno, "Can't open the state directory %s", path);
    }
    rv = node_open(path, &r->node, error);
    if (rv == ERROR_CONFLICT) {
        return error_prefix(error, "Stop the service first. ");
    }
    if (rv == ERROR_NONE && node_id(r->node) == 0) {
        rv = explain_no_identity(node_state_dir(r->node), error);
    }
    if (rv == ERROR_NONE) {
        rv = load_key(r, error);
    }
    if (rv == ERROR_NONE) {
        rv = directory_holder_open(node_state_dir(r->node), &r->holder, error);
    }
    if (rv == ERROR_NONE) {
        rv = removed_check(node_state_dir(r->node), r->holder, NULL, error);
    }
    if (rv == ERROR_NONE) {
        r->directory = directory_get(r->holder);
    }
    return rv;
}

int recover_read_log(struct recovery *r, struct error *error)
{
    return engine_log_read(node_state_dir(r->node)->fd, ENGINE_FOLDER, ENGINE_LOG_ALL, &r->log,
                           error);
}

void recover_close(struct recovery *r)
{
    engine_log_close(&r->log);
    directory_free(r->recovered.directory);
    directory_free(r->directory);
    if (r->holder != NULL) {
        directory_holder_close(r->holder);
    }
    certificate_free(r->certificate);
    if (r->node != NULL) {
        node_close(r->node);
    }
}

static void print_log(const char *who, uint64_t index, uint64_t term)
{
    printf("%s: the log goes to entry %" PRIu64 " of term %" PRIu64, who, index, term);
}

void recover_describe_log(const struct recovery *r)
{
    const struct directory_member *own = directory_by_id(r->directory, node_id(r->node));

    print_log(own == NULL ? "this node" : own->name, r->log.last_index, r->log.last_term);
    printf(" (this node)\n");
    for (size_t i = 0; i < r->log.n_findings; i++) {
        const struct engine_log_finding *finding = &r->log.findings[i];

        printf("    %s, entry %" PRIu64 ": %s\n", finding->file, finding->entry, finding->text);
    }
}

static void read_answer(const struct peer_request *request, struct recover_answer *answer)
{
    json_t *root = json_read(request->response_body, request->response_size, 0, NULL);
    json_int_t leader;
    json_int_t index;
    json_int_t term;
    const json_t *voters;

    if (root != NULL && json_unpack(root, "{s:I, s:I, s:I, s:o}", "leader", &leader, "last_index",
                                    &index, "last_term", &term, "voters", &voters) == 0) {
        *answer = (struct recover_answer){
            .known = true,
            .leader = (uint64_t)leader,
            .last_index = (uint64_t)index,
            .last_term = (uint64_t)term,
            .term = (uint64_t)json_integer_value(json_object_get(root, "term")),
            .awaits_copy = json_is_true(json_object_get(root, "awaits_copy"))};
        for (size_t i = 0; i < json_array_size(voters) && i < MEMBERS_MAX; i++) {
            answer->voters[answer->n_voters++] =
                (uint64_t)json_integer_value(json_array_get(voters, i));
        }
    }
    json_decref(root);
}

static void describe_answer(const struct directory_member *member,
                            const struct peer_request *request, const struct recover_answer *answer,
                            struct tunnel *tunnel)
{
    struct tunnel_status status;

    tunnel_get_status(tunnel, member->id, &status);
    if (answer->known) {
        print_log(member->name, answer->last_index, answer->last_term);
        printf("\n");
    } else if (request->error.code != ERROR_NONE) {
        /* The tunnel's reason names the address. */
        printf("%s: doesn't answer: %s\n", member->name,
               status.failure[0] != '\0' ? status.failure : request->error.message);
    } else {
        printf("%s: runs, but doesn't report the end of its log\n", member->name);
    }
}

static int connect_member(void *data, uint64_t member_id, int *ret_fd, struct error *error)
{
    return tunnel_connect(data, member_id, ret_fd, error);
}

int recover_ask(const struct recovery *r, struct recover_answer *answers, struct error *error)
{
    const struct tunnel_options options = {
        .directory = r->holder,
        .state_dir = node_state_dir(r->node),
        .certificate = r->certificate,
        .engine_address = node_address(r->node), /* Unused: this tunnel doesn't listen. */
    };
    const struct directory_member *members[MEMBERS_MAX];
    struct peer_request *requests = calloc(r->directory->n_members + 1, sizeof *requests);
    struct tunnel *tunnel = NULL;
    size_t n = 0;
    int rv;

    if (requests == NULL) {
        return error_no_memory(error);
    }
    rv = tunnel_start(&options, &tunnel, error);
    for (size_t i = 0; i < r->directory->n_members && rv == ERROR_NONE; i++) {
        if (r->directory->members[i].id != node_id(r->node)) {
            peer_request_init(&requests[n]);
            requests[n].member_id = r->directory->members[i].id;
            requests[n].method = "GET";
            requests[n].target = "/internal/cluster/log";
            requests[n].deadline_us = clock_monotonic_us() + ASK_TIMEOUT_US;
            members[n++] = &r->directory->members[i];
        }
    }
    if (rv == ERROR_NONE) {
        rv = ask_members(requests, n, connect_member, tunnel, error);
    }
    for (size_t i = 0; i < n && rv == ERROR_NONE; i++) {
        struct recover_answer *answer = &answers[members[i] - r->directory->members];

        if (requests[i].error.code == ERROR_NONE && requests[i].status == 200) {
            read_answer(&requests[i], answer);
        }
        describe_answer(members[i], &requests[i], answer, tunnel);
        arena_close(&requests[i].arena);
    }
    tunnel_stop(tunnel);
    free(requests);
    return rv;
}
