/* stream.c - requests and responses on connections that stay open: the server and its client.
 *
 * A request is a size of four bytes, and its response has that many bytes. The client prints the
 * number of responses as "good N". */
#include "bench/program.h"

#include "base/clock.h"

#include <errno.h>
#include <inttypes.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define RESPONSE_MAX (1024 * 1024)
#define PATIENCE_S   10

static char response[RESPONSE_MAX];

/* ARGUMENT is the allocated descriptor of a connection. */
static void *respond(void *argument)
{
    int fd = *(int *)argument;
    uint32_t size;

    free(argument);
    while (recv(fd, &size, sizeof size, MSG_WAITALL) == sizeof size &&
           ntohl(size) <= RESPONSE_MAX && send(fd, response, ntohl(size), MSG_NOSIGNAL) != -1) {
    }
    close(fd);
    return NULL;
}

/* It uses threads, because the processor time of a process includes those that have ended. */
static __attribute__((noreturn)) void serve(uint16_t port)
{
    const int on = 1;
    int listener = program_listen(port);

    setsockopt(listener, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    for (;;) {
        int fd = program_accept(listener);
        int *argument = malloc(sizeof *argument);
        pthread_t thread;

        if (argument == NULL) {
            program_fail("malloc");
        }
        *argument = fd;
        errno = pthread_create(&thread, NULL, respond, argument);
        if (errno != 0) {
            program_fail("pthread_create");
        }
        pthread_detach(thread);
    }
}

static void ask(const char *server, uint32_t size, uint64_t milliseconds)
{
    const struct timeval patience = {.tv_sec = PATIENCE_S};
    const uint32_t request = htonl(size);
    const uint64_t end_us = clock_monotonic_us() + milliseconds * 1000;
    int fd = program_connect(server);
    uint64_t n_good = 0;

    setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
    do {
        errno = EPROTO; /* For a response that is too short. */
        if (send(fd, &request, sizeof request, MSG_NOSIGNAL) == -1 ||
            recv(fd, response, size, MSG_WAITALL) != (ssize_t)size) {
            program_fail(server);
        }
        n_good++;
    } while (clock_monotonic_us() < end_us);
    close(fd);
    printf("good %" PRIu64 "\n", n_good);
}

int main(int argc, char **argv)
{
    if (argc == 3 && strcmp(argv[1], "serve") == 0) {
        serve((uint16_t)program_read_number(argv[2], 1, UINT16_MAX));
    }
    if (argc != 5 || strcmp(argv[1], "ask") != 0) {
        fprintf(stderr, "usage: stream serve PORT\n"
                        "       stream ask ADDRESS:PORT SIZE MILLISECONDS\n");
        return 2;
    }
    ask(argv[2], (uint32_t)program_read_number(argv[3], 1, RESPONSE_MAX),
        program_read_number(argv[4], 0, 3600000));
    return 0;
}
