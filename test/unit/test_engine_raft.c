/* The corrections of Raft's rules: elections, changes of membership, and logs that differ. */
#include "test/lib/cmocka_all.h"
#include "test/unit/raft_rig.h"

#define DIVERGED "contradicts the leader's"

static void new_leader_commits_an_entry_before_any_change(void)
{
    rig_start("123");
    rig_elect();
    assert_int_equal(rig_add(5), RAFT_CANTCHANGE);
    assert_int_equal(rig_remove(3), RAFT_CANTCHANGE);
    assert_int_equal(rig_assign(3, RAFT_STANDBY), RAFT_CANTCHANGE);
    assert_int_equal(rig_assign(4, RAFT_VOTER), RAFT_CANTCHANGE);
    assert_int_equal(raft_last_index(rig.raft), 2);
    rig_respond(2, 0, 2);
    assert_int_equal(rig_remove(3), 0);
    assert_string_equal(rig_voters(), "12");
}

static void leader_elected_on_full_disks_commits_old_entries(void)
{
    rig_start("123");
    RIG_APPEND(.term = 2, .previous = 1, .previous_term = 1, .commit = 1, .entries = {{2, NULL}});
    rig.others_are_full = true;
    rig_elect();
    rig_respond(2, 0, 3);
    assert_int_equal(rig.raft->last_applied, 3);
}

static void idle_leader_elected_on_full_disks_changes_members_later(void)
{
    rig_start("123");
    rig.others_are_full = true;
    rig_elect();
    rig.others_are_full = false;
    rig_respond(2, 0, 1);
    rig_tick(1);
    rig_respond(2, 0, 2);
    assert_int_equal(rig.raft->commit_index, 2);
    assert_int_equal(rig_remove(3), 0);
}

/* Linearizable reads rely on this, without asking the engine. */
static void daemon_knows_the_leader_before_a_message_leaves(void)
{
    rig_start("123");
    rig_use_pre_votes();
    RIG_APPEND(.term = 2, .previous = 1, .previous_term = 1, .commit = 1);
    assert_int_equal(rig.sent[2].n_successes, 1);
    assert_int_equal(rig.sent[2].named_leader, 2);
    rig_report_gone(2);
    assert_int_equal(rig.sent[3].n_vote_requests, 1);
    assert_int_equal(rig.sent[3].named_leader, 0);
}

static void stand_by_names_no_leader(void)
{
    rig_start("234");
    RIG_APPEND(.term = 2, .previous = 1, .previous_term = 1, .commit = 1);
    assert_int_equal(rig.sent[2].n_successes, 1);
    assert_int_equal(rig.sent[2].named_leader, 0);
}

static void sole_voter_begins_a_term_at_each_start(void)
{
    rig_start("1");
    assert_int_equal(rig.raft->current_term, 2);
    rig_stop();
    rig_start(NULL);
    assert_int_equal(rig.raft->current_term, 3);
    rig_tick(1);
    assert_int_equal(rig_remove(4), 0);
}

static void refused_pre_vote_names_the_higher_term(void)
{
    rig_start("123");
    rig_request_vote(2, 9, 1, 1);
    rig.asks_pre_votes = true;
    rig_request_vote(3, 3, 5, 2);
    assert_false(rig.sent[3].vote_granted);
    assert_int_equal(rig.sent[3].vote_term, 9);
}

static void leader_returns_during_its_transfer_to_another(void)
{
    rig_start("123");
    rig_elect();
    assert_int_equal(rig_transfer(3), 0);
    RIG_APPEND(.term = 3, .previous = 2, .previous_term = 2);
    rig_hand_over();
    rig_respond(2, 0, 3);
    assert_int_equal(rig.raft->commit_index, 3);
}

static void target_of_a_transfer_gets_no_second_vote(void)
{
    rig_start("123");
    rig_elect();
    assert_int_equal(rig_transfer(3), 0);
    rig.disrupts_leader = true;
    rig_request_vote(2, 3, 2, 2);
    assert_true(rig.sent[2].vote_granted);
    rig_request_vote(3, 3, 2, 2);
    assert_int_equal(rig.sent[3].vote_term, 3);
    assert_false(rig.sent[3].vote_granted);
}

