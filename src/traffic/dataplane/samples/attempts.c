#include "traffic/dataplane/samples/attempts.h"

#include "base/buffer.h"
#include "traffic/dataplane/netlink/sets.h"

#include <netinet/in.h>
#include <string.h>

enum stage { STAGE_ROUTED, STAGE_REPEATED, STAGE_REPLIED, STAGE_SERVED, STAGES };

static const char *const stage_sets[STAGES] = {[STAGE_ROUTED] = "attempt_routed",
                                               [STAGE_REPEATED] = "attempt_repeated",
                                               [STAGE_REPLIED] = "attempt_replied",
                                               [STAGE_SERVED] = "attempt_served"};

/* The key of attempts.nft: address, protocol, port, client and client's port, each padded. */
#define KEY_SIZE_MAX (2 * 16 + 12)

struct sample {
    uint8_t key[KEY_SIZE_MAX];
    uint32_t age_ms;
    unsigned stages; /* A bit for each enum stage. */
    uint8_t backend[16];
    uint64_t backend_left_ms;
};

/* The reading of one family in one table. */
struct reading {
    struct set_name set;
    size_t address_size;
    uint32_t min_age_ms;
    uint32_t max_age_ms;
    struct buffer samples;
    enum stage stage;
};

static size_t get_key_size(const struct reading *reading)
{
    return 2 * reading->address_size + 12;
}

static int compare_keys(const void *left, const void *right)
{
    return memcmp(left, right, KEY_SIZE_MAX);
}

static void take_arrival(void *data, const struct raw_element *element)
{
    struct reading *reading = data;
    struct sample sample = {.age_ms = (uint32_t)(ATTEMPTS_MEMORY_MS - element->left_ms)};

    if (element->key_size == get_key_size(reading) && sample.age_ms >= reading->min_age_ms &&
        sample.age_ms < reading->max_age_ms) {
        memcpy(sample.key, element->key, element->key_size);
        buffer_append(&reading->samples, &sample, sizeof sample);
    }
}

static struct sample *find_sample(const struct reading *reading, const uint8_t key[KEY_SIZE_MAX])
{
    return buffer_search(&reading->samples, key, sizeof(struct sample), compare_keys);
}

static void take_stage(void *data, const struct raw_element *element)
{
    const struct reading *reading = data;
    uint8_t key[KEY_SIZE_MAX] = {0};
    struct sample *sample;

    if (element->key_size == get_key_size(reading)) {
        memcpy(key, element->key, element->key_size);
        sample = find_sample(reading, key);
        if (sample != NULL) {
            sample->stages |= 1U << reading->stage;
        }
    }
}

/* Takes an element of `attempt_backends`: a flow without its protocol, and a backend. */
static void take_backend(void *data, const struct raw_element *element)
{
    const struct reading *reading = data;
    const size_t size = reading->address_size;
    const size_t flow_size = get_key_size(reading) - 4;
    const size_t backend_size = reading->set.is_direct ? sizeof(uint32_t) : size;
    uint8_t key[KEY_SIZE_MAX] = {0};

    if (element->key_size != flow_size + backend_size) {
        return;
    }
    memcpy(key, element->key, size);
    memcpy(key + size + 4, element->key + size, flow_size - size);
    for (int is_udp = 0; is_udp <= 1; is_udp++) {
        struct sample *sample;

        key[size] = is_udp ? IPPROTO_UDP : IPPROTO_TCP;
        sample = find_sample(reading, key);
        /* The second try may have sent a repeated SYN to another backend. The last one counts. */
        if (sample != NULL && element->left_ms > sample->backend_left_ms) {
            memcpy(sample->backend, element->key + flow_size, backend_size);
            sample->backend_left_ms = element->left_ms;
        }
    }
}

static bool has_reached(const struct sample *sample, enum stage stage)
{
    return (sample->stages & 1U << stage) != 0;
}

static enum outcome_kind find_kind(const struct sample *sample, uint8_t protocol, bool is_direct)
{
    if (protocol == IPPROTO_UDP) {
        return has_reached(sample, STAGE_SERVED) ? OUTCOME_SERVED : OUTCOME_NO_DATAGRAM;
    }
    if (has_reached(sample, STAGE_SERVED)) {
        return OUTCOME_CONNECTED;
    }
    if (is_direct) {
        return OUTCOME_PASSED_ON;
    }
    return has_reached(sample, STAGE_REPLIED) ? OUTCOME_UNFINISHED : OUTCOME_NOT_ACCEPTED;
}

static struct ip read_address(const struct reading *reading, const uint8_t *bytes)
{
    struct ip address = {.family = reading->set.family};

    memcpy(address.bytes, bytes, reading->address_size);
    return address;
}

static struct attempt describe(const struct reading *reading, const struct sample *sample)
{
    const uint8_t *protocol = sample->key + reading->address_size;
    struct attempt attempt = {
        .address = read_address(reading, sample->key),
        .protocol = protocol[0],
        .port = (uint16_t)(protocol[4] << 8 | protocol[5]),
        .age_ms = sample->age_ms,
        .is_direct = reading->set.is_direct,
        .outcome = {.kind = find_kind(sample, protocol[0], reading->set.is_direct),
                    .client = read_address(reading, protocol + 8),
                    .is_routed = has_reached(sample, STAGE_ROUTED),
                    .is_live = has_reached(sample, STAGE_REPEATED)}};

