/* The reference page of the findings, in Markdown. */
#include "describe/describe.h"

#include "rules/traffic/finding.h"

static const char introduction[] =
    "# Codes of problems\n"
    "\n"
    "<!-- `make update-findings` writes this page from src/rules/traffic/finding_table.h. Don't "
    "edit it. "
    "-->\n"
    "\n"
    "Each problem of [the status](status.md#problems) has a `code` and a `topic`, in `lbctl status "
    "--format json` and as labels of [the metric](metrics.md) `lbstate_traffic_problem`. Let "
    "scripts and alerts use these, because the sentences may change. A later release may add codes "
    "and topics.\n"
    "\n"
    "`lbctl status` prints each problem's cause and remedy. This page lists the codes of each "
    "topic by their highest severity, and links each to its explanation. A problem is only a "
    "warning if clients are served despite it. Without a quorum, an error may be unknown. *Unfit* "
    "is an error for which the VIP moves to a node that is fit. The status calls it `error` while "
    "clients fail, and `warning` once another node serves them.\n";

/* Prints an item of a list, or nothing if TOPIC has no code of that severity. */
static void print_codes(FILE *out, enum finding_topic topic, enum code_severity severity,
                        const char *label)
{
    bool is_first = true;

    for (enum finding_code code = CODE_NONE + 1; code < N_CODES; code++) {
        const struct finding_type *type = finding_type_of(code);

        if (type->topic == topic && type->severity == severity) {
            fprintf(out, "%s\n  [`%s`](../%s)", is_first ? label : ",", type->name, type->page);
            is_first = false;
        }
    }
    if (!is_first) {
        fputc('\n', out);
    }
}

void describe_findings(FILE *out)
{
    fputs(introduction, out);
    for (enum finding_topic topic = 0; topic < FINDING_ALL_TOPICS; topic++) {
        fprintf(out, "\n## `%s`\n\n", finding_topic_name(topic));
        print_codes(out, topic, SEVERITY_UNFIT, "- Unfit:");
        print_codes(out, topic, SEVERITY_ERROR, "- Error:");
        print_codes(out, topic, SEVERITY_UNKNOWN, "- Unknown:");
        print_codes(out, topic, SEVERITY_WARNING, "- Warning:");
    }
}
