/* findings.h - what this node has found wrong with its listen addresses and its host. Leases carry
 * the findings to the leader, which shows them in the status and may move addresses
 * (doc/development/traffic-protocol.md).
 *
 * An *owner* is a module that sets and clears its own finding, and needn't know other owners. An
 * address *shows* one finding of each topic, chosen by the table in finding_owners.h. Only shown
 * findings are logged, sent and returned. No I/O but the log; the functions run on the loop. */
#ifndef LBSTATE_TRAFFIC_FINDINGS_H
#define LBSTATE_TRAFFIC_FINDINGS_H

#include "base/json_writer.h"
#include "base/queue.h"
#include "rules/traffic/finding.h"
#include "rules/traffic/traffic_body.h"

#define FINDINGS_SENT_MAX 256

enum finding_owner {
#define ROW(owner, ...) OWNER_##owner,
#include "traffic/model/findings/finding_owners.h"
#undef ROW
    FINDING_OWNERS
};

struct finding {
    enum finding_code code;
    enum finding_severity severity;
    const char *cause;
    const char *remedy;
    struct ip backend; /* As in struct finding_text. */

    /* Private. */
    struct findings *of;
    struct finding *next; /* The next finding of the same address. */
    struct queue link;    /* In a queue of shown findings; empty while the finding is hidden. */
    enum finding_owner owner;
    char texts[];
};

/* The findings of one address, or those of the host. */
struct findings;

/* This node's role for an address, which decides how the address' findings are reported. */
struct findings_role {
    bool is_assigned; /* This node should serve the address, so findings are logged as warnings. */
    bool is_yielded;  /* Another machine has the address: send only self-test findings. */
    bool stands_in;   /* This node serves the address in place of its holder. */
};

/* Returns the host's findings, for findings_free(). ON_UNFIT, which may be NULL, is called when an
 * address begins or ceases to show an unfit finding of some topic. ADDRESS is NULL for the host. */
struct findings *findings_new(void (*on_unfit)(void *data, const struct ip *address), void *data);

/* Returns a new, empty set of findings for ADDRESS. The caller must free it before HOST. */
struct findings *findings_add(struct findings *host, const struct ip *address);

/* Frees the findings OF, which may be NULL, without a log line or a callback. */
void findings_free(struct findings *of);

void findings_set_role(struct findings *of, struct findings_role role);

/* Sets the subnet (ROUTE) of the address OF. Call it before OF gets a finding of the topic
 * `router`. If a lease has no room for all such findings, it lists the subnets of the rest. */
void findings_set_route(struct findings *of, const struct ip_subnet *route);

/* Replaces the finding of OWNER. CODE must have the owner's topic; CODE_NONE clears the finding.
 * FIELDS may be NULL. Avoid fields that keep changing: each change is logged and sent. */
void findings_set(struct findings *of, enum finding_owner owner, enum finding_code code,
                  const struct finding_fields *fields);

/* As findings_set(), but with a TEXT from finding_describe(), which is copied. */
void findings_put(struct findings *of, enum finding_owner owner, const struct finding_text *text);

void findings_clear(struct findings *of, enum finding_owner owner);

/* Returns the finding of TOPIC that OF shows, or NULL. For the host, only the scope ALL_ADDRESSES
 * counts. The result is valid until a finding of OF changes. */
const struct finding *findings_get(const struct findings *of, enum finding_topic topic);

/* True: OF has a finding of the severity "unfit", in any topic but IGNORED and `move`. The latter
 * is only a suspicion, so it must not keep this node from replacing one with a known fault. */
bool findings_are_unfit_except(const struct findings *of, enum finding_topic ignored);

/* True: the address OF or the host has a finding, more severe than a warning, that accounts for the
 * failures which OWNER has counted (finding_owners.h). OWNER must then reset its count, or it would
 * report those failures after the fault is repaired. */
bool findings_explain(const struct findings *of, enum finding_owner owner);

/* True: the HOST, or an address that this node should serve, has a finding worse than a warning.
 * Self-test findings are left out, because they are about addresses that other nodes hold. */
bool findings_fail_clients(const struct findings *host);

/* True: some address has a finding of TOPIC with the severity "unserved". The time is linear in the
 * number of findings with that severity. */
bool findings_leave_unserved(const struct findings *host, enum finding_topic topic);

/* True: the findings for the next lease have changed since the last findings_write(). */
bool findings_have_news(const struct findings *host);

/* Writes a lease's members "findings", "omits_unfit", "omitted_gateway_routes", "more_failing". */
void findings_write(struct findings *host, struct json_writer *w);

#endif
