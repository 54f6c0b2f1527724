/* clock.h - monotonic and wall-clock time. Durations and deadlines are microseconds of
 * CLOCK_MONOTONIC. Wall-clock time is for texts, and for times that are stored or sent to other
 * nodes. */
#ifndef LBSTATE_BASE_CLOCK_H
#define LBSTATE_BASE_CLOCK_H

#include <stddef.h>
#include <stdint.h>

#define CLOCK_NEVER_US UINT64_MAX

uint64_t clock_monotonic_us(void);

/* The CPU time that the calling thread has used. */
uint64_t clock_thread_cpu_us(void);

/* Seconds and milliseconds since 1970, UTC. The seconds may lag by one tick of the kernel. */
int64_t clock_wall_s(void);
uint64_t clock_wall_ms(void);

/* Writes the current time, such as "2026-11-22T18:54:29.734850Z": 27 bytes and a NUL. */
#define CLOCK_TEXT_SIZE 28
void clock_wall_text(char out[CLOCK_TEXT_SIZE]);

/* Returns the milliseconds until DEADLINE_US, rounded up, for poll(2): 0 if it has passed, -1 for
 * CLOCK_NEVER_US, at most one hour. */
int clock_poll_timeout_ms(uint64_t deadline_us);

#endif
