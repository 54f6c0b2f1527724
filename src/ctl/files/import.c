/* lbctl import: checks all files (import_survey.h), and then sends their records
 * (import_send.h). */
#include "base/xalloc.h"
#include "ctl/args.h"
#include "ctl/commands/projects/project_current.h"
#include "ctl/files/import_send.h"

#include <stdlib.h>
#include <string.h>

static void add_that_nothing_was_sent(struct lbstate_error *error)
{
    const size_t size = strlen(error->message);

    if (error->code != LBSTATE_NO_MEMORY) {
        snprintf(error->message + size, sizeof error->message - size, "%s Nothing was sent",
                 size > 0 && error->message[size - 1] == '?' ? "" : ".");
    }
}

/* The report has what was done before a failure, which matters more than an error of this. */
static void report_progress(void *report)
{
    struct lbstate_error lesser;

    (void)import_report_conclude(report, &lesser);
}

static int run(struct import_walk walk, struct import_file *files, size_t n_files,
               struct lbstate_error *error)
{
    struct import_survey survey = {.records_max = IMPORT_RECORDS_MAX};
    int rv = import_survey(&survey, walk, files, n_files, error);

    if (rv != LBSTATE_OK) {
        add_that_nothing_was_sent(error);
    } else {
        walk.ctl->exit_hook = (struct ctl_exit_hook){report_progress, walk.report};
        rv = import_send(&survey, walk, files, n_files, error);
        if (rv == LBSTATE_OK) {
            rv = import_report_conclude(walk.report, error);
        } else {
            report_progress(walk.report);
        }
        walk.ctl->exit_hook.run = NULL;
    }
    import_survey_close(&survey);
    return rv;
}

static int import_files(struct import_walk walk, struct lbstate_error *error)
{
    const struct arguments *arguments = walk.ctl->arguments;
    struct import_file *files = xcalloc(arguments->n_words, sizeof *files);
    int rv;

    for (size_t i = 0; i < arguments->n_words; i++) {
        files[i].path = arguments->words[i];
        files[i].name = strcmp(files[i].path, "-") == 0 ? "standard input" : files[i].path;
    }
    rv = run(walk, files, arguments->n_words, error);
    for (size_t i = 0; i < arguments->n_words; i++) {
        import_file_close(&files[i]);
    }
    free(files);
    return rv;
}

int verb_import_files(struct ctl *ctl, struct lbstate_error *error)
{
    struct import_report report;
    struct import_walk walk = {
        .ctl = ctl, .project = ctl->arguments->values[OPTION_PROJECT], .report = &report};
    char *current = NULL;
    int rv = LBSTATE_OK;

    import_report_init(&report, ctl);
    if (walk.project == NULL) {
        rv = project_current(ctl, &current, error);
        walk.project = current != NULL ? current : "default";
    }
    if (rv == LBSTATE_OK) {
        rv = import_files(walk, error);
    }
    import_report_close(&report);
    free(current);
    return rv;
}
