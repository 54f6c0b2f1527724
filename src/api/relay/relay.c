#include "api/relay/relay_internal.h"

#include "api/response.h"
#include "base/clock.h"
#include "base/random.h"
#include "store/upgrade.h"
#include "store/schema.h"

#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* A write that may have been applied is tried again only while the store certainly has its id. */
#define RETRY_US_MAX ((STORE_REQUEST_KEPT_S - STORE_SHORT_LIVED_ID_S) * UINT64_C(1000000))

/* An attempt with a short-lived id arrives within the life of its ticket, and then has
 * RELAY_SHORT_US. */
_Static_assert(TICKET_LIFE_US + RELAY_SHORT_US < STORE_SHORT_LIVED_ID_S * UINT64_C(1000000),
               "a try must end before its id is pruned");

uint64_t relay_other_leader(const struct api *api)
{
    struct leadership_view view = {.place = LEADERSHIP_HERE};

    if (api->leadership != NULL) {
        leadership_get(api->leadership, &view);
    }
    return view.place == LEADERSHIP_MEMBER ? view.member_id : 0;
}

/* Calls the type's PREPARE, unless another member will carry R out. It may ask for a schema,
 * so it is always called until the schema is known to be current. False: R has been answered. */
static bool prepare(struct relay *r)
{
    struct api_call *call = r->call;
    const bool is_current = store_schema_version(call->api->store) >= schema_of_program.version;
    struct error error;

    if (call->type->prepare == NULL || r->is_prepared ||
        (relay_other_leader(call->api) != 0 && is_current)) {
        return true;
    }
    if (call->type->prepare(call, r->request, &error) != ERROR_NONE) {
        relay_end_with_error(r, &error);
        return false;
    }
    r->is_prepared = true;
    return true;
}

/* Checks the ticket of a change that another member has relayed to this leader. A member before 0.3.0
 * sends none. Its change goes on to the check of the schema, whose refusal names the old members.
 * False: R has been answered. */
static bool admit(struct relay *r)
{
    struct api_call *call = r->call;
    const char *ticket = http_header_get(call->http, "Lbstate-Ticket");
    bool follows_loss = http_header_get(call->http, "Lbstate-Try-Lost") != NULL;
    char next[TICKET_SIZE];
    struct ticket_issuer issuer;

    if (!r->terms.is_relayed || call->is_admitted || call->api->leadership == NULL ||
        strcmp(call->http->method, "GET") == 0) {
        return true;
    }
    leadership_get(call->api->leadership, &r->view);
    if (r->view.place != LEADERSHIP_HERE) {
        relay_end_as_refused(r);
        return false;
    }
    issuer = (struct ticket_issuer){.member_id = r->view.member_id,
                                    .term = leadership_term(call->api->leadership),
                                    .epoch = r->view.epoch};
    if (ticket != NULL &&
        !ticket_admit(&call->api->tickets, &issuer, clock_monotonic_us(), ticket, follows_loss)) {
        ticket_issue(&call->api->tickets, &issuer, clock_monotonic_us(), next);
        relay_detach(r);
        response_new_ticket(call, next);
        return false;
    }
    call->is_admitted = true;
    call->term = issuer.term;
    return true;
}

static void send_to_leader(struct relay *r)
{
    const int64_t schema = r->call->type->leader_schema;
    struct error error;

    if (schema != 0 && store_require_schema(r->call->api->store, schema, &error) != ERROR_NONE) {
        relay_end_with_error(r, &error);
    } else {
        relay_send_to_leader(r);
    }
}

static void start_attempt(struct relay *r)
{
    if (!admit(r) || !prepare(r) || !relay_check_schema(r)) {
        return;
    }
    if (!relay_is_clustered(r)) {
        relay_run_here(r);
        return;
    }
    leadership_get(r->call->api->leadership, &r->view);
    if (relay_time_left_us(r) == 0 ||
        (r->may_be_applied && clock_monotonic_us() - r->call->http->received_us > RETRY_US_MAX)) {
        relay_end_out_of_time(r);
    } else if (r->view.place == LEADERSHIP_HERE && r->kind == STORE_READ) {
        relay_confirm_lead(r);
    } else if (r->view.place == LEADERSHIP_HERE) {
        relay_run_here(r);
    } else if (r->terms.is_relayed) {
        relay_end_as_refused(r);
    } else if (r->view.place == LEADERSHIP_MEMBER && r->call->type->reads_records &&
               !r->copy_lags && r->call->api->lags_until_us <= clock_monotonic_us()) {
        relay_ask_revision(r);
    } else if (r->view.place == LEADERSHIP_MEMBER) {
        send_to_leader(r);
    } else {
        relay_await_leader(r, 0);
    }
}

