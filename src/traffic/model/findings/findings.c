#include "traffic/model/findings/findings.h"

#include "base/clock.h"
#include "base/hash_table.h"
#include "base/log.h"
#include "base/xalloc.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

/* One fault can concern thousands of addresses. Lines beyond this limit get the level debug. */
#define LOGGED_MAX    20
#define LOG_PERIOD_US UINT64_C(10000000)

#define WITHOUT_GATEWAY    FINDING_SEVERITIES /* Index of the queue of lost-gateway findings. */
#define OMITTED_ROUTES_MAX 1024 /* The most omitted_gateway_routes in a lease (lease_body). */

/* finding_owners.h explains these two enums. */
enum scope { ONE_ADDRESS, ALL_ADDRESSES, HOST_ONLY };
enum evidence { CAUSE, LOST_REPLIES, FAILED_TRANSFERS, FAILED_TRIALS };

static const struct {
    enum finding_topic topic;
    enum scope scope;
    enum evidence evidence;
} owners[FINDING_OWNERS] = {
#define ROW(owner, topic, scope, evidence) {FINDING_##topic, scope, evidence},
#include "traffic/model/findings/finding_owners.h"
#undef ROW
};

struct findings {
    struct node *node;
    struct finding *first;
    uint64_t counted_in; /* The number of the last lease that named or counted the address. */
    struct ip address;   /* The family is 0 for the findings of the host. */
    struct ip_subnet route;
    struct findings_role role;
};

/* The state that the findings of the host and of all addresses have in common. */
struct node {
    struct findings host;
    void (*on_unfit)(void *data, const struct ip *address);
    void *data;
    bool has_news;
    /* The findings to log and send. The first index is 1 if this node should serve their address.
     * The second is their severity, or WITHOUT_GATEWAY for those about a lost gateway. */
    struct queue queues[2][FINDING_SEVERITIES + 1];
    uint64_t n_leases;
    uint64_t log_period_us;
    unsigned n_logged;
};

struct findings *findings_new(void (*on_unfit)(void *data, const struct ip *address), void *data)
{
    struct node *node = xcalloc(1, sizeof *node);

    *node = (struct node){
        .host = {.node = node, .role.is_assigned = true}, .on_unfit = on_unfit, .data = data};
    for (size_t i = 0; i <= WITHOUT_GATEWAY; i++) {
        queue_init(&node->queues[false][i]);
        queue_init(&node->queues[true][i]);
    }
    return &node->host;
}

struct findings *findings_add(struct findings *host, const struct ip *address)
{
    struct findings *of = xcalloc(1, sizeof *of);

    *of = (struct findings){.node = host->node, .address = *address};
    return of;
}

void findings_free(struct findings *of)
{
    while (of != NULL && of->first != NULL) {
        struct finding *finding = of->first;

        of->first = finding->next;
        of->node->has_news = true;
        queue_remove(&finding->link);
        free(finding);
    }
    free(of); /* For the host this frees the whole struct node, whose first member OF is. */
}

static bool is_host(const struct findings *of)
{
    return of == &of->node->host;
}

static enum finding_topic topic_of(const struct finding *finding)
{
    return owners[finding->owner].topic;
}

static bool is_unfit(const struct finding *finding)
{
    return finding != NULL && finding->severity == FINDING_UNFIT;
}

/* -- What is shown --------------------------------------------------------- */

static bool hides(const struct finding *a, const struct finding *b)
{
    return a->severity != b->severity ? a->severity > b->severity : a->owner < b->owner;
}

static struct finding *find_shown(const struct findings *of, enum finding_topic topic)
{
    struct finding *shown = NULL;

    for (struct finding *i = of->first; i != NULL; i = i->next) {
        if (topic_of(i) == topic && owners[i->owner].scope != HOST_ONLY &&
            (shown == NULL || hides(i, shown))) {
            shown = i;
        }
    }
    return shown;
}

const struct finding *findings_get(const struct findings *of, enum finding_topic topic)
{
    return find_shown(of, topic);
}

bool findings_are_unfit_except(const struct findings *of, enum finding_topic ignored)
{
    const struct finding *i = of->first;

    while (i != NULL && (!is_unfit(i) || topic_of(i) == ignored || topic_of(i) == FINDING_MOVE)) {
        i = i->next;
    }
    return i != NULL;
}

bool findings_explain(const struct findings *of, enum finding_owner owner)
{
    for (const struct finding *i = of->first; i != NULL; i = i->next) {
        if (i->severity != FINDING_WARNING && owners[i->owner].evidence < owners[owner].evidence) {
            return true;
        }
    }
    return !is_host(of) && findings_explain(&of->node->host, owner);
}

bool findings_fail_clients(const struct findings *host)
{
    const struct queue *assigned = host->node->queues[true];
    const struct queue *unserved = &assigned[FINDING_UNSERVED];

    QUEUE_FOR_EACH(const struct finding, i, unserved, link) {
        if (topic_of(i) != FINDING_SELF_TEST) {
            return true;
        }
    }
    return !queue_empty(&assigned[FINDING_UNFIT]) || !queue_empty(&assigned[WITHOUT_GATEWAY]);
}

