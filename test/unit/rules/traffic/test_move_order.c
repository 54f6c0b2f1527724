/* Where an order moves an address, why it doesn't, and that the assigner leaves it there. */
#include "test/lib/cmocka_all.h"

#include "rules/traffic/move_order.h"

#include <string.h>

#define N_MEMBERS 3
#define A         "192.0.2.80"
#define B         "192.0.2.81"

/* n1 holds A. n2 has more addresses than n3. */
static struct world {
    struct ip_subnet route;
    struct lease leases[N_MEMBERS];
    struct assignment_member members[N_MEMBERS];
    struct assignment_tied tied[2];
    size_t n_tied;
    struct move_order order;
    struct error error;
} w;

static int set_up(void **state)
{
    static const char *const names[N_MEMBERS] = {"n1", "n2", "n3"};

    (void)state;
    w = (struct world){.n_tied = 1};
    assert_true(ip_parse(A, &w.tied[0].address) && ip_parse(B, &w.tied[1].address));
    w.route = (struct ip_subnet){w.tied[0].address, 28};
    w.tied[0].assignment.member_id = w.tied[1].assignment.member_id = 1;
    for (int i = 0; i < N_MEMBERS; i++) {
        w.leases[i] = (struct lease){.body.n_routes = 1, .routes = &w.route};
        w.members[i] = (struct assignment_member){.id = i + 1,
                                                  .standing = STANDING_SERVING,
                                                  .is_steady = true,
                                                  .lease = &w.leases[i],
                                                  .n_held = 5 - i};
    }
    w.order = (struct move_order){.members = w.members,
                                  .names = names,
                                  .n_members = N_MEMBERS,
                                  .address = w.tied[0].address,
                                  .unset_prefer = "UNSET"};
    return 0;
}

static void refuse(size_t member, size_t address)
{
    static struct lease_refusal refusal = {.reason = "Its service fails"};

    w.leases[member].body.refused = &refusal;
    w.leases[member].body.n_refused = 1;
    w.leases[member].refused = &w.tied[address].address;
}

static void expect_move(const char *taker, int64_t id)
{
    w.order.taker = taker;
    assert_int_equal(move_order_decide(&w.order, w.tied, w.n_tied, &w.error), ERROR_NONE);
    for (int pass = 0; pass < 2; pass++) {
        for (size_t i = 0; i < w.n_tied; i++) {
            assert_int_equal(w.tied[i].assignment.member_id, id);
        }
        assignment_decide_tied(w.members, N_MEMBERS, w.tied, w.n_tied, w.order.preferred, false);
    }
}

static void expect_refusal(const char *taker, int code, const char *text)
{
    const int64_t before = w.tied[0].assignment.member_id;

    w.order.taker = taker;
    assert_int_equal(move_order_decide(&w.order, w.tied, w.n_tied, &w.error), code);
    if (strstr(w.error.message, text) == NULL) {
        fail_msg("%s", w.error.message);
    }
    assert_int_equal(w.tied[0].assignment.member_id, before);
}

static void it_goes_to_the_named_or_the_emptiest_member(void **state)
{
    (void)state;
    w.n_tied = 2;
    expect_move("n1", 1);
    expect_move(NULL, 3);
    expect_move(NULL, 2);
    expect_move("n1", 1);
    expect_refusal("n4", ERROR_INVALID, "no member \"n4\"");
    w.tied[1].is_staged = true;
    expect_refusal("n2", ERROR_CONFLICT, B " is staged");
    w.n_tied = w.order.n_members = 1;
    expect_refusal(NULL, ERROR_CONFLICT, "There is no other member");
}

static void each_obstacle_is_named(void **state)
{
    static struct lease_finding finding = {
        .address = A, .severity = FINDING_UNFIT, .cause = "No way"};
    struct assignment_member *n2 = &w.members[1];

    (void)state;
    w.leases[1].body.omits_unfit = true;
    expect_refusal("n2", ERROR_CONFLICT, "n2 can't take " A ": It has more faults");
    w.leases[1].body.n_routes = 0;
    expect_refusal("n2", ERROR_CONFLICT, "no working interface");
    w.leases[1].unannounced = &w.route;
    w.leases[1].n_unannounced = w.leases[1].body.n_routes = 1;
    expect_refusal("n2", ERROR_CONFLICT, "No router learns");
    w.leases[1].body.findings = &finding;
    w.leases[1].unfit = &w.tied[0].address;
    w.leases[1].body.n_findings = w.leases[1].n_unfit = 1;
    expect_refusal("n2", ERROR_CONFLICT, "No way");
    refuse(1, 0);
    expect_refusal("n2", ERROR_CONFLICT, "Its service fails");
    n2->is_outdated = w.tied[0].has_additions = true;
    expect_refusal("n2", ERROR_CONFLICT, "too old");
    n2->standing = STANDING_KEEPING;
    expect_refusal("n2", ERROR_CONFLICT, "doesn't report");
    n2->standing = STANDING_LEAVING;
    expect_refusal("n2", ERROR_CONFLICT, "has stopped");
    n2->standing = STANDING_LOST;
    expect_refusal("n2", ERROR_CONFLICT, "It is down");
    n2->is_evacuated = true;
    expect_refusal("n2", ERROR_CONFLICT, "evacuated");
    refuse(2, 0);
    expect_refusal(NULL, ERROR_CONFLICT, "ends that. n3 can't take " A ": Its service fails");
}

static void a_tied_address_counts_unless_it_is_stranded(void **state)
{
    (void)state;
    w.n_tied = 2;
    refuse(2, 1);
    expect_refusal("n3", ERROR_CONFLICT, B ", which traffic.with ties");
    expect_move(NULL, 2);
    refuse(0, 1);
    refuse(1, 1);
    w.tied[1].assignment.is_stranded = true;
    expect_move("n3", 3);
    assert_true(w.tied[1].assignment.is_stranded && !w.tied[0].assignment.is_stranded);
}

static void a_move_that_traffic_prefer_would_undo_is_refused(void **state)
{
    static const int64_t ids[] = {1, 2};

    (void)state;
    w.order.preferred = (struct assignment_preferred){ids, 2};
    expect_move("n1", 1);
    expect_refusal("n2", ERROR_CONFLICT,
                   "would move it to n1. Change that key, or remove it with `UNSET`. For "
                   "maintenance, use `lbctl cluster evacuate n1`");
    w.members[0].standing = STANDING_KEEPING;
    expect_refusal(NULL, ERROR_CONFLICT, "would move it to n1");
    w.members[0].is_evacuated = true;
    expect_refusal("n3", ERROR_CONFLICT, "would move it to n2");
    expect_move(NULL, 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(it_goes_to_the_named_or_the_emptiest_member, set_up),
        cmocka_unit_test_setup(each_obstacle_is_named, set_up),
        cmocka_unit_test_setup(a_tied_address_counts_unless_it_is_stranded, set_up),
        cmocka_unit_test_setup(a_move_that_traffic_prefer_would_undo_is_refused, set_up),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
