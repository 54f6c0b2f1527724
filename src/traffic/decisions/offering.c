#include "traffic/decisions/offering.h"

#include "base/clock.h"
#include "base/log.h"
#include "rules/offer.h"
#include "traffic/decisions/sites.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

/* Longer than an election, and than a restart of lbstated. */
#define STALE_AFTER_US UINT64_C(10000000)

enum fitness {
    FITNESS_DOWN, /* No backend passes its checks, although the store has some online. */
    FITNESS_NONE,
    FITNESS_PARTIAL, /* Some ports work. */
    FITNESS_FULL,    /* As far as it is known, no node is better. */
};

static bool is_willing(const struct sites *sites)
{
    return !sites->is_evacuated && !sites->is_leaving;
}

static enum offer_rank get_usual_rank(const struct site *site, const struct catalog_record *record)
{
    return offer_usual_rank(
        (struct offer_facts){.is_holder = site->is_assigned,
                             .is_direct = record->service != NULL && record->service->is_direct,
                             .is_willing = is_willing(site->sites),
                             .is_stale = site->sites->offerings.is_stale});
}

/* The topic `backends` is left out: it compares the node with the holder, for the leader. */
static bool is_unfit(const struct address_findings *of)
{
    for (size_t i = 0; i < FINDING_TOPICS; i++) {
        if (i != FINDING_BACKENDS && of->topics[i] != NULL &&
            of->topics[i]->severity == FINDING_UNFIT) {
            return true;
        }
    }
    return false;
}

static bool has_online_target(const struct service *service)
{
    for (size_t i = 0; i < service->n_checks; i++) {
        if (service->checks[i].status == CHECK_ONLINE) {
            return true;
        }
    }
    return false;
}

/* A port that is down everywhere is no reason to turn clients to another node. A confirmed holder is
 * about to report its own, and the leader then moves the address if that helps. What concerns all
 * addresses is a fault of connection tracking, which direct return doesn't need. */
static enum fitness judge(const struct site *site, const struct catalog_record *record)
{
    const struct finding *port = site->findings.topics[FINDING_PORT];
    const struct sites *sites = site->sites;

    if (is_unfit(&site->findings) ||
        (is_unfit(&sites->findings.all) && !record->service->is_direct) || site->reach.is_cut) {
        return FITNESS_NONE;
    }
    if (port == NULL || port->severity == FINDING_WARNING ||
        health_find_dissent(site->health, record, CHECK_OFFLINE) == NULL ||
        (site->is_assigned && clock_monotonic_us() < sites->successions.confirmed_until_us)) {
        return FITNESS_FULL;
    }
    return has_online_target(site->health->service) ? FITNESS_PARTIAL : FITNESS_DOWN;
}

/* FRR prefers the route of the loopback interface to that of a bridge, and FRR 8 confuses both. */
static bool is_hidden(const struct site *site, const struct catalog_record *record)
{
    const struct sites *sites = site->sites;

    return record != NULL && !record->is_whole && sites->offerings.uplinks != NULL &&
           uplinks_have_frr(sites->offerings.uplinks) &&
           link_is_on_loopback(sites->link, &site->address);
}

/* An unfit holder still offers, because the other nodes may have the same fault. */
static enum offer_rank choose_rank(const struct site *site, const struct catalog_record *record)
{
    enum fitness fitness = judge(site, record);
    bool is_direct = record->service->is_direct;
    bool wants = is_willing(site->sites);

    if (fitness == FITNESS_DOWN || is_hidden(site, record)) {
        return OFFER_NONE;
    }
    if (site->is_assigned) {
        return fitness == FITNESS_FULL && (wants || !is_direct) ? get_usual_rank(site, record)
                                                                : OFFER_STANDBY;
    }
    if (!wants || fitness == FITNESS_NONE) {
        return OFFER_NONE;
    }
    return fitness == FITNESS_FULL ? get_usual_rank(site, record) : OFFER_STANDBY;
}

