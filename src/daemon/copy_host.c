/* Carries out what the checks and comparisons of this node's copy need (cluster/copies.h). */
#include "api/records/text_cache.h"
#include "api/relay/answer_cache.h"
#include "base/clock.h"
#include "cluster/copies.h"
#include "daemon/daemon_internal.h"
#include "daemon/own_files.h"
#include "records/traffic/traffic_offline_cache.h"
#include "store/store.h"

#define DOUBT_US (5 * UINT64_C(1000000)) /* Beyond the next tick, also if that is late. */

static int check_files(void *data, bool reads_disk, struct error *error)
{
    const struct daemon *d = data;

    return own_files_check(&d->parts, reads_disk, error);
}

static void drop_caches(void *data)
{
    struct daemon *d = data;

    store_drop_results(d->store);
    answer_cache_clear(d->answers);
    text_cache_clear(d->texts);
    offline_cache_clear(d->offline);
}

static void on_damaged(void *data, enum cluster_remedy remedy)
{
    struct daemon *d = data;

    if (remedy == CLUSTER_REWRITE_FILES) {
        node_request_rewrite(d->parts.node);
        return;
    }
    d->replaces_copy = remedy == CLUSTER_REPLACE_COPY;
    if (!d->stopping) {
        d->is_damaged = true;
        daemon_restart(d);
    }
}

static void withhold_snapshot(void *data, bool is_withheld)
{
    struct daemon *d = data;

    node_withhold_snapshot(d->parts.node, is_withheld);
}

static uint64_t get_source(void *data)
{
    const struct daemon *d = data;

    return node_source(d->parts.node);
}

static void forget_source(void *data, uint64_t member_id)
{
    struct daemon *d = data;

    node_forget_source(d->parts.node, member_id);
}

const struct cluster_copy_host daemon_copy_host = {
    .check_files = check_files,
    .drop_caches = drop_caches,
    .on_damaged = on_damaged,
    .withhold_snapshot = withhold_snapshot,
    .source = get_source,
    .forget_source = forget_source,
};

/* Only a comparison shows damage in a copy without a checksum. Until then the leader carries out the
 * linearizable reads. */
static void doubt_unchecked_copy(struct daemon *d)
{
    if (node_started_unchecked(d->parts.node) && !cluster_copy_is_confirmed(d->cluster)) {
        d->api.lags_until_us = clock_monotonic_us() + DOUBT_US;
    }
}

static bool is_alone(const struct daemon *d)
{
    const struct directory *directory = directory_get(d->parts.directory);
    const bool is = directory->n_members <= 1;

    directory_free(directory);
    return is;
}

/* What the node would acknowledge from now on wouldn't outlive its process. A server that is alone
 * has the only copy of the records, so it stays for an export. */
static void stop_acknowledging(struct daemon *d)
{
    if (is_alone(d)) {
        cluster_note_lost_files(d->cluster);
        cluster_suspend(d->cluster,
                        "This server's files are damaged or gone, and it can't store them anew. "
                        "Don't stop it before you have saved the records with "
                        "`lbctl export --local FILE`. Then see doc/how-to/damage.md");
        leadership_limit_waits(cluster_leadership(d->cluster), clock_monotonic_us());
        return;
    }
    /* A new start would make the state directory anew, and run without records. */
    if (state_dir_check_path(node_state_dir(d->parts.node), &d->error) == ERROR_NONE) {
        error_set(&d->error, ERROR_IO, "its next start checks them again");
    }
    error_prefix(&d->error, "This member can't store its damaged or missing files anew (see "
                            "doc/how-to/damage.md): ");
    daemon_stop(d);
}

void copy_host_tick(struct daemon *d)
{
    cluster_watch_copy(d->cluster);
    doubt_unchecked_copy(d);
    if (!d->stopping && node_has_failed_rewrite(d->parts.node)) {
        stop_acknowledging(d);
    }
}
