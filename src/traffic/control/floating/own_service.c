#include "traffic/control/floating/own_service.h"

#include "base/clock.h"
#include "traffic/dataplane/firewall/host_readings.h"
#include "traffic/net/sockets.h"
#include "traffic/probes/exchange.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

/* How long a service may take to listen at a new floating address, before it gets a finding. */
#define DEAF_AFTER_US UINT64_C(2000000)

static bool is_probed(const struct own_service *service)
{
    return service->check.address.family != 0;
}

/* Finds whether a socket listens at the node's and at the floating address. Undefined on errors. */
static int find_sockets(const struct own_service *service, bool *ret_at_own, bool *ret_at_floating,
                        struct error *error)
{
    const struct service_check *check = &service->check;
    const struct probe_target floating = {service->floating, service->own.port};
    int rv = sockets_find_server(check->protocol, &service->own, ret_at_own, error);

    return rv != ERROR_NONE
               ? rv
               : sockets_find_server(check->protocol, &floating, ret_at_floating, error);
}

static bool has_new_rules(const struct own_service *service)
{
    return service->firewall_epoch != service->readings->firewall_epoch;
}

/* True: the listening socket may be Docker's proxy, not the service. Only Docker's firewall rules
 * show that, and the daemon hasn't read them since the socket opened, or hasn't yet used them. */
static bool may_be_proxy(const struct own_service *service)
{
    return service->readings->firewall.has_docker &&
           (service->readings->taken_us < service->opened_us || has_new_rules(service));
}

/* The probes go to the node's own address, so they miss a service that is bound only to the
 * floating one. If the check only connects, a socket that listens there counts as a pass. */
int own_service_look(struct own_service *service, bool has_address, struct error *error)
{
    uint64_t now_us = clock_monotonic_us();
    bool had_socket = service->has_socket;
    bool was_deaf = service->is_deaf;
    bool at_own = false;
    bool at_floating = false;
    int rv;

    if (!is_probed(service)) {
        return ERROR_NONE;
    }
    rv = find_sockets(service, &at_own, &at_floating, error);
    if (rv != ERROR_NONE) {
        at_own = at_floating = false;
    }
    service->opened_us = at_floating ? MIN(service->opened_us, now_us) : UINT64_MAX;
    if (service->trusts_socket && at_floating && !at_own &&
        (had_socket || !may_be_proxy(service))) {
        service->listens_us = now_us + service->time_to_fail_us + 1;
    }
    service->has_socket = now_us < service->listens_us;
    if (!has_address || !service->has_clients || !at_own || at_floating) {
        service->deaf_since_us = 0;
    } else if (service->deaf_since_us == 0) {
        service->deaf_since_us = now_us;
    }
    service->is_deaf =
        service->deaf_since_us != 0 && now_us - service->deaf_since_us >= DEAF_AFTER_US;
    if (service->has_socket != had_socket || service->is_deaf != was_deaf ||
        has_new_rules(service)) {
        service->on_changed(service->data);
    }
    return rv;
}

static void on_probes_change(struct probe_subscriber *subscriber, const char *reason)
{
    struct own_service *service = subscriber->data;

    if (subscriber->status != service->status ||
        (subscriber->outcome == PROBE_DOWN && reason[0] != '\0')) {
        service->status = subscriber->status;
        service->cause = subscriber->cause;
        snprintf(service->reason, sizeof service->reason, "%s", reason);
    }
    service->on_changed(service->data);
}

static uint8_t resolve(struct check_settings *settings)
{
    return check_settings_resolve(settings,
                                  settings->type == CHECK_DNS ? IPPROTO_UDP : IPPROTO_TCP);
}

uint8_t own_service_protocol(const struct catalog_record *record)
{
    struct check_settings settings = *record->own_check;

    return resolve(&settings);
}

struct client_ports own_service_list_ports(const struct catalog_record *record)
{
    if (record->client_ports != NULL) {
        return *record->client_ports;
    }
    if (record->own_check == NULL) {
        return (struct client_ports){.n = 0};
    }
    return (struct client_ports){{{own_service_protocol(record), record->own_check->port}}, 1};
}

static bool find_container(const struct own_service *service, uint8_t protocol,
                           struct probe_target *ret_container)
{
    const struct firewall *firewall = &service->readings->firewall;
    const struct probe_target floating = {service->floating, service->own.port};

    return firewall_find_container(firewall, protocol, &floating, ret_container) ||
           firewall_find_container(firewall, protocol, &service->own, ret_container);
}

static void stop_probes(struct own_service *service)
{
    struct own_service rest = {.floating = service->floating,
                               .data = service->data,
                               .on_changed = service->on_changed,
                               .n_local_checks = service->n_local_checks};

    if (is_probed(service)) {
        prober_remove(service->prober, &service->subscribers[service->current]);
    }
    memcpy(rest.local_checks, service->local_checks, sizeof rest.local_checks);
    *service = rest;
}

static void release_local_checks(struct own_service *service)
{
    while (service->n_local_checks > 0) {
        local_check_release(service->local_checks[--service->n_local_checks]);
    }
}

/* The new checks are taken first, so that one that stays keeps its status. */
void own_service_follow_local(struct own_service *service, struct local_checks *set,
                              const struct catalog_record *record)
{
    const size_t n = record->local_checks == NULL ? 0 : record->local_checks->n;
    struct local_check *checks[LOCAL_CHECKS_MAX] = {NULL};

    for (size_t i = 0; i < n; i++) {
        checks[i] = local_checks_use(set, record->local_checks->all[i]);
    }
    release_local_checks(service);
    memcpy(service->local_checks, checks, sizeof checks);
    service->n_local_checks = n;
}

