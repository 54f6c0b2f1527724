#include "traffic/decisions/site_update.h"

#include "base/clock.h"
#include "base/log.h"
#include "rules/mode.h"
#include "traffic/decisions/manners.h"
#include "traffic/decisions/oddities.h"
#include "traffic/decisions/open_ports.h"
#include "traffic/decisions/target_places.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

/* What is known of an address. */
struct facts {
    const struct catalog_record *record; /* NULL: it isn't served. */
    const struct route *route;
    bool is_assigned; /* To this node. */
    bool is_routed;   /* Its network has BGP: every node balances it, and none answers for it. */
    bool is_mine;     /* It is, and isn't yielded; or the node stands in for its holder. */
    bool has_rules;   /* The kernel should have its rules. */
    bool is_floating; /* It has none, and goes on the interface instead. */
    bool is_valid;    /* One of those two is set. */
    bool has_interface;
    const char *refusal; /* NULL: this node can serve it. */
};

/* Has LINK in QUEUE, or in none. It keeps its place. */
static void enqueue(struct queue *queue, struct queue *link, bool is_wanted)
{
    if (!is_wanted) {
        queue_remove(link);
    } else if (queue_empty(link)) {
        queue_push(queue, link);
    }
}

static void on_site_changed(void *data)
{
    sites_mark(data);
}

static void on_health_changed(void *data)
{
    struct site *site = data;

    site->are_rules_stale = true;
    sites_mark(site);
}

struct site *site_add(struct sites *sites, const struct ip *address)
{
    struct site *site = calloc(1, sizeof *site);

    if (site == NULL) {
        return NULL;
    }
    site->address = *address;
    site->findings.address = *address;
    site->sites = sites;
    site->reach.surveyed.data = site;
    site->reach.surveyed.on_changed = on_site_changed;
    queue_init(&site->in_marked);
    queue_init(&site->in_commit);
    queue_init(&site->in_yielded);
    queue_init(&site->in_refused);
    queue_init(&site->in_reports);
    queue_init(&site->in_waiting);
    queue_init(&site->offering.in_exceptions);
    hash_table_add(&sites->table, &site->entry, &site->address, sizeof *address);
    return site;
}

void site_remove(struct site *site)
{
    queue_remove(&site->in_commit);
    queue_remove(&site->in_yielded);
    queue_remove(&site->in_refused);
    queue_remove(&site->in_reports);
    queue_remove(&site->in_waiting);
    reach_stop(&site->reach);
    witness_remove(&site->sites->witness, &site->witnessed);
    passage_forget(site);
    floats_forget(site);
    findings_forget(&site->sites->findings, &site->findings);
    offering_forget(site);
    queue_remove(&site->in_marked); /* Last, because the end of a finding may mark it. */
    hash_table_remove(&site->sites->table, &site->entry);
    health_free(site->health);
    free(site->traced);
    free(site->kernel_refusal);
    free(site->refusal);
    free(site);
}

/* Replaces *TEXT by a copy of VALUE; either may be NULL. Returns true if they differed. */
static bool set_text(struct sites *sites, char **text, const char *value)
{
    if (*text == NULL || value == NULL ? *text == value : strcmp(*text, value) == 0) {
        return false;
    }
    free(*text);
    *text = value == NULL ? NULL : strdup(value);
    sites->lacks_memory |= *text == NULL && value != NULL;
    return true;
}

static void log_site(enum log_level level, const char *message, const struct site *site,
                     const char *reason)
{
    char address[IP_TEXT_SIZE];

    if (log_enabled(level)) {
        ip_format(&site->address, address);
        log_event(level, "traffic", message, LOG_TEXT("address", address),
                  LOG_TEXT(reason == NULL ? NULL : "reason", reason));
    }
}

void site_set_kernel_refusal(struct site *site, const char *reason)
{
    if (set_text(site->sites, &site->kernel_refusal, reason)) {
        sites_mark(site);
    }
}

