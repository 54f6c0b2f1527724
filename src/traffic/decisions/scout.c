#include "traffic/decisions/scout.h"

#include <stdlib.h>
#include <sys/param.h>

/* A probe that passed after a repeated SYN might only have met the target's recovery. */
#define CONNECT_MS 1000

/* The gap between the SYNs of a probe that the holder began before a recovery. */
#define HOLDER_DELAY_MS 4000

struct scouted {
    struct probe_subscriber subscriber; /* First, for on_status(). */
    bool is_reached;
};

struct scout {
    struct prober *prober;
    void (*on_changed)(void *data);
    void *data;
    size_t n_targets;
    struct scouted targets[];
};

static void on_status(struct probe_subscriber *subscriber, enum check_status status,
                      const char *reason)
{
    struct scout *scout = subscriber->data;

    (void)reason;
    ((struct scouted *)subscriber)->is_reached = status == CHECK_ONLINE;
    scout->on_changed(scout->data);
}

/* The holder withdraws its finding at its first probe that passes. These passes span more time. */
static struct check_settings settings_of(const struct service *service,
                                         const struct service_check *check)
{
    struct check_settings settings = service->settings[check->settings];
    uint32_t connect_ms = probe_connect_ms(&settings);

    settings.n_successes = 3 + (MIN(connect_ms, HOLDER_DELAY_MS) - 1) / settings.interval_ms;
    settings.n_failures = 1;
    settings.connect_ms = MIN(connect_ms, CONNECT_MS);
    return settings;
}

int scout_new(struct prober *prober, const struct health *health, bool is_prompt,
              void (*on_changed)(void *data), void *data, struct scout **ret_scout,
              struct error *error)
{
    const struct service *service = health->service;
    struct scout *scout = calloc(1, sizeof *scout + service->n_checks * sizeof *scout->targets);

    if (scout == NULL) {
        return error_no_memory(error);
    }
    scout->prober = prober;
    scout->on_changed = on_changed;
    scout->data = data;
    for (; scout->n_targets < service->n_checks; scout->n_targets++) {
        struct probe_subscriber *subscriber = &scout->targets[scout->n_targets].subscriber;
        struct service_check check = service->checks[scout->n_targets];
        const struct check_settings settings = settings_of(service, &check);

        *subscriber = (struct probe_subscriber){
            .data = scout,
            .destination = service->is_direct ? &service->address : NULL,
            .expects_answer = check.status == CHECK_OFFLINE,
            .on_status = on_status,
        };
        check.status = is_prompt || !health_is_stored_offline(health, scout->n_targets)
                           ? CHECK_UNKNOWN
                           : CHECK_OFFLINE;
        if (prober_add(prober, subscriber, &check, &settings, error) != ERROR_NONE) {
            scout_free(scout);
            return (int)error->code;
        }
    }
    *ret_scout = scout;
    return ERROR_NONE;
}

void scout_free(struct scout *scout)
{
    for (size_t i = 0; scout != NULL && i < scout->n_targets; i++) {
        prober_remove(scout->prober, &scout->targets[i].subscriber);
    }
    free(scout);
}

bool scout_reaches(const struct scout *scout, size_t check)
{
    return scout->targets[check].is_reached;
}
