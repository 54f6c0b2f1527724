/* problem_search.h - what one call of problems_find() knows of the members, and how it adds a
 * problem. All functions run in its transaction, and keep their first failure in the search. */
#ifndef LBSTATE_API_TRAFFIC_PROBLEM_SEARCH_H
#define LBSTATE_API_TRAFFIC_PROBLEM_SEARCH_H

#include "api/traffic/problems.h"
#include "base/hash_table.h"
#include "records/traffic_routed.h"
#include "rules/lease_finding.h"

/* What is known of one member's lbtrafficd. */
struct search_node {
    const struct traffic_member *stored;
    const struct roster_member *seen;
    const char *name;              /* For sentences. */
    const struct lease_body *body; /* Its last lease; NULL: none. */
    bool is_running;               /* That lease is recent. */
    bool is_heard;                 /* On the link, by another member, */
    bool is_unheard;               /* or by none of those that listen for it. */
    bool says_failing;             /* There it says that its clients fail, */
    bool says_serving;             /* or that they don't. */
    int64_t n_assigned;            /* With the stranded ones, and without those that have BGP. */
    int64_t n_held;                /* Of those, the ones that aren't stranded, */
    int64_t n_refused;             /* and the refused ones. */
    bool is_explained;             /* A problem says why it doesn't answer for some. */
    bool fails_all;                /* An error concerns all its addresses. */

    /* All zero unless it doesn't serve all its addresses itself. */
    const struct search_node *stand_in; /* The one with the most of them. */
    int64_t n_covered;                  /* Those that stand-ins have. */
    bool is_covered;                    /* It answers for the others, */
    bool is_idle;                       /* of which there are none. */
    bool has_one_stand_in;              /* STAND_IN has all that are covered. */
    bool has_failing_stand_in;          /* That sends no report, but says so on the link. */

    bool replaces; /* It stands in for such a member. */

    /* A member that may stand in for this member, although no lease says so. NULL: there is none. */
    const struct search_node *unseen_stand_in;
};

struct problem_search {
    struct problems_request *request;
    struct store_tx *tx;
    struct search_node nodes[MEMBERS_MAX];
    size_t n_nodes;
    struct traffic_holdings named; /* The addresses that leases name. */
    struct routed_addresses routed;
    struct hash_table counted; /* Each problem's addresses. The owner of the search closes it. */

    /* The first failure. The work goes on after it, and its result is dropped. */
    int rv;
    struct error *error;
};

/* Fills NODES and ROUTED from the summary and the roster. */
void search_prepare_nodes(struct problem_search *search);

/* Fills NAMED with one query. */
void search_prepare_named(struct problem_search *search);

/* NULL: the address TEXT, which a lease names, has no holder. */
const struct traffic_holding *search_find_named(const struct problem_search *search,
                                                const char *text);

/* NULL: the network of the address TEXT has no BGP. */
const struct routed_address *search_find_routed(const struct problem_search *search,
                                                const char *text);

/* True: this member knows no leader, or answers from its own copy because none has answered. */
bool search_lacks_leader(const struct problem_search *search);

/* True: it is known whether the lbtrafficd of NODE runs. */
bool search_knows_daemon(const struct search_node *node);

/* True: NODE, which may be NULL, runs, and has a finding with the address, topic and cause of FINDING. */
bool search_has_finding(const struct search_node *node, const struct lease_finding *finding);

void search_lack_memory(struct problem_search *search);

/* Returns a text in the transaction's arena; "" without memory. */
__attribute__((format(printf, 2, 3))) const char *search_say(struct problem_search *search,
                                                             const char *format, ...);

/* Finds or adds the problem of CODE, and gives it NODE. NODE and FIELDS may be NULL. NULL: the list is
 * full. */
struct traffic_problem *search_add(struct problem_search *search, enum finding_code code,
                                   const struct search_node *node,
                                   const struct finding_fields *fields);

/* The same for a finding of a lease, or for a code whose severity or cause the caller qualifies. */
struct traffic_problem *search_add_text(struct problem_search *search,
                                        enum problem_severity severity,
                                        const struct search_node *node, struct problem_text text);

/* The sentences are in the transaction's arena. */
struct problem_text search_describe(struct problem_search *search, enum finding_code code,
                                    const struct finding_fields *fields);

/* The result borrows from FINDING. */
struct problem_text search_quote(const struct lease_finding *finding);

enum problem_severity search_severity_of(enum finding_code code);

/* Gives PROBLEM, which may be NULL, the address of PLACE, unless it has that one. */
void search_add_place(struct problem_search *search, struct traffic_problem *problem,
                      const struct traffic_place *place);

/* True: a problem of SEVERITY has the address of PLACE. */
bool search_has_problem(const struct problem_search *search, enum problem_severity severity,
                        const struct traffic_place *place);

#endif
