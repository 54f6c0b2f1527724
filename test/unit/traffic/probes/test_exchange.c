/* The requests of health checks, and the decisions on responses. */
#include "test/lib/cmocka_all.h"
#include "traffic/probes/error_reply.h"
#include "traffic/probes/exchange.h"

#define BYTES(TEXT) TEXT, sizeof(TEXT) - 1
#define PENDING     NULL
#define PASSED      ""

#define OK       "HTTP/1.1 200 OK\r\n"
#define QUESTION "\0\1\0\0\0\0\0\0\3www\7example\0\0\1\0\1"

static void expect_request(const struct check_settings *settings, bool is_datagram,
                           const char *expected, size_t size)
{
    const struct exchange exchange = {settings, is_datagram, 0x4142};
    struct probe_target target = {.port = 8008};
    struct buffer request = {0};

    assert_true(ip_parse("192.0.2.4", &target.address));
    assert_true(exchange_write_request(&exchange, &target, &request));
    assert_int_equal(request.size, size);
    assert_memory_equal(request.data, expected, size);
    buffer_close(&request);
}

static void requests(void **state)
{
    struct check_settings settings = {.type = CHECK_HTTPS};

    (void)state;
    expect_request(&settings, false,
                   BYTES("GET / HTTP/1.1\r\nHost: 192.0.2.4:8008\r\nUser-Agent: lbtrafficd\r\n"
                         "Connection: close\r\n\r\n"));
    settings.texts[CHECK_HTTP_HOST] = "api.example:8443";
    settings.texts[CHECK_HTTP_PATH] = "/readyz";
    expect_request(&settings, false,
                   BYTES("GET /readyz HTTP/1.1\r\nHost: api.example:8443\r\n"
                         "User-Agent: lbtrafficd\r\nConnection: close\r\n\r\n"));
    settings =
        (struct check_settings){.type = CHECK_TCP, .texts[CHECK_SEND] = "a\\x00\\xFf0\\\\n\\r\\n"};
    expect_request(&settings, false, BYTES("a\0\3770\\n\r\n"));
    settings = (struct check_settings){.type = CHECK_DNS};
    expect_request(&settings, true, BYTES("AB\1\0\0\1\0\0\0\0\0\0\0\0\1\0\1"));
    settings.texts[CHECK_DNS_NAME] = "www.example.";
    expect_request(&settings, true, BYTES("AB\1\0" QUESTION));
    expect_request(&settings, false, BYTES("\0\035AB\1\0" QUESTION));
}

static void invalid_texts_make_no_request(void **state)
{
    static const struct check_settings invalid[] = {
        {.type = CHECK_HTTP, .texts[CHECK_HTTP_HOST] = "a\r\nX: y"},
        {.type = CHECK_TCP, .texts[CHECK_SEND] = "\\"},
        {.type = CHECK_TCP, .texts[CHECK_EXPECT] = "\\q"},
        {.type = CHECK_DNS, .texts[CHECK_DNS_NAME] = "a..b"},
    };
    struct buffer request = {0};

    (void)state;
    for (size_t i = 0; i < sizeof invalid / sizeof *invalid; i++) {
        assert_false(exchange_write_request(&(struct exchange){.settings = &invalid[i]},
                                            &(struct probe_target){.address.family = 4}, &request));
    }
    buffer_close(&request);
}

static void expect_reason(const struct check_settings *settings, bool is_datagram, const char *data,
                          size_t size, const char *end, const char *reason)
{
    struct probe_result result =
        exchange_judge(&(struct exchange){settings, is_datagram, 0x4142}, data, size, end);

    assert_string_equal(result.text, reason == PENDING ? "" : reason);
    assert_int_equal(result.decision, reason == PENDING ? PROBE_PENDING
                                      : *reason == '\0' ? PROBE_PASSED
                                                        : PROBE_FAILED);
}

static void expected_bytes(void **state)
{
    const struct check_settings s = {.type = CHECK_TCP, .texts[CHECK_EXPECT] = "+\\x00K\\r\\n"};
    char many[EXCHANGE_RESPONSE_MAX + 1];

    (void)state;
    expect_reason(&s, false, BYTES("x+\0K\r"), NULL, PENDING);
    expect_reason(&s, false, BYTES("x+\0K\r\ny"), NULL, PASSED);
    expect_reason(&s, false, NULL, 0, "Timed out",
                  "Timed out: expected \"+\\x00K\\r\\n\", got nothing");
    expect_reason(&s, false, BYTES("\033[2J\"\\\377\n"), "Closed",
                  "Closed: expected \"+\\x00K\\r\\n\", got \"\\x1b[2J\\x22\\\\\\xff\\n\"");
    expect_reason(&s, true, BYTES("no"), NULL,
                  "Wrong response: expected \"+\\x00K\\r\\n\", got \"no\"");

    memset(many, 0, sizeof many);
    expect_reason(&s, false, many, EXCHANGE_RESPONSE_MAX - 1, NULL, PENDING);
    memcpy(many + EXCHANGE_RESPONSE_MAX - 4, "+\0K\r\n", 5);
    expect_reason(&s, false, many + 1, EXCHANGE_RESPONSE_MAX, NULL, PASSED);
    expect_reason(
        &s, false, many, sizeof many, NULL,
        "Gave up after 16 KiB: expected \"+\\x00K\\r\\n\", got \"\\x00\\x00\\x00\\x00\\x00"
        "\\x00\\x00\\x00\\x00\\x00\\x00\\x00\\x00\"...");
}

