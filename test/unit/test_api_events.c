/* The hub: who gets which event, and what it looks like. */
#include "api/events.h"

#include "base/clock.h"
#include "test/lib/cmocka_all.h"

#include <stdio.h>
#include <string.h>

struct ear {
    struct events_subscriber subscriber;
    unsigned n_heard;
    unsigned n_lost;
    char last[512];
    bool leaves;
};

static void on_event(struct events_subscriber *subscriber, const char *text, size_t size)
{
    struct ear *ear = (struct ear *)(void *)subscriber;

    if (text == NULL) {
        ear->n_lost++;
    } else {
        ear->n_heard++;
        snprintf(ear->last, sizeof ear->last, "%.*s", (int)size, text);
    }
    if (ear->leaves) {
        events_remove(subscriber);
    }
}

static void listen(struct events *events, struct ear *ear, unsigned types)
{
    *ear = (struct ear){
        .subscriber = {.types = types, .deliver = on_event},
    };
    events_add(events, &ear->subscriber);
}

static void publish(struct events *events, enum event_type type)
{
    const struct event event = {.type = type,
                                .timestamp = "2026-11-22T18:54:29.734850Z",
                                .metadata = "{\"a\":1}",
                                .metadata_size = 7};

    events_publish(events, &event);
}

static void event_is_as_incus_sends_it(void **state)
{
    struct event elsewhere = {.type = EVENT_OPERATION,
                              .timestamp = "2026-11-22T18:54:29.734850Z",
                              .location = "n2",
                              .metadata = "{}",
                              .metadata_size = 2};
    struct event now = {.type = EVENT_OPERATION, .metadata = "{}", .metadata_size = 2};
    char before[CLOCK_TEXT_SIZE];
    char after[CLOCK_TEXT_SIZE];
    struct events events;
    struct ear ear;
    char stamp[CLOCK_TEXT_SIZE] = "";

    (void)state;
    events_init(&events, "none");
    listen(&events, &ear, EVENT_TYPES_ALL);
    publish(&events, EVENT_OPERATION);
    assert_string_equal(ear.last,
                        "{\"type\":\"operation\",\"timestamp\":\"2026-11-22T18:54:29.734850Z\","
                        "\"metadata\":{\"a\":1},\"location\":\"none\"}\n");
    events_publish(&events, &elsewhere);
    assert_string_equal(ear.last,
                        "{\"type\":\"operation\",\"timestamp\":\"2026-11-22T18:54:29.734850Z\","
                        "\"metadata\":{},\"location\":\"n2\"}\n");
    clock_wall_text(before);
    events_publish(&events, &now);
    clock_wall_text(after);
    memcpy(stamp, ear.last + strlen("{\"type\":\"operation\",\"timestamp\":\""),
           CLOCK_TEXT_SIZE - 1);
    assert_true(strcmp(before, stamp) <= 0);
    assert_true(strcmp(stamp, after) <= 0);
}

static void event_ends_with_its_project(void **state)
{
    const struct event event = {.type = EVENT_LIFECYCLE,
                                .timestamp = "t",
                                .location = "n1",
                                .project = "a<b",
                                .metadata = "{}",
                                .metadata_size = 2};
    struct buffer text = {0};

    (void)state;
    event_write(&text, &event);
    assert_string_equal(buffer_string(&text),
                        "{\"type\":\"lifecycle\",\"timestamp\":\"t\",\"metadata\":{},"
                        "\"location\":\"n1\",\"project\":\"a\\u003cb\"}\n");
    buffer_reset(&text);
    event_write_ending(&text, "a<b");
    assert_string_equal(buffer_string(&text), ",\"project\":\"a\\u003cb\"}\n");
    buffer_close(&text);
}

static void types_are_kept_apart(void **state)
{
    struct events events;
    struct ear all;
    struct ear logging;

    (void)state;
    events_init(&events, "none");
    listen(&events, &logging, EVENT_TYPE_BIT(EVENT_LOGGING));
    listen(&events, &all, EVENT_TYPES_ALL);
    publish(&events, EVENT_OPERATION);
    publish(&events, EVENT_LOGGING);
    assert_int_equal(all.n_heard, 2);
    assert_int_equal(logging.n_heard, 1);
    events_remove(&all.subscriber);
    publish(&events, EVENT_OPERATION);
    assert_int_equal(all.n_heard, 2);
    assert_int_equal(events.published[EVENT_OPERATION], 2);
}

static void subscriber_may_leave_while_it_hears(void **state)
{
    struct events events;
    struct ear first;
    struct ear second;

    (void)state;
    events_init(&events, "none");
    listen(&events, &first, EVENT_TYPES_ALL);
    listen(&events, &second, EVENT_TYPES_ALL);
    first.leaves = true;
    publish(&events, EVENT_OPERATION);
    publish(&events, EVENT_OPERATION);
    assert_int_equal(first.n_heard, 1);
    assert_int_equal(second.n_heard, 2);
}

/* A subscriber must know that it missed something. */
static void lost_event_is_told(void **state)
{
    const struct event event = {.type = EVENT_OPERATION};
    struct events events;
    struct ear all;
    struct ear logging;

    (void)state;
    events_init(&events, "none");
    listen(&events, &all, EVENT_TYPES_ALL);
    listen(&events, &logging, EVENT_TYPE_BIT(EVENT_LOGGING));
    events_publish(&events, &event);
    assert_int_equal(all.n_lost, 1);
    assert_int_equal(all.n_heard, 0);
    assert_int_equal(logging.n_lost, 0);
}

static void types_have_names(void **state)
{
    static const char *const names[] = {"logging", "operation", "lifecycle", "network-acl"};
    enum event_type type;

    (void)state;
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        assert_true(event_type_parse(names[i], strlen(names[i]), &type));
        assert_string_equal(event_type_name(type), names[i]);
        assert_false(event_type_parse(names[i], strlen(names[i]) - 1, &type));
    }
    assert_false(event_type_parse("", 0, &type));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(event_is_as_incus_sends_it),
        cmocka_unit_test(types_are_kept_apart),
        cmocka_unit_test(subscriber_may_leave_while_it_hears),
        cmocka_unit_test(event_ends_with_its_project),
        cmocka_unit_test(lost_event_is_told),
        cmocka_unit_test(types_have_names),
    };

    return cmocka_run_group_tests_name("api_events", tests, NULL, NULL);
}
