/* lbctl watch: prints the events of a watch until a signal comes, or nobody reads the output. */
#include "lbstate/watch.h"

#include "client/call.h"
#include "ctl/io/format.h"
#include "ctl/io/text.h"

#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>

static const int signals[] = {SIGINT, SIGTERM, SIGPIPE};

#define N_SIGNALS (sizeof signals / sizeof signals[0])

static volatile sig_atomic_t is_stopped;

struct printer {
    struct ctl *ctl;
    bool expects_all; /* The stream begins with all records, so they need no reset line. */
    bool is_disconnected;
    size_t n_failures; /* Before the first event. */

    /* The position after the last event that was printed whole; the history is "" before it. */
    int64_t revision;
    char history[LBSTATE_WATCH_HISTORY_SIZE];
};

static int parse_since(const char *text, int64_t *ret_since, struct lbstate_error *error)
{
    size_t n_digits = strspn(text, "0123456789");

    if (n_digits == 0 || n_digits > 18 || text[n_digits] != '\0') {
        return client_fail(error, LBSTATE_INVALID, "--since must be a revision, or 0, not \"%s\"",
                           text);
    }
    *ret_since = strtoll(text, NULL, 10);
    return LBSTATE_OK;
}

static int read_options(const struct ctl *ctl, struct lbstate_watch_options *options,
                        struct lbstate_error *error)
{
    const struct arguments *arguments = ctl->arguments;
    const char *const *values = arguments->values;
    const char *project = client_settings(ctl->client)->project;
    int rv = LBSTATE_OK;

    if (arguments->format != FORMAT_DEFAULT && arguments->format != FORMAT_JSON) {
        return client_fail(error, LBSTATE_INVALID, "The only --format of watch is json");
    }
    if (values[OPTION_HISTORY] != NULL && values[OPTION_SINCE] == NULL) {
        return client_fail(error, LBSTATE_INVALID, "--history needs --since");
    }
    if (values[OPTION_ALL_PROJECTS] != NULL && values[OPTION_PROJECT] != NULL) {
        return client_fail(error, LBSTATE_INVALID, "Give either --project or --all-projects");
    }
    *options = (struct lbstate_watch_options){
        .since = LBSTATE_WATCH_NOW,
        .history = values[OPTION_HISTORY],
        .network = values[OPTION_NETWORK],
        .silence_ms = arguments->timeout_ms,
        .with_json = arguments->format == FORMAT_JSON,
    };
    if (values[OPTION_ALL_PROJECTS] == NULL) {
        options->project = project != NULL ? project : "default";
    }
    if (values[OPTION_SINCE] != NULL) {
        rv = parse_since(values[OPTION_SINCE], &options->since, error);
    }
    if (rv == LBSTATE_OK && values[OPTION_KIND] != NULL) {
        rv = arguments_kinds(values[OPTION_KIND], &options->kinds, error);
    }
    return rv;
}

static void append_escaped(struct buffer *line, const char *before, const char *text)
{
    buffer_append_string(line, before);
    text_escape_string(line, text);
}

static const char *description_of(const struct lbstate_change *change)
{
    switch (change->record.any != NULL ? change->kind : LBSTATE_KIND_UNKNOWN) {
    case LBSTATE_KIND_PROJECT:
        return change->record.project->description;
    case LBSTATE_KIND_NETWORK:
        return change->record.network->description;
    case LBSTATE_KIND_LOAD_BALANCER:
        return change->record.load_balancer->description;
    case LBSTATE_KIND_FORWARD:
        return change->record.forward->description;
    case LBSTATE_KIND_ADDRESS:
        return change->record.address->description;
    case LBSTATE_KIND_HOLDER:
        return change->record.holder->member;
    case LBSTATE_KIND_HEALTH:
    case LBSTATE_KIND_BACKEND:
    case LBSTATE_KIND_UNKNOWN:
        break;
    }
    return "";
}