static void http_statuses(void **state)
{
    const struct check_settings s = {.type = CHECK_HTTP,
                                     .texts[CHECK_HTTP_STATUS] = "204, 401-403"};

    (void)state;
    expect_reason(&s, false, BYTES("HTTP/1.1 204\n"), NULL, PASSED);
    expect_reason(&s, false, BYTES("HTTP/1.1 100 \r\n\r\nHTTP/1.0 403 No"), NULL, PASSED);
    expect_reason(&s, false, BYTES(OK), NULL, "HTTP status 200 instead of 204, 401-403");
    expect_reason(&s, false, BYTES("HTTP/1.1 20"), "Closed",
                  "Closed: expected an HTTP status, got \"HTTP/1.1 20\"");
}

static void http_bodies(void **state)
{
    const struct check_settings s = {.type = CHECK_HTTP, .texts[CHECK_EXPECT] = "OK"};

    (void)state;
    expect_reason(&s, false, BYTES(OK "Content-Length: 4\r\n\r\nbus"), NULL, PENDING);
    expect_reason(&s, false, BYTES(OK "Content-Length: 4\r\n\r\nbusyOK"), NULL,
                  "Wrong body: expected \"OK\", got \"busy\"");
    expect_reason(&s, false, BYTES(OK "Transfer-Encoding: chunked\r\n\r\n1\r\nO\r\n1\r\nK"), NULL,
                  PASSED);
    expect_reason(&s, false, BYTES("HTTP/1.1 103 \r\n\r\n" OK "\r\nall OK"), NULL, PASSED);
    expect_reason(&s, false, BYTES(OK "\r\nno"), "Closed", "Closed: expected \"OK\", got \"no\"");
    expect_reason(&s, false, BYTES("HTTP/1.1 503 \r\n\r\nOK"), NULL,
                  "HTTP status 503 instead of 200-399");
    expect_reason(&s, false, BYTES(OK "Content-Length: x\r\n\r\nOK"), NULL,
                  "Invalid HTTP response: Invalid character in Content-Length");
}

static void http_lines_need_no_cr(void **state)
{
    const struct check_settings s = {.type = CHECK_HTTP, .texts[CHECK_EXPECT] = "O\\nK"};

    (void)state;
    expect_reason(&s, false, BYTES("HTTP/1.1 200 OK\nContent-Type: a\n\nO\nK"), NULL, PASSED);
    expect_reason(&s, false, BYTES("HTTP/1.1 100\n\nHTTP/1.1 200\n\r\nO\nK"), NULL, PASSED);
    expect_reason(&s, false, BYTES("HTTP/1.1 200 O\nK: 1\n"), NULL, PENDING);
    expect_reason(&s, false, BYTES("HTTP/1.1 200 OK\nContent-Length: 2\n\nO\nK"), NULL,
                  "Wrong body: expected \"O\\nK\", got \"O\\n\"");
}

static void plain_http_at_a_tls_port_suggests_https(void **state)
{
    struct check_settings s = {.type = CHECK_HTTP};

    (void)state;
    expect_reason(&s, false, BYTES("HTTP/1.1 400 "), NULL,
                  "HTTP status 400 instead of 200-399; for a TLS port set healthcheck.type=https");
    expect_reason(&s, false, BYTES("\25\3\1\0\2\2F"), NULL,
                  "Not HTTP, but a TLS alert; for a TLS port set healthcheck.type=https");
    s.type = CHECK_HTTPS;
    expect_reason(&s, false, BYTES("HTTP/1.1 400 "), NULL, "HTTP status 400 instead of 200-399");
    expect_reason(&s, false, NULL, 0, "Closed", "Closed: expected an HTTP status, got nothing");
}

static void only_an_unfinished_page_gets_more_time(void **state)
{
    const struct exchange http = {&(struct check_settings){.type = CHECK_HTTP}, false, 0};
    const struct exchange tcp = {&(struct check_settings){.type = CHECK_TCP}, false, 0};

    (void)state;
    assert_int_equal(exchange_rest_ms(&http, BYTES(OK)), 500);
    assert_int_equal(exchange_rest_ms(&http, BYTES(OK "Content-Length: 2\r\n\r\n{")), 500);
    assert_int_equal(exchange_rest_ms(&http, BYTES(OK "Content-Length: 2\r\n\r\n{}")), 100);
    assert_int_equal(exchange_rest_ms(&tcp, BYTES(OK)), 100);
}

