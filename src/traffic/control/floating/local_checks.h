/* local_checks.h - the results of the programs that traffic.local_checks names. Runs on the loop, and
 * never blocks.
 *
 * lbtrafficd runs no program for this. It keeps one connection to lbtrafficd-check for each name
 * (checks/report.h), which all VIPs with that name share. A check keeps its status while that
 * program restarts, and fails once it has been missing or silent for 10 s. */
#ifndef LBSTATE_TRAFFIC_LOCAL_CHECKS_H
#define LBSTATE_TRAFFIC_LOCAL_CHECKS_H

#include "base/queue.h"
#include "checks/report.h"
#include "rules/keys/local_checks.h"
#include "rules/traffic/finding.h"
#include "traffic/probes/prober.h"

/* The checks that a node runs at once. Each is a process. Further ones fail. */
#define LOCAL_CHECKS_RUNNING_MAX 64

struct local_check {
    /* Read-only. */
    char name[LOCAL_CHECK_NAME_MAX + 1];
    enum check_status status;
    bool has_failed; /* The last result was a failure, whatever STATUS is. */
    /* The last failure. While the check stays offline, only the text may lag, by 10 s. */
    enum report_kind kind; /* REPORT_BROKEN also stands for a missing report. */
    enum finding_code code;
    char reason[REPORT_REASON_SIZE];

    /* Private. */
    struct local_checks *set;
    struct queue link;
    size_t n_users;
    int fd;              /* The connection, or -1. */
    int connect_errno;   /* Why the last attempt to connect has failed, or 0. */
    uint32_t n_alike;    /* The results in a row that were like the last one. */
    unsigned n_losses;   /* The connections that have ended since the last result. */
    uint64_t silent_us;  /* For how long no report has come. */
    uint64_t connect_us; /* When to connect next. */
    uint64_t reason_us;  /* When REASON was set. */
};

/* All local checks of the node. */
struct local_checks {
    const char *socket; /* The path of lbtrafficd-check's socket. Borrowed; the owner may set it. */

    /* Private. */
    struct queue all; /* Oldest first. */
    uint64_t read_us; /* When the connections were last read. */
};

/* SET needs no closing once its checks are released. */
void local_checks_init(struct local_checks *set);

/* Returns the check with the valid NAME, and starts it if it is new. Release it afterwards. */
struct local_check *local_checks_use(struct local_checks *set, const char *name);

/* Ends CHECK if this was its last user. */
void local_check_release(struct local_check *check);

/* Connects, and reads the reports. Call it ten times a second or more. True: the status or the
 * reason of a check has changed. */
bool local_checks_advance(struct local_checks *set, uint64_t now_us);

/* Writes the finding for the last failure of CHECK, which must have had one. */
void local_check_describe(const struct local_check *check, struct finding_text *ret_text);

#endif
