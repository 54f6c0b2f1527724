/* Which member gets which role: tables of clusters. */
#include "test/lib/cmocka_all.h"
#include "test/unit/roles_cluster.h"

#include <stdio.h>
#include <string.h>

static const struct roles_config three = {.max_voters = 3, .max_standbys = 2};

static void format_roles(const struct roles_cluster *cluster, char *out, size_t size)
{
    size_t used = 0;

    assert_true(cluster->n_members < size);
    for (size_t i = 0; i < cluster->n_members; i++) {
        out[used++] = "VBS"[cluster->members[i].role];
    }
    out[used] = '\0';
}

static void format_change(const struct roles_change *change, char *out, size_t size)
{
    if (change->action == ROLES_NOTHING) {
        snprintf(out, size, "-");
    } else if (change->action == ROLES_TRANSFER) {
        snprintf(out, size, "n%llu leads", (unsigned long long)change->id);
    } else {
        snprintf(out, size, "n%llu=%c", (unsigned long long)change->id, "VBS"[change->role]);
    }
}

/* All changes until there is none, "n3=V n2=S"; "" if there is none. */
static void settle(struct roles_cluster *cluster, const struct roles_config *config, char *out,
                   size_t size)
{
    struct roles_change change;
    size_t used = 0;
    char text[32];

    out[0] = '\0';
    for (size_t n = 0;; n++) {
        change = roles_cluster_choose(cluster, config);
        if (change.action == ROLES_NOTHING) {
            return;
        }
        assert_non_null(change.reason);
        assert_true(n < 4 * cluster->n_members);
        format_change(&change, text, sizeof text);
        used += (size_t)snprintf(out + used, size - used, "%s%s", used == 0 ? "" : " ", text);
        assert_true(used < size);
        roles_cluster_apply(cluster, &change);
    }
}

struct example {
    const char *cluster;
    const char *changes;
    const char *roles; /* In the end. */
};

static void check_examples(const struct example *examples, size_t n_examples,
                           const struct roles_config *config)
{
    for (size_t i = 0; i < n_examples; i++) {
        struct roles_cluster cluster;
        char changes[256];
        char roles[ROLES_CLUSTER_MAX + 1];

        roles_cluster_parse(&cluster, examples[i].cluster);
        settle(&cluster, config, changes, sizeof changes);
        format_roles(&cluster, roles, sizeof roles);
        if (strcmp(changes, examples[i].changes) != 0 || strcmp(roles, examples[i].roles) != 0) {
            fail_msg("\"%s\": \"%s\" gives %s, not \"%s\" that gives %s", examples[i].cluster,
                     changes, roles, examples[i].changes, examples[i].roles);
        }
    }
}

#define CHECK(EXAMPLES, CONFIG)                                                                    \
    check_examples(EXAMPLES, sizeof(EXAMPLES) / sizeof((EXAMPLES)[0]), CONFIG)

static void members_that_join_one_by_one_get_roles(void **state)
{
    static const struct {
        unsigned max_voters;
        const char *roles[9]; /* With one member, with two, ... */
    } tables[] = {
        {1, {"V", "VB", "VBB", "VBBS", "VBBSS", "VBBSSS", "VBBSSSS", "VBBSSSSS", "VBBSSSSSS"}},
        {3, {"V", "VV", "VVV", "VVVB", "VVVBB", "VVVBBS", "VVVBBSS", "VVVBBSSS", "VVVBBSSSS"}},
        {5, {"V", "VV", "VVV", "VVVB", "VVVVV", "VVVVVB", "VVVVVBB", "VVVVVBBS", "VVVVVBBSS"}},
        {7, {"V", "VV", "VVV", "VVVB", "VVVVV", "VVVVVB", "VVVVVVV", "VVVVVVVB", "VVVVVVVBB"}},
        {9, {"V", "VV", "VVV", "VVVB", "VVVVV", "VVVVVB", "VVVVVVV", "VVVVVVVB", "VVVVVVVVV"}},
    };

    (void)state;
    for (size_t t = 0; t < sizeof tables / sizeof tables[0]; t++) {
        const struct roles_config config = {.max_voters = tables[t].max_voters, .max_standbys = 2};
        struct roles_cluster cluster;

        roles_cluster_parse(&cluster, "V");
        for (size_t n = 1; n <= 9; n++) {
            char changes[256];
            char roles[ROLES_CLUSTER_MAX + 1];

            settle(&cluster, &config, changes, sizeof changes);
            format_roles(&cluster, roles, sizeof roles);
            assert_string_equal(roles, tables[t].roles[n - 1]);
            roles_cluster_add(&cluster, "S");
        }
    }
}