static void member_that_missed_its_promotion_votes(void)
{
    rig_start("2");
    RIG_APPEND(.term = 2, .previous = 1, .previous_term = 1, .commit = 2, .entries = {{2, NULL}});
    rig_request_vote(3, 3, 1, 1);
    assert_false(rig.sent[3].vote_granted);
    rig_request_vote(2, 3, 3, 2);
    assert_true(rig.sent[2].vote_granted);
    assert_string_equal(rig_voters(), "2");
}

/* Member 3 was cut off during an election, and still takes itself and the node for voters. */
static void outdated_candidate_doesnt_raise_the_term_of_a_stand_by(void)
{
    rig_start("123");
    RIG_APPEND(.term = 2, .previous = 1, .previous_term = 1, .commit = 4,
               .entries = {{2, "12"}, {2, "124"}, {2, "24"}});
    rig_request_vote(3, 9, 1, 1);
    assert_false(rig.sent[3].vote_granted);
    assert_int_equal(rig.raft->current_term, 2);
}

/* dqlite doesn't know the free space of other members. */
static void promotion_on_full_disks_is_answered(void)
{
    rig_start("123");
    rig_elect();
    rig_respond(2, 0, 2);
    assert_int_equal(rig_assign(4, RAFT_VOTER), 0);
    rig.others_are_full = true;
    rig_respond(2, 0, 2);
    rig_respond(3, 0, 2);
    rig_respond(4, 0, 2);
#if defined(LBSTATE_ENGINE_COWSQL)
    assert_int_equal(rig.assign_status, RAFT_NOSPACE);
    rig.assign_status = 0;
    assert_int_equal(rig_assign(4, RAFT_VOTER), RAFT_NOSPACE);
    assert_int_equal(rig.assign_status, 0);
    rig.others_are_full = false;
    rig_respond(2, 0, 2);
    rig_respond(4, 0, 2);
    assert_int_equal(rig_assign(4, RAFT_VOTER), 0);
#endif
    assert_string_equal(rig_voters(), "1234");
}

static void replaced_configuration_gives_way_to_the_applied_one(void)
{
    rig_start("123");
    RIG_APPEND(.term = 2, .previous = 1, .previous_term = 1, .commit = 1, .entries = {{2, "1234"}});
    RIG_APPEND(.term = 2, .previous = 2, .previous_term = 2, .commit = 2, .entries = {{2, "124"}});
    RIG_APPEND(.term = 3, .previous = 2, .previous_term = 2, .commit = 2, .entries = {{3, NULL}});
    assert_string_equal(rig_voters(), "1234");
}

/* A leader that was restarted may not know that the first one is committed. */
static void replaced_configuration_gives_way_to_one_not_yet_applied(void)
{
    rig_start("123");
    RIG_APPEND(.term = 3, .previous = 1, .previous_term = 1, .commit = 1,
               .entries = {{2, NULL}, {2, "1234"}, {2, "124"}});
    RIG_APPEND(.term = 4, .previous = 3, .previous_term = 2, .commit = 1, .entries = {{4, NULL}});
    assert_string_equal(rig_voters(), "1234");
    RIG_APPEND(.term = 4, .previous = 4, .previous_term = 4, .commit = 4);
    assert_int_equal(rig.raft->configuration_committed_index, 3);
    assert_int_equal(rig.raft->configuration_uncommitted_index, 0);
}

static void snapshot_between_two_configurations_has_the_first(void)
{
    rig_start("123");
    rig_take_snapshots();
    RIG_APPEND(.term = 2, .previous = 1, .previous_term = 1, .commit = 2,
               .entries = {{2, "1234"}, {2, "124"}});
    rig_tick(1);
    rig_stop();
    rig_start(NULL);
    assert_int_equal(rig.raft->last_applied, 2);
#if defined(LBSTATE_ENGINE_COWSQL)
    assert_int_equal(rig.raft->configuration_last_snapshot_index, 2);
#else
    assert_int_equal(rig.raft->configuration_last_snapshot.servers[3].role, RAFT_VOTER);
#endif
}

