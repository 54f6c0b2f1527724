#include "rules/traffic/traffic_body.h"

#include "base/json_read.h"
#include "entity/traffic.mapper.h"
#include "entity/traffic_body.mapper.h"
#include "rules/traffic/finding.h"

#include <stdlib.h>
#include <string.h>

static int parse(const char *text, size_t size, json_t **ret_json, struct error *error)
{
    json_error_t failure;

    *ret_json = json_read(text, size, JSON_REJECT_DUPLICATES, &failure);
    if (*ret_json != NULL) {
        return ERROR_NONE;
    }
    return json_error_code(&failure) == json_error_out_of_memory
               ? error_no_memory(error)
               : error_set(error, ERROR_INVALID, "The body is not valid JSON: %s", failure.text);
}

static int refuse(const char *array, size_t i, const char *expected, struct error *error)
{
    return error_set(error, ERROR_INVALID, "%s[%zu]: expected %s", array, i, expected);
}

static int compare_addresses(const void *a, const void *b)
{
    return memcmp(a, b, sizeof(struct ip));
}

static int check_findings(struct lease *lease, struct arena *arena, struct error *error)
{
    lease->n_unfit = lease->n_without_gateway = lease->n_suspected = 0;
    lease->unfit = arena_calloc(arena, lease->body.n_findings + 1, sizeof *lease->unfit);
    lease->without_gateway = arena_calloc(arena, lease->body.n_findings + 1, sizeof(struct ip));
    lease->suspected = arena_calloc(arena, lease->body.n_findings + 1, sizeof(struct ip));
    lease->omitted_gateway_routes =
        arena_calloc(arena, lease->body.n_omitted_gateway_routes + 1, sizeof(struct ip_subnet));
    if (lease->unfit == NULL || lease->without_gateway == NULL || lease->suspected == NULL ||
        lease->omitted_gateway_routes == NULL) {
        return error_no_memory(error);
    }
    for (size_t i = 0; i < lease->body.n_omitted_gateway_routes; i++) {
        if (!ip_subnet_parse(lease->body.omitted_gateway_routes[i],
                             &lease->omitted_gateway_routes[i])) {
            return refuse("omitted_gateway_routes", i, "a subnet", error);
        }
    }
    for (size_t i = 0; i < lease->body.n_findings; i++) {
        const struct lease_finding *finding = &lease->body.findings[i];
        struct ip address = {0};

        if (finding->address[0] != '\0' && !ip_parse(finding->address, &address)) {
            return refuse("findings", i, "an IP address, or \"\" for all", error);
        }
        if (finding->severity != FINDING_UNFIT) {
            continue;
        }
        if (strcmp(finding->topic, finding_topic_name(FINDING_ROUTER)) == 0) {
            lease->without_gateway[lease->n_without_gateway++] = address;
        } else if (strcmp(finding->topic, finding_topic_name(FINDING_MOVE)) == 0) {
            lease->suspected[lease->n_suspected++] = address;
        } else {
            lease->unfit[lease->n_unfit++] = address;
        }
    }
    qsort(lease->unfit, lease->n_unfit, sizeof *lease->unfit, compare_addresses);
    qsort(lease->suspected, lease->n_suspected, sizeof(struct ip), compare_addresses);
    qsort(lease->without_gateway, lease->n_without_gateway, sizeof(struct ip), compare_addresses);
    return ERROR_NONE;
}

