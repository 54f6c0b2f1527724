/* idle_timeout.h - the key for the seconds of silence after which a translated flow ends. */
#ifndef LBSTATE_RULES_IDLE_TIMEOUT_H
#define LBSTATE_RULES_IDLE_TIMEOUT_H

#include <stddef.h>
#include <stdint.h>

#define IDLE_TIMEOUT_KEY "traffic.idle_timeout"

/* The kernel counts a timeout in 31 bits of milliseconds. */
#define IDLE_TIMEOUT_MAX_S 1000000

/* The timeouts that can be in effect, in rising order. They are few, because each needs objects of its own
 * in the kernel. */
#define N_IDLE_TIMEOUTS 20
extern const uint32_t idle_timeouts_s[];

/* Round IDLE_S up to one of those, and return its index or its value. IDLE_S is 1 to IDLE_TIMEOUT_MAX_S. */
size_t idle_timeout_index(uint32_t idle_s);
uint32_t idle_timeout_round(uint32_t idle_s);

#endif
