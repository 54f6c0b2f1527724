#include "ctl/ctl.h"

#include "base/buffer.h"
#include "base/xalloc.h"
#include "ctl/args.h"
#include "ctl/hint.h"
#include "ctl/io/text.h"

#include <errno.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>

#define INPUT_CHUNK_SIZE  65536
#define INPUT_PATIENCE_MS 2000

bool ctl_is_terminal(FILE *file)
{
    int fd = fileno(file);

    return fd >= 0 && isatty(fd) == 1;
}

/* Without this line, a pipe that stays open would look like a daemon that hangs. */
void ctl_warn_if_waiting(const struct ctl *ctl)
{
    struct pollfd input = {.fd = fileno(ctl->in), .events = POLLIN};

    if (ctl->err != NULL && input.fd >= 0 && poll(&input, 1, INPUT_PATIENCE_MS) == 0) {
        fprintf(ctl->err, "Reading standard input until its end. %s\n",
                ctl_is_terminal(ctl->in)
                    ? "Ctrl-D ends it"
                    : "If this command needs no input, run it with </dev/null");
    }
}

int ctl_read_input(struct ctl *ctl, size_t size_max, char **ret_text, size_t *ret_size,
                   struct lbstate_error *error)
{
    struct buffer text = {0};
    size_t n;

    ctl_warn_if_waiting(ctl);
    do {
        n = fread(xalloc_check(buffer_reserve(&text, INPUT_CHUNK_SIZE)), 1, INPUT_CHUNK_SIZE,
                  ctl->in);
        text.size += n;
    } while (n == INPUT_CHUNK_SIZE && text.size <= size_max);
    if (ferror(ctl->in)) {
        buffer_close(&text);
        return client_fail(error, LBSTATE_INVALID, "Can't read standard input: %s",
                           strerror(errno));
    }
    if (text.size > size_max) {
        buffer_close(&text);
        return client_fail(error, LBSTATE_INVALID, "Standard input has more than %zu bytes",
                           size_max);
    }
    xalloc_string(&text);
    *ret_text = buffer_detach(&text, ret_size);
    return LBSTATE_OK;
}

int ctl_read_file(const struct ctl *ctl, const char *path, size_t size_max, char **ret_text,
                  struct lbstate_error *error)
{
    struct ctl file = {.in = ctl->in, .err = ctl->err};
    size_t size;
    int rv;

    if (strcmp(path, "-") != 0) {
        file = (struct ctl){.in = fopen(path, "re")};
        if (file.in == NULL) {
            return client_fail(error, LBSTATE_INVALID, "Can't read %s: %s", path, strerror(errno));
        }
    }
    rv = ctl_read_input(&file, size_max, ret_text, &size, error);
    if (file.in != ctl->in) {
        fclose(file.in);
    }
    return rv;
}

enum ctl_exit ctl_exit_of(enum lbstate_code code)
{
    switch (code) {
    case LBSTATE_OK:
        return CTL_EXIT_OK;
    case LBSTATE_INVALID:
        return CTL_EXIT_USAGE;
    case LBSTATE_UNREACHABLE:
        return CTL_EXIT_UNREACHABLE;
    case LBSTATE_TIMEOUT:
    case LBSTATE_UNKNOWN_OUTCOME:
        return CTL_EXIT_TIMEOUT;
    case LBSTATE_REFUSED:
    case LBSTATE_TOO_LARGE:
    case LBSTATE_PROTOCOL:
    case LBSTATE_NO_MEMORY:
        break;
    }
    return CTL_EXIT_REFUSED;
}

void ctl_print_error(const struct ctl *ctl, const char *name, const struct lbstate_error *error)
{
    struct buffer line = {0};

    if (name != NULL) {
        text_escape_string(&line, name);
        buffer_append_string(&line, ": ");
    }
    text_escape_string(&line, error->message);
    hint_append(&line, ctl, name, error);
    fprintf(ctl->err, "Error: %s\n", buffer_string(&line) != NULL ? line.data : "Out of memory");
    buffer_close(&line);
}

int ctl_check_output(const struct ctl *ctl, struct lbstate_error *error)
{
    if (fflush(ctl->out) != 0 || ferror(ctl->out)) {
        return client_fail(error, LBSTATE_PROTOCOL, "Can't write the output: %s", strerror(errno));
    }
    return LBSTATE_OK;
}
