/* apply.h - lbctl apply and lbctl diff: what their parts share. doc/reference/files.md is the
 * manual.
 *
 * A fault of a file or of a record is no error of a function: it is printed and counted, so that
 * one run lists all of them. Functions return an enum lbstate_code. */
#ifndef LBSTATE_CTL_APPLY_H
#define LBSTATE_CTL_APPLY_H

#include "ctl/files/plan.h"

#define APPLY_RECORDS_MAX 1000000 /* Of all files together, with those to prune. */
#define APPLY_ADVICE_MAX  20      /* Records that get the warnings of advice.h. */
#define APPLY_DEPTH_MAX   16      /* Directories below one that was named. */

struct apply {
    struct ctl *ctl;
    const char *project; /* Of the records that name none. */
    bool is_one_project; /* --project: no record may name another one. */
    const char *set;     /* --set; may be NULL. */
    bool prunes;
    bool adopts;
    bool is_dry_run;
    /* What to do after a failed commit: if another client was faster, and otherwise. */
    const char *hint_if_changed;
    const char *hint_to_repeat;
    bool reports_fields; /* The report needs record_diff(). */

    json_t *files; /* An array of names, which the steps borrow. */
    /* An object with a key for each record (apply_key()). The value is its place, "FILE:LINE", or
     * null if it is to be pruned. */
    json_t *places;
    struct step *steps; /* After apply_plan() only the changes, in the order of the commit. */
    size_t n_steps;
    size_t capacity;
    size_t n_unchanged;
    struct spool spool; /* Of the steps, which are all packed (step_pack()). */

    struct buffer outsiders; /* The warning of records that aren't in the set; may be empty. */
    json_t *faults;          /* An array of the messages, as is the next. */
    json_t *warnings;
    size_t n_advised;      /* Records for which advice.h had warnings. */
    bool may_lack_parents; /* A project or network may be missing from STEPS because of a fault. */
    bool is_split;         /* The changes need several transactions. */
};

/* apply.c: checks --format, and completes APPLY, which has its options and is zero otherwise. Call
 * apply_close() also after an error. */
int apply_open(struct apply *apply, struct lbstate_error *error);
void apply_close(struct apply *apply);

/* Returns LBSTATE_REFUSED if APPLY has faults, and then prints ERROR unless RV is LBSTATE_OK. Else
 * returns RV. */
int apply_check_faults(struct apply *apply, int rv, struct lbstate_error *error);

/* Commits the steps, in one transaction if they fit. In a dry run it only says if they don't. */
int apply_commit(struct apply *apply, struct lbstate_error *error);

/* Reports a run that has failed with ERROR. */
void apply_report_failure(struct apply *apply, const struct lbstate_error *error);

/* apply_files.c: appends the name of WORD, a file or "-", or those of the files in the directory
 * WORD, to apply->files. */
int apply_find_files(struct apply *apply, const char *word, struct lbstate_error *error);

/* apply_read.c: adds a step for each record in FILE, which must outlive the steps. */
int apply_read(struct apply *apply, const char *file, struct lbstate_error *error);

/* True: STEP names another project than --project. Only a shared uplink may, and the set of one
 * project must not adopt that, because no other set could apply it then. */
bool apply_is_of_other_project(const struct apply *apply, const struct step *step);

/* Takes STEP, also if it fails. */
int apply_add_step(struct apply *apply, struct step *step, struct lbstate_error *error);

/* Returns the key of a record in apply->places, which KEY owns. */
const char *apply_key(struct buffer *key, enum file_kind_id kind, const char *project,
                      const char *network, const char *name);

/* Adds the record of STEP to apply->places. If it is there already, that is a fault, and the
 * result is false. */
bool apply_claim(struct apply *apply, const struct step *step);

/* apply_plan.c: lets the daemon check the steps, adds those that prune, and finds an order in which
 * it accepts them. */
int apply_plan(struct apply *apply, struct lbstate_error *error);

/* apply_prune.c: LBSTATE_INVALID if the daemon refuses the name of the set. */
int apply_check_set(struct apply *apply, struct lbstate_error *error);

/* Compares the checked steps with the records of the set. Sets apply->outsiders. With --prune, adds
 * a delete for each record of the set that apply->places lacks. */
int apply_compare_set(struct apply *apply, struct lbstate_error *error);

/* A dry run can't repeat thousands of deletes, so it finds their networks and projects in use.
 * Accepts each such refused delete if the steps before it delete all its users. */
int apply_accept_emptied(struct apply *apply, struct lbstate_error *error);

/* apply_report.c: prints and counts a fault. */
void apply_fault(struct apply *apply, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* The same for a FIELD of INPUT. */
void apply_fault_in(struct apply *apply, const struct input *input, const char *field,
                    const char *format, ...) __attribute__((format(printf, 4, 5)));

/* Prints a warning, and adds it to the report. */
void apply_warning(struct apply *apply, const char *message);

/* Sets step->may_get_advice. STEP isn't packed yet. */
void apply_note_advice(struct step *step);

/* Prints the daemon's warnings about the first APPLY_ADVICE_MAX steps that have some, but change
 * nothing. Call it before such steps are dropped. */
void apply_warn_of_unchanged(struct apply *apply);

/* Prints the daemon's warnings about the steps, those of advice.h, and apply->outsiders. */
int apply_warn(struct apply *apply, struct lbstate_error *error);

/* Prints the plan of a dry run, or else what was done. */
int apply_report(const struct apply *apply, struct lbstate_error *error);

#endif
