/* lbctl convert: the files, the resolver, the local files and the output of src/convert. */
#include "convert/convert_files.h"

#include "base/xalloc.h"
#include "ctl/args.h"
#include "ctl/io/format.h"
#include "ctl/io/text.h"
#include "ctl/io/yaml.h"
#include "rules/keys/source.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <netdb.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static const char *const verdict_names[CONVERT_VERDICT_MAX] = {
    [CONVERT_NEEDLESS] = "needless", [CONVERT_STAYS] = "stays",   [CONVERT_CARRIED] = "note",
    [CONVERT_LOST] = "lost",         [CONVERT_UNSAFE] = "unsafe", [CONVERT_ERROR] = "error",
};

static int read_file(void *data, const char *path, struct buffer *bytes, struct buffer *identity,
                     struct error *error)
{
    const struct ctl *ctl = data;
    const bool is_input = strcmp(path, "-") == 0;
    FILE *file = is_input ? ctl->in : fopen(path, "re");
    struct stat status;
    int rv = ERROR_NONE;

    if (file == NULL) {
        return error_set(error, ERROR_IO, "%s", strerror(errno));
    }
    if (is_input) {
        ctl_warn_if_waiting(ctl);
    }
    if (fstat(fileno(file), &status) == 0) {
        buffer_printf(identity, "%ju:%ju", (uintmax_t)status.st_dev, (uintmax_t)status.st_ino);
    } else {
        buffer_append_string(identity, path);
    }
    while (!feof(file) && bytes->size <= CONVERT_SIZE_MAX) {
        char *room = xalloc_check(buffer_reserve(bytes, BUFSIZ));

        bytes->size += fread(room, 1, BUFSIZ, file);
        if (ferror(file)) {
            rv = error_set(error, ERROR_IO, "%s", strerror(errno));
            break;
        }
    }
    if (!is_input) {
        fclose(file);
    }
    return rv;
}

static void match_files(void *data, const char *pattern, struct buffer *paths)
{
    glob_t found = {0};

    (void)data;
    if (glob(pattern, GLOB_BRACE, NULL, &found) == GLOB_NOSPACE) {
        xalloc_die();
    }
    for (size_t i = 0; i < found.gl_pathc; i++) {
        const char *path = found.gl_pathv[i];
        struct stat status;

        /* A pipe or a device could block. If stat() fails, reading says why. */
        if (stat(path, &status) != 0 || S_ISREG(status.st_mode)) {
            buffer_append(paths, path, strlen(path) + 1);
        }
    }
    globfree(&found);
}

static int resolve_name(void *data, const char *name, struct buffer *addresses, struct error *error)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
    struct addrinfo *found;
    int rv = getaddrinfo(name, NULL, &hints, &found);

    (void)data;
    if (rv != 0) {
        return error_set(error, ERROR_NOT_FOUND, "%s", gai_strerror(rv));
    }
    for (const struct addrinfo *item = found; rv == 0 && item != NULL; item = item->ai_next) {
        char text[NI_MAXHOST];

        rv = getnameinfo(item->ai_addr, item->ai_addrlen, text, sizeof text, NULL, 0,
                         NI_NUMERICHOST);
        if (rv == 0) {
            buffer_printf(addresses, "%s%s", item == found ? "" : ",", text);
        }
    }
    freeaddrinfo(found);
    return rv == 0 ? ERROR_NONE : error_set(error, ERROR_IO, "%s", gai_strerror(rv));
}

