#include "ctl/commands/hosts/host_connections.h"

#include "base/clock.h"
#include "base/traffic_rpc.h"
#include "ctl/commands/frontends/endpoint.h"
#include "ctl/commands/record.h"
#include "ctl/commands/traffic/traffic_read.h"
#include "ctl/io/xjson.h"

#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define ANSWER_WAIT_MS (RPC_ANSWER_MS + 1500) /* Longer than lbstated waits. */

/* lbtrafficd repeats a reading that was expensive. So a rate may need several attempts. */
#define RATE_PAUSE_MS 1000
#define RATE_ATTEMPTS 5

/* What one member has counted at one time. */
struct sample {
    int64_t *n_open; /* For each use. */
    int64_t *n_total;
    json_t *diverted; /* As in the answer: the names of backends, by listen address. */
    int64_t read_ms;  /* Of the first page; 0: there was none. */
    int64_t revision;
    char silence[256]; /* Why the member hasn't answered; "": it has. */
    bool is_busy;      /* It may well run, and answer later. */
};

struct member {
    const char *name;
    struct sample first;
    bool needs_rate;
};

struct survey {
    struct ctl *ctl;
    const struct host_uses *uses;
    json_t *projects;       /* Its keys are those of the uses. */
    bool asks_each_project; /* Else it asks for all at once. */
    json_t *names;          /* Its keys are the members to ask. */
    bool lacks_count;       /* Of some member. */
    bool lacks_rate;
};

static void close_sample(struct sample *sample)
{
    free(sample->n_open);
    free(sample->n_total);
    json_decref(sample->diverted);
}

/* Returns the member that has ENTRY on its link; NULL: none. ENTRY has a holder. */
static const char *find_server(const struct inventory_entry *entry)
{
    return entry->stand_in != NULL || entry->holder->stranded ? entry->stand_in
                                                              : entry->holder->member;
}

/* Behind BGP, each member that offers an address may have clients. */
static bool is_counted_by(const struct inventory_entry *entry, const char *member)
{
    return entry->holder != NULL &&
           (entry->network->is_bgp ||
            (find_server(entry) != NULL && strcmp(find_server(entry), member) == 0));
}

static void take_page(const struct survey *survey, const struct traffic_question *page,
                      struct sample *sample)
{
    const json_t *rows = json_object_get(page->answer, "connections");
    json_t *diverted = json_object_get(page->answer, "diverted");

    client_copy_text(sample->silence, sizeof sample->silence, page->refusal.cause);
    sample->is_busy = strcmp(page->refusal.code, RPC_CODE_BUSY) == 0;
    if (sample->read_ms == 0) {
        sample->read_ms = page->connections.read_ms;
        sample->revision = page->connections.revision;
    }
    if (json_is_object(diverted)) {
        xjson_update(sample->diverted, diverted);
    }
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const char *texts[2];
        json_int_t n_open;
        json_int_t n_total;
        struct in6_addr listen;
        struct in6_addr host;
        const struct host_use *use;

        if (json_unpack(json_array_get(rows, i), "[ssII]", &texts[0], &texts[1], &n_open,
                        &n_total) != 0 ||
            !endpoint_parse_address(texts[0], &listen) ||
            !endpoint_parse_address(texts[1], &host)) {
            snprintf(sample->silence, sizeof sample->silence, "Its answer is malformed");
            sample->is_busy = true;
            return;
        }
        use = host_find_served(survey->uses, &host, &listen);
        if (use != NULL) {
            sample->n_open[use - survey->uses->all] = n_open;
            sample->n_total[use - survey->uses->all] = n_total;
        }
    }
}

/* PROJECT is NULL for all. */
static int get_page(struct ctl *ctl, const char *member, const char *project, const char *first,
                    struct traffic_question *page, struct lbstate_error *error)
{
    struct lbstate_request request = {
        .method = "GET", .project = project, .timeout_ms = ANSWER_WAIT_MS};
    struct buffer target = {0};
    json_t *json;
    char *path;
    int rv = lbstate_path(&path, error, "internal", "traffic", "members", member, RPC_CONNECTIONS,
                          first, NULL);

    if (rv == LBSTATE_OK) {
        buffer_printf(&target, "%s%s", path, project == NULL ? "?all-projects=true" : "");
        request.path = xalloc_string(&target);
        rv = record_call(ctl, &request, &json, error);
        rv = rv != LBSTATE_OK ? rv : traffic_take_answer(page, RPC_CONNECTIONS, json, error);
        buffer_close(&target);
        free(path);
    }
    return rv;
}

