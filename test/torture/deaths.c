#include "test/torture/deaths.h"

#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>

#define SHELL_SIGNAL  128 /* A shell adds it to the signal's number. */
#define LOG_TAIL_SIZE 3000
#define REASON_SIZE   900 /* Has room for the longest error in a log. */
#define TRACE_SIZE    12000

/* One line of a node's file "ends". */
struct end {
    int64_t time_us;
    int status;
    long log_size; /* Of the node's log then. */
};

static void path_of(const struct nodes *nodes, unsigned k, const char *name, char *path,
                    size_t size)
{
    snprintf(path, size, "%s/node%u/%s", nodes->dir, k, name);
}

/* Copies SIZE bytes of the file at PATH from START on, without the line that START is within. */
static void copy_lines(FILE *to, const char *path, long start, long size)
{
    FILE *from = fopen(path, "re");
    int c = '\n';

    if (from == NULL) {
        return;
    }
    if (start > 0 && fseek(from, start - 1, SEEK_SET) == 0) {
        do {
            c = fgetc(from);
            size--;
        } while (c != '\n' && c != EOF);
        size++;
    }
    while (size-- > 0 && (c = fgetc(from)) != EOF) {
        fputc(c, to);
    }
    fclose(from);
}

/* Copies the whole lines among the last SIZE bytes that the process has logged. */
static void copy_log(const struct deaths *deaths, unsigned k, const struct end *end, long size,
                     FILE *file)
{
    long start = end->log_size > size ? end->log_size - size : 0;
    char path[NODES_PATH_SIZE + 32];

    path_of(deaths->nodes, k, "log", path, sizeof path);
    copy_lines(file, path, start, end->log_size - start);
}

static void tell(const struct deaths *deaths, unsigned k, const struct end *end, FILE *file)
{
    char path[NODES_PATH_SIZE + 32];

    fprintf(file, "node%u died at %" PRId64 " us: %s. Its log ends with:\n", k, end->time_us,
            strsignal(end->status - SHELL_SIGNAL));
    copy_log(deaths, k, end, LOG_TAIL_SIZE, file);
    path_of(deaths->nodes, k, "backtrace", path, sizeof path);
    copy_lines(file, path, 0, TRACE_SIZE);
    remove(path); /* The next one may have none. */
}

static void keep_refusal(struct deaths *deaths, unsigned k, const struct end *end)
{
    char tail[DEATHS_LINE_SIZE] = "";
    FILE *file = fmemopen(tail, sizeof tail, "w");
    const char *line;

    if (file == NULL) {
        abort();
    }
    copy_log(deaths, k, end, DEATHS_LINE_SIZE - 1, file);
    fclose(file);
    line = tail[0] == '\0' ? NULL : memrchr(tail, '\n', strlen(tail) - 1);
    snprintf(deaths->refusals[k], DEATHS_LINE_SIZE, "%s", line == NULL ? tail : line + 1);
    deaths->refusals[k][strcspn(deaths->refusals[k], "\n")] = '\0';
    deaths->n_refusals[k]++;
}

static void judge(struct deaths *deaths, unsigned k, const struct end *end, FILE *file)
{
    int number = end->status - SHELL_SIGNAL;

    if (end->status == 0 || number == SIGTERM) {
        return;
    }
    if (number == SIGKILL && ++deaths->n_killed[k] <= deaths->nodes->n_kills[k]) {
        return;
    }
    if (number > 0) {
        deaths->n_died++;
        tell(deaths, k, end, file);
    } else {
        deaths->n_failed++;
        keep_refusal(deaths, k, end);
        fprintf(file, "node%u exited with %d at %" PRId64 " us. Its log ends with:\n", k,
                end->status, end->time_us);
        copy_log(deaths, k, end, REASON_SIZE, file);
    }
}

/* Goes through what is new in node K's file; FILE is NULL: without a judgement. */
static void look(struct deaths *deaths, unsigned k, FILE *file)
{
    char path[NODES_PATH_SIZE + 32];
    char line[128];
    FILE *ends;

    path_of(deaths->nodes, k, "ends", path, sizeof path);
    ends = fopen(path, "re");
    if (ends == NULL) {
        return; /* None has ended yet. */
    }
    fseek(ends, deaths->offsets[k], SEEK_SET);
    while (fgets(line, sizeof line, ends) != NULL && strchr(line, '\n') != NULL) {
        struct end end;

        deaths->offsets[k] += (long)strlen(line);
        if (file != NULL &&
            sscanf(line, "%" SCNd64 " %d %ld", &end.time_us, &end.status, &end.log_size) == 3) {
            judge(deaths, k, &end, file);
        }
    }
    fclose(ends);
}

void deaths_init(struct deaths *deaths, const struct nodes *nodes)
{
    memset(deaths, 0, sizeof *deaths);
    deaths->nodes = nodes;
    for (unsigned k = 1; k <= nodes->n_nodes; k++) {
        look(deaths, k, NULL);
    }
}

void deaths_look(struct deaths *deaths, FILE *file)
{
    for (unsigned k = 1; k <= deaths->nodes->n_nodes; k++) {
        look(deaths, k, file);
    }
}
