/* main.c - lbstated. The exit codes are those of enum end. */
#include "base/log_queue.h"
#include "daemon/daemon.h"
#include "daemon/recover.h"
#include "daemon/settings.h"
#include "db/heap.h"
#include "node/node.h"

#include <malloc.h>
#include <sqlite3.h>
#include <stdio.h>
#include <stdlib.h>

#include "config.h"

/* As in configure.ac. An older SQLite has all functions, but fails at some statements. */
#define SQLITE_VERSION_MIN 3040000

/* After a crash or END_TEMPORARY the systemd unit starts lbstated again. */
enum end {
    END_STOPPED = 0,
    END_REFUSED = 1,   /* Starting again is useless until somebody acts. */
    END_USAGE = 2,     /* Starting again is useless until the settings are corrected. */
    END_TEMPORARY = 75 /* EX_TEMPFAIL of sysexits.h. */
};

static int end_of(enum error_code code)
{
    switch (code) {
    case ERROR_NONE:
        return END_STOPPED;
    case ERROR_INVALID:
        return END_USAGE;
    case ERROR_FORBIDDEN:
    case ERROR_CORRUPT:
        return END_REFUSED;
    default:
        return END_TEMPORARY;
    }
}

/* The output is for a person, so only errors are logged. */
static int run_repair(int (*repair)(const struct daemon_settings *settings, struct error *error),
                      const struct daemon_settings *settings)
{
    struct error error = ERROR_INIT;

    log_configure(settings->log_level == LOG_LEVEL_INFO ? LOG_LEVEL_ERROR : settings->log_level,
                  settings->log_target, settings->log_format);
    if (repair(settings, &error) != ERROR_NONE) {
        fflush(stdout);
        fprintf(stderr, "lbstated: %s\n", error.message);
        return END_REFUSED;
    }
    return END_STOPPED;
}

static int run_check(const struct daemon_settings *settings)
{
    struct error error;
    int rv = daemon_settings_check(settings, &error);

    if (rv != ERROR_NONE) {
        fprintf(stderr, "lbstated: %s\n", error.message);
    }
    return end_of((enum error_code)rv);
}

/* Each commit needs some buffers of the size of its pages. Their memory is kept instead of being
 * returned to the system each time. */
static void tune_memory(void)
{
    mallopt(M_MMAP_THRESHOLD, 4 * 1024 * 1024);
    mallopt(M_TRIM_THRESHOLD, 16 * 1024 * 1024);
    mallopt(M_TOP_PAD, 1024 * 1024);
    db_heap_skip_statistics();
}

static void log_start(const struct daemon_settings *settings)
{
    log_event(LOG_LEVEL_INFO, "daemon", "Starting", LOG_TEXT("version", PACKAGE_VERSION),
              LOG_TEXT("engine", node_engine_version()), LOG_TEXT("state_dir", settings->state_dir),
              LOG_TEXT("socket", settings->socket));
    for (size_t i = 0; i < settings->dubious.n_warnings; i++) {
        log_event(LOG_LEVEL_WARNING, "daemon", "A setting may not be what was meant",
                  LOG_TEXT("detail", settings->dubious.warnings[i]));
    }
}

/* The first and the last entry go through the queue, too, because the log may hang. */
static int run_daemon(const struct daemon_settings *settings)
{
    struct error error = ERROR_INIT;
    int rv = log_queue_start(&error);

    if (rv == ERROR_NONE) {
        log_start(settings);
        rv = daemon_run(settings, &error);
    }
    if (rv == ERROR_NONE) {
        log_event(LOG_LEVEL_INFO, "daemon", "Stopped");
    } else {
        log_event(LOG_LEVEL_ERROR, "daemon", "Can't run", LOG_TEXT("error", error_name(error.code)),
                  LOG_TEXT("detail", error.message));
    }
    log_queue_stop();
    return rv == ERROR_NONE ? END_STOPPED : end_of(error.code);
}

int main(int argc, char **argv)
{
    static struct daemon_settings settings;
    enum daemon_action action;
    struct error error = ERROR_INIT;

    if (daemon_settings_read(argc, argv, &settings, &action, &error) != ERROR_NONE) {
        fprintf(stderr, "lbstated: %s\nTry lbstated --help.\n", error.message);
        return END_USAGE;
    }
    if (action == DAEMON_SHOW_HELP) {
        fputs(daemon_help, stdout);
        return END_STOPPED;
    }
    if (action == DAEMON_SHOW_VERSION) {
        printf("lbstated %s (%s)\n", PACKAGE_VERSION, node_engine_version());
        return END_STOPPED;
    }
    if (sqlite3_libversion_number() < SQLITE_VERSION_MIN) {
        fprintf(stderr, "lbstated: libsqlite3 %s is too old: lbstate needs 3.40 or later\n",
                sqlite3_libversion());
        return END_REFUSED;
    }
    for (size_t i = 0; action != DAEMON_RUN && i < settings.dubious.n_warnings; i++) {
        fprintf(stderr, "lbstated: warning: %s\n", settings.dubious.warnings[i]);
    }
    if (action == DAEMON_CHECK) {
        return run_check(&settings);
    }
    tune_memory();
    log_configure(settings.log_level, settings.log_target, settings.log_format);
    if (action == DAEMON_RECOVER) {
        return run_repair(recover, &settings);
    }
    if (action == DAEMON_UNDO_RECOVERY) {
        return run_repair(recover_undo, &settings);
    }
    if (action == DAEMON_REINSTATE) {
        return run_repair(recover_reinstate, &settings);
    }
    if (action == DAEMON_REPLACE_COPY) {
        return run_repair(recover_replace_copy, &settings);
    }
    return run_daemon(&settings);
}
