#include "api/traffic/status_read.h"

#include "api/traffic/leases.h"
#include "base/clock.h"
#include "records/cluster/https.h"
#include "records/traffic/traffic_records.h"
#include "records/traffic/traffic_bgp.h"
#include "records/traffic/traffic_ties.h"

struct reading {
    struct problems_request *request;
    struct store_tx *tx;
    struct status_facts facts;
    struct status_member members[MEMBERS_MAX];
    struct status_store store;
    struct buffer closed_ports; /* Of struct status_closed_port. */
};

/* -- Members --------------------------------------------------------------- */

static struct status_member make_member(const struct traffic_member *stored,
                                        const struct roster_member *seen)
{
    return (struct status_member){
        .id = stored->id,
        .name = stored->name,
        .is_evacuated = stored->is_evacuated,
        .n_held = stored->n_held,
        .is_online = seen->is_online,
        .is_new = seen->is_new,
        .votes = seen->votes,
        .is_cloned = seen->is_cloned,
        .is_outdated = seen->is_outdated,
        .stall = seen->stall[0] != '\0' ? seen->stall : NULL,
        .copy_trouble = seen->copy_trouble == COPY_TROUBLE_NONE
                            ? NULL
                            : copy_trouble_describe(seen->copy_trouble),
        .faults = seen->faults,
        .port = seen->port,
        .never_had_traffic = seen->never_had_traffic,
        .is_lease_known = seen->is_lease_known,
        .lease = seen->lease,
        .lease_age_ms = seen->age_ms,
        .has_told_health = seen->has_told_health,
    };
}

static int read_members(struct reading *r, struct error *error)
{
    const struct traffic_summary *summary = &r->request->summary.summary;
    struct traffic_members assigned = summary->members;
    int rv =
        summary->n_unheld > 0 ? traffic_members_count(r->tx, true, &assigned, error) : ERROR_NONE;

    for (size_t i = 0; i < summary->members.n; i++) {
        const struct traffic_member *stored = &summary->members.all[i];

        r->members[i] = make_member(stored, roster_find(&r->request->roster, stored->id));
        r->members[i].n_stranded = assigned.all[i].n_held - stored->n_held;
    }
    r->facts.members = r->members;
    r->facts.n_members = summary->members.n;
    return rv;
}

/* A search that finds nothing scans all holders, so the counts spare it. */
static int read_holdings(struct reading *r, struct status_member *member, struct error *error)
{
    int64_t n_on_links = member->n_held + member->n_stranded;
    int rv = ERROR_NONE;

    for (size_t i = 0; i < r->facts.bgp.n; i++) {
        n_on_links -= r->facts.bgp.all[i].holding.member_id == member->id;
    }
    if (n_on_links > 0) {
        rv = held_addresses_of_member(r->tx, member->id, false,
                                      member->is_evacuated ? STATUS_EVACUATED_MAX
                                                           : PROBLEM_PLACES_MAX,
                                      &member->addresses, error);
    }
    if (rv == ERROR_NONE && n_on_links > 0 && member->n_stranded > 0) {
        rv = held_addresses_of_member(r->tx, member->id, true, PROBLEM_PLACES_MAX,
                                      &member->stranded, error);
    }
    return rv;
}

/* -- Addresses ------------------------------------------------------------- */

/* Passes over "", which stands for all addresses. */
static void write_address(struct json_writer *w, const char *text)
{
    char address[IP_TEXT_SIZE];
    struct ip ip;

    if (ip_parse(text, &ip)) {
        ip_format(&ip, address);
        json_write_string(w, address);
    }
}

static int read_named(struct reading *r, struct error *error)
{
    struct buffer addresses = {0};
    struct json_writer w;
    int rv = ERROR_NONE;

    json_writer_init(&w, &addresses, false);
    json_write_array_begin(&w);
    for (size_t i = 0; i < r->facts.n_members; i++) {
        const struct lease *lease = r->members[i].lease;

        for (size_t j = 0; lease != NULL && j < lease->body.n_refused; j++) {
            write_address(&w, lease->body.refused[j].address);
        }
        for (size_t j = 0; lease != NULL && j < lease->body.n_findings; j++) {
            write_address(&w, lease->body.findings[j].address);
        }
    }
    for (size_t i = 0; i < r->facts.ties.n; i++) {
        if (r->facts.ties.all[i].stage != STAGE_NONE) {
            json_write_string(&w, IP_TEXT(&r->facts.ties.all[i].address));
        }
    }
    json_write_array_end(&w);
    if (buffer_string(&addresses) == NULL) {
        rv = error_no_memory(error);
    } else if (strcmp(addresses.data, "[]") != 0) {
        rv = held_addresses_of_addresses(r->tx, addresses.data, &r->facts.named, error);
    }
    buffer_close(&addresses);
    return rv;
}

static int find_misread(struct store_tx *tx, struct traffic_listed_address *listed,
                        struct error *error)
{
    const struct held_address *place = &listed->place;
    struct network network;
    int64_t id = 0;
    int rv = traffic_records_find_network(tx, place->project, place->network, &id, error);

    rv = rv != ERROR_NONE ? rv : traffic_records_get_network(tx, id, &network, error);
    return rv != ERROR_NONE ? rv
                            : traffic_records_find_misread(tx, &network, place->address,
                                                           &listed->misread, error);
}

static int read_misread(struct reading *r, struct error *error)
{
    struct traffic_summary *summary = &r->request->summary.summary;
    bool has_outdated = false;
    int rv = ERROR_NONE;

    for (size_t i = 0; i < r->facts.n_members; i++) {
        has_outdated |=
            r->members[i].lease != NULL && r->members[i].lease->body.level < LEASE_LEVEL;
    }
    for (size_t i = 0; rv == ERROR_NONE && has_outdated && i < summary->n_listed_addresses; i++) {
        if (summary->addresses[i].member[0] == '\0' && !summary->addresses[i].is_bgp) {
            rv = find_misread(r->tx, &summary->addresses[i], error);
        }
    }
    return rv;
}

