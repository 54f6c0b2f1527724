#include "traffic/probes/exchange.h"

#include "traffic/probes/error_reply.h"

#include <llhttp.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/param.h>

/* Bytes for healthcheck.expect in a failure's text, with quotes, "..." if truncated, and NUL. */
#define EXPECTED_SIZE 34
#define RECEIVED_SIZE 60

/* How long a server gets to close after the probe's result. The wait is short, because a server
 * that takes one connection at a time serves no client meanwhile. */
#define REST_MS      100
#define HTTP_REST_MS 500 /* Replaces REST_MS while the HTTP response is incomplete. */

/* Advice at the end of a failure's text. It fits even after the longest list of HTTP statuses. */
#define TLS_HINT "; for a TLS port set healthcheck.type=https"

#define DNS_HEADER_SIZE 12
#define DNS_IS_RESPONSE 0x80 /* The QR bit, in the third byte of the DNS header. */
#define DNS_RECURSES    0x01

static const struct probe_result pending = {.decision = PROBE_PENDING};
static const struct probe_result passed = {.decision = PROBE_PASSED};

/* The body of an HTTP response, without the sizes of its chunks. */
struct body {
    bool is_complete;
    size_t size;
    char data[EXCHANGE_RESPONSE_MAX];
};

static const char *get_text(const struct exchange *exchange, enum check_text text,
                            const char *fallback)
{
    return exchange->settings->texts[text] != NULL ? exchange->settings->texts[text] : fallback;
}

bool exchange_needs_response(const struct check_settings *settings)
{
    return (settings->type != CHECK_TCP && settings->type != CHECK_UDP) ||
           settings->texts[CHECK_EXPECT] != NULL;
}

static bool write_http(const struct exchange *exchange, const struct probe_target *target,
                       struct buffer *out)
{
    const char *path = get_text(exchange, CHECK_HTTP_PATH, CHECK_PATH_DEFAULT);
    const char *host = get_text(exchange, CHECK_HTTP_HOST, NULL);
    char name[CHECK_NAME_MAX + 1];

    buffer_printf(out, "GET %s HTTP/1.1\r\nHost: ", path);
    if (host != NULL) {
        buffer_append_string(out, host);
    } else {
        ip_format(&target->address, name);
        buffer_printf(out, target->address.family == 6 ? "[%s]:%u" : "%s:%u", name, target->port);
    }
    buffer_append_string(out, "\r\nUser-Agent: lbtrafficd\r\nConnection: close\r\n\r\n");
    return strlen(path) <= CHECK_PATH_MAX && (host == NULL || check_host_name(host, name));
}

/* Appends a DNS query for an A record. An existing name gets NOERROR even if it has no A record. */
static bool write_dns(const struct exchange *exchange, struct buffer *out)
{
    static const uint8_t type_and_class[] = {0, 1, 0, 1};
    const uint8_t header[DNS_HEADER_SIZE] = {
        (uint8_t)(exchange->id >> 8), (uint8_t)exchange->id, DNS_RECURSES, 0, 0, 1};
    uint8_t name[CHECK_DNS_NAME_SIZE];
    size_t name_size = check_dns_name_encode(get_text(exchange, CHECK_DNS_NAME, "."), name);
    const uint16_t size = htons((uint16_t)(sizeof header + name_size + sizeof type_and_class));

    if (!exchange->is_datagram) {
        buffer_append(out, &size, sizeof size);
    }
    buffer_append(out, header, sizeof header);
    buffer_append(out, name, name_size);
    buffer_append(out, type_and_class, sizeof type_and_class);
    return name_size > 0;
}

bool exchange_write_request(const struct exchange *exchange, const struct probe_target *target,
                            struct buffer *out)
{
    char bytes[CHECK_BYTES_MAX];
    size_t size;

