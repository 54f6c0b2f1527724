/* main.c - the entry point of lbtrafficd. The exit codes are those of enum end. */
#include "base/log_queue.h"
#include "base/stop_limit.h"
#include "lbstate/lbstate.h"
#include "traffic/diagnosis/host/host_commands.h"
#include "traffic/dataplane/host/own_forwarding.h"
#include "traffic/lock.h"
#include "traffic/net/sysctl.h"
#include "traffic/options.h"
#include "traffic/output/metrics.h"
#include "traffic/output/program.h"
#include "traffic/net/process.h"
#include "traffic/run.h"
#include "traffic/control/session/session.h"

#include <malloc.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <unistd.h>

#include "config.h"

#define LEAVE_TIMEOUT_MS 2000
#define STOP_LIMIT_MS    20000 /* Below TimeoutStopSec of the systemd unit. */

/* How long --end-forwarding waits for a new daemon: longer than the VIPs take to move (5 s). */
#define RESTART_WAIT_MS 10000
#define RESTART_POLL_MS 250

/* The size of libuv's thread pool: a thread for each module that uses it, so a load of the rules
 * never waits for a dump of the conntrack table (doc/development/threads.md). */
#define N_POOL_THREADS "9"

/* The exit codes. The systemd unit restarts lbtrafficd after END_TEMPORARY or a crash. */
enum end {
    END_DONE = 0,
    END_REFUSED = 1,   /* A restart is useless until an operator removes the cause. */
    END_USAGE = 2,     /* A restart is useless until the options are corrected. */
    END_TEMPORARY = 75 /* EX_TEMPFAIL of sysexits.h. */
};

/* Returns 1, and adds a line to REPORT, if the program at PATH can't run. PATH may be NULL. */
static unsigned check_notify(struct buffer *report, const char *path)
{
    struct error error;

    if (path == NULL || program_check(path, &error) == ERROR_NONE) {
        return 0;
    }
    buffer_printf(report, "The program of --notify can't run: %s.\n", error.message);
    return 1;
}

/* Many hosts balance only IPv4, so --check passes while IPv6 can't be forwarded, but mentions it. */
static const char *describe_success(const struct own_forwarding_terms *terms)
{
    const bool forwards_ipv6 =
        sysctl_read("ipv6/conf/all/forwarding") != 0 || terms->ipv6 == OWN_IPV6_HOST ||
        (terms->has_ipv4 && sysctl_read("ipv6/conf/all/force_forwarding") >= 0);

    return forwards_ipv6 ? "This host lacks nothing.\n"
                         : "This host lacks nothing for IPv4. IPv6 NAT needs the option "
                           "--forwarding=own-ipv6.\n";
}

static void print_lines(struct buffer *lines)
{
    const char *text = buffer_string(lines);

    fputs(text != NULL ? text : "Out of memory.\n", stdout);
}

static int check_host(const struct traffic_options *options)
{
    struct buffer report = {0};
    struct buffer notes = {0};
    unsigned n_of_host = host_check(options->forwarding.has_ipv4, &report, &notes);
    unsigned n_lacks = n_of_host + check_notify(&report, options->notify);

    if (n_lacks == 0 && report.size == 0) {
        buffer_append_string(&report, describe_success(&options->forwarding));
    }
    print_lines(&report);
    print_lines(&notes);
    buffer_close(&report);
    buffer_close(&notes);
    return n_lacks == 0 ? END_DONE : END_REFUSED;
}

/* Tells the leader that this node leaves, so that its addresses move some seconds sooner. */
static void leave(const char *socket)
{
    char body[64];
    const struct lbstate_request request = {
        .method = "POST", .path = SESSION_LEASE_PATH, .body = body, .timeout_ms = LEAVE_TIMEOUT_MS};
    struct lbstate_response response = {0};
    struct lbstate_client *client = NULL;
    struct lbstate_error error;

    snprintf(body, sizeof body, "{\"phase\":\"leaving\",\"level\":%d}", LEASE_LEVEL);
    if (lbstate_open(socket, NULL, &client, &error) != LBSTATE_OK ||
        lbstate_call(client, &request, &response, &error) != LBSTATE_OK) {
        fprintf(stderr, "lbtrafficd: Cleaning up without telling the cluster: %s\n", error.message);
    }
    lbstate_response_close(&response);
    lbstate_close(client);
}

/* Undoes --forwarding=own unless a new daemon starts in time. Without a daemon, nothing would
 * restore the filter of own_forwarding.h after `nft flush ruleset`. */
