#include "test/torture/check_leases.h"

#include <inttypes.h>

#define PRINTED_MAX 20
#define REMOVAL_US  INT64_C(1000000) /* In which the leader removes a backend that must go. */

struct judge {
    const struct lease_event *begin;
    const struct lease_event *end;
    int64_t ttl_us;
    struct lease_report *report;
    FILE *file;
    /* Each backend's last acknowledged PUT. NULL: there is none, or its removal has been judged. */
    const struct lease_event *renewals[LEASE_BACKENDS_MAX];
    const struct lease_event *looks[LEASE_BALANCERS_MAX];
};

static bool is_acknowledged(const struct lease_event *e)
{
    return e->type == LEASE_CREATED || e->type == LEASE_RENEWED;
}

static bool is_put(const struct lease_event *e)
{
    return is_acknowledged(e) || e->type == LEASE_UNANSWERED;
}

static bool is_put_of(const struct lease_event *e, unsigned balancer, unsigned backend)
{
    return is_put(e) && e->balancer == balancer && e->backend == backend;
}

static void violate(struct judge *j, const char *rule, const struct lease_event *earlier,
                    const struct lease_event *later, const char *what)
{
    if (j->report->n_violations++ < PRINTED_MAX) {
        fprintf(j->file,
                "rule \"%s\" is broken: %s; see the lines %td and %td of the file leases, %" PRId64
                " ms apart\n",
                rule, what, earlier - j->begin + 1, later - j->begin + 1,
                (later->returned_us - earlier->sent_us) / 1000);
    }
}

/* -- Removals ---------------------------------------------------------------- */

/* True: from RENEWAL until UNTIL_US, its backend has sent a PUT in each half of the ttl. */
static bool has_kept_trying(const struct judge *j, const struct lease_event *renewal,
                            int64_t until_us)
{
    int64_t due_us = renewal->sent_us + j->ttl_us / 2;

    for (const struct lease_event *e = renewal + 1; e < j->end && due_us < until_us; e++) {
        if (is_put_of(e, renewal->balancer, renewal->backend) && e->sent_us <= due_us) {
            due_us = e->sent_us + j->ttl_us / 2;
        }
    }
    return due_us >= until_us;
}

/* True: the backend OTHER may have shown the leader by UNTIL_US that RENEWAL could have been repeated.
 * It has renewed half a ttl after RENEWAL, in a series that began half a ttl before UNTIL_US. */
static bool is_witness(const struct judge *j, unsigned other, const struct lease_event *renewal,
                       int64_t until_us, bool needs_answers)
{
    const struct lease_event *previous = NULL;
    int64_t series_us = 0;

    for (const struct lease_event *e = j->begin; e < j->end; e++) {
        if (!is_put_of(e, renewal->balancer, other) || e->sent_us >= until_us ||
            (needs_answers && !is_acknowledged(e))) {
            continue;
        }
        if (previous == NULL || e->sent_us - previous->returned_us > j->ttl_us) {
            series_us = e->sent_us;
        }
        if (e->returned_us >= renewal->sent_us + j->ttl_us / 2 &&
            series_us + j->ttl_us / 2 <= until_us) {
            return true;
        }
        previous = e;
    }
    return false;
}

/* SEEN has found the backend of RENEWAL missing. */
static void check_removal(struct judge *j, const struct lease_event *renewal,
                          const struct lease_event *seen)
{
    /* Only the answers to others show that the cluster worked while this backend failed. */
    const bool has_tried = has_kept_trying(j, renewal, seen->returned_us);

    j->report->n_removals++;
    if (seen->returned_us < renewal->sent_us + j->ttl_us) {
        violate(j, "lease-early", renewal, seen, "a backend was removed before its ttl had passed");
        return;
    }
    for (unsigned other = 0; other < LEASE_BACKENDS_MAX; other++) {
        if (other != renewal->backend &&
            is_witness(j, other, renewal, seen->returned_us, has_tried)) {
            return;
        }
    }
    violate(j, "lease-outage", renewal, seen,
            has_tried ? "a backend that kept trying was removed, although no other could renew"
                      : "a backend was removed, although no other was renewed meanwhile");
}

/* -- Backends that stay -------------------------------------------------------- */

/* True: one era has lasted from the PUT FIRST until LAST. In it, no earlier PUT of that backend was left
 * with a node that might pass it on later. */
static bool is_calm(const struct judge *j, const struct lease_event *first,
                    const struct lease_event *last)
{
    const struct lease_event *before = NULL;

    for (const struct lease_event *e = j->begin; e < j->end; e++) {
        if (e->type == LEASE_ERA && e->returned_us < first->sent_us) {
            before = e;
        } else if (e->type == LEASE_ERA && e->sent_us > last->returned_us) {
            return before != NULL && before->number == e->number;
        } else if (e < first && e->type == LEASE_UNANSWERED && e->backend == first->backend) {
            before = NULL;
        }
    }
    return false;
}