void own_service_follow(struct own_service *service, struct prober *prober,
                        const struct host_readings *readings, const struct catalog_record *record,
                        const struct ip *own)
{
    struct probe_subscriber *next = &service->subscribers[!service->current];
    struct service_check check = {0};
    const bool is_same =
        service->version == record->version && ip_compare(&service->own.address, own) == 0;
    struct check_settings settings;
    struct probe_target target;
    bool is_container;

    if (record->own_check == NULL) {
        stop_probes(service);
        return;
    }
    service->has_clients = record->client_ports == NULL ||
                           client_ports_have(record->client_ports, own_service_protocol(record),
                                             record->own_check->port);
    if (is_same && !has_new_rules(service)) {
        return;
    }
    settings = *record->own_check;
    check.protocol = resolve(&settings);
    service->own = (struct probe_target){*own, settings.port};
    service->readings = readings;
    service->firewall_epoch = readings->firewall_epoch;
    target = service->own;
    is_container =
        !exchange_needs_response(&settings) && find_container(service, check.protocol, &target);
    check.address = target.address;
    check.first = check.last = (uint16_t)target.port;
    if (is_same && check.first == service->check.first &&
        ip_compare(&check.address, &service->check.address) == 0) {
        return;
    }
    /* The socket is only Docker's proxy, so forget the result and probe the container. */
    if (is_container && service->has_socket) {
        service->status = CHECK_UNKNOWN;
        service->listens_us = 0;
    }
    settings.port = 0; /* CHECK has the port. Set here, it would prefix each failure's reason. */
    *next = (struct probe_subscriber){.data = service, .on_change = on_probes_change};
    prober_add(prober, next, &check, service->status, &settings);
    if (is_probed(service)) {
        prober_remove(prober, &service->subscribers[service->current]);
    }
    service->current = !service->current;
    service->check = check;
    service->prober = prober;
    service->version = record->version;
    service->asks_role = settings.asks_role;
    service->trusts_socket = !is_container && settings.type == CHECK_TCP &&
                             settings.texts[CHECK_SEND] == NULL &&
                             settings.texts[CHECK_EXPECT] == NULL;
    /* At most a day, so that the time can't overflow. */
    service->time_to_fail_us =
        1000 * MIN((uint64_t)(settings.n_failures - 1) * settings.interval_ms, UINT64_C(86400000));
}

void own_service_stop(struct own_service *service)
{
    release_local_checks(service);
    stop_probes(service);
}

enum check_status own_service_probed_status(const struct own_service *service)
{
    return !is_probed(service) || service->has_socket ? CHECK_ONLINE : service->status;
}

static bool is_offline_as(const struct local_check *check, enum report_kind kind)
{
    return check->status == CHECK_OFFLINE && check->kind == kind;
}

/* Returns the status without the local checks that are offline as EXCUSED. */
static enum check_status get_status(const struct own_service *service, enum report_kind excused)
{
    enum check_status status = own_service_probed_status(service);

    for (size_t i = 0; i < service->n_local_checks && status != CHECK_OFFLINE; i++) {
        const struct local_check *check = service->local_checks[i];

        if (check->status != CHECK_ONLINE && !is_offline_as(check, excused)) {
            status = check->status;
        }
    }
    return status;
}

enum check_status own_service_status(const struct own_service *service)
{
    return get_status(service, REPORT_PASSED);
}

enum check_status own_service_required_status(const struct own_service *service)
{
    return get_status(service, REPORT_RANK);
}

const struct local_check *own_service_find_failed(const struct own_service *service)
{
    const struct local_check *found = NULL;

    for (size_t i = 0; i < service->n_local_checks; i++) {
        const struct local_check *check = service->local_checks[i];

        if (is_offline_as(check, REPORT_FAILED) || is_offline_as(check, REPORT_BROKEN)) {
            return check;
        }
        found = found == NULL && check->status == CHECK_OFFLINE ? check : found;
    }
    return found;
}

void own_service_hurry(struct own_service *service)
{
    if (is_probed(service)) {
        prober_hurry_one(&service->subscribers[service->current]);
    }
}

bool own_service_is_failing(const struct own_service *service)
{
    bool has_failed =
        is_probed(service) && service->subscribers[service->current].outcome == PROBE_DOWN;

    for (size_t i = 0; i < service->n_local_checks; i++) {
        has_failed |= service->local_checks[i]->has_failed;
    }
    return has_failed && own_service_status(service) != CHECK_OFFLINE;
}

bool own_service_has_other_role(const struct own_service *service)
{
    bool has_other = own_service_probed_status(service) == CHECK_OFFLINE;

    if (has_other && (!service->asks_role || service->cause != CAUSE_ANSWER)) {
        return false;
    }
    for (size_t i = 0; i < service->n_local_checks; i++) {
        const struct local_check *check = service->local_checks[i];

        if (check->status == CHECK_OFFLINE && check->kind != REPORT_ROLE) {
            return false;
        }
        has_other |= check->status == CHECK_OFFLINE;
    }
    return has_other;
}

enum finding_code own_service_code(const struct own_service *service, enum probe_cause cause)
{
    if (service->asks_role && cause == CAUSE_ANSWER) {
        return CODE_SERVICE_HAS_OTHER_ROLE;
    }
    return cause == CAUSE_REFUSED ? CODE_SERVICE_REFUSES_CHECK : CODE_SERVICE_FAILS_CHECK;
}