static void dns_responses(void **state)
{
    struct check_settings s = {.type = CHECK_DNS, .texts[CHECK_DNS_NAME] = "www.example"};

    (void)state;
    expect_reason(&s, true, BYTES("AB\201\200" QUESTION), NULL, PASSED);
    expect_reason(&s, false, BYTES("\0\035AB\201\200" QUESTION), NULL, PASSED);
    expect_reason(&s, false, BYTES("\0\035AB\201\200"), NULL, PENDING);
    expect_reason(&s, true, BYTES("AB\201\202" QUESTION), NULL,
                  "DNS status SERVFAIL instead of NOERROR for \"www.example\"");
    expect_reason(&s, true, BYTES("AB"), NULL,
                  "Wrong response: expected a DNS response, got \"AB\"");
    expect_reason(&s, true, BYTES("AB an echo of the query"), NULL,
                  "Not the response to the DNS query: \"AB an echo of the query\"");
    expect_reason(&s, true, BYTES("AC\201\200of another"), NULL,
                  "Not the response to the DNS query: \"AC\\x81\\x80of another\"");

    s.texts[CHECK_EXPECT] = "\\xc0\\x00\\x02\\x07";
    expect_reason(&s, true, BYTES("AB\201\200" QUESTION "\300\0\2\7"), NULL, PASSED);
    expect_reason(&s, false, BYTES("\0\041AB\201\200" QUESTION), NULL, PENDING);
    expect_reason(
        &s, false, BYTES("\0\014AB\201\20012345678\300\0\2\7"), NULL,
        "Wrong response: expected \"\\xc0\\x00\\x02\\x07\", got \"AB\\x81\\x8012345678\"");
}

static void only_an_answer_can_tell_a_role(void **state)
{
    static const struct {
        enum check_type type;
        enum probe_cause cause;
        const char *response;
    } cases[] = {
        {CHECK_TCP, CAUSE_ANSWER, "role:slave"},
        {CHECK_TCP, CAUSE_CLOSED, ""},
        {CHECK_TCP, CAUSE_ERROR, "-ERR max number of clients reached\r\n"},
        {CHECK_TCP, CAUSE_ERROR, "+OK\r\n-NOPERM no INFO\r\n+OK\r\n"},
        {CHECK_TCP, CAUSE_ERROR, "421 Too many users\r\n"},
        {CHECK_TCP, CAUSE_ANSWER, "-ERR no password is set\r\n$10\r\nrole:slave\r\n"},
        {CHECK_TCP, CAUSE_ANSWER, "-READONLY replica\r\n+OK\r\n"},
        {CHECK_TCP, CAUSE_ANSWER, "+OK\r\n"},
        {CHECK_TCP, CAUSE_ANSWER, "-1"},
        {CHECK_HTTP, CAUSE_ANSWER, "HTTP/1.1 503 No\r\n"},
        {CHECK_HTTP, CAUSE_ANSWER, "HTTP/1.1 200 OK\r\n\r\nslave"},
        {CHECK_HTTP, CAUSE_ANSWER, "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n"},
        {CHECK_HTTP, CAUSE_CLOSED, "HTTP/1.1 200 OK\r\nContent-Length: 6\r\n\r\n"},
        {CHECK_HTTP, CAUSE_CLOSED, "HTTP/1."},
        {CHECK_HTTP, CAUSE_PROTOCOL, "SSH-2.0"},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        const struct check_settings s = {.type = (uint8_t)cases[i].type,
                                         .texts[CHECK_EXPECT] = "master"};
        const struct probe_result result =
            exchange_judge(&(struct exchange){.settings = &s}, cases[i].response,
                           strlen(cases[i].response), "Closed");

        assert_int_equal(probe_result_cause(&result), cases[i].cause);
    }
}

static void knows_full_databases(void **state)
{
    static const char mysql[] = "\x17\0\0\0\xff\x10\x04Too many connections";
    static const char blocked[] = "\x12\0\0\0\xff\x69\x04Host is blocked";
    static const char postgresql[] = "E\0\0\0\x13SFATAL\0C53300\0";

    (void)state;
    assert_true(error_reply_is_known(mysql, sizeof mysql - 1));
    assert_false(error_reply_is_known(mysql, 6));
    assert_false(error_reply_is_known(blocked, sizeof blocked - 1));
    assert_true(error_reply_is_known(postgresql, sizeof postgresql));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(requests),
        cmocka_unit_test(invalid_texts_make_no_request),
        cmocka_unit_test(expected_bytes),
        cmocka_unit_test(http_statuses),
        cmocka_unit_test(http_bodies),
        cmocka_unit_test(http_lines_need_no_cr),
        cmocka_unit_test(plain_http_at_a_tls_port_suggests_https),
        cmocka_unit_test(only_an_unfinished_page_gets_more_time),
        cmocka_unit_test(dns_responses),
        cmocka_unit_test(only_an_answer_can_tell_a_role),
        cmocka_unit_test(knows_full_databases),
    };

    return cmocka_run_group_tests_name("traffic exchange", tests, NULL, NULL);
}