/* True: the backend OTHER was certainly renewed in each half of the ttl, from RENEWAL until LOOK. */
static bool is_regular(const struct judge *j, unsigned other, const struct lease_event *renewal,
                       const struct lease_event *look)
{
    const struct lease_event *previous = NULL;

    for (const struct lease_event *e = j->begin; e < j->end; e++) {
        if (!is_put_of(e, renewal->balancer, other) || !is_acknowledged(e)) {
            continue;
        }
        if (e->returned_us > renewal->sent_us &&
            (previous == NULL || e->returned_us - previous->sent_us > j->ttl_us / 2)) {
            return false;
        }
        if (e->sent_us > look->sent_us) {
            return true;
        }
        previous = e;
    }
    return false;
}

static bool is_silent(const struct judge *j, const struct lease_event *renewal, int64_t until_us)
{
    for (const struct lease_event *e = renewal + 1; e < j->end; e++) {
        if (is_put_of(e, renewal->balancer, renewal->backend)) {
            return e->sent_us > until_us;
        }
    }
    return true;
}

/* True: the backend of RENEWAL should have gone before LOOK. The leader may wait for a whole ttl, and
 * then for the next renewal of another backend. */
static bool is_overstaying(const struct judge *j, const struct lease_event *renewal,
                           const struct lease_event *look)
{
    if (look->sent_us <= renewal->returned_us + j->ttl_us * 3 / 2 + REMOVAL_US ||
        !is_silent(j, renewal, look->returned_us) || !is_calm(j, renewal, look)) {
        return false;
    }
    for (unsigned other = 0; other < LEASE_BACKENDS_MAX; other++) {
        if (other != renewal->backend && is_regular(j, other, renewal, look)) {
            return true;
        }
    }
    return false;
}

/* -- Revisions ----------------------------------------------------------------- */

/* True: a backend may have been created between the looks FIRST and LAST. A PUT can take effect after its
 * client has given up. */
static bool may_have_created(const struct judge *j, const struct lease_event *first,
                             const struct lease_event *last)
{
    for (const struct lease_event *e = j->begin; e < j->end; e++) {
        if (is_put(e) && e->type != LEASE_RENEWED && e->balancer == last->balancer &&
            e->returned_us + j->ttl_us >= first->sent_us && e->sent_us <= last->returned_us) {
            return true;
        }
    }
    return false;
}

/* -- The events ---------------------------------------------------------------- */

static void take_look(struct judge *j, const struct lease_event *look)
{
    const struct lease_event *previous = j->looks[look->balancer];

    for (unsigned backend = 0; backend < LEASE_BACKENDS_MAX; backend++) {
        const struct lease_event *renewal = j->renewals[backend];

        if (renewal == NULL || renewal->balancer != look->balancer ||
            renewal->returned_us >= look->sent_us) {
            continue;
        }
        if ((look->present & 1U << backend) == 0) {
            check_removal(j, renewal, look);
            j->renewals[backend] = NULL;
        } else if (is_overstaying(j, renewal, look)) {
            violate(j, "lease-late", renewal, look, "an abandoned backend stays in a calm cluster");
            j->renewals[backend] = NULL;
        }
    }
    if (previous != NULL && previous->present == look->present &&
        previous->number != look->number && !may_have_created(j, previous, look)) {
        violate(j, "lease-revision", previous, look, "renewals have changed the record's revision");
    }
    j->looks[look->balancer] = look;
}

static void take_renewal(struct judge *j, const struct lease_event *put)
{
    const struct lease_event *previous = j->renewals[put->backend];

    if (previous != NULL && put->type == LEASE_CREATED) {
        check_removal(j, previous, put);
    } else if (previous != NULL && put->sent_us > previous->returned_us + j->ttl_us) {
        j->report->n_outlasted++;
    }
    j->report->n_renewals++;
    j->renewals[put->backend] = put;
}

bool check_leases(const struct lease_history *history, struct lease_report *report, FILE *file)
{
    const size_t n_violations = report->n_violations;
    struct judge j = {
        .begin = history->events, .ttl_us = history->ttl_us, .report = report, .file = file};

    if (history->n_events == 0) {
        return true;
    }
    j.end = j.begin + history->n_events;
    for (const struct lease_event *e = j.begin; e < j.end; e++) {
        if (e->type == LEASE_LOOK) {
            take_look(&j, e);
        } else if (is_acknowledged(e)) {
            take_renewal(&j, e);
        }
    }
    return report->n_violations == n_violations;
}
