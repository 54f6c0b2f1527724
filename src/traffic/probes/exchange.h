/* exchange.h - what a probe sends, and what the response means. Pure functions. */
#ifndef LBSTATE_TRAFFIC_EXCHANGE_H
#define LBSTATE_TRAFFIC_EXCHANGE_H

#include "base/buffer.h"
#include "traffic/model/catalog/probe_rules.h"
#include "traffic/net/probe_target.h"

#define EXCHANGE_RESPONSE_MAX 16384 /* Bytes of a response that are read and judged. */

#define EXCHANGE_TIMED_OUT "Timed out" /* The argument END of exchange_judge() after a timeout. */

/* The first byte of a server's first TLS record. */
#define TLS_ALERT     21
#define TLS_HANDSHAKE 22

struct exchange {
    const struct check_settings *settings; /* Must have gone through check_settings_resolve(). */
    bool is_datagram;
    uint16_t id; /* Of a DNS query. */
};

/* True: with SETTINGS, a target must send a response to pass. */
bool exchange_needs_response(const struct check_settings *settings);

/* Appends the check's request, which may be empty, to OUT. False: a text of the settings is
 * invalid, which only an edit of the database by SQL can cause. */
bool exchange_write_request(const struct exchange *exchange, const struct probe_target *target,
                            struct buffer *out);

/* Judges DATA: the response so far, or one datagram. END is NULL while more may follow, and else
 * says why the response ended, such as "Timed out". The result is final if END is set, DATA is a
 * datagram, or SIZE is EXCHANGE_RESPONSE_MAX. A failure without any answer has CAUSE_CLOSED. */
struct probe_result exchange_judge(const struct exchange *exchange, const char *data, size_t size,
                                   const char *end);

/* Returns how long the server gets to finish its response DATA and to close, after the result. */
uint32_t exchange_rest_ms(const struct exchange *exchange, const char *data, size_t size);

/* Returns a failure with the text `WHAT: "DATA"`. DATA is escaped and truncated. */
struct probe_result exchange_refuse(const char *what, const char *data, size_t size);

#endif
