/* clients.c - what only a tunnel for clients does: names a client by its certificate, and closes the
 * links of a certificate. */
#include "tunnel/internal.h"

#include <openssl/err.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* An order of tunnel_close_clients(). */
struct closing {
    struct queue queue;
    char fingerprint[PIN_TEXT_SIZE]; /* "": all clients. */
    unsigned grace_ms;
};

bool clients_identify(struct link *link, unsigned char **ret_der)
{
    /* The first certificate, whose key has signed the handshake. Others that the client has sent
     * prove nothing. */
    X509 *x509 = SSL_get0_peer_certificate(link->ssl);
    unsigned char *der = NULL;
    int size = 0;

    if (x509 != NULL && certificate_x509_fingerprint(x509, link->peer.fingerprint)) {
        size = i2d_X509(x509, &der);
    }
    if (x509 != NULL && size <= 0) {
        ERR_clear_error();
        return false;
    }
    link->peer.is_client = true;
    link->peer.certificate = der;
    link->peer.certificate_size = (size_t)size;
    *ret_der = der;
    return true;
}

void clients_drop_handshake(struct tunnel *tunnel)
{
    for (struct queue *entry = tunnel->links.next; entry != &tunnel->links; entry = entry->next) {
        struct link *link = queue_object(entry, struct link, queue);

        if (link->state != LINK_OPEN) {
            link_fail(link, ERROR_UNAVAILABLE, "Too many unfinished handshakes");
            return;
        }
    }
}

static void close_each(struct link *link, const void *arg)
{
    const struct closing *closing = arg;

    if (closing->fingerprint[0] != '\0' &&
        strcmp(closing->fingerprint, link->peer.fingerprint) != 0) {
        return;
    }
    if (link->state == LINK_OPEN) {
        /* The server reads the end of the stream. What it has written is still sent. */
        link->in.start = link->in.end;
        link->in.ended = true;
        flow_pump(link);
    }
    if (link->state != LINK_OPEN || closing->grace_ms == 0) {
        link_close(link);
    } else if (!link->is_closing) {
        link->is_closing = true;
        link_set_deadline(link, closing->grace_ms);
    }
}

void clients_close_all(struct tunnel *tunnel)
{
    link_for_each(tunnel, close_each, &(struct closing){.grace_ms = 0});
}

void clients_close_ordered(struct tunnel *tunnel)
{
    struct queue closings;
    struct queue *entry;

    queue_init(&closings);
    pthread_mutex_lock(&tunnel->lock);
    queue_move(&closings, &tunnel->closings);
    pthread_mutex_unlock(&tunnel->lock);
    while ((entry = queue_pop(&closings)) != NULL) {
        struct closing *closing = queue_object(entry, struct closing, queue);

        link_for_each(tunnel, close_each, closing);
        free(closing);
    }
    if (atomic_exchange(&tunnel->closes_all, false)) {
        clients_close_all(tunnel);
    }
}

void tunnel_close_clients(struct tunnel *tunnel, const char *fingerprint, unsigned grace_ms)
{
    struct closing *closing = malloc(sizeof *closing);

    if (closing == NULL) {
        /* The other clients can connect again. */
        atomic_store(&tunnel->closes_all, true);
    } else {
        snprintf(closing->fingerprint, sizeof closing->fingerprint, "%s",
                 fingerprint == NULL ? "" : fingerprint);
        closing->grace_ms = grace_ms;
        pthread_mutex_lock(&tunnel->lock);
        queue_push(&tunnel->closings, &closing->queue);
        pthread_mutex_unlock(&tunnel->lock);
    }
    uv_async_send(&tunnel->wake);
}
