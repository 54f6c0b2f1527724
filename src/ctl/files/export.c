/* lbctl export: writes all records in the format that `lbctl import` reads. */
#include "ctl/files/export.h"

#include "ctl/args.h"
#include "ctl/io/format.h"
#include "ctl/commands/record.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static int fail_on_file(struct lbstate_error *error, const char *file)
{
    return ctl_fail(error, LBSTATE_REFUSED, "Can't write %s: %s", file, strerror(errno));
}

/* Returns false with errno. */
static bool write_all(int fd, const char *text, size_t size)
{
    while (size > 0) {
        ssize_t n = write(fd, text, size);

        if (n < 0 && errno != EINTR) {
            return false;
        }
        if (n > 0) {
            text += n;
            size -= (size_t)n;
        }
    }
    return true;
}

/* After a rename the directory must be flushed, too. Returns false with errno. */
static bool sync_directory(const char *file)
{
    char *copy = strdup(file);
    int fd = copy != NULL ? open(dirname(copy), O_RDONLY | O_DIRECTORY | O_CLOEXEC) : -1;
    bool ok = fd >= 0 && fsync(fd) == 0;
    int saved = errno;

    if (fd >= 0) {
        close(fd);
    }
    free(copy);
    errno = saved;
    return ok;
}

/* Writes the text and a line feed to a new file beside FILE, and renames it to FILE when all is on
 * the disk. */
static int replace_file(const char *file, const char *text, size_t size,
                        struct lbstate_error *error)
{
    size_t name_size = strlen(file) + sizeof ".XXXXXX";
    char *name = malloc(name_size);
    bool ok;
    int fd;

    if (name == NULL) {
        return ctl_no_memory(error);
    }
    snprintf(name, name_size, "%s.XXXXXX", file);
    fd = mkostemp(name, O_CLOEXEC); /* Mode 0600. */
    if (fd < 0) {
        free(name);
        return fail_on_file(error, file);
    }
    ok = write_all(fd, text, size) && write_all(fd, "\n", 1) && fsync(fd) == 0;
    if (close(fd) != 0) {
        ok = false;
    }
    ok = ok && rename(name, file) == 0;
    if (!ok) {
        fail_on_file(error, file);
        unlink(name);
    } else if (!sync_directory(file)) {
        ok = false;
        fail_on_file(error, file);
    }
    free(name);
    return ok ? LBSTATE_OK : (int)error->code;
}

/* For a device or a pipe, which must not be replaced by a file. */
static int write_into(const char *file, const char *text, size_t size, struct lbstate_error *error)
{
    int fd = open(file, O_WRONLY | O_CLOEXEC);
    bool ok = fd >= 0 && write_all(fd, text, size) && write_all(fd, "\n", 1);
    int rv = ok ? LBSTATE_OK : fail_on_file(error, file);

    if (fd >= 0 && close(fd) != 0 && ok) {
        rv = fail_on_file(error, file);
    }
    return rv;
}

static int write_file(const char *file, const char *text, size_t size, struct lbstate_error *error)
{
    char *target = realpath(file, NULL); /* A link isn't replaced. */
    struct stat status;
    int rv;

    if (target == NULL && lstat(file, &status) == 0) {
        /* A dangling link, for example to a disk that isn't mounted. */
        rv = fail_on_file(error, file);
    } else if (target != NULL && stat(target, &status) == 0 && !S_ISREG(status.st_mode)) {
        rv = write_into(target, text, size, error);
    } else {
        rv = replace_file(target != NULL ? target : file, text, size, error);
    }
    free(target);
    return rv;
}

static int print(struct ctl *ctl, const struct lbstate_response *response,
                 struct lbstate_error *error)
{
    json_t *records;
    int rv;

    if (!ctl_is_terminal(ctl->out)) {
        /* check_output() checks the result at the end, by ferror(). */
        (void)fwrite(response->metadata, 1, response->metadata_size, ctl->out);
        (void)fputc('\n', ctl->out);
        return LBSTATE_OK;
    }
    rv = record_decode(response, JSON_OBJECT, &records, error);
    if (rv == LBSTATE_OK) {
        rv = format_json(ctl->out, records, error);
        json_decref(records);
    }
    return rv;
}

/* Prints the age of the member's own database. */
static void print_age(const struct ctl *ctl, const char *records)
{
    static const char key[] = "\"changed_at\":\"";
    /* Quotes in a value are escaped, so this finds the member. */
    const char *date = strstr(records, key);
    int size = 0;

    if (date != NULL) {
        date += sizeof key - 1;
        size = (int)strcspn(date, "\"");
    }
    if (ctl->arguments->values[OPTION_QUIET] == NULL) {
        fprintf(ctl->err,
                "Saved this member's own copy. Its newest change is from %.*s; later changes may "
                "be missing\n",
                size > 0 ? size : (int)strlen("an unknown time"),
                size > 0 ? date : "an unknown time");
    }
}

int export_get(struct ctl *ctl, bool local, struct lbstate_response *ret_response,
               struct lbstate_error *error)
{
    const struct lbstate_request request = {
        .method = "GET",
        .path = local ? "/internal/export?consistency=local" : "/internal/export",
    };
    int rv = lbstate_call(ctl->client, &request, ret_response, error);

    if (rv == LBSTATE_REFUSED && error->http_status == 404) {
        return ctl_fail(error, LBSTATE_REFUSED,
                        "This version of lbstated doesn't support exports. Upgrade it");
    }
    return rv;
}

/* Suggests --local for errors that it helps with: there is no majority, or a timeout, which may
 * have that reason. Other errors, such as "Too many connections", would also affect --local. */
static void suggest_local(struct lbstate_error *error)
{
    size_t size = strlen(error->message);
    const char *hint = "";

    if (error->code == LBSTATE_TIMEOUT) {
        hint = ". If the cluster has no leader, use --local to save this member's own copy";
    } else if (error->http_status == 503 && (strstr(error->message, "No member") != NULL ||
                                             strstr(error->message, "No other member") != NULL)) {
        hint = ". Use --local to save this member's own copy";
    }
    snprintf(error->message + size, sizeof error->message - size, "%s", hint);
}

int verb_export_records(struct ctl *ctl, struct lbstate_error *error)
{
    bool local = ctl->arguments->values[OPTION_LOCAL] != NULL;
    const char *file = arguments_word(ctl->arguments, 0);
    struct lbstate_response response;
    int rv;

    if (ctl->arguments->format != FORMAT_DEFAULT && ctl->arguments->format != FORMAT_JSON) {
        return ctl_fail(error, LBSTATE_INVALID, "--format must be json: an export is always JSON");
    }
    rv = export_get(ctl, local, &response, error);
    if (rv != LBSTATE_OK) {
        if (!local) {
            suggest_local(error);
        }
        return rv;
    }
    if (local) {
        print_age(ctl, response.metadata);
    }
    if (file == NULL || strcmp(file, "-") == 0) {
        rv = print(ctl, &response, error);
    } else {
        rv = write_file(file, response.metadata, response.metadata_size, error);
    }
    lbstate_response_close(&response);
    return rv;
}
