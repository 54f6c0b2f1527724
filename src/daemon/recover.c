#include "daemon/recover.h"

#include "base/buffer.h"
#include "base/clock.h"
#include "base/json_read.h"
#include "cluster/cluster.h"
#include "daemon/ask.h"
#include "daemon/former.h"
#include "daemon/removed.h"
#include "node/engine_log.h"
#include "node/node.h"
#include "node/recovery.h"
#include "node/set_aside.h"
#include "node/state_file.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <jansson.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* For the answers of all other members. */
#define ASK_TIMEOUT_US (5 * UINT64_C(1000000))

struct recovery {
    const struct daemon_settings *settings;
    struct node *node; /* Open: the state directory is locked. */
    struct certificate *certificate;
    bool has_new_key; /* member.pem is lost. */
    struct directory_holder *holder;
    const struct directory *directory;
    struct engine_log log;
    struct recovered recovered;
};

/* -- Checks --------------------------------------------------------------------- */

static void print_log(const char *who, uint64_t index, uint64_t term)
{
    printf("%s: the log goes to entry %" PRIu64 " of term %" PRIu64, who, index, term);
}

static void describe_own_log(const struct recovery *r)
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
        *answer = (struct recover_answer){.known = true,
                                          .leader = (uint64_t)leader,
                                          .last_index = (uint64_t)index,
                                          .last_term = (uint64_t)term};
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

/* Fills ANSWERS, one for each member of the directory. This node's stays empty. */
static int ask_others(const struct recovery *r, struct recover_answer *answers, struct error *error)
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
    int rv = requests == NULL ? error_no_memory(error) : tunnel_start(&options, &tunnel, error);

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

/* Returns the name of a lost file without which no other member can be asked; NULL: none. */
static const char *find_lost_file(const struct recovery *r)
{
    if (r->directory->n_members == 0 && r->log.n_members > 1) {
        return DIRECTORY_FILE;
    }
    return r->has_new_key && r->directory->n_members > 1 ? MEMBER_KEY_FILE : NULL;
}

static int check_lost_file(const struct recovery *r, struct error *error)
{
    printf("%s is missing, so this node can neither ask the other members nor stop them.\n",
           find_lost_file(r));
    if (!r->settings->recover_accept_loss) {
        return error_set(error, ERROR_FORBIDDEN,
                         "Restore %s, or recover another member. If neither is possible, stop all "
                         "other members for good and add --accept-loss",
                         find_lost_file(r));
    }
    return ERROR_NONE;
}

static int check_others(const struct recovery *r, struct error *error)
{
    struct recover_answer *answers = calloc(MEMBERS_MAX, sizeof *answers);
    int rv = answers == NULL ? error_no_memory(error) : ask_others(r, answers, error);

    if (rv == ERROR_NONE) {
        rv = recover_compare(&r->log, node_id(r->node), r->directory, answers,
                             r->settings->recover_accept_loss, error);
    }
    free(answers);
    return rv;
}

static int check_log(const struct recovery *r, struct error *error)
{
    if (r->log.floor.term != 0 && (r->log.last_index == 0 || !r->settings->recover_accept_loss)) {
        return error_set(error, ERROR_FORBIDDEN,
                         "This node has set its copy aside, and the new one is incomplete. Its "
                         "former log goes to entry %" PRIu64 " of term %" PRIu64
                         ". Recover another member, or put the newest folder " SET_ASIDE_PREFIX
                         "TIME in the place of " ENGINE_FOLDER ". See doc/how-to/damage.md",
                         r->log.floor.index, r->log.floor.term);
    }
    if (r->log.last_index == 0 && r->log.damaged) {
        return error_set(error, ERROR_FORBIDDEN,
                         "Nothing in the log of this node can be used without the damaged files. "
                         "Recover another member, or restore a backup");
    }
    if (r->log.last_index == 0) {
        return error_set(error, ERROR_FORBIDDEN,
                         "This node has no records: it is a spare, or never joined. Recover "
                         "another member, or restore a backup");
    }
    if (r->log.lost && !r->settings->recover_accept_loss) {
        return error_set(error, ERROR_FORBIDDEN,
                         "The log of this node is damaged: what it has behind entry %" PRIu64
                         " can't be used. Recover another member, or restore a backup. To go on "
                         "without those entries, add --accept-loss",
                         r->log.last_index);
    }
    return ERROR_NONE;
}

