/* The reference page of the findings, in Markdown. */
#include "describe/describe.h"

#include "rules/traffic/finding.h"

static const char introduction[] =
    "# Codes of problems\n"
    "\n"
    "<!-- `make update-findings` writes this page. Don't edit it. -->\n"
    "\n"
    "Each problem that [`lbctl status`](status.md#problems) reports has a `code` and a `topic`. "
    "Both appear in "
    "`lbctl status --format json`, and as labels of [the metric](metrics.md) "
    "`lbstate_traffic_problem`. Let scripts and alerts test the code or the topic, because the "
    "wording of the messages may change. A later release may add codes and topics.\n"
    "\n"
    "This page groups the codes by topic, and then by the highest severity that they can have. "
    "While clients are still served, a problem listed under *Error* has the severity `warning`. "
    "Such a problem has the severity `unknown` if the node that you ask can't tell whether clients "
    "are served, as can happen "
    "without a quorum. Codes under *Unfit node* are faults that move the VIP to another node, like "
    "keepalived's FAULT state. The status shows such a fault as an `error` until another node "
    "serves the clients, and then as a `warning`.\n";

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
        print_codes(out, topic, SEVERITY_UNFIT, "- Unfit node (the VIP moves):");
        print_codes(out, topic, SEVERITY_ERROR, "- Error:");
        print_codes(out, topic, SEVERITY_UNKNOWN, "- Unknown:");
        print_codes(out, topic, SEVERITY_WARNING, "- Warning:");
    }
}