static int check_offers(struct lease *lease, struct arena *arena, struct error *error)
{
    const struct lease_body *body = &lease->body;

    lease->n_unannounced = 0;
    lease->unannounced = arena_calloc(arena, body->n_offer_routes + 1, sizeof(struct ip_subnet));
    lease->offer_routes = arena_calloc(arena, body->n_offer_routes + 1, sizeof(struct ip_subnet));
    lease->offer_exceptions = arena_calloc(arena, body->n_offer_exceptions + 1, sizeof(struct ip));
    if (lease->unannounced == NULL || lease->offer_routes == NULL ||
        lease->offer_exceptions == NULL) {
        return error_no_memory(error);
    }
    for (size_t i = 0; i < body->n_offer_routes; i++) {
        if (!ip_subnet_parse(body->offer_routes[i].route, &lease->offer_routes[i])) {
            return refuse("offer_routes", i, "a subnet", error);
        }
        if (body->offer_routes[i].fault[0] != '\0') {
            lease->unannounced[lease->n_unannounced++] = lease->offer_routes[i];
        }
    }
    for (size_t i = 0; i < body->n_offer_exceptions; i++) {
        if (!ip_parse(body->offer_exceptions[i].address, &lease->offer_exceptions[i])) {
            return refuse("offer_exceptions", i, "an IP address", error);
        }
    }
    return ERROR_NONE;
}

static bool is_covered(const struct ip_subnet *subnets, size_t n, const struct ip *address)
{
    for (size_t i = 0; i < n; i++) {
        if (ip_subnet_contains(&subnets[i], address)) {
            return true;
        }
    }
    return false;
}

bool lease_is_unannounced(const struct lease *lease, const struct ip *address)
{
    return is_covered(lease->unannounced, lease->n_unannounced, address);
}

bool lease_omits_gateway(const struct lease *lease, const struct ip *address)
{
    return is_covered(lease->omitted_gateway_routes, lease->body.n_omitted_gateway_routes, address);
}

static bool is_listed(const struct ip *sorted, size_t n, const struct ip *address)
{
    return n > 0 && (sorted[0].family == 0 ||
                     bsearch(address, sorted, n, sizeof *address, compare_addresses) != NULL);
}

enum lease_fitness lease_get_fitness(const struct lease *lease, const struct ip *address)
{
    if (lease_is_unannounced(lease, address) || is_listed(lease->unfit, lease->n_unfit, address)) {
        return LEASE_UNFIT;
    }
    if (is_listed(lease->without_gateway, lease->n_without_gateway, address)) {
        return LEASE_FIT_ON_LINK;
    }
    return is_listed(lease->suspected, lease->n_suspected, address) ? LEASE_SUSPECTED : LEASE_FIT;
}

bool lease_is_unfit(const struct lease *lease, const struct ip *address)
{
    return lease_get_fitness(lease, address) != LEASE_FIT;
}

bool lease_has_local(const struct lease *lease, const struct ip *address)
{
    return is_listed(lease->local, lease->n_local, address);
}

static int check_staged(struct lease *lease, struct arena *arena, struct error *error)
{
    lease->n_local = 0;
    lease->local = arena_calloc(arena, lease->body.n_staged + 1, sizeof *lease->local);
    if (lease->local == NULL) {
        return error_no_memory(error);
    }
    for (size_t i = 0; i < lease->body.n_staged; i++) {
        if (!ip_parse(lease->body.staged[i].address, &lease->local[lease->n_local])) {
            return refuse("staged", i, "an IP address", error);
        }
        lease->n_local += lease->body.staged[i].answered_by == ANSWERER_LOCAL;
    }
    qsort(lease->local, lease->n_local, sizeof *lease->local, compare_addresses);
    return ERROR_NONE;
}

static int compare_links(const void *a, const void *b)
{
    return strcmp(((const struct lease_link *)a)->name, ((const struct lease_link *)b)->name);
}

const struct lease_link *lease_find_link(const struct lease *lease, const char *name)
{
    const struct lease_link key = {.name = name};

    return lease->body.n_links == 0
               ? NULL
               : bsearch(&key, lease->body.links, lease->body.n_links, sizeof key, compare_links);
}

static bool is_unknown(int value)
{
    return value == JSON_ENUM_UNKNOWN;
}

