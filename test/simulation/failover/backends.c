#include "test/simulation/failover/backends.h"

#include "test/simulation/failover/single.h"
#include "test/simulation/failover/wire.h"
#include "traffic/net/sockets.h"
#include "traffic/probes/probe_attempt.h"

#include <errno.h>
#include <netinet/in.h>
#include <stdlib.h>

#define CONTROL_MS 500

struct probe_attempt {
    struct wakeup wakeup; /* First, for on_result(). */
    struct probe_subject *subject;
    struct probe_result result;
};

struct backends backends;

static const struct host *host_of(unsigned link)
{
    return &wires[link].hosts[1];
}

static bool reaches(const struct node *node, unsigned link)
{
    return !backends.is_filtered[node->index] &&
           wire_connects(wire_port(node, link), &host_of(link)->port);
}

bool backends_are_reached(const struct node *node, const struct address *address)
{
    return reaches(node, address->link);
}

/* Returns the time that the attempt takes. */
static unsigned judge(const struct probe_key *key, struct probe_result *result)
{
    const struct node *node = running->node;
    const struct ip *target = &key->target.address;
    const struct address *source =
        key->listen.family == 0 ? NULL : world_find_address(&key->listen);
    unsigned number = world_host_of(target);
    const struct ip front = world_ip(NETWORK_FRONT, target->family, number);
    unsigned link = ip_compare(target, &front) != 0;

    *result = probe_result_of_errno(ETIMEDOUT);
    if (number >= HOST_NODE) {
        *result = backends.has_failed_service[node->index]
                      ? probe_result_of_errno(ECONNREFUSED)
                      : (struct probe_result){.decision = PROBE_PASSED};
        return 1;
    }
    if (number == HOST_NOBODY || !reaches(node, link)) {
        return probe_connect_ms(key->settings);
    }
    if (backends.is_down[number - HOST_BACKEND] ||
        (backends.refuses_single && number == HOST_BACKEND && key->target.port == SINGLE_PORT)) {
        *result = probe_result_of_errno(ECONNREFUSED);
        return 2;
    }
    /* The answer goes to the node that the backend knows as the holder. */
    if (source != NULL && host_of(link)->entries[source->index] != node) {
        result->cause = CAUSE_SOURCE;
        return probe_connect_ms(key->settings) + random_below(CONTROL_MS);
    }
    *result = (struct probe_result){.decision = PROBE_PASSED};
    return 2;
}

static void on_result(struct wakeup *wakeup)
{
    const struct probe_attempt attempt = *(struct probe_attempt *)wakeup;

    probe_attempt_stop(attempt.subject);
    attempt.subject->done(attempt.subject, &attempt.result);
}

void probe_attempt_start(struct probe_subject *subject, bool explains)
{
    struct probe_attempt *attempt = allocate(sizeof *attempt);

    attempt->subject = subject;
    subject->attempt = attempt;
    wakeup_set(&attempt->wakeup, judge(&subject->key, &attempt->result), on_result);
    attempt->result.cause = explains ? attempt->result.cause : CAUSE_NONE;
}

void probe_attempt_stop(struct probe_subject *subject)
{
    if (subject->attempt != NULL) {
        wakeup_cancel(&subject->attempt->wakeup);
        free(subject->attempt);
        subject->attempt = NULL;
    }
}

void probe_key_init(struct probe_key *key, struct probe_tools *tools,
                    const struct probe_target *target, uint8_t protocol, const struct ip *listen,
                    bool is_direct, const struct check_settings *settings)
{
    *key = (struct probe_key){.target = *target,
                              .listen = listen == NULL ? (struct ip){0} : *listen,
                              .is_direct = is_direct,
                              .protocol = protocol,
                              .settings = probe_settings_take(&tools->settings, settings)};
}

void probe_tools_init(struct probe_tools *tools, uv_loop_t *loop)
{
    *tools = (struct probe_tools){.loop = loop};
}

void probe_tools_close(struct probe_tools *tools)
{
    probe_settings_close(&tools->settings);
}

void probe_subject_init(struct probe_subject *subject, struct probe_tools *tools)
{
    subject->tools = tools;
    subject->sender = allocate(sizeof *subject->sender);
    subject->sender->since_ms = world.now_ms;
}

void probe_subject_close(struct probe_subject *subject)
{
    probe_attempt_stop(subject);
    probe_settings_release(&subject->tools->settings, subject->key.settings);
    free(subject->sender);
}

uint64_t probe_subject_source_age_ms(const struct probe_subject *subject)
{
    return world.now_ms - subject->sender->since_ms;
}

bool probe_subject_connects(const struct probe_subject *subject)
{
    return subject->key.protocol == IPPROTO_TCP;
}

bool probe_attempt_has_ended(struct probe_subject *subject)
{
    return subject->attempt->wakeup.due_ms <= world.now_ms;
}

uint64_t probe_attempt_own_ms(const struct probe_subject *subject)
{
    (void)subject;
    return 0;
}

int sockets_find_server(uint8_t protocol, const struct probe_target *target, bool *ret_is_found,
                        struct error *error)
{
    (void)protocol;
    (void)target;
    (void)error;
    *ret_is_found = !backends.has_failed_service[running->node->index];
    return ERROR_NONE;
}
