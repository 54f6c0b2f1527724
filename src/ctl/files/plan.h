/* plan.h - the path of import and apply from records in files to transactions.
 *
 * The daemon makes the plan: plan_check() sends the steps as dry runs, which say what each would
 * do. plan_commit() sends those that change something, each with the revision that the check saw.
 * lbctl itself knows no rule of records.
 *
 * Each function returns an enum lbstate_code. A step that the daemon refuses is no error of the
 * function. Errors are those of lbstate_call(). */
#ifndef LBSTATE_CTL_PLAN_H
#define LBSTATE_CTL_PLAN_H

#include "base/buffer.h"
#include "ctl/files/kinds.h"
#include "ctl/io/reader.h"
#include "ctl/io/spool.h"

#include <stdint.h>

/* The operations of the same names in doc/reference/api-2.md. */
enum step_op { STEP_APPLY, STEP_RESTORE, STEP_DELETE };

enum step_action {
    STEP_UNCHECKED,
    STEP_KEEPS, /* The stored record stays as it is. */
    STEP_CREATES,
    STEP_UPDATES,
    STEP_DELETES,
    STEP_REFUSED
};

#define STEP_ANY_REVISION (-1)

/* What is to happen to one record. It owns what it points to; see step_close(). */
struct step {
    /* Set by the caller. */
    enum step_op op;
    enum file_kind_id kind;
    bool adopts; /* STEP_APPLY: a stored record without an owner gets that of the plan. */
    /* Borrowed. STEP_APPLY: NULL is that of the plan. STEP_DELETE: unless NULL, the record must have it. */
    const char *owner;
    char *project;      /* NULL if the kind isn't in a project. */
    char *network;      /* NULL if the kind isn't in a network. */
    char *name;         /* NULL for the server. */
    struct input input; /* The record, after fields_check(); zeroed for a delete. */

    /* Set by plan_check(). */
    enum step_action action;
    json_t *before;     /* The stored record; NULL if there is none, or if it stays. */
    json_t *after;      /* The record as it would be stored; NULL if it stays or is deleted. */
    json_t *warnings;   /* An array of strings; NULL if there is none. */
    char *problem;      /* STEP_REFUSED: the daemon's reason, after "FILE:LINE: FIELD: ". */
    bool is_not_found;  /* STEP_REFUSED: the record, its network or its project doesn't exist. */
    bool blames_parent; /* STEP_REFUSED: the cause is the name of a project, network or uplink. */
    /* Of the stored record; 0 if there is none. For a delete the caller sets it. If that is
     * STEP_ANY_REVISION, or if the record is a load balancer, the check replaces it. */
    int64_t revision;
    bool is_in_default; /* PROJECT has no such network of its own, and uses that of "default". */

    /* The caller sets IS_SKIPPED between check and commit; plan_commit() sets the others. */
    bool is_skipped;
    bool is_done;
    int64_t done_revision; /* Of its transaction; 0: the answer was unreadable. */

    bool may_get_advice; /* For the caller, who needn't load other new records to warn. */

    /* Private; see step_pack(). */
    struct spool *spool;
    struct {
        struct spool_span record;
        struct spool_span lines;
        struct spool_span before;
        struct spool_span after;
    } packed;
};

void step_close(struct step *step);

/* Gives STEP copies of the names, each of which may be NULL. */
void step_set_names(struct step *step, const char *project, const char *network, const char *name);

/* The same with the members "project", "network" and "name" of ITEM that the step's kind has. */
void step_copy_names(struct step *step, const json_t *item);

/* Moves the input of an unchecked load balancer or forward to SPOOL, which must outlive STEP. Its
 * BEFORE and AFTER will go there, too. From now on these two are NULL, and the input has only its file
 * and line, except between step_load() and step_unload(). Other kinds stay in memory, because the
 * plan reads their records often. Errors of spool_check(). */
int step_pack(struct step *step, struct spool *spool, struct lbstate_error *error);

/* Both do nothing if STEP isn't packed. Errors of spool_check(). */
int step_load(struct step *step, struct lbstate_error *error);
void step_unload(struct step *step);

/* True: the step was checked, changes something, and isn't skipped. */
bool step_changes(const struct step *step);

/* Returns the project that has the record of a checked STEP; NULL if its kind is in none. */
const char *step_project(const struct step *step);

/* Appends the kind and the names, "load-balancer default/lan/192.0.2.80", without escapes. */
void step_describe(const struct step *step, struct buffer *out);

struct plan;

/* OWNER is the name of the set for STEP_APPLY, or NULL. CTL and OWNER are borrowed. */
struct plan *plan_new(struct ctl *ctl, const char *owner);
/* PLAN may be NULL. */
void plan_free(struct plan *plan);

/* From now on, the steps of load balancers and forwards get no AFTER. That saves time. */
void plan_omit_after(struct plan *plan);

/* Checks any number of STEPS, in their order, and changes nothing. A step sees the projects and
 * networks that earlier steps would create or change, also those of earlier calls that weren't
 * committed. The plan keeps copies of only these.
 * LBSTATE_REFUSED with http_status 404 or 503: the daemon or the cluster has an earlier version. */
int plan_check(struct plan *plan, struct step *steps, size_t n_steps, struct lbstate_error *error);

/* True: one dry run had all steps that PLAN has checked, so each saw all that came before it. */
bool plan_is_exact(const struct plan *plan);

/* Commits the checked STEPS that change something and aren't skipped, in their order and in as few
 * transactions as the daemon's limits allow. Stops at the first transaction that fails; one more
 * that only stores load balancers and forwards may have been committed.
 * LBSTATE_REFUSED with http_status 412: a record has changed since the check; the message names it. */
int plan_commit(struct plan *plan, struct step *steps, size_t n_steps, struct lbstate_error *error);

/* The same in one transaction. LBSTATE_TOO_LARGE: the steps exceed its limits; nothing was
 * changed. */
int plan_commit_at_once(struct plan *plan, struct step *steps, size_t n_steps,
                        struct lbstate_error *error);

#endif
