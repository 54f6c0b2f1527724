#include "traffic/core/findings.h"

#include "base/clock.h"
#include "base/hash_table.h"
#include "base/log.h"
#include "base/xalloc.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

/* One fault can concern thousands of addresses. Further lines get the level debug. */
#define LOGGED_MAX    20
#define LOG_PERIOD_US UINT64_C(10000000)

#define WITHOUT_GATEWAY    FINDING_SEVERITIES /* The index of the last queue. */
#define OMITTED_ROUTES_MAX 1024               /* As in struct lease_body. */

void findings_init(struct findings *findings)
{
    *findings = (struct findings){.all.is_assigned = true};
    for (size_t i = 0; i <= WITHOUT_GATEWAY; i++) {
        queue_init(&findings->queues[false][i]);
        queue_init(&findings->queues[true][i]);
    }
}

static enum log_level limit_level(struct findings *findings, enum log_level level)
{
    uint64_t period_us = clock_monotonic_us() / LOG_PERIOD_US * LOG_PERIOD_US;

    if (period_us != findings->log_period_us) {
        findings->log_period_us = period_us;
        findings->n_logged = 0;
    }
    return findings->n_logged++ < LOGGED_MAX ? level : LOG_LEVEL_DEBUG;
}

static void format_address(const struct address_findings *of, char out[IP_TEXT_SIZE])
{
    out[0] = '\0';
    if (of->address.family != 0) {
        ip_format(&of->address, out);
    }
}

static void log_finding(struct findings *findings, const struct finding *finding, bool has_ended)
{
    bool warns = finding->owner->is_assigned && !has_ended;
    char address[IP_TEXT_SIZE];

    format_address(finding->owner, address);
    log_event(limit_level(findings, warns ? LOG_LEVEL_WARNING : LOG_LEVEL_INFO), "traffic",
              has_ended ? "A problem has ended" : "Found a problem",
              LOG_TEXT("address", address[0] == '\0' ? "all" : address),
              LOG_TEXT("code", finding_type_of(finding->code)->name),
              LOG_TEXT("severity", finding_severity_name(finding->severity)),
              LOG_TEXT("cause", finding->cause),
              LOG_TEXT(has_ended ? NULL : "remedy", finding->remedy));
}

static void drop(struct findings *findings, struct finding **slot)
{
    if (*slot != NULL) {
        queue_remove(&(*slot)->link);
        free(*slot);
        *slot = NULL;
        findings->has_news = true;
    }
}

static enum finding_topic topic_of(const struct finding *finding)
{
    return finding_type_of(finding->code)->topic;
}

static bool is_unfit(const struct finding *finding)
{
    return finding != NULL && finding->severity == FINDING_UNFIT;
}

static void enqueue(struct findings *findings, struct finding *finding)
{
    size_t index = is_unfit(finding) && topic_of(finding) == FINDING_ROUTER ? WITHOUT_GATEWAY
                                                                            : finding->severity;

    queue_push(&findings->queues[finding->owner->is_assigned][index], &finding->link);
}

static void note_change(struct findings *findings, struct address_findings *of,
                        const struct finding *before, const struct finding *after)
{
    if (findings->on_unfit != NULL && is_unfit(before) != is_unfit(after)) {
        findings->on_unfit(findings, of);
    }
}

void findings_put(struct findings *findings, struct address_findings *of,
                  const struct finding_text *text)
{
    const struct finding_type *type = finding_type_of(text->code);
    struct finding *finding = of->topics[type->topic];
    size_t cause_size = strlen(text->cause);
    size_t remedy_size = strlen(text->remedy);

    assert((int)text->severity <= (int)type->severity);
    if (finding != NULL && finding->code == text->code && finding->severity == text->severity &&
        strcmp(finding->cause, text->cause) == 0 && strcmp(finding->remedy, text->remedy) == 0) {
        return;
    }
    finding = xcalloc(1, sizeof *finding + cause_size + remedy_size + 2);
    finding->code = text->code;
    finding->severity = text->severity;
    finding->cause = memcpy(finding->texts, text->cause, cause_size);
    finding->remedy = memcpy(finding->texts + cause_size + 1, text->remedy, remedy_size);
    finding->owner = of;
    note_change(findings, of, of->topics[type->topic], finding);
    drop(findings, &of->topics[type->topic]);
    of->topics[type->topic] = finding;
    enqueue(findings, finding);
    findings->has_news = true;
    log_finding(findings, finding, false);
}

void findings_set(struct findings *findings, struct address_findings *of, enum finding_code code,
                  const struct finding_fields *fields)
{
    struct finding_text text;

    finding_describe(code, fields, &text);
    findings_put(findings, of, &text);
}

