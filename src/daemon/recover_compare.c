/* Compares the logs of the members that still answer, before one of them is recovered. */
#include "daemon/recover.h"

/* Raft's rule for the more recent log (extended paper, section 5.4.1). */
static bool is_better(const struct recover_answer *answer, const struct engine_log *log)
{
    return answer->last_term != log->last_term ? answer->last_term > log->last_term
                                               : answer->last_index > log->last_index;
}

/* Whether the node OWN_ID and the members that answer are a majority of the voters in ANSWER. */
static bool is_majority(uint64_t own_id, const struct directory *directory,
                        const struct recover_answer *answers, const struct recover_answer *answer)
{
    size_t n = 0;

    for (size_t i = 0; i < answer->n_voters; i++) {
        for (size_t j = 0; j < directory->n_members; j++) {
            uint64_t id = directory->members[j].id;

            n += id == answer->voters[i] && (answers[j].known || id == own_id);
        }
    }
    return n > answer->n_voters / 2;
}

int recover_compare(const struct engine_log *log, uint64_t own_id,
                    const struct directory *directory, const struct recover_answer *answers,
                    bool accept_loss, struct error *error)
{
    const struct directory_member *best = NULL;
    struct engine_log newest = *log;

    for (size_t i = 0; i < directory->n_members; i++) {
        const struct directory_member *member = &directory->members[i];

        if (answers[i].leader != 0) {
            return error_set(error, ERROR_FORBIDDEN,
                             "The cluster has a leader, as %s reports, so it needs no recovery. "
                             "Start this node as usual, or join it again",
                             member->name);
        }
        if (answers[i].known && !log->damaged &&
            is_majority(own_id, directory, answers, &answers[i])) {
            return error_set(error, ERROR_FORBIDDEN,
                             "This node and the members that answer are a majority of the voters, "
                             "so they can elect a leader. Start this node as usual");
        }
        if (answers[i].known && is_better(&answers[i], &newest)) {
            newest.last_index = answers[i].last_index;
            newest.last_term = answers[i].last_term;
            best = member;
        }
    }
    if (best != NULL && !accept_loss) {
        return error_set(
            error, ERROR_FORBIDDEN,
            "%s has a longer log, with writes that this node lacks. Recover that member instead. "
            "To recover this one and lose those writes, add --accept-loss",
            best->name);
    }
    return ERROR_NONE;
}

/* Returns the answer with the most recent log; NULL: there is none. */
static const struct recover_answer *find_best(const struct directory *directory,
                                              const struct recover_answer *answers)
{
    const struct recover_answer *best = NULL;
    struct engine_log newest = {0};

    for (size_t i = 0; i < directory->n_members; i++) {
        if (answers[i].known && !answers[i].awaits_copy && is_better(&answers[i], &newest)) {
            best = &answers[i];
            newest.last_index = best->last_index;
            newest.last_term = best->last_term;
        }
    }
    return best;
}

/* True: each majority of the voters in BEST includes one that has answered, and has its log. An entry
 * that isn't committed yet may become so through this node's old acknowledgement. Only a leader has
 * such an entry, so the leader must have answered, or else all voters. */
static bool has_every_write(uint64_t own_id, const struct directory *directory,
                            const struct recover_answer *answers, const struct recover_answer *best)
{
    size_t n_answered = 0;
    size_t n_others = 0;
    bool has_leader = false;

    for (size_t i = 0; i < best->n_voters; i++) {
        const struct directory_member *voter = directory_by_id(directory, best->voters[i]);
        const struct recover_answer *answer =
            voter == NULL ? NULL : &answers[voter - directory->members];

        n_others += best->voters[i] != own_id;
        if (answer != NULL && answer->known && !answer->awaits_copy) {
            n_answered++;
            has_leader = has_leader || answer->leader == voter->id;
        }
    }
    return n_answered + best->n_voters / 2 + 1 > best->n_voters &&
           (has_leader || n_answered == n_others);
}

int recover_find_floor(const struct engine_log *log, uint64_t own_id,
                       const struct directory *directory, const struct recover_answer *answers,
                       struct engine_floor *ret_floor, struct error *error)
{
    const struct recover_answer *best = find_best(directory, answers);

    /* The others may not know that this node has become the only voter. */
    if (best == NULL || best->last_index < log->flushed_index ||
        !has_every_write(own_id, directory, answers, best)) {
        return error_set(
            error, ERROR_FORBIDDEN,
            "Nothing was changed: this member may have writes that the members which "
            "answer lack. Start all other members, and repeat the command. If that is "
            "impossible, see \"The quorum is lost for good\" in doc/how-to/recovery.md");
    }
    *ret_floor = (struct engine_floor){.term = best->last_term, .index = best->last_index};
    return ERROR_NONE;
}
