/* The problems that follow from records and leases. No store takes part. */
#include "test/lib/cmocka_all.h"

#include "status/nodes.h"
#include "status/problem_memory.h"
#include "status/problems.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>

#define N_MEMBERS   3
#define N_ADDRESSES 2
#define A           "192.0.2.1"
#define B           "192.0.2.2"

/* Parts of leases. A single quote stands for a double one. */
#define HEARS_N1(SILENT_MS, FAILING)                                                               \
    ",'heard':[{'member_id':1,'silent_ms':" #SILENT_MS ",'failing':" #FAILING "}]"
#define STAND_IN(HOLDER, MEMBER, N, FAILING)                                                       \
    ",'stand_ins':[{'holder_id':" #HOLDER ",'member_id':" #MEMBER ",'addresses':" #N               \
    ",'failing':" #FAILING "}]"
#define FINDINGS(LIST) ",'findings':[" LIST "]"
#define FINDING(ADDRESS, CODE, TOPIC, SEVERITY, REST)                                              \
    "{'address':'" ADDRESS "','code':'" CODE "','topic':'" TOPIC "','severity':'" SEVERITY         \
    "','cause':'" CODE "','remedy':''" REST "}"
#define BLOCKED(ADDRESS)   FINDING(ADDRESS, "forwarding_off", "passage", "unfit", "")
#define MORE(ADDRESS, N)   FINDING(ADDRESS, "forwarding_off", "passage", "unfit", ",'more':" #N)
#define CLOSED(ADDRESS)    FINDING(ADDRESS, "port_backends_offline", "port", "unserved", "")
#define NO_CHECK(ADDRESS)  FINDING(ADDRESS, "backends_fail_checks", "backends", "unfit", "")
#define SELF_TEST(ADDRESS) FINDING(ADDRESS, "self_test_fails", "self_test", "unserved", "")
#define OFFERS(FAULT)      ",'offer_routes':[{'route':'192.0.2.0/24','fault':'" FAULT "'}]"
#define WHOLE_STANDBY                                                                              \
    ",'offer_routes':[{'route':'192.0.2.0/24','fault':'','is_whole':true,'rank':'standby'}]"

enum { N1, N2, N3 };

static struct arena arena;
static struct status_member members[N_MEMBERS];
static struct traffic_holding holdings[N_ADDRESSES];
static struct status_store store;
static struct status_facts facts;
static struct status_result result;

static void set_lease(size_t member, const char *parts)
{
    char *text = arena_printf(&arena, "{'phase':'serving','level':%d%s}", LEASE_LEVEL, parts);
    struct lease *lease = arena_calloc(&arena, 1, sizeof *lease);
    struct error error;

    for (char *quote = strchr(text, '\''); quote != NULL; quote = strchr(quote, '\'')) {
        *quote = '"';
    }
    if (traffic_body_lease(text, strlen(text), &arena, lease, &error) != ERROR_NONE) {
        fail_msg("%s: %s", text, error.message);
    }
    members[member].lease = lease;
}

/* The member neither answers nor has a lease. */
static void lose(size_t member)
{
    members[member].is_online = false;
    members[member].is_lease_known = false;
    members[member].lease = NULL;
}

static void lose_leader(void)
{
    facts.has_leader = false;
    facts.is_confirmed = false;
    facts.is_own_view = true;
}

/* Three members serve, and n1 holds both addresses. */
static int set_up(void **state)
{
    static const char *const names[N_MEMBERS] = {"n1", "n2", "n3"};

    (void)state;
    holdings[0] = (struct traffic_holding){{"default", "lan", A}, .member_id = 1};
    holdings[1] = (struct traffic_holding){{"default", "lan", B}, .member_id = 1};
    for (size_t i = 0; i < N_MEMBERS; i++) {
        members[i] = (struct status_member){.id = (int64_t)i + 1,
                                            .name = names[i],
                                            .is_online = true,
                                            .votes = true,
                                            .is_lease_known = true};
        set_lease(i, "");
    }
    members[N1].n_held = N_ADDRESSES;
    members[N1].addresses = (struct traffic_holdings){holdings, N_ADDRESSES};
    store = (struct status_store){0};
    facts = (struct status_facts){.members = members,
                                  .n_members = N_MEMBERS,
                                  .has_leader = true,
                                  .is_confirmed = true,
                                  .n_addresses = N_ADDRESSES,
                                  .named = members[N1].addresses};
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    arena_close(&arena);
    return 0;
}

