/* For which nodes `status --wait` and `cluster evacuate` wait. */
#include "ctl/commands/traffic/catch_up.h"
#include "base/clock.h"
#include "ctl/commands/traffic/traffic_read.h"
#include "test/lib/cmocka_all.h"

#include <stdio.h>

#define SERVING    "\"fresh\":true,\"phase\":\"serving\""
#define STARTING   "\"fresh\":true,\"phase\":\"starting\""
#define STOPPING   "\"fresh\":true,\"phase\":\"stopping\""
#define SILENT     "\"fresh\":false,\"phase\":\"serving\""
#define BEHIND(ID) ",\"copies_behind\":[{\"member_id\":" #ID "}]"

struct example {
    const char *n1; /* The leases. n1 and n3 have addresses. */
    const char *n2;
    bool is_n2_evacuated;
    bool status_waits;
    bool evacuation_waits; /* Of n1. */
};

static bool must_wait(const struct example *example, const char *evacuated)
{
    struct catch_up wait = {.holder = evacuated, .deadline_us = CLOCK_NEVER_US};
    char text[512];
    struct status_reading reading = {0};
    struct lbstate_error error;
    json_t *status;
    bool waits;

    snprintf(text, sizeof text,
             "{\"members\":[{\"id\":1,\"name\":\"n1\",\"held_addresses\":1,\"lease\":{%s}},"
             "{\"id\":2,\"name\":\"n2\",\"evacuated\":%s,\"lease\":{%s}},"
             "{\"id\":3,\"name\":\"n3\",\"held_addresses\":1,\"lease\":{" SERVING "}},"
             "{\"id\":4,\"name\":\"witness\",\"lease\":null}]}",
             example->n1, example->is_n2_evacuated ? "true" : "false", example->n2);
    status = json_loads(text, 0, NULL);
    assert_non_null(status);
    assert_int_equal(status_reading_take(&reading, status, &error), LBSTATE_OK);
    waits = catch_up_must_wait(&wait, &reading.body);
    status_reading_close(&reading);
    return waits;
}

static void only_running_nodes_are_awaited(void **state)
{
    static const struct example examples[] = {
        {SERVING, SERVING, false, false, false},
        {SERVING, SERVING BEHIND(1), false, true, true},
        {SERVING, STARTING BEHIND(0), false, true, true},
        {SERVING, STARTING, false, false, false},
        {SERVING, SERVING BEHIND(3), false, true, false},
        {SERVING, SERVING BEHIND(1), true, true, false},
        {STARTING BEHIND(0), SERVING, false, true, false},
        {SERVING BEHIND(2), SERVING, false, false, false},
        {SERVING, SILENT BEHIND(1), false, false, false},
        {SERVING, STOPPING BEHIND(1), false, false, false},
        {SERVING, SERVING BEHIND(1) ",\"failure\":\"No rules\"", false, false, false},
        {SILENT, SERVING BEHIND(1), false, false, false},
    };

    (void)state;
    for (size_t i = 0; i < sizeof examples / sizeof examples[0]; i++) {
        if (must_wait(&examples[i], NULL) != examples[i].status_waits ||
            must_wait(&examples[i], "n1") != examples[i].evacuation_waits) {
            fail_msg("Example %zu", i);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(only_running_nodes_are_awaited)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
