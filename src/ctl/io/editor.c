#include "ctl/io/editor.h"

#include "base/buffer.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

/* Only Debian and its relatives have editor(1). */
#define DEFAULT_COMMAND "\"$(command -v editor || echo vi)\""

static const char *variable(const char *name)
{
    const char *value = getenv(name);

    return value != NULL && value[0] != '\0' ? value : NULL;
}

int editor_file(const char *text, size_t size, char path[EDITOR_PATH_SIZE],
                struct lbstate_error *error)
{
    const char *folder = variable("TMPDIR");
    int n =
        snprintf(path, EDITOR_PATH_SIZE, "%s/lbctl-XXXXXX.yaml", folder != NULL ? folder : "/tmp");
    FILE *file;
    int fd;

    if (n < 0 || n >= EDITOR_PATH_SIZE) {
        return client_fail(error, LBSTATE_INVALID, "The path in $TMPDIR is too long");
    }
    fd = mkostemps(path, (int)strlen(".yaml"), O_CLOEXEC);
    if (fd < 0) {
        return client_fail(error, LBSTATE_INVALID, "Can't make %s: %s", path, strerror(errno));
    }
    file = fdopen(fd, "w");
    if (file == NULL) {
        close(fd);
        unlink(path);
        return client_no_memory(error);
    }
    if (fwrite(text, 1, size, file) != size || fflush(file) != 0) {
        client_fail(error, LBSTATE_INVALID, "Can't write %s: %s", path, strerror(errno));
        fclose(file);
        unlink(path);
        return (int)error->code;
    }
    fclose(file);
    return LBSTATE_OK;
}

/* Waits as system(3) does: the keys that interrupt programs are for the editor. */
static int wait_for(pid_t pid, int *ret_status)
{
    struct sigaction ignore = {.sa_handler = SIG_IGN};
    struct sigaction interrupt;
    struct sigaction quit;
    pid_t ended;

    sigaction(SIGINT, &ignore, &interrupt);
    sigaction(SIGQUIT, &ignore, &quit);
    do {
        ended = waitpid(pid, ret_status, 0);
    } while (ended < 0 && errno == EINTR);
    sigaction(SIGINT, &interrupt, NULL);
    sigaction(SIGQUIT, &quit, NULL);
    return ended == pid ? 0 : -1;
}

/* $EDITOR may be a command with options and quotes, which the shell splits. NULL: the default. */
static int run(const char *editor, const char *path, struct lbstate_error *error)
{
    struct buffer script = {0};
    int status = 0;
    int rv = ENOMEM;
    pid_t pid;

    buffer_printf(&script, "%s \"$@\"", editor != NULL ? editor : DEFAULT_COMMAND);
    if (buffer_string(&script) != NULL) {
        const char *const argv[] = {"sh", "-c", script.data, "sh", path, NULL};

        rv = posix_spawn(&pid, "/bin/sh", NULL, NULL, (char *const *)(size_t)argv, environ);
    }
    buffer_close(&script);
    if (rv != 0) {
        return client_fail(error, LBSTATE_INVALID, "Can't start the editor: %s", strerror(rv));
    }
    if (wait_for(pid, &status) != 0 || !WIFEXITED(status) || WEXITSTATUS(status) != 0) {
        return client_fail(
            error, LBSTATE_INVALID,
            "The editor (%s) failed, and nothing was changed. To use another editor, "
            "set $VISUAL or $EDITOR",
            editor != NULL ? editor : "editor or vi");
    }
    return LBSTATE_OK;
}

static bool has_text(const char *path, const char *text)
{
    FILE *file = fopen(path, "re");
    bool is_same;
    int c;

    if (file == NULL) {
        return false;
    }
    while ((c = getc(file)) == (unsigned char)*text && *text != '\0') {
        text++;
    }
    is_same = c == EOF && *text == '\0' && !ferror(file);
    fclose(file);
    return is_same;
}

int editor_run(const char *path, const char *original, bool *ret_is_changed,
               struct lbstate_error *error)
{
    const char *editor = variable("VISUAL");
    int rv;

    if (editor == NULL) {
        editor = variable("EDITOR");
    }
    rv = run(editor, path, error);
    if (rv == LBSTATE_OK) {
        *ret_is_changed = !has_text(path, original);
    }
    return rv;
}