/* Returns the severity, code, members and number of addresses of each problem. */
static const char *judge(void)
{
    const char *text = "";
    struct error error;

    assert_int_equal(problems_judge(&facts, &arena, &result, &error), ERROR_NONE);
    for (enum problem_severity severity = 0; severity < PROBLEM_SEVERITIES; severity++) {
        for (size_t i = 0; i < result.problems.lists[severity].n_listed; i++) {
            const struct traffic_problem *problem = result.problems.lists[severity].listed[i];

            text = arena_printf(&arena, "%s%s%s %s", text, text[0] != '\0' ? "; " : "",
                                problem_severity_name(severity), problem->text.code);
            for (size_t j = 0; j < problem->n_members; j++) {
                text = arena_printf(&arena, "%s %s", text, problem->members[j]);
            }
            text = arena_printf(&arena, "%s %" PRId64, text, problem->n_addresses);
        }
    }
    return text;
}

/* Returns the address and the members of each entry that the history gets for the judged problems. */
static const char *record(void)
{
    static struct problem_write writes[PROBLEM_WRITES_MAX];
    struct problem_reading reading = {.problems = &result.problems, .will_store = true};
    struct problem_memory memory;
    const char *text = "";
    size_t n;

    problem_memory_init(&memory);
    problem_memory_update(&memory, &reading);
    reading.now_us += PROBLEM_LASTING_MS * UINT64_C(1000);
    problem_memory_update(&memory, &reading);
    n = problem_memory_take_writes(&memory, reading.now_us, &arena, writes);
    problem_memory_clear(&memory);
    for (size_t i = 0; i < n; i++) {
        json_t *entry = json_loads(writes[i].record, 0, NULL);
        const json_t *names = json_object_get(json_object_get(entry, "problem"), "members");

        text = arena_printf(&arena, "%s%s%s", text, i > 0 ? "; " : "",
                            json_string_value(json_object_get(entry, "name")));
        for (size_t j = 0; j < json_array_size(names); j++) {
            text = arena_printf(&arena, "%s %s", text, json_string_value(json_array_get(names, j)));
        }
        json_decref(entry);
    }
    return text;
}

static void a_calm_cluster_has_no_problem(void **state)
{
    (void)state;
    facts.store = &store;
    assert_string_equal(judge(), "");
    assert_int_equal(problems_verdict(&result.problems), PROBLEM_WARNING);
}

static void each_state_of_a_holder_has_its_problem(void **state)
{
    static const struct {
        const char *own; /* The lease of n1; NULL: none. */
        const char *witness;
        bool is_online;
        bool is_new;
        enum node_state state;
        const char *problems;
    } cases[] = {
        {"", HEARS_N1(5000, 1), true, false, NODE_REPORTING, ""},
        {",'failure':'x'", "", true, false, NODE_CANNOT_SERVE, "error node_cannot_serve n1 2"},
        {NULL, HEARS_N1(0, 1), false, false, NODE_HEARD_FAILING, "error holder_says_failing n1 2"},
        {NULL, HEARS_N1(0, 0), false, false, NODE_HEARD_SERVING,
         "warning lbtrafficd_sends_no_report n1 0"},
        {NULL, HEARS_N1(0, -1), true, true, NODE_HEARD, "warning lbtrafficd_sends_no_report n1 0"},
        {NULL, HEARS_N1(800, 0), false, false, NODE_UNHEARD, "error holder_unheard n1 2"},
        {NULL, HEARS_N1(800, 0), true, true, NODE_UNHEARD, "error holder_lbtrafficd_unheard n1 2"},
        {NULL, "", true, true, NODE_STARTING, "unknown lbstated_starting n1 2"},
        {NULL, "", true, false, NODE_STOPPED, "error holder_lbtrafficd_silent n1 2"},
        {NULL, "", false, false, NODE_UNREACHABLE, "unknown holder_unknown n1 2"},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct search_node nodes[MEMBERS_MAX];

        members[N1].lease = NULL;
        members[N1].is_online = cases[i].is_online;
        members[N1].is_new = cases[i].is_new;
        if (cases[i].own != NULL) {
            set_lease(N1, cases[i].own);
        }
        set_lease(N2, cases[i].witness);
        nodes_derive(&facts, nodes);
        assert_int_equal(nodes[N1].state, cases[i].state);
        assert_string_equal(judge(), cases[i].problems);
    }
}