/* Appends " Also at a.conf:7, 9-12, b.conf:7." for the notes from REPEAT on, which may be NULL. */
static void append_repeats(struct buffer *out, const struct convert_note *repeat)
{
    for (const char *file = NULL; repeat != NULL; repeat = repeat->repeat) {
        const unsigned first = repeat->line;

        buffer_append_string(out, file == NULL ? " Also at " : " ");
        if (file == NULL || strcmp(file, repeat->file) != 0) {
            file = repeat->file;
            buffer_printf(out, "%s:", file);
        }
        while (repeat->repeat != NULL && repeat->repeat->line == repeat->last_line + 1 &&
               strcmp(repeat->repeat->file, file) == 0) {
            repeat = repeat->repeat;
        }
        buffer_printf(out, "%u", first);
        if (repeat->last_line > first) {
            buffer_printf(out, "-%u", repeat->last_line);
        }
        buffer_append_char(out, repeat->repeat != NULL ? ',' : '.');
    }
}

/* Prints the notes with VERDICT, each as one line after LEAD. */
static void print_notes(FILE *out, const char *lead, const struct convert_result *result,
                        enum convert_verdict verdict)
{
    struct buffer escaped = {0};
    struct buffer line = {0};

    for (const struct convert_note *note = result->notes; note != NULL; note = note->next) {
        if (note->verdict != verdict) {
            continue;
        }
        buffer_reset(&line);
        buffer_reset(&escaped);
        buffer_printf(&line, "%s:%u", note->file, note->line);
        if (note->last_line > note->line) {
            buffer_printf(&line, "-%u", note->last_line);
        }
        buffer_printf(&line, ": %s: %.60s: %s", verdict_names[verdict], note->keyword, note->text);
        append_repeats(&line, note->repeat);
        text_escape(&escaped, xalloc_string(&line), line.size);
        fprintf(out, "%s%s\n", lead, xalloc_string(&escaped));
    }
    buffer_close(&line);
    buffer_close(&escaped);
}

/* No statement says whether the backends admit the VIP. */
static void print_source_note(FILE *out, const char *lead, const struct convert_result *result)
{
    for (size_t i = 0; i < json_array_size(result->records); i++) {
        const json_t *config = json_object_get(json_array_get(result->records, i), "config");

        if (member_is(config, SOURCE_KEY, "node")) {
            fprintf(out,
                    "%sNote: With " SOURCE_KEY "=node, open connections end when their VIP moves. "
                    "With --source listen they go on, but the backends then see the VIP as the "
                    "client. They must admit it, and route their replies to it.\n",
                    lead);
            return;
        }
    }
}

