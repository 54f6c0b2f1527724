#include "api/traffic/problems.h"

#include "records/traffic_places.h"
#include "records/traffic_records.h"
#include "records/traffic_ties.h"
#include "rules/assignment.h"
#include "rules/text.h"
#include "store/schema.h"

#include <inttypes.h>
#include <sys/param.h>

#define TOPIC_HOLDER "holder"
#define TOPIC_MEMBER "member"

#define SEE_LOG "See `journalctl -u lbtrafficd` on %s"

#define REPAIR_SERVICE                                                                             \
    "Start or repair the service on a member; `lbctl address info` has each member's reason"

/* What is known of one member's lbtrafficd. */
struct node {
    const struct traffic_member *stored;
    const struct roster_member *seen;
    const char *name;              /* For sentences. */
    const struct lease_body *body; /* Its last lease; NULL: none. */
    bool is_running;               /* That lease is recent. */
    bool is_heard;                 /* On the link, by another member, */
    bool is_unheard;               /* or by none of those that listen for it. */
    bool says_failing;             /* There it says that its clients fail, */
    bool says_serving;             /* or that they don't. */
    int64_t n_assigned;            /* With the stranded ones. */
    int64_t n_refused;             /* Of those. */
    bool is_explained;             /* A problem says why it doesn't answer for some. */

    /* All zero unless it doesn't serve all its addresses itself. */
    const struct node *stand_in; /* The one with the most of them. */
    int64_t n_covered;           /* Those that stand-ins have. */
    bool is_covered;             /* It answers for the others, */
    bool is_idle;                /* of which there are none. */
    bool has_failing_stand_in;   /* That sends no report, but says so on the link. */

    bool replaces; /* It stands in for such a member. */
};

struct work {
    struct problems_request *request;
    struct store_tx *tx;
    struct node nodes[MEMBERS_MAX];
    size_t n_nodes;
    struct traffic_holdings named; /* The addresses that leases name. */

    /* The first failure. The work goes on after it, and its result is dropped. */
    int rv;
    struct error *error;
};

/* -- The lists ------------------------------------------------------------- */

static void lack_memory(struct work *work)
{
    work->rv = work->rv != ERROR_NONE ? work->rv : error_no_memory(work->error);
}

__attribute__((format(printf, 2, 3))) static const char *say(struct work *work, const char *format,
                                                             ...)
{
    const char *text;
    va_list args;

    va_start(args, format);
    text = arena_vprintf(work->tx->arena, format, args);
    va_end(args);
    if (text == NULL) {
        lack_memory(work);
    }
    return text != NULL ? text : "";
}

/* Finds or adds a problem. NODE may be NULL. CAUSE is copied. NULL: the list is full. */
static struct traffic_problem *add(struct work *work, enum problem_severity severity,
                                   const char *topic, const struct node *node, const char *cause,
                                   const char *remedy)
{
    const struct traffic_problem key = {.topic = topic,
                                        .member = node == NULL ? "" : node->stored->name,
                                        .cause = cause,
                                        .remedy = remedy};
    struct traffic_problem *problem = NULL;

    if (!problem_list_add(&work->request->problems.lists[severity], &key, work->tx->arena,
                          &problem)) {
        lack_memory(work);
    }
    return problem;
}

/* Gives PROBLEM, which may be NULL, the addresses of NODE. */
static void add_holdings(struct work *work, struct traffic_problem *problem,
                         const struct node *node, bool only_stranded)
{
    struct traffic_holdings holdings = {0};

    if (problem == NULL || work->rv != ERROR_NONE) {
        return;
    }
    work->rv = traffic_places_of_member(work->tx, node->stored->id, only_stranded,
                                        PROBLEM_PLACES_MAX, &holdings, work->error);
    for (size_t i = 0; i < holdings.n; i++) {
        problem_add_place(problem, &holdings.all[i].place);
    }
    problem->n_addresses = node->n_assigned - (only_stranded ? node->stored->n_held : 0);
}

/* -- What is known --------------------------------------------------------- */