    if (!check_bytes_decode(get_text(exchange, CHECK_EXPECT, ""), bytes, &size) ||
        !check_bytes_decode(get_text(exchange, CHECK_SEND, ""), bytes, &size)) {
        return false;
    }
    switch (exchange->settings->type) {
    case CHECK_HTTP:
    case CHECK_HTTPS:
        return write_http(exchange, target, out);
    case CHECK_DNS:
        return write_dns(exchange, out);
    default:
        buffer_append(out, bytes, size);
        return true;
    }
}

/* Writes DATA to OUT in quotes, with the escapes of healthcheck.send. Returns OUT. */
static const char *quote(const char *data, size_t size, char *out, size_t out_size)
{
    size_t at = 1;
    size_t i = 0;

    out[0] = '"';
    for (; i < size; i++) {
        unsigned char c = (unsigned char)data[i];
        char piece[5] = {(char)c};
        size_t piece_size;

        if (c == '\r' || c == '\n' || c == '\\') {
            snprintf(piece, sizeof piece, "\\%c", c == '\r' ? 'r' : c == '\n' ? 'n' : '\\');
        } else if (c < ' ' || c > '~' || c == '"') {
            snprintf(piece, sizeof piece, "\\x%02x", c);
        }
        piece_size = strlen(piece);
        if (at + piece_size + sizeof "\"..." > out_size) {
            break;
        }
        memcpy(out + at, piece, piece_size);
        at += piece_size;
    }
    snprintf(out + at, out_size - at, "\"%s", i < size ? "..." : "");
    return out;
}

__attribute__((format(printf, 2, 3))) static struct probe_result failure(enum probe_cause cause,
                                                                         const char *format, ...)
{
    struct probe_result result = {.decision = PROBE_FAILED, .cause = cause};
    va_list arguments;

    va_start(arguments, format);
    vsnprintf(result.text, sizeof result.text, format, arguments);
    va_end(arguments);
    return result;
}

struct probe_result exchange_refuse(const char *what, const char *data, size_t size)
{
    char received[RECEIVED_SIZE];

    return failure(CAUSE_PROTOCOL, "%s: %s", what, quote(data, size, received, sizeof received));
}

/* Returns the failure for a response DATA without EXPECTED, or PROBE_PENDING if END is NULL. */
static struct probe_result miss(enum probe_cause cause, const char *expected, const char *data,
                                size_t size, const char *end)
{
    char received[RECEIVED_SIZE];

    if (end == NULL) {
        return pending;
    }
    return failure(cause, "%s: expected %s, got %s", end, expected,
                   size == 0 ? "nothing" : quote(data, size, received, sizeof received));
}

static struct probe_result search(const struct exchange *exchange, const char *data, size_t size,
                                  const char *end)
{
    char bytes[CHECK_BYTES_MAX];
    char expected[EXPECTED_SIZE];
    size_t n = 0;

    if (check_bytes_decode(get_text(exchange, CHECK_EXPECT, ""), bytes, &n) &&
        memmem(data, size, bytes, n) != NULL) {
        return passed;
    }
    return miss(size > 0 ? CAUSE_ANSWER : CAUSE_CLOSED, quote(bytes, n, expected, sizeof expected),
                data, size, end);
}

static struct probe_result judge_bytes(const struct exchange *exchange, const char *data,
                                       size_t size, const char *end)
{
    struct probe_result result = search(exchange, data, size, end);

    if (result.decision == PROBE_FAILED && !exchange->is_datagram &&
        error_reply_is_known(data, size)) {
        /* Omit how the connection ended: that varies, and each new text is a write to the store. */
        result = exchange_refuse("Error reply", data, size);
        result.cause = CAUSE_ERROR;
    }
    return result;
}

static int on_body(llhttp_t *parser, const char *data, size_t size)
{
    struct body *body = parser->data;

    memcpy(body->data + body->size, data, size);
    body->size += size;
    return 0;
}

static int on_message_complete(llhttp_t *parser)
{
    ((struct body *)parser->data)->is_complete = true;
    return HPE_PAUSED;
}