/* The store has only the holder's results. */
static bool report_dissent(struct site *site, const struct catalog_record *record)
{
    const struct service_check *check =
        record == NULL || record->health == NULL || site->is_assigned || site->health == NULL
            ? NULL
            : health_find_dissent(site->health, record, CHECK_OFFLINE);
    char cause[FINDING_TEXT_MAX];
    char target[IP_TEXT_SIZE];

    if (check == NULL) {
        return false;
    }
    ip_format(&check->address, target);
    snprintf(cause, sizeof cause,
             "The backend %s fails this node's health check of port %u, but not the holder's last "
             "one, so this node sends it no clients",
             target, check->first);
    findings_set(&site->sites->findings, &site->findings, FINDING_OFFER, FINDING_WARNING, cause,
                 "Check the backend, and the node's link and routes to it");
    return true;
}

static bool report_subnet(struct site *site, const struct catalog_record *record)
{
    if (record == NULL || !site->is_assigned ||
        link_find_place(site->sites->link, &site->address, "") == NULL) {
        return false;
    }
    findings_set(
        &site->sites->findings, &site->findings, FINDING_OFFER, FINDING_WARNING,
        "The address is in a subnet of the node, but nobody answers neighbours for it, so "
        "clients on that link fail",
        "Choose routes outside that subnet, or give those clients a route over the router");
    return true;
}

/* The router has turned to the new holder, which resets the connections of NAT. Their flows here
 * would hold up each drain for days. */
static void note_holder(struct site *site, const struct catalog_record *record)
{
    struct offering *offering = &site->offering;
    uint64_t holder = record == NULL ? 0 : record->holder;

    if (offering->knows_holder && holder != offering->holder && holder != 0 && site->is_held &&
        !site->is_assigned && !record->is_whole && !record->service->is_direct) {
        forwarding_note_loss(site->sites->forwarding, &site->address);
        site->sites->needs_commit = true;
    }
    offering->holder = holder;
    offering->knows_holder = record != NULL;
}

/* Marks the site that offers the route of COVER, which may be NULL, unless that is UPDATED. */
static void mark_anchor(const struct cover *cover, const struct site *updated)
{
    struct cover_member *anchor = cover_get_anchor(cover);

    if (anchor != NULL && anchor != &updated->offering.in_cover) {
        sites_mark(queue_object(anchor, struct site, offering.in_cover));
    }
}

/* Stale records lower no share: each change of a route's rank would move connections of NAT. */
static enum cover_share judge_share(const struct site *site, const struct catalog_record *record,
                                    bool is_pending)
{
    enum offer_rank rank = site->offering.rank;

    if (rank == OFFER_NONE) {
        return is_pending ? SHARE_PENDING : SHARE_NONE;
    }
    return is_willing(site->sites) && rank == get_usual_rank(site, record) ? SHARE_FULL
                                                                           : SHARE_WEAK;
}

/* A record that no node can serve doesn't count. */
static int update_offer(struct site *site, const struct catalog_record *record,
                        const struct route *route, bool is_pending, struct error *error)
{
    struct offerings *all = &site->sites->offerings;
    struct cover_member *member = &site->offering.in_cover;
    bool counts = record != NULL && record->is_whole && record->service != NULL && route != NULL;
    struct shown_address wanted = {{site->address, site->address.family == 4 ? 32 : 128},
                                   site->offering.rank};

    if (member->cover != NULL &&
        (!counts || memcmp(&member->cover->route, &route->subnet, sizeof route->subnet) != 0)) {
        mark_anchor(covers_leave(&all->covers, member), site);
    }
    if (counts &&
        !covers_join(&all->covers, member, &route->subnet, judge_share(site, record, is_pending))) {
        return error_no_memory(error);
    }
    mark_anchor(member->cover, site);
    if (counts) {
        wanted.rank = cover_get_anchor(member->cover) == member ? member->cover->rank : OFFER_NONE;
        wanted.subnet.prefix = route->subnet.prefix;
    }
    return offers_set(all->offers, &wanted, error);
}

