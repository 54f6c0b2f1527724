/* Checks this node's pages in memory and its newest snapshot against their checksums. A comparison
 * can't find such damage: the digest is made from each page when it is stored. */
#include "base/clock.h"
#include "base/log.h"
#include "cluster/cluster_internal.h"
#include "node/engine_log.h"

#include <stdio.h>

/* After damage the check is repeated sooner, to see whether a new snapshot has replaced it. */
#define RECHECK_S 10

/* The engine may delete a snapshot while it is read. */
#define N_TRIES 3

static int check_snapshot(const struct state_dir *dir, struct copy_findings *findings,
                          struct error *error)
{
    struct engine_log log;
    int rv = ERROR_IO;

    for (int i = 0; i < N_TRIES && rv != ERROR_NONE; i++) {
        error_clear(error);
        rv = engine_log_read(dir->fd, ENGINE_FOLDER, ENGINE_LOG_SNAPSHOT, &log, error);
    }
    if (rv == ERROR_NONE && log.damaged) {
        snprintf(findings->damage, sizeof findings->damage, ENGINE_FOLDER "/%s: %s",
                 log.findings[0].file, log.findings[0].text);
    }
    if (rv == ERROR_NONE) {
        engine_log_close(&log);
    }
    return rv;
}

static int run(void *data, struct error *error)
{
    struct cluster *c = data;
    struct own_copy *own = &c->own_copy;
    struct db_image *image;
    int rv = set_aside_find(c->options.state_dir, own->job_findings.set_aside, error);

    own->job_findings.damage[0] = '\0';
    own->job_damaged_page = 0;
    /* The start has just checked both. */
    if (rv != ERROR_NONE || own->n_checks_done == 0) {
        return rv;
    }
    image = db_replica_take(c->options.replica);
    own->job_damaged_page = image == NULL ? 0 : db_image_find_damage(image);
    db_image_unref(image);
    return check_snapshot(c->options.state_dir, &own->job_findings, error);
}

static void handle_findings(struct cluster *c, struct copy_findings *found)
{
    struct own_copy *own = &c->own_copy;

    if (own->job_damaged_page != 0) {
        snprintf(found->damage, sizeof found->damage, "page %zu has changed in memory",
                 own->job_damaged_page);
        log_event(LOG_LEVEL_ERROR, "cluster",
                  "This node's copy of the database has changed in memory: loading it again. Check "
                  "the memory of this machine",
                  LOG_INTEGER("page", own->job_damaged_page));
        own_copy_give_up(c, CLUSTER_RELOAD_COPY);
    } else if (found->damage[0] != '\0') {
        if (own->findings.damage[0] == '\0') {
            log_event(LOG_LEVEL_ERROR, "cluster",
                      "This node's snapshot is damaged: storing a new one after the next change. "
                      "Check the disk",
                      LOG_TEXT("reason", found->damage));
        }
        c->options.on_damaged(c->options.data, CLUSTER_RENEW_SNAPSHOT);
    }
    own->findings = *found;
}

static void on_checked(void *data, const struct error *error)
{
    struct cluster *c = data;
    struct own_copy *own = &c->own_copy;
    struct copy_findings found = own->job_findings;

    own->n_checks_done++;
    if (c->closing) {
        return;
    }
    if (error->code != ERROR_NONE) {
        snprintf(found.damage, sizeof found.damage, "%.200s", error->message);
    }
    handle_findings(c, &found);
    own->check_us = clock_monotonic_us() +
                    (found.damage[0] == '\0' ? COPIES_CHECK_S : RECHECK_S) * UINT64_C(1000000);
    if (own->n_checks_done < own->n_checks_wanted) {
        file_job_start(c, &own->job);
    }
}

uint64_t own_copy_check(struct cluster *c)
{
    struct own_copy *own = &c->own_copy;

    own->n_checks_wanted = own->n_checks_done + 1 + own->job.running;
    if (!own->job.running) {
        own->job = (struct file_job){.data = c, .run = run, .done = on_checked};
        file_job_start(c, &own->job);
    }
    return own->n_checks_wanted;
}

void cluster_watch_copy(struct cluster *c)
{
    own_copy_watch(c);
    if (clock_monotonic_us() >= c->own_copy.check_us && !c->own_copy.job.running) {
        own_copy_check(c);
    }
}
