/* backend.c - the server behind the load balancers that bench/run measures.
 *
 * It listens on all addresses, sends each client the four bytes of the address that it has reached,
 * and closes the connection. So a client can verify which backend it got. Several processes may
 * share the port. */
#include "bench/program.h"

#include <errno.h>
#include <netinet/in.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

static int listen_on(uint16_t port)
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

static void answer(int fd)
{
    struct sockaddr_in address;
    socklen_t size = sizeof address;

    if (getsockname(fd, (struct sockaddr *)&address, &size) == -1) {
        program_fail("getsockname");
    }
    /* MSG_MORE puts the answer and the FIN into one packet. A health check has left already. */
    if (send(fd, &address.sin_addr, sizeof address.sin_addr, MSG_MORE | MSG_NOSIGNAL) == -1 &&
        errno != ECONNRESET && errno != EPIPE) {
        program_fail("send");
    }
}

int main(int argc, char **argv)
{
    int listener;

    if (argc != 2) {
        fprintf(stderr, "usage: backend PORT\n");
        return 2;
    }
    listener = listen_on((uint16_t)program_read_number(argv[1], 1, UINT16_MAX));
    for (;;) {
        int fd = accept(listener, NULL, NULL);

        if (fd != -1) {
            answer(fd);
            close(fd);
        } else if (errno != ECONNABORTED && errno != EINTR) {
            program_fail("accept");
        }
    }
}
