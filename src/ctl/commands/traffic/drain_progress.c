#include "ctl/commands/traffic/drain_progress.h"

#include "base/clock.h"
#include "ctl/advice.h"
#include "ctl/commands/traffic/backend_figures.h"
#include "ctl/io/format.h"
#include "ctl/io/text.h"
#include "ctl/io/xjson.h"

#include <assert.h>
#include <inttypes.h>
#include <string.h>

/* A question may take the holder a pass over all its flows. */
#define ASKING_US (1000 * 1000)

/* NULL: the holder hasn't told. */
static json_t *find_open(const json_t *info, const char *name)
{
    const json_t *rows = json_object_get(info, "backends");

    for (size_t i = 0; i < json_array_size(rows); i++) {
        json_t *n_open = json_object_get(json_array_get(rows, i), "open_connections");

        if (member_is(json_array_get(rows, i), "name", name) && json_is_integer(n_open)) {
            return n_open;
        }
    }
    return NULL;
}

static bool is_unreported(const json_t *backend, const json_t *info, int64_t revision)
{
    const json_t *health = json_object_get(info, "health");

    return member_integer(health, "record_revision") < revision ||
           !list_has(json_object_get(health, "drained"), json_object_get(backend, "name"));
}

/* Without a holder, no member passes connections on. The holder's report says nothing of the other
 * members that offer the address through BGP. */
static bool may_be_draining(const json_t *backend, const json_t *info, int64_t revision)
{
    return member_is(backend, "state", "drain") &&
           json_is_object(json_object_get(info, "holder")) &&
           (is_unreported(backend, info, revision) || json_object_get(info, "bgp_members") != NULL);
}

void drain_progress_mark(json_t *backends, const json_t *info, int64_t revision)
{
    for (size_t i = 0; i < json_array_size(backends); i++) {
        json_t *backend = json_array_get(backends, i);
        json_t *n_open;

        if (!may_be_draining(backend, info, revision)) {
            continue;
        }
        n_open = find_open(info, member_text(backend, "name"));
        if (is_unreported(backend, info, revision) || json_integer_value(n_open) > 0) {
            xjson_set(backend, "draining", n_open != NULL ? json_incref(n_open) : json_null());
        }
    }
}

uint64_t drain_progress_deadline_us(const struct ctl *ctl)
{
    return ctl->arguments->timeout_ms != 0 ? arguments_deadline_us(ctl->arguments)
                                           : clock_monotonic_us() + ASKING_US;
}

static bool has_drain(const json_t *backends)
{
    for (size_t i = 0; i < json_array_size(backends); i++) {
        if (member_is(json_array_get(backends, i), "state", "drain")) {
            return true;
        }
    }
    return false;
}

void drain_progress_doubt(json_t *backends)
{
    for (size_t i = 0; i < json_array_size(backends); i++) {
        if (member_is(json_array_get(backends, i), "state", "drain")) {
            xjson_set(json_array_get(backends, i), "draining", json_null());
        }
    }
}

static int add_counts(const struct traffic_reader *reader, const struct traffic_status *status,
                      json_t *info, json_t *backends, struct lbstate_error *error)
{
    const char *holder = member_text(json_object_get(info, "holder"), "member");
    const char *stand_in =
        traffic_find_stand_in(status, holder, reader->address, traffic_is_stranded(info));
    json_t *lb;
    int rv;

    traffic_update_stranded(info, status);
    if (stand_in != NULL) {
        xjson_set(info, "stand_in", json_string(stand_in));
    } else if (traffic_is_stranded(info)) {
        return LBSTATE_OK;
    }
    lb = xalloc_check(json_pack("{sO}", "backends", backends));
    rv = backend_figures_add(reader, info, lb, error);
    json_decref(lb);
    return rv;
}

bool drain_progress_read(struct traffic_reader *reader, const struct traffic_status *status,
                         json_t *backends, uint64_t deadline_us)
{
    static const struct traffic_status none;
    struct lbstate_error error;
    json_t *info = NULL;
    bool needs_counts = false;
    int rv = has_drain(backends) ? traffic_read_holder(reader, &info, &error) : LBSTATE_OK;

    assert(status == NULL || reader->address != NULL);
    for (size_t i = 0; i < json_array_size(backends); i++) {
        needs_counts |= may_be_draining(json_array_get(backends, i), info, 0);
    }
    if (needs_counts && clock_monotonic_us() < deadline_us) {
        rv = add_counts(reader, status != NULL ? status : &none, info, backends, &error);
    }
    if (rv == LBSTATE_OK) {
        drain_progress_mark(backends, info, 0);
    } else {
        drain_progress_doubt(backends);
    }
    json_decref(info);
    return rv == LBSTATE_OK;
}

void drain_progress_read_status(struct ctl *ctl, const struct traffic_status *status,
                                json_t *marked)
{
    const uint64_t deadline_us = drain_progress_deadline_us(ctl);
    struct traffic_reader reader = {
        .ctl = ctl, .collection = "load-balancers", .is_own_view = status->own_view};
    bool can_read = true;

    for (size_t i = 0; i < json_array_size(marked); i++) {
        json_t *backends = xalloc_check(json_pack("[O]", json_array_get(marked, i)));

        reader.project = status->inactive[i].place.project;
        reader.network = status->inactive[i].place.network;
        reader.address = status->inactive[i].place.address;
        if (can_read) {
            can_read = drain_progress_read(&reader, status, backends, deadline_us);
        } else {
            drain_progress_doubt(backends);
        }
        json_decref(backends);
    }
}

void drain_count_update(const struct ctl *ctl, struct drain_count *count, const char *kind,
                        const char *name, int64_t n_open)
{
    if (n_open != count->n_open && n_open > 0 && advice_is_wanted(ctl)) {
        struct buffer escaped = {0};

        text_escape_string(&escaped, name);
        fprintf(ctl->err, "%s %s is draining (%" PRId64 " open)\n", kind, xalloc_string(&escaped),
                n_open);
        buffer_close(&escaped);
    }
    count->n_open = n_open;
}

void drain_count_name_silent(struct drain_count *count, struct mention *members)
{
    struct buffer text = {0};

    if (members != NULL && members->n > 0) {
        buffer_append_string(&text, "The connections are unknown at ");
        mention_append(&text, members);
    }
    client_copy_text(count->silence, sizeof count->silence, xalloc_string(&text));
    buffer_close(&text);
}

int drain_count_time_out(const struct ctl *ctl, const struct drain_count *count, const char *state,
                         const char *why, const char *command, struct lbstate_error *error)
{
    const unsigned given_ms = ctl->arguments->timeout_ms;
    const unsigned seconds = (given_ms != 0 ? given_ms : LBSTATE_TIMEOUT_DEFAULT_MS) / 1000;
    char open[48] = "Connections are";

    if (why == NULL && !count->has_open) {
        why = count->silence[0] != '\0'
                  ? count->silence
                  : "The members haven't confirmed the end of the connections";
    }
    if (why != NULL) {
        return client_fail(error, LBSTATE_TIMEOUT, "%s after %u s. %.800s", state, seconds, why);
    }
    if (count->n_open > 0) {
        snprintf(open, sizeof open, "%" PRId64 " %s", count->n_open,
                 count->n_open == 1 ? "connection is" : "connections are");
    }
    return client_fail(error, LBSTATE_TIMEOUT,
                       "%s after %u s. %s still open; `lbctl %s disable` would end %s", state,
                       seconds, open, command, count->n_open == 1 ? "it" : "them");
}
