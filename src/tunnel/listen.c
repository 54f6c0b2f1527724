#include "tunnel/listen.h"

#include "tunnel/address.h"

#include <errno.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

static int resolve(const char *address, struct addrinfo **ret_addresses, struct error *error)
{
    const struct addrinfo hints = {.ai_family = AF_UNSPEC,
                                   .ai_socktype = SOCK_STREAM,
                                   .ai_flags = AI_PASSIVE | AI_NUMERICSERV};
    char host[ADDRESS_HOST_SIZE];
    char port[ADDRESS_PORT_SIZE];
    int rv;

    if (!address_split(address, host, port)) {
        return error_set(error, ERROR_INVALID, "\"%s\" is not host:port", address);
    }
    rv = getaddrinfo(host, port, &hints, ret_addresses);
    if (rv == EAI_MEMORY) {
        return error_no_memory(error);
    }
    if (rv != 0) {
        return error_set(error, ERROR_INVALID, "Failed resolving \"%s\": %s", host,
                         gai_strerror(rv));
    }
    return ERROR_NONE;
}

static bool set_option(int fd, int level, int option, int value)
{
    return setsockopt(fd, level, option, &value, sizeof value) == 0;
}

static bool bind_and_listen(int fd, const struct addrinfo *address)
{
    return bind(fd, address->ai_addr, address->ai_addrlen) == 0 && listen(fd, LISTEN_BACKLOG) == 0;
}

/* Listens on a port on which OLD_FD listens, too. The kernel refuses that if one socket listens on
 * a single address and the other on all addresses, as when a member moves from one to the other.
 * SO_REUSEPORT on both sockets allows it. The option is removed at once. Older kernels, such as
 * 6.12, still let a process of the same user share the port, if that process sets the option. */
static bool listen_beside(int fd, int old_fd, const struct addrinfo *address)
{
    bool done = set_option(old_fd, SOL_SOCKET, SO_REUSEPORT, 1) &&
                set_option(fd, SOL_SOCKET, SO_REUSEPORT, 1) && bind_and_listen(fd, address);
    int reason = errno;

    (void)set_option(old_fd, SOL_SOCKET, SO_REUSEPORT, 0);
    (void)set_option(fd, SOL_SOCKET, SO_REUSEPORT, 0);
    errno = reason;
    return done;
}

/* Returns a socket that listens on ADDRESS, or -1 with errno set. */
static int open_socket(const struct addrinfo *address, int old_fd)
{
    int reason;
    int fd = socket(address->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

    if (fd < 0) {
        return -1;
    }
    if (!set_option(fd, SOL_SOCKET, SO_REUSEADDR, 1) ||
        (address->ai_family == AF_INET6 && !set_option(fd, IPPROTO_IPV6, IPV6_V6ONLY, 0))) {
        goto err_after_socket;
    }
    if (bind_and_listen(fd, address) ||
        (errno == EADDRINUSE && old_fd >= 0 && listen_beside(fd, old_fd, address))) {
        return fd;
    }

err_after_socket:
    reason = errno;
    close(fd);
    errno = reason;
    return -1;
}

int listen_open(const char *address, int old_fd, int *ret_fd,
                char ret_address[MEMBER_ADDRESS_MAX + 1], struct error *error)
{
    struct sockaddr_storage bound;
    socklen_t size = sizeof bound;
    struct addrinfo *addresses;
    int reason = 0;
    int fd = -1;
    int rv = resolve(address, &addresses, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    for (const struct addrinfo *i = addresses; i != NULL && fd < 0; i = i->ai_next) {
        fd = open_socket(i, old_fd);
        reason = errno;
    }
    freeaddrinfo(addresses);
    if (fd < 0) {
        return error_errno(error,
                           reason == EADDRINUSE      ? ERROR_CONFLICT
                           : reason == EADDRNOTAVAIL ? ERROR_INVALID
                                                     : ERROR_IO,
                           reason, "Failed listening on %s", address);
    }
    if (getsockname(fd, (struct sockaddr *)&bound, &size) != 0) {
        rv = error_errno(error, ERROR_IO, errno, "Failed listening on %s", address);
        close(fd);
        return rv;
    }
    address_format((const struct sockaddr *)&bound, size, ret_address, MEMBER_ADDRESS_MAX + 1);
    *ret_fd = fd;
    return ERROR_NONE;
}
