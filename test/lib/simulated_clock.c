#include "test/lib/simulated_clock.h"

#include "base/clock.h"
#include "base/thread.h"

#include <stdatomic.h>
#include <sys/param.h>

/* A skip wakes nobody, so each wait ends after this time. The caller then reads the clock again. */
#define SLICE_MS 10

uint64_t __real_clock_monotonic_us(void);
uint64_t __wrap_clock_monotonic_us(void);
int __wrap_clock_poll_timeout_ms(uint64_t deadline_us);
bool __real_thread_wait(pthread_cond_t *cond, pthread_mutex_t *mutex, uint64_t until_us);
bool __wrap_thread_wait(pthread_cond_t *cond, pthread_mutex_t *mutex, uint64_t until_us);

/* Relaxed, because ThreadSanitizer would miss races of threads that the clock had synchronized. */
static _Atomic uint64_t skipped_us;
static const pthread_cond_t *_Atomic skipping_cond;
static _Atomic uint64_t skipping_until_us;

#define LOAD(VARIABLE) atomic_load_explicit(&(VARIABLE), memory_order_relaxed)

uint64_t __wrap_clock_monotonic_us(void)
{
    return __real_clock_monotonic_us() + LOAD(skipped_us);
}

void simulated_clock_skip_to(uint64_t until_us)
{
    const uint64_t real_us = __real_clock_monotonic_us();
    uint64_t old_us = LOAD(skipped_us);

    while (real_us + old_us < until_us &&
           !atomic_compare_exchange_weak_explicit(&skipped_us, &old_us, until_us - real_us,
                                                  memory_order_relaxed, memory_order_relaxed)) {
    }
}

void simulated_clock_skip_waits(const pthread_cond_t *cond, uint64_t until_us)
{
    atomic_store(&skipping_cond, cond);
    atomic_store(&skipping_until_us, until_us);
}

/* The real time until a wait for UNTIL_US reads the clock again. */
static uint64_t slice_us(uint64_t until_us)
{
    const uint64_t now_us = __wrap_clock_monotonic_us();

    return until_us <= now_us ? 0 : MIN(until_us - now_us, SLICE_MS * UINT64_C(1000));
}

int __wrap_clock_poll_timeout_ms(uint64_t deadline_us)
{
    return deadline_us == CLOCK_NEVER_US ? -1 : (int)((slice_us(deadline_us) + 999) / 1000);
}

bool __wrap_thread_wait(pthread_cond_t *cond, pthread_mutex_t *mutex, uint64_t until_us)
{
    if (until_us == CLOCK_NEVER_US) {
        return __real_thread_wait(cond, mutex, until_us);
    }
    if (cond == LOAD(skipping_cond)) {
        simulated_clock_skip_to(MIN(until_us, LOAD(skipping_until_us)));
    }
    return __real_thread_wait(cond, mutex, __real_clock_monotonic_us() + slice_us(until_us)) ||
           __wrap_clock_monotonic_us() < until_us;
}
