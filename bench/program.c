#include "bench/program.h"

#include <arpa/inet.h>
#include <errno.h>
#include <inttypes.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>

uint64_t program_read_number(const char *text, uint64_t min, uint64_t max)
{
    char *end = NULL;
    unsigned long long value;

    errno = 0;
    value = strtoull(text, &end, 10);
    if (errno != 0 || end == text || *end != '\0' || *text == '-' || value < min || value > max) {
        fprintf(stderr, "%s: %s is not a number of %" PRIu64 " to %" PRIu64 "\n",
                program_invocation_short_name, text, min, max);
        exit(2);
    }
    return value;
}

void program_fail(const char *what)
{
    fprintf(stderr, "%s: %s: %s\n", program_invocation_short_name, what, strerror(errno));
    exit(1);
}

int program_connect(const char *server)
{
    struct sockaddr_un local = {.sun_family = AF_UNIX};
    struct sockaddr_in remote = {.sin_family = AF_INET};
    const struct sockaddr *address = (const struct sockaddr *)&local;
    socklen_t size = sizeof local;
    const char *colon = strrchr(server, ':');
    char host[INET_ADDRSTRLEN];
    const int on = 1;
    int fd;

    if (strchr(server, '/') != NULL) {
        if ((size_t)snprintf(local.sun_path, sizeof local.sun_path, "%s", server) >=
            sizeof local.sun_path) {
            errno = ENAMETOOLONG;
            program_fail(server);
        }
    } else {
        snprintf(host, sizeof host, "%.*s", colon == NULL ? 0 : (int)(colon - server), server);
        if (colon == NULL || inet_pton(AF_INET, host, &remote.sin_addr) != 1) {
            errno = EINVAL;
            program_fail(server);
        }
        remote.sin_port = htons((uint16_t)program_read_number(colon + 1, 1, UINT16_MAX));
        address = (const struct sockaddr *)&remote;
        size = sizeof remote;
    }
    fd = socket(address->sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd == -1 || connect(fd, address, size) == -1) {
        program_fail(server);
    }
    if (address->sa_family == AF_INET) {
        setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    }
    return fd;
}

int program_begin_connection(const struct sockaddr_in *source, const struct sockaddr_in *server)
{
    const int on = 1;
    const int fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

    if (fd == -1 ||
        (source->sin_addr.s_addr != htonl(INADDR_ANY) &&
         (setsockopt(fd, IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, &on, sizeof on) == -1 ||
          bind(fd, (const struct sockaddr *)source, sizeof *source) == -1)) ||
        (connect(fd, (const struct sockaddr *)server, sizeof *server) == -1 &&
         errno != EINPROGRESS)) {
        program_fail("connect");
    }
    return fd;
}

int program_listen(uint16_t port)
{
    const struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(port)};
    const int on = 1;
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

    if (fd == -1 || setsockopt(fd, SOL_SOCKET, SO_REUSEPORT, &on, sizeof on) == -1 ||
        bind(fd, (const struct sockaddr *)&address, sizeof address) == -1 ||
        listen(fd, SOMAXCONN) == -1) {
        program_fail("listen");
    }
    return fd;
}

int program_accept(int listener)
{
    for (;;) {
        int fd = accept(listener, NULL, NULL);

        if (fd != -1) {
            return fd;
        }
        if (errno != ECONNABORTED && errno != EINTR) {
            program_fail("accept");
        }
    }
}