static void print_note(FILE *out, const char *lead, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

static void print_note(FILE *out, const char *lead, const char *format, ...)
{
    struct buffer escaped = {0};
    struct buffer line = {0};
    va_list args;

    va_start(args, format);
    buffer_vprintf(&line, format, args);
    va_end(args);
    text_escape(&escaped, xalloc_string(&line), line.size);
    fprintf(out, "%sNote: %s\n", lead, xalloc_string(&escaped));
    buffer_close(&line);
    buffer_close(&escaped);
}

static bool is_first_with_path(const struct convert_local_file *list,
                               const struct convert_local_file *file)
{
    while (strcmp(list->path, file->path) != 0) {
        list = list->next;
    }
    return list == file;
}

/* Packages install lbstate in /usr, and the tarball and by default `make install` in /usr/local.
 * The nodes are taken to have it where this program is. */
static const char *find_prefix(void)
{
    static const char local[] = "/usr/local/bin/";
    char path[sizeof local] = "";

    return readlink("/proc/self/exe", path, sizeof path - 1) > 0 && strcmp(path, local) == 0
               ? "/usr/local"
               : "/usr";
}

static void print_installation(FILE *out, const char *lead, const char *folder,
                               const struct convert_result *result)
{
    const size_t size = strlen(CONVERT_NOTIFY_FOLDER);
    const struct convert_local_file *previous = NULL;
    struct buffer units = {0};
    struct buffer quoted = {0};
    bool has_log = false;

    if (result->local_files != NULL) {
        convert_append_shell_word(&quoted, folder);
    }
    for (const struct convert_local_file *f = result->local_files; f != NULL; f = f->next) {
        if (f->node == NULL && previous == NULL) {
            print_note(out, lead, "Install the local files as root on each node: cp -ri%s/etc /",
                       xalloc_string(&quoted));
        } else if (previous == NULL || f->node != previous->node) {
            print_note(out, lead, "Install the own files of %s there: cp -ri%s/nodes/%s/etc /",
                       f->node, xalloc_string(&quoted), f->node);
        }
        if (strncmp(f->path, CONVERT_NOTIFY_FOLDER, size) == 0 &&
            is_first_with_path(result->local_files, f)) {
            buffer_printf(&units, " lbstate-notify@%s", f->path + size);
        }
        has_log |= strcmp(f->path, CONVERT_LOG_UNIT) == 0;
        previous = f;
    }
    buffer_close(&quoted);
    if (has_log) {
        print_note(out, lead,
                   "For the log of connections, run on each node: apt install ulogd2 ulogd2-json "
                   "nftables && systemctl enable --now " CONVERT_LOG_SERVICE);
        print_note(out, lead,
                   "While that service runs, the kernel reports the ends of the logged connections "
                   "only. If conntrackd or another logger needs all, remove `ct event set new` "
                   "from its rules.");
    }
    if (units.size > 0) {
        print_note(out, lead,
                   "For the notify programs, create or edit /etc/default/lbtrafficd on each node, "
                   "so that it has LBTRAFFICD_OPTIONS=\"--notify=%s" CONVERT_PROGRAM_FOLDER
                   "tell-holder --notify-repeat=1\". Then run: systemctl restart lbtrafficd && "
                   "systemctl enable --now%s",
                   find_prefix(), xalloc_string(&units));
    }
    if (result->runs_check_scripts) {
        print_note(
            out, lead,
            "Only its exit status counts for a check. If a script asks whether a database is the "
            "primary, add FAILURE=role to its file.");
    }
    if (result->assumes_root) {
        print_note(out, lead,
                   "Programs without a user run as root. If the nodes have the user "
                   "keepalived_script, keepalived takes that one; then name it with script_user.");
    }
    buffer_close(&units);
}

/* These notes belong to no line. */
static void print_general_notes(const struct ctl *ctl, FILE *out, const char *lead,
                                const struct convert_result *result)
{
    print_source_note(out, lead, result);
    if (result->loses_proxy_features) {
        print_note(out, lead,
                   "With --keep-haproxy, HAProxy goes on serving behind floating addresses. It "
                   "then keeps its limits of connections, statistics pages and PROXY headers.");
    }
    print_installation(out, lead, ctl->arguments->values[OPTION_LOCAL_FILES], result);
    if (ctl->arguments->values[OPTION_NEW_NETWORK] == NULL) {
        print_note(out, lead,
                   "The records replace the network lan and its pool. To apply them beside other "
                   "VIPs, convert all files at once, or name a new network with --network.");
    }
}

static void set_local_path(struct buffer *path, const char *folder,
                           const struct convert_local_file *file)
{
    buffer_reset(path);
    buffer_printf(path, "%s%s%s%s", folder, file->node != NULL ? "/nodes/" : "",
                  file->node != NULL ? file->node : "", file->path);
    xalloc_string(path);
}

/* True: PATH has something else than a regular file with TEXT. */
static bool is_taken(struct ctl *ctl, const char *path, const char *text)
{
    struct error cause = ERROR_INIT;
    struct buffer identity = {0};
    struct buffer bytes = {0};
    struct stat status;
    bool is_same;

    if (lstat(path, &status) != 0) {
        return false;
    }
    is_same = S_ISREG(status.st_mode) &&
              read_file(ctl, path, &bytes, &identity, &cause) == ERROR_NONE &&
              bytes.size == strlen(text) && strcmp(xalloc_string(&bytes), text) == 0;
    buffer_close(&identity);
    buffer_close(&bytes);
    return !is_same;
}

/* Creates the file at PATH with its directories, unless it exists. Returns 0, or an errno. */
static int create_file(char *path, const struct convert_local_file *file)
{
    const size_t size = strlen(file->text);
    const bool is_program =
        strncmp(file->path, CONVERT_SCRIPT_FOLDER, strlen(CONVERT_SCRIPT_FOLDER)) == 0;
    const mode_t mode = is_program ? 0700 : file->is_private ? 0600 : 0644;
    int cause = 0;
    ssize_t n;
    int fd;

    for (char *at = strchr(path + 1, '/'); cause == 0 && at != NULL; at = strchr(at + 1, '/')) {
        *at = '\0';
        cause = mkdir(path, 0755) != 0 && errno != EEXIST ? errno : 0;
        *at = '/';
    }
    if (cause != 0) {
        return cause;
    }
    fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);
    if (fd < 0) {
        return errno == EEXIST ? 0 : errno;
    }
    n = write(fd, file->text, size);
    cause = n < 0 ? errno : (size_t)n < size ? ENOSPC : 0;
    if (close(fd) != 0 && cause == 0) {
        cause = errno;
    }
    if (cause != 0) {
        unlink(path);
    }
    return cause;
}

