#include "test/unit/traffic/forwarding_fixture.h"

#include "base/clock.h"
#include "test/lib/cmocka_all.h"
#include "traffic/diagnosis/host/host_commands.h"

#include "test/unit/traffic/plan_fixture.h"
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define PATIENCE_MS 60000
#define NODE_MAC    "02:00:00:00:00:01"
#define SWEEP_TAG   (-1)

/* On the servers two ports for each protocol, and on the node one for TCP. */
enum { N_LISTENERS = 5, FIRST_UDP = 3 };

struct fixture fixture;

static int namespaces[HOST_MAX + 1]; /* The last one has the switch. */
static int listeners[N_LISTENERS];
static uint64_t deadline_us;
static bool is_swept;

union address {
    struct sockaddr any;
    struct sockaddr_in ipv4;
    struct sockaddr_in6 ipv6;
};

static void enter(unsigned host)
{
    assert_int_equal(setns(namespaces[host], CLONE_NEWNET), 0);
}

bool lan_run(enum host host, const char *command)
{
    int status;

    enter(host);
    status = system(command); /* NOLINT(cert-env33-c): the commands are the tests' own. */
    enter(NODE);
    return status == 0;
}

static void add_host(enum host host, int first, int n_addresses)
{
    struct buffer script = {0};

    buffer_printf(&script,
                  "ip link add port%u type veth peer eth0 %s netns /proc/%d/fd/%d && "
                  "ip link set port%u master switch up",
                  host, host == NODE ? "address " NODE_MAC : "", getpid(), namespaces[host], host);
    assert_true(lan_run(HOST_MAX, buffer_string(&script)));
    buffer_reset(&script);
    buffer_append_string(&script, "echo 0 >/proc/sys/net/ipv6/conf/eth0/accept_dad\n"
                                  "ip -batch - <<END\nlink set lo up\nlink set eth0 up\n");
    for (int i = first; i < first + n_addresses; i++) {
        buffer_printf(&script, "address add 192.0.2.%d/24 dev eth0\n", i);
        buffer_printf(&script, "address add 2001:db8::%x/64 dev eth0 nodad\n", (unsigned)i);
    }
    for (int i = LISTEN_ADDRESS; host != NODE && i < LISTEN_ADDRESS + 2; i++) {
        buffer_printf(&script, "neighbour add 192.0.2.%d lladdr " NODE_MAC " dev eth0\n", i);
        buffer_printf(&script, "neighbour add 2001:db8::%x lladdr " NODE_MAC " dev eth0\n",
                      (unsigned)i);
    }
    buffer_append_string(&script, "END\n");
    assert_true(lan_run(host, buffer_string(&script)));
    buffer_close(&script);
}

bool lan_start(void)
{
    static const char allow_ping[] = "echo 0 0 >/proc/sys/net/ipv4/ping_group_range";

    for (unsigned i = 0; i <= HOST_MAX; i++) {
        if (unshare(CLONE_NEWNET) != 0) {
            perror("Skipped: cannot make a network namespace");
            return false;
        }
        namespaces[i] = open("/proc/thread-self/ns/net", O_RDONLY | O_CLOEXEC);
    }
    assert_true(lan_run(HOST_MAX, "ip link add switch up type bridge mcast_snooping 0"));
    add_host(NODE, NODE_ADDRESS, 1);
    add_host(CLIENTS, FIRST_CLIENT, N_CLIENTS);
    add_host(SERVERS, SERVER_A, 3);
    assert_true(lan_run(NODE, "cd /proc/sys/net && echo 1 >ipv4/ip_forward && "
                              "echo 1 >ipv6/conf/all/forwarding && echo 0 >ipv4/icmp_ratemask && "
                              "echo 0 >ipv6/icmp/ratelimit"));
    assert_true(lan_run(NODE, allow_ping) && lan_run(CLIENTS, allow_ping));
    assert_true(lan_run(SERVERS, "ip route add 192.0.2.131 via 192.0.2.1 && "
                                 "ip route add 2001:db8::83 via 2001:db8::1"));
    return true;
}

struct ip lan_address(int number)
{
    struct ip ip;

    assert_true(ip_parse(fixture.family == 4 ? "192.0.2.0" : "2001:db8::", &ip));
    ip.bytes[fixture.family == 4 ? 3 : 15] = (uint8_t)number;
    return ip;
}

static union address make_address(int number, int port)
{
    struct ip ip = number == 0 ? (struct ip){0} : lan_address(number);
    union address address = {.ipv6.sin6_port = htons((uint16_t)port)};

