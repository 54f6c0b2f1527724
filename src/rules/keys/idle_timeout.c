#include "rules/keys/idle_timeout.h"

#include <assert.h>

/* The usual values in configurations of proxies. */
const uint32_t idle_timeouts_s[] = {
    2,   5,   10,   20,   30,   50,    60,    120,   180,    300,
    600, 900, 1800, 3600, 7200, 14400, 28800, 86400, 432000, IDLE_TIMEOUT_MAX_S};

static_assert(sizeof idle_timeouts_s == N_IDLE_TIMEOUTS * sizeof *idle_timeouts_s,
              "The header has their number");

size_t idle_timeout_index(uint32_t idle_s)
{
    size_t index = 0;

    assert(idle_s > 0 && idle_s <= IDLE_TIMEOUT_MAX_S);
    while (idle_timeouts_s[index] < idle_s) {
        index++;
    }
    return index;
}

uint32_t idle_timeout_round(uint32_t idle_s)
{
    return idle_timeouts_s[idle_timeout_index(idle_s)];
}
