/* simulated_clock.h - lets a test skip the time that the product's threads would wait.
 *
 * The test is linked with $(wrap_simulated_clock). clock_monotonic_us() then shows the real time
 * plus all skipped time. Waits in thread_wait() and for clock_poll_timeout_ms() follow that clock.
 * The engine's timers keep the real time. May be used from any thread. */
#ifndef LBSTATE_TEST_LIB_SIMULATED_CLOCK_H
#define LBSTATE_TEST_LIB_SIMULATED_CLOCK_H

#include <pthread.h>
#include <stdint.h>

/* Sets the clock to UNTIL_US, unless that time has passed. */
void simulated_clock_skip_to(uint64_t until_us);

/* Until the clock shows UNTIL_US, a wait for COND sets the clock to the wait's end and returns. */
void simulated_clock_skip_waits(const pthread_cond_t *cond, uint64_t until_us);

#endif
