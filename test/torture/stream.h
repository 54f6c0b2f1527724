/* stream.h - an HTTP response that ends with its connection, read line by line.
 *
 * It shares no code with the product. */
#ifndef LBSTATE_TEST_TORTURE_STREAM_H
#define LBSTATE_TEST_TORTURE_STREAM_H

#include <stdio.h>

#define STREAM_HISTORY_SIZE 128

struct stream {
    int status;                        /* Of the response; 0: there was none. */
    char history[STREAM_HISTORY_SIZE]; /* The header Lbstate-History; "": there was none. */

    /* Private. */
    FILE *file;
    char *line;
    size_t line_capacity;
};

/* Sends GET PATH to the Unix socket, and reads the head of the response. The stream ends when the server
 * is silent for TIMEOUT_S. STREAM must be closed in any case. */
void stream_open(struct stream *stream, const char *socket_path, const char *path, int timeout_s);
void stream_close(struct stream *stream);

/* The next whole line of a response with status 200, valid until the next call. NULL: the stream has
 * ended. */
const char *stream_read_line(struct stream *stream);

#endif
