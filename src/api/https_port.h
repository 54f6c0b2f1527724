/* https_port.h - this member's port for clients: a tunnel and an HTTP server of their own, so that
 * their limits don't concern members or local clients. All functions run on the loop. */
#ifndef LBSTATE_API_HTTPS_PORT_H
#define LBSTATE_API_HTTPS_PORT_H

#include "api/api.h"
#include "tunnel/client_address.h"

#define HTTPS_CONNECTIONS_MAX 1024 /* For requests. Watches and WebSockets have their own limits. */
#define HTTPS_LINKS_MAX       4096 /* All connections. */
#define HTTPS_MEMORY_MAX      (64 * 1024 * 1024) /* Bytes of requests and answers. */

/* Valid when zeroed, with API and HANDLER set. It has no thread until it first listens. */
struct https_port {
    struct api *api;
    http_handler handler;              /* Gets API as its data. */
    char address[CLIENT_ADDRESS_SIZE]; /* Read-only: where it listens; "": nowhere. */

    /* Private. */
    struct tunnel *tunnel;
    struct endpoint *endpoint;
    struct http_server *server;
    struct resolver *resolver;
    char name[CLIENT_ADDRESS_SIZE]; /* That is being looked up; "": none. */
    uint64_t look_up;
};

/* Shows CERTIFICATE in new handshakes, and takes a reference. Must be called before
 * https_port_listen(). ERROR_IO, ERROR_NO_MEMORY. */
MUST_CHECK int https_port_set_certificate(struct https_port *port, struct certificate *certificate,
                                          struct error *error);

/* Listens on ADDRESS instead of the previous address; connections stay. Never blocks. After an error
 * the port doesn't listen. ERROR_BUSY: a name is being looked up, so call again. Errors of
 * tunnel_listen(). */
MUST_CHECK int https_port_listen(struct https_port *port, const char *address, struct error *error);

/* Another socket can have the address when this function returns. Connections stay. */
void https_port_unlisten(struct https_port *port);

/* As http_server_usage(), which doesn't have watches and WebSockets. */
struct http_usage https_port_usage(const struct https_port *port, const char *fingerprint);

/* Closes the connections of the certificate with FINGERPRINT; NULL: of all clients. If one of them
 * waits for an answer, they read no further request, and end within GRACE_MS. */
void https_port_close_client(struct https_port *port, const char *fingerprint, unsigned grace_ms);

void https_port_get_metrics(const struct https_port *port, struct tunnel_metrics *ret_metrics);

/* Stops listening, and stops the server as http_server_stop() does. STOPPED may be called before
 * this function returns. Watches and WebSockets go on until https_port_close(). */
void https_port_stop(struct https_port *port, unsigned drain_ms, void (*stopped)(void *data),
                     void *data);

/* Closes all connections, and ends the thread. The port must have stopped. */
void https_port_close(struct https_port *port);

#endif
