#include "daemon/recover.h"

#include "base/buffer.h"
#include "cluster/cluster.h"
#include "daemon/former.h"
#include "daemon/recover_state.h"
#include "node/engine_log.h"
#include "node/node.h"
#include "node/recovery.h"
#include "node/set_aside.h"
#include "node/state_file.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* -- Checks --------------------------------------------------------------------- */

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
    int rv = answers == NULL ? error_no_memory(error) : recover_ask(r, answers, error);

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

static int commit(const struct recovery *r, struct error *error)
{
    /* As check_key() in recover_undo.c will find. */
    const bool needs_old_key = r->has_new_key && r->directory->n_members > 0;
    char backup[RECOVERY_BACKUP_SIZE];
    int rv = recovery_commit(node_state_dir(r->node), backup, error);

    if (rv == ERROR_NONE) {
        printf("\n"
               "Done. Start the service, then add members (lbctl cluster add NAME).\n"
               "The earlier state is in %s/%s; lbstated --undo-recovery returns to it%s.\n",
               node_state_dir(r->node)->path, backup,
               needs_old_key ? " only if you restore " MEMBER_KEY_FILE " into that folder" : "");
    }
    return rv;
}

int recover(const struct daemon_settings *settings, struct error *error)
{
    struct recovery r = {.settings = settings};
    struct error ignored;
    int rv = recover_open(&r, error);

    if (rv == ERROR_NONE) {
        rv = recover_read_log(&r, error);
    }
    if (rv == ERROR_NONE) {
        recover_describe_log(&r);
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
    recover_close(&r);
    return rv;
}
