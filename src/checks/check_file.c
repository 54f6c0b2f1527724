#include "checks/check_file.h"

#include "rules/keys/local_checks.h"

#include <assert.h>
#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define BLANKS " \t\f\n\r\v"
#define DIGITS "0123456789"
#define BOM    "\xef\xbb\xbf"

enum key { PROGRAM, USER, GROUP, INTERVAL, TIMEOUT, FALL, RISE, FAILURE, N_KEYS };

static const char *const key_names[N_KEYS] = {"PROGRAM", "USER", "GROUP", "INTERVAL",
                                              "TIMEOUT", "FALL", "RISE",  "FAILURE"};

/* -- Reading --------------------------------------------------------------- */

/* Opens NAME in the folder AT, if it has the TYPE and only root can change it. Messages call it FOLDER
 * and then REST. The open file is examined, so that nobody can replace it afterwards. */
static int open_trusted(int at, const char *name, mode_t type, const char *folder, const char *rest,
                        int *ret_fd, struct error *error)
{
    const char *slash = rest[0] != '\0' ? "/" : "";
    const int fd = openat(at, name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
    struct stat status;
    int rv = ERROR_NONE;

    if (fd < 0 && errno == ELOOP) {
        return error_set(error, ERROR_FORBIDDEN, "%s%s%s is a symbolic link", folder, slash, rest);
    }
    if (fd < 0) {
        return error_errno(error, ERROR_IO, errno, "%s%s%s", folder, slash, rest);
    }
    if (fstat(fd, &status) != 0) {
        rv = error_errno(error, ERROR_IO, errno, "%s%s%s", folder, slash, rest);
    } else if ((status.st_mode & S_IFMT) != type) {
        rv = error_set(error, ERROR_INVALID, "%s%s%s is no %s", folder, slash, rest,
                       type == S_IFDIR ? "folder" : "regular file");
    } else if ((status.st_uid != 0 && status.st_uid != geteuid()) ||
               (status.st_mode & (S_IWGRP | S_IWOTH)) != 0) {
        rv = error_set(error, ERROR_FORBIDDEN, "Others than root can write %s%s%s", folder, slash,
                       rest);
    }
    if (rv != ERROR_NONE) {
        close(fd);
        return rv;
    }
    *ret_fd = fd;
    return ERROR_NONE;
}

static int open_file(const char *folder, const char *name, int *ret_fd, struct error *error)
{
    int folder_fd = -1;
    int parent_fd = -1;
    int rv = open_trusted(AT_FDCWD, folder, S_IFDIR, folder, "", &folder_fd, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    assert(folder_fd >= 0);
    rv = open_trusted(folder_fd, "..", S_IFDIR, folder, "..", &parent_fd, error);
    if (rv == ERROR_NONE) {
        close(parent_fd);
        rv = open_trusted(folder_fd, name, S_IFREG, folder, name, ret_fd, error);
    }
    close(folder_fd);
    return rv;
}

int check_file_read(const char *folder, const char *name, char ret_text[CHECK_FILE_MAX + 1],
                    struct error *error)
{
    ssize_t size;
    int fd = -1;
    int rv;

    if (!local_check_name_is_valid(name)) {
        return error_set(error, ERROR_INVALID, "That is no valid name of a check");
    }
    rv = open_file(folder, name, &fd, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    size = read(fd, ret_text, CHECK_FILE_MAX + 1);
    if (size < 0) {
        rv = error_errno(error, ERROR_IO, errno, "%s/%s", folder, name);
    } else if (size > CHECK_FILE_MAX) {
        rv = error_set(error, ERROR_TOO_LARGE, "%s/%s has more than %d bytes", folder, name,
                       CHECK_FILE_MAX);
    } else if (memchr(ret_text, '\0', (size_t)size) != NULL) {
        rv = error_set(error, ERROR_INVALID, "%s/%s is no text", folder, name);
    } else {
        ret_text[size] = '\0';
    }
    close(fd);
    return rv;
}

/* -- The words of PROGRAM -------------------------------------------------- */

/* Reads up to N_MAX digits of BASE, and advances *AT. */
static char read_code(const char **at, unsigned base, int n_max)
{
    static const char digits[] = DIGITS "abcdef";
    unsigned code = 0;

    for (int i = 0; i < n_max; i++, (*at)++) {
        const char *digit = memchr(digits, tolower((unsigned char)**at), base);

        if (digit == NULL) {
            break;
        }
        code = code * base + (unsigned)(digit - digits);
    }
    return (char)code;
}

/* Reads what follows a backslash, which isn't the end of the text, and advances *AT. */
static char read_escape(const char **at)
{
    static const char letters[] = "abEfnrtv";
    static const char meanings[] = "\a\b\033\f\n\r\t\v";
    const char *text = *at;
    const char *letter = strchr(letters, text[0]);

    if (text[0] >= '0' && text[0] <= '7') {
        return read_code(at, 8, 3);
    }
    (*at)++;
    if (text[0] == 'x' && isxdigit((unsigned char)text[1])) {
        return read_code(at, 16, 2);
    }
    if (text[0] == 'c' && text[1] != '\0') {
        (*at)++;
        return (char)(text[1] & 0x1f);
    }
    return *(letter != NULL ? &meanings[letter - letters] : text);
}

/* Decodes the word at *AT in place, and advances *AT beyond it. Unlike in a shell, a backslash also
 * escapes between single quotes. */
static int read_word(char **at, struct error *error)
{
    const char *in = *at;
    char *out = *at;
    char quote = '\0';

    while (*in != '\0' && (quote != '\0' || strchr(BLANKS, *in) == NULL)) {
        const char c = *in++;

        if (c == '\\' && *in == '\0') {
            return error_set(error, ERROR_INVALID, "PROGRAM ends with a backslash");
        }
        if (c == '\\') {
            *out++ = read_escape(&in);
        } else if (c == quote) {
            quote = '\0';
        } else if (quote == '\0' && (c == '"' || c == '\'')) {
            quote = c;
        } else {
            *out++ = c;
        }
    }
    if (quote != '\0') {
        return error_set(error, ERROR_INVALID, "PROGRAM lacks a closing %c", quote);
    }
    *at += in - *at + (*in != '\0');
    *out = '\0';
    return ERROR_NONE;
}

/* True if the undecoded word at TEXT joins two commands. */
static bool is_operator(const char *text)
{
    const size_t size = strcspn(text, BLANKS);

    return (size == 1 && text[0] == '|') ||
           (size == 2 && (memcmp(text, "||", 2) == 0 || memcmp(text, "&&", 2) == 0));
}

/* Turns the N words of FILE into a call of sh. Its script has only the operators, and refers to the
 * other words by their numbers, so that the shell evaluates none of them. */
static int join_commands(struct check_file *file, const bool *are_operators, size_t n,
                         struct error *error)
{
    static char shell[] = "/bin/sh";
    static char option[] = "-c";
    char *const call[CHECK_SHELL_WORDS] = {shell, option, file->script, shell};
    size_t size = 0;

    for (size_t i = 0; i < n; i++) {
        char *const end = file->script + size;
        const size_t room = sizeof file->script - size;

        if (are_operators[i] && (i == 0 || i == n - 1 || are_operators[i - 1])) {
            return error_set(error, ERROR_INVALID, "PROGRAM needs a command on both sides of %s",
                             file->words[i]);
        }
        size += (size_t)(are_operators[i] ? snprintf(end, room, " %s", file->words[i])
                                          : snprintf(end, room, " \"${%zu}\"", i + 1));
        assert(size < sizeof file->script);
    }
    memmove(file->words + CHECK_SHELL_WORDS, file->words, (n + 1) * sizeof file->words[0]);
    memcpy(file->words, call, sizeof call);
    return ERROR_NONE;
}

static int split(char *line, struct check_file *file, struct error *error)
{
    bool are_operators[CHECK_WORDS_MAX];
    bool has_operator = false;
    size_t n = 0;

    for (line += strspn(line, BLANKS); *line != '\0'; line += strspn(line, BLANKS)) {
        if (n == CHECK_WORDS_MAX) {
            return error_set(error, ERROR_INVALID, "PROGRAM has more than %d words",
                             CHECK_WORDS_MAX);
        }
        are_operators[n] = is_operator(line);
        has_operator |= are_operators[n];
        file->words[n++] = line;
        if (read_word(&line, error) != ERROR_NONE) {
            return ERROR_INVALID;
        }
    }
    file->words[n] = NULL;
    if (n == 0) {
        return error_set(error, ERROR_INVALID, "PROGRAM is empty");
    }
    return has_operator ? join_commands(file, are_operators, n, error) : ERROR_NONE;
}

/* -- The lines ------------------------------------------------------------- */

/* Returns TEXT times 10 to the power of N_DECIMALS. 0: it is no such number, or is too large. */
static uint64_t read_number(const char *text, size_t n_decimals)
{
    const size_t n_whole = strspn(text, DIGITS);
    const char *fraction = text + n_whole + (n_decimals > 0 && text[n_whole] == '.');
    const size_t n_fraction = strspn(fraction, DIGITS);
    uint64_t number;

    if (n_whole > 10 || n_fraction > n_decimals || fraction[n_fraction] != '\0') {
        return 0;
    }
    number = strtoull(text, NULL, 10);
    for (size_t i = 0; i < n_decimals; i++) {
        number = number * 10 + (i < n_fraction ? (uint64_t)(fraction[i] - '0') : 0);
    }
    return number;
}

/* Leaves *NUMBER as it is if the file lacks KEY. */
static int set_number(char *const values[N_KEYS], enum key key, uint32_t *number,
                      struct error *error)
{
    const bool is_time = key == INTERVAL || key == TIMEOUT;
    const uint64_t read = values[key] == NULL ? *number : read_number(values[key], is_time ? 3 : 0);

    if (is_time && (read == 0 || read > CHECK_TIME_MAX_S * UINT64_C(1000))) {
        return error_set(error, ERROR_INVALID, "%s must be 0.001 to %d seconds", key_names[key],
                         CHECK_TIME_MAX_S);
    }
    if (read == 0 || read > CHECK_COUNT_MAX) {
        return error_set(error, ERROR_INVALID, "%s must be 1 to %d", key_names[key],
                         CHECK_COUNT_MAX);
    }
    *number = (uint32_t)read;
    return ERROR_NONE;
}

static int set_failure(const char *value, struct check_file *file, struct error *error)
{
    if (value == NULL || strcmp(value, "fault") == 0) {
        file->failure = REPORT_FAILED;
    } else if (strcmp(value, "rank") == 0) {
        file->failure = REPORT_RANK;
    } else if (strcmp(value, "role") == 0) {
        file->failure = REPORT_ROLE;
    } else {
        return error_set(error, ERROR_INVALID, "FAILURE must be fault, rank or role");
    }
    return ERROR_NONE;
}

static char *trim(char *text)
{
    size_t size = strlen(text);

    while (size > 0 && strchr(BLANKS, text[size - 1]) != NULL) {
        text[--size] = '\0';
    }
    return text + strspn(text, BLANKS);
}

static int read_line(char *line, unsigned number, char *values[N_KEYS], struct error *error)
{
    const size_t size = strlen(line);

    if (size > 0 && line[size - 1] == '\r') {
        line[size - 1] = '\0';
    }
    line += strspn(line, BLANKS);
    if (*line == '\0' || *line == '#') {
        return ERROR_NONE;
    }
    for (size_t i = 0; i < N_KEYS; i++) {
        const size_t n = strlen(key_names[i]);

        if (strncmp(line, key_names[i], n) != 0 || line[n] != '=') {
            continue;
        }
        if (values[i] != NULL) {
            return error_set(error, ERROR_INVALID, "Line %u sets %s again", number, key_names[i]);
        }
        /* PROGRAM may end with an escaped blank. */
        values[i] = i == PROGRAM ? line + n + 1 : trim(line + n + 1);
        return ERROR_NONE;
    }
    return error_set(error, ERROR_INVALID,
                     "Line %u doesn't begin with PROGRAM=, USER=, GROUP=, INTERVAL=, TIMEOUT=, "
                     "FALL=, RISE= or FAILURE=",
                     number);
}

int check_file_parse(const char *text, struct check_file *ret_file, struct error *error)
{
    char *values[N_KEYS] = {NULL};
    char *rest = ret_file->text;
    int rv = ERROR_NONE;

    assert(strlen(text) <= CHECK_FILE_MAX);
    *ret_file = (struct check_file){.interval_ms = 1000, .fall = 1, .rise = 1};
    memcpy(ret_file->text, text, strlen(text) + 1);
    rest += strncmp(text, BOM, strlen(BOM)) == 0 ? strlen(BOM) : 0;
    for (unsigned number = 1; rv == ERROR_NONE && rest != NULL; number++) {
        rv = read_line(strsep(&rest, "\n"), number, values, error);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    if (values[PROGRAM] == NULL || values[USER] == NULL) {
        return error_set(error, ERROR_INVALID, "The line %s= is missing",
                         key_names[values[PROGRAM] == NULL ? PROGRAM : USER]);
    }
    ret_file->user = values[USER];
    ret_file->group = values[GROUP] != NULL && *values[GROUP] != '\0' ? values[GROUP] : NULL;
    rv = split(values[PROGRAM], ret_file, error);
    rv = rv != ERROR_NONE ? rv : set_number(values, INTERVAL, &ret_file->interval_ms, error);
    ret_file->timeout_ms = ret_file->interval_ms;
    rv = rv != ERROR_NONE ? rv : set_failure(values[FAILURE], ret_file, error);
    rv = rv != ERROR_NONE ? rv : set_number(values, TIMEOUT, &ret_file->timeout_ms, error);
    rv = rv != ERROR_NONE ? rv : set_number(values, FALL, &ret_file->fall, error);
    return rv != ERROR_NONE ? rv : set_number(values, RISE, &ret_file->rise, error);
}