/* Returns the size of the HTTP header with its empty line, or 0 if incomplete. CRs are optional. */
static size_t measure_head(const char *data, size_t size)
{
    for (size_t i = 2; i < size; i++) {
        if (data[i] == '\n' && data[i - (data[i - 1] == '\r' ? 2 : 1)] == '\n') {
            return i + 1;
        }
    }
    return 0;
}

/* Parses the HTTP response DATA into BODY. Returns NULL, or a literal that says why DATA is
 * invalid. Each header line is given a CR, which llhttp needs and shell scripts omit. */
static const char *read_body(const char *data, size_t size, struct body *body)
{
    static const llhttp_settings_t callbacks = {.on_body = on_body,
                                                .on_message_complete = on_message_complete};
    size_t head_size = measure_head(data, size);
    llhttp_errno_t status = HPE_OK;
    llhttp_t parser;

    body->is_complete = false;
    body->size = 0;
    llhttp_init(&parser, HTTP_RESPONSE, &callbacks);
    parser.data = body;
    for (size_t at = 0, n; at < head_size && status == HPE_OK; at += n + 1) {
        n = (size_t)((const char *)memchr(data + at, '\n', head_size - at) - (data + at));
        status = llhttp_execute(&parser, data + at, n - (n > 0 && data[at + n - 1] == '\r'));
        status = status != HPE_OK ? status : llhttp_execute(&parser, "\r\n", 2);
    }
    if (status == HPE_OK && head_size > 0) {
        status = llhttp_execute(&parser, data + head_size, size - head_size);
    }
    return status == HPE_OK || body->is_complete ? NULL : llhttp_get_error_reason(&parser);
}

/* Looks for the expected text in the body. DATA begins with the final response, after any 1xx. */
static struct probe_result search_body(const struct exchange *exchange, const char *data,
                                       size_t size, const char *end)
{
    struct body body;
    const char *fault = read_body(data, size, &body);
    struct probe_result result =
        search(exchange, body.data, body.size, body.is_complete ? "Wrong body" : end);

    if (result.decision != PROBE_PASSED && fault != NULL) {
        return failure(CAUSE_PROTOCOL, "Invalid HTTP response: %s", fault);
    }
    if (result.decision == PROBE_FAILED && body.is_complete) {
        result.cause = CAUSE_ANSWER; /* A complete body is an answer, even if it is empty. */
    }
    return result;
}

/* Compares C with a character of the status line's pattern: 0 is any digit, _ a space, CR or LF. */
static bool matches(char pattern, char c)
{
    if (pattern == '0') {
        return c >= '0' && c <= '9';
    }
    return pattern == '_' ? c == ' ' || c == '\r' || c == '\n' : c == pattern;
}

/* Judges an HTTP response. Only a response whose body is checked goes through llhttp, because many
 * health ports are shell scripts that send just a status line, which llhttp would refuse. */
