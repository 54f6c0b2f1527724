/* Reads the records of members, tokens and settings, and applies them to this node. Only the
 * leader reads them; the other members get the member directory with its heartbeats. */
#include "base/clock.h"
#include "base/log.h"
#include "cluster/cluster_internal.h"
#include "cluster/member_directory.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define REFRESH_TIMEOUT_US (5 * UINT64_C(1000000))

/* Returns the number that a setting holds, or the default if it isn't set. */
static unsigned setting(const struct string_map *config, const char *key, unsigned default_value)
{
    const char *text = string_map_get(config, key);

    /* Values are checked when they are set. */
    return text == NULL || *text == '\0' ? default_value : (unsigned)strtoul(text, NULL, 10);
}

static void apply_settings(struct cluster *c, const struct string_map *config)
{
    c->settings.offline_after_ms =
        setting(config, "cluster.offline_threshold", CLUSTER_OFFLINE_THRESHOLD_S) * 1000;
    c->settings.roles.max_voters = setting(config, "cluster.max_voters", ROLES_VOTERS_DEFAULT);
    c->settings.roles.max_standbys = setting(config, "cluster.max_standby", ROLES_STANDBYS_DEFAULT);
}

static bool has_role(const struct cluster_member *member, const char *role)
{
    for (size_t i = 0; i < member->n_roles; i++) {
        if (strcmp(member->roles[i], role) == 0) {
            return true;
        }
    }
    return false;
}

static int apply_records(struct cluster *c, const struct store_member_request *r,
                         struct error *error)
{
    struct refresh *refresh = &c->refresh;
    struct cluster_record *records = calloc(r->n_members + 1, sizeof *records);

    if (records == NULL) {
        return error_no_memory(error);
    }
    for (size_t i = 0; i < r->n_members; i++) {
        records[i].id = (uint64_t)r->members[i].id;
        records[i].evacuated = strcmp(r->members[i].state, "evacuated") == 0;
        records[i].client_only = has_role(&r->members[i], "database-client");
        snprintf(records[i].name, sizeof records[i].name, "%s", r->members[i].name);
        snprintf(records[i].failure_domain, sizeof records[i].failure_domain, "%s",
                 r->members[i].failure_domain);
    }
    free(refresh->records);
    refresh->records = records;
    refresh->n_records = r->n_members;
    quorum_check_discard(c);
    return ERROR_NONE;
}

static void report_failure(const struct error *error)
{
    if (error->code != ERROR_NOT_LEADER && error->code != ERROR_CANCELED &&
        error->code != ERROR_UNAVAILABLE) {
        log_event(LOG_LEVEL_WARNING, "cluster", "Failed reading the records of the members",
                  LOG_TEXT("reason", error->message));
    }
}

static void finish(struct cluster *c, bool succeeded)
{
    struct refresh *refresh = &c->refresh;

    refresh->running = false;
    if (succeeded) {
        refresh->n_done = refresh->n_begun;
    }
    arena_close(&refresh->request.base.arena);
    if (c->closing) {
        tasks_advance_soon(c); /* Closing waits for this read. */
        return;
    }
    if (refresh->again) {
        refresh->again = false;
        refresh_start(c);
    } else if (succeeded && cluster_leads(c)) {
        c->callbacks->reconcile(c);
    }
    tasks_advance(c);
}

/* The records take effect together with their directory, because reconcile() compares the two. They
 * also do if the write has failed: a leader with a full disk needs them to give up its vote. */
void refresh_continue(struct cluster *c)
{
    struct refresh *refresh = &c->refresh;
    struct error written;
    struct error error;

    if (!refresh->saving || !directory_writer_has_ended(c, refresh->write_number, &written)) {
        return;
    }
    assert(refresh->running);
    refresh->saving = false;
    /* Another leader may have changed the records during the write. */
    refresh->valid = refresh->leads_since_us == c->leader.leads_since_us;
    if (apply_records(c, &refresh->request, &error) == ERROR_NONE) {
        apply_settings(c, &refresh->request.config);
    } else {
        report_failure(&error);
        refresh->valid = false;
    }
    finish(c, refresh->valid && written.code == ERROR_NONE);
}

static void on_read(struct store_request *done)
{
    struct cluster *c = done->data;
    struct refresh *refresh = &c->refresh;
    struct error error = done->error;
    struct directory *directory;

    /* A standalone node has no members, and needs no directory. */
    if (error.code == ERROR_NONE && refresh->request.n_members > 0 &&
        member_directory_new(&refresh->request, &directory, &error) == ERROR_NONE) {
        directory_writer_set(c, directory);
    }
    if (error.code != ERROR_NONE) {
        report_failure(&error);
        refresh->valid = false; /* reconcile() reads the records again. */
        finish(c, false);
        return;
    }
    refresh->saving = true;
    refresh->write_number = directory_writer_pending(c);
    refresh->leads_since_us = c->leader.leads_since_us;
    refresh_continue(c);
}

uint64_t refresh_start(struct cluster *c)
{
    struct refresh *refresh = &c->refresh;

    if (c->closing) {
        return UINT64_MAX;
    }
    if (refresh->running) {
        refresh->again = true;
        return refresh->n_begun + 1;
    }
    refresh->running = true;
    refresh->n_begun++;
    memset(&refresh->request, 0, sizeof refresh->request);
    store_request_init(&refresh->request.base);
    refresh->request.base.data = c;
    refresh->request.base.kind = STORE_READ;
    refresh->request.base.name = "cluster_refresh";
    refresh->request.base.run = store_member_get_all;
    refresh->request.base.done = on_read;
    refresh->request.base.deadline_us = clock_monotonic_us() + REFRESH_TIMEOUT_US;
    store_submit(c->options.store, &refresh->request.base);
    return refresh->n_begun;
}
