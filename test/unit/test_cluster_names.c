/* Names and addresses of members, join tokens as text, and requests to join. */
#include "base/buffer.h"
#include "cluster/join.h"
#include "cluster/names.h"
#include "test/lib/cmocka_all.h"
#include "test/lib/token_text.h"

#include <openssl/evp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PIN "00112233445566778899aabbccddeeff00112233445566778899aabbccddeeff"

static void test_names(void **state)
{
    static const char *const good[] = {"n1", "a", "lb-3", "Node7", "1a"};
    static const char *const bad[] = {"", "-a", "a-", "12", "a.b", "a b", "ä", "a/b", "a_b"};
    char longest[MEMBER_NAME_MAX + 2];
    struct error error;

    (void)state;
    for (size_t i = 0; i < sizeof good / sizeof good[0]; i++) {
        assert_int_equal(member_name_check(good[i], &error), ERROR_NONE);
    }
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        assert_int_equal(member_name_check(bad[i], &error), ERROR_INVALID);
        assert_non_null(strstr(error.message, "Invalid member name"));
    }
    memset(longest, 'a', sizeof longest);
    longest[MEMBER_NAME_MAX] = '\0';
    assert_int_equal(member_name_check(longest, &error), ERROR_NONE);
    longest[MEMBER_NAME_MAX] = 'a';
    longest[MEMBER_NAME_MAX + 1] = '\0';
    assert_int_equal(member_name_check(longest, &error), ERROR_INVALID);
}

static void test_addresses(void **state)
{
    static const struct {
        const char *text;
        const char *complete; /* NULL: refused. */
    } cases[] = {
        {"10.0.0.1", "10.0.0.1:8443"},
        {"10.0.0.1:7000", "10.0.0.1:7000"},
        {"2001:db8::1", "[2001:db8::1]:8443"},
        {"[2001:0db8:0::1]:7000", "[2001:db8::1]:7000"},
        {"[2001:db8::1]", "[2001:db8::1]:8443"},
        {"n1.example.org", "n1.example.org:8443"},
        {"n1:65535", "n1:65535"},
        {"n1:65536", NULL},
        {"n1:0", NULL},
        {"n1:", NULL},
        {"n1:80x", NULL},
        {"n1:-1", NULL},
        {"0.0.0.0", NULL},
        {"[::]:8443", NULL},
        {"[n1]:80", NULL},
        {"[::1", NULL},
        {"[::1]x", NULL},
        {"", NULL},
        {"a b", NULL},
        {"10.0.0.1/24", NULL},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        char address[MEMBER_ADDRESS_MAX + 1];
        struct error error;
        int code = member_address_complete(cases[i].text, address, &error);

        if (cases[i].complete == NULL) {
            assert_int_equal(code, ERROR_INVALID);
        } else {
            assert_int_equal(code, ERROR_NONE);
            assert_string_equal(address, cases[i].complete);
        }
    }
}

static struct join_token make_token(void)
{
    struct join_token token = {
        .name = "n2", .n_addresses = 2, .expires_at = "2026-11-22T22:19:03Z"};

    memset(token.fingerprint, 'a', PIN_TEXT_SIZE - 1);
    for (size_t i = 0; i < sizeof token.secret; i++) {
        token.secret[i] = (uint8_t)(i * 7);
    }
    snprintf(token.addresses[0], sizeof token.addresses[0], "10.0.0.1:8443");
    snprintf(token.addresses[1], sizeof token.addresses[1], "[2001:db8::1]:8443");
    return token;
}

static void test_token_round_trip(void **state)
{
    struct join_token token = make_token();
    struct join_token back;
    struct buffer text = {0};
    struct buffer padded = {0};
    struct error error;

    (void)state;
    join_token_encode(&token, &text);
    assert_int_equal(join_token_decode(buffer_string(&text), &back, &error), ERROR_NONE);
    assert_string_equal(back.name, "n2");
    assert_string_equal(back.fingerprint, token.fingerprint);
    assert_memory_equal(back.secret, token.secret, sizeof token.secret);
    assert_int_equal(back.n_addresses, 2);
    assert_string_equal(back.addresses[1], "[2001:db8::1]:8443");
    assert_string_equal(back.expires_at, token.expires_at);

    /* The longest text that is accepted: the token after encoded spaces. */
    while (padded.size + text.size < JOIN_TOKEN_SIZE_MAX) {
        buffer_append_string(&padded, "ICAg");
    }
    buffer_append_string(&padded, buffer_string(&text));
    assert_int_equal(join_token_decode(buffer_string(&padded), &back, &error), ERROR_NONE);
    buffer_close(&padded);
    while (padded.size + text.size <= JOIN_TOKEN_SIZE_MAX) {
        buffer_append_string(&padded, "ICAg");
    }
    buffer_append_string(&padded, buffer_string(&text));
    assert_int_equal(join_token_decode(buffer_string(&padded), &back, &error), ERROR_INVALID);
    buffer_close(&padded);

    /* As it comes out of a file. */
    buffer_append_string(&text, "\n");
    assert_int_equal(join_token_decode(buffer_string(&text), &back, &error), ERROR_NONE);
    buffer_close(&text);
}