void findings_clear(struct findings *findings, struct address_findings *of,
                    enum finding_topic topic)
{
    if (of->topics[topic] != NULL) {
        log_finding(findings, of->topics[topic], true);
        note_change(findings, of, of->topics[topic], NULL);
        drop(findings, &of->topics[topic]);
    }
}

void findings_forget(struct findings *findings, struct address_findings *of)
{
    for (size_t i = 0; i < FINDING_TOPICS; i++) {
        drop(findings, &of->topics[i]);
    }
}

void findings_assign(struct findings *findings, struct address_findings *of, bool is_assigned)
{
    if (of->is_assigned == is_assigned) {
        return;
    }
    of->is_assigned = is_assigned;
    for (size_t i = 0; i < FINDING_TOPICS; i++) {
        struct finding *finding = of->topics[i];

        if (finding != NULL) {
            queue_remove(&finding->link);
            enqueue(findings, finding);
            findings->has_news = true;
            if (is_assigned) {
                log_finding(findings, finding, false);
            }
        }
    }
}

/* These topics say that clients fail, but not that the fault is this node's. */
static bool is_symptom(enum finding_topic topic)
{
    return topic == FINDING_SELF_TEST || topic == FINDING_REPLIES || topic == FINDING_TRANSFERS;
}

bool findings_have_cause(const struct address_findings *of)
{
    for (enum finding_topic topic = 0; topic < FINDING_TOPICS; topic++) {
        if (!is_symptom(topic) && of->topics[topic] != NULL &&
            of->topics[topic]->severity != FINDING_WARNING) {
            return true;
        }
    }
    return false;
}

bool findings_fail_clients(const struct findings *findings)
{
    const struct queue *unserved = &findings->queues[true][FINDING_UNSERVED];

    for (size_t i = 0; i < FINDING_TOPICS; i++) {
        const struct finding *finding = findings->all.topics[i];

        if (finding != NULL && finding->severity != FINDING_WARNING) {
            return true;
        }
    }
    for (const struct queue *i = unserved->next; i != unserved; i = i->next) {
        if (topic_of(queue_object(i, struct finding, link)) != FINDING_SELF_TEST) {
            return true;
        }
    }
    return !queue_empty(&findings->queues[true][FINDING_UNFIT]) ||
           !queue_empty(&findings->queues[true][WITHOUT_GATEWAY]);
}

bool findings_leave_unserved(const struct findings *findings, enum finding_topic topic)
{
    for (size_t is_assigned = 0; is_assigned < 2; is_assigned++) {
        const struct queue *queue = &findings->queues[is_assigned][FINDING_UNSERVED];

        for (const struct queue *i = queue->next; i != queue; i = i->next) {
            const struct finding *finding = queue_object(i, struct finding, link);

            if (topic_of(finding) == topic && finding->owner->address.family != 0) {
                return true;
            }
        }
    }
    return false;
}

/* -- The findings of a lease ----------------------------------------------- */

struct sent_finding {
    const struct finding *finding;
    int64_t n_more;
    struct hash_entry by_cause;
};

struct omitted_route {
    const struct ip_subnet *subnet;
    struct hash_entry by_subnet;
};

struct selection {
    uint64_t lease; /* Its number. */
    struct sent_finding sent[FINDINGS_SENT_MAX];
    size_t n_sent;
    bool omits_unfit;
    int64_t n_more_failing;
    struct omitted_route routes[OMITTED_ROUTES_MAX];
    size_t n_routes;
    struct hash_table routes_by_subnet;
};

static void select_finding(struct selection *selection, const struct finding *finding)
{
    selection->sent[selection->n_sent++] = (struct sent_finding){.finding = finding};
    finding->owner->counted_in = selection->lease;
}

/* Counts the findings from LINK to the end of QUEUE, each address once. The sent ones of that queue begin
 * at FIRST. */
static void count_rest(struct selection *selection, size_t first, const struct queue *queue,
                       const struct queue *link)
{
    struct hash_table causes = {0};

    for (size_t i = first; i < selection->n_sent; i++) {
        struct sent_finding *sent = &selection->sent[i];
        const char *cause = sent->finding->cause;

        if (hash_table_find(&causes, cause, strlen(cause)) == NULL) {
            hash_table_add(&causes, &sent->by_cause, cause, strlen(cause));
        }
    }
    for (; link != queue; link = link->next) {
        const struct finding *finding = queue_object(link, struct finding, link);
        struct address_findings *of = finding->owner;
        struct sent_finding *same;

        if (of->address.family == 0 || of->is_yielded || of->counted_in == selection->lease) {
            continue;
        }
        of->counted_in = selection->lease;
        same = hash_table_object(hash_table_find(&causes, finding->cause, strlen(finding->cause)),
                                 struct sent_finding, by_cause);
        if (same != NULL) {
            same->n_more++;
        } else if (of->is_assigned && finding->severity != FINDING_WARNING) {
            selection->n_more_failing++;
        }
    }
    hash_table_close(&causes);
}

