#include "ctl/commands/traffic/list_traffic.h"

#include "base/clock.h"
#include "ctl/commands/list.h"
#include "ctl/commands/traffic/drain_progress.h"
#include "ctl/commands/traffic/own_view.h"
#include "ctl/commands/traffic/stored_health.h"
#include "ctl/io/text.h"
#include "ctl/io/xjson.h"

#include <stdlib.h>
#include <string.h>

/* Load balancers whose holder is asked. */
#define QUESTIONS_MAX 100

/* Returns the backends of ENTRY that may still have connections, or JSON's null. */
static json_t *new_draining(const struct inventory_entry *entry)
{
    json_t *backends = json_null();

    for (size_t i = 0; entry->lb != NULL && entry->holder != NULL && i < entry->lb->n_backends;
         i++) {
        const struct lbstate_backend *backend = &entry->lb->backends[i];
        const bool is_reported = stored_health_is_drained(entry, backend);

        if (backend->state == LBSTATE_BACKEND_STATE_DRAIN &&
            (!is_reported || entry->network->is_bgp)) {
            backends = json_is_null(backends) ? xalloc_check(json_array()) : backends;
            xjson_append(backends, json_pack("{ss ss so*}", "name", backend->name, "state", "drain",
                                             "draining", is_reported ? NULL : json_null()));
        }
    }
    return backends;
}

static void read_drains(struct list_traffic *traffic)
{
    struct ctl *ctl = traffic->inventory.ctl;
    const uint64_t deadline_us = drain_progress_deadline_us(ctl);
    struct traffic_reader reader = {.ctl = ctl, .collection = "load-balancers"};
    size_t n_asked = 0;
    bool can_read = true;

    traffic->draining = xalloc_check(json_array());
    for (size_t i = 0; i < traffic->inventory.n_entries; i++) {
        const struct inventory_entry *entry = &traffic->inventory.entries[i];
        json_t *backends = new_draining(entry);

        xjson_append(traffic->draining, backends);
        if (can_read && json_is_array(backends) && n_asked++ < QUESTIONS_MAX &&
            clock_monotonic_us() < deadline_us) {
            reader.project = entry->network->project;
            reader.network = entry->network->name;
            reader.address = entry->address;
            can_read = drain_progress_read(&reader, &traffic->inventory.own_status.body, backends,
                                           deadline_us);
        }
    }
}

int list_traffic_open(struct ctl *ctl, struct list_traffic *traffic, const char *network,
                      bool with_drains, struct lbstate_error *error)
{
    int rv;

    traffic->inventory.ctl = ctl;
    rv = inventory_open(&traffic->inventory, network, error);
    if (rv == LBSTATE_OK) {
        own_view_apply(&traffic->inventory);
    }
    if (rv == LBSTATE_OK && with_drains) {
        read_drains(traffic);
    }
    return rv;
}

/* The status has its worst problems first. */
static void note_problem(struct list_traffic *traffic, const struct inventory_entry *entry,
                         const struct status_problem *problem)
{
    const char **word = &traffic->problems[entry - traffic->inventory.entries];

    if (*word == NULL) {
        *word = problem->severity == PROBLEM_ERROR     ? "error"
                : problem->severity == PROBLEM_WARNING ? "warning"
                                                       : "problem";
    }
}

static bool is_held_by(const struct inventory_entry *entry, const struct status_problem *problem)
{
    for (size_t i = 0; entry->holder != NULL && i < problem->n_holders; i++) {
        if (strcmp(problem->holders[i], entry->holder->member) == 0) {
            return !entry->network->is_bgp;
        }
    }
    return false;
}

static void spread_problem(struct list_traffic *traffic, const struct status_problem *problem)
{
    const struct inventory *inventory = &traffic->inventory;

    for (size_t i = 0; i < problem->n_places; i++) {
        const struct held_address *place = &problem->places[i];
        const struct inventory_entry *entry =
            inventory_find(inventory, place->project, place->network, place->address);

        if (entry != NULL && strcmp(place->project, entry->network->project) == 0) {
            note_problem(traffic, entry, problem);
        }
    }
    for (size_t i = 0; problem->n_holders > 0 && i < inventory->n_entries; i++) {
        if (is_held_by(&inventory->entries[i], problem)) {
            note_problem(traffic, &inventory->entries[i], problem);
        }
    }
}

/* True: PROBLEM is an error of addresses that neither it nor the records name. */
static bool has_unnamed_addresses(const struct status_problem *problem)
{
    return problem->severity == PROBLEM_ERROR && problem->n_holders == 0 &&
           strcmp(problem->topic, "port") != 0 && problem->member[0] != '\0' &&
           strcmp(problem->code, "address_stranded") != 0 &&
           (problem->n_addresses == 0 || problem->n_addresses > (int64_t)problem->n_places);
}

static void spread_problems(struct list_traffic *traffic, const struct traffic_status *status,
                            bool needs_backend)
{
    traffic->problems = xcalloc(traffic->inventory.n_entries, sizeof *traffic->problems);
    for (size_t i = 0; i < status->n_problems; i++) {
        if (!needs_backend || status->problems[i].backend[0] != '\0') {
            spread_problem(traffic, &status->problems[i]);
        }
    }
}

void list_traffic_read_backend_problems(struct list_traffic *traffic)
{
    struct status_reading status = {0};
    struct lbstate_error ignored;

    (void)traffic_read_problems(traffic->inventory.ctl, &status, &ignored);
    spread_problems(traffic, &status.body, true);
    status_reading_close(&status);
}