static void listen_to(struct node *node, const struct node *witness)
{
    for (size_t i = 0; i < witness->body->n_heard; i++) {
        const struct lease_silence *heard = &witness->body->heard[i];

        if (heard->member_id == node->stored->id) {
            node->is_heard |= heard->silent_ms < LEASE_FRESH_MS;
            node->is_unheard = !node->is_heard;
            node->says_failing |= heard->silent_ms < LEASE_FRESH_MS && heard->failing > 0;
            node->says_serving |= heard->silent_ms < LEASE_FRESH_MS && heard->failing == 0;
        }
    }
}

/* Returns for how many of the addresses of HOLDER the member STAND_IN answers. */
static int64_t count_stood_in(const struct work *work, const struct node *holder,
                              const struct node *stand_in, bool *ret_is_failing)
{
    int64_t n = 0;

    *ret_is_failing = false;
    for (size_t i = 0; i < work->n_nodes; i++) {
        const struct node *witness = &work->nodes[i];

        for (size_t j = 0; witness->is_running && j < witness->body->n_stand_ins; j++) {
            const struct lease_stand_in *item = &witness->body->stand_ins[j];

            if (item->holder_id == holder->stored->id && item->member_id == stand_in->stored->id) {
                n = MAX(n, item->addresses);
                *ret_is_failing |= item->failing && !stand_in->is_running;
            }
        }
    }
    return n;
}

/* Returns how many of its addresses NODE serves itself, as far as its link is concerned. */
static int64_t count_own(const struct node *node)
{
    if (!node->is_running) {
        return node->is_heard && !node->says_failing ? node->n_assigned : 0;
    }
    for (size_t i = 0; i < node->body->n_findings; i++) {
        const struct lease_finding *finding = &node->body->findings[i];

        if (finding->topic == FINDING_LINK && finding->severity != FINDING_WARNING) {
            return 0;
        }
    }
    if (node->body->failure[0] != '\0') {
        return 0;
    }
    return node->body->answered < 0 ? node->n_assigned : node->body->answered;
}

/* A stand-in for a holder that serves is the one that is cut off, so it doesn't count. */
static void find_stand_ins(struct work *work, struct node *holder)
{
    int64_t n_own = count_own(holder);
    int64_t n_most = 0;

    for (size_t i = 0; i < work->n_nodes && n_own < holder->n_assigned; i++) {
        struct node *other = &work->nodes[i];
        bool is_failing;
        int64_t n = count_stood_in(work, holder, other, &is_failing);

        holder->stand_in = n > n_most ? other : holder->stand_in;
        n_most = MAX(n_most, n);
        holder->n_covered = MIN(holder->n_covered + n, holder->n_assigned);
        holder->has_failing_stand_in |= is_failing;
        other->replaces |= n > 0;
    }
    holder->is_covered = n_most > 0 && holder->n_covered + n_own >= holder->n_assigned;
    holder->is_idle = holder->is_covered && n_own == 0;
}

static void prepare_nodes(struct work *work)
{
    const struct traffic_summary *summary = &work->request->summary.summary;
    struct traffic_members assigned = summary->members;

    if (summary->n_unheld > 0) {
        work->rv = traffic_members_count(work->tx, true, &assigned, work->error);
    }
    work->n_nodes = summary->members.n;
    for (size_t i = 0; i < work->n_nodes; i++) {
        const struct traffic_member *stored = &summary->members.all[i];
        const struct roster_member *seen = roster_find(&work->request->roster, stored->id);

        work->nodes[i] = (struct node){
            .stored = stored,
            .seen = seen,
            .name = strcmp(stored->name, "none") == 0 ? "this server" : stored->name,
            .body = seen->lease == NULL ? NULL : &seen->lease->body,
            .is_running = seen->lease != NULL && seen->age_ms < ROSTER_SILENT_MS,
            .n_assigned = assigned.all[i].n_held,
        };
    }
    for (size_t i = 0; i < work->n_nodes; i++) {
        for (size_t j = 0; j < work->n_nodes; j++) {
            if (work->nodes[j].is_running) {
                listen_to(&work->nodes[i], &work->nodes[j]);
            }
        }
    }
    for (size_t i = 0; i < work->n_nodes; i++) {
        find_stand_ins(work, &work->nodes[i]);
    }
}