static int add_pages(const struct survey *survey, const char *member, const char *project,
                     struct sample *sample, struct lbstate_error *error)
{
    char first[INET6_ADDRSTRLEN] = "0.0.0.0";
    int rv = LBSTATE_OK;

    while (rv == LBSTATE_OK && first[0] != '\0' && sample->silence[0] == '\0') {
        struct traffic_question page = {.member = member};

        rv = get_page(survey->ctl, member, project, first, &page, error);
        if (rv == LBSTATE_OK) {
            client_copy_text(first, sizeof first, page.connections.next);
            take_page(survey, &page, sample);
        }
        traffic_question_close(&page);
    }
    return rv;
}

/* The caller closes RET_SAMPLE, also after an error. */
static int take_sample(struct survey *survey, const char *member, struct sample *ret_sample,
                       struct lbstate_error *error)
{
    int rv = LBSTATE_OK;

    *ret_sample = (struct sample){.n_open = xcalloc(survey->uses->n, sizeof(int64_t)),
                                  .n_total = xcalloc(survey->uses->n, sizeof(int64_t)),
                                  .diverted = xalloc_check(json_object())};
    if (!survey->asks_each_project) {
        rv = add_pages(survey, member, NULL, ret_sample, error);
        /* A tenant must name a project. */
        survey->asks_each_project = rv == LBSTATE_REFUSED && error->http_status == 403;
        rv = survey->asks_each_project ? LBSTATE_OK : rv;
    }
    for (void *i = survey->asks_each_project ? json_object_iter(survey->projects) : NULL;
         rv == LBSTATE_OK && i != NULL; i = json_object_iter_next(survey->projects, i)) {
        rv = add_pages(survey, member, json_object_iter_key(i), ret_sample, error);
    }
    if (rv == LBSTATE_REFUSED || rv == LBSTATE_TIMEOUT) {
        ret_sample->is_busy = rv == LBSTATE_REFUSED;
        client_copy_text(ret_sample->silence, sizeof ret_sample->silence, error->message);
        return LBSTATE_OK;
    }
    return rv;
}

/* Readers and tenants learn the members only from an address that is behind BGP. */
static int add_bgp_members(struct survey *survey, const struct inventory_entry *entry,
                           struct lbstate_error *error)
{
    struct traffic_reader reader = {.ctl = survey->ctl,
                                    .collection = entry->lb != NULL ? "load-balancers" : "forwards",
                                    .project = entry->network->project,
                                    .network = entry->network->name,
                                    .address = entry->address};
    json_t *traffic = NULL;
    int rv = traffic_read_holder(&reader, &traffic, error);
    const json_t *members = json_object_get(traffic, "bgp_members");

    for (size_t i = 0; i < json_array_size(members); i++) {
        const char *name = json_string_value(json_array_get(members, i));

        xjson_set(survey->names, name != NULL ? name : "", json_null());
    }
    json_decref(traffic);
    return rv;
}

static int find_members(struct survey *survey, struct lbstate_error *error)
{
    const struct inventory_entry *bgp = NULL;

    for (size_t i = 0; i < survey->uses->n; i++) {
        struct host_use *use = &survey->uses->all[i];
        const struct inventory_entry *entry = use->entry;

        use->count = entry->holder != NULL ? HOST_COUNT_UNKNOWN : HOST_COUNT_NONE;
        use->n_open = 0;
        if (entry->holder == NULL) {
            continue;
        }
        xjson_set(survey->projects, entry->network->project, json_null());
        if (entry->network->is_bgp) {
            bgp = entry;
        } else if (find_server(entry) != NULL) {
            xjson_set(survey->names, find_server(entry), json_null());
        }
    }
    survey->asks_each_project = json_object_size(survey->projects) == 1;
    return bgp != NULL ? add_bgp_members(survey, bgp, error) : LBSTATE_OK;
}

static void add_diverted(json_t *diverted, const struct inventory_entry *entry,
                         const struct sample *sample)
{
    const json_t *names = json_object_get(sample->diverted, entry->address);

    if (diverted == NULL || names == NULL) {
        return;
    }
    if (json_object_get(diverted, entry->address) == NULL) {
        xjson_set(diverted, entry->address, json_object());
    }
    for (size_t i = 0; i < json_array_size(names); i++) {
        const char *name = json_string_value(json_array_get(names, i));

        xjson_set(json_object_get(diverted, entry->address), name != NULL ? name : "", json_true());
    }
}

