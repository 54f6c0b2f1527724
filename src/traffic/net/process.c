#include "traffic/net/process.h"

#include <errno.h>
#include <grp.h>
#include <linux/capability.h>
#include <sched.h>
#include <stdint.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#define KEPT (1U << CAP_NET_ADMIN | 1U << CAP_NET_RAW)

/* The scheduler time slice: about the CPU time to apply one record. The default is 0.7 to 3 ms. */
#define TIME_SLICE_NS 500000

/* The group of lbstated's socket in a packaged installation. */
#define SOCKET_GROUP "lbstate"

/* Joins the group of SOCKET, or SOCKET_GROUP if SOCKET doesn't exist yet. Errors are ignored, as a
 * user namespace may forbid setgroups(). If the group is needed, connecting fails and is logged. */
static void join_socket_group(const char *socket)
{
    const struct group *group = getgrnam(SOCKET_GROUP);
    struct stat status;

    if (stat(socket, &status) == 0) {
        (void)setgroups(1, &status.st_gid);
    } else if (group != NULL) {
        (void)setgroups(1, &group->gr_gid);
    }
}

int process_drop_privileges(const char *socket, struct error *error)
{
    struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
    struct __user_cap_data_struct before[_LINUX_CAPABILITY_U32S_3] = {0};
    struct __user_cap_data_struct after[_LINUX_CAPABILITY_U32S_3] = {0};
    bool is_done = syscall(SYS_capget, &header, before) == 0;

    if ((before[0].effective & 1U << CAP_SETGID) != 0) {
        join_socket_group(socket);
    }
    /* Without CAP_SETPCAP the bounding set stays, but no_new_privs makes it useless. */
    if ((before[0].effective & 1U << CAP_SETPCAP) != 0) {
        for (unsigned long i = 0; is_done && prctl(PR_CAPBSET_READ, i, 0L, 0L, 0L) >= 0; i++) {
            is_done = i == CAP_NET_ADMIN || i == CAP_NET_RAW ||
                      prctl(PR_CAPBSET_DROP, i, 0L, 0L, 0L) == 0;
        }
    }
    after[0].permitted = before[0].permitted & KEPT;
    after[0].effective = after[0].permitted;
    if (!is_done || prctl(PR_SET_NO_NEW_PRIVS, 1L, 0L, 0L, 0L) != 0 ||
        syscall(SYS_capset, &header, after) != 0) {
        return error_errno(error, ERROR_IO, errno, "Failed dropping capabilities");
    }
    return ERROR_NONE;
}

/* Version 0 of the kernel's struct sched_attr, whose header conflicts with the C library's. */
struct scheduling {
    uint32_t size;
    uint32_t policy;
    uint64_t flags;
    int32_t nice;
    uint32_t priority;
    uint64_t runtime_ns;
    uint64_t deadline_ns;
    uint64_t period_ns;
};

void process_shorten_time_slice(void)
{
    struct scheduling scheduling = {0};

    if (syscall(SYS_sched_getattr, 0, &scheduling, sizeof scheduling, 0) == 0 &&
        scheduling.policy == SCHED_OTHER) {
        scheduling.runtime_ns = TIME_SLICE_NS;
        (void)syscall(SYS_sched_setattr, 0, &scheduling, 0);
    }
}

/* Without no_new_privs, a program that runs as root would regain the capabilities at exec. */
int process_demote_thread(struct error *error)
{
    struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
    struct __user_cap_data_struct none[_LINUX_CAPABILITY_U32S_3] = {0};
    struct scheduling before = {0};

    if (syscall(SYS_sched_getattr, 0, &before, sizeof before, 0) == 0) {
        struct scheduling usual = {
            .size = sizeof usual, .policy = SCHED_OTHER, .nice = before.nice > 0 ? before.nice : 0};

        (void)syscall(SYS_sched_setattr, 0, &usual, 0);
    }
    /* If dumpable, the child could write to the privileged threads' memory by /proc/PID/mem. */
    if (prctl(PR_SET_DUMPABLE, 0L, 0L, 0L, 0L) != 0 ||
        prctl(PR_SET_NO_NEW_PRIVS, 1L, 0L, 0L, 0L) != 0 ||
        syscall(SYS_capset, &header, none) != 0) {
        return error_errno(error, ERROR_IO, errno, "Failed dropping capabilities");
    }
    return ERROR_NONE;
}
