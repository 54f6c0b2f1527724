/* What nodes send each other: the flows, the question and the answer. */
#include "test/lib/cmocka_all.h"
#include "test/unit/traffic/flow_records.h"
#include "traffic/control/copies/copy_text.h"
#include "traffic/control/copies/exchange.h"

#include <stdlib.h>

#define IPV4_SIZE 27
#define IPV6_SIZE 75

/* The flow make_record(1). Other releases read and write these bytes. */
#define FIRST_TEXT "BgYDnEAAUB+Qw1AAAAABwAACgcAAAgTAAAKB"

static struct flow_record make_ipv6_record(void)
{
    struct flow_record record = {
        .key = {.family = 6, .protocol = IPPROTO_UDP, .client_port = 1, .port = 65535},
        .target_port = 256,
        .source_port = 255,
        .has_ended = true};

    for (uint8_t i = 0; i < 16; i++) {
        record.key.client[i] = i;
        record.key.address[i] = (uint8_t)(16 + i);
        record.target[i] = (uint8_t)(32 + i);
        record.source[i] = (uint8_t)(240 + i);
    }
    return record;
}

/* Closes PAGE. The caller closes RECORDS. */
static int read_page(struct buffer *page, struct buffer *records)
{
    char *text = copy_text_finish(page);
    struct error error;
    int code;

    assert_non_null(text);
    *records = (struct buffer){0};
    code = copy_text_read(text, strlen(text), records, &error);
    free(text);
    buffer_close(page);
    return code;
}

static void the_encoding_is_fixed(void **state)
{
    const struct flow_record record = make_record(1);
    struct buffer page = {0};
    char *text;

    (void)state;
    assert_true(copy_text_add(&page, &record));
    text = copy_text_finish(&page);
    assert_string_equal(text, FIRST_TEXT);
    free(text);
    buffer_close(&page);
}

/* Release 0.6.0 skips a flow of IPv4 whose protocol it doesn't know, if the state is 0. */
static void a_mark_precedes_its_flow_as_one_of_another_protocol(void **state)
{
    struct flow_record record = make_record(1);
    struct buffer page = {0};

    (void)state;
    memcpy(record.mark, "mark", sizeof record.mark);
    assert_true(copy_text_add(&page, &record));
    assert_int_equal(page.size, 2 * IPV4_SIZE);
    assert_memory_equal(page.data, "\x00\xfe\x00mark", 7);
    assert_int_equal(page.data[IPV4_SIZE + 1], IPPROTO_TCP);
    buffer_close(&page);
}

static void flows_of_both_families_are_read_back(void **state)
{
    struct flow_record sent[] = {make_record(1), make_ipv6_record(), make_record(UINT32_MAX)};

    (void)state;
    sent[0].mark[0] = 0x80;
    sent[2].mark[3] = 7;
    sent[2].is_assured = false;
    sent[2].tcp_state = TCP_CONNTRACK_CLOSE_WAIT;
    for (size_t n = 0; n <= 3; n++) {
        struct buffer page = {0};
        struct buffer records;

        for (size_t i = 0; i < n; i++) {
            assert_true(copy_text_add(&page, &sent[i]));
        }
        assert_int_equal(read_page(&page, &records), ERROR_NONE);
        assert_int_equal(records.size, n * sizeof *sent);
        assert_memory_equal(records.data, sent, records.size);
        buffer_close(&records);
    }
}

static void a_page_is_limited_for_the_writer_and_the_reader(void **state)
{
    const struct flow_record record = make_ipv6_record();
    const size_t n_fitting = COPY_TEXT_PAGE_SIZE / IPV6_SIZE;

    (void)state;
    for (int is_too_long = 0; is_too_long < 2; is_too_long++) {
        struct buffer page = {0};
        struct buffer records;
        char first[IPV6_SIZE];

        for (size_t i = 0; i < n_fitting; i++) {
            assert_true(copy_text_add(&page, &record));
        }
        assert_false(copy_text_add(&page, &record));
        memcpy(first, page.data, sizeof first);
        buffer_append(&page, first, is_too_long ? sizeof first : 0);
        assert_int_equal(read_page(&page, &records), is_too_long ? ERROR_INVALID : ERROR_NONE);
        assert_int_equal(records.size, is_too_long ? 0 : n_fitting * sizeof record);
        buffer_close(&records);
    }
}

static void a_truncated_flow_is_refused(void **state)
{
    const struct flow_record sent[] = {make_record(1), make_ipv6_record()};

    (void)state;
    for (size_t size = 1; size < IPV4_SIZE + IPV6_SIZE; size++) {
        struct buffer page = {0};
        struct buffer records;

        assert_true(copy_text_add(&page, &sent[0]) && copy_text_add(&page, &sent[1]));
        page.size = size;
        assert_int_equal(read_page(&page, &records),
                         size == IPV4_SIZE ? ERROR_NONE : ERROR_INVALID);
        buffer_close(&records);
    }
}