static void test_token_pasted(void **state)
{
    static const struct {
        const char *before;
        const char *within;
        const char *refusal; /* NULL: it is accepted. */
    } examples[] = {
        {"\xef\xbb\xbf", "", NULL},
        {" ", " ", NULL},
        {"Member n2 join token:\r\n", "\r\n\t", NULL},
        {"\xc2\xa0", "\xe2\x80\x8b", NULL},
        {"\"", "", "The token has the character \". Copy only"},
        {"", "\xe2\x80\xa6", "The token has the character U+2026. Copy only"},
        {"", "\xa0", "The token has the byte 0xA0. Copy only"},
        {"\xff\xfe", "", "The token is in UTF-16"},
    };
    struct join_token token = make_token();
    struct buffer text = {0};

    (void)state;
    join_token_encode(&token, &text);
    for (size_t i = 0; i < sizeof examples / sizeof examples[0]; i++) {
        struct buffer pasted = {0};
        struct join_token back;
        struct error error;
        int rv;

        buffer_printf(&pasted, "%s%.10s%s%s\r\n", examples[i].before, buffer_string(&text),
                      examples[i].within, buffer_string(&text) + 10);
        rv = join_token_decode(buffer_string(&pasted), &back, &error);
        if (examples[i].refusal == NULL) {
            assert_int_equal(rv, ERROR_NONE);
            assert_memory_equal(back.secret, token.secret, sizeof token.secret);
        } else {
            assert_int_equal(rv, ERROR_INVALID);
            assert_non_null(strstr(error.message, examples[i].refusal));
        }
        buffer_close(&pasted);
    }
    buffer_close(&text);
}

static void test_token_cut_or_changed(void **state)
{
    struct join_token token = make_token();
    struct join_token back;
    struct buffer text = {0};
    struct error error;

    (void)state;
    join_token_encode(&token, &text);
    for (size_t size = 0; size < text.size; size++) {
        char *part = strndup(text.data, size);

        assert_int_equal(join_token_decode(part, &back, &error), ERROR_INVALID);
        assert_non_null(strstr(error.message, "This isn't a join token"));
        free(part);
    }
    buffer_close(&text);
}

static void test_token_of_others(void **state)
{
    static const char *const bad[] = {
        "not base64!!",
        "e30=",                                     /* {} */
        "W10=",                                     /* [] */
        "eyJzZXJ2ZXJfbmFtZSI6Im4yIn0=",             /* {"server_name":"n2"} */
        "eyJzZXJ2ZXJfbmFtZSI6Im4yIn0geCI6IngifQ==", /* More behind it. */
    };
    char *big = malloc(JOIN_TOKEN_SIZE_MAX + 5);
    struct join_token back;
    struct error error;

    (void)state;
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        assert_int_equal(join_token_decode(bad[i], &back, &error), ERROR_INVALID);
    }
    memset(big, 'A', JOIN_TOKEN_SIZE_MAX + 4);
    big[JOIN_TOKEN_SIZE_MAX + 4] = '\0';
    assert_int_equal(join_token_decode(big, &back, &error), ERROR_INVALID);
    free(big);
}

/* A token with these parts; ADDRESSES is JSON. */
static int decode_json(const char *name, const char *addresses, const char *expires_at,
                       struct error *error)
{
    struct join_token token;
    struct buffer json = {0};
    char *text;
    int code;

    buffer_printf(&json,
                  "{\"server_name\":\"%s\",\"fingerprint\":\"" PIN "\",\"addresses\":[%s],"
                  "\"secret\":\"" PIN "\",\"expires_at\":\"%s\"}",
                  name, addresses, expires_at);
    text = malloc(json.size / 3 * 4 + 5);
    EVP_EncodeBlock((unsigned char *)text, (const unsigned char *)buffer_string(&json),
                    (int)json.size);
    code = join_token_decode(text, &token, error);
    free(text);
    buffer_close(&json);
    return code;
}

