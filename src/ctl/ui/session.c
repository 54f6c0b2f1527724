#include "ctl/ui/session.h"

#include "client/connection.h"
#include "http/parse.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define CHUNK_SIZE  ((size_t)64 * 1024)
#define UNAVAILABLE "HTTP/1.1 503"

static const struct http_limits limits = HTTP_LIMITS_DEFAULT;

struct session {
    const struct gate *gate;
    struct lbstate_client *client;
    int fd;

    struct http_parser parser;
    struct http_request request;
    bool has_request; /* It is complete or malformed. Further input is dropped. */

    struct client_connection *daemon; /* NULL before the request, and after the response. */
    bool has_response;                /* lbstated has sent a part of it. */
    bool may_have_more;               /* TLS may have bytes that poll(2) doesn't see. */

    /* For the browser. Nothing is read from lbstated until it is empty, so a browser that doesn't
     * read costs one chunk. */
    struct buffer output;
    bool is_shut_down;
};

struct session *session_new(int fd, const struct gate *gate, struct lbstate_client *client)
{
    struct session *session = calloc(1, sizeof *session);

    if (session == NULL) {
        close(fd);
        return NULL;
    }
    session->gate = gate;
    session->client = client;
    session->fd = fd;
    http_parser_init(&session->parser, &limits);
    arena_init(&session->request.arena);
    return session;
}

void session_free(struct session *session)
{
    if (session == NULL) {
        return;
    }
    client_connection_close(session->daemon);
    buffer_close(&session->output);
    arena_close(&session->request.arena);
    http_parser_close(&session->parser);
    close(session->fd);
    free(session);
}

bool session_is_relaying(const struct session *session)
{
    return session->daemon != NULL || (session->has_response && !session->is_shut_down);
}

bool session_prepare(const struct session *session, struct pollfd ret_fds[SESSION_FDS])
{
    const bool has_output = session->output.size > 0;
    const bool reads_daemon = session->daemon != NULL && !has_output;

    ret_fds[0] = (struct pollfd){session->fd, has_output ? POLLIN | POLLOUT : POLLIN, 0};
    ret_fds[1] =
        (struct pollfd){reads_daemon ? client_connection_fd(session->daemon) : -1, POLLIN, 0};
    return reads_daemon && session->may_have_more;
}

static void disconnect(struct session *session)
{
    client_connection_close(session->daemon);
    session->daemon = NULL;
}

/* 503 tells the page that nothing was sent, and 502 that a write may have been applied. */
static void pass_on(struct session *session)
{
    struct buffer *output = &session->output;
    struct buffer request;
    struct lbstate_error error;

    if (!http_query_decode(&session->request)) {
        gate_write_text(output, 503, "lbctl is out of memory");
        return;
    }
    if (!gate_pass(session->gate, &session->request, output) || buffer_failed(output)) {
        return;
    }
    request = *output;
    buffer_init(output);
    if (client_connection_open(session->client, &session->daemon, &error) != LBSTATE_OK) {
        gate_write_text(output, 503, error.message);
    } else if (client_connection_send(session->daemon, request.data, request.size, &error) !=
               LBSTATE_OK) {
        disconnect(session);
        gate_write_text(output, 502, error.message);
    }
    session->may_have_more = true;
    buffer_close(&request);
}

static void parse(struct session *session, const char *bytes, size_t size)
{
    enum http_parse_result result;

    do {
        size_t used;

        result = http_parser_execute(&session->parser, &session->request, bytes, size, &used);
        bytes += used;
        size -= used;
    } while (result == HTTP_PARSE_HEADER);
    session->has_request = result != HTTP_PARSE_MORE;
    if (result == HTTP_PARSE_FAILED) {
        gate_write_text(&session->output, session->parser.status, session->parser.message);
    } else if (result == HTTP_PARSE_DONE) {
        pass_on(session);
    }
}

/* False: the browser has closed the connection. */
static bool read_browser(struct session *session)
{
    char bytes[CHUNK_SIZE];
    ssize_t size = recv(session->fd, bytes, sizeof bytes, 0);

    if (size > 0 && !session->has_request) {
        parse(session, bytes, (size_t)size);
    }
    return size > 0 || (size < 0 && (errno == EAGAIN || errno == EINTR));
}

static void read_daemon(struct session *session)
{
    char *to = buffer_reserve(&session->output, CHUNK_SIZE);
    struct lbstate_error error;
    size_t size = 0;

    if (to == NULL) {
        return;
    }
    if (client_connection_receive(session->daemon, to, CHUNK_SIZE, &size, &error) == LBSTATE_OK) {
        /* The member may be cut off from the others. The page then asks again. */
        if (!session->has_response && size >= strlen(UNAVAILABLE) &&
            memcmp(to, UNAVAILABLE, strlen(UNAVAILABLE)) == 0) {
            client_connection_avoid_member(session->daemon);
        }
        session->output.size += size;
        session->may_have_more = size > 0;
        session->has_response = session->has_response || size > 0;
        return;
    }
    disconnect(session);
    if (!session->has_response) {
        gate_write_text(&session->output, 502, error.message);
    }
}

/* False: the browser is gone. */
static bool write_browser(struct session *session)
{
    ssize_t size = send(session->fd, session->output.data, session->output.size, MSG_NOSIGNAL);

    if (size < 0) {
        return errno == EAGAIN || errno == EINTR;
    }
    buffer_consume(&session->output, (size_t)size);
    return true;
}

bool session_step(struct session *session)
{
    if (!read_browser(session)) {
        return false;
    }
    if (session->daemon != NULL && session->output.size == 0) {
        read_daemon(session);
    }
    if (buffer_failed(&session->output) || (session->output.size > 0 && !write_browser(session))) {
        return false;
    }
    /* The browser closes first: with unread input, close(2) would discard the response. */
    if (session->has_request && session->daemon == NULL && session->output.size == 0 &&
        !session->is_shut_down) {
        session->is_shut_down = true;
        return shutdown(session->fd, SHUT_WR) == 0;
    }
    return true;
}