static struct probe_result judge_http(const struct exchange *exchange, const char *data,
                                      size_t size, const char *end)
{
    static const char pattern[] = "HTTP/1.0 000_";
    const char *statuses = get_text(exchange, CHECK_HTTP_STATUS, CHECK_STATUSES_DEFAULT);
    const size_t pattern_size = sizeof pattern - 1;
    const bool is_plain = exchange->settings->type == CHECK_HTTP;
    unsigned status = 0;

    /* A TLS server answers a plain request with an alert, with the status 400, or by closing. */
    if (is_plain && size > 0 && data[0] == TLS_ALERT) {
        return failure(CAUSE_PROTOCOL, "Not HTTP, but a TLS alert" TLS_HINT);
    }
    if (is_plain && size == 0 && end != NULL && strcmp(end, EXCHANGE_TIMED_OUT) != 0) {
        return failure(CAUSE_CLOSED, "%s: expected an HTTP status, got nothing" TLS_HINT, end);
    }
    for (;;) {
        size_t head_size;

        for (size_t i = 0; i < size && i < pattern_size; i++) {
            if (!matches(pattern[i], data[i])) {
                return exchange_refuse("Not HTTP", data, size);
            }
        }
        if (size < pattern_size) {
            return miss(CAUSE_CLOSED, "an HTTP status", data, size, end);
        }
        if (data[pattern_size - 4] != '1') {
            break;
        }
        head_size = measure_head(data, size); /* Skips a 1xx response. */
        if (head_size == 0) {
            return miss(CAUSE_CLOSED, "a final HTTP status", data, size, end);
        }
        size -= head_size;
        data += head_size;
    }
    for (size_t i = pattern_size - 4; i < pattern_size - 1; i++) {
        status = status * 10 + (unsigned)(data[i] - '0');
    }
    if (!check_statuses_have(statuses, status)) {
        return failure(CAUSE_ANSWER, "HTTP status %03u instead of %s%s", status, statuses,
                       is_plain && status == 400 ? TLS_HINT : "");
    }
    return exchange->settings->texts[CHECK_EXPECT] == NULL ? passed
                                                           : search_body(exchange, data, size, end);
}

static unsigned read_u16(const char *data)
{
    return (unsigned)(unsigned char)data[0] << 8 | (unsigned char)data[1];
}

static struct probe_result judge_dns(const struct exchange *exchange, const char *data, size_t size,
                                     const char *end)
{
    static const char *const codes[16] = {
        "NOERROR", "FORMERR", "SERVFAIL", "NXDOMAIN", "NOTIMP", "REFUSED", "6",  "7",
        "8",       "NOTAUTH", "10",       "11",       "12",     "13",      "14", "15"};
    const size_t prefix_size = exchange->is_datagram ? 0 : 2;
    const char *name = get_text(exchange, CHECK_DNS_NAME, ".");
    char quoted[RECEIVED_SIZE];
    const char *message;
    size_t message_size;

    if (size < prefix_size + DNS_HEADER_SIZE) {
        return miss(CAUSE_CLOSED, "a DNS response", data, size, end);
    }
    message = data + prefix_size;
    message_size = exchange->is_datagram ? size : read_u16(data);
    if (message_size < DNS_HEADER_SIZE || read_u16(message) != exchange->id ||
        (message[2] & DNS_IS_RESPONSE) == 0) {
        return exchange_refuse("Not the response to the DNS query", data, size);
    }
    if ((message[3] & 15) != 0) {
        return failure(CAUSE_ANSWER, "DNS status %s instead of NOERROR for %s",
                       codes[message[3] & 15], quote(name, strlen(name), quoted, sizeof quoted));
    }
    size -= prefix_size;
    return search(exchange, message, MIN(size, message_size),
                  size >= message_size ? "Wrong response" : end);
}

uint32_t exchange_rest_ms(const struct exchange *exchange, const char *data, size_t size)
{
    struct body body;

    if ((exchange->settings->type != CHECK_HTTP && exchange->settings->type != CHECK_HTTPS) ||
        size == 0) {
        return REST_MS;
    }
    return read_body(data, MIN(size, EXCHANGE_RESPONSE_MAX), &body) != NULL || body.is_complete
               ? REST_MS
               : HTTP_REST_MS;
}

struct probe_result exchange_judge(const struct exchange *exchange, const char *data, size_t size,
                                   const char *end)
{
    data = size == 0 ? "" : data;
    if (end == NULL && exchange->is_datagram) {
        end = "Wrong response";
    } else if (size >= EXCHANGE_RESPONSE_MAX) {
        end = "Gave up after 16 KiB";
    }
    size = MIN(size, EXCHANGE_RESPONSE_MAX);
    switch (exchange->settings->type) {
    case CHECK_HTTP:
    case CHECK_HTTPS:
        return judge_http(exchange, data, size, end);
    case CHECK_DNS:
        return judge_dns(exchange, data, size, end);
    default:
        return judge_bytes(exchange, data, size, end);
    }
}
