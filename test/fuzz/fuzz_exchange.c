/* Reads the input as the response of a target to each type of check. A decision must stay when more
 * bytes follow, must come at the end, and its reason must be printable. The input is also the value of
 * the keys whose parsers are ours. */
#include "traffic/probes/exchange.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define CHECK(CONDITION)                                                                           \
    do {                                                                                           \
        if (!(CONDITION)) {                                                                        \
            fprintf(stderr, "%s:%d: %s does not hold\n", __FILE__, __LINE__, #CONDITION);          \
            abort();                                                                               \
        }                                                                                          \
    } while (0)

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static enum probe_decision judge(const struct exchange *exchange, const char *data, size_t size,
                                 const char *end)
{
    struct probe_result result = exchange_judge(exchange, data, size, end);

    CHECK(result.decision != PROBE_VOID);
    CHECK((result.decision == PROBE_FAILED) == (result.text[0] != '\0'));
    CHECK((result.decision == PROBE_FAILED) == (result.cause != CAUSE_NONE));
    CHECK(!probe_cause_has_advice(result.cause));
    for (const char *at = result.text; *at != '\0'; at++) {
        CHECK(*at >= ' ' && *at <= '~');
    }
    return result.decision;
}

static void read_response(enum check_type type, const char *expected, const char *data, size_t size)
{
    const struct check_settings settings = {.type = (uint8_t)type, .texts[CHECK_EXPECT] = expected};
    const struct exchange stream = {&settings, false, 0x1234};
    const struct exchange datagram = {&settings, true, 0x1234};
    enum probe_decision half = judge(&stream, data, size / 2, NULL);
    enum probe_decision whole = judge(&stream, data, size, NULL);
    enum probe_decision closed = judge(&stream, data, size, "Closed");

    CHECK(half == PROBE_PENDING || half == whole);
    CHECK(closed == (whole == PROBE_PENDING ? PROBE_FAILED : whole));
    CHECK(whole != PROBE_PENDING || size < EXCHANGE_RESPONSE_MAX);
    CHECK(judge(&datagram, data, size, NULL) != PROBE_PENDING);
}

static void read_value(const char *value)
{
    uint8_t encoded[CHECK_DNS_NAME_SIZE];
    char name[CHECK_NAME_MAX + 1];
    char bytes[CHECK_BYTES_MAX];
    size_t size;

    CHECK(!check_bytes_decode(value, bytes, &size) || size <= strlen(value));
    CHECK(!check_host_name(value, name) || strpbrk(value, " \r\n") == NULL);
    CHECK(check_dns_name_encode(value, encoded) <= strlen(value) + 2);
    CHECK(!check_statuses_have(value, 199) && !check_statuses_have(value, 600));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const char *text = (const char *)data;
    char *value = strndup(size == 0 ? "" : text, size);

    CHECK(value != NULL);
    read_value(value);
    free(value);
    read_response(CHECK_TCP, "ready", text, size);
    read_response(CHECK_HTTP, NULL, text, size);
    read_response(CHECK_HTTP, "ready", text, size);
    read_response(CHECK_DNS, NULL, text, size);
    read_response(CHECK_DNS, "ready", text, size);
    return 0;
}
