/* findings.h - what this node has found wrong with its listen addresses and its host. Leases carry the
 * findings to the leader, which moves addresses by them and shows them in the status
 * (doc/development/traffic-protocol.md).
 *
 * Each owner sets and clears its own finding, and needn't know the other owners. An address *shows* one
 * finding of each topic, which the table in finding_owners.h chooses. Only shown findings are logged, sent and
 * returned. No I/O but the log; on the loop. */
#ifndef LBSTATE_TRAFFIC_FINDINGS_H
#define LBSTATE_TRAFFIC_FINDINGS_H

#include "base/json_writer.h"
#include "base/queue.h"
#include "rules/traffic/finding.h"
#include "rules/traffic/traffic_body.h"

#define FINDINGS_SENT_MAX 256

enum finding_owner {
#define ROW(owner, ...) OWNER_##owner,
#include "traffic/core/finding_owners.h"
#undef ROW
    FINDING_OWNERS
};

struct finding {
    enum finding_code code;
    enum finding_severity severity;
    const char *cause;
    const char *remedy;

    /* Private. */
    struct findings *of;
    struct finding *next; /* Of the same address. */
    struct queue link;    /* Empty unless the finding is shown. */
    enum finding_owner owner;
    char texts[];
};

/* The findings of one address, or those of the host. */
struct findings;

/* What this node is to an address. */
struct findings_role {
    bool is_assigned; /* The findings are logged as warnings, and sent first. */
    bool is_yielded;  /* Another machine serves the address, so only the self-test is sent. */
    bool stands_in;   /* This node serves the address in place of its holder. */
};

/* Returns the findings of the host. ON_UNFIT may be NULL. It is called when ADDRESS begins or ceases to
 * show an unfit finding of some topic. ADDRESS is NULL for the host. */
struct findings *findings_new(void (*on_unfit)(void *data, const struct ip *address), void *data);

/* Returns the findings of ADDRESS, which must be freed before those of the HOST. */
struct findings *findings_add(struct findings *host, const struct ip *address);

/* Logs nothing, and calls nothing. OF may be NULL. */
void findings_free(struct findings *of);

void findings_set_role(struct findings *of, struct findings_role role);

/* To be called before OF gets a finding of the topic `router`. A full lease names only its ROUTE. */
void findings_set_route(struct findings *of, const struct ip_subnet *route);

/* Replaces the finding of OWNER. CODE must have the owner's topic; CODE_NONE clears the finding. FIELDS
 * may be NULL. A field with a changing number would be logged and sent each time. */
void findings_set(struct findings *of, enum finding_owner owner, enum finding_code code,
                  const struct finding_fields *fields);

/* The same for a result of finding_describe(), which is copied. */
void findings_put(struct findings *of, enum finding_owner owner, const struct finding_text *text);

void findings_clear(struct findings *of, enum finding_owner owner);

/* Returns the finding of TOPIC that OF shows, or NULL. For the host, it is one that concerns every
 * address. The result is valid until a finding of OF changes. */
const struct finding *findings_get(const struct findings *of, enum finding_topic topic);

/* True: OF has an unfit finding of any topic but IGNORED. */
bool findings_are_unfit(const struct findings *of, enum finding_topic ignored);

/* True: an error of the address OF, or of its host, explains the failures that OWNER would see. The owner
 * must then drop its evidence, or it would report those failures after the repair. */
bool findings_explain(const struct findings *of, enum finding_owner owner);

/* True: a finding above a warning concerns an assigned address, or the HOST. The self-test doesn't
 * count, because the testing member reports it. */
bool findings_fail_clients(const struct findings *host);

/* True: an address has a finding of TOPIC with the severity unserved. This visits all findings of
 * that severity. */
bool findings_leave_unserved(const struct findings *host, enum finding_topic topic);

/* True: a shown finding has changed since findings_write(). */
bool findings_have_news(const struct findings *host);

/* Writes the members "findings", "omits_unfit", "omitted_gateway_routes" and "more_failing" of a lease. */
void findings_write(struct findings *host, struct json_writer *w);

#endif
