/* load.c - closed-loop load on one of the systems that bench/run compares.
 *
 * Each client has a connection of its own, and sends its next request when it has the answer to
 * the last one. The figures are printed one a line, NAME VALUE. */
#include "bench/load.h"
#include "bench/program.h"
#include "bench/record.h"

#include "base/clock.h"

#include <errno.h>
#include <getopt.h>
#include <inttypes.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#define CLIENTS_MAX  1000
#define SECONDS_MAX  86400
#define PATIENCE_US  (60 * 1000000ULL) /* For answers that are missing when the time is up. */
#define RECEIVE_SIZE (256 * 1024)

struct client {
    int fd;
    bool waits; /* For the answer to request. */
    uint64_t asked_us;
    struct request request;
    struct connection connection;
};

static const struct protocol *const protocols[] = {&protocol_lbstate, &protocol_etcd};

static const char *const operation_names[OPERATION_MAX] = {
    [OPERATION_CREATE] = "create",       [OPERATION_UPDATE] = "update", [OPERATION_GET] = "get",
    [OPERATION_GET_LOCAL] = "get-local", [OPERATION_LIST] = "list",
};

static struct {
    const struct protocol *protocol;
    enum operation operation;
    uint64_t n_clients;
    uint64_t seconds;
    uint64_t first;
    uint64_t n_records;
    uint64_t count;
} options = {.n_clients = 1, .seconds = 3, .n_records = RECORD_LISTED, .count = RECORD_MAX};

static int epoll;
static struct client clients[CLIENTS_MAX];
static uint64_t n_waiting;
static uint64_t n_asked;
static uint64_t end_us;

/* Differs between runs. Otherwise an update could repeat one of an earlier run, and lbstate would
 * commit nothing. */
static uint64_t first_version;

static size_t n_good;
static uint64_t waited_us; /* For the good answers, together. */
static size_t n_bad;
static char first_problem[PROBLEM_SIZE];

static void usage(FILE *file)
{
    fprintf(file,
            "usage: load [OPTION]... lbstate|etcd OPERATION SERVER...\n"
            "OPERATION is create, update, get, get-local or list.\n"
            "SERVER is the path of a socket, or 127.0.0.1:PORT; clients are spread over them.\n"
            "      --clients N   1 to 1000 (default: 1)\n"
            "      --seconds N   how long requests are sent (default: 3)\n"
            "      --first N     number of the first record (default: 0)\n"
            "      --records N   gets and updates choose among so many (default: 1000)\n"
            "      --count N     end after as many requests\n"
            "Exit codes: 0 if there was no error; 1 if there was one, or no answer; 2 usage.\n");
}

static void read_options(int argc, char **argv)
{
    static const struct option long_options[] = {
        {"clients", required_argument, NULL, 'c'},
        {"seconds", required_argument, NULL, 's'},
        {"first", required_argument, NULL, 'f'},
        {"count", required_argument, NULL, 'n'},
        {"records", required_argument, NULL, 'r'},
        {"help", no_argument, NULL, 'h'},
        {NULL, 0, NULL, 0},
    };
    int option;

    while ((option = getopt_long(argc, argv, "h", long_options, NULL)) != -1) {
        switch (option) {
        case 'c':
            options.n_clients = program_read_number(optarg, 1, CLIENTS_MAX);
            break;
        case 's':
            options.seconds = program_read_number(optarg, 1, SECONDS_MAX);
            break;
        case 'f':
            options.first = program_read_number(optarg, 0, RECORD_MAX - 1);
            break;
        case 'n':
            options.count = program_read_number(optarg, 1, RECORD_MAX);
            break;
        case 'r':
            options.n_records = program_read_number(optarg, 1, RECORD_MAX);
            break;
        case 'h':
            usage(stdout);
            exit(0);
        default:
            usage(stderr);
            exit(2);
        }
    }
    options.operation = OPERATION_MAX;
    if (argc - optind >= 3) {
        for (size_t i = 0; i < sizeof protocols / sizeof *protocols; i++) {
            if (strcmp(argv[optind], protocols[i]->name) == 0) {
                options.protocol = protocols[i];
            }
        }
        for (int i = 0; i < OPERATION_MAX; i++) {
            if (strcmp(argv[optind + 1], operation_names[i]) == 0) {
                options.operation = (enum operation)i;
            }
        }
    }
    if (options.protocol == NULL || options.operation == OPERATION_MAX) {
        usage(stderr);
        exit(2);
    }
}

static void count_bad(const char *problem)
{
    if (n_bad++ == 0) {
        snprintf(first_problem, sizeof first_problem, "%s", problem);
        for (char *c = first_problem; *c != '\0'; c++) {
            *c = *c < ' ' ? ' ' : *c;
        }
    }
}

/* The client sends nothing more: its connection is of no use. */
static void give_up(struct client *client, const char *problem)
{
    count_bad(problem);
    n_waiting--;
    client->waits = false;
    close(client->fd);
    client->fd = -1;
}

/* Has epoll tell when something comes, and also when there is room again, if that is of use. */
static void watch(struct client *client, int change, uint32_t more)
{
    struct epoll_event event = {.events = EPOLLIN | EPOLLET | more, .data.ptr = client};

    if (epoll_ctl(epoll, change, client->fd, &event) == -1) {
        program_fail("epoll");
    }
}

