/* What the headers of a request, and of a leader's answer, demand of the relay. */
#include "api/relay/relay_internal.h"
#include "test/lib/cmocka_all.h"

#include <string.h>

/* Reads the terms of a write that PEER sends with the Idempotency-Key KEY. */
static int read_terms(struct http_peer peer, const char *key, struct relay_terms *ret_terms)
{
    const struct http_header header = {"Idempotency-Key", key};
    struct http_request http = {.peer = peer,
                                .method = "POST",
                                .path = "/1.0/projects",
                                .query = "",
                                .headers = &header,
                                .n_headers = 1};
    struct api api = {.timeout_ms = API_TIMEOUT_MS_DEFAULT};
    struct api_call call = {.api = &api, .http = &http};
    struct error error;

    return relay_read_terms(&call, STORE_WRITE, ret_terms, &error);
}

/* The id of a write that PEER sends with the Idempotency-Key "key". */
static void read_id(struct http_peer peer, char ret_id[STORE_REQUEST_ID_MAX + 1])
{
    struct relay_terms terms;

    assert_int_equal(read_terms(peer, "key", &terms), ERROR_NONE);
    assert_true(strlen(terms.id) <= STORE_REQUEST_ID_MAX);
    memcpy(ret_id, terms.id, strlen(terms.id) + 1);
}

/* Else the write of the second client would count as a repetition of the first one's. */
static void equal_keys_of_different_clients_are_different(void **state)
{
    static const struct http_peer peers[] = {
        {.kind = HTTP_PEER_LOCAL, .uid = 0},           {.kind = HTTP_PEER_LOCAL, .uid = 1000},
        {.kind = HTTP_PEER_LOCAL, .uid = 4294967294},  {.kind = HTTP_PEER_MEMBER, .member_id = 1},
        {.kind = HTTP_PEER_MEMBER, .member_id = 1000},
    };
    const size_t n = sizeof peers / sizeof peers[0];

    (void)state;
    for (size_t i = 0; i < n; i++) {
        for (size_t j = 0; j < n; j++) {
            char a[STORE_REQUEST_ID_MAX + 1];
            char b[STORE_REQUEST_ID_MAX + 1];

            read_id(peers[i], a);
            read_id(peers[j], b);
            if (i == j) {
                assert_string_equal(a, b);
            } else {
                assert_string_not_equal(a, b);
            }
        }
    }
}

static void keys_have_visible_characters(void **state)
{
    static const char *const wrong[] = {"", "a b", "a\tb", "gr\xc3\xbcn", "a\x7f"};
    const struct http_peer peer = {.kind = HTTP_PEER_LOCAL};
    struct relay_terms terms;

    (void)state;
    assert_int_equal(read_terms(peer, "!a~", &terms), ERROR_NONE);
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        assert_int_equal(read_terms(peer, wrong[i], &terms), ERROR_INVALID);
    }
}

/* A member sends the time that is left of its client's. */
static void only_members_send_short_timeouts(void **state)
{
    static const struct http_header headers[] = {{"Lbstate-Timeout-Ms", "50"},
                                                 {"Lbstate-Request-Id", "a-1"}};
    struct http_request http = {.peer = {.kind = HTTP_PEER_MEMBER, .member_id = 2},
                                .method = "POST",
                                .path = "/1.0/projects",
                                .query = "",
                                .received_us = 7,
                                .headers = headers,
                                .n_headers = 2};
    struct api api = {.timeout_ms = API_TIMEOUT_MS_DEFAULT};
    struct api_call call = {.api = &api, .http = &http};
    struct relay_terms terms;
    struct error error;

    (void)state;
    assert_int_equal(relay_read_terms(&call, STORE_WRITE, &terms, &error), ERROR_NONE);
    assert_int_equal(terms.deadline_us, 50007);
    assert_string_equal(terms.id, "a-1");
    http.peer.kind = HTTP_PEER_LOCAL;
    assert_int_equal(relay_read_terms(&call, STORE_WRITE, &terms, &error), ERROR_INVALID);
    assert_string_equal(error.message, "Lbstate-Timeout-Ms must be from 100 to 3600000");
}

/* If-Match demands the very same record, If-None-Match excludes one that is equivalent, too. */
static void weak_tags_only_exclude(void **state)
{
    struct error error;

    (void)state;
    assert_int_equal(relay_check_etag("\"a\"", NULL, "a", &error), ERROR_NONE);
    assert_int_equal(relay_check_etag("W/\"a\"", NULL, "a", &error), ERROR_PRECONDITION);
    assert_int_equal(relay_check_etag(NULL, "W/\"a\"", "a", &error), ERROR_PRECONDITION);
    assert_int_equal(relay_check_etag(NULL, "W/\"b\"", "a", &error), ERROR_NONE);
    assert_int_equal(relay_check_etag("*", NULL, NULL, &error), ERROR_NONE);
    assert_int_equal(relay_check_etag("\"a\"", NULL, NULL, &error), ERROR_PRECONDITION);
}

/* Another member may lead: the request is sent again, and the client doesn't see the answer. */
static void answers_of_members_that_do_not_lead_are_refusals(void **state)
{
    static const struct {
        unsigned status;
        const char *header;
        bool is_refused;
    } cases[] = {
        {421, "Lbstate-Not-Leader", true},  {421, "Content-Type", false},
        {503, "Content-Type", true}, /* The server stops, or has too many requests. */
        {503, "Retry-After", false},        {500, "Content-Type", false},
        {200, "Lbstate-Not-Leader", false},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct peer_header header = {cases[i].header, "1"};
        const struct peer_request answer = {
            .status = cases[i].status, .response_headers = &header, .n_response_headers = 1};

        assert_int_equal(relay_is_refused(&answer), cases[i].is_refused);
    }
}

/* After a lost answer such a status tells that nothing was applied; any other leaves it unknown. */
static void statuses_of_transactions_are_verdicts(void **state)
{
    (void)state;
    assert_true(relay_is_from_transaction(201));
    assert_true(relay_is_from_transaction(412));
    assert_true(relay_is_from_transaction(507));
    assert_false(relay_is_from_transaction(499));
    assert_false(relay_is_from_transaction(500));
    assert_false(relay_is_from_transaction(503));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(equal_keys_of_different_clients_are_different),
        cmocka_unit_test(keys_have_visible_characters),
        cmocka_unit_test(only_members_send_short_timeouts),
        cmocka_unit_test(weak_tags_only_exclude),
        cmocka_unit_test(statuses_of_transactions_are_verdicts),
        cmocka_unit_test(answers_of_members_that_do_not_lead_are_refusals),
    };

    return cmocka_run_group_tests_name("terms of requests", tests, NULL, NULL);
}
