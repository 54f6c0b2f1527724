#include "traffic/probes/probe_once.h"

#include "base/xalloc.h"
#include "traffic/probes/probe_attempt.h"

#include <stdlib.h>

struct probe_once {
    struct probe_subject subject; /* First, so that on_done() can cast its pointer. */
    void *data;
    void (*done)(void *data, enum probe_outcome outcome, struct probe_reason reason);
};

static void on_done(struct probe_subject *subject, const struct probe_result *result)
{
    struct probe_once *probe = (struct probe_once *)subject;
    void (*done)(void *, enum probe_outcome, struct probe_reason) = probe->done;
    void *data = probe->data;
    char reason[PROBE_REASON_SIZE];

    probe_result_format(result, reason, sizeof reason);
    probe_once_cancel(probe);
    done(data, probe_result_outcome(result),
         (struct probe_reason){probe_result_cause(result), reason});
}

struct probe_once *probe_once_start(struct prober *prober, const struct probe_once_options *options)
{
    struct check_settings settings =
        options->settings != NULL ? *options->settings : (struct check_settings){0};
    const struct probe_target target = {options->address, options->port};
    struct probe_tools *tools = prober_get_tools(prober);
    bool is_direct = options->destination != NULL;
    struct probe_once *probe = xcalloc(1, sizeof *probe);

    probe->data = options->data;
    probe->done = options->done;
    probe->subject.done = on_done;
    settings.timeout_ms = options->timeout_ms;
    settings.connect_ms = 0;
    settings.prompt_ms = 0;
    probe_key_init(&probe->subject.key, tools, &target, options->protocol,
                   is_direct ? options->destination : options->source, is_direct, &settings);
    probe_subject_init(&probe->subject, tools);
    probe_attempt_start(&probe->subject, !options->skips_control);
    return probe;
}

void probe_once_cancel(struct probe_once *probe)
{
    probe_subject_close(&probe->subject);
    free(probe);
}