bool findings_leave_unserved(const struct findings *host, enum finding_topic topic)
{
    for (size_t is_assigned = 0; is_assigned < 2; is_assigned++) {
        const struct queue *queue = &host->node->queues[is_assigned][FINDING_UNSERVED];

        QUEUE_FOR_EACH(const struct finding, finding, queue, link) {
            if (topic_of(finding) == topic && !is_host(finding->of)) {
                return true;
            }
        }
    }
    return false;
}

bool findings_have_news(const struct findings *host)
{
    return host->node->has_news;
}

/* -- Changes --------------------------------------------------------------- */

static enum log_level limit_level(struct node *node, enum log_level level)
{
    uint64_t period_us = clock_monotonic_us() / LOG_PERIOD_US * LOG_PERIOD_US;

    if (period_us != node->log_period_us) {
        node->log_period_us = period_us;
        node->n_logged = 0;
    }
    return node->n_logged++ < LOGGED_MAX ? level : LOG_LEVEL_DEBUG;
}

static void format_address(const struct findings *of, char out[IP_TEXT_SIZE])
{
    out[0] = '\0';
    if (!is_host(of)) {
        ip_format(&of->address, out);
    }
}

static void log_finding(const struct finding *finding, bool has_ended)
{
    bool warns = finding->of->role.is_assigned && !has_ended;
    char address[IP_TEXT_SIZE];

    format_address(finding->of, address);
    log_event(limit_level(finding->of->node, warns ? LOG_LEVEL_WARNING : LOG_LEVEL_INFO), "traffic",
              has_ended ? "A problem has ended" : "Found a problem",
              LOG_TEXT("address", address[0] == '\0' ? "all" : address),
              LOG_TEXT("code", finding_type_of(finding->code)->name),
              LOG_TEXT("severity", finding_severity_name(finding->severity)),
              LOG_TEXT("cause", finding->cause),
              LOG_TEXT(has_ended ? NULL : "remedy", finding->remedy));
}

static void enqueue(struct finding *finding)
{
    struct node *node = finding->of->node;
    size_t index = is_unfit(finding) && topic_of(finding) == FINDING_ROUTER ? WITHOUT_GATEWAY
                                                                            : finding->severity;

    queue_remove(&finding->link);
    queue_push(&node->queues[finding->of->role.is_assigned][index], &finding->link);
    node->has_news = true;
}

static struct finding **find_slot(struct findings *of, enum finding_owner owner)
{
    struct finding **slot = &of->first;

    assert(is_host(of) == (owners[owner].scope != ONE_ADDRESS));
    while (*slot != NULL && (*slot)->owner != owner) {
        slot = &(*slot)->next;
    }
    return slot;
}

/* Replaces the finding of OWNER, and takes ownership of FINDING. NULL clears the finding. */
static void replace(struct findings *of, enum finding_owner owner, struct finding *finding)
{
    const bool has_rivals = owners[owner].scope != HOST_ONLY;
    struct finding **slot = find_slot(of, owner);
    struct finding *old = *slot;
    struct finding *before = has_rivals ? find_shown(of, owners[owner].topic) : old;
    struct finding *after;

    *slot = old == NULL ? NULL : old->next;
    if (finding != NULL) {
        finding->next = of->first;
        of->first = finding;
    }
    after = has_rivals ? find_shown(of, owners[owner].topic) : finding;
    if (before != after && before != NULL) {
        queue_remove(&before->link);
        of->node->has_news = true;
        if (finding == NULL) {
            log_finding(before, true);
        }
    }
    if (before != after && after != NULL) {
        enqueue(after);
        log_finding(after, false);
    }
    if (of->node->on_unfit != NULL && is_unfit(before) != is_unfit(after)) {
        of->node->on_unfit(of->node->data, is_host(of) ? NULL : &of->address);
    }
    free(old);
}

void findings_clear(struct findings *of, enum finding_owner owner)
{
    if (*find_slot(of, owner) != NULL) {
        replace(of, owner, NULL);
    }
}

void findings_put(struct findings *of, enum finding_owner owner, const struct finding_text *text)
{
    struct finding *finding = *find_slot(of, owner);
    size_t cause_size;
    size_t remedy_size;

    if (text->code == CODE_NONE) {
        findings_clear(of, owner);
        return;
    }
    assert(finding_type_of(text->code)->topic == owners[owner].topic);
    assert((int)text->severity <= (int)finding_type_of(text->code)->severity);
    if (finding != NULL && finding->code == text->code && finding->severity == text->severity &&
        strcmp(finding->cause, text->cause) == 0 && strcmp(finding->remedy, text->remedy) == 0) {
        return;
    }
    cause_size = strlen(text->cause);
    remedy_size = strlen(text->remedy);
    finding = xcalloc(1, sizeof *finding + cause_size + remedy_size + 2);
    finding->code = text->code;
    finding->severity = text->severity;
    finding->cause = memcpy(finding->texts, text->cause, cause_size);
    finding->remedy = memcpy(finding->texts + cause_size + 1, text->remedy, remedy_size);
    finding->backend = text->backend;
    finding->of = of;
    finding->owner = owner;
    queue_init(&finding->link);
    replace(of, owner, finding);
}

