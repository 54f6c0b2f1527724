#include "cluster/upgrade_age.h"

#include "base/clock.h"
#include "base/log.h"
#include "cluster/cluster_internal.h"
#include "node/state_file.h"
#include "node/state_stamp.h"
#include "store/schema.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define LINE_SIZE (STATE_STAMP_SIZE + 64)
#define SECOND_US UINT64_C(1000000)

/* False: DIR has no stamp. */
static bool format_line(const struct state_dir *dir, uint64_t age_s, char ret_line[LINE_SIZE])
{
    char stamp[STATE_STAMP_SIZE];

    if (!state_stamp_get(dir, stamp)) {
        return false;
    }
    snprintf(ret_line, LINE_SIZE, "%" PRId64 " %" PRIu64 " %s", schema_of_program.version, age_s,
             stamp);
    return true;
}

static uint64_t parse_line(const struct state_dir *dir, const char *stored)
{
    const char *blank = strchr(stored, ' ');
    const uint64_t age_s = blank != NULL ? strtoull(blank, NULL, 10) : 0;
    char line[LINE_SIZE];

    return age_s <= UPGRADE_AGE_MAX_S && format_line(dir, age_s, line) && strcmp(line, stored) == 0
               ? age_s
               : 0;
}

uint64_t upgrade_age_load(const struct state_dir *dir)
{
    struct buffer stored = {0};
    struct error error;
    uint64_t age_s = 0;
    int rv = state_file_read(dir, UPGRADE_AGE_FILE, LINE_SIZE, &stored, &error);

    if (rv == ERROR_NONE && buffer_string(&stored) != NULL) {
        age_s = parse_line(dir, stored.data);
    } else if (rv != ERROR_NONE && rv != ERROR_NOT_FOUND) {
        log_event(LOG_LEVEL_WARNING, "cluster",
                  "Failed reading the time since the upgrade: it begins anew",
                  LOG_TEXT("reason", error.message));
    }
    buffer_close(&stored);
    return age_s;
}

/* Without a stamp, no later run could trust the file. */
static int write_file(const struct state_dir *dir, uint64_t age_s, struct error *error)
{
    char line[LINE_SIZE];

    return format_line(dir, age_s, line)
               ? state_file_replace(dir, UPGRADE_AGE_FILE, line, strlen(line), error)
               : ERROR_NONE;
}

static void log_failure(void *data, const struct error *error)
{
    (void)data;
    if (error->code != ERROR_NONE) {
        log_event(LOG_LEVEL_WARNING, "cluster", "Failed storing the time since the upgrade",
                  LOG_TEXT("reason", error->message));
    }
}

void upgrade_age_save(const struct state_dir *dir, uint64_t age_s)
{
    struct error error;

    if (write_file(dir, age_s, &error) != ERROR_NONE) {
        log_failure(NULL, &error);
    }
}

/* -- While the node runs ---------------------------------------------------- */

void upgrade_age_open(struct cluster *c)
{
    c->upgrade_age = (struct upgrade_age){
        .opened_us = clock_monotonic_us(),
        .has_file = state_dir_has(c->options.state_dir, UPGRADE_AGE_FILE),
    };
}

uint64_t cluster_upgrade_age_s(const struct cluster *c)
{
    const uint64_t age_s =
        c->options.upgrade_age_s + (clock_monotonic_us() - c->upgrade_age.opened_us) / SECOND_US;

    return age_s < UPGRADE_AGE_MAX_S ? age_s : UPGRADE_AGE_MAX_S;
}

static int run_write(void *data, struct error *error)
{
    const struct cluster *c = data;

    return write_file(c->options.state_dir, c->upgrade_age.saved_s, error);
}

void upgrade_age_keep(struct cluster *c)
{
    struct upgrade_age *age = &c->upgrade_age;
    const uint64_t now_us = clock_monotonic_us();

    if (age->job.running || now_us < age->save_us) {
        return;
    }
    age->save_us = now_us + UPGRADE_AGE_SAVE_S * SECOND_US;
    age->saved_s = cluster_upgrade_age_s(c);
    age->has_file = true;
    age->job = (struct file_job){.data = c, .run = run_write, .done = log_failure};
    file_job_start(c, &age->job);
}

static int run_delete(void *data, struct error *error)
{
    const struct state_dir *dir = ((const struct cluster *)data)->options.state_dir;

    return unlinkat(dir->fd, UPGRADE_AGE_FILE, 0) == 0 || errno == ENOENT
               ? ERROR_NONE
               : error_errno(error, ERROR_IO, errno, "Failed deleting %s/" UPGRADE_AGE_FILE,
                             dir->path);
}

void upgrade_age_drop(struct cluster *c)
{
    struct upgrade_age *age = &c->upgrade_age;

    if (age->has_file && !age->job.running) {
        age->has_file = false;
        age->job = (struct file_job){.data = c, .run = run_delete, .done = log_failure};
        file_job_start(c, &age->job);
    }
}
