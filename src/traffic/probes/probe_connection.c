#include "traffic/probes/probe_connection.h"

#include "base/clock.h"
#include "base/free_on_close.h"
#include "base/xalloc.h"
#include "traffic/probes/exchange.h"

#include <errno.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define ENCRYPTED_MAX 65536 /* The most bytes read for the TLS handshake and the response. */
#define DRAINED_MAX   65536 /* The most bytes read and discarded after the probe's result. */

struct probe_connection {
    uv_poll_t poll;
    int fd;
    struct stream *stream;   /* For direct return, in place of POLL and FD. Else NULL. */
    struct streams *streams; /* A reference that keeps STREAM's packet socket open. */
    int events;
    void (*on_ready)(void *data);
    void *data;
    struct probe_source source; /* The source of FLOW. Zeroed unless FLOW is in conntrack. */
    struct probe_flow flow;

    struct exchange exchange;
    bool was_writable; /* The socket has been writable without an error. */
    bool is_established;
    bool takes_detour;
    bool has_sent;
    bool has_ended; /* The server has closed or reset the connection. */
    size_t received_size;
    size_t drained_size;
    struct tls_session *tls; /* NULL: no TLS. With TLS, TO_SEND and RESPONSE aren't used. */
    struct buffer to_send;
    struct buffer response;
};

static const struct probe_result pending = {.decision = PROBE_PENDING};
static const struct probe_result passed = {.decision = PROBE_PASSED};

static void on_poll(uv_poll_t *poll, int status, int events)
{
    struct probe_connection *c = poll->data;

    c->was_writable |= status == 0 && (events & UV_WRITABLE) != 0;
    c->events = status < 0 ? 0 : c->events; /* After an error libuv no longer polls. */
    c->on_ready(c->data);
}

static void on_stream(void *data)
{
    const struct probe_connection *c = data;

    if (c->events != 0) {
        c->on_ready(c->data);
    }
}

/* Polls the socket for EVENTS, or for nothing if that is 0. Returns PROBE_PENDING. */
static struct probe_result wait_for(struct probe_connection *c, int events)
{
    if (c->stream != NULL && events == UV_READABLE) {
        stream_remind(c->stream);
    } else if (c->stream == NULL && events != c->events) {
        uv_poll_start(&c->poll, events, on_poll);
    }
    c->events = events;
    return pending;
}

static struct probe_result prepare_request(struct probe_connection *c,
                                           const struct probe_connection_options *options)
{
    const char *host = options->settings->texts[CHECK_HTTP_HOST];
    char name[CHECK_NAME_MAX + 1];

    if (!exchange_write_request(&c->exchange, &options->target, &c->to_send)) {
        return (struct probe_result){.decision = PROBE_VOID, .text = PROBE_INVALID_KEY};
    }
    xalloc_check_buffer(&c->to_send);
    if (options->settings->type != CHECK_HTTPS) {
        return pending;
    }
    if (host == NULL || !check_host_name(host, name)) {
        ip_format(&options->target.address, name);
    }
    c->tls = tls_session_new(options->tls_thread,
                             &(struct tls_options){options->trust, options->ticket, name,
                                                   &c->to_send, c->on_ready, c->data});
    return pending;
}

/* Makes close() send a reset. Unless the server speaks first, also delays the handshake's last ACK
 * until the request or the reset. */
static bool set_tcp_options(const struct probe_connection *c)
{
    const struct linger reset = {.l_onoff = 1, .l_linger = 0};
    const int off = 0;
    bool only_listens =
        c->tls == NULL && c->to_send.size == 0 && exchange_needs_response(c->exchange.settings);

    return setsockopt(c->fd, SOL_SOCKET, SO_LINGER, &reset, sizeof reset) == 0 &&
           (only_listens || setsockopt(c->fd, IPPROTO_TCP, TCP_QUICKACK, &off, sizeof off) == 0);
}

/* Opens and connects the socket. IS_LOCAL: the target is a listen address of direct return, and its
 * backend is on this node, so the nftables rules must not forward the packets. */