/* Only the copy shows whether all entries fit the database, so this is checked last. */
static int check_need(const struct recovery *r, struct error *error)
{
    if (r->directory->n_members <= 1 && !r->log.damaged && find_lost_file(r) == NULL) {
        return error_set(
            error, ERROR_FORBIDDEN,
            "There is nothing to recover: this node is the only member, and its log is intact");
    }
    return ERROR_NONE;
}

/* -- The copy ---------------------------------------------------------------------- */

/* A member that moved without a leader has its address only in the member directory. */
static void keep_address(const struct directory_member *before, struct directory_member *own)
{
    if (before != NULL && strcmp(before->address, own->address) != 0) {
        memcpy(own->record_address, own->address, sizeof own->record_address);
        memcpy(own->address, before->address, sizeof own->address);
    }
}

static int save_directory(const struct recovery *r, struct error *error)
{
    struct buffer text = {0};
    int rv;

    if (r->recovered.directory == NULL) {
        return ERROR_NONE;
    }
    keep_address(directory_by_id(r->directory, node_id(r->node)), r->recovered.directory->members);
    directory_encode_file(r->recovered.directory, &text);
    rv = buffer_failed(&text)
             ? error_no_memory(error)
             : state_file_replace(node_state_dir(r->node), RECOVERY_FOLDER "/" DIRECTORY_FILE,
                                  text.data, text.size, error);
    buffer_close(&text);
    return rv;
}

static int save_former(const struct recovery *r, struct error *error)
{
    const struct state_dir *dir = node_state_dir(r->node);
    struct former_list list;
    int rv = former_load(dir, &list, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    former_drop_current(&list, r->directory);
    rv = former_add(&list, r->directory, node_id(r->node), error);
    if (rv == ERROR_NONE) {
        rv = former_save(dir, RECOVERY_FOLDER "/" RECOVERY_FORMER_FILE, &list, error);
    }
    if (rv == ERROR_NONE && r->directory->n_members > 1) {
        rv = certificate_save(dir, RECOVERY_FOLDER "/" RECOVERY_KEY_FILE, r->certificate, error);
    }
    free(list.members);
    return rv;
}

static int make_copy(struct recovery *r, struct error *error)
{
    const struct state_dir *dir = node_state_dir(r->node);
    const struct directory *directory = r->directory;
    struct identity identity = {.id = node_id(r->node)};
    uint64_t highest_id =
        directory->n_members == 0 ? 0 : directory->members[directory->n_members - 1].id;
    char *path = NULL;
    int rv;

    snprintf(identity.address, sizeof identity.address, "%s", node_raft_address(r->node));
    rv = recovery_prepare(dir, &identity, &r->log, error);
    if (rv == ERROR_NONE && asprintf(&path, "%s/" RECOVERY_FOLDER, dir->path) < 0) {
        rv = error_no_memory(error);
    }
    if (rv == ERROR_NONE) {
        rv = recover_records(path, identity.id, r->certificate, highest_id, &r->recovered, error);
        free(path);
    }
    if (rv == ERROR_NONE) {
        rv = save_directory(r, error);
    }
    if (rv == ERROR_NONE && r->has_new_key) {
        rv = certificate_save(dir, RECOVERY_FOLDER "/" MEMBER_KEY_FILE, r->certificate, error);
    }
    return rv == ERROR_NONE ? save_former(r, error) : rv;
}

/* A copy with an entry that doesn't fit is made again without it. */
static int make_usable_copy(struct recovery *r, struct error *error)
{
    int rv = make_copy(r, error);
    const uint64_t misfit_index = r->recovered.misfit_index;

    if (misfit_index == 0) {
        return rv;
    }
    printf("Entry %" PRIu64 " doesn't fit the database of this node.\n", misfit_index);
    if (!r->settings->recover_accept_loss) {
        return error_set(
            error, ERROR_FORBIDDEN,
            "The entries from %" PRIu64 " on can't be used. To go on without their "
            "writes, add --accept-loss. See \"An entry doesn't fit\" in doc/how-to/damage.md",
            misfit_index);
    }
    r->log.damaged = true;
    rv = engine_log_cut(&r->log, node_state_dir(r->node)->fd, ENGINE_FOLDER, misfit_index, error);
    return rv == ERROR_NONE ? make_copy(r, error) : rv;
}

/* -- Confirmation --------------------------------------------------------------------- */

static void explain(const struct recovery *r)
{
    const struct directory *directory = r->directory;
    bool several = false;

    printf("\nWith this log the records are those of revision %" PRId64 ": %s.\n",
           r->recovered.records_revision,
           r->recovered.counts[0] != '\0' ? r->recovered.counts
                                          : "0 networks, 0 load balancers, 0 forwards");
    if (r->recovered.changed_at[0] != '\0') {
        printf("That revision was written at %s.\n", r->recovered.changed_at);
    }
    for (size_t i = 0; i < directory->n_members; i++) {
        if (directory->members[i].id != node_id(r->node)) {
            printf("%s%s", several ? ", " : "This node becomes the whole cluster. Given up: ",
                   directory->members[i].name);
            several = true;
        }
    }
    if (several) {
        printf(".\n"
               "Writes that only they have are lost. They can't return with their state "
               "directories: move\n"
               "each one aside, then join again. Do this only if a majority of the voters is "
               "lost for\n"
               "good, and only on the member with the longest log. To see the end of a member's "
               "log, stop it\n"
               "and run this command there.\n");
    } else if (find_lost_file(r) != NULL) {
        printf("This node becomes the whole cluster. Writes that only other members have are "
               "lost.\n");
    } else {
        printf("This node continues with these records, without the damaged part of its log.\n");
    }
    fflush(stdout);
}

int recover_confirm(const struct daemon_settings *settings, const char *action, struct error *error)
{
    char answer[16] = "";

    if (settings->recover_yes) {
        return ERROR_NONE;
    }
    if (!isatty(STDIN_FILENO)) {
        return error_set(error, ERROR_CANCELED,
                         "Nothing was changed. To %s, run this command with a terminal as its "
                         "standard input, or add --yes",
                         action);
    }
    printf("Continue (yes/no)? ");
    fflush(stdout);
    if (fgets(answer, sizeof answer, stdin) != NULL && strcmp(answer, "yes\n") == 0) {
        return ERROR_NONE;
    }
    return error_set(error, ERROR_CANCELED,
                     "Nothing was changed. To %s, answer \"yes\", or add --yes", action);
}

/* -- Steps ----------------------------------------------------------------------- */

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

static int open_state(struct recovery *r, struct error *error)
{
    const char *path = r->settings->state_dir;
    int rv;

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
        rv = engine_log_read(node_state_dir(r->node)->fd, ENGINE_FOLDER, ENGINE_LOG_ALL, &r->log,
                             error);
    }
    return rv;
}