static void forget_unknown_values(struct lease_body *body)
{
    for (size_t i = 0; i < body->n_findings; i++) {
        if (is_unknown((int)body->findings[i].severity)) {
            body->findings[i].severity = FINDING_WARNING;
        }
    }
    for (size_t i = 0; i < body->n_links; i++) {
        if (is_unknown((int)body->links[i].neighbours)) {
            body->links[i].neighbours = NEIGHBOURS_UNASKED;
        }
    }
    for (size_t i = 0; i < body->n_offer_routes; i++) {
        if (is_unknown((int)body->offer_routes[i].rank)) {
            body->offer_routes[i].rank = OFFER_NONE;
        }
        if (is_unknown((int)body->offer_routes[i].sessions)) {
            body->offer_routes[i].sessions = SESSIONS_OWN;
        }
    }
    for (size_t i = 0; i < body->n_offer_exceptions; i++) {
        if (is_unknown((int)body->offer_exceptions[i].rank)) {
            body->offer_exceptions[i].rank = OFFER_NONE;
        }
    }
}

static int check_lease(struct lease *lease, struct arena *arena, struct error *error)
{
    const struct lease_body *body = &lease->body;

    if (is_unknown((int)body->phase)) {
        return error_set(error, ERROR_INVALID,
                         "phase: expected starting, serving, stopping or leaving");
    }
    forget_unknown_values(&lease->body);
    lease->routes = arena_calloc(arena, body->n_routes + 1, sizeof *lease->routes);
    lease->refused = arena_calloc(arena, body->n_refused + 1, sizeof *lease->refused);
    if (lease->routes == NULL || lease->refused == NULL) {
        return error_no_memory(error);
    }
    for (size_t i = 0; i < body->n_routes; i++) {
        if (!ip_subnet_parse(body->routes[i], &lease->routes[i])) {
            return refuse("routes", i, "a subnet", error);
        }
    }
    for (size_t i = 0; i < body->n_refused; i++) {
        if (!ip_parse(body->refused[i].address, &lease->refused[i])) {
            return refuse("refused", i, "an IP address", error);
        }
    }
    for (size_t i = 0; i < body->n_heard; i++) {
        if (body->heard[i].silent_ms < 0) {
            return refuse("heard", i, "a silent_ms of at least 0", error);
        }
    }
    for (size_t i = 0; i < body->n_stand_ins; i++) {
        if (body->stand_ins[i].addresses < 0 || body->stand_ins[i].addresses > INT32_MAX) {
            return refuse("stand_ins", i, "a number of addresses", error);
        }
    }
    if (body->n_links > 0) {
        qsort(body->links, body->n_links, sizeof *body->links, compare_links);
    }
    return check_offers(lease, arena, error) != ERROR_NONE ||
                   check_staged(lease, arena, error) != ERROR_NONE
               ? (int)error->code
               : check_findings(lease, arena, error);
}

int traffic_body_lease(const char *text, size_t size, struct arena *arena, struct lease *ret_lease,
                       struct error *error)
{
    json_t *json;
    int rv = parse(text, size, &json, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    rv = json_type_read(&lease_body_json, json, JSON_MODE_LENIENT, arena, &ret_lease->body, NULL,
                        error);
    json_decref(json);
    return rv != ERROR_NONE ? rv : check_lease(ret_lease, arena, error);
}

static int check_targets(const struct traffic_health *health, struct error *error)
{
    for (size_t i = 0; i < health->n_targets; i++) {
        const struct traffic_target *target = &health->targets[i];
        struct ip ip;

        if (!ip_parse(target->address, &ip)) {
            return refuse("targets", i, "an IP address", error);
        }
        if (strcmp(target->protocol, "tcp") != 0 && strcmp(target->protocol, "udp") != 0) {
            return refuse("targets", i, "the protocol tcp or udp", error);
        }
        if (target->port < 1 || target->last_port < target->port ||
            target->last_port > UINT16_MAX) {
            return refuse("targets", i, "a range of ports from 1 to 65535", error);
        }
        if (target->other_role && target->status != HEALTH_OFFLINE) {
            return refuse("targets", i, "the status offline with other_role", error);
        }
    }
    return ERROR_NONE;
}

static int read_report(json_t *json, struct arena *arena, struct health_report *report,
                       struct error *error)
{
    const char *project = json_string_value(json_object_get(json, "project"));
    const char *network = json_string_value(json_object_get(json, "network"));
    const char *name = json_string_value(json_object_get(json, "name"));
    json_t *record = json_object_get(json, "record");
    char address[IP_TEXT_SIZE];
    struct ip ip;
    int rv;

