#include "traffic/output/listing.h"

#include "base/clock.h"
#include "base/traffic_rpc.h"
#include "base/xalloc.h"
#include "entity/rpc_body.mapper.h"
#include "traffic/control/bgp/advertisement.h"
#include "traffic/control/vip/vip_rules.h"
#include "traffic/dataplane/flows/flow_reader.h"
#include "traffic/dataplane/forwarding/forwarding.h"
#include "traffic/dataplane/sync/maps.h"
#include "traffic/output/connection_list.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

struct listing {
    struct listing_options options;
    bool ends;
    bool is_canceled;
    struct connection_list list;
    struct conn_sync_visitor visitor;
    struct flow_reader_request request;
    uint64_t wait_ms; /* The longest wait for the reader's budget. */
    uint64_t submitted_us;
    struct buffer rows; /* As JSON. */
};

static void write_unanswered(struct json_writer *w, const char *cause)
{
    json_type_write_members(w, &rpc_refusal_json,
                            &(struct rpc_refusal){.cause = cause, .code = RPC_CODE_BUSY});
}

static void free_listing(struct listing *listing)
{
    connection_list_close(&listing->list);
    buffer_close(&listing->rows);
    free(listing);
}

/* FAILURE is NULL after a success. */
static void finish(struct listing *listing, const char *failure)
{
    struct json_writer *w = listing->options.writer;

    if (!listing->is_canceled && failure != NULL) {
        write_unanswered(w, failure);
    } else if (!listing->is_canceled) {
        const struct rpc_listing head = {.serves = {true, true},
                                         .has_rows = true,
                                         .translated = (int64_t)listing->list.n_translated,
                                         .direct = (int64_t)listing->list.n_direct};

        json_type_write_members(w, &rpc_listing_json, &head);
        json_write_key(w, "connections");
        json_write_raw(w, listing->rows.data, listing->rows.size);
    }
    if (!listing->is_canceled) {
        listing->options.done(listing->options.data);
    }
    free_listing(listing);
}

/* -- In worker threads ----------------------------------------------------- */

static void visit_entry(void *data, const struct sync_table_entry *entry)
{
    connection_list_add_entry(&((struct listing *)data)->list, entry);
}

static enum flow_verdict visit_flow(void *data, const struct flow *flow)
{
    struct listing *listing = data;

    return connection_list_add_flow(&listing->list, flow) && listing->ends ? FLOWS_DELETE
                                                                           : FLOWS_KEEP;
}

/* Gives each direct connection the time of the last packet that this node's kernel has seen. Behind
 * BGP that tells which node serves it; the sync table has the packets of all nodes. */
static int time_packets(struct connection_list *list, struct error *error)
{
    size_t n;
    struct listed_connection *rows = connection_list_get(list, &n);
    struct maps maps = {.now_s = note_clock_s()};
    struct buffer wanted = {0};
    struct buffer found = {0};
    int rv = nfnetlink_open(&maps.socket, error);

    for (size_t i = 0; i < n; i++) {
        if (rows[i].note.family != 0) {
            notes_add(&wanted, &rows[i].note);
        }
    }
    rv = rv != ERROR_NONE ? rv : maps_look_up(&maps, MAP_KEPT, &wanted, &found, error);
    for (size_t i = 0, j = 0; rv == ERROR_NONE && i < n && j < notes_count(&found); i++) {
        if (note_compare_keys(&rows[i].note, notes_at(&found, j)) == 0) {
            rows[i].note.seen_s = notes_at(&found, j++)->seen_s;
        }
    }
    nfnetlink_close(maps.socket);
    buffer_close(&wanted);
    buffer_close(&found);
    return rv;
}

static int write_rows(void *data, struct error *error)
{
    struct listing *listing = data;
    int rv = (int)error->code;

    if (rv == ERROR_NONE && listing->list.n_direct > 0) {
        rv = time_packets(&listing->list, error);
    }
    return rv != ERROR_NONE
               ? rv
               : connection_list_write(&listing->list, note_clock_s(), &listing->rows, error);
}

/* -- On the loop ----------------------------------------------------------- */

/* At the end of its wait, a listing starts although the budget is used up. With all flows in its
 * scope, the reader serves the other waiting requests in the same pass, so none is starved. */
