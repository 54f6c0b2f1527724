#include "traffic/clients/saved_fault.h"

#include "base/xalloc.h"

#include <stdlib.h>

bool saved_fault_is_needed(const struct port_history *history, enum phase phase)
{
    return history->phases[phase].fault_us != 0;
}

static void write_count(const char *key, struct outcome_count count, struct json_writer *w)
{
    json_write_key(w, key);
    json_write_array_begin(w);
    json_write_integer(w, count.n_served);
    json_write_integer(w, count.n_failed);
    json_write_array_end(w);
}

static void write_client(const struct served_address *client, struct json_writer *w)
{
    json_write_array_begin(w);
    json_write_string(w, IP_TEXT(&client->address));
    json_write_bool(w, client->is_routed);
    json_write_integer(w, (int64_t)client->new_until_us);
    json_write_integer(w, (int64_t)client->recent_until_us);
    json_write_array_end(w);
}

static void write_outcome(const struct noted_outcome *noted, struct json_writer *w)
{
    const struct outcome *outcome = &noted->outcome;
    const bool flags[] = {outcome->is_routed,       outcome->is_known,  outcome->may_be_banned,
                          outcome->has_large_reply, noted->is_ordinary, noted->was_served,
                          noted->is_reported,       noted->was_blamed};

    json_write_array_begin(w);
    json_write_integer(w, (int64_t)outcome->begun_us);
    json_write_integer(w, (int64_t)noted->noted_us);
    json_write_integer(w, outcome->kind);
    json_write_string(w, IP_TEXT(&outcome->client));
    json_write_string(w, outcome->backend.family != 0 ? IP_TEXT(&outcome->backend) : "");
    for (size_t i = 0; i < sizeof flags / sizeof flags[0]; i++) {
        json_write_bool(w, flags[i]);
    }
    json_write_array_end(w);
}

void saved_fault_write(const struct port_history *history, enum phase phase, struct json_writer *w)
{
    const struct phase_history *saved = &history->phases[phase];
    size_t n = saved->n_outcomes;

    /* Failures become known later than successes, and the restart loses those that are still to
     * come. Without them, the last successes would look like a recovery. */
    while (n > 0 && outcome_is_success(saved->outcomes[n - 1].outcome.kind)) {
        n--;
    }
    json_write_object_begin(w);
    json_write_integer_member(w, "phase", phase);
    json_write_integer_member(w, "fault_us", (int64_t)saved->fault_us);
    write_count("usual", saved->usual, w);
    write_count("usual_routed", saved->usual_routed, w);
    json_write_key(w, "clients");
    json_write_array_begin(w);
    for (size_t i = 0; i < saved->clients.n; i++) {
        write_client(&saved->clients.all[i], w);
    }
    json_write_array_end(w);
    json_write_key(w, "outcomes");
    json_write_array_begin(w);
    for (size_t i = 0; i < n; i++) {
        write_outcome(&saved->outcomes[i], w);
    }
    json_write_array_end(w);
    json_write_object_end(w);
}

static bool read_count(json_t *value, struct outcome_count *ret_count)
{
    json_int_t n_served = 0;
    json_int_t n_failed = 0;
    const int rv = json_unpack(value, "[II]", &n_served, &n_failed);

    *ret_count = (struct outcome_count){(unsigned)n_served, (unsigned)n_failed};
    return rv == 0 && (uint64_t)n_served <= UINT16_MAX && (uint64_t)n_failed <= UINT16_MAX;
}

static bool read_client(json_t *value, struct served_address *ret_client)
{
    const char *address = "";
    int is_routed = 0;
    json_int_t new_until_us = 0;
    json_int_t recent_until_us = 0;
    const int rv =
        json_unpack(value, "[sbII]", &address, &is_routed, &new_until_us, &recent_until_us);

    *ret_client = (struct served_address){.is_routed = is_routed != 0,
                                          .new_until_us = (uint64_t)new_until_us,
                                          .recent_until_us = (uint64_t)recent_until_us};
    return rv == 0 && ip_parse(address, &ret_client->address);
}

static bool read_outcome(json_t *value, enum phase phase, uint64_t now_us,
                         struct noted_outcome *ret_noted)
{
    json_int_t begun_us = 0;
    json_int_t noted_us = 0;
    json_int_t kind = 0;
    const char *client = "";
    const char *backend = "";
    int flags[8] = {0}; /* In the order of write_outcome(). */
    const int rv = json_unpack(value, "[IIIssbbbbbbbb]", &begun_us, &noted_us, &kind, &client,
                               &backend, &flags[0], &flags[1], &flags[2], &flags[3], &flags[4],
                               &flags[5], &flags[6], &flags[7]);

    if (rv != 0 || (uint64_t)begun_us > now_us || (uint64_t)noted_us > now_us ||
        kind < OUTCOME_CONNECTED || kind >= OUTCOME_KINDS ||
        outcome_get_phase((enum outcome_kind)kind) != phase) {
        return false;
    }
    *ret_noted = (struct noted_outcome){.outcome = {.begun_us = (uint64_t)begun_us,
                                                    .kind = (enum outcome_kind)kind,
                                                    .is_routed = flags[0] != 0,
                                                    .is_known = flags[1] != 0,
                                                    .may_be_banned = flags[2] != 0,
                                                    .has_large_reply = flags[3] != 0},
                                        .noted_us = (uint64_t)noted_us,
                                        .is_ordinary = flags[4] != 0,
                                        .was_served = flags[5] != 0,
                                        .is_reported = flags[6] != 0,
                                        .was_blamed = flags[7] != 0};
    return ip_parse(client, &ret_noted->outcome.client) &&
           (backend[0] == '\0' || ip_parse(backend, &ret_noted->outcome.backend));
}

bool saved_fault_read(struct port_history *history, json_t *saved, uint64_t now_us)
{
    const json_int_t number = json_integer_value(json_object_get(saved, "phase"));
    const enum phase phase = number == PHASE_ANSWER ? PHASE_ANSWER : PHASE_HANDSHAKE;
    const json_t *clients = json_object_get(saved, "clients");
    const json_t *outcomes = json_object_get(saved, "outcomes");
    struct phase_history read = {
        .fault_us = (uint64_t)json_integer_value(json_object_get(saved, "fault_us")),
        .n_outcomes = json_array_size(outcomes)};
    bool is_valid = true;

    if (read.fault_us == 0 || read.fault_us > now_us || read.n_outcomes == 0 ||
        read.n_outcomes > HISTORY_OUTCOMES_MAX || json_array_size(clients) > HISTORY_CLIENTS_MAX ||
        !read_count(json_object_get(saved, "usual"), &read.usual) ||
        !read_count(json_object_get(saved, "usual_routed"), &read.usual_routed)) {
        return false;
    }
    for (; is_valid && read.clients.n < json_array_size(clients); read.clients.n++) {
        is_valid =
            read_client(json_array_get(clients, read.clients.n), &read.clients.all[read.clients.n]);
    }
    read.outcomes = xcalloc(read.n_outcomes, sizeof read.outcomes[0]);
    for (size_t i = 0; is_valid && i < read.n_outcomes; i++) {
        is_valid = read_outcome(json_array_get(outcomes, i), phase, now_us, &read.outcomes[i]);
    }
    if (!is_valid) {
        free(read.outcomes);
        return false;
    }
    free(history->phases[phase].outcomes);
    history->phases[phase] = read;
    history->failed_us = now_us;
    return true;
}