static void the_word_on_the_link_replaces_an_old_lease(void **state)
{
    (void)state;
    set_lease(N1, FINDINGS(BLOCKED(A)));
    members[N1].lease_age_ms = STATUS_SILENT_MS - 1;
    assert_string_equal(judge(), "error forwarding_off n1 1");
    members[N1].lease_age_ms = STATUS_SILENT_MS;
    set_lease(N2, HEARS_N1(0, -1));
    set_lease(N3, HEARS_N1(5000, -1));
    assert_string_equal(judge(),
                        "error forwarding_off n1 1; warning lbtrafficd_sends_no_report n1 0");
    set_lease(N3, HEARS_N1(0, 0));
    assert_string_equal(judge(), "warning lbtrafficd_sends_no_report n1 0");
}

static void a_finding_is_an_error_where_clients_go(void **state)
{
    (void)state;
    set_lease(N2, FINDINGS(BLOCKED(A)));
    assert_string_equal(judge(), "warning forwarding_off n2 1");
    set_lease(N1, FINDINGS(BLOCKED(A)));
    assert_string_equal(judge(), "error forwarding_off n1 n2 1");
    assert_int_equal(result.problems.lists[PROBLEM_ERROR].listed[0]->n_holders, 0);
    assert_int_equal(problems_verdict(&result.problems), PROBLEM_ERROR);
    set_lease(N1, FINDINGS(BLOCKED("")));
    set_lease(N2, "");
    assert_string_equal(judge(), "error forwarding_off n1 2");
    assert_string_equal(result.problems.lists[PROBLEM_ERROR].listed[0]->holders[0], "n1");
}

static void the_history_of_an_address_names_only_its_own_members(void **state)
{
#define DIVERTED(ADDRESS) FINDING(ADDRESS, "backend_diverted", "diversion", "warning", "")
    (void)state;
    holdings[1].member_id = 2;
    for (size_t i = N1; i <= N2; i++) {
        members[i].n_held = 1;
        members[i].addresses = (struct traffic_holdings){&holdings[i], 1};
    }
    set_lease(N1, FINDINGS(DIVERTED(A)));
    set_lease(N2, FINDINGS(DIVERTED(B)));
    assert_string_equal(judge(), "warning backend_diverted n1 n2 2");
    assert_string_equal(record(), A " n1; " B " n2");

    set_lease(N1, FINDINGS(BLOCKED("")));
    set_lease(N2, FINDINGS(BLOCKED("")));
    assert_string_equal(judge(), "error forwarding_off n1 n2 2");
    assert_string_equal(record(), A " n1; " B " n2");

    /* A standby that has the same fault shares the error. */
    set_lease(N1, FINDINGS(BLOCKED(A)));
    set_lease(N2, FINDINGS(BLOCKED(B)));
    set_lease(N3, FINDINGS(BLOCKED(A)));
    assert_string_equal(judge(), "error forwarding_off n1 n2 n3 2");
    assert_string_equal(record(), A " n1 n3; " B " n2");
}

static void one_cause_is_named_once(void **state)
{
    (void)state;
    set_lease(N1, FINDINGS(NO_CHECK(A) "," CLOSED(A)));
    set_lease(N2, FINDINGS(NO_CHECK(A) "," SELF_TEST(A) "," SELF_TEST(B)));
    assert_string_equal(judge(), "error port_backends_offline n1 1; error self_test_fails n1 1");
    assert_string_equal(result.problems.lists[PROBLEM_ERROR].listed[1]->places[0].address, B);
}

static void failing_clients_do_not_hide_the_self_test(void **state)
{
    (void)state;
    set_lease(N1, FINDINGS(FINDING(A, "handshakes_ended", "replies", "unserved", "")));
    set_lease(N2, FINDINGS(SELF_TEST(A)));
    assert_string_equal(judge(), "error handshakes_ended n1 1; error self_test_fails n1 1");
    set_lease(N2, FINDINGS(FINDING(A, "self_test_fails", "self_test", "warning", "")));
    assert_string_equal(judge(), "error handshakes_ended n1 1");
}