static void enter_answering(struct site *site, bool is_in_doubt)
{
    if (is_in_doubt) {
        site_enter(site, SITE_IN_DOUBT, (struct site_cause){.reason = "Another node may have it"});
    } else if (site->is_assigned) {
        site_enter(site, SITE_HOLDER, (struct site_cause){.reason = "The store names this node"});
    } else {
        site_enter(site, SITE_STAND_IN, (struct site_cause){.reason = "No other node has it"});
    }
}

void site_follow_link(struct site *site, bool is_in_doubt)
{
    if (site_is_answered(site)) {
        enter_answering(site, is_in_doubt);
    }
}

static bool is_direct(const struct catalog_record *record)
{
    return record != NULL && record->service != NULL && record->service->is_direct;
}

/* The first and the last of these records change what a route needs. */
static void count_direct(struct site *site, const struct catalog_record *record)
{
    struct sites *sites = site->sites;
    bool had_none = sites->n_direct == 0;

    sites->n_direct -= site->is_direct;
    site->is_direct = is_direct(record);
    sites->n_direct += site->is_direct;
    sites->catalog.routes_changed |= had_none != (sites->n_direct == 0);
}

static struct facts gather(const struct sites *sites, const struct site *site)
{
    struct facts facts = {0};
    const char *fault;
    bool is_own;

    facts.record = catalog_find(&sites->catalog, &site->address, &facts.route);
    if (facts.record == NULL) {
        return facts;
    }
    fault = facts.route == NULL ? NULL : routes_fault(&sites->routes, facts.route);
    if (facts.route == NULL || (facts.route->is_stray && fault != NULL)) {
        fault = "It isn't in a route of its network";
    }
    facts.route = facts.route == NULL ? NULL : routes_resolve(&sites->routes, facts.route);
    if (fault == NULL && !is_direct(facts.record)) {
        fault = link_find_excused_fault(sites->link, &site->address, facts.route->parent);
    }
    facts.is_routed = facts.record->is_bgp;
    /* A node that is a backend of direct return has the address as any other does. */
    is_own = link_is_own_address(sites->link, &site->address) &&
             !(is_direct(facts.record) && link_is_on_loopback(sites->link, &site->address));
    facts.is_assigned =
        sites->member_id == 0 ? site->is_adopted : facts.record->holder == sites->member_id;
    facts.has_rules = facts.record->service != NULL && !is_own;
    facts.is_floating =
        facts.record->is_floating && facts.record->fault == NULL && !is_own && !facts.is_routed;
    facts.is_valid = facts.has_rules || facts.is_floating;
    facts.has_interface = fault == NULL;
    if (facts.record->is_floating && facts.is_routed) {
        facts.refusal = ANNOUNCE_NO_FLOATING;
    } else if (!facts.is_valid) {
        facts.refusal = is_own ? "It is an address of this node" : facts.record->fault;
    } else {
        facts.refusal = fault != NULL ? fault : site->kernel_refusal;
    }
    return facts;
}

/* Follows the version of the record, and probes if IS_PROBED. */
static int update_health(struct site *site, const struct catalog_record *record, bool is_probed,
                         struct error *error)
{
    struct health *before = site->health;
    bool was_probed = before != NULL && before->prober != NULL;
    int rv = ERROR_NONE;

    if (before == NULL || before->version != record->version) {
        struct health *health = health_new(record, before);

        if (health == NULL) {
            return error_no_memory(error);
        }
        health->data = site;
        health->on_changed = on_health_changed;
        health->on_outcome = on_site_changed;
        site->health = health;
        site->are_rules_stale = true;
    }
    if (was_probed && record->is_bgp && !site->is_assigned) {
        offering_follow_holder(site, record);
    }
    if (!is_probed || !was_probed) {
        health_stop_probes(site->health);
        site->are_rules_stale |= health_follow_store(site->health, record);
    }
    if (is_probed && site->health->prober == NULL) {
        rv = health_start_probes(site->health, site->sites->prober, error);
    }
    rv = site->health->lacks_memory ? error_no_memory(error) : rv;
    /* Last, so that the prober keeps the targets that both versions have. */
    if (site->health != before) {
        health_free(before);
    }
    return rv;
}

