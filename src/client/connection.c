#include "client/connection.h"

#include "base/clock.h"
#include "client/call.h"
#include "client/fail.h"
#include "client/remote.h"

#include <poll.h>
#include <stdlib.h>

struct client_connection {
    struct lbstate_client *client;
    CURL *easy;
    curl_socket_t fd;
    size_t member;     /* Of a remote. */
    const char *place; /* The socket, or the address of the member. */
    uint64_t opened_us;
    bool has_answered;
};

static bool set_options(CURL *easy, const struct transfer_settings *settings, size_t member)
{
    struct remote *remote = settings->remote;
    const bool has_choice = remote != NULL && remote->n_addresses > 1;
    const long timeout_ms = (long)(has_choice ? remote->patience_ms : settings->timeout_ms);
    bool ok = true;

    if (remote != NULL) {
        ok = remote_set_options(remote, member, easy);
    } else {
        ok = ok && curl_easy_setopt(easy, CURLOPT_URL, "http://unix.socket") == CURLE_OK;
        ok = ok && curl_easy_setopt(easy, CURLOPT_UNIX_SOCKET_PATH, settings->socket) == CURLE_OK;
    }
    ok = ok && curl_easy_setopt(easy, CURLOPT_PROXY, "") == CURLE_OK;
    ok = ok && curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L) == CURLE_OK;
    ok = ok && curl_easy_setopt(easy, CURLOPT_CONNECT_ONLY, 1L) == CURLE_OK;
    return ok && curl_easy_setopt(easy, CURLOPT_CONNECTTIMEOUT_MS, timeout_ms) == CURLE_OK;
}

/* Connects to the client's socket, or to its member in use. */
static CURLcode attempt(struct client_connection *connection)
{
    struct lbstate_client *client = connection->client;
    CURLcode result;

    curl_easy_cleanup(connection->easy);
    connection->easy = curl_easy_init();
    connection->member = client_member(client);
    connection->place = lbstate_socket(client);
    if (connection->easy == NULL ||
        !set_options(connection->easy, client_settings(client), connection->member)) {
        return CURLE_OUT_OF_MEMORY;
    }
    result = curl_easy_perform(connection->easy);
    return result != CURLE_OK
               ? result
               : curl_easy_getinfo(connection->easy, CURLINFO_ACTIVESOCKET, &connection->fd);
}

int client_connection_open(struct lbstate_client *client, struct client_connection **ret_connection,
                           struct lbstate_error *error)
{
    const struct remote *remote = client_settings(client)->remote;
    const size_t n_places = remote != NULL ? remote->n_addresses : 1;
    struct client_connection *connection = calloc(1, sizeof *connection);
    CURLcode result = CURLE_COULDNT_CONNECT;
    int rv;

    if (connection == NULL) {
        return client_no_memory(error);
    }
    connection->client = client;
    for (size_t i = 0; i < n_places; i++) {
        result = attempt(connection);
        if (result == CURLE_OK) {
            connection->opened_us = clock_monotonic_us();
            *ret_connection = connection;
            return LBSTATE_OK;
        }
        client_connection_avoid_member(connection);
    }
    rv = client_fail(error, LBSTATE_UNREACHABLE, "Can't reach lbstated on %s%s: %s",
                     n_places > 1 ? "any member; the last was " : "", connection->place,
                     result == CURLE_PEER_FAILED_VERIFICATION ? REMOTE_OTHER_CERTIFICATE
                         ". After changing the pin, start lbctl ui again"
                                                              : curl_easy_strerror(result));
    client_connection_close(connection);
    return rv;
}

void client_connection_avoid_member(const struct client_connection *connection)
{
    const struct remote *remote = client_settings(connection->client)->remote;

    if (remote != NULL && client_member(connection->client) == connection->member) {
        client_prefer_member(connection->client,
                             remote->addresses[(connection->member + 1) % remote->n_addresses]);
    }
}

void client_connection_close(struct client_connection *connection)
{
    const struct remote *remote;

    if (connection == NULL) {
        return;
    }
    /* A member whose loop hangs still shakes hands, because another thread does that. */
    remote = client_settings(connection->client)->remote;
    if (remote != NULL && connection->opened_us != 0 && !connection->has_answered &&
        clock_monotonic_us() - connection->opened_us >= remote->patience_ms * UINT64_C(1000)) {
        client_connection_avoid_member(connection);
    }
    curl_easy_cleanup(connection->easy);
    free(connection);
}

int client_connection_fd(const struct client_connection *connection)
{
    return connection->fd;
}

static int closed(const struct client_connection *connection, struct lbstate_error *error)
{
    if (!connection->has_answered) {
        client_connection_avoid_member(connection);
    }
    return client_fail(error, LBSTATE_UNREACHABLE, "lbstated on %s closed the connection",
                       connection->place);
}

int client_connection_send(struct client_connection *connection, const char *bytes, size_t size,
                           struct lbstate_error *error)
{
    const uint64_t deadline_ms =
        clock_monotonic_us() / 1000 + client_settings(connection->client)->timeout_ms;

    while (size > 0) {
        struct pollfd room = {.fd = connection->fd, .events = POLLOUT};
        size_t sent = 0;
        CURLcode result = curl_easy_send(connection->easy, bytes, size, &sent);
        uint64_t now_ms = clock_monotonic_us() / 1000;

        if (result == CURLE_OK) {
            bytes += sent;
            size -= sent;
        } else if (result != CURLE_AGAIN) {
            return closed(connection, error);
        } else if (now_ms >= deadline_ms || poll(&room, 1, (int)(deadline_ms - now_ms)) == 0) {
            return client_fail(error, LBSTATE_TIMEOUT, "lbstated on %s didn't answer in time",
                               connection->place);
        }
    }
    return LBSTATE_OK;
}

int client_connection_receive(struct client_connection *connection, char *bytes, size_t size,
                              size_t *ret_size, struct lbstate_error *error)
{
    size_t received = 0;
    CURLcode result = curl_easy_recv(connection->easy, bytes, size, &received);

    if (result != CURLE_AGAIN && (result != CURLE_OK || received == 0)) {
        return closed(connection, error);
    }
    connection->has_answered |= result == CURLE_OK;
    *ret_size = result == CURLE_OK ? received : 0;
    return LBSTATE_OK;
}
