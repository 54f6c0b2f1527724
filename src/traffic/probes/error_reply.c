#include "traffic/probes/error_reply.h"

#include <string.h>

static bool begins_with(const char *data, size_t size, const char *prefix)
{
    return size >= strlen(prefix) && memcmp(data, prefix, strlen(prefix)) == 0;
}

/* True: LINE is an error that only a Redis replica sends. It shows the server's role, so it doesn't
 * count as an error reply. */
static bool is_of_redis_replica(const char *line, size_t size)
{
    return begins_with(line, size, "-READONLY") || begins_with(line, size, "-MOVED") ||
           begins_with(line, size, "-MASTERDOWN");
}

/* True: DATA has a Redis error, and no other replies than "+OK" or "+PONG". Any other reply may say
 * that the server is a replica, so the caller must compare it with healthcheck.expect instead. */
static bool is_redis_error(const char *data, size_t size)
{
    bool has_error = false;

    while (size > 0) {
        const char *end = memchr(data, '\n', size);
        const size_t line_size = end == NULL ? size : (size_t)(end - data) + 1;

        if (line_size > 1 && data[0] == '-' && data[1] >= 'A' && data[1] <= 'Z' &&
            !is_of_redis_replica(data, line_size)) {
            has_error = true;
        } else if (!begins_with(data, line_size, "+OK") && !begins_with(data, line_size, "+PONG")) {
            return false;
        }
        data += line_size;
        size -= line_size;
    }
    return has_error;
}

/* MySQL's "too many connections": 3 bytes of length, the packet number 0, and the error 1040. */
static bool is_full_mysql(const char *data, size_t size)
{
    return size >= 7 && memcmp(data + 3, "\x00\xff\x10\x04", 4) == 0;
}

/* A full PostgreSQL server sends an ErrorResponse with the SQLSTATE too_many_connections. */
static bool is_full_postgresql(const char *data, size_t size)
{
    static const char field[] = "\0C53300";

    return memmem(data, size, field, sizeof field) != NULL;
}

static bool is_unavailable_ftp_or_smtp(const char *data, size_t size)
{
    return begins_with(data, size, "421 ") || begins_with(data, size, "421-");
}

bool error_reply_is_known(const char *data, size_t size)
{
    return is_redis_error(data, size) || is_full_mysql(data, size) ||
           is_full_postgresql(data, size) || is_unavailable_ftp_or_smtp(data, size);
}
