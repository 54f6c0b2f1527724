#include "traffic/link/multicast.h"

#include "base/xalloc.h"

#include <errno.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/* Each membership takes about 56 bytes of net.core.optmem_max, which may be only 10,240. */
#define MEMBERSHIPS_PER_SOCKET 128

struct multicast_socket {
    struct multicast_socket *next;
    int fd;
    unsigned n_memberships;
};

struct membership {
    struct hash_entry entry;
    struct ipv6_mreq request; /* The key in the hash table. */
    struct multicast_socket *socket;
    size_t n_users;
};

void multicast_close(struct multicast *multicast)
{
    HASH_TABLE_FOR_EACH_SAFE(struct membership, each, &multicast->memberships, entry) {
        free(each);
    }
    hash_table_close(&multicast->memberships);
    while (multicast->sockets != NULL) {
        struct multicast_socket *first = multicast->sockets;

        multicast->sockets = first->next;
        close(first->fd);
        free(first);
    }
}

/* Finds or opens a socket with room for a group. It receives nothing. NULL: errno says why. */
static struct multicast_socket *socket_with_room(struct multicast *multicast)
{
    struct multicast_socket *found = multicast->sockets;

    while (found != NULL && found->n_memberships == MEMBERSHIPS_PER_SOCKET) {
        found = found->next;
    }
    if (found != NULL) {
        return found;
    }
    found = xcalloc(1, sizeof *found);
    found->fd = socket(AF_INET6, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (found->fd < 0) {
        free(found);
        return NULL;
    }
    found->next = multicast->sockets;
    multicast->sockets = found;
    return found;
}

static int set_option(const struct membership *membership, int option)
{
    return setsockopt(membership->socket->fd, IPPROTO_IPV6, option, &membership->request,
                      sizeof membership->request);
}

int multicast_join(struct multicast *multicast, int interface, const struct ip *group,
                   struct membership **ret_membership, struct error *error)
{
    struct ipv6_mreq request = {.ipv6mr_interface = (unsigned)interface};
    struct membership *membership;

    memcpy(&request.ipv6mr_multiaddr, group->bytes, sizeof group->bytes);
    membership =
        hash_table_object(hash_table_find(&multicast->memberships, &request, sizeof request),
                          struct membership, entry);
    if (membership == NULL) {
        membership = xcalloc(1, sizeof *membership);
        membership->request = request;
        membership->socket = socket_with_room(multicast);
        if (membership->socket == NULL || set_option(membership, IPV6_JOIN_GROUP) != 0) {
            int code = error_errno(error, ERROR_IO, errno, "Cannot join a multicast group");

            free(membership);
            return code;
        }
        membership->socket->n_memberships++;
        hash_table_add(&multicast->memberships, &membership->entry, &membership->request,
                       sizeof request);
    }
    membership->n_users++;
    *ret_membership = membership;
    return ERROR_NONE;
}

void multicast_leave(struct multicast *multicast, struct membership *membership)
{
    if (membership == NULL || --membership->n_users > 0) {
        return;
    }
    /* The call fails only for a membership that the socket doesn't have. */
    (void)set_option(membership, IPV6_LEAVE_GROUP);
    membership->socket->n_memberships--;
    hash_table_remove(&multicast->memberships, &membership->entry);
    free(membership);
}
