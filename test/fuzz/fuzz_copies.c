/* Reads the input as another member's question for flows, as the text of its flows, and as the
 * bytes of those flows. Whatever is accepted must mean the same when it is written again. */
#include "traffic/control/copies/copy_text.h"
#include "traffic/control/copies/exchange.h"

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

static void read_question(const char *text)
{
    struct exchange_question first;
    struct exchange_question second;
    char written[RPC_COPIES_QUESTION_SIZE];

    if (exchange_read_question(text, &first)) {
        exchange_write_question(&first, written);
        CHECK(exchange_read_question(written, &second));
        CHECK(first.member_id == second.member_id && first.has_news == second.has_news);
        CHECK(memcmp(&first.cursor, &second.cursor, sizeof first.cursor) == 0);
    }
}

static void write_and_compare(const struct buffer *records)
{
    const struct flow_record *all = (const void *)records->data;
    struct buffer page = {0};
    struct buffer again = {0};
    struct error error;
    char *text;

    for (size_t i = 0; i < records->size / sizeof *all; i++) {
        CHECK(copy_text_add(&page, &all[i]));
    }
    text = copy_text_finish(&page);
    CHECK(text != NULL && copy_text_read(text, strlen(text), &again, &error) == ERROR_NONE);
    CHECK(again.size == records->size);
    CHECK(again.size == 0 || memcmp(again.data, all, again.size) == 0);
    free(text);
    buffer_close(&again);
    buffer_close(&page);
}

static void read_flows(const char *text, size_t size)
{
    struct buffer records = {0};
    struct error error;
    const int code = copy_text_read(text, size, &records, &error);

    CHECK(code == ERROR_NONE || code == ERROR_INVALID);
    if (code == ERROR_NONE) {
        write_and_compare(&records);
    }
    buffer_close(&records);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct buffer input = {0};
    char *encoded;

    buffer_append(&input, data, size);
    encoded = copy_text_finish(&input);
    CHECK(encoded != NULL && buffer_string(&input) != NULL);
    read_question(buffer_string(&input));
    read_flows((const char *)data, size);
    read_flows(encoded, strlen(encoded));
    free(encoded);
    buffer_close(&input);
    return 0;
}
