#include "traffic/control/session/reports.h"

#include "base/clock.h"
#include "traffic/control/bgp/advertisement.h"
#include "traffic/control/copies/copies.h"
#include "traffic/control/failover/vip_failover.h"
#include "traffic/control/floating/floats.h"
#include "traffic/control/health/health_report.h"
#include "traffic/control/vip/vip_rules.h"

static void write_refusal(struct json_writer *w, const struct vip *vip, enum refusal_code code,
                          const char *reason)
{
    json_write_object_begin(w);
    json_write_member(w, "address", IP_TEXT(&vip->address));
    json_write_member(w, "code", refusal_code_name(code));
    json_write_member(w, "reason", reason);
    if (code == REFUSAL_CHECK) {
        json_write_bool_member(w, "by_check", true);
        if (floats_has_other_role(vip)) {
            json_write_bool_member(w, "other_role", true);
        }
    }
    json_write_object_end(w);
}

/* Lists the VIPs that this node can't serve; first those assigned to it, which must move. */
static void write_refused(const struct vips *vips, struct json_writer *w)
{
    size_t n = 0;

    json_write_array_begin(w);
    for (struct queue *i = vips->failovers->yielded.next;
         i != &vips->failovers->yielded && n < REPORTS_REFUSED_MAX; i = i->next) {
        const struct vip *vip = queue_object(i, struct vip_failover, in_yielded)->vip;

        if (vip_failover_hands_over(vip)) {
            write_refusal(w, vip, REFUSAL_STAND_IN, "A stand-in has taken it");
            n++;
        }
    }
    for (int pass = 0; pass < 2; pass++) {
        for (struct queue *i = vips->reports->refused.next;
             i != &vips->reports->refused && n < REPORTS_REFUSED_MAX; i = i->next) {
            const struct vip *vip = queue_object(i, struct report_entry, in_refused)->vip;

            if (vip->is_assigned == (pass == 0)) {
                write_refusal(w, vip, vip->report->refusal_code, vip->refusal);
                n++;
            }
        }
    }
    json_write_array_end(w);
}

/* Returns who answers for the staged VIP, as far as this node knows. NULL: it doesn't know. */
static const char *find_answerer(const struct vip *vip, struct link_report *ret_report)
{
    *ret_report = (struct link_report){0};
    if (vip->conflict_check.terms.is_local) {
        return lease_answerer_name(ANSWERER_LOCAL);
    }
    if (vip->state >= VIP_HOLDER) {
        return lease_answerer_name(ANSWERER_LBSTATE);
    }
    if (vip->conflict_check.has_acd) {
        link_inspect(vip->vips->link, &vip->address, ret_report);
    }
    if (ret_report->conflict[0] != '\0') {
        return lease_answerer_name(ANSWERER_FOREIGN);
    }
    return ret_report->is_free ? lease_answerer_name(ANSWERER_NOBODY) : NULL;
}

/* Lists first the addresses that another program has on this node, which choose their holder. */
static void write_staged(const struct vips *vips, struct json_writer *w)
{
    size_t n = 0;

    json_write_key(w, "staged");
    json_write_array_begin(w);
    for (int pass = 0; pass < 2; pass++) {
        QUEUE_FOR_EACH(const struct report_entry, entry, &vips->reports->staged, in_staged) {
            const struct vip *vip = entry->vip;
            struct link_report report;
            const char *answerer = find_answerer(vip, &report);

            if (answerer != NULL && vip->conflict_check.terms.is_local == (pass == 0) &&
                n++ < LEASE_STAGED_MAX) {
                json_write_object_begin(w);
                json_write_member(w, "address", IP_TEXT(&vip->address));
                json_write_member(w, "answered_by", answerer);
                json_write_member(w, "mac", report.conflict);
                if (report.is_free) {
                    json_write_integer_member(
                        w, "free_ms",
                        (int64_t)(clock_monotonic_us() - report.free_since_us) / 1000);
                }
                json_write_object_end(w);
            }
        }
    }
    json_write_array_end(w);
}