static void a_failed_self_test_names_the_stand_in(void **state)
{
    (void)state;
    lose(N1);
    lose_leader();
    set_lease(N2, STAND_IN(1, 2, 2, false) FINDINGS(FINDING(A, "router_misses_address", "self_test",
                                                            "unserved", ",'stands_in':true")));
    assert_non_null(strstr(judge(), "error router_misses_address n2 1;"));
    set_lease(N2, STAND_IN(1, 2, 2, false));
    set_lease(N3, FINDINGS(SELF_TEST(A)));
    assert_non_null(strstr(judge(), "error self_test_fails n2 1;"));
}

static void a_holder_must_answer_for_all_its_addresses(void **state)
{
    (void)state;
    set_lease(N1, ",'answered':1");
    assert_string_equal(judge(), "error addresses_not_answered n1 1");
    assert_int_equal(result.problems.n_unheld, 1);
    set_lease(N1, ",'answered':1,'refused':[{'address':'" A "','reason':'x'}]");
    assert_string_equal(judge(), "error address_refused n1 1");
    assert_int_equal(result.problems.n_unheld, 1);
}

static void stand_ins_must_have_all_addresses(void **state)
{
    (void)state;
    lose_leader();
    lose(N1);
    set_lease(N2, HEARS_N1(5000, -1) STAND_IN(1, 2, 1, false));
    assert_string_equal(judge(), "error holder_unheard n1 2; warning stand_in n1 1");
    assert_int_equal(result.problems.n_unheld, 1);
    set_lease(N3, STAND_IN(1, 3, 1, false));
    assert_string_equal(judge(), "warning stand_in n1 2");
    assert_true(result.members[N1].is_idle);
    assert_null(result.members[N1].stand_in);

    lose(N3);
    set_lease(N2, STAND_IN(1, 3, 2, true));
    assert_string_equal(judge(), "error stand_in_says_failing n1 2");
    assert_string_equal(result.members[N1].stand_in, "n3");
}

static void a_silent_member_may_stand_in(void **state)
{
    (void)state;
    members[N1].lease = NULL;
    lose(N3);
    assert_string_equal(judge(), "error holder_lbtrafficd_silent n1 2");
    lose_leader();
    assert_string_equal(judge(), "unknown holder_lbtrafficd_silent n1 2");
    assert_int_equal(problems_verdict(&result.problems), PROBLEM_UNKNOWN);
    assert_int_equal(result.problems.n_unknown, 2);
}

static void a_leader_without_a_node_on_the_link_knows_of_no_outage(void **state)
{
    (void)state;
    members[N2].lease = NULL;
    members[N3].lease = NULL;
    set_lease(N1, FINDINGS(FINDING(A, "link_silent", "link", "unserved", "")));
    assert_string_equal(judge(), "error link_silent n1 1; warning lbtrafficd_stopped n2 0; "
                                 "warning lbtrafficd_stopped n3 0");
    lose(N3);
    assert_string_equal(judge(), "unknown link_silent n1 1; warning lbtrafficd_stopped n2 0");

    /* Without a carrier, the holder's lease lacks the route. */
    set_lease(N1, ",'refused':[{'address':'" A "','reason':'x'}]");
    assert_string_equal(judge(), "unknown address_refused n1 1; warning lbtrafficd_stopped n2 0");
    set_lease(N1, ",'refused':[{'address':'" A "','reason':'x'}],'routes':['192.0.2.0/24']");
    assert_string_equal(judge(), "error address_refused n1 1; warning lbtrafficd_stopped n2 0");

    /* The holder itself may be only cut off from the other members. */
    members[N3].is_online = members[N3].is_lease_known = true;
    lose(N1);
    members[N1].n_held = 0;
    members[N1].n_stranded = N_ADDRESSES;
    assert_string_equal(judge(), "unknown holder_lost n1 2; warning lbtrafficd_stopped n2 0; "
                                 "warning lbtrafficd_stopped n3 0");
    assert_int_equal(result.problems.n_unheld, 0);
    assert_int_equal(result.problems.n_unknown, 2);
    set_lease(N2, HEARS_N1(5000, -1));
    assert_string_equal(judge(), "error holder_unheard n1 2; warning lbtrafficd_stopped n3 0");
}

