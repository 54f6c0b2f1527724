#include "traffic/decisions/sites.h"

#include "base/log.h"
#include "traffic/decisions/manners.h"
#include "traffic/decisions/site_update.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

static void mark_all(struct sites *sites)
{
    for (struct site *site = sites_next(sites, NULL); site != NULL;
         site = sites_next(sites, site)) {
        sites_mark(site);
    }
}

static void mark_routed(struct sites *sites)
{
    for (struct site *site = sites->offerings.uplinks == NULL ? NULL : sites_next(sites, NULL);
         site != NULL; site = sites_next(sites, site)) {
        if (site->offering.is_routed) {
            sites_mark(site);
        }
    }
}

/* Finds or adds a site, and marks it. NULL: out of memory, which sites_settle() reports. */
static struct site *touch(struct sites *sites, const struct ip *address)
{
    struct site *site = sites_find(sites, address);

    if (site == NULL) {
        site = site_add(sites, address);
    }
    if (site == NULL) {
        sites->lacks_memory = true;
        return NULL;
    }
    sites_mark(site);
    return site;
}

static void on_record_changed(void *data, const struct ip *address)
{
    touch(data, address);
}

static struct site *adopt(struct sites *sites, const struct ip *address, const char *parent)
{
    struct site *site = touch(sites, address);

    if (site != NULL) {
        site->is_adopted = true;
        snprintf(site->parent, sizeof site->parent, "%s", parent);
        site->clearance.usage = USAGE_SERVED;
    }
    return site;
}

static void on_adopted(void *data, const struct ip *address, const char *parent)
{
    struct site *site = adopt(data, address, parent);

    if (site != NULL) {
        site->offering.is_routed = strcmp(parent, SERVICE_PARENT_BGP) == 0;
    }
}

/* Somebody may have flushed the rules since. */
static bool adopts_offer(void *data, const struct shown_address *shown)
{
    struct sites *sites = data;
    struct site *site = sites_find(sites, &shown->subnet.address);

    if (site == NULL || !site->offering.is_routed) {
        return false;
    }
    site->offering.rank = shown->rank;
    sites->offerings.n_offered++;
    return true;
}

static void on_unfit(struct findings *findings, struct address_findings *of)
{
    struct sites *sites = queue_object(findings, struct sites, findings);
    struct site *site = sites_find(sites, &of->address);

    if (of == &findings->all) {
        mark_routed(sites);
    } else if (site != NULL && site->offering.is_routed) {
        sites_mark(site);
    }
}

static void on_uplinks(void *data)
{
    struct sites *sites = data;

    sites->catalog.routes_changed = true;
    mark_routed(sites);
}

static void on_committed(void *data, uint64_t number, const char *failure)
{
    struct sites *sites = data;

    sites->has_news |= !sites->has_committed;
    sites->has_committed = true;
    if (strcmp(sites->failure, log_text_or_empty(failure)) != 0) {
        if (failure != NULL) {
            log_event(LOG_LEVEL_ERROR, "traffic", "The kernel refuses the rules",
                      LOG_TEXT("reason", failure));
        } else {
            log_event(LOG_LEVEL_INFO, "traffic", "The kernel has the rules");
        }
        snprintf(sites->failure, sizeof sites->failure, "%s", log_text_or_empty(failure));
        sites->has_news = true;
        mark_all(sites);
    }
    while (failure == NULL && !queue_empty(&sites->committed)) {
        struct site *site = queue_object(sites->committed.next, struct site, in_commit);

        if (site->commit > number) {
            break;
        }
        site->commit = 0;
        queue_remove(&site->in_commit);
        sites_mark(site);
    }
}

static void on_refused(void *data, const struct ip *address, const char *reason)
{
    struct site *site = sites_find(data, address);

    if (site != NULL) {
        site_set_kernel_refusal(site, reason);
    }
}