/* False: TEXT is "", which stands for all addresses. */
static bool canonicalize(const char *text, char ret_address[IP_TEXT_SIZE])
{
    struct ip ip;

    if (!ip_parse(text, &ip)) {
        return false;
    }
    ip_format(&ip, ret_address);
    return true;
}

static void write_address(struct json_writer *w, const char *text)
{
    char address[IP_TEXT_SIZE];

    if (canonicalize(text, address)) {
        json_write_string(w, address);
    }
}

/* Looks the holders of all addresses in leases up at once. */
static void prepare_named(struct work *work)
{
    struct buffer addresses = {0};
    struct json_writer w;

    json_writer_init(&w, &addresses, false);
    json_write_array_begin(&w);
    for (size_t i = 0; i < work->n_nodes; i++) {
        const struct lease_body *body = work->nodes[i].body;

        for (size_t j = 0; body != NULL && j < body->n_refused; j++) {
            write_address(&w, body->refused[j].address);
        }
        for (size_t j = 0; body != NULL && j < body->n_findings; j++) {
            write_address(&w, body->findings[j].address);
        }
    }
    json_write_array_end(&w);
    if (buffer_string(&addresses) == NULL) {
        lack_memory(work);
    } else if (work->rv == ERROR_NONE && strcmp(addresses.data, "[]") != 0) {
        work->rv = traffic_places_of_addresses(work->tx, addresses.data, &work->named, work->error);
    }
    buffer_close(&addresses);
}

/* NULL: the address TEXT has no holder. */
static const struct traffic_holding *find_named(const struct work *work, const char *text)
{
    char address[IP_TEXT_SIZE];

    return canonicalize(text, address) ? traffic_places_find(&work->named, address) : NULL;
}

/* -- Addresses without a holder -------------------------------------------- */

/* Returns why NODE, which runs, doesn't take ADDRESS. The reason is NULL if nothing speaks against
 * it. */
static struct lease_refusal find_obstacle(const struct node *node, const char *address)
{
    struct ip ip;

    if (node->body->failure[0] != '\0') {
        return (struct lease_refusal){.reason = node->body->failure};
    }
    for (size_t i = 0; i < node->body->n_refused && ip_parse(address, &ip); i++) {
        if (ip_compare(&node->seen->lease->refused[i], &ip) == 0) {
            return node->body->refused[i];
        }
    }
    return (struct lease_refusal){.reason = node->stored->is_evacuated ? "It is evacuated" : NULL};
}

/* Returns what an lbtrafficd of the level 0 would misread at PLACE. NULL: nothing. */
static const char *find_misread(struct work *work, const struct traffic_place *place)
{
    const char *name = NULL;
    struct network network;
    int64_t id = 0;

    if (work->rv == ERROR_NONE) {
        work->rv = traffic_records_find_network(work->tx, place->project, place->network, &id,
                                                work->error);
    }
    if (work->rv == ERROR_NONE) {
        work->rv = traffic_records_get_network(work->tx, id, &network, work->error);
    }
    if (work->rv == ERROR_NONE) {
        work->rv =
            traffic_records_find_misread(work->tx, &network, place->address, &name, work->error);
    }
    return name;
}