static int end_forwarding(void)
{
    struct error error;

    for (unsigned waited_ms = 0; own_forwarding_is_on() && !lock_is_taken();
         waited_ms += RESTART_POLL_MS) {
        if (waited_ms < RESTART_WAIT_MS) {
            (void)own_forwarding_check_filter();
            uv_sleep(RESTART_POLL_MS);
        } else if (own_forwarding_end(&error) == ERROR_NONE) {
            break;
        } else {
            fprintf(stderr, "lbtrafficd: %s\n", error.message);
            return END_REFUSED;
        }
    }
    return END_DONE;
}

static int clean_up(const char *socket)
{
    struct error error;
    struct lock lock;
    int rv = lock_take(&lock, &error);

    if (rv == ERROR_NONE) {
        leave(socket);
        rv = host_clean_up(&error);
        lock_release(&lock);
    }
    if (rv != ERROR_NONE) {
        fprintf(stderr, "lbtrafficd: %s\n", error.message);
    }
    return rv == ERROR_NONE ? END_DONE : END_REFUSED;
}

/* Raises the limit of open files to its maximum, as each running health probe needs one. */
static void raise_file_limit(void)
{
    struct rlimit limit;

    if (getrlimit(RLIMIT_NOFILE, &limit) == 0 && limit.rlim_cur < limit.rlim_max) {
        limit.rlim_cur = limit.rlim_max;
        (void)setrlimit(RLIMIT_NOFILE, &limit);
    }
}

static int report_failure(const struct error *error)
{
    log_event(LOG_LEVEL_ERROR, "daemon", "Can't run", LOG_TEXT("error", error_name(error->code)),
              LOG_TEXT("detail", error->message));
    return error->code == ERROR_FORBIDDEN || error->code == ERROR_CONFLICT ? END_REFUSED
                                                                           : END_TEMPORARY;
}

/* Ends the process after ERROR. exit() would make OpenSSL free memory that the TLS thread uses. */
static void give_up(const struct error *error)
{
    int end = report_failure(error);

    log_queue_stop();
    _exit(end);
}

static int run(const struct traffic_options *options, struct error *error)
{
    int metrics_fd = -1;
    struct lock lock;
    int rv = lock_take(&lock, error);

    if (rv == ERROR_NONE && options->metrics_address != NULL) {
        /* Bind now, as ports below 1024 need a capability that is dropped below. metrics_start()
         * handles a failure. */
        metrics_fd = metrics_listen(options->metrics_address, &(struct error){0});
    }
    raise_file_limit();
    process_shorten_time_slice();
    /* Use one malloc arena: each thread's own would keep megabytes after a load of the rules. */
    mallopt(M_ARENA_MAX, 1);
    if (rv == ERROR_NONE && setenv("UV_THREADPOOL_SIZE", N_POOL_THREADS, 1) != 0) {
        rv = error_no_memory(error);
    }
    rv = rv != ERROR_NONE ? rv : process_drop_privileges(options->socket, error);
    rv = rv != ERROR_NONE ? rv : log_queue_start(error);
    rv = rv != ERROR_NONE ? rv : stop_limit_start(STOP_LIMIT_MS, error);
    rv = rv != ERROR_NONE ? rv : traffic_run(options, metrics_fd, give_up, error);
    stop_limit_end();
    return rv;
}

static int serve(const struct traffic_options *options)
{
    struct error error;

    log_event(LOG_LEVEL_INFO, "daemon", "Starting", LOG_TEXT("version", PACKAGE_VERSION),
              LOG_TEXT("socket", options->socket));
    if (run(options, &error) == ERROR_NONE) {
        log_event(LOG_LEVEL_INFO, "daemon", "Stopped");
        return END_DONE;
    }
    return report_failure(&error);
}

int main(int argc, char **argv)
{
    struct traffic_options options;
    struct error error;
    int end;

    if (traffic_options_read(argc, argv, &options, &error) != ERROR_NONE) {
        fprintf(stderr, "lbtrafficd: %s\nTry lbtrafficd --help.\n", error.message);
        return END_USAGE;
    }
    signal(SIGPIPE, SIG_IGN);
    signal(SIGCHLD, SIG_DFL); /* SIG_IGN would lose the --notify program's exit status. */
    log_configure(options.log_level, options.log_target, options.log_format);
    switch (options.action) {
    case TRAFFIC_HELP:
        fputs(traffic_help, stdout);
        return END_DONE;
    case TRAFFIC_VERSION:
        printf("lbtrafficd %s\n", PACKAGE_VERSION);
        return END_DONE;
    case TRAFFIC_CHECK:
        return check_host(&options);
    case TRAFFIC_CLEAN_UP:
        return clean_up(options.socket);
    case TRAFFIC_END_FORWARDING:
        return end_forwarding();
    case TRAFFIC_RUN:
        break;
    }
    end = serve(&options);
    log_queue_stop(); /* Writes the queued log entries. Nothing may be logged after this. */
    return end;
}