static void on_drained(void *data, const struct ip *address, int64_t tag, size_t backend)
{
    struct site *site = sites_find(data, address);

    if (site == NULL || site->health == NULL || site->health->version != tag ||
        backend >= site->health->n_backends) {
        return;
    }
    site->health->is_swept[backend] = true;
    if (!site->health->service->is_direct) {
        health_set_drained(site->health, backend);
        sites_mark(site);
    }
}

static void on_interfaces(void *data)
{
    struct sites *sites = data;

    sites->catalog.routes_changed = true;
    survey_repeat(sites->survey);
    mark_all(sites);
}

static void on_yielded(void *data, const struct frame *frame)
{
    struct sites *sites = data;
    struct site *site = sites_find(sites, &frame->address);

    assert(site != NULL && site_is_answered(site));
    forwarding_doubt_adopted(sites->forwarding);
    succession_on_yielded(site, frame);
    sites_mark(site);
}

static void on_doubt(void *data, const struct ip *address, bool is_in_doubt)
{
    site_follow_link(sites_find(data, address), is_in_doubt);
}

static void on_guarded(void *data, const struct ip *address)
{
    touch(data, address);
}

static bool is_backend(void *data, const struct ip *address, const struct mac *mac)
{
    return manners_is_backend(sites_find(data, address), mac);
}

static void on_announcing(void *data, const struct ip *address)
{
    floats_on_announcing(sites_find(data, address));
}

static void on_usage(void *data, const struct frame *frame)
{
    struct site *site = sites_find(data, &frame->address);

    if (site == NULL || site->offering.is_routed) {
        return;
    }
    if (frame->kind == FRAME_OFFER) {
        succession_on_offer(site, frame);
        return;
    }
    if (frame->kind == FRAME_CLAIM && !frame->is_private && floats_is_offered(site)) {
        succession_on_offer_taken(site, frame);
        sites_mark(site);
    } else if (succession_on_usage(site, frame)) {
        sites_mark(site);
    }
    if (!site_is_answered(site) && (!site->is_assigned || site->state == SITE_YIELDED)) {
        site->clearance.usage = frame->kind == FRAME_CLAIM ? USAGE_SERVED : USAGE_BLOCKED;
    }
}

static void on_silence(void *data)
{
    ((struct sites *)data)->successions.has_silence = true;
}

static void commit(struct sites *sites)
{
    uint64_t number = forwarding_commit(sites->forwarding);

    for (struct queue *i = sites->uncommitted.next; i != &sites->uncommitted; i = i->next) {
        queue_object(i, struct site, in_commit)->commit = number;
    }
    queue_move(&sites->committed, &sites->uncommitted);
    sites->needs_commit = false;
}

static void note_bgp(void *data, const struct route *route)
{
    *(bool *)data |= route->is_bgp != 0;
}

static int follow_uplinks(struct sites *sites, struct error *error)
{
    struct uplinks **uplinks = &sites->offerings.uplinks;
    bool has_bgp = false;

    catalog_visit_routes(&sites->catalog, note_bgp, &has_bgp);
    if (!has_bgp) {
        uplinks_close(*uplinks);
        *uplinks = NULL;
    }
    return has_bgp && *uplinks == NULL
               ? uplinks_open(sites->loop, on_uplinks, sites, uplinks, error)
               : ERROR_NONE;
}

