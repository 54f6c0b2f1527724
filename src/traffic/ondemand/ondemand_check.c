#include "traffic/ondemand/ondemand_check.h"

#include "base/clock.h"
#include "traffic/checks/probe_once.h"
#include "traffic/decisions/host_path.h"
#include "traffic/net/probe_target.h"
#include "traffic/ondemand/steps.h"

#include <stdlib.h>
#include <unistd.h>

/* The kernel needs 3 s to give up on a host that doesn't answer ARP. */
#define PROBE_MS 3400

#define TICK_MS 50

struct attempt {
    struct ondemand_check *ondemand_check;
    struct ondemand_probe *probe;
    struct probe_once *once; /* NULL: it has ended. */
};

struct ondemand_check {
    struct ondemand_check_options options;
    struct ondemand_probes probes;
    struct lookup lookup;
    uv_timer_t timer; /* Runs until the findings are up to date. */
    int64_t revision; /* Of the record at the start. */
    uint64_t started_us;
    bool is_looked_up;
    bool was_ready;
    bool announced; /* Through BGP. */
    bool stood_in;
    bool is_floating;
    bool is_routed;   /* Each member balances the address, so a visit is a check, too. */
    size_t n_pending; /* Attempts, the lookup and the timer. */
    size_t n_attempts;
    struct attempt attempts[ONDEMAND_PROBES_MAX];
};

static void write_answer(const struct ondemand_check *e)
{
    struct json_writer *w = e->options.writer;

    if (e->options.kind == ONDEMAND_CHECK_VISIT) {
        json_write_bool_member(w, "reached", ondemand_probes_have_answer(&e->probes));
        json_write_bool_member(w, "stands_in", e->stood_in);
    } else {
        json_write_integer_member(w, "revision", e->revision);
        json_write_bool_member(w, "ready", e->was_ready);
    }
    if (e->is_routed) {
        json_write_bool_member(w, "reached", e->announced);
    }
    json_write_key(w, "steps");
    json_write_array_begin(w);
    if (e->is_floating && e->options.kind == ONDEMAND_CHECK_VISIT) {
        steps_write_floating_visit(w, e->options.vips, &e->options.address, &e->lookup, &e->probes);
    } else if (e->is_floating) {
        steps_write_floating_holder(w, e->options.vips, &e->options.address, &e->lookup,
                                    &e->probes);
    } else if (e->options.kind == ONDEMAND_CHECK_VISIT) {
        steps_write_visit(w, &e->lookup, &e->probes,
                          host_path_lacks_route(e->options.vips->host_path, &e->options.address));
    } else {
        steps_write_holder(w, e->options.vips, &e->options.address, &e->lookup);
        steps_write_targets(w, &e->probes);
    }
    json_write_array_end(w);
}

static void release(struct ondemand_check *e)
{
    const struct ondemand_check_options options = e->options;

    if (--e->n_pending == 0) {
        write_answer(e);
        ondemand_check_cancel(e);
        options.done(options.data);
    }
}

static void on_looked_up(struct lookup *lookup)
{
    struct ondemand_check *e = lookup->data;

    e->is_looked_up = true;
    release(e);
}

/* The link needs about a second to tell whether a machine that has answered is only a proxy. */
static bool are_findings_current(const struct ondemand_check *e, const struct vip *vip)
{
    return host_path_catch_up(vip, e->started_us) && e->is_looked_up &&
           (e->lookup.n_macs == 0 || vip->findings.topics[FINDING_CONFLICT] != NULL ||
            vip->reach.arp_backend.family != 0);
}

static void on_tick(uv_timer_t *timer)
{
    struct ondemand_check *e = timer->data;
    const struct vip *vip = vips_find(e->options.vips, &e->options.address);

    if (vip == NULL || are_findings_current(e, vip) ||
        clock_monotonic_us() - e->started_us >= PROBE_MS * UINT64_C(1000)) {
        uv_timer_stop(timer);
        release(e);
    }
}

