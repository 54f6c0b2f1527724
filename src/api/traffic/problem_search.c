#include "api/traffic/problem_search.h"

#include "rules/assignment.h"

#include <stdio.h>
#include <sys/param.h>

/* -- The lists ------------------------------------------------------------- */

void search_lack_memory(struct problem_search *search)
{
    search->rv = search->rv != ERROR_NONE ? search->rv : error_no_memory(search->error);
}

const char *search_say(struct problem_search *search, const char *format, ...)
{
    const char *text;
    va_list args;

    va_start(args, format);
    text = arena_vprintf(search->tx->arena, format, args);
    va_end(args);
    if (text == NULL) {
        search_lack_memory(search);
    }
    return text != NULL ? text : "";
}

struct traffic_problem *search_add_text(struct problem_search *search,
                                        enum problem_severity severity,
                                        const struct search_node *node, struct problem_text text)
{
    struct traffic_problem *problem = NULL;

    if (!problem_list_add(&search->request->problems.lists[severity], text, search->tx->arena,
                          &problem)) {
        search_lack_memory(search);
    }
    if (problem != NULL && node != NULL) {
        problem_add_member(problem, node->stored->name);
    }
    return problem;
}

/* Returns ROOM if the sentence fits, so that the problem of many addresses takes no memory for each. */
static const char *fill(struct problem_search *search, const char *pattern,
                        const struct finding_fields *fields, char room[FINDING_TEXT_MAX])
{
    size_t size = finding_fill(pattern, fields, room, FINDING_TEXT_MAX) + 1;
    char *text = size <= FINDING_TEXT_MAX ? room : arena_alloc(search->tx->arena, size);

    if (text == NULL) {
        search_lack_memory(search);
        return room;
    }
    if (text != room) {
        finding_fill(pattern, fields, text, size);
    }
    return text;
}

static struct problem_text describe(struct problem_search *search, enum finding_code code,
                                    const struct finding_fields *fields,
                                    char rooms[2][FINDING_TEXT_MAX])
{
    const struct finding_type *type = finding_type_of(code);

    return (struct problem_text){.code = type->name,
                                 .topic = finding_topic_name(type->topic),
                                 .cause = fill(search, type->cause, fields, rooms[0]),
                                 .remedy = fill(search, type->remedy, fields, rooms[1])};
}

enum problem_severity search_severity_of(enum finding_code code)
{
    enum code_severity severity = finding_type_of(code)->severity;

    return severity == SEVERITY_WARNING   ? PROBLEM_WARNING
           : severity == SEVERITY_UNKNOWN ? PROBLEM_UNKNOWN
                                          : PROBLEM_ERROR;
}

struct traffic_problem *search_add(struct problem_search *search, enum finding_code code,
                                   const struct search_node *node,
                                   const struct finding_fields *fields)
{
    char rooms[2][FINDING_TEXT_MAX];

    return search_add_text(search, search_severity_of(code), node,
                           describe(search, code, fields, rooms));
}

struct problem_text search_describe(struct problem_search *search, enum finding_code code,
                                    const struct finding_fields *fields)
{
    char rooms[2][FINDING_TEXT_MAX];
    struct problem_text text = describe(search, code, fields, rooms);

    text.cause = search_say(search, "%s", text.cause);
    text.remedy = search_say(search, "%s", text.remedy);
    return text;
}

struct problem_text search_quote(const struct lease_finding *finding)
{
    return (struct problem_text){finding->code, finding->topic, finding->cause, finding->remedy};
}

/* An entry of problem_search.counted. */
struct counted_place {
    struct hash_entry entry;
    struct counted_key {
        const struct traffic_problem *problem;
        char address[IP_TEXT_SIZE];
    } key;
};

static void make_key(const struct traffic_problem *problem, const struct traffic_place *place,
                     struct counted_key *key)
{
    memset(key, 0, sizeof *key);
    key->problem = problem;
    snprintf(key->address, sizeof key->address, "%s", place->address);
}

bool search_has_problem(const struct problem_search *search, enum problem_severity severity,
                        const struct traffic_place *place)
{
    const struct problem_list *list = &search->request->problems.lists[severity];

    for (size_t i = 0; i < list->n_listed; i++) {
        struct counted_key key;

        make_key(list->listed[i], place, &key);
        if (hash_table_find(&search->counted, &key, sizeof key) != NULL) {
            return true;
        }
    }
    return false;
}

