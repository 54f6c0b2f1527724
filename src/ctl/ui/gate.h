/* gate.h - decides which requests of a browser `lbctl ui` passes on. Pure functions.
 *
 * Each user of the machine, and each site in the browser, can send requests to the port. The token
 * tells the user's own from those. Host guards against a name that points to loopback, and Origin
 * against pages on other ports, whose requests carry the cookie, too. */
#ifndef LBSTATE_CTL_UI_GATE_H
#define LBSTATE_CTL_UI_GATE_H

#include "http/http.h"

#define GATE_TOKEN_SIZE 32 /* Hexadecimal digits. */

struct gate {
    const char *remote; /* Its name; NULL for a socket. */
    unsigned port;
    bool keeps_token; /* Later runs have the same token, so the browser may keep its cookie. */
    char token[GATE_TOKEN_SIZE + 1];
};

/* Appends the link that opens the page. */
void gate_write_link(const struct gate *gate, struct buffer *out);

/* True: OUT gets the request for lbstated, which has none of the browser's cookies. False: OUT gets
 * the response for the browser. REQUEST's parameters must be decoded. */
bool gate_pass(const struct gate *gate, const struct http_request *request, struct buffer *out);

/* Appends a whole response with MESSAGE as plain text. */
void gate_write_text(struct buffer *out, unsigned status, const char *message);

#endif