static void commit_index_never_falls(void)
{
    rig_start("123");
    RIG_APPEND(.term = 2, .previous = 1, .previous_term = 1, .commit = 3,
               .entries = {{2, NULL}, {2, NULL}});
    RIG_APPEND(.term = 2, .previous = 2, .previous_term = 2, .commit = 9);
    assert_int_equal(rig.raft->commit_index, 3);
}

static void entries_of_a_former_leader_arent_committed_or_acknowledged(void)
{
    rig_start("123");
    RIG_APPEND(.term = 2, .previous = 1, .previous_term = 1, .commit = 1,
               .entries = {{2, NULL}, {2, NULL}});
    RIG_APPEND(.term = 3, .previous = 2, .previous_term = 2, .commit = 9);
    assert_int_equal(rig.raft->commit_index, 2);
    assert_int_equal(rig.sent[2].acknowledged, 2);
    assert_int_equal(rig.raft->last_stored, 3);
}

/* The node has stored the entries 2 and 3 of term 2, and knows of no commit. VOTERS is that of entry
 * 2. The next flush doesn't end before finish_flush(). */
static void pause_after_two_entries(const char *voters)
{
    rig_start("123");
    RIG_APPEND(.term = 2, .previous = 1, .previous_term = 1, .commit = 1,
               .entries = {{2, voters}, {2, NULL}});
    rig.is_paused = true;
}

static void finish_flush(void)
{
    rig.is_paused = false;
    rig_tick(0);
}

static void committed_entries_are_applied_during_a_flush(void)
{
    pause_after_two_entries(NULL);
    RIG_APPEND(.term = 2, .previous = 3, .previous_term = 2, .commit = 2, .entries = {{2, NULL}});
    assert_int_equal(rig.raft->last_applied, 2);
    assert_int_equal(rig.sent[2].acknowledged, 3);
    finish_flush();
    assert_int_equal(rig.raft->last_applied, 2);
    assert_int_equal(rig.sent[2].acknowledged, 4);
}

static void rejected_entries_commit_nothing(void)
{
    pause_after_two_entries(NULL);
    RIG_APPEND(.term = 3, .previous = 3, .previous_term = 3, .commit = 3, .entries = {{3, NULL}});
    assert_int_equal(rig.raft->commit_index, 1);
    finish_flush();
}

static void entries_with_an_older_commit_index_dont_lower_it(void)
{
    pause_after_two_entries(NULL);
    RIG_APPEND(.term = 2, .previous = 3, .previous_term = 2, .commit = 3);
    RIG_APPEND(.term = 3, .previous = 3, .previous_term = 2, .commit = 2, .entries = {{3, NULL}});
    assert_int_equal(rig.raft->commit_index, 3);
    finish_flush();
}

static void configuration_is_committed_while_the_next_is_flushed(void)
{
    pause_after_two_entries("1234");
    RIG_APPEND(.term = 2, .previous = 3, .previous_term = 2, .commit = 3, .entries = {{2, "124"}});
    assert_int_equal(rig.raft->configuration_committed_index, 2);
    finish_flush();
    assert_string_equal(rig_voters(), "124");
    assert_int_equal(rig.raft->configuration_uncommitted_index, 4);
    RIG_APPEND(.term = 3, .previous = 3, .previous_term = 2, .commit = 3, .entries = {{3, NULL}});
    assert_string_equal(rig_voters(), "1234");
}

#if !defined(LBSTATE_ENGINE_COWSQL)

static void configuration_isnt_applied_before_it_is_stored(void)
{
    pause_after_two_entries(NULL);
    RIG_APPEND(.term = 2, .previous = 3, .previous_term = 2, .commit = 1, .entries = {{2, "1234"}});
    RIG_APPEND(.term = 2, .previous = 4, .previous_term = 2, .commit = 4, .entries = {{2, NULL}});
    assert_int_equal(rig.raft->last_applied, 1);
    finish_flush();
    assert_string_equal(rig_voters(), "1234");
    assert_int_equal(rig.raft->configuration_committed_index, 4);
    assert_int_equal(rig.raft->configuration_uncommitted_index, 0);
}

