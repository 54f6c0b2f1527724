/* watch.c - the delay from the acknowledgement of a write to its notification of each watcher.
 *
 * One thread reads for all watchers. The writer has a thread of its own: otherwise it would read
 * its acknowledgement after some notifications, and their delay would seem shorter. The figures are
 * printed one a line, NAME VALUE. */
#include "bench/load.h"
#include "bench/program.h"
#include "bench/record.h"

#include "base/clock.h"

#include <errno.h>
#include <getopt.h>
#include <inttypes.h>
#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#define WATCHERS_MAX   4000
#define WRITES_MAX     20000
#define WARM_UP_WRITES 10
#define PERIOD_US      50000
#define PATIENCE_US    (30 * 1000000ULL) /* For all watchers to get the next notification. */
#define RECEIVE_SIZE   16384

struct client {
    int fd;
    struct connection connection;
    struct buffer text; /* Of notifications that aren't complete. */
    bool watches;       /* The server has confirmed it. */
    uint64_t n_changes;
};

struct write {
    uint64_t asked_us;
    uint64_t acknowledged_us;
};

static struct {
    const struct protocol *protocol;
    const char *writer_server;
    const char *watcher_server;
    uint64_t n_watchers;
    uint64_t n_writes; /* With those of the warm-up; 0: another program writes. */
    uint64_t first;
} options;

static int epoll;
static struct client watchers[WATCHERS_MAX];
static uint64_t n_received;   /* Confirmations and changes, of all watchers. */
static uint64_t *notified_us; /* By write, then by watcher. */
static struct write *writes;  /* The writer's, until its thread has ended. */
static sem_t all_notified;    /* Posted once for each write. */

static void usage(FILE *file)
{
    fprintf(
        file,
        "usage: watch [OPTION]... lbstate|etcd|ovsdb WRITER-SERVER WATCHER-SERVER\n"
        "Creates 20 records a second, and measures when each watcher has each of them.\n"
        "A server is the path of a socket, or 127.0.0.1:PORT.\n"
        "      --watchers N  1 to 4000 (default: 1)\n"
        "      --writes N    after 10 that don't count (default: 100); 0: prints a line when\n"
        "                    all watch, and counts the changes of others until standard input\n"
        "                    has a line with their number\n"
        "      --first N     number of the first record, at least 1000 (default: 1000)\n"
        "Exit codes: 0 if each watcher got each change once and in order; 1 if not; 2 usage.\n");
}

static void read_options(int argc, char **argv)
{
    static const struct option long_options[] = {
        {"watchers", required_argument, NULL, 'w'},
        {"writes", required_argument, NULL, 'n'},
        {"first", required_argument, NULL, 'f'},
        {"help", no_argument, NULL, 'h'},
        {NULL, 0, NULL, 0},
    };
    int option;

    options.n_watchers = 1;
    options.n_writes = WARM_UP_WRITES + 100;
    options.first = RECORD_LISTED;
    while ((option = getopt_long(argc, argv, "h", long_options, NULL)) != -1) {
        switch (option) {
        case 'w':
            options.n_watchers = program_read_number(optarg, 1, WATCHERS_MAX);
            break;
        case 'n':
            options.n_writes = program_read_number(optarg, 0, WRITES_MAX);
            options.n_writes += options.n_writes > 0 ? WARM_UP_WRITES : 0;
            break;
        case 'f':
            options.first = program_read_number(optarg, RECORD_LISTED, RECORD_MAX / 2);
            break;
        case 'h':
            usage(stdout);
            exit(0);
        default:
            usage(stderr);
            exit(2);
        }
    }
    options.protocol = argc - optind == 3 ? protocol_find(argv[optind]) : NULL;
    if (options.protocol == NULL) {
        usage(stderr);
        exit(2);
    }
    options.writer_server = argv[optind + 1];
    options.watcher_server = argv[optind + 2];
}

static void give_up(const char *problem)
{
    fprintf(stderr, "watch: %s\n", problem);
    exit(1);
}

static void *allocate(size_t count, size_t size)
{
    void *memory = calloc(count + 1, size);

    if (memory == NULL) {
        program_fail("memory");
    }
    return memory;
}