    if (reading->set.is_direct) {
        memcpy(&attempt.target_id, sample->backend, sizeof attempt.target_id);
    } else if (sample->backend_left_ms != 0) {
        attempt.outcome.backend = read_address(reading, sample->backend);
    }
    return attempt;
}

static int dump(struct mnl_socket *socket, struct reading *reading, const char *set,
                void (*take)(void *data, const struct raw_element *element), struct error *error)
{
    reading->set.name = set;
    return sets_allow_missing(sets_look_up(socket, reading->set, NULL, 0, take, reading, error),
                              error);
}

static int read_samples(struct mnl_socket *socket, struct reading *reading, struct error *error)
{
    int rv = dump(socket, reading, "attempt_arrived", take_arrival, error);

    if (rv == ERROR_NONE && buffer_failed(&reading->samples)) {
        return error_no_memory(error);
    }
    if (rv != ERROR_NONE || reading->samples.size == 0) {
        return rv;
    }
    buffer_sort(&reading->samples, sizeof(struct sample), compare_keys);
    for (reading->stage = 0; reading->stage < STAGES && rv == ERROR_NONE; reading->stage++) {
        rv = dump(socket, reading, stage_sets[reading->stage], take_stage, error);
    }
    return rv != ERROR_NONE ? rv : dump(socket, reading, "attempt_backends", take_backend, error);
}

static int has_key(struct mnl_socket *socket, struct reading *reading, const char *set,
                   const uint8_t *key, size_t key_size, bool *ret_has, struct error *error)
{
    int rv;

    reading->set.name = set;
    rv = sets_look_up(socket, reading->set, key, key_size, NULL, NULL, error);
    *ret_has = rv == ERROR_NONE;
    return sets_allow_missing(rv, error);
}

/* The dump has lacked SAMPLE among the served ones. But a dump can skip an element, and this process
 * may have been held up until the element expired. A stage never expires before its arrival, so the
 * failure is certain if the arrival is still there afterwards. */
static int confirm_failure(struct mnl_socket *socket, struct reading *reading,
                           struct sample *sample, bool *ret_is_certain, struct error *error)
{
    const size_t size = get_key_size(reading);
    int rv = has_key(socket, reading, stage_sets[STAGE_SERVED], sample->key, size, ret_is_certain,
                     error);

    if (rv != ERROR_NONE || *ret_is_certain) {
        sample->stages |= 1U << STAGE_SERVED;
        return rv;
    }
    return has_key(socket, reading, "attempt_arrived", sample->key, size, ret_is_certain, error);
}

static int visit_samples(struct mnl_socket *socket, struct reading *reading,
                         void (*visit)(void *data, const struct attempt *attempt), void *data,
                         struct error *error)
{
    struct sample *samples = (void *)reading->samples.data;
    int rv = ERROR_NONE;

    for (size_t i = 0; i < reading->samples.size / sizeof *samples && rv == ERROR_NONE; i++) {
        struct attempt attempt;
        bool is_certain = true;
        bool is_known = false;

        /* A dump may return an element twice, and only one of the two has got the stages. */
        if ((i > 0 && compare_keys(&samples[i - 1], &samples[i]) == 0) ||
            (i + 1 < reading->samples.size / sizeof *samples &&
             compare_keys(&samples[i], &samples[i + 1]) == 0)) {
            continue;
        }
        if (!has_reached(&samples[i], STAGE_SERVED)) {
            rv = confirm_failure(socket, reading, &samples[i], &is_certain, error);
        }
        if (rv == ERROR_NONE && !has_reached(&samples[i], STAGE_SERVED)) {
            rv = has_key(socket, reading, "known_clients", samples[i].key,
                         get_key_size(reading) - 4, &is_known, error);
        }
        if (rv == ERROR_NONE && is_certain) {
            attempt = describe(reading, &samples[i]);
            attempt.outcome.is_known = is_known;
            visit(data, &attempt);
        }
    }
    return rv;
}

int attempts_read(struct mnl_socket *socket, uint32_t min_age_ms, uint32_t max_age_ms,
                  void (*visit)(void *data, const struct attempt *attempt), void *data,
                  struct error *error)
{
    int rv = ERROR_NONE;

    for (int i = 0; i < 4 && rv == ERROR_NONE; i++) {
        struct reading reading = {.set = {.is_direct = i >= 2, .family = i % 2 == 0 ? 4 : 6},
                                  .address_size = i % 2 == 0 ? 4 : 16,
                                  .min_age_ms = min_age_ms,
                                  .max_age_ms = max_age_ms};

        rv = read_samples(socket, &reading, error);
        rv = rv != ERROR_NONE ? rv : visit_samples(socket, &reading, visit, data, error);
        buffer_close(&reading.samples);
    }
    return rv;
}