static void test_token_with_wrong_parts(void **state)
{
    static const char address[] = "\"10.0.0.1:8443\"";
    static const char time[] = "2026-11-22T22:19:03Z";
    struct buffer addresses = {0};
    struct error error;

    (void)state;
    assert_int_equal(decode_json("n2", address, time, &error), ERROR_NONE);
    assert_int_equal(decode_json("-n", address, time, &error), ERROR_INVALID);
    assert_non_null(strstr(error.message, "Invalid member name"));
    assert_int_equal(decode_json("n2", "", time, &error), ERROR_INVALID);
    assert_int_equal(decode_json("n2", "\"a b\"", time, &error), ERROR_INVALID);
    assert_int_equal(decode_json("n2", address, PIN, &error), ERROR_INVALID);
    assert_non_null(strstr(error.message, "time of expiry is too long"));

    for (size_t i = 0; i < JOIN_TOKEN_ADDRESSES_MAX; i++) {
        buffer_printf(&addresses, "%s%s", i == 0 ? "" : ",", address);
    }
    assert_int_equal(decode_json("n2", buffer_string(&addresses), time, &error), ERROR_NONE);
    buffer_printf(&addresses, ",%s", address);
    assert_int_equal(decode_json("n2", buffer_string(&addresses), time, &error), ERROR_INVALID);
    assert_non_null(strstr(error.message, "too many"));
    buffer_close(&addresses);
}

/* -- Requests to join ------------------------------------------------------------------- */

static int decode(const char *name, const char *address, const char *raft_address, const char *pin,
                  struct join_request *ret_request, struct error *error)
{
    struct buffer body = {0};
    int code;

    buffer_printf(&body,
                  "{\"name\":\"%s\",\"fingerprint\":\"" PIN "\",\"address\":\"%s\","
                  "\"raft_address\":\"%s\",\"key_pin\":\"%s\",\"schema\":7}",
                  name, address, raft_address, pin);
    code = join_request_decode(buffer_string(&body), body.size, ret_request, error);
    buffer_close(&body);
    return code;
}

static void test_requests_to_join(void **state)
{
    /* The longest address that has room, and one byte more. */
    char raft_address[IDENTITY_ADDRESS_SIZE + 1];
    struct join_request request;
    struct error error;

    (void)state;
    memset(raft_address, 'a', sizeof raft_address);
    raft_address[0] = '@';
    raft_address[IDENTITY_ADDRESS_SIZE] = '\0';
    assert_int_equal(decode("n2", "10.0.0.2", raft_address, PIN, &request, &error), ERROR_INVALID);
    assert_string_equal(error.message, "raft_address has over 63 bytes");
    raft_address[IDENTITY_ADDRESS_SIZE - 1] = '\0';
    assert_int_equal(decode("n2", "10.0.0.2", raft_address, PIN, &request, &error), ERROR_NONE);
    assert_string_equal(request.name, "n2");
    assert_string_equal(request.address, "10.0.0.2:8443");
    assert_string_equal(request.raft_address, raft_address);
    assert_string_equal(request.key_pin, PIN);
    assert_int_equal(request.schema_version, 7);
    assert_int_equal(decode("n2", "", "@a", PIN, &request, &error), ERROR_NONE);
    assert_string_equal(request.address, "");
    assert_int_equal(decode("", "", "@a", PIN, &request, &error), ERROR_INVALID);
    assert_int_equal(decode("n2", "a b", "@a", PIN, &request, &error), ERROR_INVALID);
    assert_int_equal(decode("n2", "", "a", PIN, &request, &error), ERROR_INVALID);
    assert_int_equal(decode("n2", "", "@a", PIN "0", &request, &error), ERROR_INVALID);
    assert_int_equal(decode("n2", "", "@a", "", &request, &error), ERROR_INVALID);
    assert_int_equal(join_request_decode("[]", 2, &request, &error), ERROR_INVALID);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_names),
        cmocka_unit_test(test_addresses),
        cmocka_unit_test(test_token_round_trip),
        cmocka_unit_test(test_token_pasted),
        cmocka_unit_test(test_token_cut_or_changed),
        cmocka_unit_test(test_token_of_others),
        cmocka_unit_test(test_token_with_wrong_parts),
        cmocka_unit_test(test_requests_to_join),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