/* -- Connections -------------------------------------------------------------- */

static void client_open(struct client *client, const char *server)
{
    client->fd = program_connect(server);
    client->connection.state = allocate(1, options.protocol->state_size);
}

static void client_close(struct client *client)
{
    close(client->fd);
    buffer_close(&client->connection.in);
    buffer_close(&client->connection.out);
    buffer_close(&client->text);
    free(client->connection.state);
}

static void client_send(struct client *client)
{
    struct buffer *out = &client->connection.out;

    while (out->size > 0) {
        ssize_t size = send(client->fd, out->data, out->size, MSG_NOSIGNAL);

        if (size == -1) {
            program_fail("send");
        }
        buffer_consume(out, (size_t)size);
    }
}

/* Waits until there is something to receive. */
static void client_receive(struct client *client)
{
    char data[RECEIVE_SIZE];
    ssize_t size = recv(client->fd, data, sizeof data, 0);

    if (size == -1) {
        program_fail("recv");
    }
    if (size == 0) {
        give_up("the server closed a connection");
    }
    buffer_append(&client->connection.in, data, (size_t)size);
}

/* -- The writer --------------------------------------------------------------- */

static void create(struct client *client, uint64_t index)
{
    const struct request request = {OPERATION_CREATE, options.first + index, index};
    char problem[PROBLEM_SIZE];
    enum answer answer;

    options.protocol->ask(&client->connection, &request);
    writes[index].asked_us = clock_monotonic_us();
    do {
        client_send(client);
        client_receive(client);
        answer = options.protocol->read(&client->connection, &request, problem);
    } while (answer == ANSWER_PARTIAL);
    writes[index].acknowledged_us = clock_monotonic_us();
    if (answer == ANSWER_BAD) {
        give_up(problem);
    }
}

/* A write waits until all watchers have the one before, so that no delay includes a backlog. */
static void *run_writer(void *data)
{
    struct client client = {0};

    (void)data;
    client_open(&client, options.writer_server);
    for (uint64_t i = 0; i < options.n_writes; i++) {
        uint64_t passed_us;

        create(&client, i);
        if (sem_wait(&all_notified) == -1) {
            program_fail("sem_wait");
        }
        passed_us = clock_monotonic_us() - writes[i].asked_us;
        if (passed_us < PERIOD_US) {
            usleep((useconds_t)(PERIOD_US - passed_us));
        }
    }
    client_close(&client);
    return NULL;
}

/* -- The watchers ------------------------------------------------------------- */

/* Finds the changes by the version in each record's description, which is the index of its write. */
static void note_changes(struct client *watcher, uint64_t now_us)
{
    static const char mark[] = ", version ";
    const char *at = buffer_string(&watcher->text);
    const char *end;

    if (at == NULL) {
        give_up("out of memory");
    }
    end = at + watcher->text.size;
    while ((at = memmem(at, (size_t)(end - at), mark, sizeof mark - 1)) != NULL) {
        at += sizeof mark - 1;
        n_received++;
        if (options.n_writes == 0) {
            watcher->n_changes++;
            continue;
        }
        if (watcher->n_changes == options.n_writes ||
            strtoull(at, NULL, 10) != watcher->n_changes) {
            give_up("a watcher got a change twice, or missed one");
        }
        notified_us[watcher->n_changes++ * options.n_watchers + (size_t)(watcher - watchers)] =
            now_us;
    }
}

static void read_watcher(struct client *watcher)
{
    char problem[PROBLEM_SIZE];
    enum answer answer;

    client_receive(watcher);
    answer = options.protocol->read_changes(&watcher->connection, &watcher->text, problem);
    if (answer == ANSWER_BAD) {
        give_up(problem);
    }
    if (answer == ANSWER_GOOD) {
        n_received += !watcher->watches;
        watcher->watches = true;
        note_changes(watcher, clock_monotonic_us());
        buffer_reset(&watcher->text);
    }
    client_send(watcher);
}

/* Reads for the watchers that have something, and waits at most a second for one. */
static void read_watchers(void)
{
    struct epoll_event events[64];
    int n = epoll_wait(epoll, events, sizeof events / sizeof *events, 1000);

    for (int i = 0; i < n; i++) {
        read_watcher(events[i].data.ptr);
    }
}