    if (project == NULL || network == NULL || name == NULL || !ip_parse(name, &ip) ||
        record == NULL) {
        return error_set(error, ERROR_INVALID,
                         "expected project, network, record, and an IP address as name");
    }
    rv = json_type_read(&traffic_health_v2_0_json, record, JSON_MODE_STRICT, arena, &report->health,
                        NULL, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    ip_format(&ip, address);
    report->standby_for = json_integer_value(json_object_get(json, "standby_for"));
    report->project = arena_strdup(arena, project);
    report->network = arena_strdup(arena, network);
    report->health.listen_address = arena_strdup(arena, address);
    if (report->project == NULL || report->network == NULL ||
        report->health.listen_address == NULL) {
        return error_no_memory(error);
    }
    return check_targets(&report->health, error);
}

static int read_reports(json_t *array, size_t n_max, struct arena *arena,
                        struct health_report **ret_reports, size_t *ret_n_reports,
                        struct error *error)
{
    size_t n = json_array_size(array);
    struct health_report *reports;

    if (!json_is_array(array) || n > n_max) {
        return error_set(error, ERROR_INVALID, "reports: expected an array of at most %zu items",
                         n_max);
    }
    reports = arena_calloc(arena, n + 1, sizeof *reports);
    if (reports == NULL) {
        return error_no_memory(error);
    }
    for (size_t i = 0; i < n; i++) {
        if (read_report(json_array_get(array, i), arena, &reports[i], error) != ERROR_NONE) {
            return error_prefix(error, "reports[%zu]: ", i);
        }
    }
    *ret_reports = reports;
    *ret_n_reports = n;
    return ERROR_NONE;
}

int traffic_body_reports(const char *text, size_t size, struct arena *arena,
                         struct health_report **ret_reports, size_t *ret_n_reports,
                         struct error *error)
{
    json_t *json;
    int rv = parse(text, size, &json, error);

    if (rv == ERROR_NONE) {
        rv = read_reports(json_object_get(json, "reports"), HEALTH_REPORTS_MAX, arena, ret_reports,
                          ret_n_reports, error);
        json_decref(json);
    }
    return rv;
}

int traffic_body_unstored(json_t *answer, struct arena *arena, struct unstored_health *ret_unstored,
                          bool *ret_is_complete, struct error *error)
{
    *ret_is_complete = json_is_true(json_object_get(answer, "complete"));
    return read_reports(json_object_get(answer, "reports"), SIZE_MAX, arena, &ret_unstored->reports,
                        &ret_unstored->n_reports, error);
}

const char *lease_phase_name(enum lease_phase phase)
{
    const char *name = field_enum_name(json_type_find(&lease_body_json, "phase"), (int)phase);

    return name != NULL ? name : "unknown";
}

const char *lease_answerer_name(enum lease_answerer answerer)
{
    return json_type_find(&lease_staged_json, "answered_by")->names[answerer];
}

const char *lease_neighbours_name(enum lease_neighbours neighbours)
{
    return json_type_find(&lease_link_json, "neighbours")->names[neighbours];
}

const char *offer_rank_name(enum offer_rank rank)
{
    return json_type_find(&lease_offer_json, "rank")->names[rank];
}

const char *finding_severity_name(enum finding_severity severity)
{
    return json_type_find(&lease_finding_json, "severity")->names[severity];
}
