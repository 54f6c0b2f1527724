/* backend.c - the server behind the load balancers that bench/run measures.
 *
 * It listens on all addresses, sends each client the four bytes of the address that it has reached,
 * and closes the connection. So a client can verify which backend it got. Several processes may
 * share the port. With direct return all backends are reached at one address, so the first two
 * bytes of the address NAME can replace those of the answer. */
#include "bench/program.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

static void answer(int fd, const struct in_addr *name)
{
    struct sockaddr_in address;
    socklen_t size = sizeof address;

    if (getsockname(fd, (struct sockaddr *)&address, &size) == -1) {
        program_fail("getsockname");
    }
    if (name != NULL) {
        memcpy(&address.sin_addr, name, 2);
    }
    /* MSG_MORE puts the answer and the FIN into one packet. A health check has left already. */
    if (send(fd, &address.sin_addr, sizeof address.sin_addr, MSG_MORE | MSG_NOSIGNAL) == -1 &&
        errno != ECONNRESET && errno != EPIPE) {
        program_fail("send");
    }
}

int main(int argc, char **argv)
{
    struct in_addr name;
    int listener;

    if (argc < 2 || argc > 3 || (argc == 3 && inet_pton(AF_INET, argv[2], &name) != 1)) {
        fprintf(stderr, "usage: backend PORT [NAME]\n");
        return 2;
    }
    listener = program_listen((uint16_t)program_read_number(argv[1], 1, UINT16_MAX));
    for (;;) {
        int fd = program_accept(listener);

        answer(fd, argc == 3 ? &name : NULL);
        close(fd);
    }
}