static void voters_that_die_are_replaced(void **state)
{
    static const struct example examples[] = {
        /* Nobody to take over: they keep their votes. */
        {"V V-", "", "VV"},
        {"V V V-", "", "VVV"},
        {"V V V- S-", "", "VVVS"},
        /* The stand-by gets it first, then the dead one loses it. */
        {"V V V- B", "n4=V n3=S", "VVSV"},
        {"V V V- S", "n4=V n3=S", "VVSV"},
        {"V V V- S B", "n5=V n3=S n4=B", "VVSBV"},
        {"V V V- B B S", "n4=V n3=S n6=B", "VVSVBB"},
        /* It comes back, and stands by. */
        {"V V S V", "n3=B", "VVBV"},
        /* No majority: nothing could be committed. */
        {"V V- V- B", "", "VVVB"},
    };

    (void)state;
    CHECK(examples, &three);
}

static void two_voters_of_five_die(void **state)
{
    static const struct example examples[] = {
        {"V V V V- V-", "", "VVVVV"},
        {"V V V V- V- B", "n6=V n5=S", "VVVVSV"},
        {"V V V V- V- B B", "n6=V n5=S n7=V n4=S", "VVVSSVV"},
        {"V V V- V- V- B B", "", "VVVVVBB"},
    };
    const struct roles_config five = {.max_voters = 5, .max_standbys = 2};

    (void)state;
    CHECK(examples, &five);
}

static void surplus_votes_are_taken_away(void **state)
{
    static const struct example lowered[] = {
        /* The dead ones first; then who came last, to stand by; never the leader. */
        {"V V V V V", "n5=B n4=B", "VVVBB"},   {"V V- V V V", "n2=S n5=B", "VSVVB"},
        {"V V- V- V V", "n3=S n2=S", "VSSVV"}, {"V V V V", "n4=B", "VVVB"},
        {"V V V V-", "n4=S", "VVVS"},          {"V V- V V- V", "n4=S n2=S", "VSVSV"},
    };
    static const struct example to_one[] = {
        {"V V V", "n3=B n2=B", "VBB"},
        {"V V", "n2=B", "VB"},
    };
    static const struct example even[] = {
        /* Four votes survive no more than three, and the fifth member isn't there. */
        {"V V V V S-", "n4=B", "VVVBS"}, {"V V V V- S-", "n4=S", "VVVSS"},
        {"V V V S S-", "n4=B", "VVVBS"}, {"V V S-", "", "VVS"},
        {"V S S-", "n2=V", "VVS"},       {"V V V- S S-", "n4=V n3=S", "VVSVS"},
    };
    /* There is no place for another stand-by. */
    static const struct example without_standbys[] = {
        {"V V V", "n3=S n2=S", "VSS"},
    };
    const struct roles_config one = {.max_voters = 1, .max_standbys = 2};
    const struct roles_config one_alone = {.max_voters = 1, .max_standbys = 0};
    const struct roles_config five = {.max_voters = 5, .max_standbys = 2};

    (void)state;
    CHECK(without_standbys, &one_alone);
    CHECK(lowered, &three);
    CHECK(to_one, &one);
    CHECK(even, &five);
}

static void limits_that_are_even_or_zero_count_as_odd(void **state)
{
    static const unsigned pairs[][2] = {{0, 1}, {2, 1}, {4, 3}, {6, 5}};

    (void)state;
    for (size_t i = 0; i < sizeof pairs / sizeof pairs[0]; i++) {
        const struct roles_config config = {.max_voters = pairs[i][0], .max_standbys = 0};
        struct roles_cluster cluster;
        struct roles_health health;
        char changes[256];

        roles_cluster_parse(&cluster, "V S S S S S S");
        settle(&cluster, &config, changes, sizeof changes);
        roles_judge(cluster.members, cluster.n_members, &health);
        assert_int_equal(health.n_voters, pairs[i][1]);
    }
}

