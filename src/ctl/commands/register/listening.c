#include "ctl/commands/register/listening.h"

#include "base/clock.h"
#include "client/fail.h"
#include "ctl/commands/frontends/port_list.h"
#include "ctl/io/format.h"

#include <arpa/inet.h>
#include <errno.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define TRIALS_MAX 16
#define TIMEOUT_US (500 * 1000)

struct trial {
    bool is_udp;
    uint16_t port;
    int fd;    /* -1: there is none. */
    int cause; /* An errno; 0: it hasn't failed. */
};

union address {
    struct sockaddr any;
    struct sockaddr_in ipv4;
    struct sockaddr_in6 ipv6;
};

/* Returns the size of the address; 0: TEXT is none. */
static socklen_t make_address(const char *text, uint16_t port, union address *ret_address)
{
    struct sockaddr_in ipv4 = {.sin_family = AF_INET, .sin_port = htons(port)};
    struct sockaddr_in6 ipv6 = {.sin6_family = AF_INET6, .sin6_port = htons(port)};

    if (inet_pton(AF_INET, text, &ipv4.sin_addr) == 1) {
        ret_address->ipv4 = ipv4;
        return sizeof ipv4;
    }
    if (inet_pton(AF_INET6, text, &ipv6.sin6_addr) == 1) {
        ret_address->ipv6 = ipv6;
        return sizeof ipv6;
    }
    return 0;
}

/* ENTRY is a port of BACKEND, such as "tcp:80,443". */
static struct trial begin_trial(const json_t *backend, const char *entry)
{
    const char *colon = entry != NULL ? strchr(entry, ':') : NULL;
    const char *list = member_text(backend, "target_port");
    struct trial trial = {.fd = -1, .cause = EINVAL};
    struct port_span span;
    union address address;
    socklen_t size;

    if (colon == NULL) {
        return trial;
    }
    list = list[0] != '\0' ? list : colon + 1;
    if (!port_list_take(&list, &span)) {
        return trial;
    }
    trial.is_udp = strncmp(entry, "udp:", strlen("udp:")) == 0;
    trial.port = (uint16_t)span.first;
    size = make_address(member_text(backend, "target_address"), trial.port, &address);
    if (size == 0) {
        return trial;
    }
    trial.fd = socket(address.any.sa_family,
                      (trial.is_udp ? SOCK_DGRAM : SOCK_STREAM) | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    trial.cause = 0;
    if (trial.fd < 0 || (connect(trial.fd, &address.any, size) != 0 && errno != EINPROGRESS) ||
        (trial.is_udp && send(trial.fd, "", 0, 0) != 0)) {
        trial.cause = errno;
    }
    return trial;
}

/* Returns an errno; 0: the server listens. */
static int await_trial(const struct trial *trial, uint64_t deadline_us)
{
    struct pollfd answer = {.fd = trial->fd, .events = trial->is_udp ? POLLIN : POLLOUT};
    socklen_t size = sizeof(int);
    int cause = trial->cause;

    if (cause != 0) {
        return cause;
    }
    if (poll(&answer, 1, clock_poll_timeout_ms(deadline_us)) != 1) {
        return trial->is_udp ? 0 : ETIMEDOUT;
    }
    return getsockopt(trial->fd, SOL_SOCKET, SO_ERROR, &cause, &size) == 0 ? cause : errno;
}

bool listening_test(const json_t *backend, struct lbstate_error *reason)
{
    const uint64_t deadline_us = clock_monotonic_us() + TIMEOUT_US;
    const json_t *ports = json_object_get(backend, "ports");
    struct trial trials[TRIALS_MAX];
    size_t n_trials = 0;
    int cause = 0;

    for (; n_trials < TRIALS_MAX && n_trials < json_array_size(ports); n_trials++) {
        trials[n_trials] = begin_trial(backend, json_string_value(json_array_get(ports, n_trials)));
    }
    for (size_t i = 0; cause == 0 && i < n_trials; i++) {
        cause = await_trial(&trials[i], deadline_us);
        if (cause != 0) {
            client_fail(reason, LBSTATE_UNREACHABLE, "%s port %u of %s: %s",
                        trials[i].is_udp ? "UDP" : "TCP", trials[i].port,
                        member_text(backend, "target_address"), strerror(cause));
        }
    }
    for (size_t i = 0; i < n_trials; i++) {
        if (trials[i].fd >= 0) {
            close(trials[i].fd);
        }
    }
    return cause == 0;
}