static void append_health(struct buffer *line, const struct lbstate_health *health)
{
    size_t n_offline = 0;
    size_t n_other_role = 0;

    for (size_t i = 0; i < health->n_targets; i++) {
        n_offline += health->targets[i].status == LBSTATE_HEALTH_STATUS_OFFLINE;
        n_other_role += health->targets[i].other_role;
    }
    buffer_printf(line, " \"%zu online, %zu offline", health->n_targets - n_offline,
                  n_offline - n_other_role);
    if (n_other_role > 0) {
        buffer_printf(line, ", %zu in another role", n_other_role);
    }
    buffer_append_char(line, '"');
}

/* Prints `812 update load-balancer default/lan/192.0.2.80 "web"`. */
static int print_text(FILE *out, int64_t revision, const struct lbstate_change *change,
                      struct lbstate_error *error)
{
    static const char *const types[] = {[LBSTATE_CHANGE_CREATE] = "create",
                                        [LBSTATE_CHANGE_UPDATE] = "update",
                                        [LBSTATE_CHANGE_DELETE] = "delete"};
    const char *description = description_of(change);
    struct buffer line = {0};
    int rv = LBSTATE_OK;

    buffer_printf(&line, "%" PRId64 " %s %s", revision, types[change->type],
                  lbstate_kind_name(change->kind));
    append_escaped(&line, " ", change->project);
    if (change->kind != LBSTATE_KIND_PROJECT) {
        append_escaped(&line, "/", change->network);
    }
    if (change->kind != LBSTATE_KIND_PROJECT && change->kind != LBSTATE_KIND_NETWORK) {
        append_escaped(&line, "/", change->name);
    }
    if (description[0] != '\0') {
        append_escaped(&line, " \"", description);
        buffer_append_char(&line, '"');
    }
    if (change->kind == LBSTATE_KIND_HEALTH && change->record.health != NULL) {
        append_health(&line, change->record.health);
    }
    if (change->reason[0] != '\0') {
        append_escaped(&line, " (", change->reason);
        buffer_append_char(&line, ')');
    }
    if (buffer_string(&line) == NULL) {
        rv = client_no_memory(error);
    } else {
        fprintf(out, "%s\n", line.data);
    }
    buffer_close(&line);
    return rv;
}

/* The daemon's JSON may have characters that act on a terminal, so it is written anew. */
static int print_json(FILE *out, const struct lbstate_change *change, struct lbstate_error *error)
{
    json_t *line;
    int rv = client_parse(change->json, strlen(change->json), &line, error);

    if (rv == LBSTATE_OK) {
        rv = format_json(out, line, error);
        json_decref(line);
    }
    return rv;
}

static int print_event(struct printer *printer, const struct lbstate_watch_event *event,
                       struct lbstate_error *error)
{
    FILE *out = printer->ctl->out;
    bool is_json = printer->ctl->arguments->format == FORMAT_JSON;
    bool is_reset = event->type == LBSTATE_WATCH_ALL && !printer->expects_all;
    int rv;

    printer->expects_all = false;
    if (is_json && (is_reset || event->type == LBSTATE_WATCH_PROGRESS)) {
        fprintf(out, "{\"revision\":%" PRId64 ",\"type\":\"%s\"}\n", event->revision,
                is_reset ? "reset" : "progress");
    } else if (is_reset) {
        fprintf(out, "%" PRId64 " reset: all records follow\n", event->revision);
    }
    rv = ctl_check_output(printer->ctl, error);
    for (size_t i = 0; i < event->n_changes && rv == LBSTATE_OK; i++) {
        if (is_stopped) {
            return LBSTATE_OK;
        }
        rv = is_json ? print_json(out, event->changes[i], error)
                     : print_text(out, event->revision, event->changes[i], error);
        rv = rv == LBSTATE_OK ? ctl_check_output(printer->ctl, error) : rv;
    }
    if (rv == LBSTATE_OK) {
        printer->revision = event->revision;
        snprintf(printer->history, sizeof printer->history, "%s", event->history);
    }
    return rv;
}

/* Prints a line about the watch itself. */
static void note(const struct ctl *ctl, const char *before, const char *text, const char *after)
{
    struct buffer line = {0};

    append_escaped(&line, before, text);
    if (ctl->arguments->values[OPTION_QUIET] == NULL && buffer_string(&line) != NULL) {
        fprintf(ctl->err, "%s%s\n", line.data, after);
    }
    buffer_close(&line);
}