static void votes_are_spread_over_failure_domains(void **state)
{
    static const struct example examples[] = {
        {"V/a S/a S/b S/c", "n3=V n4=V n2=B", "VBVV"},
        /* A stand-by where there is no vote is better than one where there is. */
        {"V/a V/b V-/c B/a B/b B/c", "n6=V n3=S", "VVSBBV"},
        {"V/a V/b V-/c B/b S/c", "n5=V n3=S", "VVSBV"},
        /* All is well but for the domain without a vote. */
        {"V/a V/a V/a S/b", "n4=V n3=B", "VVBV"},
        {"V/a V/a V/b S/b S/c", "n5=V n2=B n4=B", "VBVBV"},
        /* Two domains: no change makes it better. */
        {"V/a V/a V/b B/b", "", "VVVB"},
        /* The leader keeps its vote. */
        {"V/a V/b V/b B/c", "n4=V n3=B", "VVBV"},
        {"V/a V/b B/c", "n3=V", "VVV"},
        /* Not while a voter is lost that can't be replaced. */
        {"V/a V/a V-/b", "", "VVV"},
    };

    (void)state;
    CHECK(examples, &three);
}

static void evacuated_members_have_no_role(void **state)
{
    static const struct example examples[] = {
        {"V V Ve B", "n4=V n3=S", "VVSV"},
        /* It comes back, and two voters would need each other until then. */
        {"V V Ve", "", "VVV"},
        {"V V Ve-", "", "VVV"},
        {"V V Ve V Ve-", "n5=S n3=S", "VVSVS"},
        {"V V Ve Ve-", "n4=S", "VVVS"},
        {"V V V Be", "n4=S", "VVVS"},
        {"V V V Se", "", "VVVS"},
        {"V V V B- Be B", "n5=S", "VVVBSB"},
        /* As a spare it would seem to have recovered, and be tried again and again. */
        {"V V V- Bes", "", "VVVB"},
    };

    (void)state;
    CHECK(examples, &three);
}

static void evacuated_members_vote_if_no_other_can(void **state)
{
    static const struct example of_three[] = {
        /* One voter would confirm changes on one disk. */
        {"V V- Ve", "", "VVV"},
        {"V Vf Ve", "", "VVV"},
        {"V Vs Ve", "", "VVV"},
        {"Ve V- V", "n3 leads", "VVV"},
        /* Unless an evacuation finds the dead one. That one first: else the majority would be lost. */
        {"V V- Vea", "n2=S n3=B", "VSB"},
        {"V V Vea", "", "VVV"},
        /* It gets its vote back. */
        {"V V Se", "n3=V", "VVV"},
        {"V S Be", "n2=V n3=V", "VVV"},
        {"V V Se-", "", "VVS"},
        {"V V Se?", "", "VVS"},
        /* It is better than a dead voter, until that one returns. */
        {"V V V- Ve", "n3=S", "VVSV"},
        {"V V V- Se", "n4=V n3=S", "VVSV"},
        {"V V- Ve B", "n4=V n2=S", "VSVV"},
        {"V V- Ve Se", "n4=V n2=S", "VSVV"},
        {"V V S Ve", "n3=V n4=S", "VVVS"},
        /* The dead one is removed: a pair is left. */
        {"V Vl- Ve", "n2=S n3=B", "VSB"},
        /* Writes don't begin to depend on members that may be stopped. */
        {"V S- Be", "", "VSB"},
        {"V S- Be Be", "", "VSBB"},
    };
    static const struct example of_five[] = {
        {"V V V V Ve", "", "VVVVV"},
        {"V V V V Ve-", "", "VVVVV"},
        {"V V V V- Ve", "", "VVVVV"},
        {"V V V B Se", "n4=V n5=V", "VVVVV"},
        /* Four voters survive no more than three. */
        {"V V V Se", "", "VVVS"},
        /* With both stopped, five voters would survive no failure. */
        {"V V V Ve Ve", "n5=S n4=S", "VVVSS"},
        /* The majority of five would need the evacuated one. */
        {"V V V- V- Ve", "n4=S n3=S", "VVSSV"},
    };
    const struct roles_config five = {.max_voters = 5, .max_standbys = 2};

    (void)state;
    CHECK(of_three, &three);
    CHECK(of_five, &five);
}

