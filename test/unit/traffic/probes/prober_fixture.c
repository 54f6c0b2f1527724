#include "test/unit/traffic/probes/prober_fixture.h"

#include "traffic/net/probe_target.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

const struct check_settings fast = SETTINGS(20, NEVER_MS, 2, 2);
const struct check_settings once = SETTINGS(NEVER_MS, NEVER_MS, 1, 1);
const char *const peers[2] = {"198.18.0.2", "2001:db8::2"};

struct machine node;
struct machine peer;
struct prober *prober;
struct check checks[CHECKS_MAX];
size_t n_checks;
size_t n_by_status[CHECK_OFFLINE + 1];

const char *response;
const char *response_after_source;
char request[4096];
unsigned n_requests;
int mute_fds[2];

void on_change(struct probe_subscriber *subscriber, const char *reason)
{
    struct check *check = subscriber->data;
    const enum check_status status = subscriber->status;

    if (check->observe != NULL) {
        check->observe(subscriber, reason);
    }
    if (status == check->status) {
        return;
    }
    assert_int_equal(reason[0] == '\0', status == CHECK_ONLINE);
    assert_int_equal(subscriber->cause == CAUSE_NONE, status == CHECK_ONLINE);
    check->status = status;
    check->n_changes++;
    n_by_status[status]++;
    snprintf(check->reason, sizeof check->reason, "%s", reason);
}

struct check *add_known(struct ip address, uint8_t protocol, unsigned port,
                        const struct check_settings *settings, enum check_status status)
{
    const struct service_check target = TARGET(address, protocol, (uint16_t)port);
    struct check *check = &checks[n_checks++];

    *check =
        (struct check){.subscriber = {.data = check, .on_change = on_change}, .status = status};
    prober_add(prober, &check->subscriber, &target, status, settings);
    assert_int_equal(check->n_changes, 0);
    return check;
}

struct check *add(const char *address, uint8_t protocol, unsigned port,
                  const struct check_settings *settings)
{
    return add_known(wire_ip(address), protocol, port, settings, CHECK_UNKNOWN);
}

void remove_all(void)
{
    while (n_checks > 0) {
        prober_remove(prober, &checks[--n_checks].subscriber);
    }
}

void expect(const struct check *check, const char *reason)
{
    WIRE_WAIT(check->status != CHECK_UNKNOWN);
    assert_string_equal(check->reason, reason);
}

int open_port(int type, uint16_t port)
{
    const struct sockaddr_in6 any = {.sin6_family = AF_INET6, .sin6_port = htons(port)};
    int fd;

    wire_enter(&peer);
    fd = socket(AF_INET6, type | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    assert_true(fd >= 0);
    assert_int_equal(bind(fd, (const void *)&any, sizeof any), 0);
    assert_true(type == SOCK_DGRAM || listen(fd, 4096) == 0);
    return fd;
}

static void serve(int fd, uv_poll_cb on_readable)
{
    uv_poll_t *poll = malloc(sizeof *poll);

    assert_non_null(poll);
    assert_int_equal(uv_poll_init(&peer.loop, poll, fd), 0);
    uv_poll_start(poll, UV_READABLE, on_readable);
}

static int fd_of(const void *poll)
{
    int fd = -1;

    assert_int_equal(uv_fileno(poll, &fd), 0);
    return fd;
}

static void on_served(uv_handle_t *handle)
{
    free(handle);
}

static void stop_serving(uv_handle_t *handle, void *data)
{
    (void)data;
    if (!uv_is_closing(handle)) {
        int fd = fd_of(handle);

        uv_close(handle, on_served);
        close(fd);
    }
}

static void on_request(uv_poll_t *poll, int status, int events)
{
    ssize_t size = read(fd_of(poll), request, sizeof request - 1);
    struct sockaddr_in6 sender = {0};
    bool is_from_source =
        getpeername(fd_of(poll), (void *)&sender, &(socklen_t){sizeof sender}) == 0 &&
        sender.sin6_addr.s6_addr[12] == 192; /* The address is mapped from IPv4. */

    (void)status;
    (void)events;
    if (size > 0) {
        request[size] = '\0';
        n_requests++;
        if (response != NULL) {
            send(fd_of(poll), response, strlen(response), MSG_NOSIGNAL);
        }
        if (is_from_source && response_after_source != NULL) {
            response = response_after_source;
            response_after_source = NULL;
        }
    }
    stop_serving((uv_handle_t *)poll, NULL);
}

static void on_connection(uv_poll_t *poll, int status, int events)
{
    int fd = accept4(fd_of(poll), NULL, NULL, SOCK_CLOEXEC);

    (void)status;
    (void)events;
    if (fd >= 0) {
        serve(fd, on_request);
    }
}

void serve_response(int fd)
{
    serve(fd, on_connection);
}

static void on_datagram(uv_poll_t *poll, int status, int events)
{
    union socket_address sender;
    socklen_t size = sizeof sender;

    (void)status;
    (void)events;
    memset(request, 0, sizeof request);
    if (recvfrom(fd_of(poll), request, sizeof request - 1, 0, &sender.any, &size) >= 0) {
        sendto(fd_of(poll), "here", 4, 0, &sender.any, size);
    }
}

int set_up(void **state)
{
    (void)state;
    wire_start(&peer);
    wire_start(&node);
    wire_do(&node,
            "ip link add eth0 type veth peer eth0 netns /proc/$PPID/fd/%d; ip link set eth0 up;"
            "ip address add 198.18.0.1/24 dev eth0; ip address add 2001:db8::1/64 dev eth0;"
            "ip route add 198.19.0.0/16 via 198.18.0.2; ip route add 198.20.0.0/16 via 198.18.0.2",
            peer.namespace);
    wire_do(&peer, "ip link set eth0 up; ip address add 198.18.0.2/24 dev eth0;"
                   "ip address add 2001:db8::2/64 dev eth0; ip route add blackhole 198.20.0.0/16;"
                   "ip route add local 198.19.0.0/16 dev lo");
    WIRE_WAIT(wire_holds(&node, "ip link show eth0 | grep -q 'state UP'") &&
              wire_holds(&peer, "ip link show eth0 | grep -q 'state UP';"
                                "! ip address | grep -q tentative"));
    serve_response(open_port(SOCK_STREAM, PORT_HTTP));
    serve(open_port(SOCK_DGRAM, PORT_ECHO), on_datagram);
    mute_fds[0] = open_port(SOCK_STREAM, PORT_MUTE);
    mute_fds[1] = open_port(SOCK_DGRAM, PORT_MUTE);
    prober = prober_open(&node.loop);
    memset(n_by_status, 0, sizeof n_by_status);
    n_requests = 0;
    return 0;
}

int tear_down(void **state)
{
    (void)state;
    remove_all();
    prober_close(prober);
    uv_walk(&peer.loop, stop_serving, NULL);
    close(mute_fds[0]);
    close(mute_fds[1]);
    wire_stop_all();
    return 0;
}