static int add_open(struct survey *survey, struct member *member,
                    struct host_connections *connections, struct lbstate_error *error)
{
    const struct sample *sample = &member->first;
    int rv = take_sample(survey, member->name, &member->first, error);

    if (rv != LBSTATE_OK) {
        return rv;
    }
    connections->has_busy |= sample->is_busy;
    if (sample->silence[0] != '\0') {
        survey->lacks_count = true;
        if (mention_add(&connections->silent)) {
            buffer_printf(&connections->silent.text, "%s (%s)", traffic_member_name(member->name),
                          sample->silence);
        }
        return LBSTATE_OK;
    }
    member->needs_rate = connections->wants_rates;
    connections->revision = MIN(connections->revision, sample->revision);
    for (size_t i = 0; i < survey->uses->n; i++) {
        struct host_use *use = &survey->uses->all[i];

        if (is_counted_by(use->entry, member->name)) {
            use->count = HOST_COUNT_KNOWN;
            use->n_open += sample->n_open[i];
            add_diverted(connections->diverted, use->entry, sample);
        }
    }
    return LBSTATE_OK;
}

static int add_rates(struct survey *survey, struct member *member, struct lbstate_error *error)
{
    struct sample second;
    int rv = take_sample(survey, member->name, &second, error);
    const int64_t span_ms = second.read_ms - member->first.read_ms;
    const bool has_answer = rv == LBSTATE_OK && second.silence[0] == '\0';

    member->needs_rate = has_answer && span_ms == 0;
    survey->lacks_rate |= !has_answer || span_ms < 0;
    for (size_t i = 0; has_answer && span_ms > 0 && i < survey->uses->n; i++) {
        struct host_use *use = &survey->uses->all[i];
        /* A counter begins anew if its backend was removed meanwhile. */
        const int64_t n_new = MAX(second.n_total[i] - member->first.n_total[i], 0);

        if (is_counted_by(use->entry, member->name)) {
            use->per_second = MAX(use->per_second, 0) + (double)n_new * 1000 / (double)span_ms;
        }
    }
    close_sample(&second);
    return rv;
}

static int measure_rates(struct survey *survey, struct member *members, size_t n_members,
                         struct lbstate_error *error)
{
    int rv = LBSTATE_OK;

    for (int n_attempts = 0; n_attempts < RATE_ATTEMPTS; n_attempts++) {
        bool has_paused = false;

        for (size_t i = 0; rv == LBSTATE_OK && i < n_members; i++) {
            if (members[i].needs_rate) {
                (void)poll(NULL, 0, has_paused ? 0 : RATE_PAUSE_MS);
                has_paused = true;
                rv = add_rates(survey, &members[i], error);
            }
        }
    }
    return rv;
}

/* Behind BGP, a sum needs the figures of all members. */
static void doubt_sums(const struct survey *survey)
{
    for (size_t i = 0; i < survey->uses->n; i++) {
        struct host_use *use = &survey->uses->all[i];

        if (use->entry->network->is_bgp && use->count == HOST_COUNT_KNOWN) {
            use->count = survey->lacks_count ? HOST_COUNT_UNKNOWN : HOST_COUNT_KNOWN;
            use->per_second = survey->lacks_count || survey->lacks_rate ? -1 : use->per_second;
        }
    }
}

int host_connections_read(struct ctl *ctl, const struct host_uses *uses,
                          struct host_connections *connections, struct lbstate_error *error)
{
    struct survey survey = {.ctl = ctl,
                            .uses = uses,
                            .projects = xalloc_check(json_object()),
                            .names = xalloc_check(json_object())};
    int rv = find_members(&survey, error);
    struct member *members = xcalloc(json_object_size(survey.names), sizeof *members);
    size_t n_members = 0;

    connections->revision = INT64_MAX;
    for (void *i = json_object_iter(survey.names); rv == LBSTATE_OK && i != NULL;
         i = json_object_iter_next(survey.names, i)) {
        members[n_members].name = json_object_iter_key(i);
        rv = add_open(&survey, &members[n_members++], connections, error);
    }
    rv = rv != LBSTATE_OK ? rv : measure_rates(&survey, members, n_members, error);
    for (size_t i = 0; i < n_members; i++) {
        survey.lacks_rate |= members[i].needs_rate;
        close_sample(&members[i].first);
    }
    doubt_sums(&survey);
    free(members);
    json_decref(survey.names);
    json_decref(survey.projects);
    return rv;
}
