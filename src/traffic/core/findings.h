/* findings.h - what this node has found wrong with its listen addresses. Leases carry the findings to
 * the leader, which moves addresses by them and shows them in the status
 * (doc/development/traffic-protocol.md). No I/O but the log; on the loop. */
#ifndef LBSTATE_TRAFFIC_FINDINGS_H
#define LBSTATE_TRAFFIC_FINDINGS_H

#include "base/json_writer.h"
#include "base/queue.h"
#include "rules/traffic/finding.h"
#include "rules/traffic/traffic_body.h"

#define FINDINGS_SENT_MAX 256

struct finding {
    enum finding_code code;
    enum finding_severity severity;
    const char *cause;
    const char *remedy;

    /* Private. */
    struct address_findings *owner;
    struct queue link;
    char texts[];
};

/* Embedded in its owner, who zeroes it and sets ADDRESS. */
struct address_findings {
    struct ip address;
    struct ip_subnet route; /* Set by the owner before a finding of the topic `router`. */
    /* Set by the owner. Another machine serves the address, so no finding is sent. */
    bool is_yielded;
    bool stands_in;   /* Set by the owner. This node serves the address in place of its holder. */
    bool is_assigned; /* Read-only, as is the next. */
    struct finding *topics[FINDING_TOPICS]; /* NULL: nothing is wrong. */

    uint64_t counted_in; /* Private: the last lease that has named or counted the address. */
};

struct findings {
    struct address_findings all; /* The findings that concern every address. */

    /* Set by the owner, or NULL. OF has got or lost a finding of the severity unfit. */
    void (*on_unfit)(struct findings *findings, struct address_findings *of);

    bool has_news; /* Until findings_write(). */

    /* Private. */
    /* By is_assigned and severity. The last has the unfit findings of the topic `router`. */
    struct queue queues[2][FINDING_SEVERITIES + 1];
    uint64_t n_leases;
    uint64_t log_period_us;
    unsigned n_logged;
};

void findings_init(struct findings *findings);

/* Replaces the finding of the topic of CODE, and logs it if it is new. FIELDS may be NULL. A field with
 * a changing number would be logged and sent each time. */
void findings_set(struct findings *findings, struct address_findings *of, enum finding_code code,
                  const struct finding_fields *fields);

/* The same for a result of finding_describe(), which is copied. */
void findings_put(struct findings *findings, struct address_findings *of,
                  const struct finding_text *text);

void findings_clear(struct findings *findings, struct address_findings *of,
                    enum finding_topic topic);

/* Frees all findings of OF, without a log. */
void findings_forget(struct findings *findings, struct address_findings *of);

/* The findings of addresses that are assigned to this node are logged as warnings, and sent first. */
void findings_assign(struct findings *findings, struct address_findings *of, bool is_assigned);

/* True: OF has a finding above a warning. Those of the self-test, the replies and the transfers don't
 * count, because they only tell that clients fail. */
bool findings_have_cause(const struct address_findings *of);

/* True: a finding above a warning concerns an assigned address, or all addresses. The self-test doesn't
 * count, because the testing member reports it. */
bool findings_fail_clients(const struct findings *findings);

/* True: an address has a finding of TOPIC with the severity unserved. This visits all findings of
 * that severity. */
bool findings_leave_unserved(const struct findings *findings, enum finding_topic topic);

/* Writes the members "findings", "omits_unfit", "omitted_gateway_routes" and "more_failing" of a lease. */
void findings_write(struct findings *findings, struct json_writer *w);

#endif