/* PLACE is NULL for addresses that aren't listed. */
static struct traffic_problem *explain_no_holder(struct work *work,
                                                 const struct traffic_place *place)
{
    const char *address = place != NULL ? place->address : "";
    const char *cause = "No member holds the address, because no lbtrafficd runs";
    const char *remedy = "Install lbstate-traffic, and run `systemctl start lbtrafficd`";

    if (work->request->is_own_view || !work->request->roster.has_leader) {
        return add(work, PROBLEM_ERROR, TOPIC_HOLDER, NULL,
                   "No member holds the address, and only a leader can assign it",
                   "Start enough members for a majority");
    }
    for (size_t i = 0; i < work->n_nodes; i++) {
        const struct node *node = &work->nodes[i];
        const struct lease_refusal obstacle =
            node->is_running ? find_obstacle(node, address) : (struct lease_refusal){0};
        const char *misread = place != NULL && node->is_running && node->body->level == 0
                                  ? find_misread(work, place)
                                  : NULL;

        if (obstacle.reason != NULL) {
            cause =
                say(work, "No member can take the address. On %s: %s", node->name, obstacle.reason);
            remedy = node->stored->is_evacuated ? "Run `lbctl cluster restore` for a member"
                     : obstacle.by_check        ? REPAIR_SERVICE
                                         : "Correct that; `lbtrafficd --check` tests the host";
        } else if (misread != NULL) {
            cause =
                say(work, "No member can take the address. The lbtrafficd of %s is too old for %s",
                    node->name, misread);
            remedy = "Upgrade the package lbstate-traffic, or do without that setting";
        } else if (node->is_running) {
            return add(work, PROBLEM_ERROR, TOPIC_HOLDER, NULL, "No member holds the address yet",
                       "Wait a moment. If it stays so, see the logs of lbtrafficd and the leader");
        }
    }
    return add(work, PROBLEM_ERROR, TOPIC_HOLDER, NULL, cause, remedy);
}

/* Addresses beyond the summary's list count for the cause of the last one in it. */
static void check_unassigned(struct work *work)
{
    const struct traffic_summary *summary = &work->request->summary.summary;
    struct traffic_problem *problem = NULL;
    int64_t n = summary->n_addresses;

    for (size_t i = 0; i < work->n_nodes; i++) {
        n -= work->nodes[i].n_assigned;
    }
    work->request->problems.n_unheld += MAX(n, 0);
    for (size_t i = 0; i < summary->n_listed_addresses; i++) {
        const struct traffic_listed_address *listed = &summary->addresses[i];

        if (listed->member[0] == '\0') {
            problem = explain_no_holder(work, &listed->place);
            problem_add_place(problem, &listed->place);
            n--;
        }
    }
    if (n > 0 && problem == NULL) {
        problem = explain_no_holder(work, NULL);
    }
    if (n > 0 && problem != NULL) {
        problem->n_addresses += n;
    }
}

/* -- One member ------------------------------------------------------------ */

/* Adds a problem that concerns all addresses of NODE. If it serves none, it is a warning. */
static void add_for_all(struct work *work, enum problem_severity severity, const char *topic,
                        struct node *node, const char *cause, const char *remedy)
{
    if (severity == PROBLEM_WARNING || node->n_assigned == 0 || node->is_idle) {
        add(work, node->replaces ? severity : PROBLEM_WARNING, topic, node, cause, remedy);
    } else {
        add_holdings(work, add(work, severity, topic, node, cause, remedy), node, false);
        node->is_explained = true;
    }
}

static const char *start_remedy(struct work *work, const struct node *node)
{
    if (node->seen->is_online) {
        return say(work, "Run `systemctl restart lbtrafficd` on %s, and see its log", node->name);
    }
    return say(work, "Start %s, or repair its network", node->name);
}

