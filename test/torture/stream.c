#include "test/torture/stream.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

#define HEAD_LINE_SIZE 1024
#define HISTORY_HEADER "Lbstate-History: "

/* Returns the connection, or NULL. */
static FILE *send_request(const char *socket_path, const char *path, int timeout_s)
{
    const struct timeval timeout = {.tv_sec = timeout_s};
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    char request[HEAD_LINE_SIZE];
    int size = snprintf(request, sizeof request, "GET %s HTTP/1.1\r\nHost: lbstate\r\n\r\n", path);
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    FILE *file = NULL;

    if (fd == -1) {
        return NULL;
    }
    snprintf(address.sun_path, sizeof address.sun_path, "%s", socket_path);
    if (setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout) == 0 &&
        setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout) == 0 &&
        connect(fd, (const struct sockaddr *)&address, sizeof address) == 0 &&
        send(fd, request, (size_t)size, MSG_NOSIGNAL) == size) {
        file = fdopen(fd, "r");
    }
    if (file == NULL) {
        close(fd);
    }
    return file;
}

void stream_open(struct stream *stream, const char *socket_path, const char *path, int timeout_s)
{
    char line[HEAD_LINE_SIZE];
    int status = 0;

    *stream = (struct stream){.file = send_request(socket_path, path, timeout_s)};
    while (stream->file != NULL && fgets(line, sizeof line, stream->file) != NULL) {
        if (strcmp(line, "\r\n") == 0) {
            stream->status = status;
            return;
        }
        if (strncmp(line, "HTTP/1.1 ", 9) == 0) {
            status = (int)strtol(line + 9, NULL, 10);
        } else if (strncasecmp(line, HISTORY_HEADER, strlen(HISTORY_HEADER)) == 0) {
            const char *value = line + strlen(HISTORY_HEADER);

            snprintf(stream->history, sizeof stream->history, "%.*s", (int)strcspn(value, "\r"),
                     value);
        }
    }
}

void stream_close(struct stream *stream)
{
    if (stream->file != NULL) {
        fclose(stream->file);
    }
    free(stream->line);
}

const char *stream_read_line(struct stream *stream)
{
    ssize_t size = getline(&stream->line, &stream->line_capacity, stream->file);

    if (size <= 0 || stream->line[size - 1] != '\n') {
        return NULL;
    }
    stream->line[size - 1] = '\0';
    return stream->line;
}
