/* ctl_main(): from the command line to the exit code. */
#include "config.h"

#include "base/xalloc.h"
#include "client/call.h"
#include "client/saved.h"
#include "ctl/address_alone.h"
#include "ctl/args.h"
#include "ctl/commands/projects/project_current.h"
#include "ctl/ctl.h"
#include "ctl/io/input_value.h"
#include "ctl/refresh.h"
#include "ctl/remotes.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

static int refuse_remote(const struct ctl *ctl, struct lbstate_error *error)
{
    char path[128];

    verb_path(ctl->arguments->verbs, ctl->arguments->n_verbs, path, sizeof path);
    return client_fail(error, LBSTATE_INVALID,
                       "`%s` acts on the member that gets the command, and the remote %s may use "
                       "any member. Run it on that member's machine, with --remote " REMOTES_LOCAL,
                       path, ctl->remote);
}

/* Sets ctl->remote and ctl->saved, unless the command uses the socket. */
static int find_remote(struct ctl *ctl, struct lbstate_error *error)
{
    char *name = NULL;
    int rv = remotes_choose(ctl, &name, error);

    if (rv != LBSTATE_OK || strcmp(name, REMOTES_LOCAL) == 0) {
        free(name);
        return rv;
    }
    ctl->remote = name;
    rv = saved_read(NULL, name, &ctl->saved, error);
    return rv == LBSTATE_OK && ctl->arguments->verb->only_socket ? refuse_remote(ctl, error) : rv;
}

static bool works_in_project(const struct arguments *arguments)
{
    bool works = arguments->values[OPTION_ALL_PROJECTS] == NULL;

    for (size_t i = 0; i < arguments->n_verbs; i++) {
        works = works && !arguments->verbs[i]->no_project;
    }
    return works;
}

/* A script only gets the warning, also with --quiet. It has a stream that isn't a terminal. */
static bool ask_for_schema_update(void *data)
{
    const struct ctl *ctl = data;
    char answer[16];

    fflush(ctl->out);
    fputs("Warning: This change updates the schema. No node can return to the previous release "
          "afterwards\n",
          ctl->err);
    if (!ctl_is_terminal(ctl->in) || !ctl_is_terminal(ctl->out) || !ctl_is_terminal(ctl->err)) {
        return true;
    }
    fputs("Continue (yes/no)? ", ctl->err);
    fflush(ctl->err);
    clearerr(ctl->in); /* The command's input may have ended with Ctrl-D. */
    return fgets(answer, sizeof answer, ctl->in) != NULL &&
           (strcasecmp(answer, "yes\n") == 0 || strcasecmp(answer, "y\n") == 0);
}

static int open_client(struct ctl *ctl, struct lbstate_error *error)
{
    const char *project = ctl->arguments->values[OPTION_PROJECT];
    char *current = NULL;
    int rv = find_remote(ctl, error);

    if (rv == LBSTATE_OK && project == NULL && works_in_project(ctl->arguments)) {
        rv = project_current(ctl, &current, error);
    }
    if (rv == LBSTATE_OK) {
        rv = remotes_open(ctl, ctl->saved, project != NULL ? project : current, error);
    }
    if (rv == LBSTATE_OK) {
        client_set_schema_question(ctl->client, ask_for_schema_update, ctl);
    }
    free(current);
    return rv;
}

static int run_verb(struct ctl *ctl, struct arguments *arguments, struct address_alone *alone,
                    struct lbstate_error *error)
{
    char *word;
    int rv = arguments->verbs[1]->no_client ? LBSTATE_OK : open_client(ctl, error);

    if (rv == LBSTATE_OK) {
        rv = address_alone_complete(ctl, arguments, alone, error);
    }
    if (rv == LBSTATE_OK) {
        rv = input_value_take(ctl, arguments, &word, error);
    }
    if (rv == LBSTATE_OK) {
        rv = arguments->values[OPTION_WATCH] != NULL ? refresh_run(ctl, error)
                                                     : arguments->verb->run(ctl, error);
        free(word);
    }
    return rv == LBSTATE_OK ? ctl_check_output(ctl, error) : rv;
}

static int run(struct ctl *ctl, struct arguments *arguments, struct address_alone *alone,
               struct lbstate_error *error)
{
    if (arguments->values[OPTION_HELP] != NULL) {
        verb_help(ctl->out, arguments->verbs, arguments->n_verbs);
        return ctl_check_output(ctl, error);
    }
    if (arguments->values[OPTION_VERSION] != NULL) {
        fprintf(ctl->out, "%s\n", PACKAGE_VERSION);
        return ctl_check_output(ctl, error);
    }
    if (arguments->verb->verbs != NULL) {
        verb_help(ctl->err, arguments->verbs, arguments->n_verbs);
        return client_fail(error, LBSTATE_INVALID, "A command is missing");
    }
    return run_verb(ctl, arguments, alone, error);
}

/* Prints the same as ctl_main() does for LBSTATE_NO_MEMORY, but needs no memory for that. */
static void on_no_memory(void *data)
{
    struct ctl *ctl = data;
    const struct ctl_exit_hook hook = ctl->exit_hook;

    ctl->exit_hook.run = NULL;
    if (hook.run != NULL) {
        hook.run(hook.data);
    }
    fflush(ctl->out);
    fputs("Error: Out of memory\n", ctl->err);
    exit((int)ctl_exit_of(LBSTATE_NO_MEMORY));
}

int ctl_main(int argc, char **argv, FILE *in, FILE *out, FILE *err)
{
    struct ctl ctl = {.in = in, .out = out, .err = err};
    struct arguments arguments;
    struct address_alone alone = {0};
    struct lbstate_error error = {0};
    int rv;

    xalloc_set_end(on_no_memory, &ctl);
    rv = arguments_parse(&verb_root, argc, argv, &arguments, &error);
    if (rv == LBSTATE_OK) {
        ctl.arguments = &arguments;
        rv = run(&ctl, &arguments, &alone, &error);
    }
    if (rv != LBSTATE_OK) {
        fflush(out);
        if (!ctl.error_printed) {
            ctl_print_error(&ctl, NULL, &error);
        }
    }
    if (ctl.remote != NULL && ctl.client != NULL) {
        remotes_note_member(&ctl);
        remotes_note_key(&ctl);
    }
    xalloc_set_end(NULL, NULL);
    address_alone_close(&alone);
    lbstate_close(ctl.client);
    json_decref(ctl.saved);
    free(ctl.remote);
    if (rv != LBSTATE_OK) {
        return (int)ctl_exit_of((enum lbstate_code)rv);
    }
    return ctl.differs ? CTL_EXIT_DIFFERS : ctl.exit_code;
}