static int check_routes(struct sites *sites, struct error *error)
{
    struct bridges bridges = {0};
    struct entrances entrances = {0};
    bool has_changed;
    int rv = follow_uplinks(sites, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    sites->witness.patience_ms = catalog_get_patience_ms(&sites->catalog);
    link_set_patience(sites->link, sites->witness.patience_ms);
    link_excuse_forwarding(sites->link, sites->n_direct > 0);
    rv = routes_check(&sites->routes, &sites->catalog, sites->link, sites->offerings.uplinks,
                      &has_changed, error);
    routes_find_bridges(&sites->routes, sites->link, &bridges);
    routes_find_entrances(&sites->routes, sites->link, &entrances);
    forwarding_set_entrances(sites->forwarding, &entrances);
    forwarding_set_bridges(sites->forwarding, &bridges);
    sites->catalog.routes_changed = false;
    sites->has_news = true;
    if (has_changed) {
        mark_all(sites);
    }
    return rv;
}

static int update_marked(struct sites *sites, struct error *error)
{
    struct queue *link;
    int rv = ERROR_NONE;

    while (rv == ERROR_NONE && (link = queue_pop(&sites->marked)) != NULL) {
        rv = site_update(queue_object(link, struct site, in_marked), error);
    }
    return rv;
}

static void update_speaker(const struct sites *sites)
{
    const size_t *counts = sites->states.counts;
    const struct speaker speaker = {
        /* Others would take an empty server for a recovered one that has deleted its addresses. */
        .history = sites->catalog.has_had_network ? sites->catalog.history : 0,
        .member_id = sites->member_id,
        .revision = (uint64_t)sites->catalog.revision,
        .is_failing = counts[SITE_FAULT] + counts[SITE_PROBING] > 0 ||
                      findings_fail_clients(&sites->findings),
        .is_willing = sites_is_willing(sites),
        .is_stopping = sites->is_stopping,
    };

    link_set_speaker(sites->link, &speaker);
}

int sites_settle(struct sites *sites, struct error *error)
{
    int rv = ERROR_NONE;

    if (sites->lacks_memory || sites->findings.lacks_memory) {
        return error_no_memory(error);
    }
    if (!sites->catalog.is_loaded) {
        floats_settle(sites);
        update_speaker(sites);
        return ERROR_NONE;
    }
    if (sites->catalog.routes_changed) {
        rv = check_routes(sites, error);
    }
    rv = rv != ERROR_NONE ? rv : update_marked(sites, error);
    if (rv == ERROR_NONE && offering_review(sites)) {
        mark_routed(sites);
        rv = update_marked(sites, error);
    }
    if (rv == ERROR_NONE) {
        succession_take(sites);
        rv = update_marked(sites, error);
    }
    if (rv == ERROR_NONE) {
        floats_settle(sites);
        rv = update_marked(sites, error);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    offers_apply(sites->offerings.offers);
    if (sites->needs_commit) {
        commit(sites);
    }
    if (sites_count_answered(sites) != sites->n_logged) {
        sites->has_news = true;
        log_event(LOG_LEVEL_INFO, "traffic", "Holding addresses",
                  LOG_INTEGER("addresses", sites_count_answered(sites)),
                  LOG_INTEGER("before", sites->n_logged));
        sites->n_logged = sites_count_answered(sites);
    }
    update_speaker(sites);
    return witness_settle(&sites->witness, sites->link, error);
}

void sites_set_member(struct sites *sites, uint64_t member_id)
{
    if (member_id != sites->member_id) {
        sites->member_id = member_id;
        mark_all(sites);
    }
}

void sites_note_flows(struct sites *sites)
{
    sites->lacks_flows = false;
    for (struct site *site = sites_next(sites, NULL); site != NULL;
         site = sites_next(sites, site)) {
        if (site->awaits_flows) {
            sites_mark(site);
        }
    }
}

void sites_set_evacuated(struct sites *sites, bool is_evacuated)
{
    if (is_evacuated != sites->is_evacuated) {
        sites->is_evacuated = is_evacuated;
        mark_routed(sites);
    }
}

void sites_leave(struct sites *sites)
{
    sites->is_leaving = true;
    sites->has_news = true;
    mark_routed(sites);
}

void sites_confirm(struct sites *sites, uint64_t until_us)
{
    struct queue *link;

    assert(sites->catalog.is_loaded && sites->member_id != 0 && queue_empty(&sites->marked));
    link_confirm(sites->link, until_us);
    succession_confirm(sites, until_us);
    while ((link = queue_pop(&sites->waiting)) != NULL) {
        sites_mark(queue_object(link, struct site, in_waiting));
    }
}

int sites_open(struct sites *sites, uv_loop_t *loop, struct error *error)
{
    const struct forwarding_options forwarding = {.loop = loop,
                                                  .data = sites,
                                                  .on_adopted = on_adopted,
                                                  .on_committed = on_committed,
                                                  .on_refused = on_refused,
                                                  .on_drained = on_drained};
    const struct link_options link = {.loop = loop,
                                      .data = sites,
                                      .on_interfaces = on_interfaces,
                                      .on_yielded = on_yielded,
                                      .on_doubt = on_doubt,
                                      .on_guarded = on_guarded,
                                      .on_usage = on_usage,
                                      .on_silence = on_silence,
                                      .on_announcing = on_announcing,
                                      .is_backend = is_backend};
    int rv;

    /* The first commit removes what an earlier run has left, even if there are no records. */
    *sites = (struct sites){.catalog = {.data = sites, .on_changed = on_record_changed},
                            .leader_level = LEASE_LEVEL,
                            .loop = loop,
                            .needs_commit = true};
    findings_init(&sites->findings);
    sites->findings.on_unfit = on_unfit;
    queue_init(&sites->offerings.exceptions);
    floats_init(&sites->floats);
    queue_init(&sites->refused);
    queue_init(&sites->reports);
    queue_init(&sites->marked);
    queue_init(&sites->uncommitted);
    queue_init(&sites->committed);
    queue_init(&sites->yielded);
    queue_init(&sites->waiting);
    rv = forwarding_open(&forwarding, &sites->forwarding, error);
    rv = rv != ERROR_NONE ? rv : link_open(&link, &sites->link, error);
    rv = rv != ERROR_NONE ? rv : floats_adopt(sites, adopt, error);
    rv = rv != ERROR_NONE ? rv
                          : offers_open(loop, adopts_offer, sites, &sites->offerings.offers, error);
    rv = rv != ERROR_NONE ? rv : prober_open(loop, &sites->prober, error);
    rv = rv != ERROR_NONE ? rv
                          : survey_open(loop, sites->link, sites->prober, &sites->survey, error);
    rv = rv != ERROR_NONE ? rv : passage_open(loop, sites, &sites->passage, error);
    for (struct site *site = sites_next(sites, NULL); site != NULL && rv == ERROR_NONE;
         site = sites_next(sites, site)) {
        rv = site->offering.is_routed ? ERROR_NONE : site_resume(site, error);
    }
    sites->n_logged = sites_count_answered(sites);
    return rv;
}

/* The modules free themselves while the loop runs to its end. */
static void on_closed(void *data)
{
    (void)data;
}

void sites_close(struct sites *sites)
{
    struct site *following;

    floats_part(sites);
    offers_close(sites->offerings.offers, sites->is_leaving);
    uplinks_close(sites->offerings.uplinks);
    sites->findings.on_unfit = NULL;
    for (struct site *site = sites_next(sites, NULL); site != NULL; site = following) {
        following = sites_next(sites, site);
        site_remove(site);
    }
    hash_table_close(&sites->table);
    covers_close(&sites->offerings.covers);
    findings_forget(&sites->findings, &sites->findings.all);
    witness_close(&sites->witness);
    routes_close(&sites->routes);
    catalog_close(&sites->catalog);
    survey_close(sites->survey);
    if (sites->passage != NULL) {
        passage_close(sites->passage);
    }
    if (sites->prober != NULL) {
        prober_close(sites->prober, on_closed, NULL);
    }
    if (sites->link != NULL) {
        link_close(sites->link, on_closed, NULL);
    }
    if (sites->forwarding != NULL) {
        forwarding_close(sites->forwarding, on_closed, NULL);
    }
}
