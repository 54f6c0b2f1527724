/* recover.h - lbstated --recover: continues without a majority that is lost for good, or with
 * the usable part of a damaged log. */
#ifndef LBSTATE_DAEMON_RECOVER_H
#define LBSTATE_DAEMON_RECOVER_H

#include "base/error.h"
#include "daemon/settings.h"
#include "node/engine_log.h"
#include "tunnel/certificate.h"
#include "tunnel/directory.h"

/* Prints the state and what would be lost, asks for confirmation unless the settings give it,
 * and makes this node the only member of its cluster. The service must be stopped. Nothing is
 * changed after ERROR_CONFLICT: the service runs; ERROR_FORBIDDEN: another member has more
 * entries, there is a leader, or there is nothing to recover; ERROR_CANCELED: not confirmed.
 * Also ERROR_UNAVAILABLE and the errors of node_start(). */
MUST_CHECK int recover(const struct daemon_settings *settings, struct error *error);

/* Asks at the terminal, unless the settings say yes. ERROR_CANCELED: not confirmed, or there is no
 * terminal; the message says how to do ACTION, such as "recover this node". */
MUST_CHECK int recover_confirm(const struct daemon_settings *settings, const char *action,
                               struct error *error);

/* -- recover_undo.c ---------------------------------------------------------- */

/* lbstated --undo-recovery: prints both states, asks for confirmation, and returns to the state
 * before the newest recovery. Nothing is changed after ERROR_CONFLICT: the service runs;
 * ERROR_NOT_FOUND: there is no earlier state; ERROR_FORBIDDEN: members have joined since, or the
 * earlier key is lost; ERROR_CANCELED. Also the errors of state_dir_open() and recovery_undo(). */
MUST_CHECK int recover_undo(const struct daemon_settings *settings, struct error *error);

/* lbstated --reinstate: deletes the mark of removed.h, if there is one. The errors of
 * state_dir_open(). */
MUST_CHECK int recover_reinstate(const struct daemon_settings *settings, struct error *error);

/* -- recover_replace.c ------------------------------------------------------- */

/* lbstated --replace-copy: sets the damaged or missing log of a stopped member aside, so that its next
 * start gets a new copy. Nothing is changed after ERROR_CONFLICT: the service runs; ERROR_FORBIDDEN:
 * the log is intact, or a write could be lost. Also the errors of node_open() and set_aside_at(). */
MUST_CHECK int recover_replace_copy(const struct daemon_settings *settings, struct error *error);

/* -- recover_compare.c ------------------------------------------------------- */

/* What another member says about its log. */
struct recover_answer {
    bool known; /* False: it doesn't answer, and the rest is 0. */
    uint64_t leader;
    uint64_t last_index;
    uint64_t last_term;
    bool awaits_copy;             /* Those two are the end of a log that it has set aside. */
    uint64_t term;                /* Its current one; 0: its release doesn't tell. */
    uint64_t voters[MEMBERS_MAX]; /* From its log. */
    size_t n_voters;
};

/* Checks that the node OWN_ID, whose log is LOG, is the right one to recover. ANSWERS has one element
 * for each member of DIRECTORY. ERROR_FORBIDDEN: a member leads; the members that answer can elect a
 * leader; or another one has writes that LOG lacks, which ACCEPT_LOSS permits. */
MUST_CHECK int recover_compare(const struct engine_log *log, uint64_t own_id,
                               const struct directory *directory,
                               const struct recover_answer *answers, bool accept_loss,
                               struct error *error);

/* Finds the floor (engine/extensions/floor.h) for a node that doesn't know what it has acknowledged.
 * The arguments are those of recover_compare(). ERROR_FORBIDDEN: the members that answer may lack a
 * committed entry. */
MUST_CHECK int recover_find_floor(const struct engine_log *log, uint64_t own_id,
                                  const struct directory *directory,
                                  const struct recover_answer *answers,
                                  struct engine_floor *ret_floor, struct error *error);

/* -- recover_records.c ------------------------------------------------------- */

struct recovered {
    /* The revision of the recovered records. REVISION includes the changes made here. */
    int64_t records_revision;
    int64_t revision;
    char changed_at[48]; /* When RECORDS_REVISION was written, as in RFC 3339; "": unknown. */
    char counts[256]; /* "1 networks, 2 load balancers, 0 forwards"; "": the database is empty. */
    /* The member directory of the new cluster; NULL: a standalone node. */
    struct directory *directory;
    uint64_t misfit_index; /* The entry that doesn't fit the database; 0: all fit. */
};

/* Changes the database of the copy in COPY_DIR, which must not run: deletes all members except
 * OWN_ID and all join tokens, and gives the cluster a new fingerprint. OWN is the node's key.
 * HIGHEST_ID is the highest known id of any member. The caller frees the directory with
 * directory_free(). After an error only misfit_index may be set. */
MUST_CHECK int recover_records(const char *copy_dir, uint64_t own_id, const struct certificate *own,
                               uint64_t highest_id, struct recovered *ret_recovered,
                               struct error *error);

#endif