/* The disk then has a truncation, a write and a snapshot to do. */
static void snapshot_begins_while_entries_are_replaced(void)
{
    pause_after_two_entries(NULL);
    rig_take_snapshots();
    RIG_APPEND(.term = 3, .previous = 2, .previous_term = 2, .commit = 9, .entries = {{3, NULL}});
    assert_int_equal(rig.raft->last_applied, 2);
    finish_flush();
    assert_int_equal(rig.raft->last_applied, 3);
    assert_int_equal(rig.sent[2].acknowledged, 3);
    rig_stop();
    rig_start(NULL);
    assert_int_equal(logSnapshotIndex(rig.raft->log), 2);
    assert_int_equal(rig.raft->last_stored, 3);
    assert_int_equal(engine_term_of(rig.raft, 3), 3);
}

static void entries_are_applied_during_a_flush_and_a_snapshot(void)
{
    pause_after_two_entries(NULL);
    rig_take_snapshots();
    RIG_APPEND(.term = 2, .previous = 3, .previous_term = 2, .commit = 2);
    RIG_APPEND(.term = 2, .previous = 3, .previous_term = 2, .commit = 3, .entries = {{2, NULL}});
    assert_int_equal(rig.raft->last_applied, 3);
    finish_flush();
    rig_stop();
    rig_start(NULL);
    assert_int_equal(logSnapshotIndex(rig.raft->log), 2);
    assert_int_equal(rig.raft->last_stored, 4);
}

static void nothing_is_applied_while_the_leaders_snapshot_is_stored(void)
{
    pause_after_two_entries(NULL);
    rig_install_snapshot(2, 20);
    RIG_APPEND(.term = 2, .previous = 20, .previous_term = 2, .commit = 21, .entries = {{2, NULL}});
    assert_int_equal(rig.raft->commit_index, 1);
    finish_flush();
    assert_int_equal(rig.raft->last_applied, 20);
}

#endif

static void demoted_member_elects_the_voter_that_lost_the_entry(void)
{
    rig_start("12");
    RIG_APPEND(.term = 2, .previous = 1, .previous_term = 1, .entries = {{2, NULL}, {2, "2"}});
    rig_request_vote(3, 3, 2, 2);
    assert_false(rig.sent[3].vote_granted);
    rig_request_vote(2, 3, 2, 2);
    assert_true(rig.sent[2].vote_granted);
}

static void messages_of_an_earlier_term_arent_acknowledged(void)
{
    rig_start("123");
    rig_request_vote(2, 3, 1, 1);
    RIG_APPEND(.term = 2, .entries = {{1, "123"}});
    rig_install_snapshot(2, 20);
    assert_int_equal(rig.sent[2].n_successes, 0);
}

static void leader_continues_after_a_newer_snapshot(void)
{
    rig_start("123");
    rig_install_snapshot(2, 20);
    RIG_APPEND(.term = 2, .previous = 10, .previous_term = 2, .entries = {{2, NULL}});
    assert_int_equal(rig.sent[2].acknowledged, 20);
    assert_int_equal(rig.sent[2].n_successes, 2);
}

static void first_entries_arent_appended_behind_a_snapshot(void)
{
    rig_start("123");
    rig_install_snapshot(2, 20);
    RIG_APPEND(.term = 2, .entries = {{1, "123"}, {2, NULL}});
    assert_int_equal(raft_last_index(rig.raft), 20);
    assert_int_equal(rig.sent[2].acknowledged, 20);
    assert_int_equal(rig.sent[2].n_successes, 2);
}

/* Elects the node. Its entry 2 is committed when member 3 has stored it. No heartbeat is due. */
static void commit_first_entry(void)
{
    rig_elect();
    rig_respond(2, 0, 1);
    rig_delay_heartbeats();
    rig_respond(3, 0, 2);
    assert_int_equal(rig.raft->commit_index, 2);
}

static void commit_waits_for_a_heartbeat(void)
{
    rig_start("123");
    commit_first_entry();
    assert_int_equal(rig.sent[3].commit, 1);
}

static void commit_is_announced_to_each_member_that_has_the_entry(void)
{
    rig_start("123");
    rig_announce_commits();
    commit_first_entry();
    assert_int_equal(rig.sent[3].commit, 2);
    assert_int_equal(rig.sent[3].applied, 2); /* No member is ahead of the leader's replica. */
    rig.sent[2].commit = 0;
    rig.sent[3].commit = 0;
    rig_respond(3, 0, 2);
    rig_respond(2, 0, 2);
    assert_int_equal(rig.sent[2].commit, 2);
    assert_int_equal(rig.sent[3].commit, 0);
}

