/* exchange.h - what a probe sends, and what the response means. Pure functions. */
#ifndef LBSTATE_TRAFFIC_EXCHANGE_H
#define LBSTATE_TRAFFIC_EXCHANGE_H

#include "base/buffer.h"
#include "traffic/net/probe_target.h"
#include "traffic/probes/probe_rules.h"

#define EXCHANGE_RESPONSE_MAX 16384 /* Bytes. A decision must follow from these. */

#define EXCHANGE_TIMED_OUT "Timed out" /* An END that the server hasn't caused. */

/* The first byte of a server's first TLS record. */
#define TLS_ALERT     21
#define TLS_HANDSHAKE 22

struct exchange {
    const struct check_settings *settings; /* After check_settings_resolve(). */
    bool is_datagram;
    uint16_t id; /* Of a DNS query. */
};

/* True: a target must send something to pass. */
bool exchange_needs_response(const struct check_settings *settings);

/* Appends the request, which may be empty. False: a text is invalid, as only SQL can store it. */
bool exchange_write_request(const struct exchange *exchange, const struct probe_target *target,
                            struct buffer *out);

/* Judges all that has come so far, or one datagram. END is NULL while more may follow, and otherwise
 * says why nothing does, as "Timed out". With an END, a datagram or EXCHANGE_RESPONSE_MAX bytes the
 * result isn't PROBE_PENDING. A failure without an answer has CAUSE_CLOSED, whatever END says. */
struct probe_result exchange_judge(const struct exchange *exchange, const char *data, size_t size,
                                   const char *end);

/* DATA has got its result. Returns how long the server gets to send the rest and to close. */
uint32_t exchange_rest_ms(const struct exchange *exchange, const char *data, size_t size);

/* Returns a failure with the text `WHAT: "DATA"`. DATA is escaped and truncated. */
struct probe_result exchange_refuse(const char *what, const char *data, size_t size);

#endif