int offering_update(struct site *site, const struct catalog_record *record,
                    const struct route *route, bool can_serve, bool has_interface,
                    struct error *error)
{
    struct offering *offering = &site->offering;
    struct sites *sites = site->sites;
    struct offerings *all = &sites->offerings;
    enum offer_rank rank = OFFER_NONE;
    bool is_pending = false;
    bool is_exception;

    if (record == NULL && !offering->is_routed) {
        return ERROR_NONE;
    }
    if (record != NULL && can_serve) {
        /* An adopted offer stays as it is until the node knows better. */
        rank = sites->member_id == 0 ? offering->rank : choose_rank(site, record);
        is_pending = offering->rank == OFFER_NONE &&
                     (sites->member_id == 0 || site->commit != 0 || site->awaits_flows);
        rank = is_pending ? OFFER_NONE : rank;
    }
    is_exception = record != NULL && (!record->is_whole || record->service == NULL) &&
                   has_interface && rank != get_usual_rank(site, record);
    if (is_exception == queue_empty(&offering->in_exceptions)) {
        sites->has_news = true;
        queue_remove(&offering->in_exceptions);
        if (is_exception) {
            queue_push(&all->exceptions, &offering->in_exceptions);
        }
    }
    all->n_offered -= offering->rank != OFFER_NONE;
    all->n_offered += rank != OFFER_NONE;
    offering->is_routed = record != NULL;
    offering->rank = rank;
    if (is_hidden(site, record)) {
        findings_set(&sites->findings, &site->findings, FINDING_OFFER, FINDING_UNFIT,
                     "FRR can't follow the offer of the address, because it is on the node's lo",
                     "Take it from there, and run `ip route add local ADDRESS dev lo` instead");
    } else if (!report_dissent(site, record) && !report_subnet(site, record)) {
        findings_clear(&sites->findings, &site->findings, FINDING_OFFER);
    }
    note_holder(site, record);
    return update_offer(site, record, route, is_pending, error);
}

void offering_forget(struct site *site)
{
    covers_leave(&site->sites->offerings.covers, &site->offering.in_cover);
    queue_remove(&site->offering.in_exceptions);
}

static bool judge_records(struct sites *sites)
{
    struct offerings *all = &sites->offerings;
    uint64_t now_us = clock_monotonic_us();
    bool was_stale = all->is_stale;

    all->loaded_us = all->loaded_us != 0 ? all->loaded_us : now_us;
    all->is_stale =
        now_us >= MAX(all->loaded_us, sites->successions.confirmed_until_us) + STALE_AFTER_US;
    return all->is_stale != was_stale;
}

bool offering_review(struct sites *sites)
{
    struct offerings *all = &sites->offerings;

    if (all->n_offered != all->n_logged) {
        log_event(LOG_LEVEL_INFO, "traffic", "Offering addresses",
                  LOG_INTEGER("addresses", all->n_offered), LOG_INTEGER("before", all->n_logged));
        all->n_logged = all->n_offered;
    }
    return all->uplinks != NULL && judge_records(sites);
}

enum offer_rank offering_get_rank(const struct site *site)
{
    const struct cover *cover = site->offering.in_cover.cover;

    return cover != NULL ? cover->rank : site->offering.rank;
}

void offering_follow_holder(struct site *site, const struct catalog_record *record)
{
    struct health *health = site->health;

    if (site->offering.n_reports != record->n_reports && health->version == record->version &&
        (health_find_dissent(health, record, CHECK_ONLINE) != NULL ||
         health_find_dissent(health, record, CHECK_OFFLINE) != NULL)) {
        health_doubt_all(health);
    }
    site->offering.n_reports = record->n_reports;
}

