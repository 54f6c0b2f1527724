/* relay_leader.c - sends a call to the leader, and the leader's answer to the client. */
#include "api/relay/relay_internal.h"

#include "api/client_release.h"
#include "base/log.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* The leader's deadline is this much earlier than ours, or a tenth of the time if that is less, so
 * that its answer arrives in time. */
#define MARGIN_US_MAX UINT64_C(500000)

static void watch_leader(struct relay *r);

/* Cancels the request once another member leads. A leader that is disconnected from the network
 * keeps its connections and may answer much later. The request is then sent to the new leader; its
 * id tells whether it was applied. */
static void on_other_epoch(struct leadership_waiter *watch)
{
    struct relay *r = watch->data;
    struct leadership_view view;

    r->watching = false;
    if (watch->error.code != ERROR_NONE) {
        return; /* The daemon stops, and cancels the request, too. */
    }
    leadership_get(r->call->api->leadership, &view);
    if (view.member_id == r->peer.member_id) {
        r->view = view;
        watch_leader(r);
    } else {
        r->deposed = true;
        peer_cancel(r->peers, &r->peer);
    }
}

static void watch_leader(struct relay *r)
{
    r->watching = true;
    r->watch =
        (struct leadership_waiter){.data = r, .epoch = r->view.epoch, .done = on_other_epoch};
    leadership_watch(r->call->api->leadership, &r->watch);
}

static void take_answer(struct relay *r)
{
    struct api_call *call = r->call;
    struct peer_request *answer = &r->peer;
    struct error error;

    if (r->may_be_applied && !relay_is_from_transaction(answer->status)) {
        error_set(&error, ERROR_UNAVAILABLE, "The leader answered with status %u", answer->status);
        relay_end_with_error(r, &error);
        return;
    }
    relay_detach(r);
    if (call->type->finish_relayed != NULL && answer->status / 100 == 2) {
        call->type->finish_relayed(call, answer);
    } else {
        relay_pass_on(call, answer);
    }
}

/* True: the leader has refused the attempt's ticket, and has sent another one, which is now in
 * use. */
static bool take_ticket(struct relay *r)
{
    const char *ticket = r->peer.error.code == ERROR_NONE && r->peer.status == 421
                             ? peer_header_get(&r->peer, "Lbstate-Ticket")
                             : NULL;

    if (ticket == NULL) {
        return false;
    }
    snprintf(r->ticket, sizeof r->ticket, "%s", ticket);
    memcpy(r->call->api->ticket, r->ticket, sizeof r->ticket);
    return true;
}

static void on_answered(struct peer_request *peer)
{
    struct relay *r = peer->data;
    struct error *error = &peer->error;
    bool refused = error->code == ERROR_NONE && relay_is_refused(peer);
    bool must_retry;

    r->step = STEP_NONE;
    if (r->watching) {
        leadership_forget(r->call->api->leadership, &r->watch);
        r->watching = false;
    }
    if (!r->gone && take_ticket(r)) {
        arena_close(&peer->arena);
        r->retry(r);
        return;
    }
    if (error->code != ERROR_NONE && peer->sent) {
        r->has_lost_attempt = true;
        r->ticket[0] = '\0';
    }
    if (r->kind == STORE_WRITE && ((error->code != ERROR_NONE && peer->sent) ||
                                   (refused && peer_header_get(peer, "Lbstate-Outcome") != NULL))) {
        r->may_be_applied = true;
    }
    if (r->kind != STORE_WRITE && peer->sent && !r->call->type->runs_once &&
        (!refused || peer_header_get(peer, "Lbstate-Outcome") != NULL)) {
        r->call->is_repeated = true;
    }
    if (r->call->type->runs_once && !r->gone && peer->sent &&
        (error->code != ERROR_NONE || r->may_be_applied)) {
        arena_close(&peer->arena);
        relay_end_as_begun(r, refused      ? "it is no longer the leader"
                              : r->deposed ? "another member leads now"
                                           : error->message);
        return;
    }
    must_retry = refused || error->code == ERROR_UNAVAILABLE || error->code == ERROR_IO ||
                 error->code == ERROR_PROTOCOL || (error->code == ERROR_CANCELED && r->deposed);
    if (must_retry && !r->gone) {
        /* Without a leader, this can happen every few milliseconds, so only the first time is
         * logged at the level info. */
        log_event(r->has_failed || r->call->http->is_routine ? LOG_LEVEL_DEBUG : LOG_LEVEL_INFO,
                  "api", "The expected leader didn't accept a request",
                  LOG_INTEGER("member", (int64_t)peer->member_id), LOG_TEXT("request", r->name),
                  LOG_TEXT("reason", refused      ? "it refused"
                                     : r->deposed ? "another member leads now"
                                                  : error->message));
        r->has_failed = true;
        arena_close(&peer->arena);
        relay_look_elsewhere(r);
        return;
    }
    arena_take(&r->call->http->arena, &peer->arena);
    if (r->gone) {
        relay_end_as_canceled(r);
    } else if (error->code == ERROR_NONE) {
        take_answer(r);
    } else {
        if (error->code == ERROR_CANCELED) {
            error->code = ERROR_UNAVAILABLE; /* This daemon stops. */
        }
        relay_end_with_error(r, error);
    }
}