    address.any.sa_family = fixture.family == 4 ? AF_INET : AF_INET6;
    if (fixture.family == 4) {
        memcpy(&address.ipv4.sin_addr, ip.bytes, 4);
    } else {
        memcpy(&address.ipv6.sin6_addr, ip.bytes, 16);
    }
    return address;
}

static int get_number(const union address *address)
{
    return fixture.family == 4 ? (int)(ntohl(address->ipv4.sin_addr.s_addr) & 0xff)
                               : address->ipv6.sin6_addr.s6_addr[15];
}

int lan_socket(enum host host, int type, int protocol, int number, int port)
{
    union address address = make_address(number, port);
    int on = 1;
    int fd;

    enter(host);
    fd = socket(address.any.sa_family, type | SOCK_CLOEXEC, protocol);
    enter(NODE);
    assert_true(fd >= 0);
    assert_int_equal(setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)), 0);
    assert_int_equal(bind(fd, &address.any, sizeof(address)), 0);
    return fd;
}

int lan_connect_socket(int fd, int number, int port)
{
    union address address = make_address(number, port);

    return connect(fd, &address.any, sizeof(address)) == 0 ? 0 : errno;
}

/* Returns the first of FDS that is readable or has an error. */
static int await(const int *fds, size_t n_fds)
{
    struct pollfd polled[N_LISTENERS];
    size_t i = 0;

    for (size_t j = 0; j < n_fds; j++) {
        polled[j] = (struct pollfd){.fd = fds[j], .events = POLLIN};
    }
    assert_true(poll(polled, n_fds, PATIENCE_MS) > 0);
    while (i + 1 < n_fds && polled[i].revents == 0) {
        i++;
    }
    return fds[i];
}

struct connection lan_connect(enum host host, int from, int port)
{
    struct connection connection = {lan_socket(host, SOCK_STREAM, 0, from, 0), .server = -1};
    union address address = {0};
    socklen_t size = sizeof(address);

    connection.error = lan_connect_socket(connection.client, LISTEN_ADDRESS, port);
    if (connection.error != 0) {
        return connection;
    }
    connection.server = accept4(await(listeners, FIRST_UDP), &address.any, &size, SOCK_CLOEXEC);
    connection.source = get_number(&address);
    assert_int_equal(getsockname(connection.server, &address.any, &size), 0);
    connection.target = get_number(&address);
    connection.port = ntohs(address.ipv6.sin6_port);
    return connection;
}

/* The answer leaves from the address at which the datagram has arrived. */
static void echo(int fd, struct connection *connection)
{
    union {
        struct cmsghdr header;
        char bytes[CMSG_SPACE(sizeof(struct in6_pktinfo))];
    } control = {0};
    union address peer = {0};
    char byte;
    struct iovec vector = {&byte, 1};
    struct msghdr message = {
        .msg_name = &peer,
        .msg_namelen = sizeof(peer),
        .msg_iov = &vector,
        .msg_iovlen = 1,
        .msg_control = &control,
        .msg_controllen = sizeof(control),
    };

    assert_int_equal(recvmsg(fd, &message, 0), 1);
    connection->source = get_number(&peer);
    connection->target = CMSG_DATA(&control.header)[fixture.family == 4 ? 11 : 15];
    connection->port = SERVER_PORT + (fd != listeners[FIRST_UDP]);
    assert_int_equal(sendmsg(fd, &message, 0), 1);
}

struct connection lan_exchange(int fd)
{
    struct connection connection = {.client = fd, .server = -1};
    int ready;
    char byte;

    assert_int_equal(send(fd, "x", 1, 0), 1);
    ready = await((int[]){fd, listeners[FIRST_UDP], listeners[FIRST_UDP + 1]}, 3);
    if (ready != fd) {
        echo(ready, &connection);
    }
    connection.error = recv(await(&fd, 1), &byte, 1, 0) == 1 ? 0 : errno;
    return connection;
}

int lan_send(int from, int to)
{
    char byte;

    assert_int_equal(send(from, "x", 1, MSG_NOSIGNAL), 1);
    return recv(await((int[]){from, to}, 2), &byte, 1, 0) == 1 ? 0 : errno;
}

int lan_receive(int fd)
{
    char byte;

    return recv(await(&fd, 1), &byte, 1, 0) == 1 ? 0 : errno;
}