static void on_probed(void *data, enum probe_outcome outcome, struct probe_reason reason)
{
    struct attempt *attempt = data;

    attempt->once = NULL;
    ondemand_probe_note(attempt->probe, outcome, reason,
                        (clock_monotonic_us() - attempt->ondemand_check->started_us) / 1000);
    release(attempt->ondemand_check);
}

/* SERVICE is NULL unless PROBE has one of its targets. */
static int start_attempts(struct ondemand_check *e, struct ondemand_probe *probe,
                          const struct service *service, const struct check_settings *settings,
                          struct error *error)
{
    struct probe_once_options options = {.address = probe->address,
                                         .protocol = probe->protocol,
                                         .port = probe->port,
                                         .settings = settings,
                                         .timeout_ms = PROBE_MS,
                                         .done = on_probed};
    int rv = ERROR_NONE;

    if (service != NULL) {
        options.source = service->source == SOURCE_LISTEN ? &service->address : NULL;
        options.destination = service->is_direct ? &service->address : NULL;
    }
    for (unsigned i = 0; i < probe->n_attempts && rv == ERROR_NONE; i++) {
        struct attempt *attempt = &e->attempts[e->n_attempts++];

        *attempt = (struct attempt){.ondemand_check = e, .probe = probe};
        options.data = attempt;
        rv = probe_once_start(e->options.vips->prober, &options, &attempt->once, error);
        e->n_pending++;
    }
    return rv;
}

/* Returns the service to probe. NULL: the probes would say nothing about clients. */
static const struct service *choose_service(const struct ondemand_check *e, const struct vip *vip,
                                            const struct catalog_record *record)
{
    const struct finding *link;

    if (vip == NULL || record == NULL || vip->health == NULL) {
        return NULL;
    }
    if (e->options.kind == ONDEMAND_CHECK_CHECK) {
        return vip_is_answered(vip) || (e->is_routed && vip->is_held) ? vip_service(vip, record)
                                                                      : NULL;
    }
    link = vip->findings.topics[FINDING_LINK];
    return vip->is_held || !lookup_has_link(&e->lookup) ||
                   (link != NULL && link->severity == FINDING_UNFIT)
               ? NULL
               : vip_service(vip, record);
}

/* Returns the source that this node has as a client of ADDRESS. It sends nothing. The family is 0 after
 * a failure, which a probe then meets and names. */
static struct ip find_own_source(const struct ip *address)
{
    union socket_address name = probe_target_to_socket(&(struct probe_target){*address, 1});
    socklen_t size = sizeof name;
    int fd = socket(name.any.sa_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    bool is_found =
        fd >= 0 && connect(fd, &name.any, size) == 0 && getsockname(fd, &name.any, &size) == 0;

    if (fd >= 0) {
        close(fd);
    }
    return is_found ? probe_target_from_socket(&name).address : (struct ip){0};
}

static int prepare_visit(struct ondemand_probes *probes, const struct service *service,
                         struct error *error)
{
    const struct ip source = find_own_source(&service->address);