static void on_closed_port(void *data, const struct traffic_holding *holding,
                           const struct closed_port *port)
{
    const struct status_closed_port closed = {*holding, *port};

    buffer_append(data, &closed, sizeof closed);
}

static int read_closed_ports(struct reading *r, struct error *error)
{
    struct traffic_closed_search search = {.unstored = &r->request->roster.unstored,
                                           .data = &r->closed_ports,
                                           .found = on_closed_port};
    struct buffer ids = {0};
    struct json_writer w;
    int rv = ERROR_NONE;

    json_writer_init(&w, &ids, false);
    json_write_array_begin(&w);
    for (size_t i = 0; i < r->facts.n_members; i++) {
        if (r->members[i].n_held > 0 && r->members[i].lease == NULL) {
            json_write_integer(&w, r->members[i].id);
        }
    }
    json_write_array_end(&w);
    search.member_ids = buffer_string(&ids);
    if (search.member_ids != NULL && strcmp(search.member_ids, "[]") != 0) {
        rv = held_addresses_closed(r->tx, &search, error);
    }
    if (rv == ERROR_NONE && (search.member_ids == NULL || buffer_failed(&r->closed_ports))) {
        rv = error_no_memory(error);
    }
    r->facts.closed_ports = (void *)r->closed_ports.data;
    r->facts.n_closed_ports = r->closed_ports.size / sizeof *r->facts.closed_ports;
    r->facts.omits_closed_ports = search.is_incomplete;
    buffer_close(&ids);
    return rv;
}

static int read_ties(struct reading *r, struct error *error)
{
    const struct ties *ties = &r->facts.ties;
    int rv = traffic_ties_read(r->tx, &r->facts.ties, error);
    bool *is_served;

    if (rv != ERROR_NONE) {
        return rv;
    }
    is_served = arena_calloc(r->tx->arena, ties->n + 1, sizeof *is_served);
    if (is_served == NULL) {
        return error_no_memory(error);
    }
    for (size_t i = 0; rv == ERROR_NONE && i < ties->n; i++) {
        size_t n_networks = 0;
        int64_t *ids;

        if (ties->all[i].with.family != 0) {
            rv = traffic_ties_find_networks(r->tx, &ties->all[i].with, &ids, &n_networks, error);
        }
        is_served[i] = n_networks > 0;
    }
    r->facts.is_with_served = is_served;
    return rv;
}

static int read_addresses(struct reading *r, struct error *error)
{
    const struct traffic_summary *summary = &r->request->summary.summary;
    int rv = traffic_bgp_read(r->tx, summary, &r->facts.bgp, error);

    r->facts.n_addresses = summary->n_addresses;
    r->facts.listed = summary->addresses;
    r->facts.n_listed = summary->n_listed_addresses;
    r->facts.n_of_removed = summary->n_addresses - summary->n_unheld;
    for (size_t i = 0; rv == ERROR_NONE && i < r->facts.n_members; i++) {
        r->facts.n_of_removed -= r->members[i].n_held;
        rv = read_holdings(r, &r->members[i], error);
    }
    rv = rv != ERROR_NONE || r->request->omits_cluster ? rv : read_ties(r, error);
    rv = rv != ERROR_NONE ? rv : read_named(r, error);
    rv = rv != ERROR_NONE ? rv : read_misread(r, error);
    return rv != ERROR_NONE ? rv : read_closed_ports(r, error);
}

/* -- All facts ------------------------------------------------------------- */

static int read_store(struct reading *r, struct error *error)
{
    const struct store_size *size = &r->request->size;
    struct https_ends ends = {0};
    int rv = store_https_read_ends(r->tx, &ends, error);

    r->store = (struct status_store){.size = size->size,
                                     .size_limit = size->limit,
                                     .is_nearly_full = size->fill == STORE_FILL_HIGH,
                                     .is_full = size->fill == STORE_FILL_FULL,
                                     .has_stopped_shrinking = size->has_stopped_shrinking,
                                     .now_s = clock_wall_s(),
                                     .server_certificate_end_s = ends.server_s,
                                     .client_certificate_end_s = ends.client_s};
    r->facts.store = &r->store;
    return rv != ERROR_NONE
               ? rv
               : overdue_leases_find(r->tx, &r->request->overdue, &r->store.overdue,
                                     &r->store.overdue_backends, &r->store.n_overdue, error);
}

int status_read(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct problems_request *found = (struct problems_request *)request;
    struct reading r = {.request = found,
                        .tx = tx,
                        .facts = {.has_leader = found->roster.has_leader,
                                  .is_confirmed = found->roster.is_confirmed,
                                  .is_own_view = found->is_own_view,
                                  .n_wanted_places = found->n_wanted_places,
                                  .asks_health = found->roster.asks_health,
                                  .needed_level = leases_level_of_schema(tx->db->schema)}};
    int rv;

    found->summary.unstored = found->roster.unstored;
    rv = store_traffic_summarize(request, tx, error);
    rv = rv != ERROR_NONE ? rv : read_members(&r, error);
    if (rv == ERROR_NONE && !found->omits_cluster) {
        rv = read_store(&r, error);
    }
    if (rv == ERROR_NONE && found->summary.summary.n_addresses > 0) {
        rv = read_addresses(&r, error);
    }
    rv = rv != ERROR_NONE ? rv : problems_judge(&r.facts, tx->arena, &found->result, error);
    buffer_close(&r.closed_ports);
    return rv;
}
