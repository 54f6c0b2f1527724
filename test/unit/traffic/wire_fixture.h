/* wire_fixture.h - machines for tests against the real kernel: each is a network namespace
 * and a loop. The namespaces have no name, so they end with the program. */
#ifndef LBSTATE_TEST_UNIT_WIRE_FIXTURE_H
#define LBSTATE_TEST_UNIT_WIRE_FIXTURE_H

#include "rules/ip.h"
#include "test/lib/cmocka_all.h"

#include <uv.h>

#define WIRE_PATIENCE_MS (120 * 1000)

/* Runs the loops until CONDITION holds. */
#define WIRE_WAIT(CONDITION)                                                                       \
    for (uint64_t since_ns = uv_hrtime(); !(CONDITION); wire_run_for(20)) {                        \
        if (uv_hrtime() - since_ns > WIRE_PATIENCE_MS * UINT64_C(1000000)) {                       \
            fail_msg("Gave up waiting for %s", #CONDITION);                                        \
        }                                                                                          \
    }

struct machine {
    int namespace; /* For its commands it is /proc/$PPID/fd/NAMESPACE. */
    uv_loop_t loop;
    bool is_frozen;           /* Its loop isn't run. */
    uint64_t longest_turn_us; /* The CPU time of the loop's longest iteration. */
};

/* Leaves the real network for good. Exits with 77 if it can't. */
void wire_isolate(void);

/* Also enters the machine. */
void wire_start(struct machine *machine);
void wire_enter(const struct machine *machine);

/* Ends all machines. Their handles must have been closed. */
void wire_stop_all(void);

/* Enter MACHINE and run a shell command. */
bool wire_holds(const struct machine *machine, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
#define wire_do(...) assert_true(wire_holds(__VA_ARGS__))

/* Runs each loop at least once, inside its machine. */
void wire_run_for(uint64_t duration_ms);

struct ip wire_ip(const char *text);

#endif
