#include "api/watch/watch_socket.h"

#include "base/clock.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

struct shared_lines *shared_lines_new(struct buffer *text, size_t *memory)
{
    struct shared_lines *lines = buffer_failed(text) ? NULL : malloc(sizeof *lines);

    if (lines == NULL) {
        buffer_close(text);
        return NULL;
    }
    buffer_trim(text);
    *lines = (struct shared_lines){.text = *text, .memory = memory, .n_references = 1};
    *memory += text->size;
    buffer_init(text);
    return lines;
}

void shared_lines_unref(struct shared_lines *lines)
{
    if (lines != NULL && --lines->n_references == 0) {
        *lines->memory -= lines->text.size;
        buffer_close(&lines->text);
        free(lines);
    }
}

bool watch_socket_open(struct watch_socket *socket, uv_loop_t *loop, int fd,
                       void (*on_drained)(struct watch_socket *socket, bool is_broken))
{
    *socket = (struct watch_socket){.fd = fd, .on_drained = on_drained};
    if (uv_poll_init(loop, &socket->poll, fd) != 0) {
        close(fd);
        return false;
    }
    socket->poll.data = socket;
    return true;
}

/* Sends as much of the rest of TEXT as the socket takes. False: the client is gone. */
static bool send_rest(struct watch_socket *socket, const struct buffer *text)
{
    ssize_t n = send(socket->fd, text->data + socket->n_sent, text->size - socket->n_sent,
                     MSG_DONTWAIT | MSG_NOSIGNAL);

    if (n < 0) {
        return errno == EAGAIN || errno == EINTR;
    }
    socket->n_sent += (size_t)n;
    return true;
}

static void on_writable(uv_poll_t *poll, int status, int events)
{
    struct watch_socket *socket = poll->data;
    bool is_broken = status != 0 || !send_rest(socket, &socket->unsent->text);

    (void)events;
    socket->read_us = clock_monotonic_us();
    if (is_broken || socket->n_sent == socket->unsent->text.size) {
        uv_poll_stop(poll);
        shared_lines_unref(socket->unsent);
        socket->unsent = NULL;
        socket->on_drained(socket, is_broken);
    }
}

bool watch_socket_send(struct watch_socket *socket, struct shared_lines *lines)
{
    assert(socket->unsent == NULL);
    socket->n_sent = 0;
    if (lines->text.size > 0 && !send_rest(socket, &lines->text)) {
        return false;
    }
    if (socket->n_sent == lines->text.size) {
        return true;
    }
    lines->n_references++;
    socket->unsent = lines;
    socket->read_us = clock_monotonic_us();
    return uv_poll_start(&socket->poll, UV_WRITABLE, on_writable) == 0;
}

static void on_poll_closed(uv_handle_t *handle)
{
    struct watch_socket *socket = handle->data;

    close(socket->fd);
    socket->on_closed(socket);
}

void watch_socket_close(struct watch_socket *socket, void (*on_closed)(struct watch_socket *socket))
{
    shared_lines_unref(socket->unsent);
    socket->unsent = NULL;
    socket->on_closed = on_closed;
    uv_close((uv_handle_t *)&socket->poll, on_poll_closed);
}