static void restored_member_gets_entries_again(void)
{
    rig_start("123");
    RIG_APPEND(.term = 2, .previous = 1, .previous_term = 1, .commit = 1,
               .entries = {{2, NULL}, {2, NULL}});
    rig_elect();
    rig_respond(3, 0, 4);
    rig_respond(3, 4, 1);
    assert_int_equal(progressMatchIndex(rig.raft, 2), 0);
    rig_respond(3, 4, 1);
    assert_int_equal(rig.sent[3].previous, 1);
    rig_respond(3, 0, 4);
    assert_int_equal(progressMatchIndex(rig.raft, 2), 4);
}

/* Member 3 doesn't answer the new leader, which has the entries up to 4. */
static void lead_without_member_3(void)
{
    rig_start("123");
    RIG_APPEND(.term = 2, .previous = 1, .previous_term = 1, .commit = 1,
               .entries = {{2, NULL}, {2, NULL}});
    rig_elect();
    rig_respond(2, 0, 4);
    rig_tick(2);
}

static void failed_probe_is_repeated_from_the_same_entry(void)
{
    raft_index previous;

    lead_without_member_3();
    previous = rig.sent[3].previous;
    assert_true(previous >= 3);
    rig.sends_fail = true;
    rig_tick(2);
    rig.sends_fail = false;
    rig_tick(2);
    assert_int_equal(rig.sent[3].previous, previous);
}

#if !defined(LBSTATE_ENGINE_COWSQL)
static void probe_has_one_entry(void)
{
    lead_without_member_3();
    rig_respond(3, rig.sent[3].previous, 1);
    assert_int_equal(rig.sent[3].previous, 1);
    assert_int_equal(rig.sent[3].n_entries, 1);
    rig_respond(3, 0, 2);
    assert_int_equal(rig.sent[3].previous, 2);
    assert_int_equal(rig.sent[3].n_entries, 2);
}
#endif

/* dqlite's recovery appends its configuration with term 1. */
static void entries_up_to_a_recovery_arrive_twice(void)
{
    rig_start("123");
    for (unsigned i = 0; i < 2; i++) {
        RIG_APPEND(.term = 5, .previous = 1, .previous_term = 1, .commit = 9,
                   .entries = {{5, NULL}, {1, "2"}});
    }
    assert_int_equal(rig.sent[2].acknowledged, 3);
    assert_int_equal(rig.sent[2].n_successes, 2);
}

static void leader_replaces_a_committed_entry(void)
{
    rig_start("123");
    RIG_APPEND(.term = 2, .previous = 1, .previous_term = 1, .commit = 3,
               .entries = {{2, NULL}, {2, NULL}});
    RIG_APPEND(.term = 3, .previous = 2, .previous_term = 2, .commit = 2, .entries = {{3, NULL}});
}

static void leader_has_an_older_entry_for_a_committed_one(void)
{
    rig_start("123");
    RIG_APPEND(.term = 3, .previous = 1, .previous_term = 1, .commit = 2, .entries = {{3, NULL}});
    RIG_APPEND(.term = 4, .previous = 2, .previous_term = 2, .commit = 2);
}

static void leader_contradicts_the_snapshot(void)
{
    rig_start("123");
    rig_install_snapshot(2, 20);
    RIG_APPEND(.term = 3, .previous = 5, .previous_term = 3, .commit = 5);
}

static void term_has_a_second_leader(void)
{
    rig_start("123");
    rig_elect();
    RIG_APPEND(.term = 2, .previous = 1, .previous_term = 1, .commit = 1);
}

/* -- Failover ------------------------------------------------------------------- */

#define HEARTBEAT() RIG_APPEND(.term = 2, .previous = 1, .previous_term = 1, .commit = 1)

static void follow_member_2(const char *voters)
{
    rig_start(voters);
    rig_use_pre_votes();
    HEARTBEAT();
    rig.asks_pre_votes = true;
}