/* In each cluster of 3 to 5 with one evacuated member, any members die one after the other. */
static void no_deaths_leave_one_voter_beside_an_evacuated_member(void **state)
{
    (void)state;
    for (unsigned n = 3; n <= 5; n++) {
        for (unsigned i = 0; i < 2 * n * n * n * n; i++) {
            const struct roles_config config = {.max_voters = i % 2 == 0 ? 3 : 5,
                                                .max_standbys = 2};
            struct roles_cluster cluster;
            struct roles_health health;
            unsigned digits = i / 2;
            char changes[256];

            roles_cluster_parse(&cluster, "V");
            while (cluster.n_members < n) {
                roles_cluster_add(&cluster, "S");
            }
            settle(&cluster, &config, changes, sizeof changes);
            for (unsigned step = 0; step < 4; step++, digits /= n) {
                struct roles_member *member = &cluster.members[digits % n];

                member->evacuated |= step == 0;
                member->online &= step == 0 || member->id == cluster.leader_id;
                settle(&cluster, &config, changes, sizeof changes);
                roles_judge(cluster.members, cluster.n_members, &health);
                assert_true(health.n_voters >= 3);
            }
        }
    }
}

static void evacuated_members_keep_the_only_other_copy(void **state)
{
    static const struct example examples[] = {
        {"V Ve", "n2=B", "VB"},
        {"V Ve Ve", "n3=B n2=B", "VBB"},
        /* It is stopped, and gets the entries as soon as it returns. */
        {"V Be-", "", "VB"},
        /* An earlier release has made it a spare. */
        {"V Se", "n2=B", "VB"},
        {"V Se-", "", "VS"},
        {"V Bef", "n2=S", "VS"},
        {"V Bel", "n2=S", "VS"},
        /* Another member stores changes again. */
        {"V S Be-", "n2=V n3=S", "VVS"},
    };
    const struct roles_config without_standbys = {.max_voters = 3, .max_standbys = 0};

    (void)state;
    CHECK(examples, &three);
    CHECK(examples, &without_standbys);
}

static void members_that_leave_have_no_role(void **state)
{
    static const struct example examples[] = {
        {"V V Vl B", "n4=V n3=S", "VVSV"},
        {"V V Vl", "n3=S", "VVS"},
        {"V V Vl-", "n3=S", "VVS"},
        {"V V V Bl", "n4=S", "VVVS"},
        {"V Vl", "n2=S", "VS"},
        {"V V- Vl", "n2=S n3=S", "VSS"},
        {"Vl V V", "n2 leads n1=S", "SVV"},
    };

    (void)state;
    CHECK(examples, &three);
}

/* Whoever didn't answer may be dead: the new voters need a majority without it. */
static void no_change_counts_on_silent_members(void **state)
{
    static const struct example examples[] = {
        /* Two voters would be left, and one of them is silent. */
        {"V V? Vl", "", "VVV"},
        {"V V? Vc", "", "VVV"},
        {"Vl V? V", "n3 leads", "VVV"},
        {"V V? Vl S", "n4=V n3=S", "VVSV"},
        /* No majority answers. */
        {"V V? Vl?", "", "VVV"},
        {"V V? V-", "", "VVV"},
        {"V V? V- S", "", "VVVS"},
        /* The silent one isn't given a vote, nor leadership, and loses a surplus one. */
        {"V V V- S?", "", "VVVS"},
        {"V V V- S? S", "n5=V n3=S", "VVSSV"},
        {"V V S?", "", "VVS"},
        {"V V? V V", "n2=B", "VBVV"},
        {"Ve V? V", "n3 leads", "VVV"},
        {"Ve V?", "", "VV"},
    };
    static const struct example to_one[] = {
        {"V V? V", "n2=B n3=B", "VBB"},
        {"V V? V?", "", "VVV"},
        {"V V?", "", "VV"},
    };
    const struct roles_config one = {.max_voters = 1, .max_standbys = 2};

    (void)state;
    CHECK(examples, &three);
    CHECK(to_one, &one);
}

