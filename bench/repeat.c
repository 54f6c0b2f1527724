/* repeat.c - does one kind of work a fixed number of times, one after another.
 *
 * No work overlaps, so each repetition has the same packets and system calls. New connections and
 * flows come from 100 consecutive addresses in turn. */
#include "bench/program.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define N_SOURCES     100
#define TIMEOUT_S     10
#define DOWNLOAD_SIZE (256 * 1024)
#define ANSWER_SIZE   4 /* Of bench/backend. */

static struct sockaddr_in server = {.sin_family = AF_INET};
static struct in_addr first_source;
static char answer[DOWNLOAD_SIZE];

static int open_client(int type, uint32_t number)
{
    const struct sockaddr_in source = {.sin_family = AF_INET,
                                       .sin_addr.s_addr =
                                           htonl(ntohl(first_source.s_addr) + number % N_SOURCES)};
    const struct timeval timeout = {.tv_sec = TIMEOUT_S};
    const int on = 1;
    int fd = socket(AF_INET, type | SOCK_CLOEXEC, 0);

    if (fd == -1 || setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout) == -1 ||
        setsockopt(fd, IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, &on, sizeof on) == -1 ||
        bind(fd, (const struct sockaddr *)&source, sizeof source) == -1 ||
        connect(fd, (const struct sockaddr *)&server, sizeof server) == -1) {
        program_fail("connect");
    }
    return fd;
}

/* Asks for ROOM bytes, and fails unless SIZE come. */
static void receive(int fd, size_t room, size_t size)
{
    errno = EPROTO;
    if (recv(fd, answer, room, MSG_WAITALL) != (ssize_t)size) {
        program_fail("recv");
    }
}

/* bench/stream answers with SIZE bytes, and bench/echo with the four of the request. */
static void ask(int fd, uint32_t size)
{
    const uint32_t request = htonl(size);

    if (send(fd, &request, sizeof request, MSG_NOSIGNAL) == -1) {
        program_fail("send");
    }
    receive(fd, size, size);
}

static void open_connections(uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        int fd = open_client(SOCK_STREAM, i);

        receive(fd, ANSWER_SIZE + 1, ANSWER_SIZE); /* The server closes first. */
        close(fd);
    }
}

static void open_flows(uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        int fd = open_client(SOCK_DGRAM, i);

        ask(fd, sizeof(uint32_t));
        close(fd);
    }
}

static void use_connection(uint32_t count, uint32_t size)
{
    int fd = open_client(SOCK_STREAM, 0);

    for (uint32_t i = 0; i < count; i++) {
        ask(fd, size);
    }
    close(fd);
}

static int usage(void)
{
    fprintf(stderr, "usage: repeat connection|exchange|download|flow COUNT FIRST_SOURCE ADDRESS "
                    "PORT\n");
    return 2;
}

int main(int argc, char **argv)
{
    uint32_t count;

    if (argc != 6 || inet_pton(AF_INET, argv[3], &first_source) != 1 ||
        inet_pton(AF_INET, argv[4], &server.sin_addr) != 1) {
        return usage();
    }
    count = (uint32_t)program_read_number(argv[2], 1, UINT32_MAX);
    server.sin_port = htons((uint16_t)program_read_number(argv[5], 1, UINT16_MAX));
    if (strcmp(argv[1], "connection") == 0) {
        open_connections(count);
    } else if (strcmp(argv[1], "exchange") == 0) {
        use_connection(count, 1);
    } else if (strcmp(argv[1], "download") == 0) {
        use_connection(count, DOWNLOAD_SIZE);
    } else if (strcmp(argv[1], "flow") == 0) {
        open_flows(count);
    } else {
        return usage();
    }
    return 0;
}