/* Returns false if NODE isn't known to answer for any address. */
static bool check_presence(struct work *work, struct node *node)
{
    struct traffic_problems *problems = &work->request->problems;
    int64_t n_uncovered = node->n_assigned - node->n_covered;
    const char *cause;

    if (node->is_running && node->body->failure[0] != '\0') {
        problems->n_unheld += n_uncovered;
        add_for_all(
            work, PROBLEM_ERROR, TOPIC_HOLDER, node,
            say(work, "%s can serve no address: %s", node->name, node->body->failure),
            say(work, "Correct that; `lbtrafficd --check` on %s tests the host", node->name));
        return false;
    }
    if (node->is_running || node->is_heard) {
        return true;
    }
    if (n_uncovered == 0) {
        if (node->seen->is_online && node->seen->is_lease_known) {
            add(work, PROBLEM_WARNING, TOPIC_MEMBER, node,
                say(work, "lbtrafficd doesn't run on %s, which can't take addresses", node->name),
                node->body != NULL
                    ? start_remedy(work, node)
                    : say(work, "Install lbstate-traffic on %s, and start lbtrafficd", node->name));
        }
        return false;
    }
    if (node->seen->is_new && !node->is_unheard) {
        problems->n_unknown += n_uncovered;
        add_for_all(work, PROBLEM_UNKNOWN, "start", node,
                    say(work,
                        "lbstated on %s has just started, and has no report of lbtrafficd yet",
                        node->name),
                    "Ask again in a moment");
        return false;
    }
    if (node->is_unheard) {
        cause = say(work, "The holder, %s, doesn't answer on the link", node->name);
    } else if (node->seen->is_online && node->seen->is_lease_known) {
        cause = say(work, "lbtrafficd is silent on the holder, %s", node->name);
    } else if (node->stored->n_held == 0) {
        cause = say(work, "The holder, %s, is lost, and no other member can take over", node->name);
    } else {
        problems->n_unknown += n_uncovered;
        add_for_all(work, PROBLEM_UNKNOWN, TOPIC_HOLDER, node,
                    say(work,
                        "It is unknown whether the holder, %s, serves: it sends no report, and no "
                        "lbtrafficd in reach listens for it on the link",
                        node->name),
                    say(work, "Run `lbctl status` on %s", node->name));
        return false;
    }
    problems->n_unheld += n_uncovered;
    add_for_all(work, PROBLEM_ERROR, TOPIC_HOLDER, node, cause, start_remedy(work, node));
    return false;
}

/* Refusals with the same reason get the same words, so that they share a problem. */
static const char *describe_refusal(struct work *work, const struct node *node,
                                    const struct lease_refusal *refusal)
{
    for (size_t i = 0; i < node->body->n_refused; i++) {
        const struct lease_refusal *other = &node->body->refused[i];

        if (other != refusal && strcmp(other->reason, refusal->reason) == 0) {
            return say(work, "%s refuses the address: %s", node->name, refusal->reason);
        }
    }
    return say(work, "%s refuses %s: %s", node->name, refusal->address, refusal->reason);
}

static void check_refusals(struct work *work, struct node *node)
{
    const char *remedy =
        say(work, "Correct that; `lbtrafficd --check` on %s tests the host", node->name);

    for (size_t i = 0; i < node->body->n_refused; i++) {
        const struct lease_refusal *refusal = &node->body->refused[i];
        const struct traffic_holding *holding = find_named(work, refusal->address);
        bool holds = holding != NULL && holding->member_id == node->stored->id && !node->is_covered;

        /* A service that fails also has a finding, unless that didn't fit into the lease. */
        if (holding != NULL &&
            (!refusal->by_check ||
             (holds && !lease_is_unfit(node->seen->lease, &node->seen->lease->refused[i])))) {
            problem_add_place(add(work, holds ? PROBLEM_ERROR : PROBLEM_WARNING, TOPIC_HOLDER, node,
                                  describe_refusal(work, node, refusal),
                                  refusal->by_check ? REPAIR_SERVICE : remedy),
                              &holding->place);
        }
        node->n_refused += holds;
        node->is_explained |= holds;
    }
}

/* True: clients of HOLDING go to NODE, which has FINDING about it. */
static bool gets_clients(const struct work *work, const struct node *node,
                         const struct lease_finding *finding, const struct traffic_holding *holding)
{
    if (holding->member_id == node->stored->id) {
        return !node->is_idle;
    }
    for (size_t i = 0; i < work->n_nodes && finding->stands_in; i++) {
        if (work->nodes[i].stored->id == holding->member_id) {
            return work->nodes[i].n_covered > 0;
        }
    }
    return false;
}

static void check_findings(struct work *work, struct node *node)
{
    for (size_t i = 0; i < node->body->n_findings; i++) {
        const struct lease_finding *finding = &node->body->findings[i];
        const struct traffic_holding *holding = find_named(work, finding->address);
        const char *topic = finding_topic_name(finding->topic);
        bool fails = finding->severity != FINDING_WARNING;

        if (finding->address[0] == '\0') {
            add_for_all(work, fails ? PROBLEM_ERROR : PROBLEM_WARNING, topic, node, finding->cause,
                        finding->remedy);
        } else if (holding != NULL) {
            fails &= gets_clients(work, node, finding, holding);
            problem_add_place(add(work, fails ? PROBLEM_ERROR : PROBLEM_WARNING, topic, node,
                                  finding->cause, finding->remedy),
                              &holding->place);
            node->is_explained |= fails && finding->topic != FINDING_PORT;
        }
    }
}