static void a_holder_that_reaches_no_leader_may_serve_stranded_addresses(void **state)
{
    (void)state;
    members[N1].n_held = 0;
    members[N1].n_stranded = N_ADDRESSES;
    set_lease(N1, ",'answered':2");
    assert_string_equal(judge(), "error address_stranded n1 2");
    ((struct lease *)members[N1].lease)->body.phase = LEASE_STARTING;
    assert_string_equal(judge(), "");
    ((struct lease *)members[N1].lease)->body.answered = 1;
    assert_string_equal(judge(), "error addresses_not_answered n1 1");
}

static void a_stand_in_may_not_know_that_it_is_the_holder(void **state)
{
    (void)state;
    set_lease(N1, ",'answered':0" STAND_IN(2, 1, 2, false));
    assert_string_equal(judge(), "unknown addresses_not_answered n1 2");
    assert_int_equal(result.problems.n_unknown, 2);
    set_lease(N1, ",'answered':0" STAND_IN(2, 1, 1, false));
    assert_string_equal(judge(), "error addresses_not_answered n1 2");
}

static void a_former_holder_may_serve_for_a_lost_one(void **state)
{
    (void)state;
    lose(N1);
    set_lease(N2, ",'answered':2" HEARS_N1(5000, -1));
    assert_string_equal(judge(), "unknown holder_unheard n1 2");
    assert_int_equal(result.problems.n_unknown, 2);
    set_lease(N2, ",'answered':1" HEARS_N1(5000, -1));
    assert_string_equal(judge(), "error holder_unheard n1 2");
}

static void a_former_holder_may_serve_a_refused_address(void **state)
{
    (void)state;
    set_lease(N1, ",'answered':1,'refused':[{'address':'" A "','reason':'x'}]");
    set_lease(N2, ",'answered':1");
    assert_string_equal(judge(), "unknown address_refused n1 1");
    assert_int_equal(result.problems.n_unknown, 1);
    assert_int_equal(result.problems.n_unheld, 0);
}

static void a_standby_checks_for_a_holder_that_says_nothing(void **state)
{
    (void)state;
    lose_leader();
    lose(N1);
    set_lease(N2, HEARS_N1(0, 0) FINDINGS(NO_CHECK(A)));
    assert_string_equal(
        judge(), "warning lbtrafficd_sends_no_report n1 0; warning backends_fail_checks n2 1");
    set_lease(N2, HEARS_N1(0, -1) FINDINGS(NO_CHECK(A)));
    assert_string_equal(
        judge(), "unknown backends_fail_checks n2 1; warning lbtrafficd_sends_no_report n1 0");
}

static void a_heard_holder_may_have_yielded_to_a_failing_stand_in(void **state)
{
    (void)state;
    lose_leader();
    lose(N1);
    set_lease(N2, HEARS_N1(0, 0) FINDINGS(FINDING(A, "port_backends_offline", "port", "unserved",
                                                  ",'stands_in':true")));
    assert_string_equal(
        judge(), "unknown port_backends_offline n2 1; warning lbtrafficd_sends_no_report n1 0");
}

/* n2 takes itself for the holder, so its findings don't say that it stands in. n3 says so. */
static void a_former_holder_that_has_missed_its_move_gets_the_clients(void **state)
{
    (void)state;
    lose_leader();
    lose(N1);
    set_lease(N3, HEARS_N1(5000, 0) STAND_IN(1, 2, 2, false));
    set_lease(N2, FINDINGS(NO_CHECK(A)));
    assert_string_equal(judge(), "warning stand_in n1 2; warning backends_fail_checks n2 1");
    set_lease(N2, FINDINGS(NO_CHECK(A) "," CLOSED(A)));
    assert_string_equal(judge(), "error port_backends_offline n2 1; warning stand_in n1 2");
}

static void a_silent_member_may_serve_addresses_without_a_holder(void **state)
{
    (void)state;
    members[N1].n_held = 0;
    members[N1].addresses = facts.named = (struct traffic_holdings){0};
    for (size_t i = 0; i < N_MEMBERS; i++) {
        members[i].lease = NULL;
    }
    assert_non_null(strstr(judge(), "error no_holder_without_lbtrafficd 2"));
    lose(N2);
    assert_non_null(strstr(judge(), "unknown no_holder_without_lbtrafficd 2"));
    assert_int_equal(result.problems.n_unheld, 0);
}