/* Notes the routes of the findings from LINK to the end of QUEUE. One lost gateway concerns all addresses
 * of its link and family, and no others. False: the lease can't say that. */
static bool note_routes(struct selection *selection, const struct queue *queue,
                        const struct queue *link)
{
    for (; link != queue; link = link->next) {
        const struct ip_subnet *subnet = &queue_object(link, struct finding, link)->owner->route;
        struct omitted_route *route;

        if (hash_table_find(&selection->routes_by_subnet, subnet, sizeof *subnet) != NULL) {
            continue;
        }
        if (selection->n_routes == OMITTED_ROUTES_MAX) {
            return false;
        }
        route = &selection->routes[selection->n_routes++];
        route->subnet = subnet;
        hash_table_add(&selection->routes_by_subnet, &route->by_subnet, subnet, sizeof *subnet);
    }
    return true;
}

static void select_queue(struct selection *selection, const struct findings *findings,
                         bool is_assigned, size_t index)
{
    const struct queue *queue = &findings->queues[is_assigned][index];
    const struct queue *link = queue->next;
    const size_t first = selection->n_sent;

    for (; link != queue && selection->n_sent < FINDINGS_SENT_MAX; link = link->next) {
        const struct finding *finding = queue_object(link, struct finding, link);

        /* The self-test of a yielded address is about its stand-in. */
        if (finding->owner != &findings->all &&
            (!finding->owner->is_yielded || topic_of(finding) == FINDING_SELF_TEST)) {
            select_finding(selection, finding);
        }
    }
    if (link == queue) {
        return;
    }
    selection->omits_unfit |= index == FINDING_UNFIT ||
                              (index == WITHOUT_GATEWAY && !note_routes(selection, queue, link));
    if (selection->n_sent > first || (is_assigned && index != FINDING_WARNING)) {
        count_rest(selection, first, queue, link);
    }
}

static void write_finding(struct json_writer *w, const struct sent_finding *sent)
{
    const struct finding *finding = sent->finding;
    char address[IP_TEXT_SIZE];

    format_address(finding->owner, address);
    json_write_object_begin(w);
    json_write_member(w, "address", address);
    json_write_member(w, "code", finding_type_of(finding->code)->name);
    json_write_member(w, "topic", finding_topic_name(topic_of(finding)));
    json_write_member(w, "severity", finding_severity_name(finding->severity));
    json_write_member(w, "cause", finding->cause);
    json_write_member(w, "remedy", finding->remedy);
    if (finding->owner->stands_in) {
        json_write_bool_member(w, "stands_in", true);
    }
    if (sent->n_more > 0) {
        json_write_integer_member(w, "more", sent->n_more);
    }
    json_write_object_end(w);
}

static void write_routes(struct json_writer *w, const struct selection *selection)
{
    json_write_key(w, "omitted_gateway_routes");
    json_write_array_begin(w);
    for (size_t i = 0; i < selection->n_routes; i++) {
        char text[IP_TEXT_SIZE];

        ip_subnet_format(selection->routes[i].subnet, text);
        json_write_string(w, text);
    }
    json_write_array_end(w);
}

void findings_write(struct findings *findings, struct json_writer *w)
{
    struct selection selection = {.lease = ++findings->n_leases};

    for (size_t i = 0; i < FINDING_TOPICS; i++) {
        if (findings->all.topics[i] != NULL) {
            select_finding(&selection, findings->all.topics[i]);
        }
    }
    /* What moves an address or fails its clients comes first. */
    select_queue(&selection, findings, true, FINDING_UNFIT);
    select_queue(&selection, findings, true, WITHOUT_GATEWAY);
    select_queue(&selection, findings, true, FINDING_UNSERVED);
    select_queue(&selection, findings, false, FINDING_UNFIT);
    select_queue(&selection, findings, false, WITHOUT_GATEWAY);
    select_queue(&selection, findings, false, FINDING_UNSERVED);
    select_queue(&selection, findings, true, FINDING_WARNING);
    select_queue(&selection, findings, false, FINDING_WARNING);

    json_write_key(w, "findings");
    json_write_array_begin(w);
    for (size_t i = 0; i < selection.n_sent; i++) {
        write_finding(w, &selection.sent[i]);
    }
    json_write_array_end(w);
    json_write_bool_member(w, "omits_unfit", selection.omits_unfit);
    if (selection.n_routes > 0) {
        write_routes(w, &selection);
    }
    hash_table_close(&selection.routes_by_subnet);
    if (selection.n_more_failing > 0) {
        json_write_integer_member(w, "more_failing", selection.n_more_failing);
    }
    findings->has_news = false;
}