/* Names the addresses that NODE doesn't answer for, if its lease gives no reason. Without a leader
 * nobody ends the stranding of a holder that has returned, so only its lease counts. */
static void check_answers(struct work *work, struct node *node)
{
    bool trusts_store = work->request->roster.has_leader || !node->is_running;
    int64_t n_stranded = trusts_store ? node->n_assigned - node->stored->n_held : 0;
    int64_t n_missing =
        node->is_running && node->body->answered >= 0 ? node->n_assigned - node->body->answered : 0;
    struct traffic_problem *problem;

    work->request->problems.n_unheld +=
        MAX(MAX(MAX(n_stranded, n_missing), node->n_refused) - node->n_covered, 0);
    if (node->is_explained) {
        return;
    }
    if (n_stranded > 0) {
        problem = add(work, PROBLEM_ERROR, TOPIC_HOLDER, node,
                      say(work,
                          "The holder, %s, doesn't serve the address, and no other member "
                          "can take over",
                          node->name),
                      say(work, SEE_LOG, node->name));
        add_holdings(work, problem, node, true);
    } else if (n_missing > 0) {
        problem = add(work, PROBLEM_ERROR, TOPIC_HOLDER, node,
                      say(work,
                          "lbtrafficd on %s doesn't answer for %" PRId64 " of its %" PRId64
                          " addresses yet",
                          node->name, n_missing, node->n_assigned),
                      say(work, "Wait a moment. " SEE_LOG " if it stays so", node->name));
        if (problem != NULL) {
            problem->n_addresses = n_missing;
        }
    }
}

static void check_stand_ins(struct work *work, const struct node *node)
{
    const char *name = node->stand_in->name;
    struct traffic_problem *problem =
        node->has_failing_stand_in
            ? add(work, PROBLEM_ERROR, TOPIC_HOLDER, node,
                  say(work,
                      "%s stands in for the holder, %s, and says on the link that clients of "
                      "one of its addresses fail",
                      name, node->name),
                  say(work, "Run `lbctl status` on %s, or see its log", name))
            : add(work, PROBLEM_WARNING, TOPIC_HOLDER, node,
                  say(work, "%s stands in for the holder, %s", name, node->name),
                  say(work, "Repair %s. A leader will record the move", node->name));

    if (node->n_covered == node->n_assigned) {
        add_holdings(work, problem, node, false);
    } else if (problem != NULL) {
        problem->n_addresses = node->n_covered;
    }
}

static void check_lbtrafficd(struct work *work, struct node *node)
{
    if (node->stand_in != NULL) {
        check_stand_ins(work, node);
    }
    if (!check_presence(work, node)) {
        return;
    }
    /* Its word on the link is newer than its last lease. */
    if (node->is_running || node->says_failing || !node->says_serving) {
        if (node->body != NULL) {
            check_refusals(work, node);
            check_findings(work, node);
        }
        if (!node->is_covered) {
            check_answers(work, node);
        }
    }
    if (!node->is_running && node->says_failing) {
        add_for_all(work, PROBLEM_ERROR, TOPIC_HOLDER, node,
                    say(work,
                        "The holder, %s, sends no report, but says on the link that clients of one "
                        "of its addresses fail",
                        node->name),
                    say(work, "Run `lbctl status` on %s, or see its log", node->name));
    } else if (!node->is_running) {
        add(work, PROBLEM_WARNING, TOPIC_MEMBER, node,
            say(work, "%s answers on the link, but sends no report: what it finds now is unknown",
                node->name),
            say(work, "Run `lbctl status` on %s", node->name));
    } else if (node->body->level < LEASE_LEVEL && work->request->roster.is_confirmed &&
               !work->request->roster.is_outdated) {
        add(work, PROBLEM_WARNING, TOPIC_MEMBER, node,
            say(work, "lbtrafficd on %s is older than lbstated, and notices fewer faults",
                node->name),
            say(work, "Upgrade the package lbstate-traffic on %s", node->name));
    }
}

