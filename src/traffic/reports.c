#include "traffic/reports.h"

static void write_address(struct json_writer *w, const char *key, const struct site *site)
{
    char address[IP_TEXT_SIZE];

    ip_format(&site->address, address);
    json_write_member(w, key, address);
}

static void write_refusal(struct json_writer *w, const struct site *site, const char *reason)
{
    json_write_object_begin(w);
    write_address(w, "address", site);
    json_write_member(w, "reason", reason);
    /* Only a cluster without lbstated of 0.2.0 has floating addresses. */
    if (reason == site->refusal && site->is_refused_by_check) {
        json_write_bool_member(w, "by_check", true);
    }
    json_write_object_end(w);
}

/* Those that are assigned to this node come first, because the leader has to move them. */
static void write_refused(const struct sites *sites, struct json_writer *w)
{
    size_t n = 0;

    json_write_array_begin(w);
    for (struct queue *i = sites->yielded.next; i != &sites->yielded && n < REPORTS_REFUSED_MAX;
         i = i->next) {
        const struct site *site = queue_object(i, struct site, in_yielded);

        if (succession_hands_over(site)) {
            write_refusal(w, site, "A stand-in has taken it");
            n++;
        }
    }
    for (int pass = 0; pass < 2; pass++) {
        for (struct queue *i = sites->refused.next; i != &sites->refused && n < REPORTS_REFUSED_MAX;
             i = i->next) {
            const struct site *site = queue_object(i, struct site, in_refused);

            if (site->is_assigned == (pass == 0)) {
                write_refusal(w, site, site->refusal);
                n++;
            }
        }
    }
    json_write_array_end(w);
}

static size_t count_answered(const struct sites *sites)
{
    return sites_count_answered(sites) - witness_count_served(&sites->witness) +
           witness_count_yielded(&sites->witness, sites->link);
}

/* NULL: nothing keeps the node from all addresses. */
static const char *find_failure(const struct sites *sites)
{
    if (sites->catalog.is_emptied) {
        return REPORTS_EMPTIED;
    }
    return sites->failure[0] != '\0' ? sites->failure : routes_failure(&sites->routes);
}

uint64_t reports_write_lease(struct sites *sites, const char *phase, struct buffer *body)
{
    const char *failure = find_failure(sites);
    struct json_writer w;
    uint64_t left_ms;

    json_writer_init(&w, body, false);
    json_write_object_begin(&w);
    json_write_member(&w, "phase", phase);
    json_write_key(&w, "routes");
    routes_write(&sites->routes, &w);
    json_write_member(&w, "failure", failure == NULL ? "" : failure);
    json_write_key(&w, "refused");
    write_refused(sites, &w);
    left_ms =
        witness_write(&sites->witness, sites->link, sites->member_id, sites->leader_level, &w);
    if (sites->leader_level >= 1) {
        json_write_key(&w, "level");
        json_write_integer(&w, LEASE_LEVEL);
        json_write_key(&w, "answered");
        json_write_integer(&w, (int64_t)count_answered(sites));
        json_write_key(&w, "links");
        link_write_segments(sites->link, &w);
        findings_write(&sites->findings, &w);
        offering_write(sites, &w);
    }
    json_write_object_end(&w);
    sites->has_news = false;
    return left_ms;
}

void reports_write_health(struct sites *sites, struct queue *sent, struct buffer *body)
{
    struct json_writer w;

    json_writer_init(&w, body, false);
    json_write_object_begin(&w);
    json_write_key(&w, "reports");
    json_write_array_begin(&w);
    for (size_t n = 0;
         n < REPORTS_BATCH_MAX && body->size < REPORTS_BATCH_SIZE && !queue_empty(&sites->reports);
         n++) {
        struct site *site = queue_object(queue_pop(&sites->reports), struct site, in_reports);
        const struct catalog_record *record = catalog_find(&sites->catalog, &site->address, NULL);

        json_write_object_begin(&w);
        json_write_member(&w, "project", record->project);
        json_write_member(&w, "network", record->network);
        write_address(&w, "name", site);
        json_write_key(&w, "record");
        health_write(site->health, record, &w);
        json_write_object_end(&w);
        queue_push(sent, &site->in_reports);
    }
    json_write_array_end(&w);
    json_write_object_end(&w);
}