static void stored_health_counts_only_without_a_lease(void **state)
{
    const struct status_closed_port closed = {holdings[0], {.number = 80, .has_offline = true}};

    (void)state;
    facts.closed_ports = &closed;
    facts.n_closed_ports = 1;
    assert_string_equal(judge(), "");
    lose(N1);
    set_lease(N2, HEARS_N1(0, 0));
    assert_string_equal(judge(), "warning lbtrafficd_sends_no_report n1 0");
    set_lease(N2, HEARS_N1(0, -1));
    assert_string_equal(
        judge(), "error port_backends_offline n1 1; warning lbtrafficd_sends_no_report n1 0");
    lose_leader();
    assert_string_equal(
        judge(), "unknown port_backends_offline n1 1; warning lbtrafficd_sends_no_report n1 0");
}

static void an_address_without_a_holder_has_a_reason(void **state)
{
    const struct traffic_listed_address listed = {{"default", "lan", "192.0.2.3"}, .member = ""};

    (void)state;
    facts.n_addresses += 5;
    facts.listed = &listed;
    facts.n_listed = 1;
    assert_string_equal(judge(), "error no_holder_yet 5");
    for (size_t i = 0; i < N_MEMBERS; i++) {
        set_lease(i, ",'refused':[{'address':'192.0.2.3','reason':'x'}]");
    }
    assert_string_equal(judge(), "error no_holder_can_serve 5");
    lose_leader();
    assert_string_equal(judge(), "error no_holder_without_leader 5");
}

static void behind_bgp_the_offers_decide(void **state)
{
    struct bgp_address bgp[] = {{.holding = holdings[0]}, {.holding = holdings[1]}};

    (void)state;
    facts.bgp = (struct bgp_addresses){bgp, N_ADDRESSES};
    members[N1].addresses.n = 0;
    set_lease(N1, OFFERS(""));
    set_lease(N2, OFFERS("") FINDINGS(BLOCKED(A)));
    assert_string_equal(judge(), "warning forwarding_off n2 1");
    set_lease(N1, OFFERS("x"));
    assert_string_equal(judge(), "error forwarding_off n2 1; warning offer_not_announced n1 2; "
                                 "warning only_standbys_offer 2");
    set_lease(N2, "");
    assert_string_equal(judge(), "error no_offer 2; warning offer_not_announced n1 2");
}

static void a_silent_member_may_have_a_whole_route_unless_it_is_evacuated(void **state)
{
    struct bgp_address bgp = {.holding = holdings[0], .is_whole = true};

    (void)state;
    facts.bgp = (struct bgp_addresses){&bgp, 1};
    members[N1].addresses.n = 0;
    set_lease(N1, WHOLE_STANDBY FINDINGS(BLOCKED(A)));
    lose(N2);
    assert_non_null(strstr(judge(), "unknown forwarding_off n1 1"));
    members[N2].is_evacuated = true;
    assert_non_null(strstr(judge(), "error forwarding_off n1 1"));
    members[N2].lease_age_ms = 60000;
    set_lease(N2, ",'offers_only_held':true");
    assert_non_null(strstr(judge(), "error forwarding_off n1 1"));
    set_lease(N2, ""); /* It was cut off before its evacuation. */
    assert_non_null(strstr(judge(), "unknown forwarding_off n1 1"));
}

static void an_evacuated_holder_says_why_it_keeps_addresses(void **state)
{
    (void)state;
    members[N1].is_evacuated = true;
    members[N3].is_evacuated = true;
    set_lease(N2, FINDINGS(BLOCKED("")));
    assert_string_equal(judge(), "warning evacuated_holder n1 2; warning forwarding_off n2 0");
    assert_non_null(strstr(result.problems.lists[PROBLEM_WARNING].listed[0]->text.cause,
                           "On n2: forwarding_off. On n3: It is evacuated, too"));
}

static void the_store_causes_only_warnings(void **state)
{
    (void)state;
    store = (struct status_store){.is_full = true,
                                  .has_stopped_shrinking = true,
                                  .now_s = 1000,
                                  .server_certificate_end_s = 1000,
                                  .client_certificate_end_s = 1001};
    members[N2].copy_trouble = "x";
    lose(N3);
    assert_string_equal(judge(), "");
    facts.store = &store;
    assert_string_equal(judge(), "warning copy_in_trouble n2 0; warning lbstated_silent n3 0; "
                                 "warning database_full 0; warning shrinking_stopped 0; "
                                 "warning server_certificate_expired 0; "
                                 "warning client_certificate_expires 0");
}