/* -- Ports ----------------------------------------------------------------- */

static void on_closed_port(void *data, const struct traffic_holding *holding,
                           const struct closed_port *port)
{
    struct work *work = data;
    char cause[CLOSED_PORT_TEXT_SIZE];
    const char *remedy = closed_port_describe(port, cause);

    for (size_t i = 0; i < work->n_nodes; i++) {
        if (work->nodes[i].stored->id == holding->member_id) {
            problem_add_place(add(work, PROBLEM_ERROR, finding_topic_name(FINDING_PORT),
                                  &work->nodes[i], cause, remedy),
                              &holding->place);
        }
    }
}

/* A holder names its ports without a backend in its findings. The records are searched only for
 * holders that are too old for that, or whose lease is missing. */
static void check_stored_ports(struct work *work)
{
    struct traffic_closed_search search = {.data = work, .found = on_closed_port};
    const char *ids = NULL;

    for (size_t i = 0; i < work->n_nodes; i++) {
        const struct node *node = &work->nodes[i];

        if (node->stored->n_held > 0 && !node->is_idle &&
            (node->body == NULL || node->body->level < 1)) {
            ids = say(work, "%s%s%" PRId64, ids == NULL ? "" : ids, ids == NULL ? "" : ",",
                      node->stored->id);
        }
    }
    if (ids == NULL) {
        return;
    }
    search.member_ids = say(work, "[%s]", ids);
    if (work->rv == ERROR_NONE) {
        int rv = traffic_places_closed(work->tx, &search, work->error);

        work->rv = rv != ERROR_NONE ? rv : work->rv;
    }
    if (search.is_incomplete) {
        add(work, PROBLEM_UNKNOWN, finding_topic_name(FINDING_PORT), NULL,
            say(work,
                "Over %d load balancers have unusable backends, so it is unknown whether each "
                "port has a usable one",
                TRAFFIC_SUSPECTS_MAX),
            "Upgrade and start all members: then the holders report their ports");
    }
}

/* -- Keys that name what isn't there --------------------------------------- */

static void warn_of_tie(struct work *work, const struct tie *tie, const char *cause,
                        const char *remedy)
{
    char address[IP_TEXT_SIZE];
    struct traffic_place place = {tie->project, tie->network, NULL};

    ip_format(&tie->address, address);
    place.address = say(work, "%s", address);
    problem_add_place(
        add(work, PROBLEM_WARNING, finding_topic_name(FINDING_RECORD), NULL, cause, remedy),
        &place);
}

static void check_with(struct work *work, const struct tie *tie)
{
    char with[IP_TEXT_SIZE];
    struct db_rows networks = {.n_rows = 0};

    ip_format(&tie->with, with);
    if (work->rv == ERROR_NONE) {
        work->rv = traffic_ties_find_networks(work->tx, &tie->with, &networks, work->error);
    }
    if (networks.n_rows == 0) {
        warn_of_tie(work, tie,
                    say(work, TIES_WITH_KEY " names %s, which no served record has", with),
                    "Create that record, or correct the key");
    } else if (tie->is_ignored) {
        warn_of_tie(work, tie,
                    say(work,
                        TIES_WITH_KEY
                        "=%s has no effect, because at most %d addresses can be tied together",
                        with, TIES_GROUP_MAX),
                    "Unset the key of some of them");
    }
}

static void check_prefer(struct work *work, const struct tie *tie)
{
    const struct traffic_members *members = &work->request->summary.summary.members;
    struct text_list names;
    const char *name;

    if (!text_list_init(&names, tie->prefer)) {
        lack_memory(work);
        return;
    }
    do {
        name = text_list_next(&names);
    } while (name != NULL && traffic_members_find_name(members, name) != NULL);
    if (name != NULL) {
        warn_of_tie(work, tie, say(work, TIES_PREFER_KEY " names %.64s, which is no member", name),
                    "Correct the key; `lbctl cluster list` shows the members");
    } else if (strcmp(tie->prefer, tie->first->group_prefer) != 0) {
        warn_of_tie(work, tie,
                    TIES_PREFER_KEY " has no effect, because a tied address has another value",
                    "Give the key to only one of the addresses that " TIES_WITH_KEY " connects");
    }
    text_list_close(&names);
}