void search_add_place(struct problem_search *search, struct traffic_problem *problem,
                      const struct traffic_place *place)
{
    struct counted_place *counted;
    struct counted_key key;

    make_key(problem, place, &key);
    if (problem == NULL || hash_table_find(&search->counted, &key, sizeof key) != NULL) {
        return;
    }
    counted = arena_alloc(search->tx->arena, sizeof *counted);
    if (counted == NULL) {
        search_lack_memory(search);
        return;
    }
    memcpy(&counted->key, &key, sizeof key);
    hash_table_add(&search->counted, &counted->entry, &counted->key, sizeof key);
    problem->n_addresses++;
    if (problem->n_places < PROBLEM_PLACES_MAX) {
        problem->places[problem->n_places++] = *place;
    }
}

/* -- What is known --------------------------------------------------------- */

bool search_lacks_leader(const struct problem_search *search)
{
    return search->request->is_own_view || !search->request->roster.has_leader;
}

bool search_knows_daemon(const struct search_node *node)
{
    return node->is_running || (node->seen->is_online && node->seen->is_lease_known);
}

static void listen_to(struct search_node *node, const struct search_node *witness)
{
    for (size_t i = 0; i < witness->body->n_heard; i++) {
        const struct lease_silence *heard = &witness->body->heard[i];

        if (heard->member_id == node->stored->id) {
            node->is_heard |= heard->silent_ms < LEASE_FRESH_MS;
            node->is_unheard = !node->is_heard;
            node->says_failing |= heard->silent_ms < LEASE_FRESH_MS && heard->failing > 0;
            node->says_serving |= heard->silent_ms < LEASE_FRESH_MS && heard->failing == 0;
        }
    }
}

/* Returns for how many of the addresses of HOLDER the member STAND_IN answers. */
static int64_t count_stood_in(const struct problem_search *search, const struct search_node *holder,
                              const struct search_node *stand_in, bool *ret_is_failing)
{
    int64_t n = 0;

    *ret_is_failing = false;
    for (size_t i = 0; i < search->n_nodes; i++) {
        const struct search_node *witness = &search->nodes[i];

        for (size_t j = 0; witness->is_running && j < witness->body->n_stand_ins; j++) {
            const struct lease_stand_in *item = &witness->body->stand_ins[j];

            if (item->holder_id == holder->stored->id && item->member_id == stand_in->stored->id) {
                n = MAX(n, item->addresses);
                *ret_is_failing |= item->failing && !stand_in->is_running;
            }
        }
    }
    return n;
}

/* True: NODE, which runs, has lost a link of its addresses, or can't serve at all. */
static bool is_off_link(const struct search_node *node)
{
    for (size_t i = 0; i < node->body->n_findings; i++) {
        const struct lease_finding *finding = &node->body->findings[i];

        if (finding->severity != FINDING_WARNING &&
            lease_finding_has_trait(finding, TRAIT_OFF_LINK)) {
            return true;
        }
    }
    return node->body->failure[0] != '\0';
}

/* Returns how many of its addresses NODE serves itself, as far as its link is concerned. */
static int64_t count_own(const struct search_node *node)
{
    if (!node->is_running) {
        return node->is_heard && !node->says_failing ? node->n_assigned : 0;
    }
    if (is_off_link(node)) {
        return 0;
    }
    return node->body->answered < 0 ? node->n_assigned : node->body->answered;
}

/* A stand-in for a holder that serves is the one that is cut off, so it doesn't count. */
static void find_stand_ins(struct problem_search *search, struct search_node *holder)
{
    int64_t n_own = count_own(holder);
    int64_t n_most = 0;

    for (size_t i = 0; i < search->n_nodes && n_own < holder->n_assigned; i++) {
        struct search_node *other = &search->nodes[i];
        bool is_failing;
        int64_t n = count_stood_in(search, holder, other, &is_failing);

        holder->stand_in = n > n_most ? other : holder->stand_in;
        n_most = MAX(n_most, n);
        holder->n_covered = MIN(holder->n_covered + n, holder->n_assigned);
        holder->has_failing_stand_in |= is_failing;
        other->replaces |= n > 0;
    }
    holder->is_covered = n_most > 0 && holder->n_covered + n_own >= holder->n_assigned;
    holder->is_idle = holder->is_covered && n_own == 0;
    holder->has_one_stand_in = n_most > 0 && n_most >= holder->n_covered;
}

/* An lbtrafficd stands in without its lbstated. Only the holder, and those that listen for the holder
 * on the link, would hear of such a stand-in. */
static void find_unseen_stand_in(const struct problem_search *search, struct search_node *holder)
{
    if (!search_lacks_leader(search) || holder->is_heard || holder->is_unheard ||
        (holder->is_running && !is_off_link(holder))) {
        return;
    }
    for (size_t i = 0; i < search->n_nodes && holder->unseen_stand_in == NULL; i++) {
        if (&search->nodes[i] != holder && !search_knows_daemon(&search->nodes[i])) {
            holder->unseen_stand_in = &search->nodes[i];
        }
    }
}

