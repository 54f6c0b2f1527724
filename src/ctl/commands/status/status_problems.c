#include "ctl/commands/status/status_problems.h"

#include "ctl/commands/traffic/traffic_text.h"
#include "ctl/io/text.h"

#include <inttypes.h>
#include <string.h>

#define PROBLEMS_SHOWN_MAX 8 /* Of each severity. */
#define PLACES_SHOWN_MAX   3

static void append_problem(struct buffer *out, const struct status_problem *problem,
                           size_t n_places_max)
{
    const bool has_member = problem->member[0] != '\0' && strcmp(problem->member, "none") != 0;
    size_t n = 0;

    for (; n < problem->n_places && n < n_places_max; n++) {
        buffer_append_string(out, n > 0 ? ", " : "");
        traffic_text_place(out, &problem->places[n]);
    }
    if (n > 0 && problem->n_addresses > (int64_t)n) {
        buffer_printf(out, " and %" PRId64 " more", problem->n_addresses - (int64_t)n);
    }
    if (has_member) {
        buffer_append_string(out, n > 0 ? " on " : "");
        text_escape_string(out, problem->member);
    }
    for (size_t i = 1; i < problem->n_members; i++) {
        buffer_append_string(out, ", ");
        text_escape_string(out, problem->members[i]);
    }
    buffer_append_string(out, n > 0 || has_member ? ": " : "");
    text_escape_string(out, problem->cause);
    buffer_append_string(out, ".\n    ");
    text_escape_string(out, problem->remedy);
    buffer_append_string(out, ".\n");
}

static void append_severity(struct buffer *out, const struct traffic_status *status,
                            enum problem_severity severity, const char *label)
{
    size_t n = 0;

    for (size_t i = 0; i < status->n_problems; i++) {
        const struct status_problem *problem = &status->problems[i];

        if (problem->severity != severity || n++ >= PROBLEMS_SHOWN_MAX) {
            continue;
        }
        buffer_printf(out, "  %s: ", label);
        append_problem(out, problem, PLACES_SHOWN_MAX);
        if (problem->since_s != 0) {
            traffic_text_time(out, "    Since ", problem->since_s);
            buffer_append_string(out, ".\n");
        }
    }
    if (n > PROBLEMS_SHOWN_MAX) {
        buffer_printf(out, "  %s: %zu more; --format json lists them.\n", label,
                      n - PROBLEMS_SHOWN_MAX);
    }
}

void status_problems_append(struct buffer *out, const struct traffic_status *status)
{
    if (status->n_problems > 0) {
        buffer_append_string(out, "Problems:\n");
        append_severity(out, status, PROBLEM_ERROR, "Error");
        append_severity(out, status, PROBLEM_UNKNOWN, "Unknown");
        append_severity(out, status, PROBLEM_WARNING, "Warning");
        buffer_append_char(out, '\n');
    }
}

bool status_problems_append_kept(struct buffer *out, const struct traffic_status *status,
                                 const char *name)
{
    bool has_any = false;

    for (size_t i = 0; i < status->n_problems; i++) {
        const struct status_problem *problem = &status->problems[i];

        if (strcmp(problem->topic, "evacuation") == 0 && strcmp(problem->member, name) == 0) {
            buffer_append_string(out, "Warning: ");
            append_problem(out, problem, SIZE_MAX);
            has_any = true;
        }
    }
    return has_any;
}