void lan_close(struct connection connection)
{
    close(connection.client);
    if (connection.server >= 0) {
        close(connection.server);
    }
}

static void on_adopted(void *data, const struct ip *address, const char *parent)
{
    (void)parent;
    (void)data;
    (void)address;
    fixture.n_adopted++;
}

static void on_committed(void *data, uint64_t number, const char *failure)
{
    (void)data;
    assert_string_equal(failure == NULL ? "" : failure, "");
    fixture.committed = number;
}

static void on_refused(void *data, const struct ip *address, const char *reason)
{
    (void)data;
    fixture.refused = *address;
    snprintf(fixture.refusal, sizeof(fixture.refusal), "%s", reason == NULL ? "" : reason);
}

static void on_drained(void *data, const struct ip *address, int64_t tag, size_t backend)
{
    (void)data;
    (void)address;
    if (tag == SWEEP_TAG) {
        is_swept = true;
        return;
    }
    fixture.n_drained++;
    fixture.drained_tag = tag;
    fixture.drained_backend = backend;
}

static void open_module(void)
{
    struct forwarding_options options = {.loop = &fixture.loop,
                                         .on_adopted = on_adopted,
                                         .on_committed = on_committed,
                                         .on_refused = on_refused,
                                         .on_drained = on_drained};
    struct error error = ERROR_INIT;

    fixture.committed = 0;
    assert_int_equal(forwarding_open(&options, &fixture.forwarding, &error), ERROR_NONE);
}

static void close_module(void)
{
    forwarding_close(fixture.forwarding);
    fixture.forwarding = NULL;
    assert_int_equal(uv_run(&fixture.loop, UV_RUN_DEFAULT), 0);
}

/* The state is the family. */
int fixture_set_up(void **state)
{
    int on = 1;

    fixture = (struct fixture){.family = *(const int *)*state};
    deadline_us = clock_monotonic_us() + (uint64_t)PATIENCE_MS * 1000;
    for (int i = 0; i < FIRST_UDP; i++) {
        listeners[i] = lan_socket(i < 2 ? SERVERS : NODE, SOCK_STREAM, 0, 0, SERVER_PORT + i % 2);
        assert_int_equal(listen(listeners[i], 128), 0);
    }
    for (int i = FIRST_UDP; i < N_LISTENERS; i++) {
        listeners[i] = lan_socket(SERVERS, SOCK_DGRAM, 0, 0, SERVER_PORT + i - FIRST_UDP);
        assert_int_equal(setsockopt(listeners[i], fixture.family == 4 ? IPPROTO_IP : IPPROTO_IPV6,
                                    fixture.family == 4 ? IP_PKTINFO : IPV6_RECVPKTINFO, &on,
                                    sizeof(on)),
                         0);
    }
    assert_int_equal(uv_loop_init(&fixture.loop), 0);
    open_module();
    return 0;
}

int fixture_tear_down(void **state)
{
    struct error error = ERROR_INIT;

    (void)state;
    for (int i = 0; i < N_LISTENERS; i++) {
        close(listeners[i]);
    }
    close_module();
    assert_int_equal(uv_loop_close(&fixture.loop), 0);
    return host_clean_up(&error);
}

void fixture_restart(void)
{
    close_module();
    open_module();
}

void fixture_step(void)
{
    assert_true(clock_monotonic_us() < deadline_us);
    uv_run(&fixture.loop, UV_RUN_ONCE);
}

void fixture_commit(void)
{
    uint64_t number = forwarding_commit(fixture.forwarding);

    while (fixture.committed < number) {
        fixture_step();
    }
}

void fixture_serve(const struct plan *plan)
{
    forwarding_set(fixture.forwarding, plan);
    forwarding_hold(fixture.forwarding, &plan->service->address, true);
    fixture_commit();
}

/* A service with an idle, draining backend is reported at the end of the next sweep. */
void fixture_await_sweep(void)
{
    struct target target = {.address = lan_address(SERVER_A), .weight = 1, .state = TARGET_DRAIN};
    struct service_port port = {
        .protocol = IPPROTO_TCP, .first = 1, .last = 1, .targets = &target, .n_targets = 1};
    struct service service = {.address = lan_address(250), .ports = &port, .n_ports = 1};

    is_swept = false;
    fixture_serve(PLAN_OF(&service, .version = SWEEP_TAG));
    while (!is_swept) {
        fixture_step();
    }
    forwarding_remove(fixture.forwarding, &service.address);
    fixture_commit();
}