static void overdue_backends_come_after_other_warnings(void **state)
{
    const struct held_address places[] = {holdings[0].place, holdings[1].place};
    static const char *const backends[] = {": \"a\"", ": \"b\""};

    (void)state;
    store = (struct status_store){.overdue = places, .overdue_backends = backends, .n_overdue = 2};
    facts.store = &store;
    set_lease(N2, FINDINGS(BLOCKED(A)));
    assert_string_equal(judge(), "warning forwarding_off n2 1; warning backends_overdue 1; "
                                 "warning backends_overdue 1");
}

static void a_removed_holder_may_have_a_silent_stand_in(void **state)
{
    (void)state;
    lose_leader();
    members[N1].n_held = 0;
    facts.n_of_removed = N_ADDRESSES;
    assert_string_equal(judge(), "error no_holder_without_leader 2");
    set_lease(N2, STAND_IN(9, 2, 2, false));
    assert_string_equal(judge(), "warning stand_in_for_removed n2 2");

    lose(N2);
    assert_string_equal(judge(), "unknown stand_in_for_removed_unknown n2 2");
    assert_int_equal(result.problems.n_unknown, 2);
    set_lease(N1, STAND_IN(9, 2, 2, false));
    set_lease(N3, STAND_IN(9, 2, 2, false));
    assert_string_equal(judge(), "warning stand_in_for_removed n2 2");
    set_lease(N3, STAND_IN(9, 2, 2, true));
    assert_string_equal(judge(), "error no_holder_without_leader 2");

    set_lease(N1, "");
    set_lease(N3, "");
    facts.n_of_removed = 0;
    assert_string_equal(judge(), "error no_holder_without_leader 2");
}

static void a_blocked_member_causes_a_warning(void **state)
{
    (void)state;
    facts.store = &store;
    members[N2].is_outdated = true;
    members[N3].stall = "x";
    assert_string_equal(judge(), "warning lbstated_outdated n2 0; warning member_blocked n3 0");
}

/* During an upgrade the member's lbstated may be as old as its lbtrafficd. The texts fit both cases. */
static void a_member_of_the_previous_release_is_told_to_upgrade(void **state)
{
    struct lease old = *members[N2].lease;
    const struct traffic_problem *problem;

    (void)state;
    old.body.level = LEASE_LEVEL_MIN;
    members[N2].lease = &old;
    assert_string_equal(judge(), "warning lbtrafficd_outdated n2 0");
    problem = result.problems.lists[PROBLEM_WARNING].listed[0];
    assert_string_equal(problem->text.cause,
                        "lbtrafficd on n2 isn't upgraded yet, and knows fewer settings");
    assert_string_equal(problem->text.remedy,
                        "Upgrade the packages lbctl, lbstate and lbstate-traffic on n2");
}

static void faults_of_disks_and_ports_cause_warnings(void **state)
{
    (void)state;
    facts.store = &store;
    members[N2].faults.disk = DISK_FAULT_LOW;
    members[N3].faults.disk = DISK_FAULT_READ_ONLY;
    members[N3].stall = "x";
    assert_string_equal(judge(), "warning disk_low n2 0; warning disk_read_only n3 0");

    members[N2].faults.disk = DISK_FAULT_NONE;
    members[N2].port.address = "192.0.2.12:8443";
    members[N3].faults = (struct member_faults){.blocked_ids = {members[N2].id}, .n_blocked = 1};
    members[N3].stall = NULL;
    assert_string_equal(judge(), "warning cluster_port_blocked n2 0");
    members[N3].is_online = false; /* Its last report is old. */
    assert_string_equal(judge(), "warning lbstated_silent n3 0");
}

static const char *advise_on_silent_member(struct status_port port)
{
    port.address = "192.0.2.13:8443";
    members[N3].port = port;
    assert_string_equal(judge(), "warning lbstated_silent n3 0");
    return result.problems.lists[PROBLEM_WARNING].listed[0]->text.remedy;
}

