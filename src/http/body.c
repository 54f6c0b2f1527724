#include "http/body.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

struct http_shared_body {
    struct queue link; /* In the server's SHARED_BODIES. */
    struct buffer bytes;
    unsigned n_connections;
};

/* Compares only the newest body of the same size, so that a response costs one comparison at
 * most. */
static struct http_shared_body *find_equal(struct http_server *server, const struct buffer *bytes)
{
    struct queue *all = &server->shared_bodies;

    for (struct queue *link = all->previous; link != all; link = link->previous) {
        struct http_shared_body *body = queue_object(link, struct http_shared_body, link);

        if (body->bytes.size == bytes->size) {
            return memcmp(body->bytes.data, bytes->data, bytes->size) == 0 ? body : NULL;
        }
    }
    return NULL;
}

/* Takes the memory of BYTES. NULL: out of memory; BYTES is unchanged. */
static struct http_shared_body *add(struct http_server *server, struct buffer *bytes)
{
    struct http_shared_body *body = calloc(1, sizeof *body);

    if (body != NULL) {
        body->bytes = *bytes;
        buffer_init(bytes);
        buffer_trim(&body->bytes); /* The body may wait for a slow client. */
        queue_push(&server->shared_bodies, &body->link);
        server->capacity.memory += body->bytes.capacity;
    }
    return body;
}

void http_body_take(struct http_connection *connection, struct buffer *bytes)
{
    struct http_shared_body *body = NULL;

    http_body_release(connection);
    if (bytes->size >= HTTP_BODY_LARGE && !buffer_failed(bytes)) {
        body = find_equal(connection->server, bytes);
        body = body != NULL ? body : add(connection->server, bytes);
    }
    if (body != NULL) {
        body->n_connections++;
        connection->shared_body = body;
        buffer_close(bytes);
    } else {
        connection->answer_body = *bytes;
        buffer_init(bytes);
    }
}

const struct buffer *http_body_get(const struct http_connection *connection)
{
    return connection->shared_body != NULL ? &connection->shared_body->bytes
                                           : &connection->answer_body;
}

void http_body_release(struct http_connection *connection)
{
    struct http_shared_body *body = connection->shared_body;

    buffer_close(&connection->answer_body);
    connection->shared_body = NULL;
    if (body != NULL && --body->n_connections == 0) {
        assert(connection->server->capacity.memory >= body->bytes.capacity);
        connection->server->capacity.memory -= body->bytes.capacity;
        queue_remove(&body->link);
        buffer_close(&body->bytes);
        free(body);
    }
}
