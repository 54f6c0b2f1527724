#include "ctl/refresh.h"

#include "base/clock.h"
#include "base/xalloc.h"
#include "ctl/args.h"
#include "ctl/commands/traffic/traffic_text.h"
#include "ctl/io/text.h"

#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#define PAUSE_MS 2000

#define CLEAR_SCREEN "\033[H\033[J"

/* The time and an empty line above the output; the count of hidden lines and the cursor below. */
#define OWN_ROWS 4

/* What one run of the verb has printed. Both texts are escaped for a terminal, and for free(). */
struct output {
    char *out;
    char *err;
};

static void close_output(struct output *output)
{
    free(output->out);
    free(output->err);
}

static void close_stream(FILE *stream)
{
    if (fclose(stream) != 0) {
        xalloc_die();
    }
}

/* Returns the verb's result. RET_OUTPUT is set after an error, too, and has its message. */
static int capture(const struct ctl *ctl, struct output *ret_output, struct lbstate_error *error)
{
    struct ctl captured = *ctl;
    size_t out_size;
    size_t err_size;
    int rv;

    captured.screen = ctl->out;
    captured.out = xalloc_check(open_memstream(&ret_output->out, &out_size));
    captured.err = xalloc_check(open_memstream(&ret_output->err, &err_size));
    rv = ctl->arguments->verb->run(&captured, error);
    if (rv != LBSTATE_OK) {
        ctl_print_error(&captured, NULL, error);
    }
    close_stream(captured.out);
    close_stream(captured.err);
    return rv;
}

/* False: the output goes to no terminal that can be redrawn, or is for a program. */
static bool get_screen(const struct ctl *ctl, struct winsize *ret_size)
{
    const char *type = getenv("TERM");

    return ctl->arguments->format == FORMAT_DEFAULT && type != NULL && strcmp(type, "dumb") != 0 &&
           ioctl(fileno(ctl->out), TIOCGWINSZ, ret_size) == 0 && ret_size->ws_col > 0 &&
           ret_size->ws_row > OWN_ROWS;
}

static size_t count_rows(const char *line, size_t size, size_t width)
{
    struct buffer escaped = {0};
    const size_t n_columns = text_escape(&escaped, line, size);

    buffer_close(&escaped);
    return n_columns == 0 ? 1 : (n_columns + width - 1) / width;
}

/* The first lines say most, so the others mustn't scroll them away. */
static void append_fitting(struct buffer *out, const char *text, const struct winsize *screen)
{
    size_t n_rows = OWN_ROWS;
    size_t n_hidden = 0;

    while (*text != '\0') {
        const size_t size = strcspn(text, "\n");

        n_rows += count_rows(text, size, screen->ws_col);
        if (n_rows <= screen->ws_row) {
            buffer_append(out, text, size);
            buffer_append_char(out, '\n');
        } else {
            n_hidden++;
        }
        text += size + (text[size] == '\n');
    }
    if (n_hidden > 0) {
        buffer_printf(out, "(%zu more line%s)\n", n_hidden, n_hidden == 1 ? "" : "s");
    }
}

static void redraw(const struct ctl *ctl, const struct output *output, const struct winsize *screen)
{
    struct buffer text = {0};
    struct buffer frame = {0};

    buffer_printf(&text, "%s%s", output->err, output->out);
    traffic_text_time(&frame, CLEAR_SCREEN, clock_wall_s());
    buffer_append_string(&frame, "\n\n");
    append_fitting(&frame, xalloc_string(&text), screen);
    fputs(xalloc_string(&frame), ctl->out);
    buffer_close(&text);
    buffer_close(&frame);
}

/* JSON needs no separator, because each output is one line. */
static void append_changes(const struct ctl *ctl, const struct output *output,
                           const struct output *last)
{
    struct buffer separator = {0};

    if (last->err == NULL || strcmp(output->err, last->err) != 0) {
        fputs(output->err, ctl->err);
    }
    if (output->out[0] == '\0' || (last->out != NULL && strcmp(output->out, last->out) == 0)) {
        return;
    }
    if (ctl->arguments->format == FORMAT_DEFAULT) {
        traffic_text_time(&separator, "--- ", clock_wall_s());
        buffer_append_char(&separator, '\n');
    } else if (ctl->arguments->format == FORMAT_YAML) {
        buffer_append_string(&separator, "---\n");
    }
    fprintf(ctl->out, "%s%s", xalloc_string(&separator), output->out);
    buffer_close(&separator);
}

/* False: the reader of a pipe has gone. No write would show that while the output stays the same. */
static bool pause_for_reader(FILE *out)
{
    return poll(&(struct pollfd){.fd = fileno(out)}, 1, PAUSE_MS) <= 0;
}

static int repeat(const struct ctl *ctl, struct lbstate_error *error)
{
    struct output last = {0};
    int rv;

    do {
        struct output output;
        struct winsize screen;

        rv = capture(ctl, &output, error);
        if (rv != LBSTATE_OK &&
            (last.out == NULL || (rv == LBSTATE_REFUSED && error->http_status / 100 == 4))) {
            close_output(&output);
            break;
        }
        if (get_screen(ctl, &screen)) {
            redraw(ctl, &output, &screen);
        } else {
            append_changes(ctl, &output, &last);
        }
        close_output(&last);
        last = output;
        rv = ctl_check_output(ctl, error);
    } while (rv == LBSTATE_OK && pause_for_reader(ctl->out));
    close_output(&last);
    return rv;
}

/* A flag would wait for the verb's request, which may take a minute. Nothing is left to undo: the
 * verb only reads, and the terminal has its usual modes. */
static void on_signal(int number)
{
    (void)number;
    _exit(CTL_EXIT_OK);
}

int refresh_run(struct ctl *ctl, struct lbstate_error *error)
{
    static const int signals[] = {SIGINT, SIGTERM, SIGPIPE};
    const struct sigaction end = {.sa_handler = on_signal};
    struct sigaction before[sizeof signals / sizeof signals[0]];
    int rv;

    for (size_t i = 0; i < sizeof signals / sizeof signals[0]; i++) {
        sigaction(signals[i], &end, &before[i]);
    }
    rv = repeat(ctl, error);
    for (size_t i = 0; i < sizeof signals / sizeof signals[0]; i++) {
        sigaction(signals[i], &before[i], NULL);
    }
    return rv;
}