static void close_state(struct recovery *r)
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

static int commit(const struct recovery *r, struct error *error)
{
    char backup[RECOVERY_BACKUP_SIZE];
    int rv = recovery_commit(node_state_dir(r->node), backup, error);

    if (rv == ERROR_NONE) {
        printf("\n"
               "Done. Start the service, then add members (lbctl cluster add NAME).\n"
               "The earlier state is in %s/%s; lbstated --undo-recovery returns to it.\n",
               node_state_dir(r->node)->path, backup);
    }
    return rv;
}

int recover(const struct daemon_settings *settings, struct error *error)
{
    struct recovery r = {.settings = settings};
    struct error ignored;
    int rv;

    signal(SIGPIPE, SIG_IGN); /* Another member may close its connection. */
    rv = open_state(&r, error);
    if (rv == ERROR_NONE) {
        describe_own_log(&r);
        rv = find_lost_file(&r) != NULL ? check_lost_file(&r, error) : check_others(&r, error);
    }
    if (rv == ERROR_NONE) {
        rv = check_log(&r, error);
    }
    if (rv == ERROR_NONE) {
        rv = make_usable_copy(&r, error);
        if (rv == ERROR_NONE) {
            rv = check_need(&r, error);
        }
        if (rv == ERROR_NONE) {
            explain(&r);
            rv = recover_confirm(settings, "recover this node", error);
        }
        if (rv == ERROR_NONE) {
            rv = commit(&r, error);
        } else {
            recovery_finish(node_state_dir(r.node), &ignored); /* Removes the copy. */
        }
    }
    close_state(&r);
    return rv;
}
