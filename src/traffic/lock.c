/* The lock is a fanout group of packet sockets with room for one member. Such a group belongs to
 * the network namespace, as the rules do, ends with its process, and needs CAP_NET_RAW. An nftables
 * table with an owner would also work, but a saved ruleset with that table can't be loaded.
 *
 * An abstract socket reveals a running lbtrafficd and its PID, also one of 0.2.0, which joins no
 * group. Any user can bind it, so it counts only if its owner is a user that lbtrafficd runs as. */
#include "traffic/lock.h"

#include <arpa/inet.h>
#include <errno.h>
#include <linux/if_ether.h>
#include <linux/if_packet.h>
#include <pwd.h>
#include <stddef.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#define GROUP_ID 0x6c62 /* "lb" in ASCII. */

/* A protocol number that no frame has: too small for an EtherType, and unused by the kernel. */
#define NO_PROTOCOL (ETH_P_802_3_MIN - 1)

#define NAME      "\0lbtrafficd"
#define NAME_SIZE (offsetof(struct sockaddr_un, sun_path) + sizeof NAME - 1)

/* The user as whom the packaged systemd unit runs lbtrafficd. */
#define SERVICE_USER "lbstate-traffic"

static const struct sockaddr_un name = {.sun_family = AF_UNIX, .sun_path = NAME};

/* True: an lbtrafficd has bound the abstract socket. *RET_PID is 0 for another PID namespace. */
static bool find_daemon(pid_t *ret_pid)
{
    const struct passwd *service = getpwnam(SERVICE_USER);
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    struct ucred owner;
    socklen_t size = sizeof owner;
    bool is_found = fd >= 0 && connect(fd, (const struct sockaddr *)&name, NAME_SIZE) == 0 &&
                    getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &owner, &size) == 0 &&
                    (owner.uid == 0 || owner.uid == geteuid() ||
                     (service != NULL && owner.uid == service->pw_uid));

    if (fd >= 0) {
        close(fd);
    }
    if (is_found) {
        *ret_pid = owner.pid;
    }
    return is_found;
}

static int refuse(pid_t pid, struct error *error)
{
    if (pid == 0) {
        return error_set(error, ERROR_CONFLICT,
                         "Another lbtrafficd runs in this network namespace: stop it first");
    }
    return error_set(error, ERROR_CONFLICT,
                     "Another lbtrafficd runs in this network namespace, as process %ld: stop it "
                     "first",
                     (long)pid);
}

/* Takes the lock. Joining a fanout group needs a protocol; NO_PROTOCOL receives no packets. */
static int join_group(struct lock *lock, struct error *error)
{
    const struct fanout_args group = {
        .id = GROUP_ID, .type_flags = PACKET_FANOUT_LB, .max_num_members = 1};
    pid_t pid = 0;

    lock->group_fd = socket(AF_PACKET, SOCK_RAW | SOCK_CLOEXEC, htons(NO_PROTOCOL));
    if (lock->group_fd < 0 && errno == EPERM) {
        return error_set(error, ERROR_FORBIDDEN,
                         "The process lacks CAP_NET_RAW: run it as root, or by its systemd unit");
    }
    if (lock->group_fd >= 0 &&
        setsockopt(lock->group_fd, SOL_PACKET, PACKET_FANOUT, &group, sizeof group) == 0) {
        return ERROR_NONE;
    }
    if (errno != ENOSPC) {
        return error_errno(error, ERROR_IO, errno,
                           "Failed taking the lock, which is packet fanout group %d", GROUP_ID);
    }
    (void)find_daemon(&pid);
    return refuse(pid, error);
}

static int take_name(struct lock *lock, struct error *error)
{
    pid_t pid;

    lock->name_fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (lock->name_fd >= 0 && bind(lock->name_fd, (const struct sockaddr *)&name, NAME_SIZE) == 0 &&
        listen(lock->name_fd, 128) == 0) {
        return ERROR_NONE;
    }
    if (errno != EADDRINUSE) {
        return error_errno(error, ERROR_IO, errno, "Failed taking the lock");
    }
    close(lock->name_fd);
    lock->name_fd = -1;
    return find_daemon(&pid) ? refuse(pid, error) : ERROR_NONE;
}

int lock_take(struct lock *ret_lock, struct error *error)
{
    struct lock lock = {.group_fd = -1, .name_fd = -1};
    int rv = join_group(&lock, error);

    rv = rv != ERROR_NONE ? rv : take_name(&lock, error);
    if (rv == ERROR_NONE) {
        *ret_lock = lock;
    } else {
        lock_release(&lock);
    }
    return rv;
}

bool lock_is_taken(void)
{
    pid_t pid;

    return find_daemon(&pid);
}

void lock_release(struct lock *lock)
{
    if (lock->name_fd >= 0) {
        close(lock->name_fd);
    }
    if (lock->group_fd >= 0) {
        close(lock->group_fd);
    }
    *lock = (struct lock){.group_fd = -1, .name_fd = -1};
}