static void members_with_a_full_disk_give_their_votes_away(void **state)
{
    static const struct example examples[] = {
        {"V V Vf", "", "VVV"},
        {"V V Vf B", "n4=V n3=S", "VVSV"},
        {"V V Sf", "", "VVS"},
        {"V V V Bf S", "n5=B", "VVVBB"},
        {"Vf V V", "n2 leads", "VVV"},
        {"Vf V V B", "n2 leads n4=V n1=S", "SVVV"},
        {"Vf V- V", "", "VVV"},
        {"Vf", "", "V"},
        {"V Vf", "", "VV"},
    };

    (void)state;
    CHECK(examples, &three);
}

static void a_member_is_spared_if_the_others_can_go_on(void **state)
{
    static const struct {
        const char *cluster;
        unsigned max_voters;
        uint64_t id;
        bool spared;
    } examples[] = {
        {"V V Ve", 3, 3, true},
        {"V V? Ve", 3, 3, false},
        {"V V- Vea", 3, 3, true}, /* The first one leads and votes alone then. */
        {"V V- Ve B", 3, 3, true},
        {"V V? Vl", 3, 3, false},
        {"V V Vl S?", 3, 3, false}, /* The fourth one is to get the vote, and doesn't answer. */
        {"V V Vl", 3, 3, true},
        {"V V Vl-", 3, 3, true},
        {"V V? Vl-", 3, 3, false},
        {"V V? Ve S", 3, 3, true},
        {"V V? Ve S?", 3, 3, false},
        {"V V- Vl S", 3, 3, true},
        {"Ve V V", 3, 1, true},
        {"Ve V V?", 3, 1, false},
        {"Ve V", 3, 1, true},
        {"Ve V?", 3, 1, false},
        {"V Ve", 3, 2, true},
        {"V Ve?", 3, 2, false}, /* Without an answer from it there is no majority now. */
        {"Ve", 3, 1, false},
        {"V Ve Ve", 3, 3, true},
        {"V? Ve Ve", 3, 3, true}, /* It leads, and asks. */
        {"Ve Ve V", 3, 1, true},
        {"Ve Ve Ve", 3, 1, false},
        {"V V V V Ve", 5, 5, true},
        {"V V? V V Ve", 5, 5, true},
        {"V V? V? V Ve", 5, 5, false},
        {"V V- V- V Ve", 5, 5, true},
        {"V V V Vf Ve", 5, 5, true},
        {"V V? V Vf Ve", 5, 5, false}, /* Until the silent one is offline. */
        {"V V- V Vf Ve", 5, 5, true},
        {"V V V Se-", 3, 4, true},
        /* What is left isn't to serve. */
        {"Ve Vl", 3, 2, false},
        {"Vc Sl", 3, 2, false},
        {"Vf Bl", 3, 2, false},
    };

    (void)state;
    for (size_t i = 0; i < sizeof examples / sizeof examples[0]; i++) {
        const struct roles_config config = {.max_voters = examples[i].max_voters,
                                            .max_standbys = 2};
        struct roles_cluster cluster;

        roles_cluster_parse(&cluster, examples[i].cluster);
        if (roles_allow_absence(cluster.members, cluster.n_members, 1, &config, examples[i].id) !=
            examples[i].spared) {
            fail_msg("\"%s\": n%llu is%s spared", examples[i].cluster,
                     (unsigned long long)examples[i].id, examples[i].spared ? "n't" : "");
        }
    }
}

static void changes_of_votes_need_answers(void **state)
{
    static const struct {
        const char *cluster;
        bool needed;
    } examples[] = {
        {"V V V", false},     {"V V V S", false},    {"V V V Be", false}, {"V V S", true},
        {"V V V V", true},    {"V V Vl", true},      {"Ve V V", true},    {"V V V- B", true},
        {"V V V- B-", false}, {"V V V B- S", false},
    };

    (void)state;
    for (size_t i = 0; i < sizeof examples / sizeof examples[0]; i++) {
        struct roles_cluster cluster;
        struct roles_change change;

        roles_cluster_parse(&cluster, examples[i].cluster);
        change = roles_cluster_choose(&cluster, &three);
        assert_int_equal(roles_need_answers(&change, cluster.members, cluster.n_members),
                         examples[i].needed);
    }
}