/* The client closed its connection. */
static void on_gone(struct http_request *http)
{
    struct api_call *call = http->data;
    struct relay *r = call->relay;

    r->gone = true;
    if (r->step == STEP_CONFIRM || r->step == STEP_REVISION) {
        relay_unguard(r);
    }
    switch (r->step) {
    case STEP_STORE:
        store_cancel(r->request);
        break;
    case STEP_RELAYED:
        peer_cancel(r->peers, &r->peer);
        break;
    case STEP_REVISION:
        read_revision_forget(&r->revision);
        relay_end_as_canceled(r);
        break;
    case STEP_CONFIRM:
    case STEP_AWAIT:
        leadership_forget(call->api->leadership, &r->waiter);
        relay_end_as_canceled(r);
        break;
    case STEP_SCHEMA: /* A task can't be canceled. Its end answers the call. */
        break;
    case STEP_NONE:
        assert(false);
        break;
    }
}

/* Makes an id that is unique among all nodes. */
static int make_id(struct api *api, struct relay_terms *terms, struct error *error)
{
    int rv = api->id_prefix == 0 ? random_bytes(&api->id_prefix, sizeof api->id_prefix, error)
                                 : ERROR_NONE;

    if (rv != ERROR_NONE) {
        return rv;
    }
    snprintf(terms->id, sizeof terms->id, "%016" PRIx64 "-%" PRIu64, api->id_prefix, ++api->n_ids);
    terms->id_is_fresh = true;
    return ERROR_NONE;
}

void api_submit(struct api_call *call, struct store_request *request, const char *name,
                const struct request_type *type)
{
    const enum store_kind kind = type->is_write ? STORE_WRITE : STORE_READ;
    struct relay *r = api_alloc(call, sizeof *r);
    struct error error;
    int rv;

    assert(type->run != NULL && type->finish != NULL);
    assert((type->status == 201) == (type->locate != NULL));
    assert(!type->is_cached || (type->write != NULL && !type->is_write));
    if (r == NULL) {
        return;
    }
    rv = relay_read_terms(call, kind, &r->terms, &error);
    if (rv == ERROR_NONE && r->terms.id[0] == '\0' && call->api->leadership != NULL) {
        rv = make_id(call->api, &r->terms, &error);
    }
    if (call->is_v2 && call->min_schema < SCHEMA_WITH_CHANGES) {
        call->min_schema = SCHEMA_WITH_CHANGES;
    }
    /* An older leader would take the client for an administrator. */
    if (call->fingerprint != NULL && call->min_schema < SCHEMA_WITH_RIGHTS) {
        call->min_schema = SCHEMA_WITH_RIGHTS;
    }
    if (rv != ERROR_NONE) {
        response_error(call, &error);
        return;
    }
    r->call = call;
    r->peers = call->fingerprint != NULL ? call->api->remote_peers : call->api->peers;
    r->retry = start_attempt;
    r->request = request;
    r->kind =
        kind == STORE_READ && r->terms.is_local && !type->is_of_member ? STORE_READ_LOCAL : kind;
    r->name = name;
    call->relay = r;
    call->type = type;
    /* A call can submit several requests. Those for a change of the cluster count as one. */
    call->is_repeated = call->is_repeated && type->changes_cluster;
    call->http->on_gone = on_gone;
    if (type->runs_once && r->terms.is_relayed && !r->terms.id_is_fresh) {
        /* Such a request has no stored result, so a repetition might apply it twice. */
        relay_end_as_begun(r, "its answer got lost");
    } else {
        start_attempt(r);
    }
}
