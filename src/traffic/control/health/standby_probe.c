#include "traffic/control/health/standby_probe.h"

#include "base/xalloc.h"
#include "rules/traffic/failover.h"

#include <stdlib.h>
#include <sys/param.h>

/* The timeout to connect. It ends before the kernel repeats the SYN: a repeated SYN might reach a
 * target that has just recovered, and this node would wrongly seem better than the holder. */
#define CONNECT_MS 1000

/* The timeout to connect while the holder asks for a hand-over. It ends before the holder asks for
 * its next address, which may share this target's probes and needs a new result. */
#define ASKED_CONNECT_MS (FAILOVER_HANDOVER_GAP_MS * 4 / 5)

/* The holder notices a target's recovery within this time, as its probe repeats the SYN by then. */
#define HOLDER_DELAY_MS 4000

struct standby_target {
    struct probe_subscriber subscriber;
    bool was_stored_offline; /* The target's stored status was offline when last read. */
};

struct standby_probe {
    struct prober *prober;
    void (*on_changed)(void *data);
    void *data;
    size_t n_targets;
    struct standby_target targets[];
};

static void on_probes_change(struct probe_subscriber *subscriber, const char *reason)
{
    struct standby_probe *standby_probe = subscriber->data;

    (void)reason;
    standby_probe->on_changed(standby_probe->data);
}

/* Returns CHECK's settings for a standby probe. A target must pass so often that the holder notices
 * its recovery first, even with the longest default interval. Otherwise the address would move. */
static struct check_settings settings_of(const struct service *service,
                                         const struct service_check *check, bool is_asked)
{
    struct check_settings settings = service->settings[check->settings];
    uint32_t connect_ms = probe_connect_ms(&settings);

    if (settings.has_default_interval) {
        settings.interval_ms = CHECK_OVN_INTERVAL_MS;
    }
    settings.n_successes = 3 + (MIN(connect_ms, HOLDER_DELAY_MS) - 1) / settings.interval_ms;
    settings.n_failures = 1;
    settings.prompt_ms = 0; /* No extra probes while one waits: they'd see a recovery too early. */
    settings.connect_ms = MIN(connect_ms, is_asked ? ASKED_CONNECT_MS : CONNECT_MS);
    return settings;
}

struct standby_probe *standby_probe_new(struct prober *prober, const struct health *health,
                                        enum standby_occasion occasion,
                                        void (*on_changed)(void *data), void *data)
{
    const struct service *service = health->service;
    bool is_asked = occasion == STANDBY_ASKED || occasion == STANDBY_STILL_ASKED;
    bool is_prompt = occasion == STANDBY_ASKED || occasion == STANDBY_REPORTED;
    struct standby_probe *standby_probe =
        xcalloc(1, sizeof *standby_probe + service->n_checks * sizeof *standby_probe->targets);

    standby_probe->prober = prober;
    standby_probe->on_changed = on_changed;
    standby_probe->data = data;
    standby_probe->n_targets = service->n_checks;
    for (size_t i = 0; i < service->n_checks; i++) {
        struct probe_subscriber *subscriber = &standby_probe->targets[i].subscriber;
        const struct service_check *check = &service->checks[i];
        const struct check_settings settings = settings_of(service, check, is_asked);
        bool is_stored_offline = health_is_stored_offline(health, i);

        *subscriber = (struct probe_subscriber){
            .data = standby_probe,
            .destination = health_get_destination(health),
            .expects_answer = is_asked || condition_is_offline(health->conditions[i]),
            .on_change = on_probes_change,
        };
        standby_probe->targets[i].was_stored_offline = is_stored_offline;
        prober_add(prober, subscriber, check,
                   !is_prompt && (is_asked || is_stored_offline) ? CHECK_OFFLINE : CHECK_UNKNOWN,
                   &settings);
        if (is_asked) {
            prober_hurry_one(subscriber);
        }
    }
    return standby_probe;
}

void standby_probe_free(struct standby_probe *standby_probe)
{
    for (size_t i = 0; standby_probe != NULL && i < standby_probe->n_targets; i++) {
        prober_remove(standby_probe->prober, &standby_probe->targets[i].subscriber);
    }
    free(standby_probe);
}

bool standby_probe_follow_store(struct standby_probe *standby_probe, const struct health *health)
{
    bool is_current = true;

    for (size_t i = 0; i < standby_probe->n_targets; i++) {
        struct standby_target *target = &standby_probe->targets[i];
        bool is_offline = health_is_stored_offline(health, i);

        is_current &=
            !(standby_probe_reaches(standby_probe, i) && is_offline && !target->was_stored_offline);
        target->was_stored_offline = is_offline;
    }
    return is_current;
}

bool standby_probe_reaches(const struct standby_probe *standby_probe, size_t check)
{
    return standby_probe->targets[check].subscriber.status == CHECK_ONLINE;
}
