/* The reading of attempts, with a stand-in for the kernel's sets whose clock goes on between the reads. */
#include "test/lib/cmocka_all.h"
#include "traffic/dataplane/samples/attempts.h"
#include "traffic/dataplane/netlink/sets.h"

#include <netinet/in.h>
#include <string.h>

static const uint8_t flow[20] = {192, 0, 2, 80, IPPROTO_TCP, [9] = 80, [12] = 192, 0, 2, 7, 4, 1};

/* The sets have one flow. */
static struct {
    uint64_t left_ms;
    uint64_t stall_ms; /* The reader is held up for this time after the dump of the arrivals. */
    bool is_served;
    bool is_missed; /* Dumps skip it among the served ones, as they can while a set is resized. */
} kernel;

int sets_look_up(struct mnl_socket *socket, struct set_name set, const void *key, size_t key_size,
                 void (*on_element)(void *data, const struct raw_element *element), void *data,
                 struct error *error)
{
    const struct raw_element element = {
        .family = 4, .key = flow, .key_size = sizeof flow, .left_ms = kernel.left_ms};
    const bool is_arrival = strcmp(set.name, "attempt_arrived") == 0;
    const bool is_served = strcmp(set.name, "attempt_served") == 0 && kernel.is_served &&
                           (key != NULL || !kernel.is_missed);

    (void)socket;
    if (set.is_direct || set.family != 4 || kernel.left_ms == 0 || !(is_arrival || is_served) ||
        (key != NULL && (key_size != sizeof flow || memcmp(key, flow, key_size) != 0))) {
        return key != NULL ? error_set(error, ERROR_NOT_FOUND, "No such element") : ERROR_NONE;
    }
    if (on_element != NULL) {
        on_element(data, &element);
    }
    if (is_arrival && key == NULL) {
        kernel.left_ms -= kernel.stall_ms < kernel.left_ms ? kernel.stall_ms : kernel.left_ms;
    }
    return ERROR_NONE;
}

int sets_allow_missing(int code, struct error *error)
{
    (void)error;
    return code == ERROR_NOT_FOUND ? ERROR_NONE : code;
}

static void take(void *data, const struct attempt *attempt)
{
    *(int *)data = (int)attempt->outcome.kind;
}

/* Returns an enum outcome_kind, or -1 if the attempt, which is 4 s old, gets no outcome. */
static int read_outcome(bool is_served, uint64_t stall_ms, bool is_missed)
{
    int kind = -1;
    struct error error;

    kernel.left_ms = ATTEMPTS_MEMORY_MS - 4000;
    kernel.stall_ms = stall_ms;
    kernel.is_served = is_served;
    kernel.is_missed = is_missed;
    assert_int_equal(attempts_read(NULL, ATTEMPTS_WAIT_MS, ATTEMPTS_MEMORY_MS, take, &kind, &error),
                     ERROR_NONE);
    return kind;
}

static void the_stages_give_the_outcome(void **state)
{
    (void)state;
    assert_int_equal(read_outcome(true, 900, false), OUTCOME_CONNECTED);
    assert_int_equal(read_outcome(false, 900, false), OUTCOME_NOT_ACCEPTED);
}

static void a_served_attempt_never_looks_failed(void **state)
{
    (void)state;
    assert_int_equal(read_outcome(true, 1100, false), -1);
    assert_int_equal(read_outcome(true, 0, true), OUTCOME_CONNECTED);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_stages_give_the_outcome),
        cmocka_unit_test(a_served_attempt_never_looks_failed),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
