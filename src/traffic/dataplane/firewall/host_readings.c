#include "traffic/dataplane/firewall/host_readings.h"

#include "base/clock.h"
#include "base/log.h"
#include "base/xalloc.h"
#include "traffic/dataplane/flows/flows.h"
#include "traffic/dataplane/samples/trace.h"
#include "traffic/net/sysctl.h"

#include <assert.h>
#include <stdlib.h>
#include <sys/param.h>

/* The pause between readings is PAUSE_FACTOR times their CPU time, within these limits. The upper
 * limit is below TRACE_MEMORY_MS, so that no trace expires unread. */
#define PAUSE_MS     1000
#define PAUSE_MAX_MS 5000
#define PAUSE_FACTOR 50

/* The shorter pause for host_readings_hurry(), when a caller waits for a finding. */
#define URGENT_PAUSE_MS     250
#define URGENT_PAUSE_FACTOR 20

/* One reading's inputs and results. The pool's thread owns the job while it runs. */
struct job {
    uv_work_t work;
    bool insists;
    struct own_forwarding_terms forwarding;
    bool has_firewall;
    struct firewall firewall;
    uint64_t traces_since_us; /* Read the traces from this time on; 0: read none. */
    struct host_reading reading;
    uint64_t cost_ms;
    struct error error;
};

struct reader {
    struct host_readings readings; /* Must be first, for casts. A running job reads its firewall. */
    struct host_readings_owner owner;
    uv_timer_t timer; /* Stopped while the job runs. */
    struct job job;
    bool has_failed;
    bool is_closing;
    unsigned n_open; /* A reference count: one for the timer, one for a running job. */
};

static void on_due(uv_timer_t *timer);

static int read_tracking(struct tracking_sample *sample, struct error *error)
{
    sample->n_flows = sysctl_read("netfilter/nf_conntrack_count");
    sample->max_flows = sysctl_read("netfilter/nf_conntrack_max");
    return tracking_sample_is_near(sample)
               ? flows_count_losses(NULL, &sample->n_dropped, &sample->n_evicted, error)
               : ERROR_NONE;
}

/* Reads the traces before the firewall. So if a new firewall rule has dropped a traced packet, the
 * same reading has that rule. */
static void run_job(uv_work_t *work)
{
    struct reader *reader = work->data;
    struct job *job = &reader->job;
    struct buffer *traces = &job->reading.traces;
    uint64_t before_ms = clock_thread_cpu_us() / 1000;
    struct error *error = &job->error;
    int code = ERROR_NONE;

    if (job->traces_since_us != 0) {
        code = trace_read(job->traces_since_us, traces, error);
    }
    if (code == ERROR_NOT_FOUND) {
        /* The sets are missing while lbstate's table is rebuilt. That is no error. */
        buffer_reset(traces);
        error_clear(error);
        code = ERROR_NONE;
    }
    job->has_firewall = reader->readings.firewall_epoch == 0 ||
                        firewall_may_differ(&reader->readings.firewall, job->insists);
    if (code == ERROR_NONE && job->has_firewall) {
        code = firewall_read(&job->firewall, job->insists, error);
    }
    code = code != ERROR_NONE ? code : read_tracking(&job->reading.tracking, error);
    code = code != ERROR_NONE
               ? code
               : own_forwarding_read_drops(&job->forwarding, &job->reading.unforwarded, error);
    assert(code == (int)error->code);
    job->cost_ms = clock_thread_cpu_us() / 1000 - before_ms;
}

/* Moves the firewall that JOB has read into READINGS. Returns true if the rules have changed. */
static bool take_firewall(struct host_readings *readings, struct job *job)
{
    struct firewall before = readings->firewall;
    bool has_changed;

    if (!job->has_firewall) {
        return false;
    }
    has_changed = readings->firewall_epoch == 0 || !firewall_equals(&before, &job->firewall);
    readings->firewall = job->firewall;
    readings->has_early_filter = firewall_filters_early(&readings->firewall);
    job->firewall = before;
    if (has_changed && readings->firewall_epoch++ != 0) {
        readings->changed_us = readings->started_us;
    }
    return has_changed;
}

static void release(struct reader *reader)
{
    if (--reader->n_open == 0) {
        firewall_close(&reader->readings.firewall);
        free(reader);
    }
}

static void finish_job(uv_work_t *work, int status)
{
    struct reader *reader = work->data;
    struct job *job = &reader->job;
    uint64_t pause_ms = MIN(MAX(job->cost_ms * PAUSE_FACTOR, PAUSE_MS), PAUSE_MAX_MS);
    bool has_failed = job->error.code != ERROR_NONE && job->error.code != ERROR_NOT_FOUND;

    assert(status == 0);
    if (!reader->is_closing) {
        if (job->error.code == ERROR_NONE) {
            job->reading.has_new_firewall = take_firewall(&reader->readings, job);
            reader->readings.taken_us = reader->readings.started_us;
            reader->owner.take(reader->owner.data, &job->reading);
        } else if (has_failed && !reader->has_failed) {
            log_event(LOG_LEVEL_WARNING, "traffic",
                      "Can't find out whether the host passes packets",
                      LOG_TEXT("error", job->error.message));
        }
        reader->has_failed = has_failed;
        uv_timer_start(&reader->timer, on_due, pause_ms, 0);
    }
    firewall_close(&job->firewall);
    buffer_close(&job->reading.traces);
    release(reader);
}

static void on_due(uv_timer_t *timer)
{
    struct reader *reader = timer->data;
    struct host_readings *readings = &reader->readings;

    reader->job = (struct job){
        .work.data = reader,
        .insists = readings->insists,
        .forwarding = *reader->owner.forwarding,
        .traces_since_us =
            reader->owner.wants_traces(reader->owner.data) ? readings->started_us : 0,
    };
    readings->started_us = clock_monotonic_us();
    reader->n_open++;
    uv_queue_work(timer->loop, &reader->job.work, run_job, finish_job);
}

struct host_readings *host_readings_open(uv_loop_t *loop, const struct host_readings_owner *owner)
{
    struct reader *reader = xcalloc(1, sizeof(*reader));

    reader->owner = *owner;
    reader->n_open = 1;
    uv_timer_init(loop, &reader->timer);
    reader->timer.data = reader;
    uv_timer_start(&reader->timer, on_due, 0, 0);
    return &reader->readings;
}

static void on_timer_closed(uv_handle_t *handle)
{
    release(handle->data);
}

void host_readings_close(struct host_readings *readings)
{
    struct reader *reader = (struct reader *)readings;

    reader->is_closing = true;
    uv_close((uv_handle_t *)&reader->timer, on_timer_closed);
}

void host_readings_hurry(struct host_readings *readings)
{
    struct reader *reader = (struct reader *)readings;

    if (uv_is_active((uv_handle_t *)&reader->timer) &&
        (clock_monotonic_us() - readings->started_us) / 1000 >=
            URGENT_PAUSE_MS + reader->job.cost_ms * URGENT_PAUSE_FACTOR) {
        uv_timer_start(&reader->timer, on_due, 0, 0);
    }
}