static void voter_stands_at_once_when_its_leader_is_gone(void)
{
    follow_member_2("123");
    rig_report_gone(3);
    assert_int_equal(rig.sent[3].n_vote_requests, 0);
    rig_report_gone(2);
    assert_int_equal(rig.sent[3].n_vote_requests, 1);
    rig_answer_pre_vote(3, false);
    rig_tick(1);
    assert_int_equal(rig.sent[3].n_vote_requests, 2);
    assert_int_equal(rig.raft->current_term, 2);
    rig_answer_pre_vote(3, true);
    assert_int_equal(rig.raft->current_term, 3);
    rig_tick(RIG_ELECTION_MS - 1); /* The vote itself isn't hurried. */
    assert_int_equal(rig.sent[3].n_vote_requests, 3);
}

static void stand_by_doesnt_stand_when_its_leader_is_gone(void)
{
    follow_member_2("23");
    rig_report_gone(2);
    rig_tick(3 * RIG_ELECTION_MS);
    assert_int_equal(rig.sent[3].n_vote_requests, 0);
}

static void last_messages_of_a_dead_leader_dont_end_the_failover(void)
{
    follow_member_2("123");
    rig_request_vote(3, 3, 2, 2);
    assert_false(rig.sent[3].vote_granted);
    rig_report_gone(2);
    HEARTBEAT();
    rig_request_vote(3, 3, 2, 2);
    assert_true(rig.sent[3].vote_granted);
    rig_tick(RIG_ELECTION_MS / 10); /* Member 3 has its turn. */
    assert_int_equal(rig.sent[3].n_vote_requests, 0);
    rig_tick(RIG_ELECTION_MS / 10);
    assert_int_equal(rig.sent[3].n_vote_requests, 1);
}

static void wrong_report_raises_no_term(void)
{
    follow_member_2("123");
    rig_report_gone(2);
    rig_tick(RIG_ELECTION_MS / 10);
    HEARTBEAT();
    rig_answer_pre_vote(3, false);
    rig_request_vote(3, 3, 1, 1);
    assert_false(rig.sent[3].vote_granted);
    rig_tick(RIG_ELECTION_MS / 2);
    assert_int_equal(rig.raft->state, RAFT_FOLLOWER);
    assert_int_equal(rig.raft->current_term, 2);
}

static void late_answer_to_a_pre_vote_raises_no_term(void)
{
    rig_start("123");
    rig_answer_pre_vote(3, false);
    assert_int_equal(rig.raft->current_term, 1);
}

static void lower_id_wins_when_requests_cross(void)
{
    follow_member_2("123");
    rig_report_gone(2);
    rig_request_vote(3, 3, 1, 1);
    assert_false(rig.sent[3].vote_granted);
    rig_request_vote(3, 3, 2, 2); /* A longer log counts more. */
    assert_true(rig.sent[3].vote_granted);
}

static void silent_leader_is_given_up_after_the_shortest_timeout(void)
{
    follow_member_2("123");
    rig_tick(RIG_ELECTION_MS);
    rig_tick(RIG_ELECTION_MS / 10 - 1);
    assert_int_equal(rig.sent[3].n_vote_requests, 0);
    rig_tick(1);
    assert_int_equal(rig.sent[3].n_vote_requests, 1);
}

static void voter_that_has_stalled_reads_the_heartbeat_first(void)
{
    follow_member_2("123");
    rig_tick(10 * RIG_ELECTION_MS);
    HEARTBEAT();
    rig_tick(RIG_ELECTION_MS / 2);
    assert_int_equal(rig.sent[3].n_vote_requests, 0);
}

