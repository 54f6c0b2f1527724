/* relay_end.c - how an attempt ends: the call is answered with an error, or waits for the next
 * attempt. */
#include "api/relay/relay_internal.h"

#include "api/response.h"
#include "base/clock.h"
#include "base/log.h"

uint64_t relay_time_left_us(const struct relay *r)
{
    uint64_t now_us = clock_monotonic_us();

    return r->terms.deadline_us > now_us ? r->terms.deadline_us - now_us : 0;
}

bool relay_is_clustered(const struct relay *r)
{
    return r->call->api->leadership != NULL && r->kind != STORE_READ_LOCAL;
}

/* -- Ends: each of these functions answers the call, which frees R --------- */

/* Errors of the server are logged as errors, errors of the request for debugging only. */
static void log_failure(const char *name, const struct error *error)
{
    switch (error->code) {
    case ERROR_UNKNOWN_OUTCOME:
    case ERROR_NO_SPACE:
    case ERROR_IO:
    case ERROR_PROTOCOL:
    case ERROR_CORRUPT:
    case ERROR_NO_MEMORY:
    case ERROR_INTERNAL:
        log_event(LOG_LEVEL_ERROR, "api", "A request failed", LOG_TEXT("request", name),
                  LOG_TEXT("error", error_name(error->code)), LOG_TEXT("detail", error->message));
        break;
    default:
        log_event(LOG_LEVEL_DEBUG, "api", "A request was refused", LOG_TEXT("request", name),
                  LOG_TEXT("error", error_name(error->code)), LOG_TEXT("detail", error->message));
        break;
    }
}

void relay_detach(struct relay *r)
{
    r->step = STEP_NONE;
    r->call->relay = NULL;
    r->call->http->on_gone = NULL;
}

bool relay_is_from_transaction(unsigned status)
{
    return status < 499 || status == error_http_status(ERROR_NO_SPACE);
}

static bool may_have_changed(const struct relay *r)
{
    return r->may_be_applied || (r->call->is_repeated && r->call->type->changes_cluster);
}

void relay_end_with_error(struct relay *r, const struct error *error)
{
    struct error known = *error;

    if (may_have_changed(r) && !relay_is_from_transaction(error_http_status(error->code)) &&
        error->code != ERROR_UNKNOWN_OUTCOME) {
        error_set(&known, ERROR_UNKNOWN_OUTCOME,
                  "It couldn't be determined in time whether the request was applied: %s",
                  error->message);
    }
    if (!r->gone) {
        log_failure(r->name, &known);
    }
    relay_detach(r);
    response_error(r->call, &known);
}

void relay_end_as_canceled(struct relay *r)
{
    struct error error;

    error_set(&error, ERROR_CANCELED, "The client is gone");
    relay_end_with_error(r, &error);
}

void relay_end_out_of_time(struct relay *r)
{
    struct error error;

    if (r->view.place == LEADERSHIP_NOWHERE) {
        leadership_explain(r->call->api->leadership, &error);
    } else {
        error_set(&error, ERROR_TIMEOUT, "The request timed out before it was carried out");
    }
    relay_end_with_error(r, &error);
}

void relay_end_as_begun(struct relay *r, const char *reason)
{
    struct error error;

    error_set(&error, r->kind == STORE_WRITE ? ERROR_UNKNOWN_OUTCOME : ERROR_UNAVAILABLE,
              "The member that started this request didn't finish it: %s. The request may be the "
              "cause, so it isn't sent to another member%s",
              reason,
              r->kind == STORE_WRITE ? ". It is unknown whether the request was applied" : "");
    relay_end_with_error(r, &error);
}

void relay_end_as_refused(struct relay *r)
{
    relay_detach(r);
    response_not_leader(r->call, r->may_be_applied);
}

/* -- Waiting for a leader -------------------------------------------------- */

static void on_awaited(struct leadership_waiter *waiter)
{
    struct relay *r = waiter->data;

    r->step = STEP_NONE;
    if (waiter->error.code == ERROR_NONE) {
        r->retry(r);
    } else {
        relay_end_with_error(r, &waiter->error);
    }
}

void relay_await_leader(struct relay *r, uint64_t tried)
{
    r->step = STEP_AWAIT;
    r->waiter = (struct leadership_waiter){.data = r,
                                           .deadline_us = r->terms.deadline_us,
                                           .epoch = tried,
                                           .delays_stop = true,
                                           .done = on_awaited};
    leadership_await(r->call->api->leadership, &r->waiter);
}

void relay_look_elsewhere(struct relay *r)
{
    struct leadership_view view;

    if (r->terms.is_relayed) {
        relay_end_as_refused(r);
        return;
    }
    /* The failure says nothing about a leader that has become known meanwhile. */
    leadership_get(r->call->api->leadership, &view);
    if (view.epoch == r->view.epoch) {
        leadership_suspect(r->call->api->leadership);
    }
    relay_await_leader(r, r->view.epoch);
}