/* Reads until each watcher has received COUNT things: its confirmation, and changes. */
static void wait_for_all(uint64_t count)
{
    uint64_t end_us = clock_monotonic_us() + PATIENCE_US;

    while (n_received < count * options.n_watchers) {
        if (clock_monotonic_us() > end_us) {
            give_up("a watcher wasn't notified within 30 s");
        }
        read_watchers();
    }
}

static void open_watchers(void)
{
    epoll = epoll_create1(EPOLL_CLOEXEC);
    if (epoll == -1) {
        program_fail("epoll");
    }
    for (size_t i = 0; i < options.n_watchers; i++) {
        struct epoll_event event = {.events = EPOLLIN, .data.ptr = &watchers[i]};

        client_open(&watchers[i], options.watcher_server);
        options.protocol->watch(&watchers[i].connection);
        client_send(&watchers[i]);
        if (epoll_ctl(epoll, EPOLL_CTL_ADD, watchers[i].fd, &event) == -1) {
            program_fail("epoll");
        }
    }
    wait_for_all(1);
}

/* -- The run ------------------------------------------------------------------ */

/* A notification that arrives before the acknowledgement has the delay 0. */
static void print_delays(const char *prefix, bool from_request)
{
    uint32_t *delays_us = allocate(options.n_writes * options.n_watchers, sizeof *delays_us);
    size_t n = 0;

    for (size_t i = WARM_UP_WRITES; i < options.n_writes; i++) {
        uint64_t start_us = from_request ? writes[i].asked_us : writes[i].acknowledged_us;

        for (size_t j = 0; j < options.n_watchers; j++) {
            uint64_t end_us = notified_us[i * options.n_watchers + j];

            delays_us[n++] = end_us > start_us ? (uint32_t)(end_us - start_us) : 0;
        }
    }
    program_print_times(prefix, delays_us, n);
    free(delays_us);
}

static void measure(void)
{
    pthread_t writer;

    writes = allocate(options.n_writes, sizeof *writes);
    notified_us = allocate(options.n_writes * options.n_watchers, sizeof *notified_us);
    sem_init(&all_notified, 0, 0);
    errno = pthread_create(&writer, NULL, run_writer, NULL);
    if (errno != 0) {
        program_fail("a thread");
    }
    for (uint64_t i = 0; i < options.n_writes; i++) {
        wait_for_all(i + 2);
        sem_post(&all_notified);
    }
    pthread_join(writer, NULL);
    printf("asked %" PRIu64 "\n", options.n_writes);
    print_delays("", false);
    print_delays("request_", true);
    sem_destroy(&all_notified);
    free(notified_us);
    free(writes);
}

/* Counts changes until standard input says how many there are, and waits for the rest. */
static void follow_others(void)
{
    struct pollfd inputs[] = {{.fd = STDIN_FILENO, .events = POLLIN},
                              {.fd = epoll, .events = POLLIN}};
    char line[32];
    uint64_t n_changes;

    while (inputs[0].revents == 0) {
        if (poll(inputs, 2, -1) == -1) {
            program_fail("poll");
        }
        if (inputs[1].revents != 0) {
            read_watchers();
        }
    }
    if (fgets(line, sizeof line, stdin) == NULL) {
        give_up("standard input has no number of changes");
    }
    line[strcspn(line, "\n")] = '\0';
    n_changes = program_read_number(line, 0, RECORD_MAX);
    wait_for_all(1 + n_changes);
    for (size_t i = 0; i < options.n_watchers; i++) {
        if (watchers[i].n_changes != n_changes) {
            give_up("a watcher got a change twice, or missed one");
        }
    }
}

int main(int argc, char **argv)
{
    read_options(argc, argv);
    open_watchers();
    printf("watchers %" PRIu64 "\n", options.n_watchers);
    fflush(stdout);
    if (options.n_writes == 0) {
        follow_others();
    } else {
        measure();
    }
    for (size_t i = 0; i < options.n_watchers; i++) {
        client_close(&watchers[i]);
    }
    close(epoll);
    return 0;
}