static void flush(struct client *client)
{
    struct buffer *out = &client->connection.out;

    while (client->fd != -1 && out->size > 0) {
        ssize_t size = send(client->fd, out->data, out->size, MSG_NOSIGNAL | MSG_DONTWAIT);

        if (size > 0) {
            buffer_consume(out, (size_t)size);
        } else if (errno == EAGAIN) {
            watch(client, EPOLL_CTL_MOD, EPOLLOUT);
            return;
        } else if (errno != EINTR) {
            give_up(client, strerror(errno));
        }
    }
}

/* Sends the client's next request, unless the time or the requests are used up. */
static void ask(struct client *client, uint64_t now_us)
{
    struct request *request = &client->request;

    if (now_us >= end_us || n_asked >= options.count) {
        return;
    }
    request->operation = options.operation;
    request->version = n_asked + (request->operation == OPERATION_UPDATE ? first_version : 0);
    if (options.operation == OPERATION_CREATE) {
        request->number = options.first + n_asked;
    } else if (options.operation == OPERATION_LIST) {
        request->number = 0;
    } else {
        request->number = options.first + (uint64_t)random() % options.n_records;
    }
    n_asked++;
    n_waiting++;
    client->waits = true;
    client->asked_us = now_us;
    options.protocol->ask(&client->connection, request);
}

/* Takes what came, and goes on with the next request once the answer is complete. */
static void receive(struct client *client)
{
    struct buffer *in = &client->connection.in;
    char problem[PROBLEM_SIZE] = "";
    enum answer answer;
    ssize_t size;

    do {
        char *room = buffer_reserve(in, RECEIVE_SIZE);

        if (room == NULL) {
            program_fail("an answer");
        }
        size = recv(client->fd, room, RECEIVE_SIZE, MSG_DONTWAIT);
        in->size += size > 0 ? (size_t)size : 0;
    } while (size == RECEIVE_SIZE || (size == -1 && errno == EINTR));

    if (client->waits) {
        answer = options.protocol->read(&client->connection, &client->request, problem);
        if (answer != ANSWER_PARTIAL) {
            uint64_t now_us = clock_monotonic_us();

            client->waits = false;
            n_waiting--;
            if (answer == ANSWER_GOOD) {
                n_good++;
                waited_us += now_us - client->asked_us;
            } else {
                count_bad(problem);
            }
            ask(client, now_us);
        }
    }
    if (size == 0 || (size == -1 && errno != EAGAIN)) {
        if (client->waits) {
            give_up(client, size == 0 ? "the server closed the connection" : strerror(errno));
        }
        return;
    }
    flush(client);
}

static void run(char **servers, size_t n_servers)
{
    struct epoll_event events[64];

    epoll = epoll_create1(EPOLL_CLOEXEC);
    if (epoll == -1) {
        program_fail("epoll");
    }
    for (size_t i = 0; i < options.n_clients; i++) {
        clients[i].fd = program_connect(servers[i % n_servers]);
        clients[i].connection.state = calloc(1, options.protocol->state_size);
        if (clients[i].connection.state == NULL) {
            program_fail("a connection");
        }
        watch(&clients[i], EPOLL_CTL_ADD, 0);
    }
    end_us = clock_monotonic_us() + options.seconds * 1000000;
    for (size_t i = 0; i < options.n_clients; i++) {
        ask(&clients[i], clock_monotonic_us());
        flush(&clients[i]);
    }
    while (n_waiting > 0 && clock_monotonic_us() < end_us + PATIENCE_US) {
        int n = epoll_wait(epoll, events, sizeof events / sizeof *events, 1000);

        for (int i = 0; i < n; i++) {
            struct client *client = events[i].data.ptr;

            flush(client);
            if (client->fd != -1 && (events[i].events & ~(uint32_t)EPOLLOUT) != 0) {
                receive(client);
            }
        }
    }
    for (; n_waiting > 0; n_waiting--) {
        count_bad("no answer within a minute");
    }
    close(epoll);
}

static void print_figures(void)
{
    printf("asked %" PRIu64 "\ngood %zu\nbad %zu\n", n_asked, n_good, n_bad);
    if (n_good > 0) {
        /* Clients do nothing but wait. So this holds also where answers take longer than the run,
         * or a single one does. */
        printf("rate %.1f\n", (double)(options.n_clients * n_good) * 1e6 / (double)waited_us);
    }
    if (n_bad > 0) {
        printf("problem %s\n", first_problem);
    }
}

int main(int argc, char **argv)
{
    read_options(argc, argv);
    first_version = clock_monotonic_us() % 1000000000;
    srandom((unsigned)first_version);
    run(argv + optind + 2, (size_t)(argc - optind - 2));
    print_figures();
    for (size_t i = 0; i < options.n_clients; i++) {
        buffer_close(&clients[i].connection.in);
        buffer_close(&clients[i].connection.out);
        free(clients[i].connection.state);
    }
    return n_bad == 0 && n_good > 0 ? 0 : 1;
}
