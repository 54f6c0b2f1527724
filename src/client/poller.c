#include "client/poller.h"

#include "base/clock.h"
#include "client/fail.h"

#include <errno.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/timerfd.h>
#include <unistd.h>

#define EVENTS_MAX 5

static int on_socket(CURL *easy, curl_socket_t fd, int what, void *data, void *socket_data)
{
    const struct poller *poller = data;
    struct epoll_event event = {
        .events = ((what & CURL_POLL_IN) != 0 ? EPOLLIN : 0U) |
                  ((what & CURL_POLL_OUT) != 0 ? EPOLLOUT : 0U),
        .data.fd = fd,
    };

    (void)easy;
    (void)socket_data;
    if (what == CURL_POLL_REMOVE) {
        (void)epoll_ctl(poller->fd, EPOLL_CTL_DEL, fd, NULL); /* Fails if curl has closed it. */
        return 0;
    }
    if (epoll_ctl(poller->fd, EPOLL_CTL_MOD, fd, &event) == 0) {
        return 0;
    }
    return epoll_ctl(poller->fd, EPOLL_CTL_ADD, fd, &event);
}

static int on_timer(CURLM *multi, long timeout_ms, void *data)
{
    struct poller *poller = data;

    (void)multi;
    poller->curl_due_us =
        timeout_ms < 0 ? CLOCK_NEVER_US : clock_monotonic_us() + (uint64_t)timeout_ms * 1000;
    return 0;
}

/* False: FD is -1, or can't be added. */
static bool add(const struct poller *poller, int fd)
{
    struct epoll_event event = {.events = EPOLLIN, .data.fd = fd};

    return fd >= 0 && epoll_ctl(poller->fd, EPOLL_CTL_ADD, fd, &event) == 0;
}

int poller_init(struct poller *poller, struct lbstate_error *error)
{
    *poller = (struct poller){.timer_fd = -1, .event_fd = -1, .curl_due_us = CLOCK_NEVER_US};
    poller->fd = epoll_create1(EPOLL_CLOEXEC);
    if (poller->fd >= 0) {
        poller->timer_fd = timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC | TFD_NONBLOCK);
    }
    if (add(poller, poller->timer_fd)) {
        poller->event_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    }
    if (!add(poller, poller->event_fd)) {
        return client_fail(error, LBSTATE_NO_MEMORY, "Can't create a descriptor for the watch: %s",
                           strerror(errno));
    }
    poller->multi = curl_multi_init();
    if (poller->multi == NULL) {
        return client_no_memory(error);
    }
    /* Pointers can't fail. */
    curl_multi_setopt(poller->multi, CURLMOPT_SOCKETFUNCTION, on_socket);
    curl_multi_setopt(poller->multi, CURLMOPT_SOCKETDATA, poller);
    curl_multi_setopt(poller->multi, CURLMOPT_TIMERFUNCTION, on_timer);
    curl_multi_setopt(poller->multi, CURLMOPT_TIMERDATA, poller);
    poller_wake_at(poller, 0);
    return LBSTATE_OK;
}

void poller_close(struct poller *poller)
{
    curl_multi_cleanup(poller->multi);
    if (poller->event_fd >= 0) {
        close(poller->event_fd);
    }
    if (poller->timer_fd >= 0) {
        close(poller->timer_fd);
    }
    if (poller->fd >= 0) {
        close(poller->fd);
    }
}

int poller_run(struct poller *poller, bool *ret_was_ready, struct lbstate_error *error)
{
    struct epoll_event events[EVENTS_MAX];
    int n_events = epoll_wait(poller->fd, events, EVENTS_MAX, 0); /* Can't be interrupted. */
    bool was_ready = false;
    CURLMcode rv = CURLM_OK;
    int n_running;

    for (int i = 0; i < n_events && rv == CURLM_OK; i++) {
        if (events[i].data.fd != poller->timer_fd && events[i].data.fd != poller->event_fd) {
            was_ready = true;
            rv = curl_multi_socket_action(poller->multi, events[i].data.fd, 0, &n_running);
        }
    }
    if (rv == CURLM_OK && clock_monotonic_us() >= poller->curl_due_us) {
        poller->curl_due_us = CLOCK_NEVER_US;
        rv = curl_multi_socket_action(poller->multi, CURL_SOCKET_TIMEOUT, 0, &n_running);
    }
    if (rv != CURLM_OK) {
        return client_fail(error, LBSTATE_NO_MEMORY, "curl failed: %s", curl_multi_strerror(rv));
    }
    *ret_was_ready = was_ready;
    return LBSTATE_OK;
}

void poller_wake_at(struct poller *poller, uint64_t due_us)
{
    uint64_t first_us = due_us < poller->curl_due_us ? due_us : poller->curl_due_us;
    const struct itimerspec time = {
        .it_value = {(time_t)(first_us / 1000000), (long)(first_us % 1000000) * 1000}};

    /* The counter is 0 or 1, and the time is valid, so none of these can fail. */
    if (first_us == 0 && !poller->is_awake) {
        (void)eventfd_write(poller->event_fd, 1);
    } else if (first_us != 0) {
        if (poller->is_awake) {
            (void)eventfd_read(poller->event_fd, &(eventfd_t){0});
        }
        /* This also takes back an earlier expiry. */
        (void)timerfd_settime(poller->timer_fd, TFD_TIMER_ABSTIME, &time, NULL);
    }
    poller->is_awake = first_us == 0;
}