static bool choose_scope(void *data)
{
    struct listing *listing = data;

    listing->request.scope.has_all =
        clock_monotonic_us() - listing->submitted_us > listing->wait_ms * 1000 / 10 * 9;
    flows_scope_add(&listing->request.scope, &listing->list.service->address);
    return true;
}

static void on_read(void *data, const struct error *error)
{
    finish(data, error == NULL ? NULL : error->message);
}

/* A record with direct return has flows, too: the node translates its own clients. */
static bool read_flows(struct listing *listing)
{
    listing->request = (struct flow_reader_request){.data = listing,
                                                    .thread = FLOW_THREAD_GENERAL,
                                                    .failure = "Can't list the connections",
                                                    .start = choose_scope,
                                                    .visit = visit_flow,
                                                    .after = write_rows,
                                                    .done = on_read};
    listing->submitted_us = clock_monotonic_us();
    return flow_reader_submit(forwarding_get_flow_reader(listing->options.vips->forwarding),
                              &listing->request, 0, listing->wait_ms);
}

static void on_visited(void *data, const struct removed_targets *removed_targets)
{
    struct listing *listing = data;
    size_t n;
    struct listed_connection *rows = connection_list_get(&listing->list, &n);

    for (size_t i = 0; i < n; i++) {
        const struct ip *target = removed_targets_find(
            removed_targets, &listing->list.service->address, rows[i].note.target);

        rows[i].row.target = target != NULL ? *target : rows[i].row.target;
    }
    if (listing->is_canceled || !read_flows(listing)) {
        finish(listing, "Its lbtrafficd is stopping");
    }
}

/* NULL: this node doesn't serve the record. Another network may have a record with its address. */
static const struct catalog_record *find_served(const struct vips *vips,
                                                const struct rpc_question *question)
{
    const struct catalog_record *record;
    const struct vip *vip;
    struct ip address;

    if (!ip_parse(question->address, &address)) {
        return NULL;
    }
    record = catalog_find(&vips->catalog, &address, NULL);
    vip = vips_find(vips, &address);
    return record != NULL && record->service != NULL && vip != NULL && vip_attracts(vip) &&
                   strcmp(record->project, question->project) == 0 &&
                   strcmp(record->network, question->network) == 0
               ? record
               : NULL;
}

struct listing *listing_start(const struct listing_options *options,
                              const struct rpc_question *question)
{
    const struct catalog_record *record = find_served(options->vips, question);
    const struct connection_filter filter = {
        .client = question->client,
        .backend = question->backend,
        .limit = (size_t)MIN(MAX(question->limit, 1), LISTING_LIMIT_MAX)};
    struct error error;
    struct rpc_listing head = {.serves = {true, true}, .reason = error.message};
    struct listing *listing;

    /* The rules of the previous lbtrafficd may be serving. */
    if (!options->vips->rules->has_committed) {
        write_unanswered(options->writer, "Its lbtrafficd hasn't loaded the records yet");
        return NULL;
    }
    if (record == NULL) {
        json_type_write_members(options->writer, &rpc_listing_json,
                                &(struct rpc_listing){.serves = {true, false}});
        return NULL;
    }
    listing = xcalloc(1, sizeof *listing);
    if (connection_list_open(&listing->list, record, &filter, &head.refused, &error) !=
        ERROR_NONE) {
        json_type_write_members(options->writer, &rpc_listing_json, &head);
        free_listing(listing);
        return NULL;
    }
    listing->options = *options;
    listing->ends = strcmp(question->name, RPC_ENDING) == 0;
    listing->wait_ms = (uint64_t)MIN(MAX(question->wait_ms, 1), LISTING_WAIT_MS);
    if (!listing->ends && record->service->is_direct && conn_sync_is_active(options->conn_sync)) {
        listing->visitor =
            (struct conn_sync_visitor){.data = listing, .visit = visit_entry, .done = on_visited};
        conn_sync_visit(options->conn_sync, &listing->visitor);
    } else if (!read_flows(listing)) {
        write_unanswered(options->writer, "Its lbtrafficd is stopping");
        free_listing(listing);
        return NULL;
    }
    return listing;
}

void listing_cancel(struct listing *listing)
{
    listing->is_canceled = true;
}
