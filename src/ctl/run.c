/* ctl_main(): from the command line to the exit code. */
#include "config.h"

#include "ctl/args.h"
#include "ctl/commands/project_current.h"
#include "ctl/ctl.h"
#include "ctl/io/input_value.h"

#include <stdlib.h>

/* Opens the client and runs the verb. PROJECT is that of --project; may be NULL. */
static int run_verb(struct ctl *ctl, struct arguments *arguments, const char *project,
                    struct lbstate_error *error)
{
    struct lbstate_options options = {
        .project = project,
        .target = arguments->values[OPTION_TARGET],
        .user_agent = "lbctl/" PACKAGE_VERSION,
        .timeout_ms = arguments->timeout_ms,
        .connections =
            arguments->connections != 0 ? arguments->connections : CTL_CONNECTIONS_DEFAULT,
    };
    char *word;
    int rv = lbstate_open(arguments->values[OPTION_SOCKET], &options, &ctl->client, error);

    if (rv == LBSTATE_OK) {
        rv = input_value_take(ctl, arguments, &word, error);
    }
    if (rv == LBSTATE_OK) {
        rv = arguments->verb->run(ctl, error);
        free(word);
    }
    return rv == LBSTATE_OK ? ctl_check_output(ctl, error) : rv;
}

static bool works_in_project(const struct arguments *arguments)
{
    bool works = arguments->values[OPTION_ALL_PROJECTS] == NULL;

    for (size_t i = 0; i < arguments->n_verbs; i++) {
        works = works && !arguments->verbs[i]->no_project;
    }
    return works;
}

static int run(struct ctl *ctl, struct arguments *arguments, struct lbstate_error *error)
{
    const char *project = arguments->values[OPTION_PROJECT];
    char *current = NULL;
    int rv = LBSTATE_OK;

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
    if (project == NULL && works_in_project(arguments)) {
        rv = project_current(&current, error);
    }
    if (rv == LBSTATE_OK) {
        rv = run_verb(ctl, arguments, project != NULL ? project : current, error);
    }
    free(current);
    return rv;
}

enum ctl_exit ctl_main(int argc, char **argv, FILE *in, FILE *out, FILE *err)
{
    struct ctl ctl = {.in = in, .out = out, .err = err};
    struct arguments arguments;
    struct lbstate_error error = {0};
    int rv;

    rv = arguments_parse(&verb_root, argc, argv, &arguments, &error);
    if (rv == LBSTATE_OK) {
        ctl.arguments = &arguments;
        rv = run(&ctl, &arguments, &error);
    }
    if (rv != LBSTATE_OK) {
        fflush(out);
        if (!ctl.error_printed) {
            ctl_print_error(&ctl, NULL, &error);
        }
    }
    lbstate_close(ctl.client);
    return rv == LBSTATE_OK && ctl.differs ? CTL_EXIT_DIFFERS : ctl_exit_of((enum lbstate_code)rv);
}