    if (source.family != 0 && !allow_has(&service->allowed, &source)) {
        probes->denied = source;
        return ERROR_NONE;
    }
    return ondemand_probes_prepare_visit(probes, service, error);
}

static int probe_service(struct ondemand_check *e, const struct service *service,
                         const struct catalog_record *record, struct error *error)
{
    bool is_check = e->options.kind == ONDEMAND_CHECK_CHECK;
    int rv = is_check
                 ? ondemand_probes_prepare_targets(&e->probes, service, record->backends, error)
                 : prepare_visit(&e->probes, service, error);

    for (size_t i = 0; i < e->probes.n && rv == ERROR_NONE; i++) {
        struct ondemand_probe *probe = &e->probes.all[i];

        rv = start_attempts(
            e, probe, is_check ? service : NULL,
            probe->check == NULL ? NULL : &service->settings[probe->check->settings], error);
    }
    return rv;
}

/* Only the holder can probe a socket that is bound to the floating address alone. */
static int probe_floating(struct ondemand_check *e, const struct vip *vip,
                          const struct catalog_record *record, struct error *error)
{
    const struct own_service *service = &vip->floating->service;
    bool visits = e->options.kind == ONDEMAND_CHECK_VISIT && !vip_is_answered(vip) &&
                  !host_path_lacks_route(e->options.vips->host_path, &vip->address);
    const struct ip *own = &service->check.address;
    struct check_settings settings;
    int rv;

    if (record->own_check == NULL || own->family == 0) {
        return ERROR_NONE;
    }
    if (service->has_socket) {
        own = vip->floating->is_added ? &vip->address : NULL;
    }
    settings = *record->own_check;
    settings.port = 0;
    rv = ondemand_probes_prepare_floating(&e->probes, &service->check, own,
                                          visits ? &vip->address : NULL, error);
    for (size_t i = 0; i < e->probes.n && rv == ERROR_NONE; i++) {
        rv = start_attempts(e, &e->probes.all[i], NULL, &settings, error);
    }
    return rv;
}

int ondemand_check_start(const struct ondemand_check_options *options,
                         struct ondemand_check **ret_ondemand_check, struct error *error)
{
    const struct vips *vips = options->vips;
    const struct vip *vip = vips_find(vips, &options->address);
    const struct route *route;
    const struct catalog_record *record = catalog_find(&vips->catalog, &options->address, &route);
    struct ondemand_check *e = calloc(1, sizeof *e);
    const struct service *service;
    const char *remedy;
    int rv = ERROR_NONE;

    if (e == NULL) {
        return error_no_memory(error);
    }
    e->options = *options;
    e->revision = record == NULL ? 0 : record->revision;
    e->is_routed = vip != NULL && vip->advertisement.is_routed;
    e->announced = e->is_routed && advertisement_get_obstacle(vip, &remedy) == NULL;
    e->options.kind = e->is_routed ? ONDEMAND_CHECK_CHECK : options->kind;
    e->was_ready = vip != NULL && vip_attracts(vip);
    e->stood_in = vip != NULL && vip_stands_in(vip) && vip_is_answered(vip);
    e->is_floating = record != NULL && record->is_floating;
    e->started_us = clock_monotonic_us();
    e->n_pending = 1;
    uv_timer_init(options->loop, &e->timer);
    e->timer.data = e;
    if (e->options.kind == ONDEMAND_CHECK_CHECK) {
        e->n_pending++;
        uv_timer_start(&e->timer, on_tick, 0, TICK_MS);
    }
    e->lookup = (struct lookup){.data = e, .done = on_looked_up, .only_locates = e->is_routed};
    link_look_up(vips->link, &e->lookup, &options->address,
                 route == NULL ? NULL : route_parent(routes_resolve(&vips->routes, route)));
    service = choose_service(e, vip, record);
    if (service != NULL) {
        rv = probe_service(e, service, record, error);
    } else if (record != NULL && record->is_floating && vip != NULL && vip->floating != NULL) {
        rv = probe_floating(e, vip, record, error);
    }
    if (rv != ERROR_NONE) {
        ondemand_check_cancel(e);
        return rv;
    }
    *ret_ondemand_check = e;
    return ERROR_NONE;
}

static void on_closed(uv_handle_t *handle)
{
    free(handle->data);
}

void ondemand_check_cancel(struct ondemand_check *ondemand_check)
{
    for (size_t i = 0; i < ondemand_check->n_attempts; i++) {
        if (ondemand_check->attempts[i].once != NULL) {
            probe_once_cancel(ondemand_check->attempts[i].once);
        }
    }
    link_cancel_lookup(&ondemand_check->lookup);
    ondemand_probes_close(&ondemand_check->probes);
    uv_close((uv_handle_t *)&ondemand_check->timer, on_closed);
}
