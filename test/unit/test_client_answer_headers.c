/* The header fields that the client reads of an answer. */
#include "client/answer_headers.h"
#include "test/lib/cmocka_all.h"

#include <string.h>

static void read_head(struct answer_headers *headers, const char *head)
{
    while (*head != '\0') {
        const size_t size = strcspn(head, "\n") + 1;

        assert_true(answer_headers_read(headers, head, size));
        head += size;
    }
}

static void names_match_whole_and_in_any_case(void **state)
{
    struct answer_headers headers = {0};

    (void)state;
    read_head(&headers, "HTTP/1.1 200 OK\r\nETags: no\r\netag: \t\"a b\" \r\nETag: second\r\n"
                        "LOCATION:/a:b\nLbstate-History: \r\nX-Lbstate-Outcome: unknown\r\n\r\n");
    assert_string_equal(headers.values[ANSWER_HEADER_ETAG], "\"a b\"");
    assert_string_equal(headers.values[ANSWER_HEADER_LOCATION], "/a:b");
    assert_string_equal(headers.values[ANSWER_HEADER_HISTORY], "");
    assert_null(headers.values[ANSWER_HEADER_OUTCOME]);
    answer_headers_clear(&headers);
}

static void only_the_last_answer_counts(void **state)
{
    struct answer_headers headers = {0};

    (void)state;
    read_head(&headers, "HTTP/1.1 100 Continue\r\nETag: 1\r\nLocation: /a\r\n\r\n"
                        "HTTP/1.1 200 OK\r\nETag: 2\r\n\r\n");
    assert_string_equal(headers.values[ANSWER_HEADER_ETAG], "2");
    assert_null(headers.values[ANSWER_HEADER_LOCATION]);
    answer_headers_clear(&headers);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(names_match_whole_and_in_any_case),
        cmocka_unit_test(only_the_last_answer_counts),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