static void add_header(struct relay *r, const char *name, const char *value)
{
    if (value != NULL) {
        assert(r->peer.n_headers < RELAY_HEADERS_MAX);
        r->headers[r->peer.n_headers++] = (struct peer_header){.name = name, .value = value};
    }
}

/* After a lost attempt the member's ticket won't do: it may be as old as that of the lost
 * attempt. */
static void add_ticket(struct relay *r)
{
    if (r->has_lost_attempt) {
        add_header(r, "Lbstate-Try-Lost", "1");
    } else {
        memcpy(r->ticket, r->call->api->ticket, sizeof r->ticket);
    }
    add_header(r, "Lbstate-Ticket", r->ticket[0] != '\0' ? r->ticket : "none");
}

/* Answers the leader's question whom this member follows in advance. With three voters, that spares the
 * question. And a member that stops no longer answers it: if the majority needs this member, its own
 * requests would wait for that answer, and its stop would wait for them. */
static void add_followed(struct relay *r)
{
    snprintf(r->followed_text, sizeof r->followed_text, "%" PRIu64,
             leadership_followed(r->call->api->leadership));
    add_header(r, "Lbstate-Follows", r->followed_text);
}

void relay_send_to_leader(struct relay *r)
{
    const struct http_request *http = r->call->http;
    struct peer_request *peer = &r->peer;
    const bool is_of_member = r->call->type->is_of_member;
    bool is_get = is_of_member || strcmp(http->method, "GET") == 0;
    bool is_repeatable_write = r->kind == STORE_WRITE && !r->call->type->runs_once;
    uint64_t left_us = relay_time_left_us(r);
    uint64_t margin_us = left_us / 10 < MARGIN_US_MAX ? left_us / 10 : MARGIN_US_MAX;

    r->step = STEP_RELAYED;
    r->deposed = false;
    peer_request_init(peer);
    peer->data = r;
    peer->member_id = r->view.member_id;
    peer->method = is_get ? "GET" : http->method;
    peer->target = r->call->relay_target != NULL ? r->call->relay_target : http->target;
    peer->body = http->body;
    peer->body_size = is_of_member ? 0 : http->body_size;
    peer->headers = r->headers;
    peer->deadline_us = r->terms.deadline_us;
    /* An administrator's SQL can have a large response. */
    peer->is_shared = is_repeatable_write;
    peer->send_once = r->call->type->runs_once || !is_get;
    peer->done = on_answered;
    snprintf(r->timeout_text, sizeof r->timeout_text, "%" PRIu64, (left_us - margin_us) / 1000);
    add_header(r, "Content-Type", http_header_get(http, "Content-Type"));
    if (!is_get) {
        add_header(r, "If-Match", r->terms.if_match);
        add_header(r, "If-None-Match", r->terms.if_none_match);
        add_header(r, CLIENT_RELEASE_HEADER, client_release_to_forward(http));
        add_header(r, RELAY_KEEP_SCHEMA_HEADER, http_header_get(http, RELAY_KEEP_SCHEMA_HEADER));
    }
    add_header(r, "Lbstate-Request-Id", r->terms.id);
    /* The leader looks up the id of each repeatable write, so only other requests need this. */
    if (r->terms.id_is_fresh && !is_repeatable_write && !r->may_be_applied &&
        !r->call->is_repeated) {
        add_header(r, "Lbstate-Request-Fresh", "1");
    }
    if (!is_get) {
        add_ticket(r);
    }
    if (r->call->api->stopping || r->call->type->rarely_changes) {
        add_followed(r);
    }
    add_header(r, "Lbstate-Timeout-Ms", r->timeout_text);
    if (!is_of_member && (!is_get || r->call->fingerprint != NULL) &&
        requestor_format(http, r->requestor)) {
        add_header(r, "Lbstate-Requestor", r->requestor);
    }
    peers_submit(r->peers, peer);
    watch_leader(r);
}