void list_traffic_read_problems(struct list_traffic *traffic)
{
    static const char warning[] = "Warning: Further load balancers may have problems";
    struct ctl *ctl = traffic->inventory.ctl;
    struct lbstate_error error;
    struct status_reading status = {0};
    int rv = traffic_read_problems(ctl, &status, &error);
    bool has_unnamed = status.body.omitted_problems > 0;

    spread_problems(traffic, &status.body, false);
    for (size_t i = 0; i < status.body.n_problems; i++) {
        has_unnamed |= has_unnamed_addresses(&status.body.problems[i]);
    }
    if (rv != LBSTATE_OK && !(rv == LBSTATE_REFUSED && error.http_status == 403)) {
        text_print_line(ctl->err, warning, error.message);
    } else if (has_unnamed) {
        text_print_line(ctl->err, warning, "`lbctl status` doesn't name all their addresses");
    }
    status_reading_close(&status);
}

void list_traffic_close(struct list_traffic *traffic)
{
    inventory_close(&traffic->inventory);
    json_decref(traffic->draining);
    free(traffic->problems);
    traffic->draining = NULL;
    traffic->problems = NULL;
}

static void add_drains(json_t *lb, const json_t *draining)
{
    const json_t *backends = json_object_get(lb, "backends");

    for (size_t i = 0; i < json_array_size(draining); i++) {
        json_t *marked = json_array_get(draining, i);

        for (size_t j = 0; j < json_array_size(backends); j++) {
            json_t *backend = json_array_get(backends, j);

            if (member_is(backend, "name", member_text(marked, "name")) &&
                json_object_update(backend, marked) != 0) {
                xalloc_die();
            }
        }
    }
}

/* True: the holder is a problem. */
static bool describe_holder(struct buffer *out, const struct inventory_entry *entry)
{
    if (!entry->network->is_served) {
        buffer_append_string(out, "not served");
        return false;
    }
    if (entry->holder == NULL) {
        buffer_append_string(out, "none");
        return true;
    }
    if (entry->stand_in != NULL) {
        buffer_printf(out, "%s (for %s)", entry->stand_in, entry->holder->member);
        return entry->holder->stranded;
    }
    buffer_printf(out, "%s%s", traffic_member_name(entry->holder->member),
                  entry->holder->stranded ? " (stranded)"
                  : entry->is_unheard     ? " (not heard)"
                                          : "");
    /* Behind BGP, the other members serve the address. */
    return (entry->holder->stranded || entry->is_unheard) && !entry->network->is_bgp;
}

/* True: the health is a problem. A backend that an operator has taken out may well be offline. */
static bool describe_health(struct buffer *out, const struct inventory_entry *entry)
{
    const struct lbstate_load_balancer *lb = entry->lb;
    struct port_verdict *verdicts = stored_health_judge_ports(entry);
    json_t *words = xalloc_check(json_object());
    bool has_problem = false;

    for (size_t i = 0; !has_problem && i < lb->n_ports; i++) {
        has_problem = verdicts[i].n_closed > 0;
        if (has_problem) {
            buffer_printf(out, "no usable backend for %s:%s", lb->ports[i].protocol,
                          lb->ports[i].listen_port);
        }
    }
    for (size_t i = 0; i < lb->n_backends; i++) {
        if (lb->backends[i].state == LBSTATE_BACKEND_STATE_ACTIVE) {
            list_count_word(words, stored_health_of(entry, &lb->backends[i]));
        }
    }
    buffer_append_string(out, has_problem && json_object_size(words) > 0 ? "; " : "");
    list_write_words(out, words);
    has_problem |= member_integer(words, "offline") + member_integer(words, "degraded") > 0;
    json_decref(words);
    free(verdicts);
    return has_problem;
}

bool list_traffic_add(const struct list_traffic *traffic, const char *network, json_t *lb,
                      bool has_columns)
{
    const struct inventory *inventory = &traffic->inventory;
    const struct inventory_entry *entry =
        inventory->n_entries == 0 ? NULL
                                  : inventory_find(inventory, member_text(lb, "project"), network,
                                                   member_text(lb, "listen_address"));
    struct buffer holder = {0};
    struct buffer health = {0};
    const char *problem;
    bool has_problem;

    if (entry == NULL || entry->lb == NULL) {
        /* Only a holder's report makes a backend drained. */
        drain_progress_doubt(has_columns ? json_object_get(lb, "backends") : NULL);
        return false;
    }
    has_problem = describe_holder(&holder, entry);
    has_problem |= describe_health(&health, entry);
    problem = traffic->problems != NULL ? traffic->problems[entry - inventory->entries] : NULL;
    if (!has_problem && problem != NULL) {
        /* The cause is too long for a column. */
        buffer_printf(&health, "%s%s in `lbctl status`", health.size > 0 ? "; " : "", problem);
        has_problem = true;
    }
    if (has_columns) {
        xjson_set(lb, "holder", json_string(xalloc_string(&holder)));
        xjson_set(lb, "health", json_string(xalloc_string(&health)));
        add_drains(lb, json_array_get(traffic->draining, (size_t)(entry - inventory->entries)));
    }
    buffer_close(&holder);
    buffer_close(&health);
    return has_problem;
}

void list_write_holder(struct buffer *out, const json_t *lb)
{
    buffer_append_string(out, member_text(lb, "holder"));
}

void list_write_health(struct buffer *out, const json_t *lb)
{
    buffer_append_string(out, member_text(lb, "health"));
}
