/* lbctl ui: serves lbstated's web page on the loopback interface until a signal comes. */
#include "base/xalloc.h"
#include "ctl/args.h"
#include "ctl/ui/session.h"
#include "ctl/ui/token.h"

#include <arpa/inet.h>
#include <errno.h>
#include <signal.h>
#include <string.h>
#include <unistd.h>

#define SESSIONS_MAX 64

struct proxy {
    struct lbstate_client *client;
    struct gate gate;
    int listener;
    struct session *sessions[SESSIONS_MAX]; /* The oldest first. */
    size_t n_sessions;
};

static volatile sig_atomic_t is_stopped;

static void on_signal(int number)
{
    (void)number;
    is_stopped = 1;
}

static int check_page(struct lbstate_client *client, struct lbstate_error *error)
{
    const struct lbstate_request request = {.method = "GET", .path = "/ui/", .raw = 1};
    struct lbstate_response response;
    int rv = lbstate_call(client, &request, &response, error);

    if (rv != LBSTATE_OK) {
        return rv;
    }
    if (response.http_status != 200) {
        rv = client_fail(error, LBSTATE_REFUSED,
                         "lbstated refuses the web page with the HTTP status %d. Releases before "
                         "0.3.0 don't have it",
                         response.http_status);
    }
    lbstate_response_close(&response);
    return rv;
}

/* The gate's port may be 0, and becomes the real one. The caller closes the listener in any case. */
static int open_listener(struct proxy *proxy, struct lbstate_error *error)
{
    struct sockaddr_in address = {.sin_family = AF_INET,
                                  .sin_port = htons((uint16_t)proxy->gate.port),
                                  .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t size = sizeof address;
    const int on = 1;
    const int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

    proxy->listener = fd;
    if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) != 0 ||
        bind(fd, (struct sockaddr *)&address, size) != 0 || listen(fd, SESSIONS_MAX) != 0 ||
        getsockname(fd, (struct sockaddr *)&address, &size) != 0) {
        return client_fail(error, LBSTATE_REFUSED, "Can't listen on 127.0.0.1:%u: %s",
                           proxy->gate.port, strerror(errno));
    }
    proxy->gate.port = ntohs(address.sin_port);
    return LBSTATE_OK;
}

static int print_link(const struct ctl *ctl, const struct gate *gate, struct lbstate_error *error)
{
    struct buffer link = {0};

    if (ctl->arguments->values[OPTION_QUIET] == NULL) {
        fprintf(ctl->err, "Open this link in a browser on this machine. It works %s.\n",
                gate->keeps_token ? "whenever this command runs" : "until lbctl ends (Ctrl-C)");
    }
    gate_write_link(gate, &link);
    fprintf(ctl->out, "%s\n", xalloc_string(&link));
    buffer_close(&link);
    return ctl_check_output(ctl, error);
}

static void remove_session(struct proxy *proxy, size_t index)
{
    session_free(proxy->sessions[index]);
    proxy->n_sessions--;
    for (size_t i = index; i < proxy->n_sessions; i++) {
        proxy->sessions[i] = proxy->sessions[i + 1];
    }
}

/* Returns the place that a new session would take; SESSIONS_MAX if it must wait. Connections
 * without the token give way, so they need no time limit and can't lock the user out. */
static size_t find_room(const struct proxy *proxy)
{
    size_t i = proxy->n_sessions < SESSIONS_MAX ? proxy->n_sessions : 0;

    while (i < proxy->n_sessions && session_is_relaying(proxy->sessions[i])) {
        i++;
    }
    return i;
}