static void failover_without_a_majority_slows_down(void)
{
    follow_member_2("123");
    rig_report_gone(2);
    rig_tick(RIG_ELECTION_MS - 1);
    rig_tick(RIG_ELECTION_MS - 1);
    assert_int_equal(rig.sent[3].n_vote_requests, 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        RIG_TEST(new_leader_commits_an_entry_before_any_change, 0, ""),
        RIG_TEST(leader_elected_on_full_disks_commits_old_entries, 0, ""),
        RIG_TEST(idle_leader_elected_on_full_disks_changes_members_later, 0, ""),
        RIG_TEST(daemon_knows_the_leader_before_a_message_leaves, 0, ""),
        RIG_TEST(stand_by_names_no_leader, 0, ""),
        RIG_TEST(sole_voter_begins_a_term_at_each_start, 0, ""),
        RIG_TEST(refused_pre_vote_names_the_higher_term, 0, ""),
        RIG_TEST(leader_returns_during_its_transfer_to_another, 0, ""),
        RIG_TEST(target_of_a_transfer_gets_no_second_vote, 0, ""),
        RIG_TEST(member_that_missed_its_promotion_votes, 0, ""),
        RIG_TEST(outdated_candidate_doesnt_raise_the_term_of_a_stand_by, 0, ""),
        RIG_TEST(promotion_on_full_disks_is_answered, 0, ""),
        RIG_TEST(replaced_configuration_gives_way_to_the_applied_one, 0, ""),
        RIG_TEST(replaced_configuration_gives_way_to_one_not_yet_applied, 0, ""),
        RIG_TEST(snapshot_between_two_configurations_has_the_first, 0, ""),
        RIG_TEST(commit_index_never_falls, 0, ""),
        RIG_TEST(entries_of_a_former_leader_arent_committed_or_acknowledged, 0, ""),
        RIG_TEST(committed_entries_are_applied_during_a_flush, 0, ""),
        RIG_TEST(rejected_entries_commit_nothing, 0, ""),
        RIG_TEST(entries_with_an_older_commit_index_dont_lower_it, 0, ""),
        RIG_TEST(configuration_is_committed_while_the_next_is_flushed, 0, ""),
#if !defined(LBSTATE_ENGINE_COWSQL)
        RIG_TEST(configuration_isnt_applied_before_it_is_stored, 0, ""),
        RIG_TEST(snapshot_begins_while_entries_are_replaced, 0, ""),
        RIG_TEST(entries_are_applied_during_a_flush_and_a_snapshot, 0, ""),
        RIG_TEST(nothing_is_applied_while_the_leaders_snapshot_is_stored, 0, ""),
#endif
        RIG_TEST(demoted_member_elects_the_voter_that_lost_the_entry, 0, ""),
        RIG_TEST(messages_of_an_earlier_term_arent_acknowledged, 0, ""),
        RIG_TEST(first_entries_arent_appended_behind_a_snapshot, 0, ""),
        RIG_TEST(leader_continues_after_a_newer_snapshot, 0, ""),
        RIG_TEST(commit_waits_for_a_heartbeat, 0, ""),
        RIG_TEST(commit_is_announced_to_each_member_that_has_the_entry, 0, ""),
        RIG_TEST(restored_member_gets_entries_again, 0, ""),
        RIG_TEST(failed_probe_is_repeated_from_the_same_entry, 0, ""),
#if !defined(LBSTATE_ENGINE_COWSQL)
        RIG_TEST(probe_has_one_entry, 0, ""),
#endif
        RIG_TEST(entries_up_to_a_recovery_arrive_twice, 0, ""),
        RIG_TEST(leader_replaces_a_committed_entry, 1, DIVERGED),
        RIG_TEST(leader_has_an_older_entry_for_a_committed_one, 1, DIVERGED),
        RIG_TEST(leader_contradicts_the_snapshot, 1, DIVERGED),
        RIG_TEST(term_has_a_second_leader, 1, DIVERGED),
        RIG_TEST(voter_stands_at_once_when_its_leader_is_gone, 0, ""),
        RIG_TEST(stand_by_doesnt_stand_when_its_leader_is_gone, 0, ""),
        RIG_TEST(last_messages_of_a_dead_leader_dont_end_the_failover, 0, ""),
        RIG_TEST(wrong_report_raises_no_term, 0, ""),
        RIG_TEST(late_answer_to_a_pre_vote_raises_no_term, 0, ""),
        RIG_TEST(lower_id_wins_when_requests_cross, 0, ""),
        RIG_TEST(silent_leader_is_given_up_after_the_shortest_timeout, 0, ""),
        RIG_TEST(voter_that_has_stalled_reads_the_heartbeat_first, 0, ""),
        RIG_TEST(failover_without_a_majority_slows_down, 0, ""),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
