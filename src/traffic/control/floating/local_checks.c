#include "traffic/control/floating/local_checks.h"

#include "base/xalloc.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#define READ_GAP_US UINT64_C(50000)

/* The reports that are read at once from one connection. */
#define REPORTS_MAX 256

/* This is enough for a restart of lbtrafficd-check on a busy node. */
#define SILENCE_S 10

/* A longer pause between two reads was a pause of this daemon or the machine, and is no silence. */
#define PAUSE_MAX_US UINT64_C(500000)

/* Each connection starts a unit, and systemd logs that. */
#define RECONNECT_US UINT64_C(2000000)

/* Each new reason is logged and sent to the leader, and a program may print the time in its line. */
#define REASON_GAP_US UINT64_C(10000000)

void local_checks_init(struct local_checks *set)
{
    *set = (struct local_checks){.socket = CHECK_SOCKET_DEFAULT};
    queue_init(&set->all);
}

struct local_check *local_checks_use(struct local_checks *set, const char *name)
{
    struct local_check *check;

    QUEUE_FOR_EACH(struct local_check, i, &set->all, link) {
        if (strcmp(i->name, name) == 0) {
            i->n_users++;
            return i;
        }
    }
    check = xmalloc(sizeof *check);
    *check = (struct local_check){.status = CHECK_UNKNOWN, .set = set, .n_users = 1, .fd = -1};
    snprintf(check->name, sizeof check->name, "%s", name);
    queue_push(&set->all, &check->link);
    return check;
}

static void disconnect(struct local_check *check)
{
    if (check->fd >= 0) {
        close(check->fd);
        check->fd = -1;
    }
}

void local_check_release(struct local_check *check)
{
    if (--check->n_users == 0) {
        disconnect(check);
        queue_remove(&check->link);
        free(check);
    }
}

/* Counts a result. N_NEEDED like it change the status. True: the VIPs must be updated. */
static bool count(struct local_check *check, bool has_failed, uint32_t n_needed)
{
    const enum check_status before = check->status;

    check->n_alike = has_failed == check->has_failed ? MIN(check->n_alike + 1, INT32_MAX) : 1;
    check->has_failed = has_failed;
    /* One pass is enough at the start, as with keepalived. One failure isn't, or a restart of this
     * daemon could move an address. */
    if (check->n_alike >= n_needed || (before == CHECK_UNKNOWN && !has_failed)) {
        check->status = has_failed ? CHECK_OFFLINE : CHECK_ONLINE;
    }
    return check->status != before;
}

static bool fail(struct local_check *check, uint32_t n_needed, enum report_kind kind,
                 enum finding_code code, const char *reason)
{
    const uint64_t now_us = check->set->read_us;
    const bool is_news =
        check->status != CHECK_OFFLINE || code != check->code || kind != check->kind ||
        (strcmp(reason, check->reason) != 0 &&
         (code != CODE_LOCAL_CHECK_FAILS || now_us - check->reason_us >= REASON_GAP_US));

    count(check, true, n_needed);
    if (is_news) {
        check->kind = kind;
        check->code = code;
        check->reason_us = now_us;
        snprintf(check->reason, sizeof check->reason, "%s", reason);
    }
    return is_news && check->status == CHECK_OFFLINE;
}

/* An unknown kind of report is ignored, so it counts as silence. */
static bool take_report(struct local_check *check, const char *text)
{
    const char kind = text[0];
    char *rest;
    const unsigned long number = strtoul(text + 1, &rest, 10);
    const uint32_t n_needed = (uint32_t)MIN(number, INT32_MAX);

    /* A process that dies in each run must not keep an old status alive. */
    if (kind == REPORT_ALIVE && check->n_losses < 2) {
        check->silent_us = 0;
    }
    if (kind != REPORT_PASSED && kind != REPORT_FAILED && kind != REPORT_BROKEN &&
        kind != REPORT_RANK && kind != REPORT_ROLE) {
        return false;
    }
    check->silent_us = 0;
    check->n_losses = 0;
    if (kind == REPORT_PASSED) {
        return count(check, false, n_needed);
    }
    return fail(check, n_needed, (enum report_kind)kind,
                kind == REPORT_BROKEN ? CODE_LOCAL_CHECK_BROKEN : CODE_LOCAL_CHECK_FAILS,
                rest + (*rest == ' '));
}

static bool read_reports(struct local_check *check)
{
    bool has_changed = false;

    for (unsigned i = 0; i < REPORTS_MAX && check->fd >= 0; i++) {
        char text[REPORT_SIZE];
        const ssize_t size = recv(check->fd, text, sizeof text - 1, 0);

        if (size < 0 && errno == EAGAIN) {
            break;
        }
        if (size <= 0) {
            disconnect(check);
            check->n_losses = MIN(check->n_losses + 1, 2);
        } else {
            text[size] = '\0';
            has_changed |= take_report(check, text);
        }
    }
    return has_changed;
}

static void start(struct local_check *check)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};

    check->connect_us = check->set->read_us + RECONNECT_US;
    check->connect_errno = 0;
    check->fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    snprintf(address.sun_path, sizeof address.sun_path, "%s", check->set->socket);
    if (check->fd < 0 || connect(check->fd, (struct sockaddr *)&address, sizeof address) != 0 ||
        send(check->fd, check->name, strlen(check->name), MSG_NOSIGNAL) < 0) {
        check->connect_errno = errno;
        disconnect(check);
    }
}

/* Fails CHECK, and replaces a process that may hang. After lost connections, the present process is
 * merely not believed, and gets the time for a slow program. */
static bool end_silence(struct local_check *check)
{
    char reason[REPORT_REASON_SIZE];

    if (check->connect_errno != 0) {
        snprintf(reason, sizeof reason, "%s: %s", check->set->socket,
                 strerror(check->connect_errno));
    } else {
        snprintf(reason, sizeof reason, "No report has come for %d s", SILENCE_S);
    }
    if (check->n_losses < 2) {
        disconnect(check);
    }
    check->n_losses = 0;
    check->silent_us = 0;
    return fail(check, 1, REPORT_BROKEN, CODE_LOCAL_CHECK_UNREPORTED, reason);
}

static bool advance(struct local_check *check, uint64_t passed_us)
{
    bool has_changed;

    if (check->fd < 0 && check->set->read_us >= check->connect_us) {
        start(check);
    }
    check->silent_us += passed_us;
    has_changed = read_reports(check);
    if (check->silent_us >= SILENCE_S * UINT64_C(1000000)) {
        has_changed |= end_silence(check);
    }
    return has_changed;
}

bool local_checks_advance(struct local_checks *set, uint64_t now_us)
{
    const uint64_t passed_us = MIN(now_us - set->read_us, PAUSE_MAX_US);
    bool has_changed = false;
    size_t n = 0;

    if (passed_us < READ_GAP_US) {
        return false;
    }
    set->read_us = now_us;
    QUEUE_FOR_EACH(struct local_check, i, &set->all, link) {
        has_changed |= n++ < LOCAL_CHECKS_RUNNING_MAX
                           ? advance(i, passed_us)
                           : fail(i, 1, REPORT_BROKEN, CODE_LOCAL_CHECKS_TOO_MANY, "");
    }
    return has_changed;
}

void local_check_describe(const struct local_check *check, struct finding_text *ret_text)
{
    finding_describe(
        check->code,
        FIELDS(.check = check->name, .reason = check->reason, .limit = LOCAL_CHECKS_RUNNING_MAX),
        ret_text);
}