static int accept_session(struct proxy *proxy, struct lbstate_error *error)
{
    const size_t room = find_room(proxy);
    struct session *session;
    int fd;

    if (room == SESSIONS_MAX) {
        return LBSTATE_OK;
    }
    fd = accept4(proxy->listener, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
    if (fd < 0) {
        return errno == EAGAIN || errno == EINTR || errno == ECONNABORTED
                   ? LBSTATE_OK
                   : client_fail(error, LBSTATE_REFUSED, "Can't accept a connection: %s",
                                 strerror(errno));
    }
    session = xalloc_check(session_new(fd, &proxy->gate, proxy->client));
    if (room < proxy->n_sessions) {
        remove_session(proxy, room);
    }
    proxy->sessions[proxy->n_sessions++] = session;
    return LBSTATE_OK;
}

/* Waits for a socket or a signal, and then gives each session that is ready one step. */
static int turn(struct proxy *proxy, struct lbstate_error *error)
{
    struct pollfd fds[SESSIONS_MAX * SESSION_FDS + 1];
    bool has_work[SESSIONS_MAX] = {false};
    const size_t n = proxy->n_sessions;
    struct pollfd *listener = &fds[n * SESSION_FDS];
    const struct timespec no_time = {0};
    const struct timespec *timeout = NULL;
    sigset_t all;
    sigset_t before;
    int cause = EINTR;

    for (size_t i = 0; i < n; i++) {
        has_work[i] = session_prepare(proxy->sessions[i], &fds[i * SESSION_FDS]);
        timeout = has_work[i] ? &no_time : timeout;
    }
    *listener = (struct pollfd){find_room(proxy) < SESSIONS_MAX ? proxy->listener : -1, POLLIN, 0};
    sigfillset(&all);
    sigprocmask(SIG_BLOCK, &all, &before);
    if (!is_stopped) {
        cause = ppoll(fds, n * SESSION_FDS + 1, timeout, &before) < 0 ? errno : 0;
    }
    sigprocmask(SIG_SETMASK, &before, NULL);
    if (cause != 0) {
        return cause == EINTR ? LBSTATE_OK
                              : client_fail(error, LBSTATE_REFUSED, "poll: %s", strerror(cause));
    }
    for (size_t i = n; i-- > 0;) {
        const struct pollfd *own = &fds[i * SESSION_FDS];

        if ((has_work[i] || own[0].revents != 0 || own[1].revents != 0) &&
            !session_step(proxy->sessions[i])) {
            remove_session(proxy, i);
        }
    }
    return listener->revents != 0 ? accept_session(proxy, error) : LBSTATE_OK;
}

static int serve(const struct ctl *ctl, struct proxy *proxy, struct lbstate_error *error)
{
    /* A second signal also ends a wait for lbstated. */
    const struct sigaction stop = {.sa_handler = on_signal, .sa_flags = (int)SA_RESETHAND};
    const struct sigaction ignore = {.sa_handler = SIG_IGN};
    struct sigaction interrupt;
    struct sigaction broken_pipe;
    struct sigaction terminate;
    int rv;

    is_stopped = 0;
    sigaction(SIGINT, &stop, &interrupt);
    sigaction(SIGTERM, &stop, &terminate);
    sigaction(SIGPIPE, &ignore, &broken_pipe);
    rv = print_link(ctl, &proxy->gate, error);
    while (rv == LBSTATE_OK && !is_stopped) {
        rv = turn(proxy, error);
    }
    while (proxy->n_sessions > 0) {
        remove_session(proxy, proxy->n_sessions - 1);
    }
    sigaction(SIGINT, &interrupt, NULL);
    sigaction(SIGTERM, &terminate, NULL);
    sigaction(SIGPIPE, &broken_pipe, NULL);
    return rv;
}

int verb_ui_serve(struct ctl *ctl, struct lbstate_error *error)
{
    struct proxy proxy = {.client = ctl->client, .gate = {.remote = ctl->remote}, .listener = -1};
    int rv = LBSTATE_OK;

    proxy.gate.keeps_token = ctl->arguments->values[OPTION_KEEP_TOKEN] != NULL;
    if (ctl->arguments->n_words > 0) {
        rv =
            arguments_number("PORT", ctl->arguments->words[0], UINT16_MAX, &proxy.gate.port, error);
    } else if (proxy.gate.keeps_token) {
        rv = client_fail(error, LBSTATE_INVALID,
                         "--keep-token needs a PORT, because the link has that, too");
    }
    rv = rv != LBSTATE_OK ? rv : check_page(ctl->client, error);
    rv = rv != LBSTATE_OK ? rv : open_listener(&proxy, error);
    rv = rv != LBSTATE_OK ? rv : token_choose(&proxy.gate, lbstate_socket(ctl->client), error);
    rv = rv != LBSTATE_OK ? rv : serve(ctl, &proxy, error);
    if (proxy.listener >= 0) {
        close(proxy.listener);
    }
    return rv;
}