static size_t count_answered(const struct vips *vips)
{
    return vips_count_answered(vips) + vips->n_in_state[VIP_STAGED] -
           liveness_count_served(&vips->failovers->liveness) +
           liveness_count_yielded(&vips->failovers->liveness, vips->link);
}

static const char *find_failure(const struct vips *vips)
{
    if (vips->catalog.is_emptied) {
        return REPORTS_EMPTIED;
    }
    return node_rules_have_failed(vips->rules) ? vips->rules->failure
                                               : routes_failure(&vips->routes);
}

uint64_t reports_write_lease(const struct vips *vips, const char *phase, struct buffer *body)
{
    const char *failure = find_failure(vips);
    struct json_writer w;
    uint64_t left_ms;

    json_writer_init(&w, body, false);
    json_write_object_begin(&w);
    json_write_member(&w, "phase", phase);
    json_write_key(&w, "routes");
    routes_write(&vips->routes, &w);
    json_write_member(&w, "failure", failure == NULL ? "" : failure);
    json_write_key(&w, "refused");
    write_refused(vips, &w);
    left_ms = liveness_write(&vips->failovers->liveness, vips->link, vips->member_id, &w);
    json_write_integer_member(&w, "level", LEASE_LEVEL);
    json_write_integer_member(&w, "answered", (int64_t)count_answered(vips));
    copies_write_lease(vips, &w);
    if (!queue_empty(&vips->reports->staged)) {
        write_staged(vips, &w);
    }
    json_write_key(&w, "links");
    segments_write(link_get_segments(vips->link), &w);
    findings_write(vips->findings, &w);
    advertisement_write(vips, &w);
    json_write_integer_member(&w, "revision", vips->catalog.revision);
    /* "patience_ms" is the name that earlier releases expect for this value. */
    json_write_integer_member(&w, "patience_ms", vips->failovers->liveness.extra_failover_ms);
    json_write_object_end(&w);
    return left_ms;
}

static void write_report(struct json_writer *w, const struct vip *vip,
                         const struct catalog_record *record)
{
    json_write_member(w, "project", record->project);
    json_write_member(w, "network", record->network);
    json_write_member(w, "name", IP_TEXT(&vip->address));
    json_write_key(w, "record");
    health_report_write(vip->health, vip->plan, record, w);
}

void reports_write_health(const struct vips *vips, struct queue *due, struct queue *sent,
                          struct buffer *body)
{
    struct json_writer w;

    json_writer_init(&w, body, false);
    json_write_object_begin(&w);
    json_write_key(&w, "reports");
    json_write_array_begin(&w);
    for (size_t n = 0;
         n < REPORTS_BATCH_MAX && body->size < REPORTS_BATCH_SIZE && !queue_empty(due); n++) {
        struct queue *link = queue_pop(due);
        const struct vip *vip = queue_object(link, struct report_entry, in_health)->vip;
        const struct catalog_record *record = catalog_find(&vips->catalog, &vip->address, NULL);

        json_write_object_begin(&w);
        write_report(&w, vip, record);
        json_write_object_end(&w);
        queue_push(sent, link);
    }
    json_write_array_end(&w);
    json_write_object_end(&w);
}

void reports_write_unstored(const struct vips *vips, struct json_writer *w)
{
    bool is_complete = true;

    json_write_key(w, "reports");
    json_write_array_begin(w);
    HASH_TABLE_FOR_EACH(const struct vip, vip, &vips->table, entry) {
        const struct catalog_record *record = catalog_find(&vips->catalog, &vip->address, NULL);

        if (w->buffer->size >= REPORTS_UNSTORED_SIZE) {
            is_complete = false;
            break;
        }
        if (record == NULL || vip->health == NULL || vip->health->prober == NULL ||
            vip->health->version != record->version ||
            !health_report_differs(vip->health, vip->plan, record)) {
            continue;
        }
        json_write_object_begin(w);
        write_report(w, vip, record);
        if (!vip->is_assigned && !vip_stands_in(vip)) {
            json_write_integer_member(w, "standby_for", (int64_t)record->holder);
        }
        json_write_object_end(w);
    }
    json_write_array_end(w);
    json_write_bool_member(w, "complete", is_complete);
}