/* Returns why no router can learn of any offer of FAMILY, or NULL. */
static const char *get_fault(const struct sites *sites, int family, const char **ret_remedy)
{
    const char *failure = offers_get_failure(sites->offerings.offers, family);

    if (failure != NULL) {
        *ret_remedy = "Let lbtrafficd have the interfaces lbstate0 and lbstate1: they need the "
                      "module bridge, and net.ipv6.conf.default.disable_ipv6=0 for IPv6";
        return failure;
    }
    *ret_remedy = "Start BIRD or FRR, and check its session with the router; see doc/bgp.md";
    return sites->offerings.uplinks != NULL && uplinks_lack_peering(sites->offerings.uplinks)
               ? "No routing daemon has a BGP session"
               : NULL;
}

const char *offering_get_obstacle(const struct site *site, const char **ret_remedy)
{
    const struct sites *sites = site->sites;

    if (offering_get_rank(site) != OFFER_NONE) {
        return get_fault(sites, site->address.family, ret_remedy);
    }
    *ret_remedy = "See `lbctl status`";
    if (site->refusal != NULL || sites->failure[0] != '\0') {
        return site->refusal != NULL ? site->refusal : sites->failure;
    }
    if (!is_willing(sites)) {
        return sites->is_evacuated ? "It is evacuated" : "It shuts down";
    }
    for (size_t i = 0; i < FINDING_TOPICS; i++) {
        const struct finding *own = site->findings.topics[i];
        const struct finding *finding = own != NULL ? own : sites->findings.all.topics[i];

        if (finding != NULL && finding->severity != FINDING_WARNING) {
            *ret_remedy = finding->remedy;
            return finding->cause;
        }
    }
    return "It isn't ready yet";
}

struct route_writer {
    const struct sites *sites;
    struct json_writer *w;
    size_t n;
};

static void write_route(void *data, const struct route *route, const char *fault)
{
    struct route_writer *writer = data;
    const struct cover *cover = covers_find(&writer->sites->offerings.covers, &route->subnet);
    const char *remedy = "Repair the interface, or correct the network's parent";
    char text[IP_TEXT_SIZE];

    if (writer->n++ >= ROUTES_MAX) {
        return;
    }
    if (fault == NULL) {
        fault = get_fault(writer->sites, route->subnet.address.family, &remedy);
    }
    ip_subnet_format(&route->subnet, text);
    json_write_object_begin(writer->w);
    json_write_member(writer->w, "route", text);
    if (cover != NULL) {
        json_write_bool_member(writer->w, "is_whole", true);
        json_write_member(writer->w, "rank", offer_rank_name(cover->rank));
    }
    if (fault != NULL) {
        json_write_member(writer->w, "fault", fault);
        json_write_member(writer->w, "remedy", remedy);
    }
    json_write_object_end(writer->w);
}

void offering_write(const struct sites *sites, struct json_writer *w)
{
    const struct queue *exceptions = &sites->offerings.exceptions;
    const struct queue *link = exceptions->next;

    if (sites->offerings.uplinks == NULL) {
        return;
    }
    json_write_key(w, "offer_routes");
    json_write_array_begin(w);
    routes_visit_bgp(&sites->routes, write_route, &(struct route_writer){sites, w, 0});
    json_write_array_end(w);
    json_write_bool_member(w, "offers_only_held", !is_willing(sites));
    json_write_bool_member(w, "offers_stale", sites->offerings.is_stale);
    json_write_key(w, "offer_exceptions");
    json_write_array_begin(w);
    for (size_t n = 0; link != exceptions && n < OFFER_EXCEPTIONS_MAX; link = link->next, n++) {
        const struct site *site = queue_object(link, struct site, offering.in_exceptions);
        char address[IP_TEXT_SIZE];

        ip_format(&site->address, address);
        json_write_object_begin(w);
        json_write_member(w, "address", address);
        json_write_member(w, "rank", offer_rank_name(site->offering.rank));
        json_write_object_end(w);
    }
    json_write_array_end(w);
    json_write_bool_member(w, "omits_exceptions", link != exceptions);
}