static struct probe_result open_socket(struct probe_connection *c, uv_loop_t *loop,
                                       const struct probe_source *source, bool is_local)
{
    const uint32_t local = RULESET_DIRECT_LOCAL;
    const union socket_address address = probe_target_to_socket(&c->flow.target);
    const int type = c->exchange.is_datagram ? SOCK_DGRAM : SOCK_STREAM;
    int status;

    c->fd = socket(address.any.sa_family, type | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (c->fd < 0 || (type == SOCK_STREAM && !set_tcp_options(c)) ||
        (!c->takes_detour && !probe_socket_mark(c->fd)) ||
        (is_local && setsockopt(c->fd, SOL_SOCKET, SO_PRIORITY, &local, sizeof local) != 0)) {
        return probe_result_of_errno(errno);
    }
    if (source != NULL) {
        struct probe_result result = probe_source_begin(source, c->fd, &c->flow);

        if (result.decision != PROBE_PENDING) {
            return result;
        }
        c->source = *source;
    }
    if (connect(c->fd, &address.any, sizeof address) != 0 && errno != EINPROGRESS) {
        return probe_result_of_errno(errno);
    }
    status = uv_poll_init(loop, &c->poll, c->fd);
    return status == 0 ? pending : probe_result_of_errno(-status);
}

/* Opens a probe of direct return. A backend on this node is reached by a socket, not over a link. */
static struct probe_result open_direct(struct probe_connection *c,
                                       const struct probe_connection_options *options)
{
    const struct hop hop = streams_find_hop(options->streams, &options->target.address);
    int errno_value;

    if (hop.kind == HOP_LOCAL) {
        if (streams_find_hop(options->streams, &options->listen).kind != HOP_LOCAL) {
            return (struct probe_result){
                .decision = PROBE_FAILED, .text = "Not on lo", .cause = CAUSE_ADDRESS};
        }
        c->flow.target.address = options->listen;
        return open_socket(c, options->loop, NULL, true);
    }
    if (hop.kind == HOP_UNKNOWN) {
        return (struct probe_result){.decision = PROBE_VOID,
                                     .text = "Can't read the node's routes"};
    }
    if (hop.kind == HOP_NONE || hop.gateway.family != 0) {
        return (struct probe_result){
            .decision = PROBE_FAILED, .text = PROBE_NO_LINK, .cause = CAUSE_LINK};
    }
    errno_value = stream_open(
        options->streams,
        &(struct stream_options){options->listen, options->target, hop, on_stream, c}, &c->stream);
    if (errno_value != 0) {
        return probe_result_of_errno(errno_value);
    }
    c->streams = options->streams;
    streams_take(c->streams);
    return pending;
}

/* Closes the socket and then deletes its conntrack flow, which the socket's reset still needs. */
static void release(struct probe_connection *c)
{
    if (c->stream != NULL) {
        stream_close(c->stream);
        streams_release(c->streams);
    }
    if (c->fd >= 0 && c->is_established && !c->has_ended) {
        shutdown(c->fd, SHUT_WR); /* It fails only if the connection is gone. */
    }
    if (c->fd >= 0) {
        close(c->fd);
    }
    if (c->source.translator != NULL) {
        probe_source_end(&c->source, &c->flow);
    }
    tls_session_close(c->tls);
    buffer_close(&c->to_send);
    buffer_close(&c->response);
}

struct probe_result probe_connection_start(const struct probe_connection_options *options,
                                           struct probe_connection **ret_connection)
{
    struct probe_connection *c = xmalloc(sizeof *c);
    struct probe_result result;

    *c = (struct probe_connection){
        .fd = -1,
        .takes_detour = options->takes_detour,
        .on_ready = options->on_ready,
        .data = options->data,
        .flow = {.protocol = options->protocol, .target = options->target},
        .exchange = {options->settings, options->protocol == IPPROTO_UDP,
                     (uint16_t)clock_monotonic_us()},
    };
    result = prepare_request(c, options);
    if (result.decision == PROBE_PENDING) {
        result = options->streams != NULL ? open_direct(c, options)
                                          : open_socket(c, options->loop, options->source, false);
    }
    if (result.decision != PROBE_PENDING) {
        release(c);
        free(c);
        return result;
    }
    c->poll.data = c;
    *ret_connection = c;
    return wait_for(c, UV_WRITABLE);
}

/* Returns 0, EINPROGRESS, or why the socket isn't connected. */
static int get_socket_result(const struct probe_connection *c)
{
    struct pollfd ready = {.fd = c->fd, .events = POLLOUT, .revents = POLLOUT};
    socklen_t size = sizeof(int);
    int errno_value = 0;

    if (!c->was_writable && poll(&ready, 1, 0) <= 0) {
        return EINPROGRESS;
    }
    if (ready.revents != POLLOUT &&
        getsockopt(c->fd, SOL_SOCKET, SO_ERROR, &errno_value, &size) != 0) {
        errno_value = errno;
    }
    /* These errors show that the handshake has succeeded; a refusal would be ECONNREFUSED. */
    return errno_value == ECONNRESET || errno_value == EPIPE ? 0 : errno_value;
}

static struct probe_result finish_connecting(struct probe_connection *c)
{
    int errno_value = c->stream != NULL ? stream_get_result(c->stream) : get_socket_result(c);

    if (errno_value != 0) {
        return errno_value == EINPROGRESS ? pending : probe_result_of_errno(errno_value);
    }
    if (c->to_send.size == 0 && !exchange_needs_response(c->exchange.settings)) {
        return passed;
    }
    c->is_established = true;
    if (c->tls != NULL) {
        tls_session_step(c->tls, "", 0);
    }
    return pending;
}

/* Judges the response so far. OUTPUT is NULL without TLS. END is as for exchange_judge(). */
static struct probe_result judge(const struct probe_connection *c, const struct tls_output *output,
                                 const char *end)
{
    const struct buffer *response = output != NULL ? &output->response : &c->response;
    struct probe_result result = {.decision = PROBE_FAILED, .cause = CAUSE_CLOSED};

    if (output != NULL && !output->has_shaken_hands && end != NULL) {
        snprintf(result.text, sizeof result.text, "%s during the TLS handshake", end);
        return result;
    }
    return exchange_judge(&c->exchange, response->data, response->size, end);
}

static struct probe_result decrypt(struct probe_connection *c, const char *data, size_t size)
{
    if (c->received_size == 0 && data[0] != TLS_HANDSHAKE && data[0] != TLS_ALERT) {
        return exchange_refuse("Not TLS", data, size);
    }
    c->received_size += size;
    if (c->received_size > ENCRYPTED_MAX) {
        return judge(c, tls_session_output(c->tls), "Gave up after 64 KiB");
    }
    tls_session_step(c->tls, data, size);
    return wait_for(c, 0);
}

static ssize_t read_some(struct probe_connection *c, char *out, size_t size)
{
    ssize_t n =
        c->stream != NULL ? stream_receive(c->stream, out, size) : recv(c->fd, out, size, 0);

    c->has_ended |= n == 0 || (n < 0 && errno != EAGAIN);
    return n;
}

/* Reads and judges more of the response. It reads once, so no target can keep the loop busy. */
static struct probe_result receive(struct probe_connection *c, const struct tls_output *output)
{
    char data[EXCHANGE_RESPONSE_MAX];
    ssize_t n = read_some(c, data, sizeof data - c->response.size);
    struct probe_result result;

    if (n < 0 && errno != ECONNRESET) {
        return errno == EAGAIN ? wait_for(c, UV_READABLE) : probe_result_of_errno(errno);
    }
    if (n < 0 || (n == 0 && !c->exchange.is_datagram)) {
        return judge(c, output, n < 0 ? "Reset" : "Closed");
    }
    if (output != NULL) {
        return decrypt(c, data, (size_t)n);
    }
    xbuffer_append(&c->response, data, (size_t)n);
    result = judge(c, NULL, NULL);
    return result.decision == PROBE_PENDING ? wait_for(c, UV_READABLE) : result;
}

/* Sends the request, then reads. If the server has closed already, what it sent is still judged. */
static struct probe_result talk(struct probe_connection *c, struct tls_output *output)
{
    struct buffer *to_send = output != NULL ? &output->to_send : &c->to_send;
    bool needs_response = exchange_needs_response(c->exchange.settings);

    if (to_send->size > 0 || (c->exchange.is_datagram && !c->has_sent)) {
        const char *data = to_send->size > 0 ? to_send->data : "";
        ssize_t n = c->stream != NULL ? stream_send(c->stream, data, to_send->size)
                                      : send(c->fd, data, to_send->size, MSG_NOSIGNAL);

        if (n < 0 && errno == EAGAIN) {
            return wait_for(c, UV_WRITABLE);
        }
        if (n < 0 && !(needs_response && (errno == EPIPE || errno == ECONNRESET))) {
            return probe_result_of_errno(errno);
        }
        buffer_consume(to_send, n < 0 ? to_send->size : (size_t)n);
        c->has_sent = true;
    }
    if (to_send->size > 0) {
        return wait_for(c, UV_WRITABLE);
    }
    return needs_response ? receive(c, output) : passed;
}

struct probe_result probe_connection_advance(struct probe_connection *c)
{
    struct tls_output *output;
    struct probe_result result;

    if (!c->is_established && !c->exchange.is_datagram) {
        result = finish_connecting(c);
        if (!c->is_established) {
            return result;
        }
    }
    if (c->tls == NULL) {
        return talk(c, NULL);
    }
    output = tls_session_output(c->tls);
    if (output == NULL) {
        return wait_for(c, 0);
    }
    result = judge(c, output, output->is_closed ? "Closed" : NULL);
    result = result.decision == PROBE_PENDING ? output->failure : result;
    return result.decision == PROBE_PENDING ? talk(c, output) : result;
}

bool probe_connection_conclude(struct probe_connection *c, const struct probe_result *result)
{
    if (c->tls != NULL && result->decision == PROBE_PASSED) {
        tls_session_note_success(c->tls);
    }
    return c->tls != NULL && result->decision == PROBE_FAILED && tls_session_note_failure(c->tls);
}

struct probe_result probe_connection_time_out(struct probe_connection *c)
{
    const struct tls_output *output = c->tls == NULL ? NULL : tls_session_output(c->tls);
    struct probe_result result;

    if ((!c->is_established && !c->exchange.is_datagram) || probe_connection_is_busy(c) ||
        !exchange_needs_response(c->exchange.settings)) {
        return (struct probe_result){
            .decision = PROBE_FAILED, .cause = CAUSE_TIMEOUT, .text = "Timed out"};
    }
    result = judge(c, output, EXCHANGE_TIMED_OUT);
    result.cause = result.cause == CAUSE_CLOSED ? CAUSE_TIMEOUT : result.cause;
    return result;
}

bool probe_connection_drain(struct probe_connection *c)
{
    char data[EXCHANGE_RESPONSE_MAX];
    ssize_t n = read_some(c, data, sizeof data);

    c->drained_size += n > 0 ? (size_t)n : 0;
    if (c->has_ended || c->drained_size > DRAINED_MAX) {
        return true;
    }
    wait_for(c, UV_READABLE);
    return false;
}

uint32_t probe_connection_retire(struct probe_connection *c, void (*on_ready)(void *data),
                                 void *data)
{
    const struct tls_output *output = c->tls == NULL ? NULL : tls_session_output(c->tls);
    const struct buffer *response = output != NULL ? &output->response : &c->response;
    uint32_t rest_ms = exchange_rest_ms(&c->exchange, response->data, response->size);

    c->on_ready = on_ready;
    c->data = data;
    c->exchange.settings = NULL;
    tls_session_close(c->tls);
    c->tls = NULL;
    return rest_ms;
}

bool probe_connection_is_established(const struct probe_connection *c)
{
    return c->is_established;
}

bool probe_connection_is_busy(const struct probe_connection *c)
{
    return c->tls != NULL && tls_session_output(c->tls) == NULL;
}

uint64_t probe_connection_own_ms(const struct probe_connection *c)
{
    return c->tls == NULL ? 0 : tls_session_own_ms(c->tls);
}

void probe_connection_close(struct probe_connection *c)
{
    if (c->stream != NULL) {
        release(c);
        free(c);
    } else {
        uv_close((uv_handle_t *)&c->poll, free_on_close);
        release(c);
    }
}