static void an_impossible_state_is_refused_and_another_protocol_skipped(void **state)
{
    static const struct {
        uint8_t protocol;
        uint8_t tcp_state;
        int code;
    } cases[] = {{IPPROTO_TCP, TCP_CONNTRACK_MAX, ERROR_INVALID},
                 {IPPROTO_UDP, TCP_CONNTRACK_ESTABLISHED, ERROR_INVALID},
                 {IPPROTO_SCTP, 0, ERROR_NONE}};

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct flow_record record = make_record(1);
        struct buffer page = {0};
        struct buffer records;

        record.key.protocol = cases[i].protocol;
        record.tcp_state = cases[i].tcp_state;
        assert_true(copy_text_add(&page, &record));
        assert_int_equal(read_page(&page, &records), cases[i].code);
        assert_int_equal(records.size, 0);
        buffer_close(&records);
    }
}

static void other_text_than_base64_is_refused(void **state)
{
    static const char *const texts[] = {
        "=", "====", "A===", "!!!!", (FIRST_TEXT "A"), "BgYDnEAAUB-Qw1AAAAABwAACgcAAAgTAAAKB"};

    (void)state;
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        struct buffer records = {0};
        struct error error;

        assert_int_equal(copy_text_read(texts[i], strlen(texts[i]), &records, &error),
                         ERROR_INVALID);
        buffer_close(&records);
    }
}

static void the_longest_question_is_read_back(void **state)
{
    const struct exchange_question sent = {INT64_MAX, {INT64_MAX - 1, INT64_MAX - 2}, true};
    struct exchange_question read;
    char text[RPC_COPIES_QUESTION_SIZE];

    (void)state;
    exchange_write_question(&sent, text);
    assert_string_equal(text, "9223372036854775807.9223372036854775806.9223372036854775805.1");
    assert_true(exchange_read_question(text, &read));
    assert_int_equal(read.member_id, sent.member_id);
    assert_memory_equal(&read.cursor, &sent.cursor, sizeof sent.cursor);
    assert_true(read.has_news);
    assert_true(exchange_read_question("1.2.3.0.5", &read));
    assert_false(read.has_news);
}

static void a_malformed_question_is_refused(void **state)
{
    static const char *const texts[] = {"",         "1.2.3",    "1.2.3.",
                                        "1..3.0",   "1.-2.3.0", "1.2.3.0x",
                                        "1. 2.3.0", ".1.2.3.0", "1.9223372036854775808.3.0"};
    struct exchange_question question;

    (void)state;
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        assert_false(exchange_read_question(texts[i], &question));
    }
}

static int read_answer(const char *text, struct exchange_answer *ret_answer, struct error *error)
{
    json_t *json = json_loads(text, 0, NULL);
    int code;

    assert_non_null(json);
    code = exchange_read_answer(json, ret_answer, error);
    buffer_close(&ret_answer->records);
    json_decref(json);
    return code;
}

static void an_answer_needs_its_flows_and_its_cursor(void **state)
{
    static const char *const texts[] = {"[]",
                                        "{\"position\":1,\"since\":1}",
                                        "{\"flows\":1,\"position\":1,\"since\":1}",
                                        "{\"flows\":\"AAAA\",\"position\":1,\"since\":1}",
                                        "{\"flows\":\"\",\"position\":-1,\"since\":1}",
                                        "{\"flows\":\"\",\"position\":1,\"since\":\"1\"}",
                                        "{\"unanswered\":\"The cause\"}"};
    struct exchange_answer answer;
    struct error error;

    (void)state;
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        assert_int_equal(read_answer(texts[i], &answer, &error), ERROR_INVALID);
    }
    assert_string_equal(error.message, "The cause");
    assert_int_equal(
        read_answer("{\"flows\":\"\",\"position\":1,\"since\":1,\"lag_ms\":2147483648}", &answer,
                    &error),
        ERROR_NONE);
    assert_int_equal(answer.state.lag_ms, UINT64_MAX);
    assert_int_equal(answer.state.settled_revision, EXCHANGE_UNSETTLED);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_encoding_is_fixed),
        cmocka_unit_test(a_mark_precedes_its_flow_as_one_of_another_protocol),
        cmocka_unit_test(flows_of_both_families_are_read_back),
        cmocka_unit_test(a_page_is_limited_for_the_writer_and_the_reader),
        cmocka_unit_test(a_truncated_flow_is_refused),
        cmocka_unit_test(an_impossible_state_is_refused_and_another_protocol_skipped),
        cmocka_unit_test(other_text_than_base64_is_refused),
        cmocka_unit_test(the_longest_question_is_read_back),
        cmocka_unit_test(a_malformed_question_is_refused),
        cmocka_unit_test(an_answer_needs_its_flows_and_its_cursor),
    };

    return cmocka_run_group_tests_name("traffic_copy_text", tests, NULL, NULL);
}