/* Writes nothing if one of the files would be replaced. */
static int write_local_files(struct ctl *ctl, const struct convert_result *result,
                             struct lbstate_error *error)
{
    const char *folder = ctl->arguments->values[OPTION_LOCAL_FILES];
    const struct convert_local_file *f;
    struct buffer path = {0};
    int rv = LBSTATE_OK;

    for (f = result->local_files; rv == LBSTATE_OK && f != NULL; f = f->next) {
        set_local_path(&path, folder, f);
        if (is_taken(ctl, path.data, f->text)) {
            rv = client_fail(error, LBSTATE_REFUSED,
                             "%s exists with other content, so nothing was written. Remove it, or "
                             "give --local-files another directory",
                             path.data);
        }
    }
    for (f = result->local_files; rv == LBSTATE_OK && f != NULL; f = f->next) {
        int cause;

        set_local_path(&path, folder, f);
        cause = create_file(path.data, f);
        if (cause != 0) {
            rv = client_fail(error, LBSTATE_REFUSED, "Can't write %s: %s", path.data,
                             strerror(cause));
        }
    }
    buffer_close(&path);
    return rv;
}

static void print_records(const struct ctl *ctl, FILE *out, const struct convert_result *result)
{
    struct buffer yaml = {0};

    for (size_t i = 0; i < json_array_size(result->records); i++) {
        buffer_append_string(&yaml, i > 0 ? "---\n" : "");
        yaml_write(&yaml, json_array_get(result->records, i));
    }
    print_notes(out, "# ", result, CONVERT_LOST);
    print_notes(out, "# ", result, CONVERT_STAYS);
    print_notes(out, "# ", result, CONVERT_CARRIED);
    print_general_notes(ctl, out, "# ", result);
    fputs(xalloc_string(&yaml), out);
    print_notes(out, "# ", result, CONVERT_NEEDLESS);
    buffer_close(&yaml);
}

static int print_result(const struct ctl *ctl, const struct convert_result *result,
                        struct lbstate_error *error)
{
    const size_t *n = result->n_statements;

    /* After an error, the other verdicts are incomplete. */
    if (n[CONVERT_ERROR] == 0) {
        print_notes(ctl->err, "", result, CONVERT_CARRIED);
        print_notes(ctl->err, "", result, CONVERT_STAYS);
        print_notes(ctl->err, "", result, CONVERT_LOST);
    }
    print_notes(ctl->err, "", result, CONVERT_UNSAFE);
    print_notes(ctl->err, "", result, CONVERT_ERROR);
    if (result->records == NULL) {
        return client_fail(error, LBSTATE_REFUSED,
                           "Nothing was converted. See the lines with \"%s\" above",
                           verdict_names[n[CONVERT_ERROR] > 0 ? CONVERT_ERROR : CONVERT_UNSAFE]);
    }
    print_records(ctl, ctl->out, result);
    if (ctl->arguments->values[OPTION_QUIET] == NULL) {
        print_general_notes(ctl, ctl->err, "", result);
        fprintf(
            ctl->err,
            "Statements: %zu carried over, %zu needless, %zu left to HAProxy, %zu with losses\n",
            n[CONVERT_CARRIED], n[CONVERT_NEEDLESS], n[CONVERT_STAYS], n[CONVERT_LOST]);
    }
    return LBSTATE_OK;
}