static void clients_have_no_role(void **state)
{
    static const struct example examples[] = {
        {"V V Sc", "", "VVS"},     {"V V V Bc", "n4=S", "VVVS"}, {"V V Vc S", "n4=V n3=S", "VVSV"},
        {"V V Vc", "n3=S", "VVS"}, {"V V V- Sc", "", "VVVS"},
    };

    (void)state;
    CHECK(examples, &three);
}

static void leader_that_is_evacuated_hands_over_first(void **state)
{
    static const struct example examples[] = {
        {"Ve V V B", "n2 leads n4=V n1=S", "SVVV"},
        {"Ve V- V B", "n3 leads n4=V n2=S", "VSVV"},
        {"Ve V V", "n2 leads", "VVV"},
        {"Ve V", "n2 leads n1=B", "BV"},
        {"Vc V V", "n2 leads n1=S", "SVV"},
        /* To nobody yet. */
        {"Ve S", "n2=V n2 leads n1=B", "BV"},
        {"Ve", "", "V"},
        {"Ve Se", "n2=B", "VB"},
    };

    (void)state;
    CHECK(examples, &three);
}

static void standbys_are_filled_and_replaced(void **state)
{
    static const struct example two[] = {
        {"V V V B- S", "n5=B", "VVVBB"},
        {"V V V B- B S", "n6=B n4=S", "VVVSBB"},
        {"V V V B- B", "", "VVVBB"},
        {"V V V B B B", "n6=S", "VVVBBS"},
        {"V V V B B- B", "n5=S", "VVVBSB"},
        {"V/a V/a V/a B/b S/b S/c", "n4=V n3=B n6=V n2=B", "VBBVSV"},
    };
    static const struct example none[] = {
        {"V V V B B", "n5=S n4=S", "VVVSS"},
        {"V V V S", "", "VVVS"},
    };
    const struct roles_config without = {.max_voters = 3, .max_standbys = 0};

    (void)state;
    CHECK(two, &three);
    CHECK(none, &without);
}

static void nothing_changes_when_nothing_is_wrong(void **state)
{
    static const char *const clusters[] = {
        "V",           "V V",       "V V V",       "V V V B",    "V V V B B",
        "V V V B B S", "V V- V B-", "V/a V/b V/a", "V V V B B-", "V/a V/b V/c B/a B/b S/c"};

    (void)state;
    for (size_t i = 0; i < sizeof clusters / sizeof clusters[0]; i++) {
        struct roles_cluster cluster;
        struct roles_change change;

        roles_cluster_parse(&cluster, clusters[i]);
        change = roles_cluster_choose(&cluster, &three);
        assert_int_equal(change.action, ROLES_NOTHING);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(members_that_join_one_by_one_get_roles),
        cmocka_unit_test(voters_that_die_are_replaced),
        cmocka_unit_test(two_voters_of_five_die),
        cmocka_unit_test(surplus_votes_are_taken_away),
        cmocka_unit_test(limits_that_are_even_or_zero_count_as_odd),
        cmocka_unit_test(votes_are_spread_over_failure_domains),
        cmocka_unit_test(evacuated_members_have_no_role),
        cmocka_unit_test(evacuated_members_vote_if_no_other_can),
        cmocka_unit_test(no_deaths_leave_one_voter_beside_an_evacuated_member),
        cmocka_unit_test(evacuated_members_keep_the_only_other_copy),
        cmocka_unit_test(members_that_leave_have_no_role),
        cmocka_unit_test(clients_have_no_role),
        cmocka_unit_test(no_change_counts_on_silent_members),
        cmocka_unit_test(members_with_a_full_disk_give_their_votes_away),
        cmocka_unit_test(a_member_is_spared_if_the_others_can_go_on),
        cmocka_unit_test(changes_of_votes_need_answers),
        cmocka_unit_test(leader_that_is_evacuated_hands_over_first),
        cmocka_unit_test(standbys_are_filled_and_replaced),
        cmocka_unit_test(nothing_changes_when_nothing_is_wrong),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