static void check_ties(struct work *work)
{
    struct ties ties = {0};

    if (work->rv == ERROR_NONE) {
        work->rv = traffic_ties_read(work->tx, &ties, work->error);
    }
    for (size_t i = 0; i < ties.n; i++) {
        if (ties.all[i].with.family != 0) {
            check_with(work, &ties.all[i]);
        }
        if (ties.all[i].prefer[0] != '\0') {
            check_prefer(work, &ties.all[i]);
        }
    }
}

/* -- The cluster ----------------------------------------------------------- */

static void check_cluster(struct work *work)
{
    size_t n_online = 0;

    for (size_t i = 0; i < work->n_nodes; i++) {
        n_online += work->nodes[i].seen->is_online;
    }
    if (work->request->is_own_view && work->n_nodes > 1) {
        add(work, PROBLEM_WARNING, "cluster", NULL,
            say(work,
                "No leader answered in time, and this member reaches %zu of %zu members. Without a "
                "%s no record can change, and only a silent holder's addresses move",
                n_online, work->n_nodes, n_online < work->n_nodes ? "majority" : "leader"),
            n_online < work->n_nodes
                ? "Start the missing members, or ask them for the status if they are only cut off. "
                  "See doc/recovery.md if they are lost for good"
                : "Ask again in a moment. If it lasts, look at the members' logs, load and disks");
    }
    if (work->request->roster.is_outdated) {
        add(work, PROBLEM_WARNING, "cluster", NULL,
            "The leader has an older release, with which fewer faults are noticed",
            "Upgrade all members");
    }
    for (size_t i = 0; i < work->n_nodes; i++) {
        const struct node *node = &work->nodes[i];

        if (!node->seen->is_online) {
            add(work, PROBLEM_WARNING, TOPIC_MEMBER, node,
                say(work, "lbstated on %s doesn't answer", node->name),
                "Start it, or repair its network; `lbctl cluster list` has details. If it runs but "
                "has lost its state, it must join anew: see doc/recovery.md");
        } else if (node->seen->copy_trouble != COPY_TROUBLE_NONE) {
            add(work, PROBLEM_WARNING, "copy", node,
                copy_trouble_describe(node->seen->copy_trouble),
                "Run `lbctl cluster verify`, and see doc/damage.md");
        }
    }
}

static void check_size(struct work *work)
{
    const struct store_size *size = &work->request->size;
    const double mib = 1024 * 1024;

    if (size->fill >= STORE_FILL_HIGH) {
        add(work, PROBLEM_WARNING, "database", NULL,
            say(work, "The database has %.1f MiB, and its limit is %.0f MiB. %s",
                (double)size->size / mib, (double)size->limit / mib,
                size->fill == STORE_FILL_FULL ? "It is full: new records are refused"
                                              : "It is nearly full"),
            "Delete records, or raise database-size-limit in lbstated.conf");
    }
}

/* -- Interface ------------------------------------------------------------- */

int problems_find(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct problems_request *r = (struct problems_request *)request;
    struct work work = {.request = r, .tx = tx, .error = error};
    int rv = store_traffic_summarize(request, tx, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    memset(&r->problems, 0, sizeof r->problems);
    prepare_nodes(&work);
    if (!r->omits_cluster) {
        check_cluster(&work);
        check_size(&work);
    }
    /* Without served records, a cluster needs no lbtrafficd. */
    if (r->summary.summary.n_addresses > 0) {
        prepare_named(&work);
        check_unassigned(&work);
        for (size_t i = 0; i < work.n_nodes; i++) {
            check_lbtrafficd(&work, &work.nodes[i]);
        }
        check_stored_ports(&work);
    }
    if (r->summary.summary.n_addresses > 0 && !r->omits_cluster) {
        check_ties(&work);
    }
    return work.rv;
}