static int remove_rules(struct site *site, struct error *error)
{
    site->is_held = false;
    queue_remove(&site->in_commit);
    if (site->health == NULL) {
        return ERROR_NONE;
    }
    health_free(site->health);
    site->health = NULL;
    set_text(site->sites, &site->kernel_refusal, NULL);
    site->sites->needs_commit = true;
    return forwarding_remove(site->sites->forwarding, &site->address, error);
}

static int update_clearance(struct site *site, const struct facts *facts, struct error *error)
{
    bool is_wanted = facts->is_mine && facts->is_valid && facts->has_interface && !facts->is_routed;

    if (facts->is_routed) {
        site->clearance.usage = USAGE_UNKNOWN;
    } else if (!facts->is_assigned) {
        clearance_follow(&site->clearance, facts->record);
    }
    return clearance_update(&site->clearance, site->sites->link, is_wanted ? facts->route : NULL,
                            &site->sites->findings, &site->findings, error);
}

/* An interface that is down doesn't end the translation, so that the flows survive its restart. It
 * ends the probes, which would blame the targets. They also wait until neighbours get answers. */
static int update_rules(struct site *site, const struct facts *facts, struct error *error)
{
    struct sites *sites = site->sites;
    bool is_held = facts->is_routed ? facts->route != NULL
                                    : facts->is_mine && site->clearance.usage == USAGE_SERVED;
    bool is_probed =
        is_held && facts->has_interface &&
        (site_is_answered(site) || facts->is_routed || facts->record->service->n_checks == 0);
    int rv = update_health(site, facts->record, is_probed, error);

    if (rv == ERROR_NONE && facts->route != NULL) {
        site->are_rules_stale |= service_set_parent(site->health->service, facts->route->parent);
    }
    if (rv == ERROR_NONE) {
        rv = target_places_note(site->health->service, sites->link, sites->survey,
                                site->reach.surveyed.odd_links != 0, &site->are_rules_stale, error);
    }
    if (rv == ERROR_NONE) {
        manners_update(site);
    }
    if (rv == ERROR_NONE && site->are_rules_stale) {
        site->are_rules_stale = false;
        sites->needs_commit = true;
        rv = forwarding_set(sites->forwarding, site->health->service, site->health->version, error);
    }
    if (rv == ERROR_NONE && is_held != site->is_held) {
        /* One that attracts clients already was adopted: the kernel still has the earlier rules. */
        bool must_wait = is_held && !site_attracts(site);

        site->is_held = is_held;
        site->commit = must_wait ? UINT64_MAX : 0;
        enqueue(&sites->uncommitted, &site->in_commit, must_wait);
        sites->needs_commit = true;
        rv = forwarding_hold(sites->forwarding, &site->address, is_held, error);
    }
    return rv;
}

/* Has the kernel trace the checked port of a floating address. It must follow the update of the rules,
 * because the address may have had rules until now, or have them from now on. */
static int update_traced(struct site *site, const struct facts *facts, struct error *error)
{
    const struct catalog_record *record = facts->record;
    struct sites *sites = site->sites;
    int64_t version = facts->is_floating && record->own_check != NULL ? record->version : 0;

    if (version == site->traced_version) {
        return ERROR_NONE;
    }
    site->traced_version = version;
    free(site->traced);
    site->traced = NULL;
    sites->needs_commit = true;
    if (version == 0) {
        set_text(sites, &site->kernel_refusal, NULL);
        return facts->has_rules ? ERROR_NONE
                                : forwarding_remove(sites->forwarding, &site->address, error);
    }
    site->traced = service_from_floating(&site->address, own_service_protocol(record),
                                         record->own_check->port);
    return site->traced == NULL ? error_no_memory(error)
                                : forwarding_set(sites->forwarding, site->traced, version, error);
}

