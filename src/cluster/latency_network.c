/* Measures the round trips to the other members before the engine starts. An engine without
 * corrections can't change its latency later. */
#include "base/clock.h"
#include "cluster/latency.h"

#include <string.h>
#include <time.h>
#include <unistd.h>

/* Interval at which the links are checked. */
#define STEP_NS 2000000

/* True: the round trip to member ID is known, or the connection failed. Raises *RTT_US to the round
 * trip. */
static bool is_measured(struct tunnel *tunnel, uint64_t id, uint64_t *rtt_us)
{
    struct tunnel_status status;

    tunnel_get_status(tunnel, id, &status);
    if (status.n_links > 0 && status.rtt_us > *rtt_us) {
        *rtt_us = status.rtt_us;
    }
    return (status.n_links > 0 && status.rtt_us > 0) || status.failure[0] != '\0';
}

static bool all_are_measured(struct tunnel *tunnel, const struct directory *directory,
                             const int *fds, uint64_t *rtt_us)
{
    bool all = true;

    for (size_t i = 0; i < directory->n_members; i++) {
        if (fds[i] >= 0 && !is_measured(tunnel, directory->members[i].id, rtt_us)) {
            all = false;
        }
    }
    return all;
}

uint64_t latency_measure_network(struct tunnel *tunnel, struct directory_holder *holder,
                                 uint64_t own_id)
{
    const struct timespec step = {.tv_nsec = STEP_NS};
    const struct directory *directory = directory_get(holder);
    uint64_t end_us = clock_monotonic_us() + LATENCY_NETWORK_US;
    int fds[MEMBERS_MAX];
    uint64_t rtt_us = 0;
    struct error error;

    for (size_t i = 0; i < directory->n_members; i++) {
        if (directory->members[i].id == own_id ||
            tunnel_connect(tunnel, directory->members[i].id, &fds[i], &error) != ERROR_NONE) {
            fds[i] = -1; /* Counts as unreachable. */
        }
    }
    while (!all_are_measured(tunnel, directory, fds, &rtt_us) && clock_monotonic_us() < end_us) {
        nanosleep(&step, NULL);
    }
    for (size_t i = 0; i < directory->n_members; i++) {
        if (fds[i] >= 0) {
            close(fds[i]);
        }
    }
    directory_free((struct directory *)directory);
    return rtt_us;
}