static int take_event(struct printer *printer, const struct lbstate_watch_event *event,
                      struct lbstate_error *error)
{
    bool was_disconnected = printer->is_disconnected;

    printer->is_disconnected = event->type == LBSTATE_WATCH_DISCONNECTED;
    if (!printer->is_disconnected) {
        if (was_disconnected) {
            note(printer->ctl, "Connected again", "", "");
        }
        return print_event(printer, event, error);
    }
    /* A wrong socket must fail at once, as with other commands. Each member of a remote gets an
     * attempt. */
    if (printer->history[0] == '\0' &&
        ++printer->n_failures >=
            json_array_size(json_object_get(printer->ctl->saved, "addresses"))) {
        *error = *event->reason;
        return (int)error->code;
    }
    if (!was_disconnected) {
        note(printer->ctl, "Warning: ", event->reason->message, ". Trying again");
    }
    return LBSTATE_OK;
}

static void on_signal(int number)
{
    (void)number;
    is_stopped = 1;
}

/* Waits for the watch or a signal. Also notices a closed pipe while there is nothing to print. */
static void await(const struct lbstate_watch *watch, FILE *out)
{
    struct pollfd fds[] = {{.fd = lbstate_watch_fd(watch), .events = POLLIN}, {.fd = fileno(out)}};
    sigset_t all;
    sigset_t before;

    sigfillset(&all);
    sigprocmask(SIG_BLOCK, &all, &before);
    if (!is_stopped && ppoll(fds, 2, NULL, &before) > 0 && fds[1].revents != 0) {
        is_stopped = 1;
    }
    sigprocmask(SIG_SETMASK, &before, NULL);
}

static int follow(struct printer *printer, struct lbstate_watch *watch, struct lbstate_error *error)
{
    int rv = LBSTATE_OK;

    while (rv == LBSTATE_OK && !is_stopped) {
        const struct lbstate_watch_event *event;
        struct lbstate_problem problem;

        rv = lbstate_watch_next(watch, 0, &event, &problem);
        if (rv == LBSTATE_OK) {
            rv = take_event(printer, event, error);
        } else if (rv == LBSTATE_TIMEOUT) {
            await(watch, printer->ctl->out);
            rv = LBSTATE_OK;
        } else {
            *error = problem.error;
        }
    }
    /* A write that a signal has interrupted, or that found the pipe closed, is no failure. */
    clearerr(printer->ctl->out);
    return is_stopped ? LBSTATE_OK : rv;
}

int verb_watch_follow(struct ctl *ctl, struct lbstate_error *error)
{
    /* Without SA_RESTART, so that a signal also ends a write to a full pipe. */
    const struct sigaction stop = {.sa_handler = on_signal};
    struct sigaction before[N_SIGNALS];
    struct printer printer = {.ctl = ctl};
    struct lbstate_watch_options options = {0};
    struct lbstate_problem problem;
    struct lbstate_watch *watch;
    int rv = read_options(ctl, &options, error);

    if (rv == LBSTATE_OK) {
        rv = client_find_member(ctl->client, error);
    }
    if (rv != LBSTATE_OK) {
        return rv;
    }
    rv = lbstate_watch_open(ctl->client, &options, &watch, &problem);
    if (rv != LBSTATE_OK) {
        *error = problem.error;
        return rv;
    }
    printer.expects_all = options.since == 0;
    is_stopped = 0;
    for (size_t i = 0; i < N_SIGNALS; i++) {
        sigaction(signals[i], &stop, &before[i]);
    }
    rv = follow(&printer, watch, error);
    for (size_t i = 0; i < N_SIGNALS; i++) {
        sigaction(signals[i], &before[i], NULL);
    }
    if (printer.history[0] != '\0') {
        char start[80];

        snprintf(start, sizeof start, "To go on from here: --since %" PRId64 " --history ",
                 printer.revision);
        note(ctl, start, printer.history, "");
    }
    lbstate_watch_close(watch);
    return rv;
}