static int answer(struct site *site, const struct route *route, struct error *error)
{
    struct sites *sites = site->sites;
    const struct claim_terms terms = {.is_stand_in = !site->is_assigned,
                                      .is_announced = !sites->catalog.is_loaded,
                                      .is_urgent = site->succession.is_urgent,
                                      .is_pulled = site->succession.is_pulled};
    int rv = link_hold(sites->link, &site->address, route_parent(route), terms, error);

    if (rv == ERROR_NONE) {
        enter_answering(site, link_is_in_doubt(sites->link, &site->address));
    }
    return rv;
}

static bool is_ready(const struct site *site, const struct facts *facts)
{
    if (facts->is_floating) {
        return site->clearance.usage == USAGE_SERVED && floats_is_ready(site);
    }
    return site->is_held && site->commit == 0 && (site_is_answered(site) || !site->awaits_flows);
}

/* Chooses among the states in which the node should have the address. */
static int update_wanted(struct site *site, const struct facts *facts, struct error *error)
{
    const char *failure = site->sites->failure;

    if (facts->refusal != NULL || failure[0] != '\0') {
        site_enter(
            site, SITE_FAULT,
            (struct site_cause){.reason = facts->refusal != NULL ? facts->refusal : failure});
        return ERROR_NONE;
    }
    if (site->state == SITE_FAULT || !is_ready(site, facts)) {
        site_enter(site, SITE_PROBING, (struct site_cause){.reason = "This node can serve it"});
    }
    return is_ready(site, facts) ? answer(site, facts->route, error) : ERROR_NONE;
}

static void update_refusal(struct site *site, const struct facts *facts)
{
    struct sites *sites = site->sites;

    sites->n_refused -= site->refusal != NULL && !site->is_refused_by_check;
    site->is_refused_by_check = facts->refusal != NULL && facts->is_floating &&
                                facts->has_interface && !site->floating->is_refused;
    if (set_text(sites, &site->refusal, facts->refusal)) {
        sites->has_news = true;
        /* The fault of a route is logged once for all its addresses, and a check as a finding. */
        if (facts->refusal != NULL && (!facts->is_floating || site->floating->is_refused) &&
            (facts->has_interface || !facts->is_valid || facts->route == NULL)) {
            log_site(LOG_LEVEL_WARNING, "Can't serve an address", site, facts->refusal);
        }
    }
    sites->n_refused += site->refusal != NULL && !site->is_refused_by_check;
    enqueue(&sites->refused, &site->in_refused, site->refusal != NULL);
}

static void update_succession(struct site *site, struct facts *facts)
{
    struct sites *sites = site->sites;
    bool can_serve = facts->is_valid && facts->refusal == NULL && sites->failure[0] == '\0';

    ties_set(site, facts->record == NULL ? NULL : &facts->record->with);
    succession_follow(site, facts->is_routed ? NULL : facts->record,
                      facts->is_assigned && !facts->is_routed, can_serve);
    sites->n_assigned -= site->is_assigned;
    sites->n_assigned += facts->is_assigned;
    site->is_assigned = facts->is_assigned;
    facts->is_mine = facts->is_routed ? facts->is_assigned : site_is_wanted(site);
    site->findings.is_yielded = site->state == SITE_YIELDED;
    site->findings.stands_in = site_stands_in(site);
}

static int update_reach(struct site *site, const struct facts *facts, struct error *error)
{
    struct sites *sites = site->sites;
    const struct reach_facts known = {
        .record = facts->record,
        .health = site->health,
        .parent = facts->has_interface ? facts->route->parent : "",
        .is_held = site->is_held && facts->is_mine,
        .is_confirmed = clock_monotonic_us() < sites->successions.confirmed_until_us,
        .stands_in = site_stands_in(site),
        .now_us = clock_monotonic_us(),
        .survey = sites->survey,
        .prober = sites->prober,
    };
    int rv = reach_update(&site->reach, facts->has_rules && facts->has_interface ? &known : NULL,
                          &sites->findings, &site->findings, error);

    enqueue(&sites->waiting, &site->in_waiting, site->reach.is_waiting);
    if (rv == ERROR_NONE) {
        oddities_check(&sites->findings, &site->findings,
                       known.is_held ? site->health->service : NULL,
                       facts->route != NULL && facts->route->is_stray, site->reach.surveyed.ways);
    }
    return rv;
}