static struct convert_list list_of(const struct repeated *repeated)
{
    return (struct convert_list){repeated->values, repeated->n_values};
}

/* FILES and NODES have an item for each word. */
static int convert(struct ctl *ctl, const char *const *files, const char *const *nodes,
                   struct lbstate_error *error)
{
    const struct arguments *arguments = ctl->arguments;
    const struct convert_options options = {
        .files = {files, arguments->n_words},
        .nodes = {nodes, arguments->n_words},
        .vips = list_of(&arguments->vips),
        .accepted = list_of(&arguments->accepted),
        .hosts = list_of(&arguments->hosts),
        .variables = list_of(&arguments->variables),
        .check_ports = list_of(&arguments->check_ports),
        .preferred = list_of(&arguments->preferred),
        .source = arguments->values[OPTION_SOURCE],
        .network = arguments->values[OPTION_NEW_NETWORK],
        .config_id = arguments->values[OPTION_CONFIG_ID],
        .other_priority = arguments->values[OPTION_OTHER_PRIORITY],
        .local_files = arguments->values[OPTION_LOCAL_FILES],
        .prefix = find_prefix(),
        .has_empty_includes = arguments->values[OPTION_EMPTY_INCLUDES] != NULL,
        .stages = arguments->values[OPTION_STAGE] != NULL,
        .keeps_haproxy = arguments->values[OPTION_KEEP_HAPROXY] != NULL,
    };
    const struct convert_io io = {
        .data = ctl,
        .read = read_file,
        .match = match_files,
        .resolve = arguments->values[OPTION_RESOLVE] != NULL ? resolve_name : NULL,
    };
    struct error cause = ERROR_INIT;
    struct convert_result result;
    int rv;

    if (arguments->format != FORMAT_DEFAULT && arguments->format != FORMAT_YAML) {
        return client_fail(error, LBSTATE_INVALID,
                           "convert only prints YAML, whose comments name the losses");
    }
    if (convert_check_options(&options, &cause) != ERROR_NONE) {
        return client_fail(error, LBSTATE_INVALID, "%s", cause.message);
    }
    if (convert_files(&options, &io, &result, &cause) != ERROR_NONE) {
        return client_fail(error, LBSTATE_REFUSED, "%s", cause.message);
    }
    rv = write_local_files(ctl, &result, error);
    rv = rv != LBSTATE_OK ? rv : print_result(ctl, &result, error);
    convert_result_close(&result);
    return rv;
}

int verb_convert_files(struct ctl *ctl, struct lbstate_error *error)
{
    const size_t n = ctl->arguments->n_words;
    const char **files = xalloc_check(calloc(n, sizeof *files));
    char **nodes = xalloc_check(calloc(n, sizeof *nodes));
    int rv;

    for (size_t i = 0; i < n; i++) {
        const char *word = ctl->arguments->words[i];
        const size_t size = strcspn(word, "=/");

        /* A word is NODE=FILE, unless it is the name of a file. */
        if (word[size] == '=' && access(word, F_OK) != 0) {
            nodes[i] = xalloc_check(strndup(word, size));
        }
        files[i] = nodes[i] != NULL ? word + size + 1 : word;
    }
    rv = convert(ctl, files, (const char *const *)nodes, error);
    for (size_t i = 0; i < n; i++) {
        free(nodes[i]);
    }
    free(nodes);
    free(files);
    return rv;
}