void findings_set(struct findings *of, enum finding_owner owner, enum finding_code code,
                  const struct finding_fields *fields)
{
    struct finding_text text;

    text.code = code;
    if (code != CODE_NONE) {
        finding_describe(code, fields, &text);
    }
    findings_put(of, owner, &text);
}

void findings_set_role(struct findings *of, struct findings_role role)
{
    const bool is_moved = of->role.is_assigned != role.is_assigned;

    of->role = role;
    for (enum finding_topic topic = 0; is_moved && topic < FINDING_TOPICS; topic++) {
        struct finding *finding = find_shown(of, topic);

        if (finding != NULL) {
            enqueue(finding);
        }
        if (finding != NULL && role.is_assigned) {
            log_finding(finding, false);
        }
    }
}

void findings_set_route(struct findings *of, const struct ip_subnet *route)
{
    of->route = *route;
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
    uint64_t lease; /* The number of the lease that is being written. */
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
    finding->of->counted_in = selection->lease;
}

/* The findings from LINK to the end of QUEUE don't fit into the lease, so their addresses are only
 * counted, each once. An address adds one to N_MORE of the first finding from SENT[FIRST] on that
 * has the same cause as its own. Failing that, it may add one to N_MORE_FAILING. */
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
        struct findings *of = finding->of;
        struct sent_finding *same;

        if (is_host(of) || of->role.is_yielded || of->counted_in == selection->lease) {
            continue;
        }
        of->counted_in = selection->lease;
        same = hash_table_object(hash_table_find(&causes, finding->cause, strlen(finding->cause)),
                                 struct sent_finding, by_cause);
        if (same != NULL) {
            same->n_more++;
        } else if (of->role.is_assigned && finding->severity != FINDING_WARNING) {
            selection->n_more_failing++;
        }
    }
    hash_table_close(&causes);
}

/* The lost-gateway findings from LINK to the end of QUEUE don't fit into the lease. Lists their
 * subnets instead, as all addresses of a subnet share the gateway. False: too many subnets. */
static bool note_routes(struct selection *selection, const struct queue *queue,
                        const struct queue *link)
{
    for (; link != queue; link = link->next) {
        const struct ip_subnet *subnet = &queue_object(link, struct finding, link)->of->route;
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

static void select_queue(struct selection *selection, const struct node *node, bool is_assigned,
                         size_t index)
{
    const struct queue *queue = &node->queues[is_assigned][index];
    const struct queue *link = queue->next;
    const size_t first = selection->n_sent;

    for (; link != queue && selection->n_sent < FINDINGS_SENT_MAX; link = link->next) {
        const struct finding *finding = queue_object(link, struct finding, link);

        /* If another machine serves the address, send only the finding of the self-test on it. */
        if (owners[finding->owner].scope != ALL_ADDRESSES &&
            (!finding->of->role.is_yielded || topic_of(finding) == FINDING_SELF_TEST)) {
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

    format_address(finding->of, address);
    json_write_object_begin(w);
    json_write_member(w, "address", address);
    json_write_member(w, "code", finding_type_of(finding->code)->name);
    json_write_member(w, "topic", finding_topic_name(topic_of(finding)));
    json_write_member(w, "severity", finding_severity_name(finding->severity));
    json_write_member(w, "cause", finding->cause);
    json_write_member(w, "remedy", finding->remedy);
    /* A finding about a chain before DNAT has the listen address in place of a backend. */
    if (finding->backend.family != 0 && ip_compare(&finding->backend, &finding->of->address) != 0) {
        ip_format(&finding->backend, address);
        json_write_member(w, "backend", address);
    }
    if (finding->of->role.stands_in) {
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
        json_write_string(w, IP_SUBNET_TEXT(selection->routes[i].subnet));
    }
    json_write_array_end(w);
}

void findings_write(struct findings *host, struct json_writer *w)
{
    struct node *node = host->node;
    struct selection selection = {.lease = ++node->n_leases};

    for (enum finding_topic topic = 0; topic < FINDING_TOPICS; topic++) {
        if (find_shown(host, topic) != NULL) {
            select_finding(&selection, find_shown(host, topic));
        }
    }
    /* A lease has limited room, so findings that move an address or fail clients come first. */
    select_queue(&selection, node, true, FINDING_UNFIT);
    select_queue(&selection, node, true, WITHOUT_GATEWAY);
    select_queue(&selection, node, true, FINDING_UNSERVED);
    select_queue(&selection, node, false, FINDING_UNFIT);
    select_queue(&selection, node, false, WITHOUT_GATEWAY);
    select_queue(&selection, node, false, FINDING_UNSERVED);
    select_queue(&selection, node, true, FINDING_WARNING);
    select_queue(&selection, node, false, FINDING_WARNING);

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
    node->has_news = false;
}