/* Behind a full link, connections time out, or open and then stall. */
static void only_a_refused_connection_shows_that_lbstated_has_stopped(void **state)
{
    (void)state;
    facts.store = &store;
    lose(N3);
    assert_non_null(strstr(advise_on_silent_member((struct status_port){.is_refused = true}),
                           "so start lbstated"));
    for (int is_filtered = 0; is_filtered <= 1; is_filtered++) {
        const char *remedy =
            advise_on_silent_member((struct status_port){.is_filtered = is_filtered});

        assert_null(strstr(remedy, "tart"));
        assert_non_null(strstr(remedy, "is broken or full"));
    }
}

static void only_the_first_blocked_members_are_read(void **state)
{
    json_t *ids = json_array();
    json_t *answer = json_pack("{s{so}}", "faults", "blocked_ids", ids);

    (void)state;
    for (int n = 1; n <= MEMBER_BLOCKED_MAX + 1; n++) {
        const int n_read = n < MEMBER_BLOCKED_MAX ? n : MEMBER_BLOCKED_MAX;
        struct member_faults faults;

        assert_int_equal(json_array_append_new(ids, json_integer(100 + n)), 0);
        member_faults_read(answer, &faults);
        assert_int_equal(faults.n_blocked, n_read);
        assert_int_equal(faults.blocked_ids[n_read - 1], 100 + n_read);
    }
    json_decref(answer);
}

static void a_full_lease_counts_further_addresses(void **state)
{
    (void)state;
    holdings[1].member_id = 2;
    members[N1].n_held = 600;
    members[N2].n_held = 400;
    facts.n_addresses = 1000;
    set_lease(N1, FINDINGS(MORE(A, 499)) ",'more_failing':100");
    set_lease(N2, FINDINGS(MORE(B, 399)));
    set_lease(N3, FINDINGS(MORE(A, 898)));
    assert_string_equal(judge(),
                        "error forwarding_off n1 n2 n3 900; error findings_omitted n1 100");
    set_lease(N1, FINDINGS(MORE(A, 5000)));
    assert_string_equal(judge(), "error forwarding_off n1 n2 n3 1000");
}

#define TEST(NAME) cmocka_unit_test_setup_teardown(NAME, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_calm_cluster_has_no_problem),
        TEST(each_state_of_a_holder_has_its_problem),
        TEST(the_word_on_the_link_replaces_an_old_lease),
        TEST(a_finding_is_an_error_where_clients_go),
        TEST(the_history_of_an_address_names_only_its_own_members),
        TEST(one_cause_is_named_once),
        TEST(failing_clients_do_not_hide_the_self_test),
        TEST(a_failed_self_test_names_the_stand_in),
        TEST(a_holder_must_answer_for_all_its_addresses),
        TEST(stand_ins_must_have_all_addresses),
        TEST(a_silent_member_may_stand_in),
        TEST(a_leader_without_a_node_on_the_link_knows_of_no_outage),
        TEST(a_holder_that_reaches_no_leader_may_serve_stranded_addresses),
        TEST(a_stand_in_may_not_know_that_it_is_the_holder),
        TEST(a_former_holder_may_serve_for_a_lost_one),
        TEST(a_former_holder_may_serve_a_refused_address),
        TEST(a_standby_checks_for_a_holder_that_says_nothing),
        TEST(a_heard_holder_may_have_yielded_to_a_failing_stand_in),
        TEST(a_former_holder_that_has_missed_its_move_gets_the_clients),
        TEST(a_silent_member_may_serve_addresses_without_a_holder),
        TEST(stored_health_counts_only_without_a_lease),
        TEST(an_address_without_a_holder_has_a_reason),
        TEST(behind_bgp_the_offers_decide),
        TEST(a_silent_member_may_have_a_whole_route_unless_it_is_evacuated),
        TEST(an_evacuated_holder_says_why_it_keeps_addresses),
        TEST(the_store_causes_only_warnings),
        TEST(overdue_backends_come_after_other_warnings),
        TEST(a_removed_holder_may_have_a_silent_stand_in),
        TEST(a_blocked_member_causes_a_warning),
        TEST(a_member_of_the_previous_release_is_told_to_upgrade),
        TEST(faults_of_disks_and_ports_cause_warnings),
        TEST(only_a_refused_connection_shows_that_lbstated_has_stopped),
        TEST(only_the_first_blocked_members_are_read),
        TEST(a_full_lease_counts_further_addresses),
    };

    return cmocka_run_group_tests_name("status", tests, NULL, NULL);
}