/* No holder answers for such an address on a link. */
static void set_routed_aside(struct problem_search *search)
{
    const struct traffic_summary *summary = &search->request->summary.summary;

    if (search->rv == ERROR_NONE && summary->n_routed > 0) {
        search->rv = traffic_routed_read(search->tx, summary, &search->routed, search->error);
    }
    for (size_t i = 0; i < search->routed.n; i++) {
        const struct traffic_holding *holding = &search->routed.all[i].holding;

        for (size_t j = 0; j < search->n_nodes; j++) {
            if (search->nodes[j].stored->id == holding->member_id) {
                search->nodes[j].n_assigned--;
                search->nodes[j].n_held -= !holding->is_stranded;
            }
        }
    }
}

void search_prepare_nodes(struct problem_search *search)
{
    const struct traffic_summary *summary = &search->request->summary.summary;
    struct traffic_members assigned = summary->members;

    if (summary->n_unheld > 0) {
        search->rv = traffic_members_count(search->tx, true, &assigned, search->error);
    }
    search->n_nodes = summary->members.n;
    for (size_t i = 0; i < search->n_nodes; i++) {
        const struct traffic_member *stored = &summary->members.all[i];
        const struct roster_member *seen = roster_find(&search->request->roster, stored->id);

        search->nodes[i] = (struct search_node){
            .stored = stored,
            .seen = seen,
            .name = strcmp(stored->name, "none") == 0 ? "this server" : stored->name,
            .body = seen->lease == NULL ? NULL : &seen->lease->body,
            .is_running = seen->lease != NULL && seen->age_ms < ROSTER_SILENT_MS,
            .n_assigned = assigned.all[i].n_held,
            .n_held = stored->n_held,
        };
    }
    set_routed_aside(search);
    for (size_t i = 0; i < search->n_nodes; i++) {
        for (size_t j = 0; j < search->n_nodes; j++) {
            if (search->nodes[j].is_running) {
                listen_to(&search->nodes[i], &search->nodes[j]);
            }
        }
    }
    for (size_t i = 0; i < search->n_nodes; i++) {
        find_stand_ins(search, &search->nodes[i]);
        find_unseen_stand_in(search, &search->nodes[i]);
    }
}

bool search_has_finding(const struct search_node *node, const struct lease_finding *finding)
{
    for (size_t i = 0; node != NULL && node->is_running && i < node->body->n_findings; i++) {
        const struct lease_finding *other = &node->body->findings[i];

        if (strcmp(other->address, finding->address) == 0 &&
            strcmp(other->topic, finding->topic) == 0 &&
            strcmp(other->cause, finding->cause) == 0) {
            return true;
        }
    }
    return false;
}

/* False: TEXT is "", which stands for all addresses. */
static bool respell_address(const char *text, char ret_address[IP_TEXT_SIZE])
{
    struct ip ip;

    if (!ip_parse(text, &ip)) {
        return false;
    }
    ip_format(&ip, ret_address);
    return true;
}

static void write_address(struct json_writer *w, const char *text)
{
    char address[IP_TEXT_SIZE];

    if (respell_address(text, address)) {
        json_write_string(w, address);
    }
}

void search_prepare_named(struct problem_search *search)
{
    struct buffer addresses = {0};
    struct json_writer w;

    json_writer_init(&w, &addresses, false);
    json_write_array_begin(&w);
    for (size_t i = 0; i < search->n_nodes; i++) {
        const struct lease_body *body = search->nodes[i].body;

        for (size_t j = 0; body != NULL && j < body->n_refused; j++) {
            write_address(&w, body->refused[j].address);
        }
        for (size_t j = 0; body != NULL && j < body->n_findings; j++) {
            write_address(&w, body->findings[j].address);
        }
    }
    json_write_array_end(&w);
    if (buffer_string(&addresses) == NULL) {
        search_lack_memory(search);
    } else if (search->rv == ERROR_NONE && strcmp(addresses.data, "[]") != 0) {
        search->rv =
            traffic_places_of_addresses(search->tx, addresses.data, &search->named, search->error);
    }
    buffer_close(&addresses);
}

const struct traffic_holding *search_find_named(const struct problem_search *search,
                                                const char *text)
{
    char address[IP_TEXT_SIZE];

    return respell_address(text, address) ? traffic_places_find(&search->named, address) : NULL;
}

const struct routed_address *search_find_routed(const struct problem_search *search,
                                                const char *text)
{
    char address[IP_TEXT_SIZE];

    return respell_address(text, address) ? traffic_routed_find(&search->routed, address) : NULL;
}