static int update_floating(struct site *site, struct facts *facts, struct error *error)
{
    int rv;

    if (!facts->is_floating) {
        floats_forget(site);
        return ERROR_NONE;
    }
    rv = floats_follow(site, facts->record, facts->has_interface ? facts->route : NULL, error);
    if (rv == ERROR_NONE && facts->has_interface) {
        facts->refusal =
            floats_get_refusal(site, facts->record->holder != 0 && !facts->is_assigned);
    }
    return rv;
}

static void update_awaited_flows(struct site *site, const struct facts *facts)
{
    bool is_direct = facts->has_rules && facts->record->service->is_direct;

    if (is_direct && site->was_cut_off && facts->has_interface) {
        sites_doubt_flows(site->sites);
    }
    site->was_cut_off = is_direct && !facts->has_interface;
    site->awaits_flows = is_direct && site->sites->lacks_flows;
}

int site_update(struct site *site, struct error *error)
{
    struct sites *sites = site->sites;
    struct facts facts = gather(sites, site);
    bool was_answered = site_is_answered(site);
    bool had_rules = site->health != NULL;
    const struct service *held;
    int rv = update_floating(site, &facts, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    count_direct(site, facts.record);
    update_succession(site, &facts);
    rv = update_clearance(site, &facts, error);
    if (rv == ERROR_NONE) {
        rv = facts.has_rules ? update_rules(site, &facts, error) : remove_rules(site, error);
    }
    rv = rv != ERROR_NONE ? rv : update_traced(site, &facts, error);
    update_awaited_flows(site, &facts);
    if (rv == ERROR_NONE && site_is_wanted(site)) {
        rv = update_wanted(site, &facts, error);
    }
    rv = rv != ERROR_NONE
             ? rv
             : succession_watch(
                   site, facts.record,
                   facts.is_valid && facts.has_interface && !facts.is_routed ? facts.route : NULL,
                   error);
    /* A floating address has its own finding of that topic. */
    if (rv == ERROR_NONE && (!facts.is_floating || had_rules)) {
        rv = update_reach(site, &facts, error);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    update_refusal(site, &facts);
    if (facts.is_floating) {
        floats_update(site, facts.is_mine && facts.has_interface ? facts.route : NULL);
    }
    assert(!site->is_held || site->health != NULL);
    held = site->is_held ? site->health->service : NULL;
    open_ports_check(&sites->findings, &site->findings, held);
    findings_assign(&sites->findings, &site->findings, facts.is_mine);
    rv = offering_update(site, facts.is_routed ? facts.record : NULL, facts.route,
                         site->is_held && facts.refusal == NULL && sites->failure[0] == '\0',
                         facts.has_interface, error);
    if ((facts.has_rules || site->traced != NULL) && facts.has_interface) {
        passage_follow(sites->passage, site, facts.route->parent);
    } else {
        passage_forget(site);
    }
    /* It may be in a batch that was written before this change. */
    queue_remove(&site->in_reports);
    enqueue(&sites->reports, &site->in_reports,
            sites->member_id != 0 && facts.is_assigned && site->health != NULL &&
                site->health->prober != NULL && health_differs(site->health, facts.record));
    if (facts.record == NULL) {
        site_remove(site);
    } else if (site_is_answered(site) != was_answered && held != NULL && held->n_checks > 0) {
        sites_mark(site); /* To start or stop its probes. */
    }
    return rv;
}

int site_resume(struct site *site, struct error *error)
{
    struct sites *sites = site->sites;
    struct route route = {0};
    int rv;

    memcpy(route.parent, site->parent, sizeof route.parent);
    site->is_assigned = true;
    sites->n_assigned++;
    site_enter(site, SITE_PROBING, (struct site_cause){.reason = "An earlier run has held it"});
    rv = clearance_update(&site->clearance, sites->link, &route, &sites->findings, &site->findings,
                          error);
    return rv != ERROR_NONE ? rv : answer(site, &route, error);
}
