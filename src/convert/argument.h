/* argument.h - parses the arguments of statements. An invalid one gives its statement D the verdict
 * CONVERT_ERROR, and the result is a harmless value, so that the caller can go on. */
#ifndef LBSTATE_CONVERT_ARGUMENT_H
#define LBSTATE_CONVERT_ARGUMENT_H

#include "convert/directive.h"
#include "rules/ip.h"

/* Says that WORD isn't the EXPECTED thing, such as "a port". */
void argument_refuse(struct conversion *c, struct directive *d, const char *word,
                     const char *expected);

/* These parse the first argument, and return FALLBACK if D is NULL. Times have the units of D's
 * dialect, and are rounded up. */
unsigned argument_number(struct conversion *c, struct directive *d, unsigned fallback);
unsigned argument_seconds(struct conversion *c, struct directive *d, unsigned fallback);

uint64_t argument_time_ms(struct conversion *c, struct directive *d, const char *word);

/* Returns 0 for "" and "0". */
uint16_t argument_port(struct conversion *c, struct directive *d, const char *word);

/* True: keepalived's switch D is there, and isn't set to off. */
bool argument_is_on(const struct directive *d);

/* An address of HAProxy. */
struct host_and_port {
    const char *host; /* "0.0.0.0" or "::" for a wildcard. NULL: it is no address of TCP. */
    const char *port; /* Unparsed; may be "". */
};
struct host_and_port argument_endpoint(struct conversion *c, const char *word);

/* Returns the addresses of HOST, which is a name or an address, with commas. --host goes first, and
 * may give none. */
const char *argument_addresses(struct conversion *c, struct directive *d, const char *host);

/* Append bytes with the escapes of healthcheck.send. False: DIGITS aren't hexadecimal. */
void argument_escape(struct buffer *out, const char *text);
bool argument_escape_hex(struct buffer *out, const char *digits);

/* True: the regular expression PATTERN matches only its own text. */
bool argument_is_literal(const char *pattern);

/* Set a config key in MAP, if the key's rule accepts the value that D has given. */
void argument_set(struct conversion *c, struct directive *d, struct string_map *map,
                  const char *key, const char *value);
void argument_set_number(struct conversion *c, struct directive *d, struct string_map *map,
                         const char *key, unsigned value);

#endif
